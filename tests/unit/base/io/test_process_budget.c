// SPDX-License-Identifier: Apache-2.0
#define BANNED_ALLOW_IMPURE
#include "base/io/process/process_budget.h"

#include "tests/unit/base/io/loop.h"

struct clock { // an env with nothing but virtual time
    struct env env;
    struct timer_queue timers;
    mono_ns now;
};

static mono_ns clock_mono(struct env *env)
{
    return container_of(env, struct clock, env)->now;
}

static void clock_timer_set(struct env *env, struct timer *t, mono_ns at)
{
    timer_queue_set(&container_of(env, struct clock, env)->timers, t, at);
}

static void clock_timer_cancel(struct env *env, struct timer *t)
{
    timer_queue_cancel(&container_of(env, struct clock, env)->timers, t);
}

static uint64_t measure_nothing(UNUSED void *count)
{
    return 0;
}

static void count_reclaim(void *count)
{
    ++*(int *)count;
}

static void freed_memory_is_returned_without_memory_pressure(UNUSED void **state)
{
    static const struct env_ops OPS = {
        .mono = clock_mono, .timer_set = clock_timer_set, .timer_cancel = clock_timer_cancel};
    struct clock clock = {.env.ops = &OPS};
    struct process_budget *p = process_budget_start(&clock.env, (struct memory_flags){0});
    assert_non_null(p);
    int count = 0;
    clock.env.budget->measure = measure_nothing;
    clock.env.budget->reclaim = count_reclaim;
    clock.env.budget->owner = &count;

    for (; clock.now < DUR_MINUTES(7); clock.now += DUR_SECONDS(1))
        timer_queue_run(&clock.timers, clock.now);
    assert_int_equal(count, 3);

    process_budget_stop(p);
    assert_int_equal(timer_queue_next(&clock.timers), MONO_NEVER);
    process_budget_free(p);
    timer_queue_done(&clock.timers);
}

int test_process_budget(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(freed_memory_is_returned_without_memory_pressure),
    };
    return run_group("process_budget", tests);
}
