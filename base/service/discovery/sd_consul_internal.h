// SPDX-License-Identifier: Apache-2.0
// sd_consul_internal.h: declarations shared by Consul's configuration (sd_consul_conf.c), polling
// (sd_consul.c) and response parsing (sd_consul_parse.c).
#pragma once
#include "base/service/discovery/sd.h"
#include "base/service/discovery/sd_client.h"

struct consul_sd_conf {
    struct sd_conf base;
    str server, scheme, token, username, password;
    bool has_token;
    struct sd_client client;
    str datacenter, namespace, partition, tag_separator, filter;
    bool has_tag_separator;
    struct str_list services, tags;
    struct yaml_str_map node_meta;
    bool allow_stale, has_allow_stale;

    // Set by consul_sd_prepare():
    str names_args; // the query parameters for listing services, without the datacenter
    str nodes_args;
};

// Implements sd_kind.prepare.
bool consul_sd_prepare(void *conf, const struct sd_environment *from, str dir, struct arena *mem,
                       struct err *err);

// Parses a response of /v1/health/service into targets. Errors: ERR_SYNTAX.
bool consul_nodes_parse(str body, str service, str tag_separator, struct sd_targets *out,
                        struct err *err);
// Parses a response of /v1/catalog/services into the sorted names of the selected services.
bool consul_names_parse(str body, const struct consul_sd_conf *c, struct arena *mem,
                        struct str_list *ret, struct err *err);
