// SPDX-License-Identifier: Apache-2.0
// From the listening socket to microhttpd, which has none of its own: at EMFILE it would stop
// accepting, and nothing would make it begin again. Connections that begin with a PROXY header go
// there when that has been read, with the address it names; those that are to speak TLS when they
// do, and who speaks HTTP instead is told so.
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/core/alloc.h"
#include "base/io/http_exchange.h"
#include "base/io/proxy_header.h"

#define COMPLAINT_PAUSE DUR_SECONDS(5)

struct newcomer {
    struct list link; // http_server.newcomers
    struct http_server *server;
    struct guest guest;
    struct addr peer;
    struct timer timer;
    size_t have;
    char header[PROXY_HEADER_BYTES_MAX];
};

// Gives the descriptor to whoever wants it, or closes it.
static int newcomer_free(struct newcomer *n)
{
    int fd = n->guest.fd;
    poll_drop(n->server->env, fd);
    guest_leave(n->server->env, &n->guest);
    timer_queue_cancel(&n->server->env->timers, &n->timer);
    list_remove(&n->link);
    mem_free(n);
    return fd;
}

static void turn_away(struct newcomer *n, const struct err *why)
{
    struct http_server *s = n->server;
    char text[ADDR_TEXT_BYTES];
    mono_ns now = (mono_ns)uv_hrtime();
    if (why && (s->complained_at == 0 || now - s->complained_at >= COMPLAINT_PAUSE)) {
        s->complained_at = now;
        log_printf(&s->env->env.log, LOG_ERROR, LOG_WHERE,
                   "cannot read proxy proto conn for TCP addr \"%s\": %.*s",
                   addr_text(&n->peer, text), STR(err_str(why)));
    }
    close(newcomer_free(n));
}

static void on_late(void *owner)
{
    struct err err = ERR_INIT;
    err_set(&err, ERR_TIMEOUT, "i/o timeout");
    turn_away(owner, &err);
}

static void greet(struct http_server *s, int fd, const struct addr *peer, poll_fn *on_readable,
                  void (*on_time_over)(void *owner))
{
    struct newcomer *n = mem_new(struct newcomer);
    n->server = s;
    n->peer = *peer;
    guest_enter(s->env, &n->guest, fd);
    guest_await(s->env, &n->guest);
    timer_init(&n->timer, on_time_over, n);
    timer_queue_set(&s->env->timers, &n->timer,
                    add_saturated((mono_ns)uv_hrtime(), HTTP_SERVER_FIRST_WORDS_TIME));
    list_append(&s->newcomers, &n->link);
    poll_set(s->env, fd, POLL_READ, on_readable, n);
}

// ---- HTTP where TLS is spoken ------------------------------------------------------------------

static void on_farewell_over(void *owner)
{
    close(newcomer_free(owner));
}

// Until the other side closes as well: a reset would overtake the answer.
static void on_farewell(void *owner, int fd, int events)
{
    (void)events;
    char dropped[4096];
    ssize_t n = recv(fd, dropped, sizeof(dropped), 0);
    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
        on_farewell_over(owner);
}

static void on_first_byte(void *owner, int fd, int events)
{
    static const char ANSWER[] = "HTTP/1.0 400 Bad Request\r\n\r\n"
                                 "Client sent an HTTP request to an HTTPS server.\n";
    (void)events;
    struct newcomer *n = owner;
    struct http_server *s = n->server;
    struct addr peer = n->peer;
    char first = 0; // of a method's name, or of a TLS record
    ssize_t got = recv(fd, &first, 1, MSG_PEEK);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (first < 'A' || first > 'Z') {
        http_server_let_in(s, newcomer_free(n), &peer);
        return;
    }
    send(fd, ANSWER, sizeof(ANSWER) - 1, MSG_NOSIGNAL);
    shutdown(fd, SHUT_WR);
    poll_set(s->env, fd, POLL_READ, on_farewell, n);
}

static void on_nothing_said(void *owner) // microhttpd waits on
{
    struct newcomer *n = owner;
    struct http_server *s = n->server;
    struct addr peer = n->peer;
    http_server_let_in(s, newcomer_free(n), &peer);
}

static void welcome(struct http_server *s, int fd, const struct addr *peer)
{
    if (s->has_tls)
        greet(s, fd, peer, on_first_byte, on_nothing_said);
    else
        http_server_let_in(s, fd, peer);
}

// ---- PROXY headers -----------------------------------------------------------------------------

// Not a byte more than the header: what follows is TLS or HTTP.
static void on_readable(void *owner, int fd, int events)
{
    (void)events;
    struct newcomer *n = owner;
    struct err err = ERR_INIT;
    for (;;) {
        size_t want = PROXY_HEADER_FIXED_BYTES;
        if (n->have >= want &&
            (want = proxy_header_bytes(str_from(n->header, n->have), &err)) == 0) {
            turn_away(n, &err);
            return;
        }
        if (n->have == want)
            break;
        ssize_t got = recv(fd, n->header + n->have, want - n->have, 0);
        if (got > 0) {
            n->have += (size_t)got;
            continue;
        }
        if (got < 0 && (errno == EAGAIN || errno == EINTR))
            return;
        if (got < 0)
            err_os(&err, ERR_NETWORK, errno, "read");
        turn_away(n, got < 0 ? &err : NULL);
        return;
    }
    if (!proxy_header_parse(str_from(n->header, n->have), &n->peer, &err)) {
        turn_away(n, &err);
        return;
    }
    struct http_server *s = n->server;
    struct addr peer = n->peer;
    welcome(s, newcomer_free(n), &peer);
}

static void on_accept(void *owner, int fd, const struct addr *peer)
{
    struct http_server *s = owner;
    if (s->opt.has_proxy_header)
        greet(s, fd, peer, on_readable, on_late);
    else
        welcome(s, fd, peer);
}

void http_accept_start(struct http_server *s, int listen_fd)
{
    list_init(&s->newcomers);
    s->acceptor = (struct acceptor){.env = s->env,
                                    .fd = listen_fd,
                                    .on_accept = on_accept,
                                    .owner = s,
                                    .has_guests = true,
                                    .counts = s->opt.counts};
    acceptor_start(&s->acceptor);
}

void http_accept_stop(struct http_server *s)
{
    int listen_fd = s->acceptor.fd;
    if (listen_fd < 0)
        return;
    acceptor_stop(&s->acceptor);
    close(listen_fd);
    while (!list_is_empty(&s->newcomers))
        turn_away(list_item(s->newcomers.next, struct newcomer, link), NULL);
}
