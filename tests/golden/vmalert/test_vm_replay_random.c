// SPDX-License-Identifier: Apache-2.0
// Alerting rules over ranges of time, several in a row.
#include "tests/golden/vmalert/rig.h"

static const char *check_point(const struct rig *r, const cJSON *want, const struct rig_point *got)
{
    if (!str_eq(rig_alert_key(case_get(want, "labels"), r, false), got->labels))
        return case_fail(r->mem, "labels %.*s", STR(got->labels));
    if (got->ts_ms != case_get_i64(want, "timestamp") * 1000)
        return case_fail(r->mem, "written at %lld", (long long)got->ts_ms);
    if (!str_eq(got->state, case_get_text(want, "state", r->mem)))
        return case_fail(r->mem, "%.*s at %lld", STR(got->state), (long long)got->ts_ms);
    if (got->active_s != case_get_i64(want, "active_at"))
        return case_fail(r->mem, "active since %lld", (long long)got->active_s);
    return NULL;
}

static const char *run_range(struct rig *r, const cJSON *range)
{
    struct query_result result = rig_result(case_get(range, "data"), r->mem);
    struct series_list out = {.mem = r->mem};
    struct err err = ERR_INIT;
    if (!alerting_replay(r->alerting, &result, DUR_SECONDS(case_get_i64(range, "start")),
                         DUR_SECONDS(case_get_i64(range, "end")), &out, &err))
        return case_fail(r->mem, "%.*s", STR(err_str(&err)));
    size_t at = 0, count;
    const struct rig_point *got = rig_replayed_points(r, &out, &count);
    for (const cJSON *want = case_get(range, "states")->child; want; want = want->next, at++) {
        const char *why = at == count ? "too few states" : check_point(r, want, &got[at]);
        if (why)
            return why;
    }
    return at == count ? NULL : "too many states";
}

static const char *run(const cJSON *c, struct arena *mem)
{
    const cJSON *rule = case_get(c, "rule");
    const char *why = NULL;
    struct rig r;
    rig_init(&r, rule, DUR_SECONDS(case_get_i64(rule, "interval_s")), mem);
    for (const cJSON *range = case_get(c, "ranges")->child; range && !why; range = range->next)
        why = run_range(&r, range);
    rig_done(&r);
    return why;
}

static void replay_random(void **state)
{
    (void)state;
    case_file_run("vm-replay-random", run);
}

int test_vm_replay_random(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(replay_random)};
    return run_group("vm-replay-random", tests);
}
