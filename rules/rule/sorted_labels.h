// SPDX-License-Identifier: Apache-2.0
// sorted_labels.h: a small array of labels that stays sorted while it is edited.
#pragma once
#include "base/model/labels.h"

struct sorted_labels {
    struct label *items; // the caller allocates room for all labels that will be added
    size_t count;
};

// Returns whether the name is present. Sets *ret to its position, or to where it would be inserted.
static inline bool sorted_labels_seek(const struct sorted_labels *l, str name, struct label **ret)
{
    size_t i = 0;
    int order = -1;
    while (i < l->count && (order = label_name_cmp(l->items[i].name, name)) < 0)
        i++;
    *ret = &l->items[i];
    return order == 0;
}

// Returns the label with this name. If there is none, inserts it with `value`.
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
