// SPDX-License-Identifier: Apache-2.0
// sd_client.h: how a server of discovery is reached: what the items of all kinds that speak HTTP
// say alike about credentials, TLS and proxies.
#pragma once
#include "base/env/http_client.h"
#include "base/service/client_auth.h"

struct sd_client {
    struct client_auth auth;
    struct client_auth proxy_auth; // of the proxy, where proxy_url names one
    str proxy_url;
    bool follow_redirects, has_follow_redirects;

    // sd_client_prepare()
    str url;
    str shown; // without its secrets
    struct httpconf conf;
};

extern const struct yaml_struct SD_CLIENT_YAML;
#define SD_CLIENT_FIELD(type)                                                                      \
    YAML_FIELD(struct type, client, "", YAML_T_STRUCT, .sub = &SD_CLIENT_YAML, .is_inline = true)

// url: without a scheme it is https if there is a tls_config. dir: what relative files are relative
// to. Errors: upstream's.
bool sd_client_prepare(struct sd_client *c, struct env *env, str url, str dir, struct arena *mem,
                       struct err *err);

// Equal for clients that a server takes for the same one, and that trust the same servers.
uint64_t sd_client_identity(const struct sd_client *c);

// Is it a 200? The error quotes the beginning of the body.
bool sd_client_check_status(const struct sd_client *c, const struct http_response *r,
                            struct err *err);

str sd_dir_of(str path);                                 // empty: the working directory
void sd_join_dir(str *file, str dir, struct arena *mem); // unless it is absolute, empty or a URL
