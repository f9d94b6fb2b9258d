// SPDX-License-Identifier: Apache-2.0
#include "base/text/web/secrets.h"
#include "base/text/web/shown_url.h"
#include "base/text/web/url.h"
#include "tests/support/check.h"

static void a_secret_is_masked_in_every_encoding(UNUSED void **state)
{
    static const struct {
        const char *secret, *text, *masked;
    } CASES[] = {
        {"p@ss/w rd", "bad p@ss/w rd!", "bad <secret>!"},
        {"p@ss/w rd", "a=p%40ss%2fw+rd&b=p%2540ss%252Fw%2520rd", "a=<secret>&b=<secret>"},
        {"p@ss/w rd", "\"p\\u0040ss\\\\\\/w rd\"", "\"<secret>\""},
        {"p<ss&w'rd", "<b>p&lt;ss&amp;w&#39;rd</b>", "<b><secret></b>"},
        {"100%41/word", "100%41\\/word", "<secret>"},
        {"a\\\\\\\\b&word", "a\\\\\\\\b&amp;amp;word", "<secret>"},
        {"a\\\"b%2541c", "a\\&#34;b%2541c", "<secret>"},
        {"two\tlines\r\n!", "\"two\\tlines\\r\\n!\"", "\"<secret>\""},
        {"hunter2x", "1 dTpodW50ZXIyeA== 2 dXM6aHVudGVyMng= 3 dXNlOmh1bnRlcjJ4",
         "1 <secret> 2 <secret> 3 <secret>"},
        {"0123456789abcdefghij", "cut: 0123456789abcdefg...", "cut: <secret>..."},
        {"0123456789abcdefghij", "guess: 0123456789abcdefX.", "guess: <secret>."},
        {"test", "the latest tests: test", "the latest tests: <secret>"},
        {"ok", "not ok", "not ok"},
        {"https://h.example/services/T0AB12CD/x?sig=Ab12Cd34&v=2", "h.example: services T0AB12CD",
         "h.example: services <secret>"},
        {"https://h.example/topic?sig=Ab12Cd34&v=2", "POST /topic: 2 Ab12Cd34",
         "POST <secret>: 2 <secret>"},
        {"http://chat-bridge:2000/chat-bridge", "lookup chat-bridge: no", "lookup chat-bridge: no"},
        {"", "Bearer eyJ0.eyJ1.c2ln. Basic authentication",
         "Bearer <secret>. Basic authentication"},
        {"word", "%4 \\u00 &#; &#x110000; \\", "%4 \\u00 &#; &#x110000; \\"},
    };
    defer(arena_done) struct arena mem = {0};
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct secrets s = {.items.mem = &mem};
        secrets_add(&s, str_c(CASES[i].secret));
        check_str(secrets_mask(&s, str_c(CASES[i].text)), str_c(CASES[i].masked));
    }
}

static void only_the_credentials_of_a_request_are_masked(UNUSED void **state)
{
    defer(arena_done) struct arena mem = {0};
    struct secrets s = {.items.mem = &mem};
    secrets_add_credentials(&s, S("http://admin:first@h/api/v1/query?authKey=second&q=up123456"));
    secrets_add_header(&s, S("Authorization"), S("Basic dTp0aGlyZA=="));
    secrets_add_header(&s, S("Content-Type"), S("application/json"));
    secrets_add_header(&s, S("AccountID"), S("1234"));
    secrets_add_form(&s, S("client_secret=fourth&scope=alerts"));
    check_str(secrets_mask(&s, S("first second third fourth")),
              S("<secret> <secret> <secret> <secret>"));
    str plain = S("admin /api/v1/query up123456 application/json 1234 alerts");
    assert_ptr_equal(secrets_mask(&s, plain).p, plain.p);
}

static void a_malformed_url_does_not_show_its_password(UNUSED void **state)
{
    static const char *const URLS[] = {"http://u:se/cret@h/p", "http://u:se#cret@h/p",
                                       "http://u:se%cret@h/p", "http://u:se cret@h/p"};
    defer(arena_done) struct arena mem = {0};
    for (size_t i = 0; i < ARRAY_LEN(URLS); i++) {
        struct err err = ERR_INIT;
        struct buf shown = {.mem = &mem};
        assert_false(url_parse(str_c(URLS[i]), &mem, &(struct url){0}, &err));
        check_err(&err, "parse \"http://u:xxxxx@h/p\": net/url: invalid userinfo");
        buf_put_shown_url(&shown, str_c(URLS[i]));
        check_str(buf_str(&shown), S("http://xxxxx@h/p"));
    }
}

int test_secrets(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_secret_is_masked_in_every_encoding),
        cmocka_unit_test(only_the_credentials_of_a_request_are_masked),
        cmocka_unit_test(a_malformed_url_does_not_show_its_password),
    };
    return run_group("base/text/secrets", tests);
}
