// SPDX-License-Identifier: Apache-2.0
// The timed example at the top of untrusted.c. The storage is down from 10:00 to 10:02, and the
// alert's series is missing for a while after that.
#include "rules/group/group.h"
#include "rules/group/untrusted.h"

#include "base/core/alloc.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"
#include "tests/unit/rules/one_step.h"

struct storage {
    struct fake_env fake;
    char response; // + has the series, - lacks it, and x is a 503
};

struct query {
    struct storage *storage;
    struct timer timer;
    query_done_fn *on_done;
    void *owner;
};

static void respond(void *owner)
{
    static const struct sample ONE = {1, 0};
    struct query *q = owner;
    defer(arena_done) struct arena mem = {0};
    struct label *host = arena_new(&mem, struct label);
    *host = (struct label){S("host"), S("a")};
    struct series *series = arena_new(&mem, struct series);
    *series = (struct series){.labels = host, .label_count = 1, .samples = &ONE, .sample_count = 1};
    const struct query_result result = {.series = series, .count = q->storage->response == '+'};
    struct query_outcome outcome = {.result = &result, .mem = &mem};
    struct err err = ERR_INIT;
    if (q->storage->response == 'x') {
        outcome.result = NULL;
        outcome.status = 503;
        err_set(&err, ERR_NETWORK, "the storage is down");
    }
    q->on_done(q->owner, &outcome, &err);
    mem_free(q);
}

static struct query *start(void *owner, UNUSED const struct query_request *request,
                           query_done_fn *on_done, void *done_owner)
{
    struct query *q = mem_new(struct query);
    *q = (struct query){.storage = owner, .on_done = on_done, .owner = done_owner};
    timer_init(&q->timer, respond, q);
    env_timer_after(&q->storage->fake.env, &q->timer, 0);
    return q;
}

static void cancel(struct query *q)
{
    env_timer_cancel(&q->storage->fake.env, &q->timer);
    mem_free(q);
}

static void ignore_alerts(UNUSED void *owner, UNUSED const struct group *g,
                          UNUSED const struct alerting_rule *rule,
                          UNUSED const struct alert_due *due, UNUSED size_t count)
{
}

static void ignore_iteration(UNUSED void *owner, UNUSED const struct group *g,
                             UNUSED dur_ns duration)
{
}

// Each character is one evaluation, a minute apart, from 09:59. In `want`, f means that the alert
// fires after that evaluation.
static void check_states(const char *responses, const char *want)
{
    struct storage storage;
    struct label_store labels;
    struct map healths = {0};
    fake_env_init(&storage.fake);
    label_store_init(&labels, 1);
    struct rules_shared shared = {.env = &storage.fake.env,
                                  .labels = &labels,
                                  .templates.env = &storage.fake.env,
                                  .counters = &(struct rules_counters){0},
                                  .datasource_healths = &healths,
                                  .failure_hold = DUR_HOURS(1)};
    struct group_hooks hooks = {.datasource = {.owner = &storage, .start = start, .cancel = cancel},
                                .send = ignore_alerts,
                                .on_iteration = ignore_iteration};
    struct rule_conf rule = {.name = S("Down"), .expr = S("up == 0")};
    struct group_conf conf = {.name = S("g"),
                              .file = S("/g.yml"),
                              .interval = DUR_MINUTES(1),
                              .concurrency = 1,
                              .rules = &rule,
                              .rule_count = 1};
    struct rule_files files = {.refs = 2};
    struct group *group = group_new(&shared, &hooks, &files, &conf, false);
    group_start(group);

    defer(buf_done) struct buf states = {0};
    for (size_t i = 0; responses[i]; i++) {
        storage.response = responses[i];
        if (i > 0)
            fake_env_advance(&storage.fake, DUR_MINUTES(1));
        fake_env_settle(&storage.fake);
        buf_put_c(&states, alerting_count(group->rules[0].alerting, ALERT_FIRING) ? 'f' : '.');
    }
    check_str(buf_str(&states), str_c(want));

    group_free(group);
    datasource_healths_done(&healths);
    label_store_done(&labels);
    fake_env_done(&storage.fake);
}

static void the_alert_keeps_firing_until_the_queued_samples_arrive(UNUSED void **state)
{
    check_states("+xx--+", "ffffff");
}

static void the_hold_ends_two_minutes_after_the_storage_returns(UNUSED void **state)
{
    check_states("+xx---", "fffff.");
}

static void without_a_failure_a_missing_series_resolves_at_once(UNUSED void **state)
{
    check_states("+++--+", "fff..f");
}

int test_untrusted_examples(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_alert_keeps_firing_until_the_queued_samples_arrive),
        cmocka_unit_test(the_hold_ends_two_minutes_after_the_storage_returns),
        cmocka_unit_test(without_a_failure_a_missing_series_resolves_at_once),
    };
    return run_group("untrusted_examples", tests);
}
