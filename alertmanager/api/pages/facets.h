// SPDX-License-Identifier: Apache-2.0
// facets.h: how many alerts have which value of which label: the totals beside the list, and what a
// half-typed name or value may become.
//
// Counts are exact. Names and values beyond the limits are left out, in the order of their coming.
// Thread: core. Memory: 60 bytes and the text for each value.
#pragma once
#include "base/core/arena.h"
#include "base/core/map.h"
#include "base/text/json/json_writer.h"

#define FACET_NAMES_MAX        200
#define FACET_VALUES_MAX       1000 // of one name
#define FACET_VALUE_BYTES_MAX  256
#define FACET_VALUES_SHOWN_MAX 12

struct facets { // zeroed but for the seed
    uint64_t seed;
    struct map names;
    struct arena mem;
};

void facets_done(struct facets *f);
void facets_count(struct facets *f, str name, str value);

// [{"name", "count", "kinds", "values": [{"value", "count"}]}]: the most frequent values first.
void json_put_facets(struct json_writer *w, const struct facets *f);
