// SPDX-License-Identifier: Apache-2.0
// datasource_health.h: whether a datasource has failed, judged by the queries of all groups.
//
// A datasource failure is a time in which no query has succeeded, and two have failed or one has
// hung. The agents have queued their samples meanwhile, and are taken to need as long again to
// deliver them. Failures in quick succession therefore add up. Each tenant and query language
// counts apart.
#pragma once
#include "rules/file/rule_file.h"

struct recovery { // in which samples may be missing
    mono_ns from, until;
};

struct datasource_health {
    mono_ns responded_at, failing_since;
    uint32_t failure_count;   // since responded_at
    struct recovery recovery; // after the failures before that
};

enum query_fault { QUERY_FAILED = 1, QUERY_HUNG = 2 }; // how many failures each counts for

// Returns the health of the group's datasource, which lives as long as the map.
struct datasource_health *datasource_health_of(struct map *all, const struct group_conf *g);
void datasource_healths_done(struct map *all);

void datasource_health_fail(struct datasource_health *h, enum query_fault fault,
                            mono_ns started_at);
void datasource_health_succeed(struct datasource_health *h, mono_ns now);
// Returns the last recovery, or the one that would follow if a current failure ended now.
struct recovery datasource_health_recovery(const struct datasource_health *h, mono_ns now);
