// SPDX-License-Identifier: Apache-2.0
// survey.h: all alerts, looked at once for one view of the alerts page.
//
//   each alert ─► filter, words ─► its routes ─► totals, facets, its cards ─► order ─► window
//   ─► deliveries of the window's cards
//
// All steps go in slices. Surveys run one after another, so all requests together take the memory,
// and the share of the event loop, of one.
//
// Parameters, beside those of api_query_read and pages_window_read:
//   word      repeatable: must be somewhere in labels, annotations or a receiver's name
//   severity  critical, warning, info, other
//   group     label names with commas between them, in place of the routes' group_by
//   only      the id of the one card that is wanted
//   fingerprint  of the one alert that is wanted
//   asOf      milliseconds: the alerts that fired then, as far as the store still has them
//   rows      repeatable, <card's id>:<n>: a page of its alerts from the nth on
//   value     facets count only values that contain it
// Thread: core.
#pragma once
#include "alertmanager/api/pages/card.h"
#include "alertmanager/api/pages/facets.h"
#include "alertmanager/api/pages/pages.h"
#include "alertmanager/api/pages/search.h"

#define SURVEY_PAGED_MAX   32 // cards that show a page
#define SURVEY_GROUPED_MAX 32 // names in `group`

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
    uint64_t only, fingerprint; // 0: all
    time_ns as_of;              // 0: now
    struct {
        uint64_t id;
        size_t from;
    } paged[SURVEY_PAGED_MAX];
    size_t paged_count;
    struct pages_window window;

    // What is found.
    size_t firing;                   // alerts, whatever is asked
    time_ns quiet_since;             // the latest end; without any, the start of this process
    size_t by_severity[SEVERITIES];  // whichever severity is asked for
    size_t shown, hidden;            // hidden: suppressed, and so not shown
    size_t suppressed, acknowledged; // of those shown
    time_ns read_at;                 // when the last alert was read: a later survey's `asOf`
    struct buf selected;             // with `asOf` and `only`: the card's labels, each a reference
    struct facets labels, receivers;
    struct map cards;
    struct card **order; // as far as the window's end
    size_t from, to;     // of the window

    // How far it has come.
    enum {
        SURVEY_READS,
        SURVEY_HEAPS,
        SURVEY_ORDERS,
        SURVEY_CHECKS_DELIVERIES,
        SURVEY_IS_DONE,
        SURVEY_HAS_NO_MEMORY
    } step;
    time_ns now;   // of this slice
    size_t cursor; // among the alerts
    struct route_list routes;
    struct heap heap;
    size_t next;
    const struct card *around; // its place is yet to be found
};

void survey_init(struct survey *s, struct am *am, const struct api_query *query /* takes */);
void survey_done(struct survey *s);
void survey_selection_done(struct buf *selected); // for whoever has taken `selected`
bool survey_go_on(struct survey *s);              // one slice; false: there is more to do

// pages_alerts.c: queues the survey that a request's parameters ask for. Unless the request has had
// an error response or is cancelled, on_done is called; the survey is freed after it.
void survey_submit(struct web_request *r, void (*on_done)(struct web_request *, struct survey *));
