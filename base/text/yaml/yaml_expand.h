// SPDX-License-Identifier: Apache-2.0
// yaml_expand.h: replaces environment variables in the values of a parsed tree.
//
//   ${NAME}            the variable; it is an error if it is not set
//   ${NAME:-default}   the default if the variable is unset or empty; it may have variables itself
//   $${NAME}           the text ${NAME}
//
// A name is a letter or '_', followed by letters, digits and '_'. Any other '$' is text, as in $x,
// ${1} and ${{ .Value }}. Keys are not expanded, nor is the value of a variable. The tree is
// already parsed, so no value can change its structure.
#pragma once
#include "base/text/yaml/yaml.h"

#define YAML_EXPAND_DEPTH_MAX 8 // defaults within defaults

struct yaml_expander {
    const char *(*find)(void *owner, const char *name); // like getenv; gets no owner
    struct arena *mem;
    size_t bytes_left; // for the values of all variables together
    // Errors: ERR_NOT_FOUND, ERR_SYNTAX, ERR_LIMIT. They name the variable, never a value.
    void (*on_error)(void *owner, const struct yaml_node *node, const struct err *err);
    void *owner;
};

// Expands all values below `node`. A value with an error keeps its text.
void yaml_expand(struct yaml_expander *x, struct yaml_node *node);
