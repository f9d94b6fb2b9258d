// SPDX-License-Identifier: Apache-2.0
#include "base/model/label_list.h"

#include "base/model/graphite.h"
#include "base/model/target_url.h"
#include "tests/support/check.h"
#include "tests/unit/base/model/metric_text.h"

static void check_list(const struct label_list *l, const char *want)
{
    struct buf got = {0};
    buf_put_label_list(&got, l);
    check_str(buf_str(&got), str_c(want));
    buf_done(&got);
}

static void the_first_label_of_a_name_counts(void **state)
{
    (void)state;
    struct arena mem = {0};
    struct label_list l = {.mem = &mem};
    for (size_t i = 0; i < 40; i++)
        label_list_add(&l, arena_printf(&mem, "l%02zu", 39 - i), S("x"));
    label_list_add(&l, S("l05"), S("y"));
    check_str(label_list_get(&l, S("l05")), S("x"));
    label_list_set(&l, S("l05"), S("z"));
    check_str(label_list_get(&l, S("l05")), S("z"));
    label_list_set_given(&l, S("l05"), S(""));
    label_list_set_given(&l, S(""), S("x"));
    assert_int_equal(l.count, 41);
    label_list_sort(&l);
    check_str(l.items[0].name, S("l00"));
    check_str(l.items[5].value, S("z"));
    check_str(l.items[6].value, S("y"));
    arena_done(&mem);
}

static void names_can_be_removed(void **state)
{
    (void)state;
    struct arena mem = {0};
    struct label_list l = {.mem = &mem}, copy = {.mem = &mem};
    assert_true(label_list_parse_metric(S("m{__meta_a=\"1\",__b=\"2\",c=\"\"}"), &l, NULL));
    label_list_remove_meta(&l);
    check_list(&l, "{__name__=\"m\",__b=\"2\",c=\"\"}");
    label_list_copy(&copy, &l);
    label_list_remove_empty(&copy);
    check_list(&copy, "{__name__=\"m\",__b=\"2\"}");
    arena_done(&mem);
}

static void names_are_made_valid(void **state)
{
    (void)state;
    struct arena mem = {0};
    check_str(metric_name_sanitized(S("a:b"), &mem), S("a:b"));
    check_str(metric_name_sanitized(S("größe.x\xff"), &mem), S("gr__e_x_"));
    check_str(label_name_sanitized(S("a:b"), &mem), S("a_b"));
    arena_done(&mem);
}

static void graphite_templates_take_names_apart(void **state)
{
    (void)state;
    struct graphite_matches m;
    struct buf out = {0};
    assert_true(graphite_match(S("a.*.b*"), S("a.x.by"), &m));
    graphite_expand(S("${1}/$2/$3/${x}/$/${"), &m, &out);
    check_str(buf_str(&out), S("x/y/$3/${x}/$/${"));
    assert_false(graphite_match(S("a.*"), S("a.b.c"), &m));
    assert_false(graphite_match(S("*b*c"), S("ab.c"), &m));
    assert_true(graphite_match(S(""), S(""), &m));
    struct buf stars = {0};
    for (size_t i = 0; i < GRAPHITE_MATCHES_MAX; i++)
        buf_put(&stars, S("*-"));
    struct buf dashes = {0};
    buf_put_fill(&dashes, '-', GRAPHITE_MATCHES_MAX);
    assert_false(graphite_match(buf_str(&stars), buf_str(&dashes), &m)); // one too many
    stars.n -= 2;
    dashes.n -= 1;
    assert_true(graphite_match(buf_str(&stars), buf_str(&dashes), &m));
    buf_done(&out);
    buf_done(&stars);
    buf_done(&dashes);
}

static void targets_have_urls(void **state)
{
    (void)state;
    struct arena mem = {0};
    check_str(target_with_port(S("h"), true, &mem), S("h:443"));
    str host = S("h:1"), scheme = S("http"), path = S("/x");
    target_take_apart(&host, &scheme, &path);
    check_str(host, S("h:1"));
    check_str(path, S("/x"));
    arena_done(&mem);
}

int test_label_list(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_label_of_a_name_counts),
        cmocka_unit_test(names_can_be_removed),
        cmocka_unit_test(names_are_made_valid),
        cmocka_unit_test(graphite_templates_take_names_apart),
        cmocka_unit_test(targets_have_urls),
    };
    return run_group("label_list", tests);
}
