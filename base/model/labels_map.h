// SPDX-License-Identifier: Apache-2.0
// labels_map.h: a map from canonical label sets to pointers, for data that nearly every alert has.
// It is an array indexed by labels_number, so nothing is hashed and indexes are stable.
//
// A zeroed map is empty. Items are borrowed, and must hold a reference to their key. The map needs
// 8 bytes for each label set that has a number, so use map.h if only a few sets have an entry.
#pragma once
#include "base/model/labels.h"

struct labels_map {
    void **items; // indexed by labels_number, below `end`; NULL: no entry
    uint32_t end, cap;
    uint32_t count;
};

void labels_map_done(struct labels_map *m);
void *labels_map_find(const struct labels_map *m, const struct labels *key); // or NULL
void labels_map_set(struct labels_map *m, struct labels *key, void *item);   // a NULL item removes

// Iterates: for (size_t i = 0; (item = labels_map_next(m, &i)); ). The map may change meanwhile; an
// item that stays in it is visited exactly once.
void *labels_map_next(const struct labels_map *m, size_t *cursor);
