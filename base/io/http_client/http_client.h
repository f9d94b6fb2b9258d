// SPDX-License-Identifier: Apache-2.0
// http_client.h: the implementation of env_http: libcurl's multi interface on the event loop.
//
// A call gets its credentials, waits in the queue of its requester and origin, resolves the host
// with base/io/dns (curl would start a thread per name), and then becomes a curl transfer. A
// redirect goes through the same steps. The deadline runs from the start of the call.
//
// The client behaves like Go's: it accepts and decodes gzip unless the request has its own
// Accept-Encoding, and its error texts are Go's. It speaks HTTP/1.1 unless a configuration needs
// HTTP/2. http_client_internal.h lists the files.
//
// A connection ends when the peer's kernel acknowledges nothing for HTTP_ACK_TIMEOUT. If a name has
// several addresses, each gets HTTP_DIAL_SHARE to connect, and an unresponsive address is tried
// last for HTTP_UNRESPONSIVE_FOR. If the server's machine is alive but its process hangs or does
// not read, only the deadline ends the call.
#pragma once
#include "base/env/http_client.h"
#include "base/io/loop/io.h"

#define HTTP_PER_QUEUE_MAX 64   // calls in flight per queue
#define HTTP_IN_FLIGHT_MAX 4096 // over all queues
// A call starts without a check of the memory budget while fewer than this many calls are in
// flight. The limit is twice as high for a call whose queue has nothing in flight.
#define HTTP_UNBUDGETED       16
#define HTTP_CALLS_MAX        100000 // waiting and in flight; more are ERR_LIMIT
#define HTTP_REDIRECTS_MAX    10
#define HTTP_HEADER_BYTES_MAX ((size_t)256 << 10) // all headers of a response; curl allows 300 KiB
// The most connections kept for reuse; fewer if they would exceed an eighth of the memory budget.
#define HTTP_CONNECTIONS_KEPT 1024
// The longest idle time of a kept connection, below the usual timeout of servers.
#define HTTP_CONNECTION_AGE_S 55
#define HTTP_BURST_CALLS_MIN  128 // after this many calls at once, connections are kept less long
#define HTTP_CONNECT_TIMEOUT  DUR_SECONDS(30) // covers all addresses, TLS and a proxy's response
#define HTTP_DIAL_SHARE       DUR_SECONDS(4)  // connect time per address; fits three SYNs
#define HTTP_ACK_TIMEOUT      DUR_SECONDS(10)
#define HTTP_BODY_GRACE       DUR_SECONDS(1) // the wait for a response body that is not needed
#define HTTP_UNRESPONSIVE_FOR DUR_MINUTES(1)
#define HTTP_UNRESPONSIVE_MAX 64 // addresses remembered as unresponsive; the oldest is dropped

struct http_call *http_client_start(struct env *env, const struct http_request *request,
                                    http_done_fn *fn, void *owner);
void http_client_cancel(struct http_call *call);

// Frees the client and its pending calls, without their callbacks. There is no constructor: the
// first request creates the client, because libcurl and its dependencies take 3 MB.
void http_client_free(struct http_client *c);
