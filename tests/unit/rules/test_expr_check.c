// SPDX-License-Identifier: Apache-2.0
// Expressions of rules in the three languages.
#include "rules/syntax/expr_check.h"

#include "rules/syntax/graphiteql.h"
#include "tests/support/check.h"

static void check_good(bool (*check)(str, struct err *), const char *text)
{
    struct err err = ERR_INIT;
    bool ok = check(str_c(text), &err);
    check_err(&err, "");
    assert_true(ok);
}

static void check_bad(bool (*check)(str, struct err *), const char *text, const char *want)
{
    struct err err = ERR_INIT;
    assert_false(check(str_c(text), &err));
    check_err(&err, want);
}

static bool is_valid(enum rule_type type, str expr, struct err *err)
{
    defer(arena_done) struct arena mem = {0};
    return rule_expr_check_strictly(&(struct group_conf){.type = type}, expr, &mem,
                                    &(struct expr_remark){0}, err);
}

static void each_language_has_its_words(void **state)
{
    (void)state;
    struct err err = ERR_INIT;
    assert_true(is_valid(RULE_PROMETHEUS, S("up == 0"), NULL));
    assert_true(is_valid(RULE_GRAPHITE, S("sumSeries(a.*)"), NULL));
    assert_true(is_valid(RULE_VLOGS, S("error | count() n"), NULL));
    assert_false(is_valid(RULE_PROMETHEUS, S("f(\"x\")"), &err));
    check_err(&err, "bad MetricsQL expr: \"f(\\\"x\\\")\", err: unsupported function \"f\"");
    assert_false(is_valid(RULE_GRAPHITE, S("up == 1"), &err));
    check_err(&err, "bad GraphiteQL expr: \"up == 1\", err: unexpected tail left after parsing "
                    "\"up\"; context: \"== 1\"");
    assert_false(is_valid(RULE_VLOGS, S("error"), &err));
    check_err(&err, "bad LogsQL expr: \"error\", err: missing `| stats ...` pipe in the query "
                    "[error]");
}

static void graphite_targets_are_accepted(void **state)
{
    (void)state;
    static const char *const GOOD[] = {
        "a",
        "a.b{c,d}.e[0-9]*",
        "*.cpu",
        "f()",
        "f(a,)",
        "sumSeries(time('foo.bar',10))",
        "summarize(x.y, \"5min\", func='max', alignToFrom=true)",
        "a|scale(-1.5e3)|alias('x')|sortByName",
        "-0x1F",
        ".5",
        "'it\\'s'",
        "a\\ b\\x41",
        "none",
    };
    for (size_t i = 0; i < ARRAY_LEN(GOOD); i++)
        check_good(graphiteql_check, GOOD[i]);
}

static void graphite_refusals_show_where(void **state)
{
    (void)state;
    check_bad(graphiteql_check, "",
              "cannot parse target expression: unexpected token when parsing "
              "expression: \"\"; context: \"\"");
    check_bad(
        graphiteql_check, "sum(up == 0) by (x)",
        "cannot parse target expression: cannot parse args for function \"sum\": cannot parse "
        "named value for \"up\": unexpected token when parsing expression: \"=\"; context: "
        "\"= 0) by (x)\"");
    check_bad(graphiteql_check, "f(a b)",
              "cannot parse target expression: cannot parse args for function \"f\": unexpected "
              "token detected in func args: \"b\"; context: \"b)\"");
    check_bad(graphiteql_check, "f(1=2)",
              "cannot parse target expression: cannot parse args for function \"f\": expecting a "
              "name for named expression; got \"1\"; context: \"=2)\"");
    check_bad(
        graphiteql_check, "a|b(1)|2",
        "cannot parse target expression: expecting function name after \"a|b(1)\"|, got \"2\"; "
        "context: \"2\"");
    check_bad(graphiteql_check, "a{b",
              "cannot parse target expression: missing '}' char in "
              "\"a{b\"; context: \"a{b\"");
    check_bad(graphiteql_check, "a ~",
              "cannot parse target expression: cannot find next token after "
              "\"a\": cannot find a single ident char in \"~\"; context: "
              "\"a~\"");
    check_bad(graphiteql_check, "1.",
              "cannot parse target expression: missing fractional part in "
              "\"1.\"; context: \"1.\"");
    check_bad(graphiteql_check, "08",
              "cannot parse target expression: cannot parse integer \"08\": "
              "\"08\" is not an integer of at most 63 bits; context: "
              "\"08\"");
}

static void graphite_nesting_is_bounded(void **state)
{
    (void)state;
    struct buf text = {0};
    struct err err = ERR_INIT;
    for (int i = 0; i <= GRAPHITEQL_NESTING_MAX; i++)
        buf_put(&text, S("f("));
    assert_false(graphiteql_check(buf_str(&text), &err));
    assert_int_equal(err.code, ERR_LIMIT);
    buf_done(&text);
}

static void only_the_strict_check_fails_for_a_remark(void **state)
{
    (void)state;
    defer(arena_done) struct arena mem = {0};
    struct expr_remark remark = {0};
    struct err err = ERR_INIT;
    str slip = S("\"é\"\n| stats cuont()");
    assert_true(
        rule_expr_check(&(struct group_conf){.type = RULE_VLOGS}, slip, &mem, &remark, &err));
    assert_int_equal(remark.level, DIAGNOSTIC_ERROR);
    assert_false(is_valid(RULE_VLOGS, slip, &err));
    check_err(&err,
              "bad LogsQL expr: \"\\\"é\\\"\\n| stats cuont()\", err: at 2:9 near \"cuont()\": "
              "unknown function \"cuont\"; did you mean \"count\"?");
    assert_true(is_valid(RULE_VLOGS, S("x | geolocate ip | count()"), NULL));
}

int test_expr_check(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_language_has_its_words),
        cmocka_unit_test(graphite_targets_are_accepted),
        cmocka_unit_test(graphite_refusals_show_where),
        cmocka_unit_test(graphite_nesting_is_bounded),
        cmocka_unit_test(only_the_strict_check_fails_for_a_remark),
    };
    return run_group("expr_check", tests);
}
