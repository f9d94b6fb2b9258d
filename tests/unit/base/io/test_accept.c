// SPDX-License-Identifier: Apache-2.0
// Clients that take all descriptors, or all places: the servers go on.
#include "base/io/net/accept.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/resource.h>

#include "tests/unit/base/io/web.h"

// ---- clients that need no descriptor at a bad moment ---------------------------------------

static int client_new(void)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    return fd;
}

// The kernel takes it, whether anybody accepts or not.
static void client_connect(int fd, const struct addr *to)
{
    struct sockaddr_storage sa;
    socklen_t sa_bytes = addr_to_os(to, &sa);
    assert_int_equal(connect(fd, (struct sockaddr *)&sa, sa_bytes), 0);
}

static void client_ask(int fd, const char *path)
{
    char request[64];
    int n = snprintf(request, sizeof(request), "GET %s HTTP/1.1\r\nHost: a\r\n\r\n", path);
    assert_int_equal(send(fd, request, (size_t)n, MSG_NOSIGNAL), n);
}

static bool client_was_left(int fd)
{
    char answers[4096];
    ssize_t n;
    while ((n = recv(fd, answers, sizeof(answers), MSG_DONTWAIT)) > 0)
        continue;
    return n == 0 || errno != EAGAIN;
}

// ---- what the log says ---------------------------------------------------------------------

struct lines {
    struct log_sink sink;
    int failing, fine, full;
};

static time_ns no_time(void *owner)
{
    (void)owner;
    return 0;
}

static void on_line(void *owner, enum log_level level, str line)
{
    (void)level;
    struct lines *l = owner;
    l->failing += str_find_str(line, S("Cannot accept connections")) != STR_NONE;
    l->fine += str_find_str(line, S("Connections are accepted again")) != STR_NONE;
    l->full += str_find_str(line, S("the longest idle ones are closed")) != STR_NONE;
}

static void lines_init(struct lines *l, struct env *env)
{
    *l = (struct lines){.sink = {.now = no_time, .write = on_line, .owner = l}};
    env->log = log_root(&l->sink);
}

// ---- tests ---------------------------------------------------------------------------------

static struct rlimit forbid_new_descriptors(void)
{
    struct rlimit before, now;
    int lowest = open("/", O_RDONLY | O_CLOEXEC);
    close(lowest);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    now = (struct rlimit){.rlim_cur = (rlim_t)lowest, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &now), 0);
    return before;
}

static void on_stream(void *owner, struct stream *stream, const struct addr *from)
{
    (void)stream; // closed, since nobody wants its events
    (void)from;
    ++*(int *)owner;
}

static void accepting_goes_on_when_there_are_descriptors_again(void **state)
{
    (void)state;
    struct loop l;
    struct web w;
    struct lines lines;
    loop_init(&l);
    web_init(&w, &l);
    lines_init(&lines, l.env);
    int streams = 0;
    struct addr any = loop_addr(), bound;
    struct err err = ERR_INIT;
    struct listener *listener = env_listen(l.env, &any, on_stream, &streams, &bound, &err);
    int clients[] = {client_new(), client_new()};

    struct rlimit before = forbid_new_descriptors();
    client_connect(clients[0], &w.addr);
    client_connect(clients[1], &bound);
    client_ask(clients[0], "/");
    loop_wait(&l, &lines.failing, 2);
    loop_run_for(&l, DUR_MS(250)); // a few more attempts
    assert_int_equal(w.handled + streams, 0);
    assert_int_equal(lines.failing, 2);

    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    loop_wait(&l, &w.handled, 1);
    loop_wait(&l, &streams, 1);
    assert_int_equal(lines.fine, 2);
    close(clients[0]);
    close(clients[1]);
    env_listener_close(l.env, listener);
    web_done(&w);
    loop_done(&l);
}

// A new connection counts as idle only once the thread that serves it has taken it over.
static void run_until_idle_clients(struct loop *l, size_t wanted)
{
    struct env_uv *e = env_uv_of(l->env);
    mono_ns deadline = env_mono(l->env) + LOOP_TIMEOUT;
    for (size_t count = 0; count < wanted;) {
        assert_true(env_mono(l->env) < deadline);
        loop_run_for(l, DUR_MS(1));
        uv_mutex_lock(&e->idle_slots_lock);
        count = list_length(&e->idle_slots);
        uv_mutex_unlock(&e->idle_slots_lock);
    }
}

static void when_all_places_are_taken_the_longest_idle_client_leaves(void **state)
{
    (void)state;
    struct loop l;
    struct web w;
    struct lines lines;
    int clients[5];
    loop_init(&l);
    web_init(&w, &l);
    lines_init(&lines, l.env);
    env_uv_of(l.env)->slot_count = env_uv_of(l.env)->slot_max - 3;
    for (int i = 0; i < 3; i++)
        client_connect(clients[i] = client_new(), &w.addr);
    run_until_idle_clients(&l, 3);
    client_ask(clients[0], "/hold");
    loop_wait(&l, &w.handled, 1);
    client_ask(clients[2], "/");
    loop_wait(&l, &w.handled, 2);
    assert_int_equal(lines.full, 0);

    client_connect(clients[3] = client_new(), &w.addr);
    client_ask(clients[3], "/"); // takes the place of the one that has never spoken
    loop_wait(&l, &w.handled, 3);
    assert_true(client_was_left(clients[1]));
    assert_false(client_was_left(clients[2]));
    client_connect(clients[4] = client_new(), &w.addr);
    client_ask(clients[4], "/");
    loop_wait(&l, &w.handled, 4);
    assert_true(client_was_left(clients[2]));
    assert_false(client_was_left(clients[3]));
    assert_false(client_was_left(clients[0])); // its answer is still to come
    assert_int_equal(lines.full, 1);

    web_reply(w.held[0], 200, S("at last"));
    for (int i = 0; i < 5; i++)
        close(clients[i]);
    web_done(&w);
    loop_done(&l);
}

int test_accept(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepting_goes_on_when_there_are_descriptors_again),
        cmocka_unit_test(when_all_places_are_taken_the_longest_idle_client_leaves),
    };
    return run_group_on_all_loops("accept", tests);
}
