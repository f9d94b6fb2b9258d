// SPDX-License-Identifier: Apache-2.0
#include "notify/templates/markup.h"

#include "tests/support/check.h"

static void check_line(const char *markup, const char *text, const char *want)
{
    defer(buf_done) struct buf got = {0};
    markup_put_line(&got, markup_find(str_c(markup), NULL), str_c(text));
    check_str(buf_str(&got), str_c(want));
}

static void a_character_inside_a_word_is_not_escaped(UNUSED void **state)
{
    check_line("markdown", "disk_full is _bad_", "disk_full is \\_bad\\_");
    check_line("markdown", "(disk_full)", "(disk_full)");
    check_line("plain", "ops@example.org or @ops", "ops@example.org or @\u200bops");
}

static void check_text(const char *markup, const char *text, const char *want)
{
    defer(buf_done) struct buf got = {0};
    markup_put(&got, markup_find(str_c(markup), NULL), str_c(text));
    check_str(buf_str(&got), str_c(want));
}

static void a_line_begins_no_list_or_heading(UNUSED void **state)
{
    check_text("markdown", "# a\n1. b\nc", "\u200b# a  \n\u200b1. b  \nc");
    check_text("jira", "h1. a", "\u200bh1. a");
    check_text("plain", "# a\n1. b", "# a\n1. b");
}

static void an_unknown_markup_names_the_known_ones(UNUSED void **state)
{
    struct err err = ERR_INIT;
    assert_null(markup_find(S("md"), &err));
    assert_true(
        str_starts(err_str(&err), S("markup \"md\" is not one of plain, sms, html, markdown, ")));
}

int test_markup(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_character_inside_a_word_is_not_escaped),
        cmocka_unit_test(a_line_begins_no_list_or_heading),
        cmocka_unit_test(an_unknown_markup_names_the_known_ones),
    };
    return run_group("markup", tests);
}
