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

int test_markup(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_character_inside_a_word_is_not_escaped),
    };
    return run_group("markup", tests);
}
