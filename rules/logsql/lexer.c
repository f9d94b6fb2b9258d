// SPDX-License-Identifier: Apache-2.0
// Splits a query into words, strings and signs. An unquoted name or value such as api-1.example.com
// is several tokens, which the parser joins, because the signs that it may contain vary.
#include "base/text/unicode.h"
#include "rules/logsql/parser.h"

static bool is_sign(const struct logsql_token *t, const char *set)
{
    return t->kind == LOGSQL_SIGN && t->text.n == 1 && char_is_one_of(t->text.p[0], set);
}

// ---- splitting ---------------------------------------------------------------------------------

static bool is_word_rune(uint32_t rune)
{
    return rune == '_' || rune_is_letter(rune) || rune_is_digit(rune);
}

static size_t run_bytes(str s, rune_test_fn *belongs)
{
    size_t n = 0, width;
    while (n < s.n && belongs(utf8_decode(str_skip(s, n), &width)))
        n += width;
    return n;
}

static str skip_blank(str s) // also comments
{
    s = str_skip(s, run_bytes(s, rune_is_space));
    while (s.n && s.p[0] == '#') {
        s = str_skip(s, str_find(s, '\n'));
        s = str_skip(s, run_bytes(s, rune_is_space));
    }
    return s;
}

static size_t string_bytes(str s) // 0 if the closing quote is missing
{
    for (size_t i = 1; i < s.n; i++) {
        if (s.p[i] == s.p[0])
            return i + 1;
        i += s.p[i] == '\\' && s.p[0] != '`';
    }
    return 0;
}

static struct logsql_token first_token(str s)
{
    enum logsql_token_kind kind = LOGSQL_SIGN;
    size_t n = run_bytes(s, is_word_rune);
    if (n > 0) {
        kind = LOGSQL_WORD;
    } else if (char_is_one_of(s.p[0], "\"'`")) {
        kind = LOGSQL_STRING;
        n = string_bytes(s);
    } else if (str_starts(s, S("=~")) || str_starts(s, S("!~")) || str_starts(s, S("!="))) {
        n = 2;
    } else {
        utf8_decode(s, &n);
    }
    return (struct logsql_token){.text = str_slice(s, 0, n), .kind = kind, .length = 1};
}

// Any closing bracket matches any opening one, because ranges are written as [a, b).
static bool pair_brackets(struct logsql_parser *p, struct logsql_token *tokens)
{
    VEC(uint32_t) open = {0};
    for (uint32_t i = 0; tokens[i].kind != LOGSQL_END; i++) {
        if (is_sign(&tokens[i], "([{"))
            vec_push_in(&open, p->mem, i);
        if (!is_sign(&tokens[i], ")]}"))
            continue;
        if (open.count == 0)
            return logsql_reject(p, tokens[i].text, "missing opening bracket");
        uint32_t first = open.items[--open.count];
        tokens[first].length = i + 1 - first;
    }
    return open.count == 0 ||
           logsql_reject(p, tokens[open.items[open.count - 1]].text, "missing closing bracket");
}

bool logsql_tokenize(struct logsql_parser *p)
{
    VEC(struct logsql_token) tokens = {0};
    const char *last_end = NULL;
    str rest = skip_blank(p->text);
    while (rest.n) {
        struct logsql_token t = first_token(rest);
        if (t.text.n == 0)
            return logsql_reject(p, rest, "missing closing quote");
        t.is_spaced = rest.p != last_end;
        vec_push_in(&tokens, p->mem, t);
        last_end = rest.p + t.text.n;
        rest = skip_blank(str_skip(rest, t.text.n));
    }
    vec_push_in(&tokens, p->mem,
                (struct logsql_token){{last_end ? last_end : p->text.p, 0}, LOGSQL_END, true, 1});
    p->t = tokens.items;
    return pair_brackets(p, tokens.items);
}

// ---- single tokens -----------------------------------------------------------------------------

bool logsql_is_among(const struct logsql_token *t, str words)
{
    while (words.n) {
        if (str_eq_nocase(t->text, str_take_until(&words, '|')))
            return true;
    }
    return false;
}

bool logsql_is(const struct logsql_token *t, const char *words)
{
    return logsql_is_among(t, str_c(words));
}

bool logsql_accept(struct logsql_parser *p, const char *words)
{
    bool matches = logsql_is(p->t, words);
    p->t += matches;
    return matches;
}

bool logsql_expect(struct logsql_parser *p, const char *words)
{
    return logsql_accept(p, words) || logsql_fail(p, words);
}

bool logsql_ends_pipe(const struct logsql_token *t)
{
    return t->kind == LOGSQL_END || is_sign(t, "|;)]}");
}

bool logsql_is_call(const struct logsql_token *t)
{
    return t->kind == LOGSQL_WORD && is_sign(t + 1, "(") && !t[1].is_spaced;
}

const struct logsql_token *logsql_skip_to(const struct logsql_token *t, const char *words)
{
    while (!logsql_ends_pipe(t) && !logsql_is(t, words))
        t += t->length;
    return t;
}

str logsql_text_between(const struct logsql_token *from, const struct logsql_token *to)
{
    return str_from(from->text.p,
                    to > from ? (size_t)(to[-1].text.p - from->text.p) + to[-1].text.n : 0);
}

// ---- names and values --------------------------------------------------------------------------

#define JOINING_SIGNS "+-/:.$" // all that the current grammar allows in an unquoted word

// Older versions allowed nearly every sign. Those that are likely mistakes are left out here, such
// as an operator after a field name, and typographic quotes.
static bool is_in_word(const struct logsql_token *t, enum logsql_context context, bool is_first)
{
    static const struct {
        const char *anywhere, *inside;
    } SIGNS[] = {
        [LOGSQL_IN_NAME] = {JOINING_SIGNS "@%?\\", ""},
        [LOGSQL_BEFORE_COLON] = {"+-/.$@%?\\", "!"},
        [LOGSQL_IN_VALUE] = {JOINING_SIGNS "@%?\\^", "!=&~"},
        [LOGSQL_IN_PATTERN] = {JOINING_SIGNS "@%?\\^", "!=&~<>*"},
        [LOGSQL_IN_MATH] = {":.$@", ""},
    };
    if (t->kind != LOGSQL_SIGN)
        return t->kind == LOGSQL_WORD;
    size_t width;
    uint32_t rune = utf8_decode(t->text, &width);
    if (rune >= 0x80)
        return rune < 0x2018 || rune > 0x201f;
    bool may_start_filter = is_first || is_sign(t - 1, ":-");
    return is_sign(t, SIGNS[context].anywhere) ||
           (!may_start_filter && is_sign(t, SIGNS[context].inside));
}

const struct logsql_token *logsql_word_end(const struct logsql_token *t,
                                           enum logsql_context context)
{
    if (t->kind == LOGSQL_STRING)
        return t + 1;
    const struct logsql_token *end = t;
    while ((end == t || !end->is_spaced) && is_in_word(end, context, end == t))
        end++;
    return end == t + 1 && t->kind == LOGSQL_SIGN ? t : end;
}

// Rewrites a string in single quotes to one in double quotes.
static str requote(str literal, struct arena *mem)
{
    struct buf out = {.mem = mem};
    buf_put_c(&out, '"');
    for (size_t i = 1; i + 1 < literal.n; i++) {
        bool is_escaped = literal.p[i] == '\\';
        i += is_escaped;
        char c = literal.p[i];
        if (c != '\'' && (is_escaped || c == '"' || c == '\n'))
            buf_put_c(&out, '\\');
        buf_put(&out, c == '\n' && !is_escaped ? S("n") : str_slice(literal, i, i + 1));
    }
    buf_put_c(&out, '"');
    return buf_str(&out);
}

static str unquote(struct logsql_parser *p, str literal)
{
    struct buf value = {.mem = p->mem};
    if (unquote_go(literal.p[0] == '\'' ? requote(literal, p->mem) : literal, &value))
        return buf_str(&value);
    logsql_report(p, DIAGNOSTIC_ERROR, literal,
                  "invalid escape or line break in a string; double each backslash, or quote "
                  "with backticks");
    return str_slice(literal, 1, literal.n - 1);
}

bool logsql_read_word(struct logsql_parser *p, enum logsql_context context, str *ret_value)
{
    const struct logsql_token *first = p->t;
    p->t = logsql_word_end(first, context);
    if (p->t == first)
        return logsql_fail(p, "<a word or a quoted string>");
    str text = logsql_text_between(first, p->t);
    for (const struct logsql_token *t = first; t < p->t; t++) {
        if (t->kind == LOGSQL_SIGN && !is_sign(t, JOINING_SIGNS))
            logsql_report_old(p, text, "put it in quotes");
    }
    *ret_value = first->kind == LOGSQL_STRING ? unquote(p, text) : text;
    return true;
}

bool logsql_accept_star(struct logsql_parser *p)
{
    return !p->t->is_spaced && logsql_accept(p, "*");
}
