// SPDX-License-Identifier: Apache-2.0
#include "base/text/web/shown_url.h"

#include "tests/support/check.h"

static void secrets_are_hidden_and_nothing_else_changes(void **state)
{
    (void)state;
    static const struct {
        const char *url, *shown;
    } CASES[] = {
        {"http://h:1/a b?x=%zz&y", "http://h:1/a b?x=%zz&y"},
        {"http://u:p@h/", "http://u:xxxxx@h/"},
        {"http://h/ds?authKey=K&time=1", "http://h/ds?authKey=secret&time=1"},
        {"http://h/?a=1&access%5Ftoken=T&b=%20", "http://h/?a=1&access%5Ftoken=secret&b=%20"},
        {"http://u:p@h/?API_KEY=k#f", "http://u:xxxxx@h/?API_KEY=secret#f"},
        {"http://h/?token=&query=pass", "http://h/?token=&query=pass"},
        {"no url\n", "no url\n"},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        defer(buf_done) struct buf shown = {0};
        buf_put_shown_url(&shown, str_c(CASES[i].url));
        check_str(buf_str(&shown), str_c(CASES[i].shown));
    }
}

int test_shown_url(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(secrets_are_hidden_and_nothing_else_changes)};
    return run_group("shown_url", tests);
}
