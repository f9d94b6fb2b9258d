// SPDX-License-Identifier: Apache-2.0
#include "rules/metricsql/dialect.h"

#include "base/text/metricsql/metricsql.h"
#include "tests/support/check.h"

struct row {
    const char *expr;
    const char *place, *reason; // the underlined text, and a part of the objection
};

static void check_objection(const struct row *row, struct mql_objection o)
{
    if (!row->reason) {
        check_str(o.text, S(""));
        return;
    }
    if (str_find_str(o.text, str_c(row->reason)) == STR_NONE)
        fail_msg("%s: \"%s\" is not in \"%.*s\"", row->expr, row->reason, STR(o.text));
    check_str(str_slice(str_c(row->expr), o.begin, o.end), str_c(row->place));
}

static void check_rows(const struct row *rows, size_t count, bool is_prometheus_accepting)
{
    defer(arena_done) struct arena mem = {0};
    for (const struct row *row = rows; row < rows + count; row++) {
        struct err err = ERR_INIT;
        const struct mql_expr *tree = mql_parse(str_c(row->expr), &mem, &err);
        check_err(&err, "");
        const struct row accepted = {.expr = row->expr};
        check_objection(is_prometheus_accepting ? row : &accepted,
                        mql_check_for_victoriametrics(tree, &mem));
        check_objection(is_prometheus_accepting ? &accepted : row,
                        mql_check_for_prometheus(str_c(row->expr), &mem));
    }
}

static void both_run_what_they_share(void **state)
{
    (void)state;
    static const char *const SHARED[] = {
        "SUM by (job) (rate(a:b{c=~\"d.+\",e!=\"\",}[1h30m] offset -5m)) > bool 1e3",
        "max_over_time((a > 0)[1h:30s] @ end())",
        "min_over_time((a offset 5m)[1h:])",
        "-a ^ 2 * on (b) group_left (c) d unless {\"e.f\", \"g.h\"=\"i\"}",
        "label_join(a, \"b\", \",\") and sort_by_label(a) and round(a) and hour() > scalar(a)",
        "count_values(\"v\", topk(3, a @ -100)) + 0x1F + Inf",
        "time() > bool 5m",
        "rate((a[300]))",
        "{a!~\"\"} # a comment with 1Ki and a.b",
    };
    for (size_t i = 0; i < ARRAY_LEN(SHARED); i++)
        check_rows(&(struct row){.expr = SHARED[i]}, 1, true);
}

static void victoriametrics_lacks_the_additions_of_promql(void **state)
{
    (void)state;
    static const struct row ROWS[] = {
        {"a > min_of(1, 2)", "min_of(1, 2)", "the function min_of"},
        {"limit_ratio(0.5, a)", "limit_ratio(0.5, a)", "the function limit_ratio"},
        {"rate(a[5m * 2])", "5m * 2", "arithmetic on durations"},
        {"max_over_time(a[1h:1m*2])", "1m*2", "arithmetic on durations"},
        {"a offset (1h / 2)", "(1h / 2)", "arithmetic on durations"},
        {"a </ 5", "a </ 5", "the operator </"},
        {"rate(a[5m] anchored)", "a[5m] anchored", "the modifier anchored"},
        {"rate(a offset 5m [1h:1m])", "a offset 5m [1h:1m]", "a subquery after offset"},
        {"histogram_quantiles(a, \"q\", 0.5)", "histogram_quantiles(a, \"q\", 0.5)", "buckets"},
    };
    check_rows(ROWS, ARRAY_LEN(ROWS), true);
}

static void prometheus_lacks_the_additions_of_metricsql(void **state)
{
    (void)state;
    static const struct row ROWS[] = {
        {"a default 0", "a default 0", "the operator default"},
        {"1 + median(a)", "median(a)", "the function median"},
        {"ru(a, b)", "ru(a, b)", "the function ru"},
        {"RATE(a[5m])", "RATE(a[5m])", "the function RATE"},
        {"WITH (range(x) = x) range(a)", "WITH (range(x) = x) range(a)", "WITH"},
        {"abs(a) keep_metric_names", "abs(a) keep_metric_names", "keep_metric_names"},
        {"sum(a) limit 3", "sum(a) limit 3", "limit"},
        {"a{b=\"c\" or d=\"e\"}", "a{b=\"c\" or d=\"e\"}", "`or` between"},
        {"a{b=\"c\" + \"d\"}", "a{b=\"c\" + \"d\"}", "between strings"},
        {"a * on (b) group_left (*) c", "a * on (b) group_left (*) c", "all labels"},
        {"(a, b)", "(a, b)", "lists"},
        {"a > 1Gi", "1Gi", "no unit"},
        {"rate(a[1.5h])", "1.5h", "a duration is"},
        {"rate(a[1h:5i])", ":5i", "a duration is"},
        {"sum by (k8s.pod) (a)", "k8s.pod", "must be quoted"},
    };
    check_rows(ROWS, ARRAY_LEN(ROWS), false);
}

static void prometheus_converts_no_types(void **state)
{
    (void)state;
    static const struct row ROWS[] = {
        {"rate(a)", "a", "argument 1 of rate must be a range vector"},
        {"sum(a[5m])", "a[5m]", "must be an instant vector, but is a range"},
        {"sum(a, b)", "sum(a, b)", "too many"},
        {"topk(n, a)", "n", "must be a scalar"},
        {"rate(sum(a)[5m])", "sum(a)[5m]", "only a selector can have a range"},
        {"sum(a) offset 1h", "sum(a) offset 1h", "must follow a selector"},
        {"rate(a[:1m])", "a[:1m]", "needs a range"},
        {"a @ time()", "time()", "@ must be followed"},
        {"a or 0", "a or 0", "vector(0)"},
        {"a + on (b) 1", "a + on (b) 1", "two vectors"},
        {"time() > 5", "time() > 5", "needs bool"},
        {"a[5m] > 1", "a[5m]", "an operand must be"},
        {"a[5m]", "a[5m]", "the result must be"},
        {"{a=~\".*\", b!=\"c\"}", "{a=~\".*\", b!=\"c\"}", "an empty value"},
    };
    check_rows(ROWS, ARRAY_LEN(ROWS), false);
}

static void neither_runs_a_call_that_lacks_an_argument(void **state)
{
    (void)state;
    defer(arena_done) struct arena mem = {0};
    const struct row row = {"1 + histogram_quantile(a)", "histogram_quantile(a)", "too few"};
    check_objection(&row, mql_check_for_prometheus(str_c(row.expr), &mem));
    check_objection(&row,
                    mql_check_for_victoriametrics(mql_parse(str_c(row.expr), &mem, NULL), &mem));
}

int test_metricsql_dialect(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_run_what_they_share),
        cmocka_unit_test(victoriametrics_lacks_the_additions_of_promql),
        cmocka_unit_test(prometheus_lacks_the_additions_of_metricsql),
        cmocka_unit_test(prometheus_converts_no_types),
        cmocka_unit_test(neither_runs_a_call_that_lacks_an_argument),
    };
    return run_group("metricsql_dialect", tests);
}
