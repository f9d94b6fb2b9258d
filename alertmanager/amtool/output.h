// SPDX-License-Identifier: Apache-2.0
// output.h: how results are printed: simple and extended tables, JSON. Pure functions.
#pragma once
#include "alertmanager/amtool/amtool.h"
#include "alertmanager/amtool/model.h"

enum output_kind { OUTPUT_SIMPLE, OUTPUT_EXTENDED, OUTPUT_JSON };

struct output {
    enum output_kind kind;
    str date_format; // Go's time layout
    bool has_colours;
    bool escapes_controls; // Control codes in cells are escaped.
    size_t columns;        // amtool_world.columns
    bool has_names; // Alerts have their short names (names.h). Scripts get what they always got.
};

struct output output_of(const struct amtool *t); // reads --output and --date.format

// The items to print. Tables sort the list in place; JSON output keeps its order.
struct json_list {
    const json **items;
    size_t count;
};

struct json_list json_list_of(const json *array, struct arena *mem);

// The tables of alerts are sorted by start time, and those of silences by end time.
void output_alerts(struct buf *out, const struct output *o, struct json_list *alerts);
void output_silences(struct buf *out, const struct output *o, struct json_list *silences);
void output_decisions(struct buf *out, const struct output *o, const struct json_list *groups);
void output_trials(struct buf *out, const struct output *o, const struct json_list *trials);
void output_status(struct buf *out, const struct output *o, const json *status);
void output_cluster(struct buf *out, const struct output *o, const json *cluster);

// These are in output_acks.c and output_history.c. Their tables always have one line per item, even
// when stdout is not a terminal.
void output_acks(struct buf *out, struct output o, struct json_list *acks); // sorted by end time
void output_events(struct buf *out, struct output o, const struct json_list *events);
void output_summary(struct buf *out, struct output o, const json *summary, str zone);
// Appends the lines below a summary's tables, which name the time zone and the heartbeats.
void output_summary_notes(struct buf *out, const json *summary, str zone);
