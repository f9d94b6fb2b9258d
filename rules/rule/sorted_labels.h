// SPDX-License-Identifier: Apache-2.0
// sorted_labels.h: a few labels that stay sorted while they are changed.
#pragma once
#include "base/model/labels.h"

struct sorted_labels {
    struct label *items; // sorted, with room for all that may come
    size_t count;
};

// Is the name there? *ret: where it is, or belongs.
static inline bool sorted_labels_seek(const struct sorted_labels *l, str name, struct label **ret)
{
    size_t i = 0;
    int order = -1;
    while (i < l->count && (order = label_name_cmp(l->items[i].name, name)) < 0)
        i++;
    *ret = &l->items[i];
    return order == 0;
}

// The label of that name; one that is new has this value.
static inline struct label *sorted_labels_get(struct sorted_labels *l, str name, str value)
{
    struct label *at;
    if (!sorted_labels_seek(l, name, &at)) {
        memmove(at + 1, at, (size_t)(&l->items[l->count++] - at) * sizeof(*at));
        *at = (struct label){name, value};
    }
    return at;
}

static inline void sorted_labels_put(struct sorted_labels *l, str name, str value)
{
    sorted_labels_get(l, name, value)->value = value;
}

static inline void sorted_labels_drop(struct sorted_labels *l, str name)
{
    struct label *at;
    if (sorted_labels_seek(l, name, &at))
        memmove(at, at + 1, (size_t)(&l->items[--l->count] - at) * sizeof(*at));
}
