// SPDX-License-Identifier: Apache-2.0
// config_httpconf.h: converts an http_config to the HTTP client's struct httpconf.
#pragma once
#include "alertmanager/config/config.h"
#include "base/model/httpconf.h"

// Returns NULL if `c` is NULL. The result is allocated in `mem`, and borrows its strings from `c`.
// Settings that upstream rejects only when it builds a client, such as references to a secret
// manager, set httpconf.refusal.
const struct httpconf *config_httpconf(const struct http_conf *c, struct arena *mem);
struct httpconf_tls config_httpconf_tls(const struct tlsconf *t);
// Like config_httpconf, for a section that has only TLS settings and headers. Either may be NULL.
const struct httpconf *config_httpconf_of_tls(const struct tlsconf *t,
                                              const struct headers_conf *headers,
                                              struct arena *mem);
