// SPDX-License-Identifier: Apache-2.0
// tls_config.h: the file of --cluster.tls-config, which configures TLS between members.
#pragma once
#include "base/env/env.h"
#include "base/model/tlsconf.h"

#define CLUSTER_TLS_BYTES_MAX ((size_t)4 << 20) // the file's limit; it may contain certificates

struct cluster_tls {
    struct tlsconf server; // for the listener
    struct tlsconf client; // for dialled connections
};

// Texts are allocated in mem, and file names are relative to `dir`. Errors, with upstream's texts:
// ERR_SYNTAX and ERR_INVALID ("missing 'tls_server_config' entry in the TLS configuration" …).
bool cluster_tls_parse(str text, str dir, struct arena *mem, struct cluster_tls *ret,
                       struct err *err);

// Reads the file. File names in it are relative to its directory.
bool cluster_tls_read(struct env *env, str path, struct arena *mem, struct cluster_tls *ret,
                      struct err *err);

// Returns whether these settings keep strangers out. TLS alone only encrypts: the server must also
// require a client certificate, and verify it against its own CA or its list of allowed names.
bool cluster_tls_authenticates_peers(const struct cluster_tls *conf);

extern const struct yaml_struct CLUSTER_TLS_YAML; // the file's keys
