// SPDX-License-Identifier: Apache-2.0
// history_report.h: writes a finished summary as JSON, and one of its tables as CSV.
//
// Both have the same figures under the same names. amtool and the web UI pass this CSV on.
#pragma once
#include "alertmanager/history/history_summary.h"

// Writes into an open JSON object. Each table has its `top` noisiest names.
void history_report_put_json(struct json_writer *w, const struct history_summary *s, size_t top);

// Appends all rows of s->alert_names or s->receivers in the format of RFC 4180, noisiest first.
void history_report_put_csv(struct buf *out, const struct history_summary *s,
                            const struct map *table);
