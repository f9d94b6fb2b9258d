// SPDX-License-Identifier: Apache-2.0
#include "base/io/accept.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <unistd.h>

#define LISTEN_BACKLOG   4096
#define ACCEPTS_PER_TURN 64
#define RETRY_PAUSE      DUR_MS(100) // unless a guest leaves earlier
#define COMPLAINT_PAUSE  DUR_MINUTES(1)

// ---- guests --------------------------------------------------------------------------------

void guest_await(struct env_uv *e, struct guest *g)
{
    uv_mutex_lock(&e->guests_lock);
    list_remove(&g->link);
    g->waits_since = (mono_ns)uv_hrtime();
    list_append(&e->guests, &g->link);
    uv_mutex_unlock(&e->guests_lock);
}

void guest_spare(struct env_uv *e, struct guest *g)
{
    uv_mutex_lock(&e->guests_lock);
    list_remove(&g->link);
    uv_mutex_unlock(&e->guests_lock);
}

static size_t guests_kept_max(const struct env_uv *e)
{
    return (size_t)MIN(budget_share(e->env.budget, BUDGET_ESSENTIAL) / 4 / GUEST_BYTES, GUESTS_MAX);
}

void guest_enter(struct env_uv *e, struct guest *g, int fd)
{
    g->fd = fd;
    g->is_kept = e->kept_guest_count < guests_kept_max(e);
    e->guest_count++;
    e->kept_guest_count += g->is_kept;
}

// The descriptor is closed by the time the timers run.
void guest_leave(struct env_uv *e, struct guest *g)
{
    guest_spare(e, g);
    e->guest_count--;
    e->kept_guest_count -= g->is_kept;
    list_each (node, &e->acceptors) {
        struct acceptor *a = list_item(node, struct acceptor, link);
        if (timer_is_set(&a->retry))
            timer_queue_set(&e->timers, &a->retry, loop_now(e));
    }
}

// Whoever watches the socket sees its end, and closes it.
static void send_one_away(struct acceptor *a)
{
    struct env_uv *e = a->env;
    uv_mutex_lock(&e->guests_lock);
    struct guest *g =
        list_is_empty(&e->guests) ? NULL : list_item(e->guests.next, struct guest, link);
    if (g && loop_now(e) - g->waits_since >= GUEST_PATIENCE) {
        list_remove(&g->link);
        shutdown(g->fd, SHUT_RDWR);
        a->counts->displaced++;
    }
    uv_mutex_unlock(&e->guests_lock);
}

// ---- accepting -----------------------------------------------------------------------------

static bool may_complain(const struct acceptor *a, mono_ns *said)
{
    mono_ns now = loop_now(a->env);
    if (*said && now - *said < COMPLAINT_PAUSE)
        return false;
    *said = now;
    return true;
}

static void pause_accepting(struct acceptor *a)
{
    poll_drop(a->env, a->fd);
    timer_queue_set(&a->env->timers, &a->retry, loop_now(a->env) + RETRY_PAUSE);
}

static void on_full_house(struct acceptor *a)
{
    const struct env_uv *e = a->env;
    if (may_complain(a, &a->said_full))
        log_warn(&e->env.log,
                 "Clients hold as many connections as they may: the longest idle ones are closed "
                 "for new ones",
                 LOG_INT("connections", e->guest_count));
    send_one_away(a);
    pause_accepting(a);
}

static bool is_shortage(int errnum)
{
    return errnum == EMFILE || errnum == ENFILE || errnum == ENOBUFS || errnum == ENOMEM;
}

static void on_failure(struct acceptor *a, int errnum)
{
    char text[OS_TEXT_BYTES];
    a->counts->accept_errors++;
    if (!a->failing_since && may_complain(a, &a->said_failing)) {
        a->failing_since = loop_now(a->env);
        log_error(&a->env->env.log, "Cannot accept connections, trying again",
                  LOG_C("err", os_text(errnum, text)));
    }
    if (is_shortage(errnum))
        send_one_away(a);
    pause_accepting(a);
}

static void on_success(struct acceptor *a)
{
    if (!a->failing_since)
        return;
    log_info(&a->env->env.log, "Connections are accepted again",
             LOG_DUR("after", loop_now(a->env) - a->failing_since));
    a->failing_since = 0;
}

// The margin is for the clients that are accepted in this turn, before any of them is read.
static bool has_room(const struct env_uv *e)
{
    return e->guest_count < e->guest_max &&
           (e->guest_count < guests_kept_max(e) ||
            budget_take_leaving(e->env.budget, BUDGET_WORK, GUEST_BYTES,
                                ACCEPTS_PER_TURN * GUEST_BYTES / 2));
}

static void on_acceptable(void *owner, int listen_fd, int events)
{
    (void)events;
    struct acceptor *a = owner;
    const struct env_uv *e = a->env;
    for (int i = 0; i < ACCEPTS_PER_TURN && a->fd >= 0; i++) {
        if (a->has_guests && !has_room(e)) {
            if (i == 0) // somebody is there for certain
                on_full_house(a);
            return;
        }
        struct sockaddr_storage sa;
        socklen_t sa_bytes = sizeof(sa);
        struct addr peer = {0};
        int fd =
            accept4(listen_fd, (struct sockaddr *)&sa, &sa_bytes, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0 && errno != EAGAIN && errno != EINTR && errno != ECONNABORTED)
            on_failure(a, errno);
        if (fd < 0)
            return;
        on_success(a);
        addr_from_os((struct sockaddr *)&sa, &peer);
        a->on_accept(a->owner, fd, &peer);
    }
}

static void accept_again(void *owner)
{
    struct acceptor *a = owner;
    poll_set(a->env, a->fd, POLL_READ, on_acceptable, a);
}

static size_t guests_max(void)
{
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) != 0)
        return GUESTS_MAX;
    return CLAMP(files.rlim_cur / 2, 1, GUESTS_MAX);
}

void acceptor_start(struct acceptor *a)
{
    a->env->guest_max = guests_max();
    list_append(&a->env->acceptors, &a->link);
    timer_init(&a->retry, accept_again, a);
    accept_again(a);
}

void acceptor_stop(struct acceptor *a)
{
    if (a->fd < 0)
        return;
    poll_drop(a->env, a->fd);
    timer_queue_cancel(&a->env->timers, &a->retry);
    list_remove(&a->link);
    a->fd = -1;
}

int socket_listen(const struct addr *a, struct addr *ret_bound)
{
    struct sockaddr_storage sa;
    socklen_t sa_bytes = addr_to_os(a, &sa);
    int fd = socket(sa.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    int yes = 1;
    int no = 0;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
    if (a->ip_bytes == 16) // [::] means IPv4 as well
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof(no));
    if (bind(fd, (struct sockaddr *)&sa, sa_bytes) == 0 && listen(fd, LISTEN_BACKLOG) == 0) {
        sa_bytes = sizeof(sa);
        if (ret_bound && getsockname(fd, (struct sockaddr *)&sa, &sa_bytes) == 0)
            addr_from_os((struct sockaddr *)&sa, ret_bound);
        return fd;
    }
    int errnum = errno;
    close(fd);
    errno = errnum;
    return -1;
}
