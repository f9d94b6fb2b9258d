// SPDX-License-Identifier: Apache-2.0
// parser.h: the state of parsing one expression, shared by parser.c (operators and operands),
// parser_call.c (calls, aggregates, WITH), parser_selector.c and parser_rollup.c.
//
// Every parse function starts with p->token at the first token of its construct, and leaves it at
// the token after it. Functions that return a node return NULL on failure, and set p->err.
#pragma once
#include "base/text/metricsql/lexer.h"
#include "base/text/metricsql/node.h"

struct mql_parser {
    struct arena *mem;
    struct mql_lexer lexer;
    struct mql_token token;
    struct mql_token pending[2]; // a stack of unread tokens
    size_t pending_count;
    uint32_t nesting;
    struct err *err; // never NULL
};

bool mql_next(struct mql_parser *p);
// Pushes p->token back, and makes `before` the current token again.
void mql_unread(struct mql_parser *p, struct mql_token before);

bool mql_is_sign(const struct mql_parser *p, char sign);
bool mql_is_word(const struct mql_parser *p, str word); // case-insensitive

// These set the error `<where>: unexpected token "t"; want <want>`, and return false or NULL.
bool mql_unexpected(struct mql_parser *p, const char *where, const char *want);
void *mql_unexpected_null(struct mql_parser *p, const char *where, const char *want);
// Computes the height of a finished node. Returns e, or NULL if the tree is too high.
struct mql_expr *mql_finish(struct mql_parser *p, struct mql_expr *e);
// Sets the text range of e, which may be NULL, from `begin` to the end of the previous token.
// Returns e.
struct mql_expr *mql_read_from(const struct mql_parser *p, uint32_t begin, struct mql_expr *e);

struct mql_expr *mql_parse_expr(struct mql_parser *p);    // operands and operators
struct mql_expr *mql_parse_operand(struct mql_parser *p); // without a window, offset or @
struct mql_expr *mql_parse_number(struct mql_parser *p);

struct mql_expr *mql_parse_call(struct mql_parser *p);
struct mql_expr *mql_parse_aggregate(struct mql_parser *p);
struct mql_expr *mql_parse_parens(struct mql_parser *p);
struct mql_expr *mql_parse_with(struct mql_parser *p);
bool mql_parse_modifier(struct mql_parser *p, bool may_be_star, struct mql_modifier *ret);

struct mql_expr *mql_parse_selector(struct mql_parser *p);
struct mql_expr *mql_parse_string(struct mql_parser *p); // "a" + name + …

// Returns whether the current token is "[", "@", offset, anchored or smoothed.
bool mql_rollup_starts(const struct mql_parser *p);
// Returns whether the current token is a "[" with a colon before its "]".
bool mql_subquery_starts(const struct mql_parser *p);
struct mql_expr *mql_parse_rollup(struct mql_parser *p, struct mql_expr *operand);
struct mql_expr *mql_parse_duration(struct mql_parser *p); // without a sign
struct mql_expr *mql_duration_node(struct arena *mem, str text, struct err *err);

// ---- the stages of mql_parse --------------------------------------------------------------------

// Returns the tree with WITH templates expanded and the source_… members resolved (templates.c).
struct mql_expr *mql_expand(struct arena *mem, const struct mql_expr *e, struct err *err);
// Drops parentheses and folds constants, in place (simplify.c).
struct mql_expr *mql_simplify(struct arena *mem, struct mql_expr *e);
// Parses text into the tree as written, without further stages (parser.c).
struct mql_expr *mql_parse_text(str text, struct arena *mem, struct err *err);
