// SPDX-License-Identifier: Apache-2.0
// Files that were written for Kubernetes, Prometheus, Thanos or Mimir.
#include "rules/group/group.h"
#include "rules/syntax/expr_check.h"
#include "tests/support/check.h"

#define RULES    "rules: [{alert: A, expr: up}]"
#define GROUPS   "groups: [{name: g, " RULES "}]"
#define GROUP(k) "groups: [{name: g, " k ", " RULES "}]"

static bool check_expr(void *owner, const struct group_conf *g, str expr, struct arena *mem,
                       struct expr_remark *remark, struct err *err)
{
    (void)owner;
    return rule_expr_check_strictly(g, expr, mem, remark, err);
}

static struct rule_files *parse(const char *text, struct err *err)
{
    const struct rule_file_options opt = {.default_interval = DUR_MINUTES(1),
                                          .check_expr = check_expr};
    return rule_files_parse(&(struct rule_file_text){.name = S("f"), .text = str_c(text)}, 1, &opt,
                            err);
}

// want: "name[#scope]:first-last[:disabled]" of the first rule of each group.
static void check_groups(const char *text, const char *want)
{
    struct err err = ERR_INIT;
    defer(buf_done) struct buf got = {0};
    defer(rule_files_unref_p) struct rule_files *f = parse(text, &err);
    check_err(&err, "");
    for (size_t i = 0; i < f->group_count; i++) {
        const struct group_conf *g = &f->groups[i];
        buf_printf(&got, "%s%.*s%s%.*s:%u-%u%s%.*s", i ? " " : "", STR(g->name),
                   g->scope.n ? "#" : "", STR(g->scope), g->rules->lines.first,
                   g->rules->lines.last, g->rules->lint_disabled.n ? ":" : "",
                   STR(g->rules->lint_disabled));
        for (size_t j = 0; j < i; j++)
            assert_int_not_equal(g->id, f->groups[j].id);
    }
    check_str(buf_str(&got), str_c(want));
}

static void check_rejected(const char *text, const char *part)
{
    struct err err = ERR_INIT;
    assert_null(parse(text, &err));
    if (str_find_str(err_str(&err), str_c(part)) == STR_NONE)
        fail_msg("\"%s\" is not in: %.*s", part, STR(err_str(&err)));
}

static void manifests_and_lists_give_their_groups(void **state)
{
    (void)state;
    check_groups("kind: Service\nspec: {ports: []}\n---\n# empty\n---\n"
                 "kind: PrometheusRule\nstatus: {}\nspec:\n  " GROUPS,
                 "g:9-9");
    check_groups("kind: List\nitems:\n- kind: Secret\n- {kind: VMRule, spec: {" GROUPS "}}",
                 "g:4-4");
    check_groups("$schema: rule.json\nkind: VMRule\nspec: {" GROUPS "}", "g:3-3");
    check_groups("kind: VMRuleList\nitems: [{spec: {" GROUPS "}}]", "g:2-2");
    check_groups("[{\"kind\": \"VMRule\", \"spec\": {\"groups\": [{\n\t\"name\": "
                 "\"\\ud83d\\udd25\\\\ud83d\", \"rules\": [{\"alert\": \"A\", \"expr\": 1}]}]}}]",
                 "🔥\\ud83d:2-2");
    check_groups("kind: PrometheusRule\nspec: {}\n---\nkind: List\nitems:\n", "");
}

static void a_config_map_gives_the_values_that_are_rule_files(void **state)
{
    (void)state;
    check_groups("# lint file-disable a\n"
                 "kind: ConfigMap\n"
                 "data:\n"
                 "  run.sh: 'echo: groups: expr'\n"
                 "  grafana.yml: '{apiVersion: 1, groups: [{rules: [{expr: up}]}]}'\n"
                 "  users.yml: 'groups: [admins]'\n"
                 "  one.yml: |\n"
                 "\n"
                 "    groups:\n"
                 "    - name: one\n"
                 "      rules:\n"
                 "      # lint disable b\n"
                 "      - alert: A\n"
                 "        expr: up\n"
                 "  two: \"groups:\\n- name: two\\n  " RULES " # lint disable c\"\n",
                 "one:12-14:a,b two:15-15:a,c");
}

static void a_name_may_repeat_in_another_manifest_or_namespace(void **state)
{
    (void)state;
    check_groups("{kind: VMRule, metadata: {namespace: a, name: x}, spec: {" GROUPS "}}\n---\n"
                 "{kind: VMRule, metadata: {namespace: b, name: x}, spec: {" GROUPS "}}\n---\n"
                 "{kind: ConfigMap, metadata: {name: x}, data: {k: '" GROUPS "'}}\n---\n"
                 "{namespace: n, " GROUPS "}",
                 "g#VMRule/a/x:1-1 g#VMRule/b/x:3-3 g#ConfigMap/x/k:5-5 g#n:7-7");
    check_rejected("{namespace: n, " GROUPS "}\n---\n{namespace: n, " GROUPS "}",
                   "group name \"g\" duplicate in file \"f\": line 3");
}

static void rules_are_never_skipped_silently(void **state)
{
    (void)state;
    static const char *const SKIPPED_ON_LINE_2[] = {
        "kind: PrometheusRules\nspec: {" GROUPS "}",
        "kind: VMRule\nspec: {" GROUPS "}\nkind: VMRule\nspec: {" GROUPS "}",
        "kind: VMRule\nspec: {" GROUPS "}\nkind: Service\nspec: {ports: []}",
        "kind: VMRule\nmetadata: {" GROUPS "}",
        "kind: Template\nobjects: [{kind: VMRule, spec: {" GROUPS "}}]",
        "kind: Configmap\ndata: {a: '" GROUPS "'}",
        "kind: ConfigMap\nData: {a: '" GROUPS "'}",
        "kind: ConfigMap\ndata: {a: {" GROUPS "}}",
        "kind: ConfigMap\ndata: {a: '" GROUPS "', a: ''}",
    };
    for (size_t i = 0; i < ARRAY_LEN(SKIPPED_ON_LINE_2); i++)
        check_rejected(SKIPPED_ON_LINE_2[i], "line 2: these rules would be skipped");
    check_rejected("kind: ConfigMap\ndata:\n  a: |\n    group: [{" RULES "}]",
                   "line 4: these rules would be skipped");
    check_rejected("kind: ConfigMap\ndata:\n  a: |\n    {\"groups\": [{\"rules\": [{\"expr\": 1}]",
                   "did not find expected");
    check_rejected("kind: VMRule\nspecs: {" GROUPS "}", "line 2: unknown field in VMRule: specs");
    check_rejected("kind: VMRule\nspec:\n  group: []", "line 3: unknown fields in config: group");
    check_rejected("kind: List\nitems: [{" GROUPS "}]", "line 2: the item is not a manifest");
    check_rejected("kind: ConfigMap\nbinaryData: {a.yml.gz: AA==}", "line 2: \"a.yml.gz\" is in");
    check_rejected("kind: ConfigMap\ndata:\n  a: |\n    groups:\n    - expr: a: b\n",
                   "yaml: line 5: mapping values are not allowed");
    check_rejected("kind: ConfigMap\ndata:\n  a: \"groups:\\n- {name: g, rules: [{expr: up}]}\"",
                   "line 3: in the value of \"a\": line 2: invalid rule");
}

static void keys_of_other_rulers_become_settings(void **state)
{
    (void)state;
    struct err err = ERR_INIT;
    defer(rule_files_unref_p) struct rule_files *f =
        parse(GROUP("query_offset: 2m, evaluation_delay: 120s, source_tenants: [a, b], "
                    "align_evaluation_time_on_interval: false, partial_response_strategy: ABORT"),
              &err);
    check_err(&err, "");
    const struct group_conf *g = f->groups;
    assert_int_equal(group_query_ts(g, DUR_SECONDS(30), DUR_SECONDS(1001)), DUR_SECONDS(881));
    check_str(http_header_find(g->headers, g->header_count, S("X-Scope-OrgID")), S("a|b"));
    check_str(g->params.items[0].name, S("partial_response"));
    check_str(g->params.items[0].value, S("false"));
    defer(rule_files_unref_p) struct rule_files *alone = parse(GROUP("evaluation_delay: 3m"), &err);
    assert_int_equal(group_query_ts(alone->groups, 0, DUR_MINUTES(10)), DUR_MINUTES(7));

    static const char *const WRONG[][2] = {
        {GROUP("query_offset: 1m, eval_delay: 2m"), "query_offset cannot be used with eval_delay"},
        {GROUP("evaluation_delay: 1m, eval_offset: 1s"), "evaluation_delay cannot be used with"},
        {GROUP("query_offset: -1m"), "query_offset shouldn't be lower than 0"},
        {GROUP("partial_response_strategy: x"), "unknown partial_response_strategy \"x\""},
        {GROUP("partial_response_strategy: warn, type: vlogs"), "a type other than prometheus"},
        {GROUP("source_tenants: ['a|b']"), "invalid tenant \"a|b\" in source_tenants"},
        {GROUP("source_tenants: [a], tenant: '1'"), "source_tenants cannot be used with tenant"},
    };
    for (size_t i = 0; i < ARRAY_LEN(WRONG); i++)
        check_rejected(WRONG[i][0], WRONG[i][1]);
}

static void an_error_keeps_its_line_and_cause_beside_a_long_expression(void **state)
{
    (void)state;
    static const char *const CASES[][2] = {{"ratee(x)", "unsupported function \"ratee\""},
                                           {"sum(x y)", "unexpected token \"y\""}};
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        defer(buf_done) struct buf text = {0};
        buf_put(&text, S("groups:\n- name: g\n  rules:\n  - alert: A\n    expr: "));
        for (int j = 0; j < 400; j++)
            buf_printf(&text, "%s or ", j == 200 ? CASES[i][0] : "up{ä=\"ö\"}");
        buf_put(&text, S("up\n"));
        for (int j = 0; j < 50; j++)
            buf_printf(&text, "- {name: g%d, limit: -1}\n", j);
        buf_put_c(&text, '\0');
        check_rejected(text.p, "\nand ");
        check_rejected(text.p, "in file \"f\": line 5: invalid expression for rule \"A\"");
        check_rejected(text.p, CASES[i][1]);
    }
}

int test_rule_manifest(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(manifests_and_lists_give_their_groups),
        cmocka_unit_test(a_config_map_gives_the_values_that_are_rule_files),
        cmocka_unit_test(a_name_may_repeat_in_another_manifest_or_namespace),
        cmocka_unit_test(rules_are_never_skipped_silently),
        cmocka_unit_test(keys_of_other_rulers_become_settings),
        cmocka_unit_test(an_error_keeps_its_line_and_cause_beside_a_long_expression),
    };
    return run_group("rule_manifest", tests);
}
