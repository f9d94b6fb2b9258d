// SPDX-License-Identifier: Apache-2.0
// pages.h: the requests of the web UI, under /api/v2/pages/. They may change with the UI; ui/api.js
// has the types of the responses.
//
//   changes      responds when something has changed                   state_digest.h
//   alerts       the groups on the screen, and totals over all         alerts_view.h
//   acknowledge  acknowledges a card as it was displayed, or a link    alerts_view.h
//   unacknowledge  undoes that, for the alerts of one card or link     alerts_view.h
//   resolutions  a link's alerts that only the history still knows     api_history.c
//   failures     the notifications that are failing on any peer        peer_query.h
//   silences     the silences on the screen
//   routes       the routes that match some labels
//   why          each peer's decisions about a group, and what is next peer_query.h
//   preview      a group's alerts in its receiver's templates
//   members      the state of each peer                                peer_query.h, state_digest.h
//
// These requests do not count towards --web.get-concurrency, so open browsers cannot lock out other
// clients. Requests that wait have limits of their own.
// Thread: core. No work is done without requests.
#pragma once
#include "alertmanager/api/api.h"
#include "alertmanager/api/pages/peer_query.h"
#include "alertmanager/api/pages/state_digest.h"
#include "base/model/place.h"

#define PAGES_PATH "/api/v2/pages/"
// The most requests that may wait for a change; further ones get a response at once.
#define PAGES_WATCHERS_MAX 512
// The most queued requests for the alerts page; further ones are rejected.
#define PAGES_VIEWS_MAX          256
#define PAGES_WINDOW_MAX         200 // groups or silences in one response
#define PAGES_RESPONSE_BYTES_MAX ((size_t)32 << 20)

struct pages {
    struct am *am;
    struct state_digest digest;
    struct channel *channel; // NULL: no cluster
    struct peer_queries queries;
    struct list views; // the queue; the first view is being computed
    size_t view_count, watcher_count;
};

struct pages *pages_new(struct am *am);
void pages_free(struct pages *p); // when no request is left

// ---- operations --------------------------------------------------------------------------------

void pages_get_changes(struct web_request *r, str id);
void pages_get_alerts(struct web_request *r, str id);
void pages_post_acknowledge(struct web_request *r, str id);
void pages_post_unacknowledge(struct web_request *r, str id);
void pages_get_failures(struct web_request *r, str id);
void pages_get_silences(struct web_request *r, str id);
void pages_get_routes(struct web_request *r, str id);
void pages_get_why(struct web_request *r, str id);
void pages_post_preview(struct web_request *r, str id);
void pages_get_members(struct web_request *r, str id);

// ---- shared helpers -----------------------------------------------------------------------------

struct json_writer pages_writer(struct web_request *r); // limited to PAGES_RESPONSE_BYTES_MAX
// These two begin and end a response, which is one JSON object. It includes the authenticated user,
// and the current time because a browser's clock may be wrong.
struct json_writer pages_response_begin(struct web_request *r);
void pages_response_end(struct web_request *r, struct json_writer *w);

// A time or a duration, in ms.
void pages_put_time(struct json_writer *w, const char *key, time_ns t);
// Writes the member "suppressions": the silences, the inhibiting alert and the time intervals that
// suppress an alert with these labels on `route`. The silence that ends last comes first.
void pages_put_suppressions(struct json_writer *w, struct am *am, struct labels *labels,
                            const struct route *route);
// Writes the member "intervals": only the time intervals among those.
void pages_put_intervals(struct json_writer *w, const struct route *route, struct env *env);
// Writes the member "absentLabels": an empty value for each grouping label that the group lacks.
// A filter needs them to exclude the groups that have those labels.
void pages_put_absent_labels(struct json_writer *w, const struct labels *group, const str *group_by,
                             size_t count);
// Writes the member "routeMatchers": the matchers of the route and its parents, except
// for those on the group's labels. A filter needs them to exclude the receiver's other routes.
void pages_put_route_matchers(struct json_writer *w, const struct labels *group,
                              const struct route *route /* or NULL */);

uint64_t pages_hash_read(str digits); // the inverse of pages_put_hash

// The requested part of a list: `limit` items, a third of them before the item that the user is
// looking at. That item has the ID `around` or, if that has gone, the index `at`.
struct pages_window {
    str around;
    size_t at, limit;
};

struct pages_window pages_window_read(const struct url_params *p);
size_t pages_window_from(const struct pages_window *w, size_t total);

// Returns a reference to the labels of the parameters name=…&value=…, or NULL after an error
// response.
struct labels *pages_labels_read(struct web_request *r);

// A group that is selected by labels and the parameter `route`. It need not have alerts.
struct pages_group {
    const struct route *route; // valid until the next loop iteration
    struct labels *labels;     // a reference
    str key;                   // in the request's arena
    struct group *live;        // NULL: the group has no alerts on this peer
};

// Reads the group from the request's parameters. Returns false if it has responded with an error.
bool pages_group_read(struct web_request *r, struct pages_group *ret);
// Returns a group's ID, which is the same on all peers and after a restart. `route` is NULL if the
// user has chosen the grouping labels.
uint64_t pages_group_id(const struct route *route, const struct labels *labels);
// Returns an ID for a group key and receiver, for use between peers, whose routes may differ.
uint64_t pages_subject_id(str group_key, str receiver);

struct pages_notification {
    const struct nflog_entry *entry; // NULL: there was no notification
    time_ns sent_at;                 // the entry's own timestamp may be later
};

// Returns the latest notification about a group to the receiver's i-th integration, by any peer.
struct pages_notification pages_last_notification(struct am *am, const struct route *route,
                                                  const struct labels *labels, size_t i);
void pages_put_integration(struct json_writer *w, str kind, uint32_t idx); // "webhook[0]"

// ---- between peers (pages_members.c) -----------------------------------------------------------

// The first byte of a request to the peers.
#define PAGES_QUERY_STATUS    's'
#define PAGES_QUERY_DECISIONS 'd'
#define PAGES_QUERY_FAILURES  'f'

#define PAGES_PEERS_BUSY_TEXT "too many queries to the peers are under way; retry later"

// Queries all peers, this one included, and ends the response with their results as "members".
void pages_query_peers(struct web_request *r, const struct json_writer *begun, str request);
void pages_on_peer_request(void *owner, struct peer_request *q);
void pages_put_decisions(struct json_writer *w, struct am *am, str request); // pages_why.c

// ---- failing notifications (pages_failures.c) --------------------------------------------------

struct peer_failure {
    time_ns since, at; // the first and the latest attempt, by any peer
    str error;
};

struct peer_failures {
    struct map by_key; // the owner calls map_done
};

void pages_put_failures(struct json_writer *w, struct am *am);
// Merges the responses to PAGES_QUERY_FAILURES. The items are in `mem`.
void peer_failures_read(struct peer_failures *all, const struct peer_query *q, struct arena *mem);
// Returns NULL if there is none. An empty key stands for the groups that did not fit in a response.
const struct peer_failure *peer_failures_find(const struct peer_failures *all, str group_key,
                                              const struct integration *in);

struct place pages_place(const struct alert *a, struct arena *mem);
