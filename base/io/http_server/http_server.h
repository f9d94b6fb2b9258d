// SPDX-License-Identifier: Apache-2.0
// http_server.h: requests from others, by libmicrohttpd on a loop for each processor.
//
//   core thread   accept ──► the loop with the    users, rate ──► handle ──► reply, its pieces
//                            fewest connections         ▲                      │
//                                   ▼                   │ message              ▼ message
//   that loop                TLS ──► read ──► prepare ──┘                    TLS ──► send
//
// There is one listening socket, and all limits are the whole server's. Waking another thread costs
// more than reading a usual request, so the core thread is the loop of the first few plain
// connections itself. It takes no TLS where there are others: a handshake would be its longest
// turn. A side loop starts with its first connection.
//
// A request with a large or chunked body visits the core thread before that is read, for users and
// rate. Bodies ask the memory budget once they exceed HTTP_SERVER_BODIES_BYTES_FREE together.
//
// A request is collected whole, then handed to `handle`; its connection is suspended until the
// reply. An exchange stays valid until it has been replied to, even if the client or the server is
// gone by then: the reply goes nowhere. accept.h limits the connections; the other limits:
#pragma once
#include "base/env/http_server.h"
#include "base/io/loop/io.h"

#define HTTP_SERVER_CORE_CONNECTIONS  8                   // of each server
#define HTTP_SERVER_CONNECTION_BYTES  ((size_t)128 << 10) // buffers of one: bounds its headers
#define HTTP_SERVER_BODIES_BYTES_MAX  ((size_t)1 << 30)   // all request bodies together, then 503
#define HTTP_SERVER_BODIES_BYTES_FREE ((size_t)2 << 20)
#define HTTP_SERVER_SMALL_BODY_BYTES  ((size_t)64 << 10) // always has room
#define HTTP_SERVER_DISCARDED_BYTES_MAX                                                            \
    ((size_t)1 << 20) // of a refused body; a longer one is not read
#define HTTP_SERVER_RECEIVE_IDLE       DUR_SECONDS(60)     // nothing more of a request came
#define HTTP_SERVER_CONNECTION_IDLE_S  300                 // nothing at all happened
#define HTTP_SERVER_FIRST_BYTES_TIME   DUR_SECONDS(5)      // for what comes before microhttpd
#define HTTP_SERVER_SEND_PIECE_BYTES   ((size_t)256 << 10) // of a streamed reply, about
#define HTTP_SERVER_KEPT_EXCHANGES_MAX 64                  // for reuse, with up to …
#define HTTP_SERVER_KEPT_BYTES_MAX     ((size_t)256 << 10) // … this much memory for each purpose

struct http_server *http_server_new(struct env *env, const struct http_server_options *options,
                                    struct addr *ret_bound, struct err *err);
void http_server_stop(struct http_server *server, dur_ns grace, void (*on_stopped)(void *),
                      void *owner);
void http_servers_drop(struct env_uv *e); // at once, without callbacks
void http_orphans_drop(struct env_uv *e); // exchanges that were never replied to

// "host:port", ":port" (a number or a service's name): a listening socket, or -1 with Go's text.
int http_listen_socket(str listen, bool is_ipv4_only, struct addr *ret_bound, struct err *err);
// The same at a path, with mode 0660. A socket file at which nobody listens is replaced.
int http_listen_unix(str path, struct err *err);
void http_close_socket(int fd, const struct http_server_options *options); // and removes its file
// Makes a descriptor that came with the process ready for the loop. False: nobody can connect to
// it.
bool http_adopt_socket(int fd, struct addr *ret_bound, struct err *err);
