// SPDX-License-Identifier: Apache-2.0
// http_exchange.h: what the files of the HTTP server share, and which thread may touch it.
#pragma once
#include <microhttpd.h>
#include <stdatomic.h>

#include "base/io/http_server/http_server.h"
#include "base/io/http_server/web_config.h"
#include "base/io/net/accept.h"

// The core thread's. Daemons read what does not change, and count in what is atomic.
struct http_server {
    struct env_uv *env;
    struct list link;               // env_uv.servers
    struct http_server_options opt; // `listen` and `web_config` are gone; `counts` is never NULL
    struct http_server_counts own_counts; // where the options have none, and in the end
    struct web_access *access;            // NULL: no checks and no TLS
    bool has_tls;
    dur_ns receive_idle;     // HTTP_SERVER_RECEIVE_IDLE
    size_t bodies_bytes_max; // HTTP_SERVER_BODIES_BYTES_MAX

    struct acceptor acceptor;
    struct list pending;                         // struct pending_connection
    mono_ns logged_at;                           // a rejected one; 0: never
    struct http_daemon *daemons[HTTP_LOOPS_MAX]; // by loop; NULL: none yet
    size_t connection_counts[HTTP_LOOPS_MAX];

    atomic_size_t active_count; // exchanges with a connection
    atomic_size_t bodies_bytes; // memory of all request bodies

    bool is_ending; // no request is handled any more
    mono_ns grace_end;
    struct timer stop_timer;
    void (*on_stopped)(void *);
    void *stop_owner;
};

// A server's microhttpd on one loop; that loop's.
struct http_daemon {
    struct env_uv *env;
    struct http_server *server;
    struct MHD_Daemon *mhd;
    int epoll_fd;
    struct turn_hook hook;
    struct timer run_timer; // microhttpd wants to be run
    bool needs_run;         // a connection has been added or resumed

    struct list arriving;  // struct connection: microhttpd has not spoken of them yet; newest first
    struct list active;    // struct exchange: every one with a connection
    struct list receiving; // those whose request is still coming, by last progress
    struct list kept;      // for reuse
    size_t kept_count;
    struct timer receive_timer;

    bool is_stopping;
    bool is_ending; // no request is taken or answered any more
};

// Made and freed by the core thread, its daemon's in between.
struct connection {
    struct loop_message message;
    struct list link; // http_daemon.arriving
    struct http_daemon *daemon;
    size_t loop;
    struct client_slot slot;
    struct addr peer;
    mono_ns opened_at;
    mono_ns waiting_since; // socket_received_at, when it was accepted; 0: it had not waited
    uint64_t request_count;
    struct web_tls *tls; // NULL: plain
};

// When the kernel last received data, or else the connection; at most 10 ms late. 0: not TCP.
mono_ns socket_received_at(int fd);

enum exchange_state {
    EXCHANGE_NEW,        // only the request line is known
    EXCHANGE_CHECKED,    // back from the access check before its body, with a response if refused
    EXCHANGE_RECEIVING,  // headers are known, the body comes
    EXCHANGE_DISCARDING, // the same, and a refusal waits for its end
    EXCHANGE_AWAY,       // at the core thread, for its reply or the next piece of that
    EXCHANGE_REPLIED,    // the response waits for microhttpd to ask again
    EXCHANGE_SENDING,    // in microhttpd's hands
    EXCHANGE_ORPHAN,     // away, and the connection is gone
};

enum exchange_access { ACCESS_UNCHECKED, ACCESS_CHECKING, ACCESS_CHECKED };

struct exchange {
    struct env_uv *env, *core;  // its daemon's loop, and the core thread's: perhaps the same
    struct http_server *server; // lives until all its daemons' messages have run

    // The core thread's while it is away.
    struct loop_message message;
    struct http_exchange public;
    struct arena mem;
    struct buf body;
    struct http_header *access_headers; // added to the reply
    size_t access_header_count;
    struct http_reply reply; // status, next, done, owner
    struct MHD_Response *response;
    struct buf reply_body; // the whole one, or the current piece of a stream
    size_t reply_sent;     // of the current piece
    bool is_last_piece, is_cut_off;

    // Always its loop's.
    enum exchange_state state;
    enum exchange_access access; // the core thread reads it while the exchange is away
    uint64_t body_length;        // announced; 0: none, or chunked
    struct http_daemon *daemon;
    struct MHD_Connection *connection;
    struct client_slot *slot; // the connection's
    struct list link;         // http_daemon.active, .kept or env_uv.orphans
    struct list receive_link; // http_daemon.receiving
    mono_ns last_progress;
    size_t body_counted; // its part of http_server.bodies_bytes
    bool is_suspended;
};

// ---- http_server.c: on the core thread -----------------------------------------------------

void http_server_add_connection(struct http_server *s, int fd /* takes */, const struct addr *peer);
void http_server_on_headers(void *exchange); // the access check alone
void http_server_on_request(void *exchange);
void http_server_on_closed(void *connection);

// ---- http_daemon.c: called by the core thread, done on the daemon's loop -------------------

struct http_daemon *http_daemon_new(struct http_server *s, struct env_uv *loop); // NULL: failed
void http_daemon_add(struct connection *c);
void http_daemon_stop(struct http_daemon *d); // replies close their connections; none is prepared
// Closes every connection; what is away becomes an orphan. Free it when its messages have run.
void http_daemon_end(struct http_daemon *d);

// ---- http_exchange.c: on the daemon's loop -------------------------------------------------

void exchanges_init(struct http_daemon *d);
void exchanges_abort(struct http_daemon *d);
void exchanges_free(struct http_daemon *d); // after microhttpd has stopped

// fn(x) on the core thread, where exchange_return sends it back, at once or later. True: it is back
// already. False: its connection is suspended until then.
bool exchange_visit_core(struct exchange *x, void (*fn)(void *exchange));
void exchange_return(struct exchange *x);

// microhttpd's callbacks; cls is the daemon.
void *exchange_on_uri(void *cls, const char *uri, struct MHD_Connection *connection);
size_t exchange_on_unescape(void *cls, struct MHD_Connection *connection, char *s);
enum MHD_Result exchange_on_request(void *cls, struct MHD_Connection *connection, const char *url,
                                    const char *method, const char *version,
                                    const char *upload_data, size_t *upload_data_size,
                                    void **context);
void exchange_on_completed(void *cls, struct MHD_Connection *connection, void **context,
                           enum MHD_RequestTerminationCode code);

// ---- http_accept.c -------------------------------------------------------------------------

void http_accept_start(struct http_server *s, int listen_fd /* takes */);
void http_accept_stop(struct http_server *s); // closes the listening socket; again: nothing

// ---- http_reply.c --------------------------------------------------------------------------

void exchange_reply(struct http_exchange *public, const struct http_reply *reply);
void exchange_tell_done(struct exchange *x); // on the core thread, as the reply; again: nothing
enum MHD_Result exchange_queue_response(struct exchange *x); // microhttpd has asked
