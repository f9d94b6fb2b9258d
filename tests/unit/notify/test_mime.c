// SPDX-License-Identifier: Apache-2.0
// Texts made fit for mail.
#include "notify/integrations/email/mime.h"

#include "base/text/encode.h"
#include "tests/support/check.h"
#include "tests/support/encoded_word.h"
#include "tests/support/fake_env.h"

static void headers_of_plain_ascii_stay(void **state)
{
    (void)state;
    static const struct {
        const char *value, *want;
    } CASES[] = {
        {"", ""},
        {"plain =?_ text\ttab", "plain =?_ text\ttab"},
        {"a\nb", "=?utf-8?q?a=0Ab?="},
        {"x\r\nBcc: y@z", "=?utf-8?q?x=0D=0ABcc:_y@z?="},
        {"Gr\xc3\xbc\xc3\x9f"
         "e",
         "=?utf-8?q?Gr=C3=BC=C3=9Fe?="},
        {"\xff_ =?", "=?utf-8?q?=FF=5F_=3D=3F?="},
        {"\x7f", "=?utf-8?q?=7F?="},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        defer(buf_done) struct buf out = {0};
        buf_put_q_encoded(&out, str_c(CASES[i].value));
        check_str(buf_str(&out), str_c(CASES[i].want));
    }
}

static void words_have_at_most_75_characters_and_whole_runes(void **state)
{
    (void)state;
    for (size_t plain = 0; plain < 70; plain++) {
        defer(buf_done) struct buf value = {0}, out = {0};
        buf_put_fill(&value, 'x', plain);
        for (int i = 0; i < 30; i++)
            buf_put(&value, S("\xe6\x9d\xb1"));
        buf_put_q_encoded(&out, buf_str(&value));
        str word, rest = buf_str(&out);
        bool has_more = true;
        defer(buf_done) struct buf decoded = {0};
        while (has_more) {
            size_t start = decoded.n;
            has_more = str_cut(rest, ' ', &word, &rest);
            assert_true(encoded_word_decode(word, &decoded));
            assert_true(decoded.n > start &&
                        (decoded.p[start] == 'x' || decoded.p[start] == '\xe6'));
        }
        check_str(buf_str(&decoded), buf_str(&value));
    }
}

static void long_headers_are_folded(void **state)
{
    (void)state;
    defer(buf_done) struct buf header = {0}, out = {0}, unfolded = {0};
    buf_put(&header, S("To: a"));
    for (int i = 0; i < 500; i++)
        buf_printf(&header, ",  %d@example.com", i);
    buf_put_folded(&out, buf_str(&header));
    str line, rest = buf_str(&out);
    for (bool has_more = true; has_more;) {
        has_more = str_cut(rest, '\n', &line, &rest);
        assert_true(line.n <= 999 && (line.p[0] == 'T' || line.p[0] == ' '));
        buf_put(&unfolded, str_trim_right(line, '\r'));
    }
    check_str(buf_str(&unfolded), buf_str(&header));
    buf_clear(&out);
    buf_put_folded(&out, S("Subject: short  one "));
    check_str(buf_str(&out), S("Subject: short  one "));
}

#define X10 "xxxxxxxxxx"
#define X70 X10 X10 X10 X10 X10 X10 X10

static void bodies_are_quoted(void **state)
{
    (void)state;
    static const struct {
        const char *text, *want;
    } CASES[] = {
        {"", ""},
        {"a=b", "a=3Db"},
        {"\xc3\xbcn", "=C3=BCn"},
        {"a \nb\t\r\nc ", "a=20\r\nb=09\r\nc=20"},
        {"a  \n", "a =20\r\n"},
        {"a b", "a b"},
        {"\n\r\n\r", "\r\n\r\n\r\n"},
        {"\x01\x7f", "=01=7F"},
        {X70 "12345", X70 "12345"},
        {X70 "123456", X70 "12345=\r\n6"},
        {X70 "12=", X70 "12=3D"},
        {X70 "123=", X70 "123=\r\n=3D"},
        {X70 "123=" X70 "123", X70 "123=\r\n=3D" X70 "12=\r\n3"},
        {X70 "12345" X70 "123456", X70 "12345=\r\n" X70 "12345=\r\n6"},
        {X70 "12 \n", X70 "12=20\r\n"},
        {X70 "123 \n", X70 "123=\r\n=20\r\n"},
        {X70 "12345 \n", X70 "12345=\r\n=20\r\n"},
        {X70 "1234 y", X70 "1234 =\r\ny"},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        defer(buf_done) struct buf out = {0};
        buf_put_quoted_printable(&out, str_c(CASES[i].text));
        check_str(buf_str(&out), str_c(CASES[i].want));
    }
}

static void parts_stand_between_boundaries(void **state)
{
    (void)state;
    struct fake_env fake;
    fake_env_init(&fake);
    defer(buf_done) struct buf out = {0}, want = {0}, none = {0}, random = {0};
    struct mime_parts p = mime_parts_begin(&fake.env, &out);
    str boundary = str_from(p.boundary, sizeof(p.boundary));
    assert_true(base16_decode(boundary, &random));
    mime_put_text_part(&p, S("text/plain; charset=UTF-8"), S("one"));
    mime_put_text_part(&p, S("text/html; charset=UTF-8"), S("two"));
    mime_parts_end(&p);
    buf_printf(&want,
               "--%.*s\r\nContent-Transfer-Encoding: quoted-printable\r\nContent-Type: text/plain; "
               "charset=UTF-8\r\n\r\none\r\n--%.*s\r\nContent-Transfer-Encoding: quoted-printable"
               "\r\nContent-Type: text/html; charset=UTF-8\r\n\r\ntwo\r\n--%.*s--\r\n",
               STR(boundary), STR(boundary), STR(boundary));
    check_str(buf_str(&out), buf_str(&want));

    struct mime_parts other = mime_parts_begin(&fake.env, &none);
    assert_memory_not_equal(other.boundary, p.boundary, sizeof(p.boundary));
    mime_parts_end(&other);
    assert_true(str_starts(buf_str(&none), S("\r\n--")));
    fake_env_done(&fake);
}

int test_mime(void);
int test_mime(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(headers_of_plain_ascii_stay),
        cmocka_unit_test(words_have_at_most_75_characters_and_whole_runes),
        cmocka_unit_test(long_headers_are_folded),
        cmocka_unit_test(bodies_are_quoted),
        cmocka_unit_test(parts_stand_between_boundaries),
    };
    return run_group("mime", tests);
}
