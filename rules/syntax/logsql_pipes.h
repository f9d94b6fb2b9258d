// SPDX-License-Identifier: Apache-2.0
// logsql_pipes.h: splits a LogsQL query into tokens and pipes. Filters are skipped, not parsed.
// Private to rules/syntax.
#pragma once
#include "base/core/arena.h"
#include "base/core/err.h"

#define LOGSQL_TOKENS_MAX 20000

struct logsql_token {
    str text;     // includes any quotes; empty for the end token
    bool is_word; // a name or a quoted string
};

struct logsql_tokens {
    struct logsql_token *items; // followed by an empty end token
    size_t count;
};

// On success, the brackets are balanced. Any closing bracket matches any opening one, because
// ranges are written as [a, b). Errors: ERR_SYNTAX, ERR_LIMIT.
bool logsql_tokenize(str text, struct arena *mem, struct logsql_tokens *ret, struct err *err);
bool logsql_is(const struct logsql_token *t, const char *text); // case-insensitive
bool logsql_opens(const struct logsql_token *t);                // the token is (, [ or {
// Returns the token after t, or after the matching bracket if t opens one.
const struct logsql_token *logsql_skip(const struct logsql_token *t);

enum logsql_pipe_kind {
    LOGSQL_PIPE_NEUTRAL, // keeps labels and metrics as they are
    LOGSQL_PIPE_STATS,
    LOGSQL_PIPE_MORE_STATS, // running_stats, total_stats
    LOGSQL_PIPE_MATH,
    LOGSQL_PIPE_FIELDS,
    LOGSQL_PIPE_DELETE,
    LOGSQL_PIPE_COPY,
    LOGSQL_PIPE_RENAME,
    LOGSQL_PIPE_FORMAT,
    LOGSQL_PIPE_UNPACK_JSON,
    LOGSQL_PIPE_OTHER, // not allowed after the last stats pipe
};

struct logsql_pipe {
    const struct logsql_token *from, *to;
    enum logsql_pipe_kind kind;
};

// Returns the first "|" or ";" from t on that is outside of brackets, or the end token.
const struct logsql_token *logsql_part_end(const struct logsql_token *t);
struct logsql_pipe logsql_pipe_at(const struct logsql_token *t);
str logsql_pipe_text(const struct logsql_pipe *p); // as written
