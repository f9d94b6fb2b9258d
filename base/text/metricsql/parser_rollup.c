// SPDX-License-Identifier: Apache-2.0
// The parser for durations, windows, offset and @.
#include <math.h>

#include "base/text/metricsql/duration_expr.h"
#include "base/text/metricsql/number.h"
#include "base/text/metricsql/parser.h"
#include "base/text/metricsql/words.h"

// ---- durations ---------------------------------------------------------------------------------

struct mql_expr *mql_duration_node(struct arena *mem, str text, struct err *err)
{
    if (!mql_duration_check(text, err))
        return NULL;
    struct mql_expr *e = mql_node(mem, MQL_DURATION);
    e->duration.text = text;
    return e;
}

// Parses a template name used as a duration. "w:1m" is one token, so the name ends at the colon.
static struct mql_expr *parse_duration_name(struct mql_parser *p)
{
    str text = p->token.text;
    size_t colon = str_find(text, ':');
    if (colon != STR_NONE) {
        p->lexer.at = (size_t)(text.p - p->lexer.input.p) + colon;
        p->pending_count = 0;
        text = p->token.text = str_slice(text, 0, colon);
    }
    struct mql_expr *e = mql_node(p->mem, MQL_DURATION);
    e->duration.text = text;
    e->duration.source_is_a_name = true;
    return mql_next(p) ? e : NULL;
}

struct mql_expr *mql_parse_duration(struct mql_parser *p)
{
    str text = p->token.text;
    switch (p->token.kind) {
    case MQL_TOKEN_IDENT:
        return parse_duration_name(p);
    case MQL_TOKEN_DURATION:
        if (!mql_next(p))
            return NULL;
        break;
    case MQL_TOKEN_NUMBER:
        if (!mql_parse_number(p)) {
            err_wrap(p->err, "duration: parse error");
            return NULL;
        }
        break;
    case MQL_TOKEN_END:
    case MQL_TOKEN_STRING:
    case MQL_TOKEN_SIGN:
        return mql_unexpected_null(p, "duration", "valid duration");
    }
    if (str_eq(text, S("$__interval")))
        text = S("1i");
    return mql_duration_node(p->mem, text, p->err);
}

static struct mql_expr *parse_signed_duration(struct mql_parser *p)
{
    uint32_t begin = p->token.begin;
    bool is_negative = mql_is_sign(p, '-');
    if (is_negative && !mql_next(p))
        return NULL;
    struct mql_expr *e = mql_parse_duration(p);
    if (e && is_negative)
        e->duration.text = arena_printf(p->mem, "-%.*s", STR(e->duration.text));
    return mql_read_from(p, begin, e);
}

// Parses PromQL's duration arithmetic if it starts at byte `begin` of the text. Otherwise leaves
// *ret and the token unchanged.
static bool parse_computed(struct mql_parser *p, uint32_t begin, enum mql_duration_place place,
                           struct mql_expr **ret)
{
    struct mql_duration_expr d;
    str text = str_skip(p->lexer.input, begin);
    if (p->token.kind == MQL_TOKEN_END || !mql_duration_expr_scan(text, place, &d))
        return true;
    str shown = mql_quote(p->mem, str_trim(str_slice(text, 0, d.bytes)));
    if (!(fabs(d.seconds) * 1e9 < 0x1p63))
        return err_set(p->err, ERR_SYNTAX, "duration %.*s is out of range or divides by zero",
                       STR(shown));
    long long ms = llround(d.seconds * 1000);
    if (place == MQL_DURATION_IN_BRACKETS && (ms < 0 || (ms == 0 && !d.depends_on_query)))
        return err_set(p->err, ERR_SYNTAX, "duration %.*s must be greater than 0", STR(shown));
    p->lexer.at = begin + d.bytes;
    p->pending_count = 0;
    if (!mql_next(p))
        return false;
    str value =
        ms % 1000 ? arena_printf(p->mem, "%lldms", ms) : arena_printf(p->mem, "%llds", ms / 1000);
    *ret = mql_read_from(p, begin, mql_duration_node(p->mem, value, p->err));
    if (*ret)
        (*ret)->duration.is_computed = true;
    return *ret != NULL;
}

// ---- rollups -----------------------------------------------------------------------------------

static bool starts_step(const struct mql_parser *p)
{
    return p->token.text.n > 0 && p->token.text.p[0] == ':';
}

// Parses ":" and an optional step. ":1m" is one token, because a name may begin with a colon.
static bool parse_step(struct mql_parser *p, struct mql_rollup *r)
{
    uint32_t begin = p->token.begin + 1;
    if (!parse_computed(p, begin, MQL_DURATION_IN_BRACKETS, &r->step))
        return false;
    if (r->step)
        return true;
    p->token = mql_token_of(str_skip(p->token.text, 1));
    if (p->token.kind == MQL_TOKEN_END) {
        if (!mql_next(p))
            return false;
        begin = p->token.begin;
        r->inherits_step = mql_is_sign(p, ']');
    }
    if (mql_is_sign(p, ']'))
        return true;
    r->step = mql_read_from(p, begin, mql_parse_duration(p));
    return r->step != NULL;
}

static bool parse_window(struct mql_parser *p, struct mql_rollup *r)
{
    if (!mql_next(p))
        return false;
    if (str_eq(p->token.text, S("$__interval"))) {
        if (!mql_next(p)) // [$__interval] is treated as no window, so the evaluator chooses one
            return false;
    } else if (!starts_step(p)) {
        uint32_t begin = p->token.begin;
        if (!parse_computed(p, begin, MQL_DURATION_IN_BRACKETS, &r->window))
            return false;
        if (!r->window)
            r->window = mql_read_from(p, begin, mql_parse_duration(p));
        if (!r->window)
            return false;
    }
    if (starts_step(p) && !parse_step(p, r))
        return false;
    if (!mql_is_sign(p, ']'))
        return mql_unexpected(p, "windowAndStep", "\"]\"");
    return mql_next(p);
}

static bool parse_at(struct mql_parser *p, struct mql_rollup *r)
{
    if (r->at)
        return err_set(p->err, ERR_SYNTAX, "duplicate `@` token");
    if (!mql_next(p))
        return false;
    r->at = mql_parse_operand(p);
    return r->at || err_wrap(p->err, "cannot parse `@` expresion"); // as upstream spells it
}

static bool parse_offset(struct mql_parser *p, struct mql_rollup *r)
{
    if (!mql_next(p) || !parse_computed(p, p->token.begin, MQL_DURATION_AFTER_OFFSET, &r->offset))
        return false;
    if (!r->offset)
        r->offset = parse_signed_duration(p);
    return r->offset != NULL;
}

// Parses an optional "anchored" or "smoothed", if the operand is a selector that has none yet.
static bool parse_edges(struct mql_parser *p, struct mql_rollup *r)
{
    if (r->edges != MQL_EDGES_PLAIN || r->expr->kind != MQL_SELECTOR)
        return true;
    r->edges = mql_edges_find(p->token.text);
    return r->edges == MQL_EDGES_PLAIN || mql_next(p);
}

bool mql_rollup_starts(const struct mql_parser *p)
{
    return mql_is_sign(p, '[') || mql_is_sign(p, '@') || mql_is_word(p, S("offset")) ||
           mql_edges_find(p->token.text) != MQL_EDGES_PLAIN;
}

bool mql_subquery_starts(const struct mql_parser *p)
{
    str inside, after;
    return mql_is_sign(p, '[') &&
           str_cut(str_skip(p->lexer.input, p->token.begin), ']', &inside, &after) &&
           str_find(inside, ':') != STR_NONE;
}

struct mql_expr *mql_parse_rollup(struct mql_parser *p, struct mql_expr *operand)
{
    struct mql_expr *e = mql_node(p->mem, MQL_ROLLUP);
    struct mql_rollup *r = &e->rollup;
    r->expr = operand;
    if (mql_is_sign(p, '[') && !parse_window(p, r))
        return NULL;
    if (!parse_edges(p, r) || (mql_is_sign(p, '@') && !parse_at(p, r)) || !parse_edges(p, r))
        return NULL;
    if (mql_is_word(p, S("offset")) && !parse_offset(p, r))
        return NULL;
    if (!parse_edges(p, r) || (mql_is_sign(p, '@') && !parse_at(p, r)) || !parse_edges(p, r))
        return NULL;
    return mql_finish(p, e);
}
