// SPDX-License-Identifier: Apache-2.0
// survey.h: all alerts, looked at once for one view of the alerts page.
//
//   each alert ─► filter, words ─► its routes ─► totals, facets, its cards ─► order ─► window
//
// A card is a group as the page shows it. It keeps only the alerts that will be seen, so a survey
// of a million alerts in ten groups is as small as one of a hundred. All steps go in slices.
//
// Parameters, beside those of api_query_read and pages_window_read:
//   word      repeatable: must be somewhere in labels, annotations or a receiver's name
//   severity  critical, warning, info, other
//   group     label names with commas between them, in place of the routes' group_by
//   only      the id of the one card that is wanted
//   rows      repeatable, <card's id>:<n>: a page of its alerts from the nth on
//   value     facets count only values that contain it
// Thread: core.
#pragma once
#include "alertmanager/api/pages/facets.h"
#include "alertmanager/api/pages/pages.h"
#include "alertmanager/api/pages/search.h"
#include "alertmanager/severity.h"
#include "base/core/heap.h"

#define CARD_BYTES         400 // with its rows and labels
#define CARD_ROWS          5   // at first sight
#define CARD_PAGE_ROWS     50  // of a page
#define CARD_ROW_FROM_MAX  20000
#define CARD_SHARED_MAX    64 // labels, and annotations; further ones count as differing
#define SURVEY_PAGED_MAX   32 // cards that show a page
#define SURVEY_GROUPED_MAX 32 // names in `group`

struct card_row {
    struct alert *alert; // a reference
    const struct route *route;
    enum severity severity;
    bool is_held;
};

struct card {
    struct heap_node node;
    uint64_t id;
    const struct route *route; // NULL: grouped as the reader wants
    struct labels *labels;     // a reference
    struct alert *first;       // a reference; a bit for each of its pairs that all have:
    uint64_t shared_labels, shared_annotations;
    enum severity severity; // the worst
    time_ns since;          // the earliest
    size_t count, held;
    uint64_t digest;       // of the label sets of all its alerts, in any order
    struct card_row *rows; // in the window: the worst and oldest, in that order
    size_t row_count, row_cap;
    size_t rows_from, rows_to; // what is asked for
};

struct survey {
    struct am *am;
    struct config *config; // a reference; NULL before the first step

    // What is asked.
    struct api_query query;
    struct search words, value;
    enum severity severity; // SEVERITIES: any
    bool is_custom;
    str group_by[SURVEY_GROUPED_MAX];
    size_t group_by_count;
    uint64_t only; // 0: all
    struct {
        uint64_t id;
        size_t from;
    } paged[SURVEY_PAGED_MAX];
    size_t paged_count;
    struct pages_window window;

    // What is found.
    size_t firing;                  // alerts, whatever is asked
    time_ns quiet_since;            // the latest end; without any, the start of this process
    size_t by_severity[SEVERITIES]; // whichever severity is asked for
    size_t shown, held, hidden;     // held: of those shown; hidden: held, and so not shown
    struct facets labels, receivers;
    struct map cards;
    struct card **order; // as far as the window's end
    size_t from, to;     // of the window

    // How far it has come.
    enum { SURVEY_READS, SURVEY_HEAPS, SURVEY_ORDERS, SURVEY_IS_DONE, SURVEY_HAS_NO_MEMORY } step;
    time_ns now;   // of this slice
    size_t cursor; // among the alerts
    struct route_list routes;
    struct heap heap;
    size_t next;
    const struct card *around; // its place is yet to be found
};

void survey_init(struct survey *s, struct am *am, const struct api_query *query /* takes */);
void survey_done(struct survey *s);
bool survey_go_on(struct survey *s); // one slice; false: there is more to do
