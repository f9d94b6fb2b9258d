// SPDX-License-Identifier: Apache-2.0
// The history's queue takes all expiries of a storm, but does not keep them for a disk that hangs.
#include "alertmanager/history/history.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"
#include "tests/support/test_budget.h"
#include "tests/unit/alertmanager/alert_tools.h"

#define BUDGET_BYTES 4934400 // for a queue of QUEUE_LIMIT episodes
#define QUEUE_LIMIT  1024
#define STORED       4096

struct world {
    struct fake_env fake;
    struct test_budget budget;
    struct label_store labels;
    struct history *history;
    const struct history_stats *stats;
    int alert_count;
};

static void run_seconds(struct world *w, int seconds)
{
    for (int i = 0; i < seconds * 10; i++)
        fake_env_advance(&w->fake, DUR_MS(100));
}

static void world_init(struct world *w)
{
    *w = (struct world){0};
    fake_env_init(&w->fake);
    w->fake.env.budget = test_budget_init(&w->budget, BUDGET_BYTES);
    label_store_init(&w->labels, 1);
    w->history = history_new(&(struct history_options){
        .env = &w->fake.env, .db = {.retention = DUR_DAYS(1), .bytes_max = 64 << 20, .seed = 1}});
    w->stats = history_stats(w->history);
    run_seconds(w, 1);
}

static void world_done(struct world *w)
{
    history_free(w->history);
    assert_int_equal(timer_queue_next(&w->fake.timers), MONO_NEVER);
    label_store_done(&w->labels);
    fake_env_done(&w->fake);
}

// A batch holds 768 of these episodes.
static void put(struct world *w, int count, enum alert_outcome outcome)
{
    defer(arena_done) struct arena mem = {0};
    time_ns now = w->fake.now;
    while (count-- > 0) {
        struct label name = {S("alertname"), arena_printf(&mem, "%0700d", w->alert_count++)};
        defer(alert_unref_p) struct alert *a =
            alert_new(&w->labels, &(struct alert_draft){.labels = &name, .label_count = 1}, now);
        struct alert_episode episode = {outcome, now, outcome == OUTCOME_FIRING ? 0 : now};
        history_put_episode(w->history, a, episode, STORED);
    }
}

static void all_stored_alerts_may_expire_at_once(UNUSED void **state)
{
    struct world w;
    world_init(&w);
    put(&w, STORED, OUTCOME_EXPIRED);
    put(&w, QUEUE_LIMIT, OUTCOME_FIRING);
    run_seconds(&w, 2);
    assert_int_equal(w.stats->dropped, 0);
    assert_int_equal(w.stats->written, STORED + QUEUE_LIMIT);

    put(&w, QUEUE_LIMIT + 1, OUTCOME_RESOLVED);
    assert_int_equal(w.stats->dropped, 1);
    world_done(&w);
}

static void more_expiries_than_alerts_count_against_the_limit(UNUSED void **state)
{
    struct world w;
    world_init(&w);
    put(&w, STORED + QUEUE_LIMIT + 7, OUTCOME_EXPIRED);
    assert_int_equal(w.stats->dropped, 7);
    world_done(&w);
}

static void a_full_queue_takes_expiries(UNUSED void **state)
{
    struct world w;
    world_init(&w);
    put(&w, QUEUE_LIMIT + 1, OUTCOME_FIRING);
    put(&w, STORED, OUTCOME_EXPIRED);
    assert_int_equal(w.stats->dropped, 1);
    world_done(&w);
}

static void a_slow_disk_gets_all_expiries(UNUSED void **state)
{
    struct world w;
    world_init(&w);
    w.fake.work_takes = DUR_SECONDS(25); // a write may also wait for a pruning
    put(&w, STORED, OUTCOME_EXPIRED);
    run_seconds(&w, 70);
    assert_in_range(w.stats->queued, 2 * QUEUE_LIMIT, STORED);
    w.fake.work_takes = 0;
    run_seconds(&w, 30);
    assert_int_equal(w.stats->written, STORED);
    world_done(&w);
}

static void a_hanging_disk_does_not_keep_the_excess(UNUSED void **state)
{
    struct world w;
    world_init(&w);
    w.fake.work_takes = DUR_SECONDS(130);
    put(&w, 1, OUTCOME_FIRING);
    run_seconds(&w, 1);
    put(&w, STORED, OUTCOME_EXPIRED);
    run_seconds(&w, 58);
    assert_int_equal(w.stats->dropped, 0);
    run_seconds(&w, 2);
    assert_int_equal(w.stats->queued, 1 + QUEUE_LIMIT);
    put(&w, QUEUE_LIMIT, OUTCOME_EXPIRED);
    run_seconds(&w, 60);
    assert_int_equal(w.stats->queued, 1 + QUEUE_LIMIT);
    assert_int_equal(w.stats->dropped, STORED);

    w.fake.work_takes = 0;
    run_seconds(&w, 15);
    assert_int_equal(w.stats->written, 1 + QUEUE_LIMIT + 1); // the last is the gap
    world_done(&w);
}

int test_history_queue(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_stored_alerts_may_expire_at_once),
        cmocka_unit_test(more_expiries_than_alerts_count_against_the_limit),
        cmocka_unit_test(a_full_queue_takes_expiries),
        cmocka_unit_test(a_slow_disk_gets_all_expiries),
        cmocka_unit_test(a_hanging_disk_does_not_keep_the_excess),
    };
    return run_group("history_queue", tests);
}
