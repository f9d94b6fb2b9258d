// SPDX-License-Identifier: Apache-2.0
// The offline checks of expressions that cannot fire: triggers, near misses and messages.
#include "rules/lint/subject.h"
#include "tests/support/check.h"

// Lints `rules`, and returns a line for each finding: its check, or "[span] message; advice".
static str lint(str rules, bool wants_messages, struct arena *mem)
{
    struct err err = ERR_INIT;
    str yaml = arena_printf(mem, "groups: [{name: g, rules: [%.*s]}]", STR(rules));
    struct rule_files *files =
        rule_files_parse(&(struct rule_file_text){.name = S("f.yml"), .text = yaml}, 1,
                         &(struct rule_file_options){.default_interval = DUR_MINUTES(1)}, &err);
    check_err(&err, "");
    const struct group_conf *group = files->groups;
    struct lint_findings findings = {.is_disabled[LINT_SYNTAX] = true,
                                     .is_disabled[LINT_ALWAYS_TRUE] = true};
    lint_offline(&group, 1, &(struct rule_template_env){0}, &findings);
    struct buf got = {.mem = mem};
    for (size_t i = 0; i < findings.count; i++) {
        const struct lint_finding *f = &findings.items[i];
        assert_int_equal(f->severity, DIAGNOSTIC_WARNING); // an error would change the exit code
        buf_put(&got, i ? S("\n") : S(""));
        if (wants_messages)
            buf_printf(&got, "[%.*s] %.*s; %.*s",
                       STR(str_slice(f->rule->expr, f->span.begin, f->span.end)), STR(f->message),
                       STR(f->advice));
        else
            buf_put(&got, lint_check_name(f->check));
    }
    lint_findings_done(&findings);
    rule_files_unref(files);
    return buf_str(&got);
}

static void check_rules(const char *rules, const char *want)
{
    defer(arena_done) struct arena mem = {0};
    str got = lint(str_c(rules), strchr(want, '[') != NULL, &mem);
    if (!str_eq(got, str_c(want)))
        fail_msg("%s\ngot:  %.*s\nwant: %s", rules, STR(got), want);
}

static void check_exprs(const char *want, const char *const *exprs)
{
    defer(arena_done) struct arena mem = {0};
    for (; *exprs; exprs++)
        check_rules(arena_printf(&mem, "{alert: A, for: 10m, expr: \"%s\"}", *exprs).p, want);
}

#define EXPECT(want, ...) check_exprs((want), (const char *const[]){__VA_ARGS__, NULL})

static void quantiles_without_buckets(UNUSED void **state)
{
    EXPECT("[histogram_quantile(0.9, sum(d_bucket))] histogram_quantile() returns nothing: the "
           "result of sum() does not have label \"le\"; add le to by(...), or vmrange for a "
           "VictoriaMetrics histogram",
           "histogram_quantile(0.9, sum(d_bucket)) > 1");
    EXPECT("missing-le", "histogram_quantile(0.9, sum by (job) (rate(d_bucket[5m])))",
           "histogram_quantile(0.9, sum without (le) (rate(d_bucket[5m])))",
           "histogram_quantile(0.9, sum by (le) (avg by (job) (d_bucket)))",
           "histogram_quantiles('q', 0.5, 0.9, sum(d_bucket))", "histogram_share(1, sum(d_bucket))",
           "histogram_quantile(0.9, sum by (le) (rate(d_sum[5m])))");
    check_rules("{record: 'job:d_bucket:sum', expr: sum by (job) (d_bucket)},"
                "{alert: A, expr: 'histogram_quantile(0.9, job:d_bucket:sum)'}",
                "missing-le");
    EXPECT("", "histogram_quantile(0.9, rate(d_bucket[5m]))",
           "histogram_quantile(0.9, sum by (job, le) (d_bucket))",
           "histogram_quantile(0.9, sum without (pod) (d_bucket))",
           "histogram_quantile(0.9, sum by (vmrange) (d_bucket))",
           "histogram_quantile(0.9, sum by (job) (rate(native_seconds[5m])))",
           "histogram_quantile(0.9, sum(rate(token_bucket_wait_seconds[5m])))",
           "histogram_quantile(0.9, sum by (le) (d_bucket) or sum(native))",
           "histogram_quantile(0.9, histogram_over_time(queue_count[1h]))",
           "histogram_quantile(0.9, histogram(queue_count))");
}

static void counts_are_never_zero(UNUSED void **state)
{
    EXPECT("[count(m) == 0] the comparison is never true: count() returns nothing instead of 0 if "
           "there are no series; use absent(...), or \"expected unless present\" to alert for each "
           "group",
           "count(m) == 0");
    EXPECT("never-true", "count by (job) (up == 1) == 0", "count(m) < 1", "count(m) <= 0",
           "0 == count(m)", "1 > count(m)", "count_over_time(m[5m]) == 0",
           "sum(count by (a) (m)) == 0", "up == 0 or count(up) == 0", "absent(m) == 0",
           "absent_over_time(m[5m]) != 1", "absent(m) > 1", "max(absent(m)) < 1",
           "present_over_time(m[5m]) == 0", "m == 0 or absent(m) == 0");
    EXPECT("", "count(m) < 2", "count(m) <= 1", "count(m) > 0", "count(m) != 1",
           "count(m) == bool 0", "(count(m) or vector(0)) == 0", "(count(m) default 0) == 0",
           "count(m) % 2 == 0", "count(m) - count(n) == 0", "count(m) == 0 or absent(m)",
           "sum(m) == 0", "count(m == 0)", "absent(m) == 1", "absent(m) > 0", "absent(m == 0)",
           "sum(absent(m)) > 1", "min(count(m), n) == 0", "count_gt_over_time(m[5m], 1) == 0");
}

static void ratios_are_no_percentages(UNUSED void **state)
{
    EXPECT("[a / (a + b) > 90] a ratio from 0 to 1 is compared with 90, which is never true; "
           "compare with 0.9, or multiply the ratio by 100",
           "a / (a + b) > 90");
    EXPECT("ratio-as-percent", "sum(rate(r{code='500'}[5m])) / sum(rate(r[5m])) > 1",
           "count(up == 0) / count(up) >= 50", "(size - free) / size > 90", "90 < a / (b + a)",
           "a / clamp_min(a + b, 1) > 5", "a / ((a + b) > 0) > 5", "max(a / (a + b)) > 90",
           "disk_used_bytes / disk_size_bytes > 90",
           "1 - node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes > 90",
           "node_filesystem_avail_bytes / node_filesystem_size_bytes < 10",
           "rate(http_errors_total[5m]) / rate(http_requests_total[5m]) > 5");
    EXPECT("", "a / b > 90", "a / (a + b) > 0.9", "a / (a + b) * 100 > 90",
           "100 * a / (a + b) > 90", "a / (a + b) >= 1", "a / (a + b) < 1", "a / (a + b) > bool 90",
           "sum(a / (a + b)) > 90", "a / (a offset 1d) > 2", "rate(a[5m]) / rate(a[1h]) > 2",
           "max(a) / min(a) > 2", "avg(a{b='c'}) / avg(a) > 2", "sum(a) / sum(a{b='c'}) > 2",
           "sum(a) / count(a) > 2", "sum by (a) (m) / sum by (a) (m offset 1h) > 2",
           "(a + b) / a > 2", "rate(d_errors_sum[5m]) / rate(d_request_count[5m]) > 90",
           "cpu_used / cpu_limit > 1.5", "disk_used_bytes / disk_size_mb > 90",
           "disk_free_bytes / rate(disk_size_bytes[1h]) < 60");
}

static void patterns_need_their_operator(UNUSED void **state)
{
    EXPECT("[m{code='5..'}] code=\"5..\" matches only this exact text, not the pattern; write "
           "code=~\"5..\"",
           "m{code='5..'} > 1");
    EXPECT("[m{pod!='api-*'}] pod!=\"api-*\" excludes only this exact text, not the pattern; write "
           "pod!~\"api-.*\"",
           "m{pod!='api-*'}");
    EXPECT("pattern-as-text", "m{a='x.*'}", "m{a='.+'}", "m{a='x|y'}", "m{a!='tmpfs|overlay'}",
           "m{a='[45]..'}", "m{a='50.'}", "m{a='^x$'}", "m{a='eth[0-9]'}", "{__name__='m.*'}",
           "m{a='x' or a='y.*'}", "m{a='x.*'} / m{a='x.*'}");
    EXPECT("", "m{a=~'x.*'}", "m{a!~'x|y'}", "m{code='5xx'}", "m{le='0.5'}", "m{a='*'}",
           "m{host='*.example.org'}", "m{uri='/**'}", "m{route='/api/.*'}", "m{a='[::1]:80'}",
           "m{cluster='outbound|80||shop'}", "m{a='Shop | Cart'}", "{__graphite__='a.*'}");
}

static void one_label_has_one_value(UNUSED void **state)
{
    EXPECT("[m{a='x',a='y'}] no series has both a=\"x\" and a=\"y\"; for either value, write "
           "a=~\"x|y\"",
           "m{a='x',a='y'} == 0");
    EXPECT("conflicting-filters", "m{a='x',b='z',a!='x'}", "m{a=~'y|z',a='x'}", "m{a='x',a!~'x.*'}",
           "m{a=~'x',a=~'y'}", "m{a='',a='x'}", "absent(m{a='x',a='y'})");
    EXPECT("", "m{a='x',b='y'}", "m{a='x',a='x'}", "m{a!='x',a!='y'}", "m{a='x',a!='y'}",
           "m{a='x',a=~'x|y'}", "m{a=~'x.*',a=~'.*y'}", "m{a='x' or a='y'}");
}

static void events_end_before_for(UNUSED void **state)
{
    EXPECT("[increase(oom_kills_total[5m]) > 0] one event makes this true for only 5m, so with "
           "`for: 10m` the alert fires only if the event repeats; remove `for`, or make the window "
           "longer than `for`",
           "increase(oom_kills_total[5m]) > 0 and up");
    EXPECT("for-exceeds-window", "changes(process_start_time_seconds[10m]) >= 1",
           "sum by (job) (resets(uptime[1m])) != 0", "increase(restarts_total[5m]) > 0",
           "time() - node_boot_time_seconds < 300", "db_uptime_seconds < 60",
           "(rate(panics_total[5m]) > 0) * on (job) group_left (team) owner");
    EXPECT("", "increase(oom_kills_total[15m]) > 0", "increase(errors_total[5m]) > 0",
           "increase(oom_kills_total[5m]) > 3", "increase(oom_kills_total[5m]) == 0",
           "increase(restarts_total[10m]) > 0", "increase(rooms_total[5m]) > 0",
           "increase(oom_kills_total[5m]) > 0 or up == 0", "up == 0 unless db_uptime_seconds < 60",
           "time() - node_boot_time_seconds < 900", "time() - node_boot_time_seconds > 300",
           "uptime_percent < 99");
    check_rules("{alert: PodRestarted, for: 1h, expr: 'increase(restarts_total[10m]) > 0'}",
                "for-exceeds-window");
    check_rules("{alert: CrashLooping, for: 1h, expr: 'increase(restarts_total[5m]) > 0'}", "");
}

static void findings_per_rule_are_bounded(UNUSED void **state)
{
    defer(arena_done) struct arena mem = {0};
    struct buf rule = {.mem = &mem};
    buf_put(&rule, S("{alert: A, expr: \"m{"));
    for (size_t i = 0; i < 1000; i++)
        buf_printf(&rule, "a%zu='x.*',", i);
    buf_put(&rule, S("}\"}"));
    assert_int_equal(lint(buf_str(&rule), false, &mem).n + 1,
                     SUBJECT_FINDINGS_MAX * sizeof("pattern-as-text"));
}

int test_lint_dead_rules(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quantiles_without_buckets),
        cmocka_unit_test(counts_are_never_zero),
        cmocka_unit_test(ratios_are_no_percentages),
        cmocka_unit_test(patterns_need_their_operator),
        cmocka_unit_test(one_label_has_one_value),
        cmocka_unit_test(events_end_before_for),
        cmocka_unit_test(findings_per_rule_are_bounded),
    };
    return run_group("lint_dead_rules", tests);
}
