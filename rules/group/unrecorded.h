// SPDX-License-Identifier: Apache-2.0
// unrecorded.h: the series that this process has failed to record, and the rules that read them.
//
// A rule's series are described by their metric name and their fixed labels: those that the rule
// sets, or that its expression selects by equality. A selector can match them unless one of its
// filters excludes a fixed label.
//
// A selector without a range, subquery or offset finds the last sample within the datasource's
// lookback. It cannot see a shorter gap (write_position.h), so that one does not count for it.
//
// Cost: a lookup for each metric name of a rule while anything is unrecorded. Only a rule that
// names such a metric is parsed.
#pragma once
#include "rules/rule/rule.h"

struct recording_gap {
    mono_ns until;    // when the readers have enough new samples; 0: there is no gap
    int64_t distance; // the number of recording rules between this one and the cause
};

struct unrecorded { // A zeroed struct is empty.
    struct map metrics;
    mono_ns until; // the latest of all gaps
};

void unrecorded_done(struct unrecorded *all);
// Notes a gap in the rule's series, which is ALERTS for an alerting rule.
void unrecorded_put(struct unrecorded *all, struct rule *writer, struct recording_gap gap);
// Call it when the rule's write position has changed.
void unrecorded_update(struct unrecorded *all, struct rule *writer);
// Returns the latest end and the shortest distance of the gaps that the rule can see at `ts`.
struct recording_gap unrecorded_find(struct unrecorded *all, struct rule *reader,
                                     const struct datasource *ds, time_ns ts);
