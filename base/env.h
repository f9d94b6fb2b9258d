// SPDX-License-Identifier: Apache-2.0
// env.h: THE SEAM. Every fact about the world, and every effect on it, goes through a struct env.
//
// Two implementations: base/io (libuv, sockets, files, libcurl, libmicrohttpd, c-ares) and
// tests/sim (virtual time and a seeded world). Code above the seam is single-threaded and sees
// the same rules from both:
//
// - An operation never completes inside the call that starts it.
// - Each operation completes exactly once, or is cancelled; after cancel returns, no callback
// comes.
// - What a callback is handed lives until the callback returns, unless said otherwise.
// - What a call is handed is copied before the call returns, unless said otherwise.
// - Timers with equal deadlines fire in the order in which they were set.
#pragma once
#include "base/core/arena.h"
#include "base/core/budget.h"
#include "base/core/err.h"
#include "base/core/log.h"
#include "base/core/time.h"
#include "base/core/timer.h"
#include "base/core/utf8.h"

struct env;

// ---- addresses -----------------------------------------------------------------------------

struct addr {
    uint8_t ip[16];
    uint8_t ip_bytes; // 4 or 16; 0: no address
    uint16_t port;
};

bool addr_eq(const struct addr *a, const struct addr *b);
uint64_t addr_hash(uint64_t seed, const struct addr *a); // for tables
bool addr_parse_ip(str text, struct addr *ret);          // "10.0.0.1" or "fd00::1"; port 0
bool addr_parse(str text, struct addr *ret);             // "10.0.0.1:9094" or "[fd00::1]:9094"
void buf_put_ip(struct buf *b, const struct addr *a);
void buf_put_addr(struct buf *b, const struct addr *a); // an IPv6 address in brackets
bool addr_is_unspecified(const struct addr *a);
bool addr_is_loopback(const struct addr *a);
struct addr addr_normal(struct addr a); // ::ffff:10.0.0.1 becomes 10.0.0.1

// ---- datagrams -----------------------------------------------------------------------------

struct udp;
typedef void udp_fn(void *owner, const struct addr *from, str datagram);

// ---- streams: TCP, or TLS over TCP ---------------------------------------------------------

struct stream;
struct listener;

struct stream_events {
    void (*on_open)(void *owner);           // dialled: connected; and see env_stream_starttls
    void (*on_data)(void *owner, str data); // any piece of the byte stream
    // The stream is gone. ERR_NONE: the other side closed after a clean end.
    void (*on_close)(void *owner, const struct err *why);
};

typedef void accept_fn(void *owner, struct stream *stream, const struct addr *from);

struct tls;     // one side's certificate and demands, shared by its streams; see env_tls_new
struct tlsconf; // base/model/tlsconf.h

// ---- DNS -----------------------------------------------------------------------------------

enum dns_kind {
    // The addresses to connect to. While lookups fail, these are the last good ones.
    // ERR_NOT_FOUND may come with the name's former addresses: they are for open connections only.
    DNS_HOST,
    // For discovery, which must see every failure.
    DNS_ADDR, // A and AAAA
    DNS_A,
    DNS_AAAA,
    DNS_SRV,
    DNS_MX,
};

struct dns_record {
    struct addr addr; // A, AAAA; port 0
    str target;       // SRV, MX; without the final dot
    uint16_t port, priority, weight;
};

struct dns_query;
// err->code is ERR_NONE on success (count may still be 0), ERR_NOT_FOUND if the name is unknown.
typedef void dns_fn(void *owner, const struct dns_record *records, size_t count,
                    const struct err *err);

// ---- HTTP client ---------------------------------------------------------------------------

struct http_header {
    str name, value;
};

struct httpconf; // base/model/httpconf.h: authentication, TLS, proxy; NULL for none

// A body that is made while it is sent, and is never in memory as a whole.
struct http_long_body {
    size_t bytes; // of all pieces; 0: there is no such body
    size_t piece_count;
    // Appends a piece; an index always gives the same bytes. The owner is the call's.
    void (*put_piece)(void *owner, size_t index, struct buf *out);
};

// Go's client follows a 301, 302 or 303 with a GET that has no body, and the 200 for that GET looks
// like a success. The policy says what such a redirect means for a request that it would change. A
// redirect that the policy does not allow ends the call with ERR_REDIRECT.
enum http_redirect_policy {
    HTTP_REDIRECT_INTACT, // the request must arrive as it is
    // A 303, or the 302 of Google Apps Script, leads to the request's result, which a GET fetches.
    // Another 302 is allowed only to a 5xx, such as a maintenance page.
    HTTP_REDIRECT_TO_RESULT,
    HTTP_REDIRECT_AS_GET, // as in Go
    // The request only reads. After a 301 or 302 a request with a body is sent again whole. No
    // redirect but a 303 may drop the query string.
    HTTP_REDIRECT_QUERY,
};

// The callbacks get the call's owner, and must not start or cancel calls.
struct http_request {
    str method; // empty: GET
    str url;
    const struct http_header *headers;
    size_t header_count;
    str body;
    struct http_long_body long_body; // in place of `body`
    // Covers credentials, the queue, DNS, connecting, redirects and the whole response. 0: none;
    // the call still fails when the server's node acknowledges nothing for 10 s.
    dur_ns timeout;
    size_t response_bytes_max;   // 0: HTTP_RESPONSE_BYTES_MAX; a longer body is ERR_LIMIT
    const struct httpconf *conf; // borrowed until the call ends
    // Any pointer; it is only compared. Each requester has its own limit of requests in flight (see
    // env_http), so that slow responses delay no other requester. NULL is one shared requester.
    const void *requester;
    enum http_redirect_policy redirect_policy;
    bool no_redirects;   // a redirect is the response
    bool is_body_secret; // the request's body is never redirected to another host
    // The status is the outcome. If the response's body is broken, too long or late, the response
    // has the part that arrived.
    bool is_body_optional;
    bool new_connection; // a kept connection may be why the previous attempt failed
    bool is_paced;       // the requester limits its requests and has asked the budget for them
    bool is_metered;     // the request counts in env.metered
    // Nothing is sent. The response has no status, and the headers that the request would have had.
    // For other protocols that use the same tokens.
    bool credentials_only;
    str rejected_authorization; // with credentials_only: an earlier value that the server rejected
    // Called when there is a connection, before anything is written to it. False ends the call with
    // ERR_CANCELED. NULL: always send.
    bool (*may_send)(void *owner);
    // Receives the body of a 200 as it arrives, cut anywhere; the body is neither kept nor limited.
    // False ends the call with ERR_CANCELED. NULL: the response has the whole body.
    bool (*on_piece)(void *owner, str piece);
};

#define HTTP_RESPONSE_BYTES_MAX   ((size_t)64 << 20)
#define HTTP_RESPONSE_SMALL_BYTES ((size_t)64 << 10) // a longer body asks the budget as it grows
#define HTTP_CONNECTION_BYTES     ((size_t)96 << 10) // with TLS and a request under way

struct http_meter {
    uint64_t connections;   // open ones that have carried such a request
    uint64_t bytes_written; // of failed attempts too; without TLS' own, and large bodies' headers
};

struct http_response {
    int status;
    const struct http_header *headers;
    size_t header_count;
    str body;
    struct buf *text; // holds the body, and the callback may take it; may be NULL
};

struct http_call;
// response is NULL when there was none; then err says why (ERR_NETWORK, ERR_TIMEOUT, ERR_LIMIT …).
// err->text is the bare cause ("connection refused"), without method and URL.
typedef void http_done_fn(void *owner, const struct http_response *response, const struct err *err);

// The whole body, long or not, in mem. For implementations that do not send in pieces.
str http_request_body(const struct http_request *r, void *owner, struct arena *mem);

// Did the connection end during the request, because the server closed it or its node stopped
// responding? Then an immediate retry is worthwhile.
bool http_was_cut_off(const struct err *why);

str http_header_find(const struct http_header *headers, size_t count, str name); // any case

// ---- HTTP server ---------------------------------------------------------------------------

struct http_reply {
    int status;
    const struct http_header *headers; // Content-Length and Date are added
    size_t header_count;
    str body;
    // A large body in pieces instead of `body`: next() appends the following piece to `out` and
    // returns false after the last; it is called as the client takes them. done() is called once.
    bool (*next)(void *owner, struct buf *out);
    void (*done)(void *owner);
    void *owner;
};

// One request being answered. Filled by the server; valid until it has been replied to.
struct http_exchange {
    str method;
    str target; // as sent: "/a%20b?x=1"
    str path;   // target up to '?', still percent-encoded
    str query;  // behind '?'
    const struct http_header *headers;
    size_t header_count;
    str body;
    bool has_body; // a Content-Length above 0, or chunked data came
    struct addr peer;
    str user; // by basic authentication, or else by a verified client certificate; may be empty
    mono_ns connected_at; // when its connection was accepted; 0: not known
    mono_ns arrived_at;   // when a request with a body began to wait for this process; 0: not known
    struct arena *mem;    // lives as long as the exchange
    void *prepared;       // what the server's prepare() has made; NULL: nothing
    void (*reply)(struct http_exchange *, const struct http_reply *); // exactly once, any time
};

struct http_server;

struct http_server_counts {
    uint64_t accepted, open; // connections: all of them, those of now
    uint64_t accept_errors;  // mostly: no descriptor was left
    uint64_t displaced;      // idle ones closed for new ones
};

struct http_server_options {
    str listen;            // "host:port", ":port"; port 0 picks one
    str unix_path;         // of a Unix socket, in place of `listen`; "@name" is an abstract one
    int socket;            // one that listens already, in place of `listen`; 0: none
    size_t body_bytes_max; // a longer body is answered with 413 and not read
    // Work on a request that needs no state, on the thread that has read it, which may be any. It
    // reads of the owner only what never changes, and leaves its result in `prepared` and `mem`.
    // Whoever sent it is not known yet to be let in. Not called after the stop. May be NULL.
    void (*prepare)(const void *owner, struct http_exchange *);
    // Requests of different connections come in any order.
    void (*handle)(void *owner, struct http_exchange *);
    void *owner;
    const struct web_config *web_config; // TLS, users, headers; NULL: plain
    bool is_ipv4_only;
    bool has_proxy_header; // connections begin with one of the PROXY protocol, version 2
    dur_ns idle_timeout;   // of a connection; 0: five minutes
    struct http_server_counts *counts; // kept up to date until the stop; NULL: nobody asks
};

// ---- files ---------------------------------------------------------------------------------

struct appender;    // a file that only grows; see env_append_*
struct replacement; // the next content of a file, written in pieces; see env_replacement_*
typedef void file_done_fn(void *owner, const struct err *err);

// ---- workers -------------------------------------------------------------------------------

// What would hold up the core thread is done on others. Each class of work has threads of its own:
// it waits for its own kind only, and jobs beyond the threads' number begin in order.
enum work_class {
    // Somebody waits for the answer: what he sent is decoded, what he asked for is sorted. It
    // computes and never waits; 1 ms to 1 s, by the size that a request may have.
    WORK_PROMPT,
    // Seconds, and as many jobs as strangers like: whole states of peers, hashes of passwords.
    WORK_BULK,
    // Waits for a disk, for ever if that hangs: env_append, env_file_load and the like, one job for
    // each file.
    WORK_DISK,
    WORK_CLASSES
};

struct task {
    void (*run)(void *job);
    void *job;
};

#define WORK_PROMPT_THREADS_MAX 4
#define WORK_BULK_THREADS_MAX   2
#define WORK_DISK_THREADS_MAX   16

// ---- the table -----------------------------------------------------------------------------

struct env_ops {
    time_ns (*now)(struct env *);
    mono_ns (*mono)(struct env *);
    uint64_t (*random)(struct env *);
    int32_t (*utc_offset_s)(struct env *, time_ns);

    void (*timer_set)(struct env *, struct timer *, mono_ns at);
    void (*timer_cancel)(struct env *, struct timer *);

    struct udp *(*udp_open)(struct env *, const struct addr *bind, udp_fn *, void *owner,
                            struct addr *ret_bound, struct err *);
    void (*udp_send)(struct udp *, const struct addr *to, str datagram);
    void (*udp_close)(struct udp *);

    struct listener *(*listen)(struct env *, const struct addr *bind, accept_fn *, void *owner,
                               struct addr *ret_bound, struct err *);
    void (*listener_close)(struct listener *);
    struct stream *(*dial)(struct env *, const struct addr *to, const struct stream_events *,
                           void *owner);
    struct tls *(*tls_new)(struct env *, const struct tlsconf *, struct err *);
    void (*tls_free)(struct tls *);
    struct listener *(*listen_tls)(struct env *, const struct addr *bind, struct tls *, accept_fn *,
                                   void *owner, struct addr *ret_bound, struct err *);
    struct stream *(*dial_tls)(struct env *, const struct addr *to, struct tls *, str head,
                               const struct stream_events *, void *owner);
    void (*stream_starttls)(struct stream *, struct tls *);
    void (*stream_events)(struct stream *, const struct stream_events *, void *owner);
    void (*stream_write)(struct stream *, str data);
    size_t (*stream_pending)(const struct stream *);
    void (*stream_close)(struct stream *);

    struct dns_query *(*resolve)(struct env *, str name, enum dns_kind, dur_ns timeout, dns_fn *,
                                 void *owner);
    void (*resolve_cancel)(struct dns_query *);

    struct http_call *(*http)(struct env *, const struct http_request *, http_done_fn *,
                              void *owner);
    void (*http_cancel)(struct http_call *);
    struct http_server *(*http_listen)(struct env *, const struct http_server_options *,
                                       struct addr *ret_bound, struct err *);
    void (*http_server_stop)(struct http_server *, dur_ns grace, void (*on_stopped)(void *),
                             void *owner);

    bool (*file_read)(struct env *, str path, size_t bytes_max, struct buf *out, struct err *);
    bool (*file_read_at)(struct env *, str path, uint64_t offset, size_t bytes, struct buf *out,
                         struct err *);
    struct replacement *(*replacement_open)(struct env *, str path);
    void (*replacement_write)(struct replacement *, struct buf *takes, bool is_last, file_done_fn *,
                              void *owner);
    void (*file_copy)(struct env *, str from, str to, file_done_fn *, void *owner);
    void (*file_load)(struct env *, str path, struct buf *out, file_done_fn *, void *owner);
    void (*file_remove)(struct env *, str path, file_done_fn *, void *owner);
    bool (*file_rename)(struct env *, str from, str to, struct err *);
    bool (*dir_make)(struct env *, str path, struct err *);
    bool (*glob)(struct env *, str pattern, struct arena *mem, str **ret, size_t *ret_count,
                 struct err *);
    void (*file_tidy)(struct env *, str path);
    struct appender *(*append_open)(struct env *, str path, uint64_t bytes_kept);
    void (*append)(struct appender *, struct buf *takes, file_done_fn *, void *owner);
    void (*append_close)(struct appender *, file_done_fn *, void *owner);

    void (*work)(struct env *, enum work_class, void (*run)(void *job), void (*on_done)(void *job),
                 void *job);
    bool (*work_beside)(struct task other, struct task own); // NULL, or false: neither has run
};

struct env {
    const struct env_ops *ops;
    struct log log;
    struct budget *budget; // NULL: memory is unlimited
    struct http_meter metered;
    uint32_t reload_count; // of the configuration; a rejected token does not outlive a reload
    bool has_turns;        // of a loop: their slices share SLICE_TIME
    mono_ns slices_end;    // in this turn; 0: none has begun
};

// ---- clock, chance, timers -----------------------------------------------------------------

static inline time_ns env_now(struct env *e) // wall clock; may jump
{
    return e->ops->now(e);
}

static inline mono_ns env_mono(struct env *e) // never goes back; all timers live on it
{
    return e->ops->mono(e);
}

// The wall clock's time at the monotonic clock's 0. It changes when the wall clock jumps.
static inline time_ns env_epoch(struct env *e)
{
    return sub_saturated(env_now(e), env_mono(e));
}

static inline uint64_t env_random(struct env *e) // 64 uniform bits
{
    return e->ops->random(e);
}

uint64_t env_random_below(struct env *e, uint64_t n); // uniform in [0, n); n > 0

static inline int32_t env_utc_offset_s(struct env *e, time_ns t) // the process' own zone
{
    return e->ops->utc_offset_s(e, t);
}

static inline void env_timer_set(struct env *e, struct timer *t, mono_ns at) // moves a set one
{
    e->ops->timer_set(e, t, at);
}

static inline void env_timer_after(struct env *e, struct timer *t, dur_ns delay)
{
    e->ops->timer_set(e, t, add_saturated(e->ops->mono(e), delay));
}

static inline void env_timer_cancel(struct env *e, struct timer *t) // not set: nothing
{
    e->ops->timer_cancel(e, t);
}

#define UUID_BYTES 36
str env_uuid(struct env *env, char text[UUID_BYTES]); // random (RFC 9562 §5.4); no NUL

// ---- slices --------------------------------------------------------------------------------

// Long work on the core thread is cut into slices, a timer each, with a look at the sockets between
// them:
//
//   struct slice slice = slice_begin(env, STEPS_MAX);
//   while (at < count && slice_goes_on(&slice))
//       …(items[at++]);
//   if (at < count)
//       env_timer_after(env, &timer, 0); // which comes back here
//
// A slice ends with its time or its steps: a clock may stand still during a call, as the
// simulator's does. Many may begin in one loop turn, one for each connection that has news: they
// share the time. Each takes a few steps all the same, so that all get on.
#define SLICE_TIME        DUR_MS(1) // of a turn, and as much for its timers
#define SLICE_CLOCK_STEPS 4         // between two looks at the clock

struct slice {
    struct env *env;
    mono_ns end;
    size_t steps_left;
};

static inline struct slice slice_begin(struct env *e, size_t steps_max)
{
    if (!e->has_turns || e->slices_end == 0)
        e->slices_end = add_saturated(env_mono(e), SLICE_TIME);
    return (struct slice){e, e->slices_end, steps_max};
}

static inline bool slice_goes_on(struct slice *s)
{
    if (s->steps_left == 0)
        return false;
    return --s->steps_left % SLICE_CLOCK_STEPS != 0 || env_mono(s->env) < s->end;
}

// ---- network -------------------------------------------------------------------------------

// bind->port 0 picks a port. Errors: ERR_NETWORK ("listen udp 10.0.0.1:9094: address in use").
static inline struct udp *env_udp_open(struct env *e, const struct addr *bind, udp_fn *on_datagram,
                                       void *owner, struct addr *ret_bound, struct err *err)
{
    return e->ops->udp_open(e, bind, on_datagram, owner, ret_bound, err);
}

// Fire and forget: may be lost, late, doubled, reordered. At most 65,507 bytes.
static inline void env_udp_send(struct env *e, struct udp *u, const struct addr *to, str datagram)
{
    e->ops->udp_send(u, to, datagram);
}

static inline void env_udp_close(struct env *e, struct udp *u)
{
    if (u)
        e->ops->udp_close(u);
}

// An accepted stream must get its events inside on_accept (env_stream_events) or be closed there.
static inline struct listener *env_listen(struct env *e, const struct addr *bind,
                                          accept_fn *on_accept, void *owner, struct addr *ret_bound,
                                          struct err *err)
{
    return e->ops->listen(e, bind, on_accept, owner, ret_bound, err);
}

static inline void env_listener_close(struct env *e, struct listener *l)
{
    if (l)
        e->ops->listener_close(l);
}

// Never NULL: a failed dial is an on_close.
static inline struct stream *env_dial(struct env *e, const struct addr *to,
                                      const struct stream_events *events, void *owner)
{
    return e->ops->dial(e, to, events, owner);
}

// Reads what the description names and keeps it for the streams that are made with it; files are
// read again when they change. Errors: ERR_INVALID (not a certificate, key and certificate do not
// belong together …), ERR_NOT_FOUND, ERR_IO, ERR_LIMIT. Freeing it leaves its streams alone.
static inline struct tls *env_tls_new(struct env *e, const struct tlsconf *conf, struct err *err)
{
    return e->ops->tls_new(e, conf, err);
}

static inline void env_tls_free(struct env *e, struct tls *tls)
{
    if (tls)
        e->ops->tls_free(tls);
}

// TLS streams differ from plain ones in this: they are accepted, and open, after the handshake
// (which has a deadline); nothing may be written before; what one env_stream_write was given
// travels in TLS records of its own; the other side's end without the goodbye that TLS demands is
// an error (ERR_NETWORK "unexpected EOF").
static inline struct listener *env_listen_tls(struct env *e, const struct addr *bind,
                                              struct tls *server, accept_fn *on_accept, void *owner,
                                              struct addr *ret_bound, struct err *err)
{
    return e->ops->listen_tls(e, bind, server, on_accept, owner, ret_bound, err);
}

// `head` is what the stream begins with, written right before on_open; empty: nothing.
static inline struct stream *env_dial_tls(struct env *e, const struct addr *to, struct tls *client,
                                          str head, const struct stream_events *events, void *owner)
{
    return e->ops->dial_tls(e, to, client, head, events, owner);
}

// Goes on with TLS on an open plain stream (STARTTLS and its like): as server or client, as the
// description behind `tls` says; a client may be given only to a dialled stream. on_open comes
// (again) after the handshake, nothing may be written before. Each side calls it at a moment when
// the other may say nothing more in plain. What the owner was handed before is plain text: bytes
// behind the words that led here must be thrown away, or an attacker's plain text is taken for the
// other side's (RFC 3207 §6). What comes from here on is decrypted or ends the stream.
static inline void env_stream_starttls(struct env *e, struct stream *s, struct tls *tls)
{
    e->ops->stream_starttls(s, tls);
}

static inline void env_stream_events(struct env *e, struct stream *s,
                                     const struct stream_events *events, void *owner)
{
    e->ops->stream_events(s, events, owner);
}

static inline void env_stream_write(struct env *e, struct stream *s, str data)
{
    e->ops->stream_write(s, data);
}

static inline size_t env_stream_pending(struct env *e, const struct stream *s) // bytes unsent
{
    return e->ops->stream_pending(s);
}

// No event comes any more; what was written before is still sent, then the stream ends.
static inline void env_stream_close(struct env *e, struct stream *s)
{
    if (s)
        e->ops->stream_close(s);
}

static inline struct dns_query *env_resolve(struct env *e, str name, enum dns_kind kind,
                                            dur_ns timeout, dns_fn *on_done, void *owner)
{
    return e->ops->resolve(e, name, kind, timeout, on_done, owner);
}

static inline void env_resolve_cancel(struct env *e, struct dns_query *q)
{
    if (q)
        e->ops->resolve_cancel(q);
}

// At most 64 requests of one requester to one host (scheme, name, port) are under way at once, and
// 4,096 in all, a quarter of which is for requesters that have none yet; fewer when the memory
// budget is short. Paced requests obey only the total. The others wait, their timeouts running.
// More than 100,000 at once are refused (ERR_LIMIT).
static inline struct http_call *env_http(struct env *e, const struct http_request *request,
                                         http_done_fn *on_done, void *owner)
{
    return e->ops->http(e, request, on_done, owner);
}

static inline void env_http_cancel(struct env *e, struct http_call *call)
{
    if (call)
        e->ops->http_cancel(call);
}

static inline struct http_server *env_http_listen(struct env *e,
                                                  const struct http_server_options *options,
                                                  struct addr *ret_bound, struct err *err)
{
    return e->ops->http_listen(e, options, ret_bound, err);
}

// Stops accepting, lets open requests end for at most `grace`, then calls back. The server is gone.
static inline void env_http_server_stop(struct env *e, struct http_server *server, dur_ns grace,
                                        void (*on_stopped)(void *), void *owner)
{
    e->ops->http_server_stop(server, grace, on_stopped, owner);
}

// ---- files ---------------------------------------------------------------------------------

// Reads a whole file at once, as its bytes are: for start-up and reload. Errors: ERR_NOT_FOUND,
// ERR_LIMIT, ERR_IO.
static inline bool env_file_read_bytes(struct env *e, str path, size_t bytes_max, struct buf *out,
                                       struct err *err)
{
    return e->ops->file_read(e, path, bytes_max, out, err);
}

// The same for a text, in whatever form an editor saved it (buf_make_utf8). `out` is empty before.
static inline bool env_file_read(struct env *e, str path, size_t bytes_max, struct buf *out,
                                 struct err *err)
{
    if (!env_file_read_bytes(e, path, bytes_max, out, err))
        return false;
    buf_make_utf8(out);
    return true;
}

// For start-up: appends to `out` so many bytes from that offset, and fewer only where the file
// ends. Errors: ERR_NOT_FOUND, ERR_IO.
static inline bool env_file_read_at(struct env *e, str path, uint64_t offset, size_t bytes,
                                    struct buf *out, struct err *err)
{
    return e->ops->file_read_at(e, path, offset, bytes, out, err);
}

// Replaces a file atomically: a temporary file beside it, fsync, rename, fsync of the directory;
// off the core thread. After a crash either the old or the new file is there. Never NULL.
static inline struct replacement *env_replacement_open(struct env *e, str path)
{
    return e->ops->replacement_open(e, path);
}

// One piece at a time; takes the bytes of the buffer. The replacement is freed before on_done
// reports the last piece or an error, and an error leaves no temporary file.
static inline void env_replacement_write(struct env *e, struct replacement *r, struct buf *takes,
                                         bool is_last, file_done_fn *on_done, void *owner)
{
    e->ops->replacement_write(r, takes, is_last, on_done, owner);
}

// A replacement in one piece.
static inline void env_file_replace(struct env *e, str path, struct buf *takes,
                                    file_done_fn *on_done, void *owner)
{
    env_replacement_write(e, env_replacement_open(e, path), takes, true, on_done, owner);
}

// Replaces `to` with the content of `from`, in constant memory. The temporary file is one of
// `from`. Errors: ERR_NOT_FOUND, ERR_IO.
static inline void env_file_copy(struct env *e, str from, str to, file_done_fn *on_done,
                                 void *owner)
{
    e->ops->file_copy(e, from, to, on_done, owner);
}

// Reads a whole file off the core thread. `out`, whose maximum is the file's, is not the caller's
// until on_done. Errors: those of env_file_read_bytes.
static inline void env_file_load(struct env *e, str path, struct buf *out, file_done_fn *on_done,
                                 void *owner)
{
    e->ops->file_load(e, path, out, on_done, owner);
}

// Off the core thread; after a loss of power it may be back. One that is not there is no error.
static inline void env_file_remove(struct env *e, str path, file_done_fn *on_done, void *owner)
{
    e->ops->file_remove(e, path, on_done, owner);
}

// For start-up: removes what is left of replacements of that file which the process did not live to
// finish.
static inline void env_file_tidy(struct env *e, str path)
{
    e->ops->file_tidy(e, path);
}

// Is that the name of a replacement's temporary file, "<path>.<16 hexadecimal digits>"? One that
// ends in decimal digits is somebody's copy with a date.
bool env_is_temporary(str name, str path);

static inline bool env_file_rename(struct env *e, str from, str to, struct err *err)
{
    return e->ops->file_rename(e, from, to, err);
}

static inline bool env_dir_make(struct env *e, str path, struct err *err) // with its parents
{
    return e->ops->dir_make(e, path, err);
}

// Go's filepath.Glob; sorted. No match is not an error.
static inline bool env_glob(struct env *e, str pattern, struct arena *mem, str **ret,
                            size_t *ret_count, struct err *err)
{
    return e->ops->glob(e, pattern, mem, ret, ret_count, err);
}

// Opens (creates) a file for appending and cuts it to its first bytes_kept bytes. Never NULL, and
// like the calls below it never waits for the disk: this is done before the first append is, or the
// close calls back, and an error in it is theirs.
static inline struct appender *env_append_open(struct env *e, str path, uint64_t bytes_kept)
{
    return e->ops->append_open(e, path, bytes_kept);
}

// Appends and syncs; on_done comes when the bytes are on the disk (or with the error, and then
// they may be there in part). Appends are done in order; those waiting share one sync. One without
// bytes only waits for what is before it.
//
// A disk may hang: then no on_done comes, perhaps for hours, perhaps never, and neither does that
// of the close. Who must answer somebody sets himself a deadline. Behind it he holds the bytes for
// neither written nor lost, appends no more (what waits stays in memory), and keeps what `owner`
// points to: the callback may still come, and that is how he learns that the disk is back. The same
// goes for replacements.
static inline void env_append(struct env *e, struct appender *a, struct buf *takes,
                              file_done_fn *on_done, void *owner)
{
    e->ops->append(a, takes, on_done, owner);
}

// After all appends; on_done may be NULL.
static inline void env_append_close(struct env *e, struct appender *a, file_done_fn *on_done,
                                    void *owner)
{
    if (a)
        e->ops->append_close(a, on_done, owner);
}

// ---- workers -------------------------------------------------------------------------------

// run(job) on another thread: it may touch only the job, which holds immutable input and its own
// memory. on_done(job) comes on the core thread. Cannot be cancelled. How many jobs wait is for the
// caller to bound.
static inline void env_work(struct env *e, enum work_class class, void (*run)(void *job),
                            void (*on_done)(void *job), void *job)
{
    e->ops->work(e, class, run, on_done, job);
}

// For start-up: runs `own` here and `other` on another thread, if there is one, and waits for both.
// They share no memory; of the environment, `other` may use only the clock, the budget and
// env_file_read_at.
static inline void env_work_beside(struct env *e, struct task other, struct task own)
{
    if (e->ops->work_beside && e->ops->work_beside(other, own))
        return;
    other.run(other.job);
    own.run(own.job);
}
