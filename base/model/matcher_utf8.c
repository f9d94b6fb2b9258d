// SPDX-License-Identifier: Apache-2.0
// The UTF-8 matcher grammar. It is a list in optional braces, which may end with a comma.
#include "base/model/matcher_lex.h"
#include "base/model/matcher_parse.h"
#include "base/text/unicode.h"

struct parser {
    struct matcher_lexer lexer;
    struct matcher_list list;
    struct arena *mem;
    struct err *err;
};

#define KIND(name) (1u << MATCHER_TOKEN_##name)
#define KIND_TEXT  (KIND(QUOTED) | KIND(UNQUOTED))
#define KIND_OVER  (KIND(CLOSE_BRACE) | KIND(END))
#define KIND_OP    (KIND(EQ) | KIND(NE) | KIND(RE) | KIND(NRE))

// Peeks at the next token, and fails unless its kind is in the bit set `kinds`.
static bool expect_peek(struct parser *p, unsigned kinds, struct matcher_token *ret)
{
    if (!matcher_lexer_peek(&p->lexer, ret, p->err))
        return false;
    if (kinds & (1u << ret->kind))
        return true;
    if (ret->kind == MATCHER_TOKEN_END)
        return err_set(p->err, ERR_SYNTAX, "end of input");
    return err_set(p->err, ERR_SYNTAX, "%zu:%zu: unexpected %.*s", ret->column_from, ret->column_to,
                   STR(ret->text));
}

static bool expect(struct parser *p, unsigned kinds, struct matcher_token *ret)
{
    return expect_peek(p, kinds, ret) && matcher_lexer_next(&p->lexer, ret, p->err);
}

// Appends ": expected <what>" to the current error, and returns false.
static bool expected(struct parser *p, const char *what)
{
    str cause = arena_str(p->mem, err_str(p->err));
    return err_set(p->err, ERR_SYNTAX, "%.*s: expected %s", STR(cause), what);
}

static bool token_text(struct parser *p, const struct matcher_token *t, str *ret)
{
    *ret = t->text;
    if (t->kind == MATCHER_TOKEN_UNQUOTED)
        return true;
    defer(buf_done) struct buf text = {0};
    if (!unquote_go(t->text, &text) || !utf8_is_valid(buf_str(&text)))
        return err_set(p->err, ERR_SYNTAX, "%zu:%zu: %.*s: invalid input", t->column_from,
                       t->column_to, STR(t->text));
    *ret = arena_str(p->mem, buf_str(&text));
    return true;
}

static enum matcher_op op_from(enum matcher_token_kind kind)
{
    return (enum matcher_op)(kind - MATCHER_TOKEN_EQ + MATCH_EQ);
}

static_assert(MATCHER_TOKEN_NRE - MATCHER_TOKEN_EQ == MATCH_NRE - MATCH_EQ, "in one order");

static bool parse_matcher(struct parser *p)
{
    struct matcher_token t;
    str name, value;
    if (!expect(p, KIND_TEXT, &t))
        return expected(p, "label name");
    if (!token_text(p, &t, &name))
        return false;
    if (!expect(p, KIND_OP, &t))
        return expected(p, "an operator such as '=', '!=', '=~' or '!~'");
    enum matcher_op op = op_from(t.kind);
    if (!expect(p, KIND_TEXT, &t))
        return expected(p, "label value");
    if (!token_text(p, &t, &value))
        return false;
    return matcher_list_add(&p->list, op, name, value, p->mem, p->err) ||
           err_wrap(p->err, "failed to create matcher");
}

// Parses the matchers up to a close brace or the end of the input.
static bool parse_items(struct parser *p)
{
    struct matcher_token t;
    if (!matcher_lexer_peek(&p->lexer, &t, p->err))
        return false;
    while (t.kind != MATCHER_TOKEN_CLOSE_BRACE && t.kind != MATCHER_TOKEN_END) {
        if (!parse_matcher(p))
            return false;
        if (!expect_peek(p, KIND(COMMA) | KIND_OVER, &t))
            return expected(p, "a comma or close brace");
        if (t.kind != MATCHER_TOKEN_COMMA)
            break;
        if (!expect(p, KIND(COMMA), &t) || !expect_peek(p, KIND_TEXT | KIND_OVER, &t))
            return expected(p, "a matcher or close brace after comma");
    }
    return true;
}

static bool parse_all(struct parser *p)
{
    struct matcher_token t;
    bool has_open_brace = expect(p, KIND(OPEN_BRACE), &t);
    if (!parse_items(p))
        return false;
    bool has_close_brace = expect(p, KIND(CLOSE_BRACE), &t);
    if (has_open_brace && !has_close_brace) {
        expected(p, "close brace");
        return err_wrap(p->err, "0:%zu", p->lexer.column);
    }
    if (!has_open_brace && has_close_brace)
        return err_set(p->err, ERR_SYNTAX, "0:%zu: }: expected opening brace", p->lexer.column);
    if (!matcher_lexer_next(&p->lexer, &t, p->err))
        return expected(p, "end of input");
    if (t.kind != MATCHER_TOKEN_END)
        return err_set(p->err, ERR_SYNTAX, "%zu:%zu: %.*s: expected end of input", t.column_from,
                       t.column_to, STR(t.text));
    return true;
}

bool matchers_parse_utf8(str input, struct arena *mem, struct matchers *ret, struct err *err)
{
    struct err ignored = ERR_INIT;
    struct parser p = {.mem = mem, .err = err ? err : &ignored};
    p.lexer.input = input;
    if (!parse_all(&p)) {
        matchers_done(&p.list.all);
        return false;
    }
    err_clear(p.err); // discard the error from peeking at the end of the input
    *ret = p.list.all;
    return true;
}

bool matcher_parse_utf8(str input, struct arena *mem, struct matcher *ret, struct err *err)
{
    struct matchers all;
    if (!matchers_parse_utf8(input, mem, &all, err))
        return false;
    if (all.count == 1) {
        *ret = all.items[0];
        return true;
    }
    size_t count = all.count;
    matchers_done(&all);
    if (count == 0)
        return err_set(err, ERR_SYNTAX, "no matchers");
    return err_set(err, ERR_SYNTAX, "expected 1 matcher, found %zu", count);
}
