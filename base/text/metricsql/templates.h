// SPDX-License-Identifier: Apache-2.0
// templates.h: the state of expanding WITH templates, shared by templates.c and
// templates_selector.c.
//
// Templates are looked up by name, innermost definition first. A template's body sees only its
// parameters and the definitions before it, so there is no recursion. Sizes can still double with
// every definition, so the created nodes are counted.
#pragma once
#include "base/text/metricsql/node.h"

#define MQL_BUILTIN_COUNT 4

struct mql_binding {
    const struct mql_binding *before;
    const struct mql_template *template;
};

// The visible templates: the chain of bindings, then the first `builtins` built-in templates.
struct mql_scope {
    const struct mql_binding *last;
    size_t builtins;
};

struct mql_expander {
    struct arena *mem;
    size_t nodes; // nodes created so far, including filters of selectors
    uint32_t depth;
    const struct mql_template *builtins[MQL_BUILTIN_COUNT]; // parsed when first used
    const struct mql_expr *written; // the innermost node being expanded that has a text range
    struct err *err;                // never NULL
};

struct mql_found {
    const struct mql_template *template; // NULL if no template has the name
    struct mql_scope scope;              // the scope of the template's body
};
// Returns false on an error; an unknown name is not one.
bool mql_find_template(struct mql_expander *x, struct mql_scope scope, str name,
                       struct mql_found *ret);

// Expands the template's body with these arguments, which are already expanded. `args` is NULL if
// the name has no parentheses; the name of a template with parameters is then a metric name.
struct mql_expr *mql_apply(struct mql_expander *x, const struct mql_found *f,
                           struct mql_expr *const *args, size_t count);
extern struct mql_expr *const MQL_NO_ARGS[1]; // an empty argument list, as opposed to NULL

bool mql_expand_count(struct mql_expander *x, size_t nodes); // counts new nodes; errors: ERR_LIMIT
struct mql_expr *mql_expand_in(struct mql_expander *x, struct mql_scope scope,
                               const struct mql_expr *e);
struct mql_expr *mql_expand_selector(struct mql_expander *x, struct mql_scope scope,
                                     const struct mql_expr *e);
bool mql_expand_string(struct mql_expander *x, struct mql_scope scope, const struct mql_string *s,
                       str *ret);
