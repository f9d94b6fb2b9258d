// SPDX-License-Identifier: Apache-2.0
#include "vmalert/notifiers/label_names.h"

#include "tests/support/check.h"

// given: "name=value name=value"
static void check_names(const char *given, const char *want)
{
    defer(arena_done) struct arena mem = {0};
    struct label_list labels = {.mem = &mem};
    struct buf got = {.mem = &mem};
    for (str pair, name, value, rest = str_c(given); rest.n;) {
        str_cut(rest, ' ', &pair, &rest);
        str_cut(pair, '=', &name, &value);
        label_list_add(&labels, name, value);
    }
    label_names_make_valid(&labels);
    for (size_t i = 0; i < labels.count; i++)
        buf_printf(&got, "%s%.*s", i ? " " : "", STR(labels.items[i].name));
    check_str(buf_str(&got), str_c(want));
}

static void names_that_lose_no_label_stay_as_upstream_sends_them(void **state)
{
    (void)state;
    check_names("a=1 b:c=2", "a b:c");
    check_names("größe=1 k8s.pod=2 -=3", "gr__e k8s_pod _");
    check_names("a.b=1 a_b=1", "a_b a_b");
}

static void names_that_would_merge_are_escaped(void **state)
{
    (void)state;
    check_names("主机=a", "U___4e3b__673a_");
    check_names("1区=a", "U___31__533a_");
    check_names("größe=1 job=2 grüße=3", "U__gr_f6__df_e job U__gr_fc__df_e");
    check_names("a_b.c=1 a_b_c=2", "U__a__b_2e_c a_b_c");
}

int test_label_names(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_that_lose_no_label_stay_as_upstream_sends_them),
        cmocka_unit_test(names_that_would_merge_are_escaped),
    };
    return run_group("label_names", tests);
}
