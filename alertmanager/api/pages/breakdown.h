// SPDX-License-Identifier: Apache-2.0
// breakdown.h: a card's alerts, counted by one label and by severity. The web UI shows these parts,
// as in "PodRestarting ×10", and limits a proposed silence to them.
//
//   breakdown_add… ─► breakdown_finish ─► json_put_breakdown ─► breakdown_done
//
// Thread: core. A breakdown borrows its alerts. Memory: about 120 bytes for each counted part, and
// after breakdown_finish only for the listed parts.
#pragma once
#include "alertmanager/api/pages/pages.h"
#include "base/model/severity.h"

#define BREAKDOWN_LISTED_MAX 24
// The most parts that are counted. Each severity has its own limit, so that many warnings cannot
// hide a critical alert.
#define BREAKDOWN_COUNTED_MAX 1000

// The alerts that have the same values of the labels `by`, `severity` and `priority`.
struct breakdown_part {
    const struct alert *first;
    str value; // of the label `by`
    enum severity severity;
    size_t count, acknowledged;
};

struct breakdown { // initialize `by` and the seed, and zero the rest
    str by;        // a label's name; if it is empty, only the severities are counted
    uint64_t seed;
    size_t kinds;                  // the number of different values of `by`
    bool lacks_kinds;              // BREAKDOWN_COUNTED_MAX has left some out
    struct breakdown_part *listed; // the most severe first, then the largest
    size_t listed_count;

    // Only until breakdown_finish.
    struct map parts, values; // struct breakdown_part; `values` has the first part of each value
    size_t counted[SEVERITIES];
    struct arena mem;
};

void breakdown_add(struct breakdown *b, const struct alert *a, enum severity severity,
                   bool is_acknowledged);
void breakdown_finish(struct breakdown *b);
void breakdown_done(struct breakdown *b);

// Writes {"by", "kinds", "lacksKinds", "parts": [{"labels", "severity", "count", "acknowledged",
// "place"}], "severities": [labels]}. Only a part of one alert has a place. `severities` is a
// breakdown of the same alerts without `by`.
void json_put_breakdown(struct json_writer *w, const struct breakdown *b,
                        const struct breakdown *severities);
