// SPDX-License-Identifier: Apache-2.0
#include "base/text/metricsql/words.h"

// ---- operators ---------------------------------------------------------------------------------

struct op_info {
    str text;
    int rank;
};

#define OP(text, rank) {{"" text, sizeof(text) - 1}, rank}

static const struct op_info OPS[] = {
    [MQL_OP_NONE] = OP("", 0),         [MQL_OP_DEFAULT] = OP("default", -1),
    [MQL_OP_IF] = OP("if", 0),         [MQL_OP_IFNOT] = OP("ifnot", 0),
    [MQL_OP_OR] = OP("or", 1),         [MQL_OP_AND] = OP("and", 2),
    [MQL_OP_UNLESS] = OP("unless", 2), [MQL_OP_EQ] = OP("==", 3),
    [MQL_OP_NE] = OP("!=", 3),         [MQL_OP_LT] = OP("<", 3),
    [MQL_OP_LE] = OP("<=", 3),         [MQL_OP_GT] = OP(">", 3),
    [MQL_OP_GE] = OP(">=", 3),         [MQL_OP_ADD] = OP("+", 4),
    [MQL_OP_SUB] = OP("-", 4),         [MQL_OP_MUL] = OP("*", 5),
    [MQL_OP_DIV] = OP("/", 5),         [MQL_OP_MOD] = OP("%", 5),
    [MQL_OP_ATAN2] = OP("atan2", 5),   [MQL_OP_POW] = OP("^", 6),
    [MQL_OP_TRIM_UPPER] = OP("</", 3), [MQL_OP_TRIM_LOWER] = OP(">/", 3),
};

#define OP_BYTES_MAX 7

enum mql_op mql_op_find(str text)
{
    if (text.n == 0 || text.n > OP_BYTES_MAX)
        return MQL_OP_NONE;
    for (enum mql_op op = MQL_OP_DEFAULT; op < ARRAY_LEN(OPS); op++) {
        if (OPS[op].text.n == text.n && str_eq_nocase(OPS[op].text, text))
            return op;
    }
    return MQL_OP_NONE;
}

size_t mql_op_scan_sign(str s, enum mql_op *ret)
{
    for (size_t n = MIN(s.n, 2); n > 0; n--) {
        *ret = char_is_letter(s.p[0]) ? MQL_OP_NONE : mql_op_find(str_slice(s, 0, n));
        if (*ret != MQL_OP_NONE)
            return n;
    }
    return 0;
}

str mql_op_text(enum mql_op op)
{
    return OPS[op].text;
}

int mql_op_rank(enum mql_op op)
{
    return OPS[op].rank;
}

bool mql_op_is_right_associative(enum mql_op op)
{
    return op == MQL_OP_POW;
}

bool mql_op_is_word(enum mql_op op)
{
    return OPS[op].text.n > 0 && char_is_letter(OPS[op].text.p[0]);
}

bool mql_op_is_comparison(enum mql_op op)
{
    return op >= MQL_OP_EQ && op <= MQL_OP_GE;
}

bool mql_op_is_set(enum mql_op op)
{
    return op == MQL_OP_OR || op == MQL_OP_AND || op == MQL_OP_UNLESS;
}

bool mql_op_takes_fill(enum mql_op op)
{
    return op >= MQL_OP_EQ;
}

bool mql_op_is_trim(enum mql_op op)
{
    return op == MQL_OP_TRIM_UPPER || op == MQL_OP_TRIM_LOWER;
}

// ---- modifiers ---------------------------------------------------------------------------------

static const str MODIFIERS[] = {
    [MQL_MODIFIER_NONE] = S_INIT(""),
    [MQL_MODIFIER_BY] = S_INIT("by"),
    [MQL_MODIFIER_WITHOUT] = S_INIT("without"),
    [MQL_MODIFIER_ON] = S_INIT("on"),
    [MQL_MODIFIER_IGNORING] = S_INIT("ignoring"),
    [MQL_MODIFIER_GROUP_LEFT] = S_INIT("group_left"),
    [MQL_MODIFIER_GROUP_RIGHT] = S_INIT("group_right"),
};

static const str FILLS[] = {
    [MQL_FILL_NONE] = S_INIT(""),
    [MQL_FILL_BOTH] = S_INIT("fill"),
    [MQL_FILL_LEFT] = S_INIT("fill_left"),
    [MQL_FILL_RIGHT] = S_INIT("fill_right"),
};

static size_t find_word(const str *words, size_t count, str word) // 0 if not found
{
    for (size_t i = count - 1; i > 0; i--) {
        if (words[i].n == word.n && str_eq_nocase(words[i], word))
            return i;
    }
    return 0;
}

enum mql_modifier_kind mql_modifier_find(str word)
{
    return (enum mql_modifier_kind)find_word(MODIFIERS, ARRAY_LEN(MODIFIERS), word);
}

str mql_modifier_text(enum mql_modifier_kind kind)
{
    return MODIFIERS[kind];
}

bool mql_modifier_is_aggregate(enum mql_modifier_kind kind)
{
    return kind == MQL_MODIFIER_BY || kind == MQL_MODIFIER_WITHOUT;
}

bool mql_modifier_is_group(enum mql_modifier_kind kind)
{
    return kind == MQL_MODIFIER_ON || kind == MQL_MODIFIER_IGNORING;
}

bool mql_modifier_is_join(enum mql_modifier_kind kind)
{
    return kind == MQL_MODIFIER_GROUP_LEFT || kind == MQL_MODIFIER_GROUP_RIGHT;
}

enum mql_fill mql_fill_find(str word)
{
    return (enum mql_fill)find_word(FILLS, ARRAY_LEN(FILLS), word);
}

bool mql_word_is_reserved(str name)
{
    enum mql_modifier_kind kind = mql_modifier_find(name);
    return mql_modifier_is_group(kind) || mql_modifier_is_join(kind) ||
           mql_fill_find(name) != MQL_FILL_NONE || str_eq_nocase(name, S("bool")) ||
           str_eq_nocase(name, S("prefix"));
}

static const str EDGES[] = {[MQL_EDGES_PLAIN] = S_INIT(""),
                            [MQL_EDGES_ANCHORED] = S_INIT("anchored"),
                            [MQL_EDGES_SMOOTHED] = S_INIT("smoothed")};

enum mql_edges mql_edges_find(str text)
{
    return (enum mql_edges)find_word(EDGES, ARRAY_LEN(EDGES), text);
}

str mql_edges_text(enum mql_edges edges)
{
    return EDGES[edges];
}
