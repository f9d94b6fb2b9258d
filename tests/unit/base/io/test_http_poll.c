// SPDX-License-Identifier: Apache-2.0
// The HTTP client's socket watches, on event descriptors in place of sockets.
#include "base/io/http_client/http_poll.h"

#include <sys/eventfd.h>

#include "base/env/slice.h"
#include "tests/unit/base/io/loop.h"

enum { SOCKETS = 8 };

struct rig {
    struct loop l;
    struct http_poll poll;
    int fds[SOCKETS]; // all are readable, and stay so
    int served[SOCKETS];
    int served_count;
};

static void on_ready_slowly(void *owner, int fd, int events)
{
    struct rig *r = owner;
    assert_int_equal(events, POLL_READ);
    for (size_t i = 0; i < SOCKETS; i++)
        r->served[i] += r->fds[i] == fd;
    r->served_count++;
    usleep(SLICE_TIME / 1000);
}

static void rig_init(struct rig *r)
{
    *r = (struct rig){0};
    loop_init(&r->l);
    http_poll_init(&r->poll, env_uv_of(r->l.env), on_ready_slowly, r);
    assert_true(http_poll_open(&r->poll, &(struct err)ERR_INIT));
    for (size_t i = 0; i < SOCKETS; i++) {
        r->fds[i] = eventfd(1, EFD_CLOEXEC);
        assert_true(r->fds[i] >= 0);
        http_poll_set(&r->poll, r->fds[i], POLL_READ);
    }
}

static void rig_done(struct rig *r)
{
    http_poll_done(&r->poll);
    for (size_t i = 0; i < SOCKETS; i++)
        close(r->fds[i]);
    loop_done(&r->l);
}

static void run_iterations(struct rig *r, int count)
{
    for (int i = 0; i < count; i++)
        uv_run(&env_uv_of(r->l.env)->loop, UV_RUN_NOWAIT);
}

static void slow_sockets_get_one_iteration_each_in_turn(UNUSED void **state)
{
    struct rig r;
    rig_init(&r);
    run_iterations(&r, 1);
    assert_int_equal(r.served_count, 1);
    assert_true(r.poll.is_behind);
    run_iterations(&r, 2 * SOCKETS - 1);
    for (size_t i = 0; i < SOCKETS; i++)
        assert_int_equal(r.served[i], 2);
    rig_done(&r);
}

static void an_idle_or_dropped_socket_is_not_reported_until_it_is_set_again(UNUSED void **state)
{
    struct rig r;
    rig_init(&r);
    http_poll_set_idle(&r.poll, r.fds[0]);
    http_poll_set(&r.poll, r.fds[1], 0);
    run_iterations(&r, SOCKETS);
    assert_int_equal(r.served[0] + r.served[1], 0);
    assert_int_equal(r.poll.watches.p[r.fds[0]], 0); // or the loop would never sleep
    http_poll_set(&r.poll, r.fds[0], POLL_READ);
    http_poll_set(&r.poll, r.fds[1], POLL_READ);
    run_iterations(&r, SOCKETS);
    assert_int_equal(r.served[0], 1);
    assert_int_equal(r.served[1], 1);
    rig_done(&r);
}

int test_http_poll(void);
int test_http_poll(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slow_sockets_get_one_iteration_each_in_turn),
        cmocka_unit_test(an_idle_or_dropped_socket_is_not_reported_until_it_is_set_again),
    };
    return run_group("base/io/http_poll", tests);
}
