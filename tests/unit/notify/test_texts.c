// SPDX-License-Identifier: Apache-2.0
// texts.h and fit.h: what a message says when a template fails, or when it is too long.
#include "notify/templates/texts.h"

#include "base/core/utf8.h"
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
        check_str(text_detail(&t, "footer", large[i]), S(""));
        assert_int_equal(r.mem.used_bytes, used_before);
        str shortened = text_main(&t, "text", large[i]);
        assert_true(str_starts(shortened, i ? S("{") : S("[{")));
        assert_true(str_ends(shortened, S(" more alerts")));
    }
    check_str(text_main(&t, "text", S("{{ len .Alerts.Firing }}")), S("1334"));
    assert_true(str_find_str(buf_str(&r.log), S("the memory budget")) != STR_NONE);
    attempt_rig_done(&r);
}

static void the_group_key_is_not_part_of_the_encoded_data(void **state)
{
    (void)state;
    struct attempt_rig r;
    init(&r);
    const struct texts t = texts_of(&r);
    check_str(text_main(&t, "text",
                        S("{{ .GroupKey }} {{ print (toJson .) . | match `(?i)groupKey|{}:{}` }}")),
              S("{}:{} false"));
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
        cmocka_unit_test(one_that_is_too_long_alone_is_cut),
        cmocka_unit_test(a_plain_form_fits_too),
        cmocka_unit_test(a_large_text_needs_room_and_a_small_one_does_not),
        cmocka_unit_test(the_group_key_is_not_part_of_the_encoded_data),
        cmocka_unit_test(a_part_without_firing_alerts_has_no_count),
    };
    return run_group("texts", tests);
}
