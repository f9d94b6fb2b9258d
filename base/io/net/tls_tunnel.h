// SPDX-License-Identifier: Apache-2.0
// tls_tunnel.h: TLS for a library that owns its sockets and threads.
//
//   the library's thread ── plaintext, socket pair ──► core thread ── TLS stream ──► server
//
// The library's connections thus get the same trust store, certificate policy and file reloading as
// every other stream. To the library, each connection succeeds at once, and is closed if the dial
// or the handshake fails.
//
// Memory: per connection a TLS session, and at most twice TLS_TUNNEL_BUFFER_BYTES each way.
#pragma once
#include <sys/socket.h>

#include "base/env/env.h"

#define TLS_TUNNEL_BUFFER_BYTES ((size_t)256 << 10)
// A connection ends if the server reads nothing this long.
#define TLS_TUNNEL_STALL_MAX DUR_MINUTES(1)

struct tls_tunnel;
typedef void tls_tunnel_error_fn(void *owner, const struct err *why);

// Errors (NULL): those of env_tls_new. on_error reports connections that fail before the server's
// first byte.
struct tls_tunnel *tls_tunnel_new(struct env *env, const struct tlsconf *conf,
                                  tls_tunnel_error_fn *on_error, void *owner, struct err *err);

// Replaces connect(2), on any thread. Returns 0 or an errno. The certificate must be valid for
// `host`, unless the configuration has a server_name.
int tls_tunnel_connect(struct tls_tunnel *t, int fd, const struct sockaddr *to, str host);

// Forwards what the library has already written, and closes all current and future connections. No
// callback follows.
void tls_tunnel_close(struct tls_tunnel *t); // NULL is fine
// Call this only from a loop message that was sent after the last tls_tunnel_connect returned.
void tls_tunnel_free(struct tls_tunnel *t); // NULL is fine
