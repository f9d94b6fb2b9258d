// SPDX-License-Identifier: Apache-2.0
#include "base/text/regex/regex_pieces.h"
#include "tests/support/check.h"

static str joined(struct regex_texts texts, struct arena *mem)
{
    struct buf all = {.mem = mem};
    buf_put_joined(&all, texts.items, texts.count, ",");
    return buf_str(&all);
}

static void patterns_give_prefixes_and_examples(UNUSED void **state)
{
    static const struct {
        const char *pattern, *prefixes, *examples;
    } ROWS[] = {
        {"NodeDown", "NodeDown", "NodeDown"},
        {"Kube(CPU|Pod)Down|Up", "KubeCPUDown,Up,KubePodDown", "KubeCPUDown,Up,KubePodDown"},
        {"(db|web)-.*", "db-,web-", "db-,web-,db-x,web-x,db-xx,web-xx"},
        {"disks?", "disk", "disk,disks"},
        {"café?", "caf", "caf,café"},
        {"db[12]|web.?", "db,web", "db1,web,webx,db2"},
        {"db[1-3]{2}\\.[a|]+", "db", "db11.a,db11.aa,db22.|,db33.a"},
        {"^(?P<team>a)\\Q.|\\E$", "", "a.|"},
        {"a(?i)b|c", "", "ab,c,C"},
        {"[^[:^digit:]2-9][]a]\\s", "", "0a ,1a "},
        {"a|", "", "a,"},
        {"a$b", "a", ""},
    };
    defer(arena_done) struct arena mem = {0};
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        str pattern = str_c(ROWS[i].pattern);
        struct regex *compiled = regex_new(pattern, REGEX_WHOLE, NULL);
        assert_non_null(compiled);
        check_str(joined(regex_prefixes(pattern, &mem), &mem), str_c(ROWS[i].prefixes));
        check_str(joined(regex_examples(pattern, compiled, &mem), &mem), str_c(ROWS[i].examples));
        regex_free(compiled);
    }
}

static void a_group_extends_a_prefix_only_if_every_match_has_it(UNUSED void **state)
{
    static const struct {
        const char *pattern, *prefixes;
    } ROWS[] = {
        {"a(?:b|c(d|e))f|g", "abf,g,acdf,acef"},
        {"a(b|c)?d", "a"},
        {"a(b|c)+d", "a"},
        {"a(b|c){0,2}d", "a"},
        {"a(b|)c*", "ab,a"},
        {"a(b?|.c)d", "a,a"},
        {"a(b(?i)|c)d", "a"},
        {"a(?i:b)", "a"},
        {"(a|.*)b", ""},
    };
    defer(arena_done) struct arena mem = {0};
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++)
        check_str(joined(regex_prefixes(str_c(ROWS[i].pattern), &mem), &mem),
                  str_c(ROWS[i].prefixes));

    struct buf many = {.mem = &mem};
    for (size_t i = 0; i < 40; i++)
        buf_put(&many, S("(a|b)"));
    assert_int_equal(regex_prefixes(buf_str(&many), &mem).count, 33); // and not 2 to the 40th
}

int test_regex_pieces(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(patterns_give_prefixes_and_examples),
        cmocka_unit_test(a_group_extends_a_prefix_only_if_every_match_has_it),
    };
    return run_group("regex_pieces", tests);
}
