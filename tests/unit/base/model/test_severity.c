// SPDX-License-Identifier: Apache-2.0
#include "base/model/severity.h"
#include "tests/support/check.h"

static void check_class(const char *words, enum severity want)
{
    for (str word, rest = str_c(words); rest.n;) {
        str_cut(rest, ' ', &word, &rest);
        if (severity_of(word, S("")) != want)
            fail_msg("%.*s is not %s", STR(word), severity_str(want).p);
    }
}

static void words_and_numbered_scales_have_a_class(UNUSED void **state)
{
    check_class("critical Crit PAGE error high P0 p1 s1 SEV1 sev-0", SEVERITY_CRITICAL);
    check_class("warning average minor ticket P2 s3 sev2", SEVERITY_WARNING);
    check_class("info notice low p4 P5 s4 sev_9", SEVERITY_INFO);
    check_class("blue none 1 p px p10 sev x1 a-very-long-word-that-is-none", SEVERITY_OTHER);
}

static void the_priority_counts_only_without_a_severity(UNUSED void **state)
{
    assert_int_equal(severity_of(S(""), S("P1")), SEVERITY_CRITICAL);
    assert_int_equal(severity_of(S("info"), S("P1")), SEVERITY_INFO);
    assert_int_equal(severity_of(S(""), S("")), SEVERITY_OTHER);
}

static void ranks_follow_the_classes(UNUSED void **state)
{
    const char *const order[] = {"P0",      "s1",    "error", "blue", "sev2",
                                 "warning", "minor", "info",  "p5",   ""};
    for (size_t i = 0; i < ARRAY_LEN(order); i++)
        assert_int_equal(severity_rank(str_c(order[i]), S("")), i);
}

int test_severity(void);
int test_severity(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(words_and_numbered_scales_have_a_class),
        cmocka_unit_test(the_priority_counts_only_without_a_severity),
        cmocka_unit_test(ranks_follow_the_classes),
    };
    return run_group("severity", tests);
}
