// SPDX-License-Identifier: Apache-2.0
// Addresses as people write them.
#include "notify/integrations/email/mail_address.h"

#include "tests/support/check.h"

static void put_list(struct buf *out, const struct mail_addresses *list)
{
    for (size_t i = 0; i < list->count; i++)
        buf_printf(out, "%s%.*s<%.*s>", i ? ", " : "", STR(list->items[i].name),
                   STR(list->items[i].address));
}

static void lists_are_read(void **state)
{
    (void)state;
    static const struct {
        const char *list, *want;
    } CASES[] = {
        {"a@b", "<a@b>"},
        {" a@b.example ,\tc.d@e ", "<a@b.example>, <c.d@e>"},
        {",, a@b ,, c@d, ,", "<a@b>, <c@d>"},
        {"<a@b>", "<a@b>"},
        {"Ann Other <a@b>", "Ann Other<a@b>"},
        {"\"Other, Ann\" <a@b>", "Other, Ann<a@b>"},
        {"\"a \\\" b\"@c", "<a \" b@c>"},
        {"J. R. <a@b>", "J. R.<a@b>"},
        {"a@b (Ann (the) Other)", "Ann (the) Other<a@b>"},
        {"=?koi8-r?q?a?= b <a@b>", "=?koi8-r?q?a?= b<a@b>"},
        {"=?nonsense <a@b>", "=?nonsense<a@b>"},
        {"Ann (comment) Other <a@b>", "Ann Other<a@b>"},
        {"team: a@b, Ann <c@d>;, e@f", "<a@b>, Ann<c@d>, <e@f>"},
        {"nobody:;", ""},
        {"a@b (x \\) y)", "x ) y<a@b>"},
        {"\"\uFFFD\" <\uFFFD@b>", "\uFFFD<\uFFFD@b>"},
        {"\xc3\xbc@\xc3\xa9.example", "<\xc3\xbc@\xc3\xa9.example>"},
        {"a@[IPv6:::1]", "<a@[IPv6:::1]>"},
        {"a@[127.0.0.1], b@[fd00::1]", "<a@[127.0.0.1]>, <b@[fd00::1]>"},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct arena mem = {0};
        struct mail_addresses list;
        struct err err = ERR_INIT;
        defer(buf_done) struct buf got = {0};
        mail_addresses_parse(str_c(CASES[i].list), &mem, &list, &err);
        check_err(&err, "");
        put_list(&got, &list);
        check_str(buf_str(&got), str_c(CASES[i].want));
        arena_done(&mem);
    }
}

static void check_mistake(str list, str why)
{
    defer(arena_done) struct arena mem = {0};
    struct mail_addresses parsed;
    struct err err = ERR_INIT;
    assert_false(mail_addresses_parse(list, &mem, &parsed, &err));
    assert_int_equal(err.code, ERR_SYNTAX);
    check_str(err_str(&err), why);
}

static void mistakes_are_shown(void **state)
{
    (void)state;
    static const char *const MISTAKES[] = {"xxx",
                                           "Ann Other",
                                           "a@b c@d",
                                           "Ann <a@b",
                                           "Ann <>",
                                           "<a>",
                                           "<a@>",
                                           "<a@",
                                           "<",
                                           "<.a@b>",
                                           "<a..b@c>",
                                           "<a.@b>",
                                           "<\"\"@b>",
                                           "a@[x]",
                                           "<a@[x]>",
                                           "<a@[x",
                                           "<a@[x y]>",
                                           "<a@[\xff]>",
                                           "a@b (x",
                                           "<a@b> (x",
                                           "\xff@b",
                                           "\"a\x01\" <a@b>",
                                           "\"a <a@b>",
                                           "<a@[[]>",
                                           "<a@[\\]>",
                                           "Ann (x <a@b>",
                                           "a@b (x\\",
                                           "team: <a@b> (x;",
                                           "team: a@b",
                                           "team: x: a@b;;",
                                           "team: a@b; c@d"};
    defer(arena_done) struct arena mem = {0};
    check_mistake(S(""), S("mail: no address"));
    check_mistake(S(" , ,"), S("mail: no address"));
    for (size_t i = 0; i < ARRAY_LEN(MISTAKES); i++) {
        struct err why = ERR_INIT; // err_set escapes a quoted argument
        err_set(&why, ERR_SYNTAX,
                "mail: expected user@domain or Name <user@domain>, with commas between "
                "addresses, at \"%.*s\"",
                (int)strlen(MISTAKES[i]), MISTAKES[i]);
        check_mistake(str_c(MISTAKES[i]), err_str(&why));
        check_mistake(arena_printf(&mem, "good@b, %s", MISTAKES[i]), err_str(&why));
    }
}

static void lists_have_a_limit(void **state)
{
    (void)state;
    struct arena mem = {0};
    struct mail_addresses list;
    struct err err = ERR_INIT;
    defer(buf_done) struct buf text = {0};
    for (int i = 0; i < MAIL_ADDRESSES_MAX; i++)
        buf_printf(&text, "a%d@b,", i);
    assert_true(mail_addresses_parse(buf_str(&text), &mem, &list, &err));
    assert_int_equal(list.count, MAIL_ADDRESSES_MAX);
    check_str(list.items[999].address, S("a999@b"));
    buf_put(&text, S("z@b"));
    assert_false(mail_addresses_parse(buf_str(&text), &mem, &list, &err));
    assert_int_equal(err.code, ERR_LIMIT);
    arena_done(&mem);
}

static void headers_encode_only_the_names(void **state)
{
    (void)state;
    static const struct {
        const char *list, *want;
    } CASES[] = {
        {"é <\"a\\\"\\\\\"@b>", "=?utf-8?q?=C3=A9?= <\"a\\\"\\\\\"@b>"},
        {"é <\"a.\"@b>", "=?utf-8?q?=C3=A9?= <\"a.\"@b>"},
        {"=?utf-8?q?Zo=C3=AB?= <a@b>, c@d (é), Ann <e@f>",
         "=?utf-8?q?Zo=C3=AB?= <a@b>, =?utf-8?q?=C3=A9?= <c@d>, \"Ann\" <e@f>"},
        {"é:;", "=?utf-8?q?=C3=A9?= :;"},
        {"é", "=?utf-8?q?=C3=A9?="},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        defer(arena_done) struct arena mem = {0};
        struct buf got = {.mem = &mem};
        buf_put_mail_addresses(&got, str_c(CASES[i].list), &mem);
        check_str(buf_str(&got), str_c(CASES[i].want));
    }
}

int test_mail_address(void);
int test_mail_address(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_are_read),
        cmocka_unit_test(mistakes_are_shown),
        cmocka_unit_test(lists_have_a_limit),
        cmocka_unit_test(headers_encode_only_the_names),
    };
    return run_group("mail_address", tests);
}
