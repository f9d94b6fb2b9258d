// SPDX-License-Identifier: Apache-2.0
// web_periods.h: when the alerts of a graph were pending or firing; private to vmalert/web.
//
// The periods come from the alerts in memory and from the series ALERTS. They are never derived
// from the plotted values, which show neither what happened between two steps nor before the range.
#pragma once
#include "base/text/json/json_writer.h"
#include "vmalert/web/web_graph.h"

// Cell i lasts from start + i × step for one step. The last cell ends at `now`.
#define WEB_PERIOD_CELLS_MAX (WEB_GRAPH_STEPS_MAX + 1)

struct web_periods {
    time_ns start, now;
    dur_ns step;
    dur_ns interval;       // of the rule's group
    str selector;          // for the series ALERTS; empty if that is not queried
    time_ns series_until;  // its later points are ignored
    struct labels *labels; // a reference to the labels of the graph's alert, or NULL
    // By state and cell: how many periods begin there, minus how many have ended just before.
    int32_t changes[ALERT_FIRING + 1][WEB_PERIOD_CELLS_MAX + 1];
};

void web_periods_add_alert(struct web_periods *p, const struct alerting_rule *r,
                           const struct rule_alert *a);
// For an episode that the rule has kept.
void web_periods_add_ended(struct web_periods *p, const struct alerting_rule *r,
                           const struct rule_episode *e);

// Selects the series ALERTS of the rule, or of the alert with these labels unless they are NULL. It
// selects none if another rule writes the same series.
void web_periods_select(struct web_periods *p, const struct vmalert *v,
                        const struct alerting_rule *r, struct labels *labels, struct arena *mem);
void web_periods_done(struct web_periods *p);

// Returns the range query for the selected series, or an empty text. `plotted` shows which
// further labels other alerts of the rule may have.
str web_periods_query(const struct web_periods *p, const struct query_result *plotted,
                      struct arena *mem);
void web_periods_add_result(struct web_periods *p, const struct query_result *result);

// Writes the member "periods". They do not overlap: a cell with both states counts as firing.
void web_periods_put(const struct web_periods *p, struct json_writer *w);
