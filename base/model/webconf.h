// SPDX-License-Identifier: Apache-2.0
// webconf.h: the --web.config.file of the HTTP server: TLS, users, response headers and a rate
// limit.
#pragma once
#include "base/core/time.h"
#include "base/model/tlsconf.h"

#define WEBCONF_BYTES_MAX ((size_t)4 << 20)

// The value of http_server_options.web_config: either a file, or only TLS settings.
struct web_config {
    str path; // read again when it changes; borrowed for the server's life
    // Used instead of `path`; the certificate files are reloaded when they change.
    const struct tlsconf *tls;
};

struct web_rate_limit {
    dur_ns interval; // one request per interval; 0: no limit
    int64_t burst;   // the size of the token bucket
};

struct webconf {
    bool has_tls;
    struct tlsconf tls;          // relative paths are already resolved against the file's directory
    bool http2;                  // accepted but ignored: the server speaks only HTTP/1.1
    struct yaml_str_map headers; // added to every reply
    struct yaml_str_map users;   // name → bcrypt hash; empty: no authentication
    struct web_rate_limit rate_limit;
};

// Texts live in mem and borrow from `text`. Errors, with upstream's texts: ERR_SYNTAX, ERR_INVALID.
bool webconf_parse(str text, str dir, struct arena *mem, struct webconf *ret, struct err *err);

// Checks the form of a bcrypt hash: a prefix such as "$2y$10$", then 53 characters.
bool webconf_is_bcrypt(str hash);

extern const struct yaml_struct WEBCONF_YAML; // the file's keys
