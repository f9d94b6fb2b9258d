// SPDX-License-Identifier: Apache-2.0
// Template files, templated fields, and the zones that templates ask for.
#include "alertmanager/config/config.h"
#include "alertmanager/config/field_check.h"
#include "base/service/zones.h"
#include "base/text/go/tzone.h"
#include "base/text/gotpl/gotpl.h"
#include "notify/templates/tplfuncs.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"

static struct str_list patterns(const char *text)
{
    static str item;
    item = str_c(text);
    return (struct str_list){&item, 1};
}

// Each pattern names one file.
static bool glob_itself(struct env *env, str pattern, struct arena *mem, str **ret,
                        size_t *ret_count, struct err *err)
{
    (void)env;
    (void)err;
    *ret = arena_new(mem, str);
    **ret = pattern;
    *ret_count = 1;
    return true;
}

static void render(const struct tpl_set *set, const char *text, const char *want)
{
    struct arena mem = {0};
    struct err err = ERR_INIT;
    defer(buf_done) struct buf out = {0};
    struct tpl_run run = {.mem = &mem};
    if (!tpl_render(set, str_c(text), &run, &out, &err))
        fail_msg("%s: %.*s", text, STR(err_str(&err)));
    check_str(buf_str(&out), str_c(want));
    arena_done(&mem);
}

static void files_come_in_front_of_the_built_in_ones(void **state)
{
    (void)state;
    struct fake_env fake;
    struct templates builtin, own;
    struct err err = ERR_INIT;
    fake_env_init(&fake);
    struct env_ops ops = *fake.env.ops;
    ops.glob = glob_itself;
    fake.env.ops = &ops;
    fake_file_set(&fake, "/t/a.tmpl", S("{{ define \"__alertmanager\" }}<ours>{{ end }}root"));
    struct str_list files = patterns("/t/a.tmpl");
    templates_init_builtin(&builtin);
    assert_true(templates_load(&own, &builtin, &fake.env, &files, &err));
    const char *text = "{{ template \"slack.default.username\" . }} {{ template \"a.tmpl\" . }}";
    render(own.text, text, "<ours> root");
    render(own.html, text, "<ours> root");
    render(builtin.text, "{{ template \"slack.default.username\" . }}", "Alertmanager");
    templates_done(&own);

    fake_file_set(&fake, "/t/a.tmpl", S("a\n{{ nope }}"));
    assert_false(templates_load(&own, &builtin, &fake.env, &files, &err));
    check_err(&err, "template: a.tmpl:2: function \"nope\" not defined");
    assert_null(own.text);
    templates_done(&builtin);
    fake_env_done(&fake);
}

static bool note_failure(void *owner, const struct err *err)
{
    buf_printf(owner, "%.*s\n", STR(err_str(err)));
    return true;
}

static void all_files_that_fail_are_named(void **state)
{
    (void)state;
    struct fake_env fake;
    struct templates builtin, own;
    defer(buf_done) struct buf got = {0};
    str names[] = {S("/t/a.tmpl"), S("/t/none"), S("/t/b.tmpl"), S("/t/c.tmpl")};
    struct str_list files = {names, ARRAY_LEN(names)};
    fake_env_init(&fake);
    struct env_ops ops = *fake.env.ops;
    ops.glob = glob_itself;
    fake.env.ops = &ops;
    fake_file_set(&fake, "/t/a.tmpl", S("{{ if }}"));
    fake_file_set(&fake, "/t/b.tmpl", S("{{ define \"b\" }}good{{ end }}"));
    fake_file_set(&fake, "/t/c.tmpl", S("{{ nope }}"));
    templates_init_builtin(&builtin);
    assert_true(templates_load_most(&own, &builtin, &fake.env, &files, note_failure, &got));
    check_str(buf_str(&got), S("template: a.tmpl:1: missing value for if\n"
                               "open /t/none: no such file or directory\n"
                               "template: c.tmpl:1: function \"nope\" not defined\n"));
    render(own.text, "{{ template \"b\" }}", "good");
    templates_done(&own);
    templates_done(&builtin);
    fake_env_done(&fake);
}

// ---- fields ------------------------------------------------------------------------------------

static void note_problem(void *owner, const struct field_problem *p)
{
    buf_printf(owner, "%s%u:%u %.*s", p->verdict == TEXT_FAILS ? "" : "perhaps ", p->line,
               p->column, STR(p->field));
    if (p->receiver.n)
        buf_printf(owner, " of %.*s", STR(p->receiver));
    buf_printf(owner, ": %.*s\n", STR(p->error));
}

// `file`: a template file of the configuration; NULL: none, and some could not be read.
static void check_fields(const char *text, const char *file, const char *want)
{
    struct templates builtin, sets;
    struct err err = ERR_INIT;
    defer(buf_done) struct buf got = {0};
    const struct tplfuncs_context clock = {0};
    struct text_checker texts = {.clock = &clock, .are_templates_missing = !file};
    templates_init_builtin(&builtin);
    assert_true(templates_load(&sets, &builtin, NULL, &(struct str_list){0}, &err));
    assert_true(tpl_parse(sets.text, S("f"), str_c(file ? file : ""), &err) &&
                tpl_parse(sets.html, S("f"), str_c(file ? file : ""), &err));
    struct arena mem = {0};
    struct config_sources sources;
    config_sources_read(str_c(text), S("am.yml"), &(struct config_options){0}, &mem, &sources,
                        NULL);
    field_check(&sources, &sets, &texts, note_problem, &got);
    arena_done(&mem);
    check_str(buf_str(&got), str_c(want));
    text_checker_done(&texts);
    templates_done(&sets);
    templates_done(&builtin);
}

static void broken_fields_are_named_with_their_place(void **state)
{
    (void)state;
    check_fields(
        "route:\n"
        "  receiver: '{{ not a template'\n"
        "  labels: {x: '{{ nope }}', y: '{{ toUpper `ok` }}'}\n"
        "  routes:\n"
        "  - labels: {z: '{{'}\n"
        "receivers:\n"
        "- name: '{{'\n"
        "- name: b\n"
        "  webhook_configs:\n"
        "  - url: 'http://h/{{ . '\n"
        "    payload:\n"
        "      '{{ key': 1\n"
        "      list: [plain, '{{ if }}']\n"
        "  - payload: |\n"
        "      one\n"
        "      {{ end }}\n",
        "",
        "3:15 route.labels.x: template: :1: function \"nope\" not defined\n"
        "5:17 route.routes[0].labels.z: template: :1: unclosed action\n"
        "10:10 receivers[1].webhook_configs[0].url of b: template: :1: unclosed action\n"
        "12:7 receivers[1].webhook_configs[0].payload.{{ key of b: template: :1: function "
        "\"key\" not defined\n"
        "13:21 receivers[1].webhook_configs[0].payload.list[1] of b: template: :1: missing "
        "value for if\n"
        "14:14 receivers[1].webhook_configs[1].payload of b: template: :2: unexpected "
        "{{end}}\n");
}

static void fields_that_cannot_be_rendered_are_named(void **state)
{
    (void)state;
    check_fields(
        "receivers:\n"
        "- name: a\n"
        "  slack_configs:\n"
        "  - text: '{{ template \"no.such\" . }}'\n"
        "    title: '{{ .Foo }}'\n"
        "    footer: '{{ .CommonLabels.missing }}'\n"
        "    color: '{{ if eq .Status \"resolved\" }}{{ .Foo }}{{ end }}'\n"
        "    pretext: '{{ (index .Alerts.Firing 0).Status }}'\n"
        "  email_configs:\n"
        "  - {to: x, html: '<a href=\"', headers: {subject: s}}\n"
        "route: {labels: {x: '{{ .Foo }}'}}\n",
        "",
        "4:11 receivers[0].slack_configs[0].text of a: template: :1: template \"no.such\" not "
        "defined\n"
        "5:12 receivers[0].slack_configs[0].title of a: template: :1:3: executing \"\" at "
        "<.Foo>: can't evaluate field Foo in type *template.Data\n"
        "7:12 receivers[0].slack_configs[0].color of a: with resolved alerts: template: "
        ":1:33: executing \"\" at <.Foo>: can't evaluate field Foo in type "
        "*template.Data\n"
        "perhaps 8:14 receivers[0].slack_configs[0].pretext of a: with resolved alerts: "
        "template: :1:4: executing \"\" at <index .Alerts.Firing 0>: error calling index: "
        "reflect: slice index out of range\n"
        "10:19 receivers[0].email_configs[0].html of a: html/template: ends in a non-text "
        "context: {stateURL delimDoubleQuote urlPartNone jsCtxRegexp [] attrURL elementNone "
        "<nil>}\n"
        "11:21 route.labels.x: template: :1:3: executing \"\" at <.Foo>: can't evaluate "
        "field Foo in type *template.Data\n");
}

static void defaults_are_tried_with_the_files_of_the_configuration(void **state)
{
    (void)state;
    const char *file = "{{ define \"slack.default.title\" }}{{ .Foo }}{{ end }}"
                       "{{ define \"email.default.subject\" }}{{ template \"x\" }}{{ end }}";
    check_fields("receivers:\n"
                 "- name: a\n"
                 "  slack_configs: [{title: t, fallback: f}, {fallback: f}]\n"
                 "  email_configs: [{to: x, headers: {SUBJECT: s}}, {to: x}]\n",
                 file,
                 "3:44 receivers[0].slack_configs[1].title of a: template: f:1:37: executing "
                 "\"slack.default.title\" at <.Foo>: can't evaluate field Foo in type "
                 "*template.Data\n"
                 "4:51 receivers[0].email_configs[1].headers.Subject of a: template: f:1: template "
                 "\"x\" not defined\n");
}

static void messages_are_html_where_another_field_says_so(void **state)
{
    (void)state;
#define OPEN "message: '<a href=\"{{ .Status }}'"
    check_fields(
        "receivers:\n"
        "- name: a\n"
        "  telegram_configs: [{" OPEN ", parse_mode: Markdown}, {" OPEN "}]\n"
        "  pushover_configs: [{" OPEN "}, {" OPEN ", html: yes}]\n",
        "",
        "3:91 receivers[0].telegram_configs[1].message of a: html/template: ends in a non-text "
        "context: {stateURL delimDoubleQuote urlPartNone jsCtxRegexp [] attrURL elementNone "
        "<nil>}\n"
        "4:69 receivers[0].pushover_configs[1].message of a: html/template: ends in a non-text "
        "context: {stateURL delimDoubleQuote urlPartNone jsCtxRegexp [] attrURL elementNone "
        "<nil>}\n");
#undef OPEN
}

static void what_a_lost_file_may_have_is_let_pass(void **state)
{
    (void)state;
    check_fields(
        "receivers: [{name: a, slack_configs: [{text: '{{ template \"x\" }}', title: '{{'}]}]\n",
        NULL, "1:75 receivers[0].slack_configs[0].title of a: template: :1: unclosed action\n");
}

// The smallest zone file: version 1, one local time type, "CET" one hour east.
#define ZONE_FILE                                                                                  \
    "TZif\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"                                                         \
    "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\1\0\0\0\4"                                             \
    "\0\0\x0e\x10\0\0"                                                                             \
    "CET\0"

static void zones_are_read_once(void **state)
{
    (void)state;
    struct fake_env fake;
    fake_env_init(&fake);
    fake_file_set(&fake, "/usr/share/zoneinfo/Europe/Test", S(ZONE_FILE));
    fake_file_set(&fake, "/etc/localtime", S(ZONE_FILE));
    struct zones z = {.env = &fake.env};
    const struct tzone *zone = zones_find(&z, S("Europe/Test"));
    assert_non_null(zone);
    assert_int_equal(tzone_at(zone, 0).offset_s, 3600);
    assert_null(zones_find(&z, S("Nowhere")));
    assert_null(zones_find(&z, S("../../../etc/localtime")));
    fake_file_remove(&fake, "/usr/share/zoneinfo/Europe/Test");
    fake_file_set(&fake, "/usr/share/zoneinfo/Nowhere", S(ZONE_FILE));
    assert_ptr_equal(zones_find(&z, S("Europe/Test")), zone);
    assert_null(zones_find(&z, S("Nowhere")));

    assert_ptr_equal(zones_find_local(&z, "Europe/Test"), zone);
    assert_ptr_equal(zones_find_local(&z, ":Europe/Test"), zone);
    assert_non_null(zones_find_local(&z, NULL));
    assert_non_null(zones_find_local(&z, "/etc/localtime"));
    assert_null(zones_find_local(&z, ""));
    assert_null(zones_find_local(&z, "UTC"));
    assert_null(zones_find_local(&z, "Nowhere"));
    zones_done(&z);
    fake_env_done(&fake);
}

int test_templates(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_come_in_front_of_the_built_in_ones),
        cmocka_unit_test(all_files_that_fail_are_named),
        cmocka_unit_test(broken_fields_are_named_with_their_place),
        cmocka_unit_test(fields_that_cannot_be_rendered_are_named),
        cmocka_unit_test(defaults_are_tried_with_the_files_of_the_configuration),
        cmocka_unit_test(messages_are_html_where_another_field_says_so),
        cmocka_unit_test(what_a_lost_file_may_have_is_let_pass),
        cmocka_unit_test(zones_are_read_once),
    };
    return run_group("templates", tests);
}
