// SPDX-License-Identifier: Apache-2.0
// Compares MetricsQL with the results that recorded/record.py got from VictoriaMetrics.
#define BANNED_ALLOW_IMPURE // recorded.h reads files
#include <math.h>

#include "rules/metricsql/eval/eval.h"
#include "rules/metricsql/optimize.h"
#include "tests/unit/rules/expected.h"

#define DIRECTORY         "tests/unit/rules/recorded/"
#define SERIES_LABELS_MAX 8

// record.py has the same times.
#define FIRST_SAMPLE_MS    INT64_C(1709250840000)
#define SAMPLE_INTERVAL_MS 30000
#define STEP_MS            INT64_C(120000)
#define POINTS             4

// line: "name label=value … : 1 2 _ 4"
static void add_series(struct memstore *store, str line)
{
    struct label labels[SERIES_LABELS_MAX] = {{.name = S("__name__")}};
    size_t count = 1;
    str word;
    str_cut(line, ' ', &labels[0].value, &line);
    for (; str_cut(line, ' ', &word, &line) && !str_eq(word, S(":")); count++) {
        assert(count < SERIES_LABELS_MAX);
        str_cut(word, '=', &labels[count].name, &labels[count].value);
    }
    for (struct sample s = {.ts_ms = FIRST_SAMPLE_MS}; line.n; s.ts_ms += SAMPLE_INTERVAL_MS) {
        str_cut(line, ' ', &word, &line);
        if (str_to_f64(word, &s.value))
            assert_true(memstore_add(store, labels, count, &s, 1, NULL));
    }
}

static int load_store(void **state)
{
    defer(buf_done) struct buf text = {0};
    recorded_read(DIRECTORY "series.txt", &text);
    *state = memstore_new(NULL);
    for (str rest = buf_str(&text), line; str_cut(rest, '\n', &line, &rest);) {
        if (!str_starts(line, S("#")))
            add_series(*state, line);
    }
    return 0;
}

static int free_store(void **state)
{
    memstore_free(*state);
    return 0;
}

// Nine digits, because Go and libm may round the last bits differently.
static void put_series(struct buf *out, const struct mql_series *s)
{
    buf_printf(out, "  %.*s{", STR(s->name));
    for (size_t i = 0; i < s->label_count; i++)
        buf_printf(out, "%s%.*s=%.*s", i ? "," : "", STR(s->labels[i].name),
                   STR(s->labels[i].value));
    buf_put_c(out, '}');
    for (size_t i = 0; i < POINTS; i++) {
        if (isnan(s->values[i]))
            buf_put(out, S(" _"));
        else
            buf_printf(out, " %.9g",
                       s->values[i] == 0 ? 0 : s->values[i]); // the API prints -0 as 0
    }
    buf_put_c(out, '\n');
}

static bool put_result(const struct memstore *store, struct mql_limits limits, str input,
                       struct arena *mem, struct buf *out, struct err *err)
{
    const struct mql_query query = {
        .store = store,
        .limits = &limits,
        .start_ms = FIRST_SAMPLE_MS + STEP_MS,
        .end_ms = FIRST_SAMPLE_MS + POINTS * STEP_MS,
        .step_ms = STEP_MS,
    };
    struct mql_result result;
    const struct mql_expr *e = mql_parse(input, mem, err);
    if (!e || !mql_eval(mql_optimize(e, mem), &query, mem, &result, err))
        return false;
    if (result.count == 0)
        buf_put(out, S("  empty\n"));
    for (size_t i = 0; i < result.count; i++)
        put_series(out, result.series[i]);
    return true;
}

static void evaluate(const void *store, str input, struct arena *mem, struct buf *out)
{
    if (!put_result(store, (struct mql_limits){0}, input, mem, out, &(struct err)ERR_INIT))
        buf_put(out, S("  error\n"));
}

static void explain(const void *store, str input, struct arena *mem, struct buf *out)
{
    struct err err = ERR_INIT;
    if (!put_result(store, (struct mql_limits){0}, input, mem, out, &err))
        expected_put(out, err_str(&err));
}

// A limit either stops the query, or changes nothing.
static bool fits(const void *store, struct mql_limits limits, str input, str whole)
{
    defer(arena_done) struct arena mem = {0};
    struct buf result = {.mem = &mem};
    struct err err = ERR_INIT;
    bool ok = put_result(store, limits, input, &mem, &result, &err);
    assert_int_equal(err.code, ok ? ERR_NONE : ERR_LIMIT);
    check_str(buf_str(&result), ok ? whole : S(""));
    return ok;
}

static void raise_limits(const void *store, str input, struct arena *mem, struct buf *out)
{
    struct buf whole = {.mem = mem};
    evaluate(store, input, mem, &whole);
    struct mql_limits memory = {.bytes_max = 1}, work = {.samples_max = 1};
    while (!fits(store, memory, input, buf_str(&whole)))
        memory.bytes_max += sizeof(struct mql_series);
    while (!fits(store, work, input, buf_str(&whole)))
        work.samples_max++;
    buf_printf(out, "  %llu\n", (unsigned long long)work.samples_max);
}

static void expand(UNUSED const void *context, str input, struct arena *mem, struct buf *out)
{
    struct err err = ERR_INIT;
    const struct mql_expr *e = mql_parse(input, mem, &err);
    buf_put(out, S("  "));
    if (e)
        buf_put_mql(out, e);
    else
        buf_printf(out, "error: %.*s", STR(err_str(&err)));
    buf_put_c(out, '\n');
}

static void syntax(UNUSED void **state)
{
    recorded_check(DIRECTORY "syntax.cases", expand, NULL);
    recorded_check("tests/unit/rules/expected/metricsql_numbers.cases", expand, NULL);
}

static void rollups(void **state)
{
    recorded_check(DIRECTORY "rollup.cases", evaluate, *state);
}

static void transforms(void **state)
{
    recorded_check(DIRECTORY "transform.cases", evaluate, *state);
}

static void aggregates(void **state)
{
    recorded_check(DIRECTORY "aggregate.cases", evaluate, *state);
}

static void operators(void **state)
{
    recorded_check(DIRECTORY "operator.cases", evaluate, *state);
}

// The texts of these errors are not VictoriaMetrics'.
static void errors_say_why(void **state)
{
    recorded_check(RULES_EXPECTED "evaluation_errors.cases", explain, *state);
}

static void limits_stop_a_query_anywhere(void **state)
{
    recorded_check(RULES_EXPECTED "evaluation_limits.cases", raise_limits, *state);
}

int test_metricsql_recorded(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(syntax),
        cmocka_unit_test(rollups),
        cmocka_unit_test(transforms),
        cmocka_unit_test(aggregates),
        cmocka_unit_test(operators),
        cmocka_unit_test(errors_say_why),
        cmocka_unit_test(limits_stop_a_query_anywhere),
    };
    return cmocka_run_group_tests_name("metricsql_recorded", tests, load_store, free_store);
}
