// SPDX-License-Identifier: Apache-2.0
// sd_consul_internal.h: what the files of Consul's discovery share: an item of consul_sd_configs
// (sd_consul_conf.c), questions (sd_consul.c), answers (sd_consul_parse.c).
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

    // consul_sd_prepare()
    str names_args; // "?dc=…" is put in front: the datacenter may have to be asked for
    str nodes_args;
};

// sd_kind.prepare
bool consul_sd_prepare(void *conf, const struct sd_environment *from, str dir, struct arena *mem,
                       struct err *err);

// Nodes of a service, as /v1/health/service tells them. Errors: ERR_SYNTAX.
bool consul_nodes_parse(str body, str service, str tag_separator, struct sd_targets *out,
                        struct err *err);
// Names of the services that are wanted, from /v1/catalog/services; sorted, in mem.
bool consul_names_parse(str body, const struct consul_sd_conf *c, struct arena *mem,
                        struct str_list *ret, struct err *err);
