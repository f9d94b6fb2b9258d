// SPDX-License-Identifier: Apache-2.0
// Merging the peers' copies of a wait.
#include "alertmanager/states/wait.h"
#include "tests/unit/alertmanager/dispatch_world.h"

#define NONE MONO_NEVER

static void copies_merge_alike_in_both_directions(UNUSED void **state)
{
    static const struct {
        struct {
            mono_ns since, joined_at, ended_at, expires_at;
        } copies[2];
        mono_ns since, expires_at;
    } CASES[] = {
        {{{10, 10, 0, 100}, {30, 30, 0, 110}}, 10, 110},      // a new peer has begun its own
        {{{10, 10, 0, 100}, {NONE, 10, 20, 110}}, NONE, 110}, // one has missed an answer
        {{{10, 10, 0, 100}, {30, 30, 20, 110}}, 30, 110},     // and the page after it
        {{{10, 10, 20, 100}, {10, 25, 20, 110}}, 10, 110},    // one has missed an undo
        {{{10, 10, 0, 100}, {200, 200, 0, 260}}, 200, 260},   // one has missed a long gap
        {{{10, 10, 0, 100}, {NONE, 10, 0, 260}}, 10, 100},    // the expired wait stays expired
    };
    for (size_t i = 0; i < 2 * ARRAY_LEN(CASES); i++) {
        struct wait w[2];
        for (size_t k = 0; k < 2; k++) {
            const typeof(CASES->copies[0]) *c = &CASES[i / 2].copies[(i + k) % 2];
            w[k] = (struct wait){.since = c->since,
                                 .joined_at = c->joined_at,
                                 .ended_at = c->ended_at,
                                 .expires_at = c->expires_at};
        }
        wait_merge(&w[0], &w[1]);
        assert_int_equal(wait_is_running(&w[0]) ? w[0].since : NONE, CASES[i / 2].since);
        assert_int_equal(w[0].expires_at, CASES[i / 2].expires_at);
    }
}

static void keep_records(void *out, str records)
{
    buf_put(out, records);
}

static void keep_wait(void *ret, const struct wait *w)
{
    *(struct wait *)ret = *w;
}

static void a_peer_gets_a_wait_by_its_own_clock_and_drops_it_later(UNUSED void **state)
{
    struct world world;
    defer(buf_done) struct buf records = {0};
    world_init(&world);
    struct waits *from = waits_new(&world.fake.env, keep_records, &records),
                 *to = world.options.waits;
    struct wait w = wait_none(1, 2, DUR_MINUTES(1));
    w.since = w.joined_at = w.expires_at = -DUR_SECONDS(50);
    waits_put(from, &w);
    size_t changed = 0;
    assert_false(waits_merge(to, str_slice(buf_str(&records), 0, 20), 0, &changed, NULL));
    assert_true(waits_merge(to, buf_str(&records), DUR_SECONDS(20), &changed, NULL));
    waits_maintain(to);
    waits_visit(to, 1, keep_wait, &w);
    assert_int_equal(changed, 1);
    assert_int_equal(w.since, -DUR_SECONDS(30));
    run_until(&world, 3600);
    waits_maintain(to);
    assert_true(waits_is_empty(to));
    waits_free(from);
    world_done(&world);
}

int test_wait(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(copies_merge_alike_in_both_directions),
        cmocka_unit_test(a_peer_gets_a_wait_by_its_own_clock_and_drops_it_later),
    };
    return run_group("wait", tests);
}
