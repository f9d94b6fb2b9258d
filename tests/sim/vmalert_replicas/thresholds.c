// SPDX-License-Identifier: Apache-2.0
// Recovery thresholds with guards, and with a datasource that rounds.
#include "rules/rule/alerting.h"
#include "tests/sim/vmalert_replicas/storage.h"

static void a_guard_that_ends_resolves_the_alert(struct storage *st)
{
    struct site *s = storage_open(
        st, "groups: [{name: g, rules: ["
            "{alert: And, expr: free < 10 and readonly == 0, "
            "annotations: &a {tocsin_recovery_threshold: '20'}}, "
            "{alert: Unless, expr: free < 10 unless readonly > 5, annotations: *a}]}]");
    storage_scrape(st, "free", "15x3 5x2 15x15 50x9");
    storage_scrape(st, "readonly", "0x12 1x2 0x20");
    site_start(s, 0, "");
    site_expect_at(s, 3, "And", "");
    site_run_to(s, 7);
    site_kill(s, 0);
    site_start(s, 0, "");
    site_expect_at(s, 12, "And", "F");
    site_expect_at(s, 20, "And", "Fr");
    site_expect(s, "Unless", "F");
    site_expect_at(s, 22, "Unless", "Fr");
}

// One value is rounded down across its threshold, and the other up.
static void check_rounding(struct storage *st, const char *params, const char *flags)
{
    defer(arena_done) struct arena mem = {0};
    str rules =
        arena_printf(&mem,
                     "groups: [{name: g, params: {%s}, rules: ["
                     "{alert: Down, expr: down > 0.011, for: 20s, labels: {v: '{{ $value }}'}, "
                     "annotations: &a {tocsin_recovery_threshold: '0.005'}}, "
                     "{alert: Up, expr: up > 0.019, annotations: *a}]}]",
                     params);
    struct site *s = storage_open(st, rules.p);
    storage_scrape(st, "down", "0.014x8 0.008x9");
    storage_scrape(st, "up", "0.016x20");
    site_start(s, 0, flags);
    site_expect_at(s, 7, "Down", "F");
    const struct rule_alert *a = site_alert(s, 0, "Down");
    assert_true(a->value == 0.01);
    assert_false(a->marks.returned_at);
    site_expect_at(s, 15, "Down", "F");
    assert_true(a->marks.returned_at);
    site_expect(s, "Up", "");
}

static void rounding_by_the_flag_changes_only_the_value(struct storage *st)
{
    check_rounding(st, "", "-datasource.roundDigits=2");
}

static void so_does_rounding_by_a_parameter(struct storage *st)
{
    check_rounding(st, "round_digits: [2]", "");
}

void run_threshold_scene(uint64_t seed)
{
    static void (*const SCENES[])(struct storage *) = {
        a_guard_that_ends_resolves_the_alert,
        rounding_by_the_flag_changes_only_the_value,
        so_does_rounding_by_a_parameter,
    };
    struct storage st = {.seed = seed};
    SCENES[seed % ARRAY_LEN(SCENES)](&st);
    storage_close(&st);
}
