// SPDX-License-Identifier: Apache-2.0
// Errors with their places, environment variables and included files.
#include "alertmanager/config/warnings/warnings.h"

#include "tests/support/check.h"
#include "tests/support/fake_env.h"

#include <fnmatch.h>

#define ROUTE "route: {receiver: r}\n"
#define TAIL  ROUTE "receivers: [{name: r}]\n"

struct world {
    struct fake_env fake;
    struct env_ops ops;
    struct config_findings findings;
    struct config *config;
    struct err err;
    struct buf text;
};

static bool glob(struct env *env, str pattern, struct arena *mem, str **ret, size_t *ret_count,
                 UNUSED struct err *err)
{
    const struct fake_env *fake = container_of(env, struct fake_env, env);
    *ret = arena_array(mem, str, fake->file_count);
    *ret_count = 0;
    for (size_t i = 0; i < fake->file_count; i++) {
        if (fnmatch(arena_c(mem, pattern), fake->files[i].path, FNM_PATHNAME) == 0)
            (*ret)[(*ret_count)++] = arena_str(mem, str_c(fake->files[i].path));
    }
    qsort(*ret, *ret_count, sizeof(str), str_cmp_items);
    return true;
}

static const char *find_variable(UNUSED void *owner, const char *name)
{
    static const char *const VARIABLES[][2] = {
        {"A", "a"}, {"EMPTY", ""}, {"NULL", "null"}, {"ID", "-42"}, {"ODD", "x: [\"y\n- ${A} #"}};
    for (size_t i = 0; i < ARRAY_LEN(VARIABLES); i++) {
        if (strcmp(VARIABLES[i][0], name) == 0)
            return VARIABLES[i][1];
    }
    return NULL;
}

static int setup(void **state)
{
    struct world *w = *state = mem_new(struct world);
    fake_env_init(&w->fake);
    w->ops = *w->fake.env.ops;
    w->ops.glob = glob;
    w->fake.env.ops = &w->ops;
    return 0;
}

static void forget(struct world *w)
{
    config_unref(take(&w->config));
    config_findings_done(&w->findings);
    buf_done(&w->text);
    err_clear(&w->err);
}

static int teardown(void **state)
{
    struct world *w = *state;
    forget(w);
    fake_env_done(&w->fake);
    mem_free(w);
    return 0;
}

// Returns one line "<file>:<line> <key>" for each finding.
static str load(struct world *w, const char *text)
{
    forget(w);
    fake_file_set(&w->fake, "am.yml", str_c(text));
    struct config_options opt = {
        .env = &w->fake.env, .env_find = find_variable, .findings = &w->findings};
    w->config = config_load_file(S("am.yml"), &opt, NULL, &w->err);
    config_findings_sort(&w->findings);
    for (size_t i = 0; i < w->findings.count; i++) {
        const struct config_finding *f = &w->findings.items[i];
        buf_printf(&w->text, "%.*s:%u %.*s\n", STR(f->diagnostic.file), f->diagnostic.place.line,
                   STR(f->key));
    }
    return buf_str(&w->text);
}

static str printed(struct world *w)
{
    buf_clear(&w->text);
    for (size_t i = 0; i < w->findings.count; i++)
        config_finding_put(&w->findings.items[i], false, &w->text);
    return buf_str(&w->text);
}

static void check_has(str text, const char *part, bool want)
{
    if ((str_find_str(text, str_c(part)) != STR_NONE) != want)
        fail_msg("\"%s\" is %s in:\n%.*s", part, want ? "missing" : "unexpected", STR(text));
}

// ---- errors ------------------------------------------------------------------------------------

static void all_errors_are_found_at_once(void **state)
{
    struct world *w = *state;
    check_str(load(w, "route:\n"
                      "  receiver: defualt\n"
                      "  group_interval: 0s\n"
                      "  repeat_interval: 0s\n"
                      "  routes:\n"
                      "  - matchers: ['a=~\"(\"', 'a b c']\n"
                      "    mute_time_intervals: [night, day]\n"
                      "  -\n"
                      "receivers:\n"
                      "- name: default\n"
                      "  slack_configs:\n"
                      "  - api_url: nowhere\n"
                      "  - channel: c\n"
                      "- name: other\n"
                      "  fallback: {receiver: default}\n"
                      "  webhook_config: []\n"
                      "time_intervals:\n"
                      "- name: night\n"
                      "  time_intervals: [{times: [{start_time: '22:00', end_time: '06:00'}]}]\n"),
              S("am.yml:2 route.receiver\n"
                "am.yml:3 route.group_interval\n"
                "am.yml:4 route.repeat_interval\n"
                "am.yml:6 route.routes[0].matchers[0]\n"
                "am.yml:6 route.routes[0].matchers[1]\n"
                "am.yml:7 route.routes[0].mute_time_intervals[1]\n"
                "am.yml:8 route.routes[1]\n"
                "am.yml:12 receivers[0].slack_configs[0].api_url\n"
                "am.yml:13 receivers[0].slack_configs[1]\n"
                "am.yml:16 receivers[1].webhook_config\n"
                "am.yml:19 time_intervals[0].time_intervals[0].times[0]\n"));
    check_has(err_str(&w->err), "error parsing regexp", true); // upstream's first error
    for (size_t i = 0; i < w->findings.count; i++)
        assert_true(w->findings.items[i].diagnostic.advice.n > 0);
}

static void an_error_is_printed_with_its_line_and_advice(void **state)
{
    load(*state, "route:\n  receiver: defualt\nreceivers: [{name: default}]\n");
    check_str(printed(*state), S("am.yml:2:13: error: route.receiver: undefined receiver "
                                 "\"defualt\" used in route [load]\n"
                                 "    2 | receiver: defualt\n"
                                 "      |           ^~~~~~~\n"
                                 "      = help: did you mean \"default\"?\n\n"));
}

static void an_error_causes_no_further_ones(void **state)
{
    check_str(load(*state, "global: {smtp_smarthost: host, smtp_from: f}\n" ROUTE
                           "receivers: [{name: r, email_configs: [{to: t}]}]\n"),
              S("am.yml:1 global.smtp_smarthost\n"));
    check_str(
        load(*state, ROUTE "receivers:\n- {name: r, slack_configs: [&s {api_url: x}, *s, *s]}\n"),
        S("am.yml:3 receivers[0].slack_configs[0].api_url\n"));
    check_str(
        load(*state, ROUTE "receivers: [{name: r, slack_configs: [{api_url: '${UNSET}'}]}]\n"),
        S("am.yml:2 receivers[0].slack_configs[0].api_url\n"));
}

static void invisible_characters_are_named(void **state)
{
    static const char *const CASES[][2] = {
        {"route:\n\treceiver: r\n", "line 2 has a tab in column 1"},
        {"route:\n\u00a0\u00a0receiver: r\n", "line 2 has a no-break space (U+00A0) in column 1"},
        {"route:\n  receiver:\u00a0r\n  group_wait: 1s\n", "line 2 has a no-break space"},
        {"route:\n  receiver: r\u200b\nreceivers: [{name: r}]\n", "line 2 has a zero-width space"},
        {"a: b\nc: caf\xe9 d\n", "am.yml:2:"},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        load(*state, CASES[i][0]);
        check_has(printed(*state), CASES[i][1], true);
    }
}

static void errors_show_no_secret(void **state)
{
    static const char *const INTEGRATIONS[] = {
        "slack_configs: [{api_url: hunter2}]",
        "slack_configs: [{api_url: 'http://a/hunter2', api_url_file: f}]",
        "email_configs: [{pasword: hunter2}]",
        "email_configs: [{auth_password: *hunter2}]",
        "email_configs: [{auth_password: !!int hunter2}]",
        "pagerduty_configs: [{routing_key: [hunter2]}]",
        "webhook_configs: [{url: \"https://a/hunter2\\n\"}]",
        "webhook_configs: [{url: 'https://a:x/hunter2'}]",
        "webhook_configs: [{url: 'http://u:hunter2@a', max_alerts: many}]",
        "webhook_configs: [{url: 'http://a', http_config: {basic_auth: hunter2}}]",
        "slack_configs: [{http_config: {http_headers: {Host: {secrets: [hunter2]}}}}]",
        "telegram_configs: [{bot_token: hunter2}]",
        "telegram_configs: [{bot_token: 'hunter2${UNSET}'}]",
    };
    struct world *w = *state;
    for (size_t i = 0; i < ARRAY_LEN(INTEGRATIONS); i++) {
        char text[256];
        snprintf(text, sizeof(text), ROUTE "receivers: [{name: r, %s}]\n", INTEGRATIONS[i]);
        assert_true(load(w, text).n > 0);
        check_has(printed(w), "hunter2", false);
        check_has(err_str(&w->err), "hunter2", false);
    }
}

static void the_list_of_errors_is_bounded(void **state)
{
    struct world *w = *state;
    defer(buf_done) struct buf text = {0};
    for (size_t i = 0; i < 5000; i++)
        buf_printf(&text, "key%zu: 1\n", i);
    buf_put_c(&text, '\0');
    load(w, buf_str(&text).p);
    assert_int_equal(w->findings.count, CONFIG_ERRORS_MAX);
}

// ---- variables ---------------------------------------------------------------------------------

static void variables_are_expanded_inside_values(void **state)
{
    static const char *const CASES[][2] = {
        {"${A}-${A}", "a-a"},
        {"${UNSET:-b} ${EMPTY:-c} ${A:-d} <${EMPTY}>", "b c a <>"},
        {"${UNSET:-${A}}", "a"},
        {"${A:-${UNSET}}", "a"},
        {"${UNSET:-{{ .Status }}}!", "{{ .Status }}!"},
        {"${NULL}", "null"},
        {"${ODD}", "x: [\"y\n- ${A} #"},
        {"$${A} $A ${1} ${{ $x }} $${{ .V }} $", "${A} $A ${1} ${{ $x }} $${{ .V }} $"},
    };
    struct world *w = *state;
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        char text[256];
        snprintf(text, sizeof(text),
                 ROUTE "receivers:\n- name: r\n  labels:\n    a: &v %s\n    b: *v\n", CASES[i][0]);
        check_str(load(w, text), S(""));
        check_str(*yaml_str_map_find(&w->config->receivers[0].labels, S("b")), str_c(CASES[i][1]));
        config_warnings(w->config, &(struct warning_options){.env = &w->fake.env}, &w->findings);
        check_str(printed(w), S(""));
    }
}

static void a_variable_is_a_number_only_where_one_is_needed(void **state)
{
    struct world *w = *state;
    check_str(
        load(w, ROUTE
             "receivers:\n- name: r\n  telegram_configs:\n  - chat_id: ${ID}\n    bot_token: t\n"
             "  webhook_configs:\n  - url: http://a\n    payload:\n      id: ${ID}\n"),
        S(""));
    check_has(config_printed(w->config), "chat_id: -42\n", true);
    check_has(config_printed(w->config), "id: \"-42\"\n", true);
}

static void each_bad_variable_is_an_error(void **state)
{
    struct world *w = *state;
    check_str(load(w, ROUTE "receivers:\n- name: r\n  labels:\n    a: ${UNSET}\n    b: ${A:?x}\n   "
                            " c: ${A\n    ${UNSET}: d\n"),
              S("am.yml:5 receivers[0].labels.a\nam.yml:6 receivers[0].labels.b\nam.yml:7 "
                "receivers[0].labels.c\n"));
    check_err(&w->err, "environment variable UNSET is not set");
}

// ---- included files ----------------------------------------------------------------------------

static void included_files_follow_in_order(void **state)
{
    struct world *w = *state;
    fake_file_set(
        &w->fake, "t/b.yml",
        S("routes: [{receiver: b}]\nreceivers: [{name: b}]\ntime_intervals: [{name: n}]\n"));
    fake_file_set(&w->fake, "t/a.yml",
                  S("\xef\xbb\xbf---\r\nroutes:\r\n- receiver: ${A}\r\n  mute_time_intervals: "
                    "[n]\r\nreceivers: [{name: a}]\r\n---\r\n"));
    fake_file_set(&w->fake, "t/z.yml",
                  S("routes: [{receiver: r}]\ninhibit_rules: [{equal: [x]}]\n"));
    fake_file_set(&w->fake, "t/empty.yml", S("# nothing yet\n"));
    fake_file_set(&w->fake, "t/.#a.yml", S("{"));
    check_str(load(w,
                   "include: [t/z.yml, 't/*.yml']\nroute: {receiver: r, routes: [{receiver: m}]}\n"
                   "receivers: [{name: r}, {name: m}]\n"),
              S(""));
    const char *const want[] = {"m", "r", "a", "b"};
    assert_int_equal(w->config->route->child_count, ARRAY_LEN(want));
    for (size_t i = 0; i < ARRAY_LEN(want); i++)
        check_str(w->config->route->children[i]->receiver->name, str_c(want[i]));
    assert_int_equal(w->config->rule_count, 1);

    struct config *merged =
        config_load(config_printed(w->config), S(""), &(struct config_options){0}, NULL);
    check_str(config_printed(merged), config_printed(w->config));
    check_has(config_printed(merged), "include", false);
    config_unref(merged);

    load(w, "include: ['t/*.yml', t/a.yml]\n" TAIL); // a catch-all that the wildcard matches too
    check_str(w->config->route->children[2]->receiver->name, S("a"));
}

static void an_include_confines_its_files(void **state)
{
    struct world *w = *state;
    fake_file_set(&w->fake, "t/a.yml",
                  S("routes: [{matchers: [team=a]}, {matchers: [x=1]}]\n"
                    "inhibit_rules: [{source_matchers: [x=1], target_matchers: [x=2]}]"));
    fake_file_set(&w->fake, "t/b.yml", S("routes: [{matchers: [x=1]}]"));
    check_str(load(w, TAIL "include: [t/*.yml, {path: t/a*, matchers: [team=~a|c]}]"), S(""));
    const struct route *const *routes = w->config->route->children;
    check_str(routes[0]->key, S("{}/{team=\"a\"}"));
    check_str(routes[1]->key, S("{}/{team=~\"a|c\",x=\"1\"}"));
    check_str(routes[2]->key, S("{}/{x=\"1\"}"));
    assert_int_equal(w->config->rules[0].source.count, 1);
    assert_int_equal(w->config->rules[0].target.count, 2);
    check_has(config_printed(w->config), "target_matchers:\n  - team=~\"a|c\"\n", true);
    config_warnings(w->config, &(struct warning_options){.env = &w->fake.env}, &w->findings);
    check_str(printed(w), S(""));

    check_str(load(w, TAIL "include: [{matchers: [x=1]}]"), S("am.yml:3 include[0]\n"));
    check_str(load(w, TAIL "include: [{path: t/a.yml, matcher: [x=1]}]"),
              S("am.yml:3 include[0].matcher\n"));
    check_str(load(w, TAIL "include: [{path: t/a.yml, matchers: [x]}]"),
              S("am.yml:3 include[0].matchers[0]\n"));
}

static void an_inhibition_beyond_the_routes_of_its_file_is_found(void **state)
{
#define TEAM       "routes: [{matchers: [team=a]}, {matchers: [team=b]}]\n"
#define RULE(rest) "inhibit_rules: [{source_matchers: [team=a, x=1], target_matchers: " rest "}]"
    static const struct {
        const char *file;
        bool is_beyond;
    } CASES[] = {
        {TEAM RULE("[x=2]"), true},
        {TEAM RULE("[team=~a|c]"), true},
        {TEAM RULE("[team=~a|b]"), false},
        {TEAM RULE("[x=2], equal: [team]"), false},
        {RULE("[x=2]"), false},
    };
    struct world *w = *state;
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        fake_file_set(&w->fake, "a.yml", str_c(CASES[i].file));
        check_str(load(w, TAIL "include: [a.yml]"), S(""));
        config_warnings(w->config, &(struct warning_options){.env = &w->fake.env}, &w->findings);
        check_has(printed(w), "[unconfined-inhibition]", CASES[i].is_beyond);
    }
}

static void a_duplicate_name_has_both_places(void **state)
{
    struct world *w = *state;
    fake_file_set(&w->fake, "a.yml", S("time_intervals: [{name: n}]\n\nreceivers: [{name: r}]\n"));
    check_str(load(w, "include: ['*.yml']\n" TAIL "mute_time_intervals: [{name: n}]\n"),
              S("a.yml:1 time_intervals[0].name\na.yml:3 receivers[0].name\n"));
    check_has(printed(w), "name \"r\" is not unique: it is also at am.yml:3", true);
    check_has(printed(w), "interval \"n\" is not unique: it is also at am.yml:4", true);
}

static void nothing_that_is_included_is_dropped_silently(void **state)
{
    static const char *const CASES[][2] = {
        {"routes: []\n---\nroutes: []\n", "a.yml:3 \n"},
        {"\n", "a.yml:1 \n"},
        {"route: {receiver: r}\n", "a.yml:1 route\n"},
        {"include: [b.yml]\n", "a.yml:1 include\n"},
        {"routes: [null]\n", "a.yml:1 routes[0]\n"},
        {"receivers: [{name: x\n", "a.yml:2 \n"},
    };
    struct world *w = *state;
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        fake_file_set(&w->fake, "a.yml", str_c(CASES[i][0]));
        check_str(load(w, "include: [a.yml]\n" TAIL), str_c(CASES[i][1]));
        assert_null(w->config);
    }
    check_str(load(w, "include: [none.yml]\nroute: {receiver: there}\n"),
              S("am.yml:1 include[0]\n"));
    assert_null(w->config);
    check_str(load(w, "include: ['none/*']\n" TAIL), S(""));
    config_warnings(w->config, &(struct warning_options){.env = &w->fake.env}, &w->findings);
    check_has(printed(w), "am.yml:1:11: warning: include[0]: the pattern adds no file", true);

    fake_file_set(&w->fake, "t/db.yml", S("routes: []\n"));
    check_str(load(w, "include: [{path: t/db.yml, matchers: [a=b]}, 't/*']\n" TAIL), S(""));
    assert_int_equal(w->config->sources.empty_patterns.count, 0);
    check_has(load(w, "include: [{path: t/db.yml, matchers: }]\n" TAIL), "include[0]", true);
    check_has(load(w, "include: [{path: t/db.yml, matchers: []}]\n" TAIL), "include[0]", true);
}

static void the_digest_changes_with_any_file(void **state)
{
    struct world *w = *state;
    fake_file_set(&w->fake, "t/a.yml", S("receivers: [{name: a}]\n"));
    load(w, "include: ['t/*.yml', t/a.yml]\n" TAIL);
    const struct config_sources *s = &w->config->sources;
    const char *const edits[][2] = {
        {"t/.b.yml", ""}, {"t/b.yml", ""}, {"t/a.yml", "#"}, {"am.yml", "#"}};
    uint64_t before = config_sources_digest(s);
    for (size_t i = 0; i < ARRAY_LEN(edits); i++) {
        fake_file_set(&w->fake, edits[i][0], str_c(edits[i][1]));
        uint64_t now =
            config_files_digest_now(&w->fake.env, S("am.yml"), s->patterns, (struct str_list){0});
        assert_int_equal(now == before, i == 0);
        before = now;
    }
}

int test_config_files(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(all_errors_are_found_at_once),
        TEST(an_error_is_printed_with_its_line_and_advice),
        TEST(an_error_causes_no_further_ones),
        TEST(invisible_characters_are_named),
        TEST(errors_show_no_secret),
        TEST(the_list_of_errors_is_bounded),
        TEST(variables_are_expanded_inside_values),
        TEST(a_variable_is_a_number_only_where_one_is_needed),
        TEST(each_bad_variable_is_an_error),
        TEST(included_files_follow_in_order),
        TEST(an_include_confines_its_files),
        TEST(an_inhibition_beyond_the_routes_of_its_file_is_found),
        TEST(a_duplicate_name_has_both_places),
        TEST(nothing_that_is_included_is_dropped_silently),
        TEST(the_digest_changes_with_any_file),
    };
    return run_group("config_files", tests);
}
