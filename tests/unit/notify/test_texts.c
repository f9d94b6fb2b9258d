// SPDX-License-Identifier: Apache-2.0
// texts.h and fit.h: what a message says when a template fails, or when it is too long.
#include "notify/templates/texts.h"

#include "base/core/strings/utf8.h"
#include "base/metrics/metrics.h"
#include "notify/templates/fit.h"
#include "notify/templates/tpldefaults.h"
#include "notify/truncate.h"
#include "tests/support/test_budget.h"
#include "tests/unit/notify/attempt_rig.h"

#define BROKEN S("{{ .Nothing }}")

static struct texts texts_of(struct attempt_rig *r)
{
    return (struct texts){&r->integration, &r->message,
                          notify_data(&r->integration, &r->message, r->message.alert_count)};
}

static void init(struct attempt_rig *r)
{
    static const struct integration_ops OPS = {.name = {"chat", 4}};
    attempt_rig_init(r, &OPS, NULL);
}

// ---- a slip ------------------------------------------------------------------------------------

static void a_slip_costs_no_more_than_its_text(void **state)
{
    (void)state;
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, 3);
    const struct texts t = texts_of(&r);
    check_str(text_detail(&t, "footer", BROKEN), S(""));
    check_str(text_heading(&t, "title", BROKEN), S("[FIRING:2] team"));
    check_str(text_main(&t, "text", BROKEN),
              S("[FIRING:2] team\nfiring: alertname=n0\n  It is <0> & bad.\n"
                "firing: alertname=n1\n  It is <1> & bad.\n"
                "resolved: alertname=n2\n  It is <2> & bad."));
    check_str(text_main(&t, "text", S("{{ len .Alerts }} alerts")), S("3 alerts"));
    attempt_rig_done(&r);
}

static void a_failure_is_logged_and_counted(void **state)
{
    (void)state;
    struct attempt_rig r;
    init(&r);
    defer(buf_done) struct buf out = {0};
    struct metrics *metrics = metrics_new();
    r.context.failed_texts = metrics_family(metrics, METRIC_COUNTER, "failures", "",
                                            "receiver,integration,field,text", NULL, 0);
    const struct texts t = texts_of(&r);
    text_detail(&t, "footer", BROKEN);
    text_detail(&t, "footer", BROKEN);
    text_detail(&t, "footer", S("fine"));
    metrics_expose(metrics, false, &out);
    check_str(buf_str(&out), S("failures{field=\"footer\",integration=\"chat\",receiver=\"team\","
                               "text=\"{{ .Nothing }}\"} 2\n"));
    assert_true(str_find_str(buf_str(&r.log), S("A template failed")) != STR_NONE);
    metrics_free(metrics);
    attempt_rig_done(&r);
}

static void an_end_has_a_heading_of_its_own(void **state)
{
    (void)state;
    struct attempt_rig r;
    init(&r);
    rig_resolve(&r);
    const struct texts t = texts_of(&r);
    check_str(text_heading(&t, "title", BROKEN), S("[RESOLVED] a"));
    check_str(text_or_plain(&t, S(" \n"), false), S("[RESOLVED] a\nresolved: alertname=a"));
    check_str(text_or_plain(&t, S(""), true), S(""));
    check_str(text_or_plain(&t, S("x"), false), S("x"));
    attempt_rig_done(&r);
}

static void the_plain_form_has_an_end(void **state)
{
    (void)state;
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, TEXT_PLAIN_ALERTS_MAX + 1);
    const struct texts t = texts_of(&r);
    assert_true(str_ends(text_plain(&t), S("It is <47> & bad.\n\n… and 1 more alert")));
    attempt_rig_done(&r);
}

// ---- no room -----------------------------------------------------------------------------------

static const struct fit HUNDRED = {.max = 100, .size_of = utf8_count, .cut = truncate_runes};

static void whole_alerts_are_left_out(void **state)
{
    (void)state;
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, 12);
    const struct texts t = texts_of(&r);
    const str list = S("{{ range .Alerts }}[{{ .Status }} {{ .Labels.alertname }}]\n{{ end }}");
    check_str(text_main_fit(&t, "text", list, &HUNDRED),
              S("[firing n0]\n[firing n1]\n[firing n3]\n[firing n4]\n[firing n6]\n[firing n7]\n\n"
                "… and 6 more alerts"));
    const struct fit enough = {.max = 1000, .size_of = utf8_count, .cut = truncate_runes};
    assert_true(str_starts(text_main_fit(&t, "text", list, &enough),
                           S("[firing n0]\n[firing n1]\n[resolved n2]\n")));
    attempt_rig_done(&r);
}

static void a_large_group_keeps_its_template_and_is_not_rendered_whole(UNUSED void **state)
{
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, 2000);
    const struct texts t = texts_of(&r);
    const str list = S("{{ range .Alerts }}{{ printf `%-990s` .Labels.alertname }}{{ end }}");
    const str count_or_list = S("{{ if gt (len .Alerts) 100 }}{{ len .Alerts }} alerts{{ else }}"
                                "{{ range .Alerts }}{{ printf `%999s` `` }}{{ end }}{{ end }}");
    const struct fit fit = {.max = 4096, .size_of = utf8_count, .cut = truncate_runes};
    size_t used_before = r.mem.used_bytes;
    str text = text_main_fit(&t, "text", list, &fit);
    assert_true(str_starts(text, S("n0 ")) && str_ends(text, S("and 1996 more alerts")));
    assert_in_range(r.mem.used_bytes - used_before, 0, 2000 * 990 / 2);
    check_str(text_main_fit(&t, "text", count_or_list, &fit), S("2000 alerts"));
    attempt_rig_done(&r);
}

static void nor_is_it_if_the_template_first_runs_out_of_working_memory(UNUSED void **state)
{
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, 5000);
    const struct texts t = texts_of(&r);
    const str wasteful = S("{{ range .Alerts }}{{ $unused := printf `%900s` `` }}{{ printf `%-80s` "
                           ".Status }}\n{{ end }}");
    size_t used_before = r.mem.used_bytes;
    assert_true(str_ends(text_main_fit(&t, "text", wasteful, &HUNDRED), S("4999 more alerts")));
    assert_in_range(r.mem.used_bytes - used_before, 0, 1 << 20);
    attempt_rig_done(&r);
}

static void one_that_is_too_long_alone_is_cut(void **state)
{
    (void)state;
    struct attempt_rig r;
    init(&r);
    const str list = S("{{ range .Alerts }}{{ printf \"%0200d\" 7 }}{{ end }}");
    struct texts t = texts_of(&r);
    str text = text_main_fit(&t, "text", list, &HUNDRED);
    assert_int_equal(utf8_count(text), 100);
    assert_true(str_ends(text, S("00…")));
    attempt_rig_crowd(&r, 5);
    t = texts_of(&r);
    text = text_main_fit(&t, "text", list, &HUNDRED);
    assert_int_equal(utf8_count(text), 100);
    assert_true(str_ends(text, S("00…\n\n… and 4 more alerts")));
    attempt_rig_done(&r);
}

static void a_plain_form_fits_too(void **state)
{
    (void)state;
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, 400);
    const struct texts t = texts_of(&r);
    const str want = S("[FIRING:267] team\nfiring: alertname=n0\n  It is <0> & bad.\n\n"
                       "… and 399 more alerts");
    check_str(text_main_fit(&t, "text", BROKEN, &HUNDRED), want);
    check_str(text_main_fit(&t, "text", S("{{ .CommonAnnotations.sumary }}"), &HUNDRED), want);
    attempt_rig_done(&r);
}

// ---- the whole group ---------------------------------------------------------------------------

#define NAMES   "{{ range .Alerts }}[{{ .Labels.alertname }}]{{ end }}"
#define COUNTS  "{{ len .Alerts.Firing }}/{{ len .Alerts.Resolved }} "
#define COUNTED "[{{ .Labels.alertname }}]{{ $n = add $n 1 }}"

static void a_text_without_room_counts_the_whole_group(UNUSED void **state)
{
    static const struct {
        const char *text, *want;
    } ROWS[] = {
        {COUNTS NAMES, "200/100 [n0][n1][n3]\n\n… and 297 more alerts"},
        {"{{ $n := 0 }}{{ range .Alerts }}" COUNTED "{{ end }} of {{ $n }}",
         "[n0][n1][n3] of 300\n\n… and 297 more alerts"},
        // No resolved alert has room.
        {"{{ $n := 0 }}" NAMES "{{ range .Alerts.Resolved }}" COUNTED "{{ else }}none{{ end }}"
         " and {{ $n }}",
         "[n0][n1][n3] and 100\n\n… and 297 more alerts"},
        {"{{ $n := 0 }}{{ range .Alerts }}{{ if eq $n 250 }}{{ break }}{{ end }}"
         "[{{ .Labels.alertname }}]{{ if ($n = add $n 1) }}{{ end }}{{ end }} of {{ $n }}",
         "[n0][n1][n3] of 250\n\n… and 297 more alerts"},
        // The last line counts what the text does not show.
        {"Ended: {{ range .Alerts.Resolved }}[{{ .Labels.alertname }}]{{ end }}",
         "Ended: [n2][n5][n8]\n\n… and 297 more alerts"},
    };
    const struct fit fit = {.max = 43, .size_of = utf8_count, .cut = truncate_runes};
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, 300);
    const struct texts t = texts_of(&r);
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++)
        check_str(text_main_fit(&t, "text", str_c(ROWS[i].text), &fit), str_c(ROWS[i].want));
    attempt_rig_done(&r);
}

static void a_shortened_notification_counts_the_whole_group(UNUSED void **state)
{
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, 300);
    notify_message_shorten(&r.message, 2);
    r.message.rest = REST_RENDERED;
    const struct texts t = texts_of(&r);
    check_str(text_main(&t, "text", S(COUNTS NAMES)),
              S("200/100 [n0][n1]\n\n… and 298 more alerts"));
    check_str(text_heading(&t, "title", S(COUNTS NAMES)), S("200/100 [n0][n1] (and 298 more)"));
    check_str(text_heading(&t, "title", S(COUNTS "{{ .Brief.Firing.Count }}")), S("200/100 200"));
    attempt_rig_done(&r);
}

// ---- the limit of work -------------------------------------------------------------------------

#define NESTED                                                                                     \
    "{{ range $i, $a := .Alerts }}{{ $seen := false }}{{ range $j, $b := $.Alerts }}"              \
    "{{ if and (lt $j $i) (eq $b.Status $a.Status) }}{{ $seen = true }}{{ end }}{{ end }}"         \
    "{{ if not $seen }}[{{ .Status }}]{{ end }}{{ end }}"
#define COLLECTED                                                                                  \
    "{{ $all := `` }}{{ range .Alerts }}{{ $all = printf `%s%-30s` $all .Labels.alertname }}"      \
    "{{ end }}{{ $all }}"

static void a_costly_template_gets_fewer_alerts_and_new_ones_first(UNUSED void **state)
{
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, 3000);
    for (size_t i = 0; i < 2999; i++) // only the last alert, which has resolved, is new
        ((struct notify_alert *)r.message.alerts)[i].role = ROLE_FIRING;
    const struct texts t = texts_of(&r);
    check_str(text_main_fit(&t, "text", S(COUNTS NESTED), &HUNDRED),
              S("2000/1000 [resolved][firing]\n\n… and 2744 more alerts"));
    // The message does not try all alerts again.
    uint64_t steps_before = render_steps_left(t.data);
    check_str(text_heading(&t, "title", S(COUNTS NESTED)),
              S("2000/1000 [resolved][firing] (and 2744 more)"));
    assert_in_range(steps_before - render_steps_left(t.data), 1, RENDER_STEPS_MAX / 10);
    str collected = text_main_fit(&t, "text", S(COUNTS COLLECTED), &HUNDRED);
    assert_true(str_starts(collected, S("2000/1000 n2999 ")));
    assert_true(str_ends(collected, S(" \n\n… and 2998 more alerts")));
    attempt_rig_done(&r);
}

static void a_collected_text_is_cut_without_a_count(UNUSED void **state)
{
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, 30);
    const struct texts t = texts_of(&r);
    str text = text_main_fit(&t, "text", S(COUNTS COLLECTED), &HUNDRED);
    assert_true(str_starts(text, S("20/10 n0 ")) && str_ends(text, S("…")));
    attempt_rig_done(&r);
}

static void all_texts_of_a_message_share_the_limit(UNUSED void **state)
{
    struct attempt_rig r;
    init(&r);
    attempt_rig_crowd(&r, 1000);
    const struct texts t = texts_of(&r);
    for (int i = 0; i < 12; i++) {
        str want = arena_printf(&r.mem, "%d [firing]", i);
        check_str(text_detail(&t, "field", arena_printf(&r.mem, "%d %s", i, NESTED)), want);
    }
    assert_in_range(render_steps_left(t.data), 0, RENDER_STEPS_MAX / 100);
    check_str(text_main(&t, "text", S(COUNTS)), S("667/333 "));
    attempt_rig_done(&r);
}

// ---- the memory budget -------------------------------------------------------------------------

static void a_large_text_needs_room_and_a_small_one_does_not(UNUSED void **state)
{
    const str large[] = {S("{{ .Alerts | toJson }}"), S("{{ range .Alerts }}{{ . }}{{ end }}")};
    struct attempt_rig r;
    struct test_budget budget;
    init(&r);
    r.fake.env.budget = test_budget_init(&budget, 128 << 20);
    attempt_rig_crowd(&r, 2000);
    const struct texts t = texts_of(&r);
    for (size_t i = 0; i < ARRAY_LEN(large); i++) {
        test_budget_use(&budget, 50);
        assert_true(text_main(&t, "text", large[i]).n > NOTIFY_TEXT_SMALL_BYTES);
        test_budget_use(&budget, 100);
        size_t used_before = r.mem.used_bytes;
        str detail = text_detail(&t, "footer", large[i]);
        if (i == 0) {
            check_str(detail, S(""));
            assert_int_equal(r.mem.used_bytes, used_before);
        } else { // it runs out of working memory before its output is too long, and is abridged
            assert_in_range(detail.n, 1, NOTIFY_TEXT_SMALL_BYTES);
        }
        str shortened = text_main(&t, "text", large[i]);
        assert_true(str_starts(shortened, i ? S("{") : S("[{")));
        assert_true(str_ends(shortened, S(" more alerts")));
    }
    check_str(text_main(&t, "text", S("{{ len .Alerts.Firing }}")), S("1334"));
    const str counting = S("{{ $n := 0 }}{{ range .Alerts }}{{ print . | len }}{{ $n = add $n 1 }}"
                           "{{ end }} of {{ $n }}");
    assert_true(str_contains(text_main_fit(&t, "text", counting, &HUNDRED), S(" of 2000\n")));
    assert_true(str_find_str(buf_str(&r.log), S("the memory budget")) != STR_NONE);
    attempt_rig_done(&r);
}

static void the_group_key_is_part_of_the_encoded_data(void **state)
{
    (void)state;
    struct attempt_rig r;
    init(&r);
    const struct texts t = texts_of(&r);
    check_str(text_main(&t, "text",
                        S("{{ .GroupKey }} {{ toJson . | match `.groupKey.:.{}:{}` }} "
                          "{{ print (toJson .) (printf `%+v` .) | match `(?i)aggregation` }}")),
              S("{}:{} true false")); // the rig's group has no aggregation
    attempt_rig_done(&r);
}

static void a_part_without_firing_alerts_has_no_count(void **state)
{
    (void)state;
    struct attempt_rig r;
    init(&r);
    assert_true(tpldefaults_parse(r.templates, NULL));
    rig_resolve(&r);
    r.message.is_firing = true;
    const struct texts t = texts_of(&r);
    check_str(text_plain_heading(&t), S("[FIRING] a"));
    check_str(text_heading(&t, "title", S("{{ template `__subject` . }}")), S("[FIRING]  (a)"));
    attempt_rig_done(&r);
}

int test_texts(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slip_costs_no_more_than_its_text),
        cmocka_unit_test(a_failure_is_logged_and_counted),
        cmocka_unit_test(an_end_has_a_heading_of_its_own),
        cmocka_unit_test(the_plain_form_has_an_end),
        cmocka_unit_test(whole_alerts_are_left_out),
        cmocka_unit_test(a_large_group_keeps_its_template_and_is_not_rendered_whole),
        cmocka_unit_test(nor_is_it_if_the_template_first_runs_out_of_working_memory),
        cmocka_unit_test(one_that_is_too_long_alone_is_cut),
        cmocka_unit_test(a_plain_form_fits_too),
        cmocka_unit_test(a_text_without_room_counts_the_whole_group),
        cmocka_unit_test(a_shortened_notification_counts_the_whole_group),
        cmocka_unit_test(a_costly_template_gets_fewer_alerts_and_new_ones_first),
        cmocka_unit_test(a_collected_text_is_cut_without_a_count),
        cmocka_unit_test(all_texts_of_a_message_share_the_limit),
        cmocka_unit_test(a_large_text_needs_room_and_a_small_one_does_not),
        cmocka_unit_test(the_group_key_is_part_of_the_encoded_data),
        cmocka_unit_test(a_part_without_firing_alerts_has_no_count),
    };
    return run_group("texts", tests);
}
