// SPDX-License-Identifier: Apache-2.0
// Notification data as templates see it, the functions, the default templates.
#include "notify/templates/tplfuncs.h"

#include "notify/templates/tpldata.h"
#include "notify/templates/tpldefaults.h"
#include "tests/support/check.h"

static const struct label LABELS_A[] = {
    {{"alertname", 9}, {"Disk", 4}}, {{"instance", 8}, {"a", 1}}, {{"zone", 4}, {"eu", 2}}};
static const struct label LABELS_B[] = {
    {{"alertname", 9}, {"Disk", 4}}, {{"instance", 8}, {"b", 1}}, {{"zone", 4}, {"eu", 2}}};
static const struct label NOTES[] = {{{"summary", 7}, {"90% & <more>", 12}}};
static const struct label GROUP[] = {{{"alertname", 9}, {"Disk", 4}}};
static const struct label ROUTE[] = {{{"loop", 4}, {"{{ routeLabels \"loop\" }}", 24}},
                                     {{"nest", 4}, {"<{{ routeLabels \"own\" }}>", 25}},
                                     {{"own", 3}, {"{{ .GroupLabels.alertname }}-team", 33}}};

static struct arena mem;

static struct tpldata sample(void)
{
    static struct tpldata_alert alerts[2];
    alerts[0] = (struct tpldata_alert){.status = S("firing"),
                                       .labels = {LABELS_A, 3},
                                       .annotations = {NOTES, 1},
                                       .starts_at = gotime_utc(1700000000, 0),
                                       .ends_at = gotime_zero(),
                                       .generator_url = S("http://p/g?x=1"),
                                       .fingerprint = S("00000000000000aa")};
    alerts[1] = alerts[0];
    alerts[1].labels.items = LABELS_B;
    alerts[1].status = S("resolved");
    alerts[1].ends_at = gotime_utc(1700000060, 0);
    struct tpldata d = {.receiver = tpldata_quote_receiver(S("a.b"), &mem),
                        .alerts = alerts,
                        .alert_count = 2,
                        .notification_reason = S("new alerts added"),
                        .group_labels = {GROUP, 1},
                        .route_labels = {ROUTE, 3},
                        .external_url = S("http://am")};
    tpldata_summarize(&d, &mem);
    return d;
}

static bool render(bool is_html, const char *text, struct buf *out, struct err *err)
{
    defer(tpl_set_free_p) struct tpl_set *defaults = tplfuncs_set_new();
    assert_true(tpldefaults_parse(defaults, err));
    defer(tpl_set_free_p) struct tpl_set *html = tpl_set_clone_as_html(defaults);
    struct tpldata d = sample();
    struct tplfuncs_context context = {.now = DUR_SECONDS(1700000600)};
    struct tpl_run run = {.data = tpldata_value(&d), .mem = &mem, .context = &context};
    return tpl_render(is_html ? html : defaults, str_c(text), &run, out, err);
}

static void check_output(bool is_html, const char *text, const char *want)
{
    defer(buf_done) struct buf out = {0};
    struct err err = ERR_INIT;
    if (!render(is_html, text, &out, &err))
        fail_msg("%s: %.*s", text, STR(err_str(&err)));
    check_str(buf_str(&out), str_c(want));
}

static void check_failure(const char *text, const char *part)
{
    defer(buf_done) struct buf out = {0};
    struct err err = ERR_INIT;
    if (render(false, text, &out, &err) || str_find_str(err_str(&err), str_c(part)) == STR_NONE)
        fail_msg("%s: %.*s", text, STR(err_str(&err)));
}

static void data_shows_fields_and_methods(void **state)
{
    (void)state;
    check_output(false, "{{.Receiver}} {{.Status}} {{len .Alerts}} {{.NotificationReason}}",
                 "a\\.b firing 2 new alerts added");
    check_output(
        false, "{{.CommonLabels}}|{{.CommonLabels.Names.Join \"+\"}}|{{.CommonAnnotations.Values}}",
        "alertname=Disk, zone=eu|alertname+zone|[90% & <more>]");
    check_output(false,
                 "{{range .Alerts.Resolved}}{{.Labels.instance}}{{end}}{{(index .Alerts.Firing "
                 "0).EndsAt.IsZero}}",
                 "btrue");
    check_output(false,
                 "{{(.CommonLabels.Remove .GroupLabels.Names).SortedPairs}} {{.GroupLabels.none}}.",
                 "zone=eu .");
    check_output(false, "{{(index .Alerts 0).Labels | toJson}}",
                 "{\"alertname\":\"Disk\",\"instance\":\"a\",\"zone\":\"eu\"}");
    check_failure("{{.Alerts.Firing.Firing}}",
                  "can't evaluate field Firing in type []template.Alert");
    check_failure("{{.routeLabelsRendered}}",
                  "is an unexported field of struct type *template.Data");
}

static void functions_are_upstreams(void **state)
{
    (void)state;
    check_output(false,
                 "{{toUpper \"a\"}}{{title \"foo bar\"}}{{trimSpace \" x \"}}{{join \",\" "
                 "(stringSlice \"a\" \"b\")}}",
                 "AFoo Barxa,b");
    check_output(false,
                 "{{match \"^a.c$\" \"abc\"}} {{reReplaceAll \"(a)(b)\" \"$2$1\" \"xab\"}} "
                 "{{urlUnescape \"a+b%21\"}}",
                 "true xba a b!");
    check_output(false,
                 "{{base64encode \"a?>\"}} {{base64decode \"YT8-\"}} {{toJson (list 1 \"<\" nil)}}",
                 "YT8- a?> [1,\"\\u003c\",null]");
    check_output(false,
                 "{{(dict \"k\" 1).k}}{{append (list 1) 2 3}}{{since (index .Alerts 0).StartsAt | "
                 "humanizeDuration}}",
                 "1[1 2 3]10m 0s");
    check_output(false, "{{toDate \"2006-01-02\" \"2024-03-05\" | tz \"UTC\" | date \"Jan 2\"}}",
                 "Mar 5");
    check_failure("{{tz \"Nope/Zone\" now}}", "unknown time zone Nope/Zone");
    check_failure("{{base64decode \"aGk\"}}", "illegal base64 data");
    check_failure("{{base64decode \"YQ=a\"}}", "illegal base64 data");
    check_failure("{{dict 1}}", "dict requires an even number of arguments");
}

static void route_labels_render_on_demand(void **state)
{
    (void)state;
    check_output(false, "{{routeLabels \"nest\"}} {{routeLabels \"none\"}}{{.RouteLabels.own}}",
                 "<Disk-team> {{ .GroupLabels.alertname }}-team");
    check_output(true, "{{routeLabels \"nest\"}}",
                 "&amp;lt;Disk-team&gt;"); // escaped there and here
    check_failure("{{routeLabels \"loop\"}}", "route label cycle detected: loop -> loop");
}

static void defaults_render_both_engines(void **state)
{
    (void)state;
    check_output(
        false, "{{template \"slack.default.title\" .}}|{{template \"slack.default.titlelink\" .}}",
        "[FIRING:1] Disk (eu)|http://am/#/alerts?receiver=a%5C.b");
    defer(buf_done) struct buf out = {0};
    struct err err = ERR_INIT;
    assert_true(render(true, "{{template \"email.default.html\" .}}", &out, &err));
    assert_true(str_find_str(buf_str(&out), S("summary = 90% &amp; &lt;more&gt;<br")) != STR_NONE);
    assert_true(str_find_str(buf_str(&out), S("<title>[FIRING:1] Disk (eu)</title>")) != STR_NONE);
}

static void lists_are_joined_and_times_shifted(void **state)
{
    (void)state;
    check_output(false, "{{ list 1 `a` true 2.5 | join `,` }}", "1,a,true,2.5");
    check_output(false, "{{ (index .Alerts 0).StartsAt | addDuration `-30m1ms` }}",
                 "1699998199999");
    arena_done(&mem);
}

static void default_replaces_empty_values(void **state)
{
    (void)state;
    check_output(
        false, "{{ .CommonLabels.none | default `-` }}{{ default `-` .CommonLabels.zone }}", "-eu");
    check_output(
        false,
        "{{ default 1 0 }} {{ default 1 `0` }} {{ default 1 list }} {{ (dict).x | default 2 }}",
        "1 0 1 2");
}

static void operand_types_decide_the_type_of_the_result(void **state)
{
    (void)state;
    check_output(false, "{{ add 1 2 3 }} {{ sub 1 3 }} {{ mul 2 3 }} {{ div 7 2 }} {{ mod -7 2 }}",
                 "6 -2 6 3 -1");
    check_output(
        false,
        "{{ add ` 1.5` 2 }} {{ div `7` 2 }} {{ mod `7.5` 2 }} {{ mul `-0` 1 }} {{ sub `010` 1 }}",
        "3.5 3.5 1.5 0 9");
    check_output(false, "{{ mul `1.7e+09` 1000 }} {{ div `1` 1e7 }}", "1700000000000 0.0000001");
    check_output(true, "<b>{{ mul `1e6` 2 }}</b>", "<b>2000000</b>");
    check_output(
        false,
        "{{ add `1` 1 | printf `%.1f` }} {{ add 1 1 | printf `%d` }} {{ add `1` 1.5 | toJson }}",
        "2.0 2 2.5");
    check_output(false,
                 "{{ gt (add `1` 1) 1.5 }} {{ eq (add 1 1) (len .Alerts) }} {{ mul `2` 60 | "
                 "humanizeDuration }}",
                 "true true 2m 0s");
    check_output(false, "{{ len (slice .Alerts 0 (min 5 (len .Alerts))) }} {{ max `2.5` 1 }}",
                 "2 2.5");
    check_output(false, "{{ int `-2.9` }} {{ int `9223372036854775807` }} {{ div (float64 1) 4 }}",
                 "-2 9223372036854775807 0.25");
    check_output(false, "{{ round 2.5 }} {{ round `0.9567` 2 }} {{ eq (round 1e300 15) 1e300 }}",
                 "3 0.96 true");
    check_output(false, "{{ mod -9223372036854775808 -1 }}", "0");
}

static void bad_arithmetic_is_an_error(void **state)
{
    (void)state;
    check_failure("{{ div 1 0 }}", "error calling div: division by zero");
    check_failure("{{ mod 1 `0` }}", "division by zero");
    check_failure("{{ add 9223372036854775807 1 }}", "out of range");
    check_failure("{{ sub -9223372036854775808 1 }}", "out of range");
    check_failure("{{ mul 4294967296 4294967296 }}", "out of range");
    check_failure("{{ div -9223372036854775808 -1 }}", "out of range");
    check_failure("{{ mul `1e308` 10 }}", "out of range");
    check_failure("{{ int `9223372036854775808` }}", "out of range");
    check_failure("{{ add .CommonLabels.none 1 }}", "\"\" is not a number");
    check_failure("{{ int `NaN` }}", "\"NaN\" is not a number");
    check_failure("{{ add nil 1 }}", "is not a number");
    check_failure("{{ div (since now) 60 }}", "use its method Seconds");
    check_failure("{{ round 1 16 }}", "0 to 15 places");
    check_failure("{{ add 1 }}", "wrong number of args");
}

static void a_fallback_is_made_of_the_title_and_its_link(void **state)
{
    (void)state;
    check_output(false,
                 "{{ define `slack.default.title` }}T{{ end }}{{ define `slack.default.titlelink` "
                 "}}L{{ end }}"
                 "{{ template `slack.default.fallback` . }}",
                 "T | L");
    check_output(false,
                 "{{ define `mattermost.default.title` }}T{{ end }}{{ define "
                 "`mattermost.default.titlelink` }}L{{ end }}"
                 "{{ template `mattermost.default.fallback` . }}",
                 "T | L");
}

int test_tplfuncs(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_are_joined_and_times_shifted),
        cmocka_unit_test(data_shows_fields_and_methods),
        cmocka_unit_test(functions_are_upstreams),
        cmocka_unit_test(route_labels_render_on_demand),
        cmocka_unit_test(defaults_render_both_engines),
        cmocka_unit_test(default_replaces_empty_values),
        cmocka_unit_test(operand_types_decide_the_type_of_the_result),
        cmocka_unit_test(bad_arithmetic_is_an_error),
        cmocka_unit_test(a_fallback_is_made_of_the_title_and_its_link),
    };
    int failed = run_group("notify/tplfuncs", tests);
    arena_done(&mem);
    return failed;
}
