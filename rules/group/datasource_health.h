// SPDX-License-Identifier: Apache-2.0
// datasource_health.h: whether a datasource has had an outage, judged by the queries of all groups.
//
// An outage is a time in which no query has succeeded, and two have failed or one has hung. The
// agents have queued their samples meanwhile, and are taken to need as long again to deliver them.
// Outages in quick succession therefore add up. Each tenant and query language counts apart.
#pragma once
#include "rules/file/rule_file.h"

struct datasource_health {
    mono_ns responded_at, failing_since;
    uint32_t failure_count; // since responded_at
    mono_ns recovers_until; // after the outages before that
};

enum query_fault { QUERY_FAILED = 1, QUERY_HUNG = 2 }; // how many failures each counts for

// Returns the health of the group's datasource, which lives as long as the map.
struct datasource_health *datasource_health_of(struct map *all, const struct group_conf *g);
void datasource_healths_done(struct map *all);

void datasource_health_fail(struct datasource_health *h, enum query_fault fault,
                            mono_ns started_at);
void datasource_health_succeed(struct datasource_health *h, mono_ns now);
// Returns until when samples may be missing, if a current outage ends now.
mono_ns datasource_health_recovers_until(const struct datasource_health *h, mono_ns now);
