// SPDX-License-Identifier: Apache-2.0
// server_flags.h: the flags of vmalert's HTTP servers: addresses, TLS and authentication.
#pragma once
#include "base/model/tlsconf.h"
#include "vmalert/flags/flag_table.h"

#define SERVER_FLAGS_LISTEN ":8880" // the default of -httpListenAddr

struct server_flags {
    struct flag_strs http_listen_addr;
    // These three flags and the four on the next line have one value per listen address.
    struct flag_bools use_proxy_protocol, tls, mtls;
    struct flag_strs tls_cert_file, tls_key_file, tls_min_version, mtls_ca_file;
    struct flag_strs tls_cipher_suites; // for all addresses
    struct flag_strs tls_autocert_hosts;
    str tls_autocert_email, tls_autocert_cache_dir;
    bool enable_tcp6;

    str path_prefix;
    dur_ns conn_timeout, idle_conn_timeout, max_graceful_shutdown_duration, shutdown_delay;
    bool disable_cors, disable_keep_alive, disable_response_compression;
    str header_csp, header_frame_options, header_hsts;
    bool header_disable_server_hostname;
    struct flag_strs frame_ancestors;

    // The password and the keys below may also be file:// or http(s) URLs (password.h).
    str auth_username, auth_password;
    str flags_auth_key, metrics_auth_key, pprof_auth_key, reload_auth_key;
};

extern const struct flag_table SERVER_FLAGS;

// The listen addresses are those of -httpListenAddr, or the default.
size_t server_flags_address_count(const struct server_flags *f);
str server_flags_address(const struct server_flags *f, size_t index);
bool server_flags_is_unix(const struct server_flags *f, size_t index, str *ret_path); // unix:PATH
// Returns the index of the first address that is not a Unix socket, or the address count if there
// is none.
size_t server_flags_first_tcp(const struct server_flags *f);

// Rejects unsupported or contradictory flags. Errors: ERR_UNSUPPORTED, ERR_INVALID.
bool server_flags_check(const struct server_flags *f, struct err *err);

// Returns whether `files` names a file that no address uses, because its switch is off. A single
// file applies to all addresses, so it is enough that one of them has the switch.
bool server_flags_has_unused_file(const struct server_flags *f, const struct flag_strs *files,
                                  const struct flag_bools *switches);

// server_flags_tls builds the TLS configuration for an address that has TLS. Its strings are
// borrowed or in `mem`. The certificate is not read yet.
bool server_flags_has_tls(const struct server_flags *f, size_t index);
bool server_flags_tls(const struct server_flags *f, size_t index, struct arena *mem,
                      struct tlsconf *ret, struct err *err);
// Prefixes *err with "cannot load TLS cert from -tlsCertFile=…". Returns false.
bool server_flags_wrap_tls(const struct server_flags *f, size_t index, struct err *err);

// Returns -http.pathPrefix without the slashes at its ends.
str server_flags_path_prefix(const struct server_flags *s);
