// SPDX-License-Identifier: Apache-2.0
// web_graph.h: GET /api/v1/graph, the data for the plot of a rule or an alert (docs/web-ui.md).
//
// A client names a loaded rule and a range. It cannot pass any text to the datasource.
#pragma once
#include "vmalert/wiring/vmalert.h"

#define WEB_GRAPHS_MAX      4               // requests at once; each has one query under way
#define WEB_GRAPH_TIMEOUT   DUR_SECONDS(15) // less than a member waits for another
#define WEB_GRAPH_RANGE_MAX DUR_DAYS(7)
#define WEB_GRAPH_STEPS_MAX 360

void web_graph(struct vmalert *v, struct http_exchange *x);
void web_graph_stop(struct vmalert *v); // rejects the requests that wait
