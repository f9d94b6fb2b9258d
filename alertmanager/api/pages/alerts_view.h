// SPDX-License-Identifier: Apache-2.0
// alerts_view.h: the data for one view of the web UI's alerts page, computed in one pass over all
// alerts. A card is a group of alerts (card.h), the facets are counts by label value (facets.h),
// and the window is the range of cards on the screen.
//
//   each alert ─► filter, words ─► its routes ─► totals, facets, its card ─► order ─► window
//   ─► places, breakdowns and deliveries of the window's cards
//
// An alert's main route decides its card. Among the routes that the request selects, it is the
// first that is neither muted nor an escalation; failing that, the first that is not muted, or the
// first.
//
// The parameter `receiver` also selects, on all their routes, the alerts that the receiver was sent
// (notified.h), or is about to be sent as a fallback.
//
// All steps run in slices. Views are computed one after another, so all requests together take as
// much memory and event loop time as one.
//
// Parameters, besides those of api_query_read and pages_window_read:
//   word         repeatable; must occur in the labels, the annotations or a receiver's name
//   severity     critical, warning, info or other
//   group        comma-separated label names that replace the routes' group_by
//   only         the ID of a single card to return
//   route        the ID of a route: selects its alerts, and the cards show no other route
//   fingerprint  selects a single alert
//   asOf         Unix milliseconds: selects the alerts that fired then and are still stored
//   link         a token (notify/templates/ack_link.h): selects its episodes, as one card
//   rows         repeatable, <card's ID>:<n>: a page of that card's alerts, from the nth on
//   value        the facets count only values that contain this text
//   asSilence    if true, a filter that would be invalid as a silence is rejected
// Thread: core.
#pragma once
#include "alertmanager/api/pages/card.h"
#include "alertmanager/api/pages/facets.h"
#include "alertmanager/api/pages/notified.h"
#include "alertmanager/api/pages/pages.h"
#include "notify/templates/ack_link.h"

#define VIEW_PAGED_MAX   32 // the most cards for which a request may ask for a page of rows
#define VIEW_GROUPED_MAX 32 // the most label names in the parameter `group`
#define VIEW_NAMED_MAX   5  // the most ended episodes, or other alerts, that a link's page names

struct alerts_view {
    struct am *am;
    struct config *config; // a reference; NULL before the first step

    // The request.
    struct api_query query;
    struct search words, value;
    enum severity severity; // SEVERITIES: any
    str route_id;           // empty: any
    bool is_custom;
    str group_by[VIEW_GROUPED_MAX];
    size_t group_by_count;
    uint64_t only, fingerprint; // 0: all
    time_ns as_of;              // 0: now
    struct {
        uint64_t id;
        size_t from;
    } paged[VIEW_PAGED_MAX];
    size_t paged_count;
    struct pages_window window;
    bool has_link;
    struct ack_link_scope link;

    // The result.
    size_t firing;       // all firing alerts, ignoring the filter
    time_ns quiet_since; // when the last alert resolved, or else when this process started
    size_t by_severity[SEVERITIES]; // ignoring the severity filter
    size_t shown, hidden;           // matching alerts; `hidden` counts those left out as suppressed
    size_t suppressed, acknowledged; // among the shown alerts
    time_ns read_at; // when the last alert was read; a later request may pass it as `asOf`
    // With the parameter `link`, or with `asOf` and `only`: a reference to the label set of each
    // alert in that card, and of those that `waiting` counts.
    struct buf selected;
    size_t resolved;                     // episodes of the link that are known to have ended
    size_t refired;                      // those among them whose alerts fire again
    size_t waiting;                      // those among them that can still be acknowledged
    size_t answered;                     // those among them that have been since the notification
    struct alert *ended[VIEW_NAMED_MAX]; // references; alerts of the link whose episode has ended
    size_t ended_count;
    // The alerts outside of the link that are neither suppressed nor acknowledged, and share a card
    // or an escalation's group with one of its alerts.
    size_t other_count;
    struct alert *others[VIEW_NAMED_MAX]; // references to the first ones
    struct facets labels, receivers;
    struct map cards;
    struct card **order;      // the cards (alert groups) in display order, up to index `to`
    size_t from, to;          // the requested range of cards, as indexes into `order`
    VEC(struct place) places; // in query.mem; for each of those cards, its lead and then its rows

    // The progress.
    enum {
        VIEW_READS_LOG,
        VIEW_READS,
        VIEW_READS_OTHERS,
        VIEW_HEAPS,
        VIEW_ORDERS,
        VIEW_FINDS_PLACES,
        VIEW_BREAKS_DOWN,
        VIEW_CHECKS_DELIVERIES,
        VIEW_IS_DONE,
        VIEW_HAS_NO_MEMORY
    } step;
    time_ns now;   // the time of the current slice
    size_t cursor; // the position among the alerts
    struct route_list routes;
    struct notified notified;
    struct map linked_groups; // a set of pages_group_id
    struct heap heap;
    size_t next;
    const struct card *around; // the card that the user is looking at, until its index is known
};

void alerts_view_init(struct alerts_view *s, struct am *am,
                      const struct api_query *query /* takes */);
void alerts_view_done(struct alerts_view *s);
// Frees an alerts_view.selected that the caller has taken over.
void alerts_view_selection_done(struct buf *selected);
bool alerts_view_continue(struct alerts_view *s); // runs one slice; returns true when done

// Returns false if the link does not name the alert. Otherwise *ret has the link's effect on it.
bool alerts_view_find_linked(const struct am *am, const struct ack_link_scope *link,
                             const struct alert *a, time_ns now, struct ack_subject *ret);

// Queues the view that the request's parameters describe (pages_alerts.c). on_done is called unless
// the request fails or is cancelled, and the view is freed afterwards.
void alerts_view_submit(struct web_request *r,
                        void (*on_done)(struct web_request *, struct alerts_view *));
