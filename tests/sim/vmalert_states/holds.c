// SPDX-License-Identifier: Apache-2.0
// The API and the gauge show which alerts are held, since when and why.
#include "base/text/json/json.h"
#include "tests/sim/vmalert_states/scene.h"

#define FLAGS "-storageDataPath=/data"

static void start(struct scene *s, const char *flags)
{
    scene_init(s);
    sim_disk_put(s->node, "/rules/a.yml",
                 S("groups: [{name: g, interval: 10s, rules: [{alert: Hot, expr: temp}]}]"));
    s->hot = "ab";
    scene_start(s, flags);
    sim_run(s->world, 2 * INTERVAL);
}

// Lets the time pass. These rooms must then be held, since about when it began.
static void expect_held_after(struct scene *s, dur_ns time, const char *rooms, const char *reason)
{
    time_ns began_at = sim_true_time(s->world);
    struct buf held = {.mem = &s->mem};
    sim_run(s->world, time);
    const json *body = json_parse(scene_get(s, "/api/v1/alerts"), false, &s->mem, NULL);
    json_each (alert, json_get(json_get(body, S("data")), S("alerts"))) {
        struct zoned_time since;
        if (!time_parse_rfc3339(json_str(json_get(alert, S("heldSince"))), &since))
            continue;
        assert_in_range(since.t, began_at - 2 * INTERVAL, began_at + INTERVAL);
        check_str(json_str(json_get(alert, S("heldReason"))), str_c(reason));
        buf_put(&held, json_str(json_get(json_get(alert, S("labels")), S("room"))));
    }
    check_str(buf_str(&held), str_c(rooms));
    str line = arena_printf(&s->mem, "tocsin_alerts_held{reason=\"%s\"} %zu", reason, held.n);
    assert_true(scene_has_metric(s, line.p));
}

static void a_partial_response_holds_what_it_lacks(UNUSED void **state)
{
    struct scene s;
    start(&s, "");
    s.source.is_partial = true;
    s.hot = "b";
    expect_held_after(&s, 6 * INTERVAL, "a", "partial_response");
    s.hot = "ab";
    expect_held_after(&s, INTERVAL, "", "partial_response");
    scene_done(&s);
}

static void an_outage_holds_all_and_then_the_missing(UNUSED void **state)
{
    struct scene s;
    start(&s, "");
    s.source.status = 503;
    expect_held_after(&s, 6 * INTERVAL, "ab", "evaluation_failed");
    s.source.status = 0;
    s.hot = "a";
    expect_held_after(&s, 2 * INTERVAL, "b", "outage");
    expect_held_after(&s, 6 * INTERVAL, "", "outage");
    scene_done(&s);
}

static void a_restart_holds_until_the_limit(UNUSED void **state)
{
    struct scene s;
    start(&s, FLAGS);
    scene_stop(&s);
    s.source.fate = SIM_HTTP_NEVER;
    scene_start(&s, FLAGS " -rule.keepFiringOnError=1m");
    expect_held_after(&s, 0, "ab", "not_evaluated");
    expect_held_after(&s, 4 * INTERVAL, "ab", "evaluation_failed");
    expect_held_after(&s, 4 * INTERVAL, "", "evaluation_failed");
    scene_done(&s);
}

int test_holds(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_partial_response_holds_what_it_lacks),
        cmocka_unit_test(an_outage_holds_all_and_then_the_missing),
        cmocka_unit_test(a_restart_holds_until_the_limit),
    };
    return run_group("holds", tests);
}
