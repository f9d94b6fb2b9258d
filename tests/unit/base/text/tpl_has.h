// SPDX-License-Identifier: Apache-2.0
// tpl_has.h: whether a set has a template of this name that is not empty.
#pragma once
#include "base/text/gotpl/gotpl_internal.h"

static inline bool tpl_has(const struct tpl_set *set, str name)
{
    const struct tpl_tree *tree = tpl_find(set, name);
    return tree && !tree->is_empty;
}
