// SPDX-License-Identifier: Apache-2.0
// label_list.h: a few labels that stay sorted while they are changed.
#pragma once
#include "base/model/labels.h"

struct label_list {
    struct label *items; // sorted, with room for all that may come
    size_t count;
};

// Is the name there? *ret: where it is, or belongs.
static inline bool label_list_seek(const struct label_list *l, str name, struct label **ret)
{
    size_t i = 0;
    int order = -1;
    while (i < l->count && (order = label_name_cmp(l->items[i].name, name)) < 0)
        i++;
    *ret = &l->items[i];
    return order == 0;
}

// The label of that name; one that is new has this value.
static inline struct label *label_list_get(struct label_list *l, str name, str value)
{
    struct label *at;
    if (!label_list_seek(l, name, &at)) {
        memmove(at + 1, at, (size_t)(&l->items[l->count++] - at) * sizeof(*at));
        *at = (struct label){name, value};
    }
    return at;
}

static inline void label_list_put(struct label_list *l, str name, str value)
{
    label_list_get(l, name, value)->value = value;
}

static inline void label_list_drop(struct label_list *l, str name)
{
    struct label *at;
    if (label_list_seek(l, name, &at))
        memmove(at, at + 1, (size_t)(&l->items[--l->count] - at) * sizeof(*at));
}
