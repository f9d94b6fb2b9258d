// SPDX-License-Identifier: Apache-2.0
// owed.h: the dispatcher's third layer, and the only one that edits the ledger's records. It keeps
// what a destination is owed when routes are edited, peers leave or a receiver fails. It returns
// what has to be scheduled, and schedules nothing itself.
//
// A pager identifies an incident by the group key, which contains the route's matchers and the
// group labels. Suppose that an alert is paged at 10:00, and its route's matchers are edited at
// 10:05. Upstream pages again under the new key, and never sends "resolved" under the former key.
//
// A "rerouted incident" is a record with open alerts that are no longer routed to the record's
// group. One group at a time flushes the record, together with those rerouted alerts:
//
//   1. If the record's route (its "home") still exists and has other alerts, its group does that.
//   2. If the route is gone, the "heir" does. That is a group with the same labels, receiver and
//      destination that has one of the alerts. It continues the incident under the former key, and
//      sends nothing again.
//   3. Otherwise the incident's own group does. That group has no entries, and only sends what the
//      destination is still owed.
//
// The home's or the heir's group is the record's "host".
//
// A receiver with another name may reach other people at the same destination. If an alert is now
// routed to such a receiver, that receiver takes over what the former receiver was owed. It is also
// notified of the firing alerts again.
//
// Nothing of this is stored: every dispatcher derives it from the ledger and the alerts.
#pragma once
#include "alertmanager/dispatch/rules/rules.h"

// ---- rerouted_match.c: the steps of a search ---------------------------------------------------

// Fills `unmatched`. Returns false if the time slice ends before all records are indexed.
bool rerouted_index_records(struct dispatcher *d);
void rerouted_clear_unmatched(struct rerouted_incidents *all);
bool rerouted_is_relevant(struct dispatcher *d, const struct ledger_record *r, uint64_t hash);
// Returns the record's integration, or NULL if the destination has left its receiver.
const struct integration *record_integration(const struct config *c, const struct ledger_record *r);
// These pass on what is owed to a destination that has left its receiver. The first returns whether
// another integration has taken it over. The second returns the successor's record, or else `r`.
bool rerouted_pass_to_replacement(struct dispatcher *d, struct ledger_record *r,
                                  const struct alert *a);
struct ledger_record *rerouted_pass_to_successor(struct dispatcher *d, struct ledger_record *r,
                                                 const struct alert *a, uint64_t hash);
bool rerouted_is_in_home_group(const struct dispatcher *d, const struct alert *a,
                               const struct ledger_record *r);
struct rerouted_incident *rerouted_new(struct dispatcher *d, struct ledger_record *r,
                                       const struct alert *a);
// Returns whether the entry's group is the incident's heir now.
bool rerouted_offer_inheritance(struct group_entry *m, struct rerouted_incident *o, uint64_t hash);
// Returns whether the last search has found the alert open in the ledger, and not in the store.
bool rerouted_lacks(void *dispatcher, const struct alert *a);
bool group_finds_unseen_episode(struct group *g, time_ns began_at); // call it after a flush
void rerouted_done(struct dispatcher *d);                           // after all groups were freed

// ---- rerouted.c --------------------------------------------------------------------------------

struct group *rerouted_find_host(const struct rerouted_incident *o); // or NULL
void rerouted_add_alert(struct rerouted_incident *o, struct labels *labels);
// Calls `visit` for each rerouted incident that has the alert with these labels.
typedef void rerouted_incident_fn(void *owner, const struct rerouted_incident *o);
void rerouted_visit(const struct dispatcher *d, const struct labels *labels,
                    rerouted_incident_fn *visit, void *owner);
// Moves the record of `o` to `own`, which is the record under its heir's own key. If that is not
// safe, this adds the heir's alerts to the incident instead, and returns false.
bool rerouted_move_to_new_key(const struct group *g, struct rerouted_incident *o,
                              struct ledger_record *own);
// Returns whether the destination of `r` has got this episode under a former key of the group.
bool rerouted_has_delivered(const struct group *g, const struct ledger_record *r,
                            const struct ledger_episode *e);
size_t group_count_sent_elsewhere(const struct notify_group *n, const struct ledger_record *r);

// An alert that was notified under a group's key, but is routed elsewhere now.
struct rerouted_alert {
    struct alert *alert;
    uint64_t hash;
    const struct ledger_record *record;
};

// Appends a struct rerouted_alert to `out` for each alert that the group's notifications must
// include although it is routed elsewhere. Returns their number.
size_t group_put_rerouted_alerts(const struct group *g, struct buf *out);
// Sets `mute` and is_withdrawn of such an alert, by the routes that it has now.
void rerouted_apply(const struct group *g, struct notify_alert *a, time_ns now);

enum rerouted_step { REROUTED_WAIT, REROUTED_FLUSH, REROUTED_FREE };
// Drops what the incident no longer needs, and returns what to do with o->group, which is due.
enum rerouted_step rerouted_prune(struct rerouted_incident *o);
void rerouted_free(struct rerouted_incident *o); // NULL is fine

// ---- owed_pages.c ------------------------------------------------------------------------------

struct received_page {
    uint64_t group_destination; // for peers with the same route
    uint64_t destination;       // for peers with other routes; 0: they must not adopt the page
    struct ledger_episode episode;
};

// A page is known if this peer owed it already, or knows that it was delivered.
enum adoption { PAGE_WAS_DELIVERED_UNDER_FORMER_KEY, PAGE_IS_KNOWN, PAGE_IS_NEW };

void group_share_owed_pages(struct group *g, struct slice *slice); // NULL: without a time limit
// Returns false if the page is malformed. `skew` is this peer's monotonic clock minus the writer's.
bool owed_page_read(struct cursor *c, dur_ns skew, struct received_page *ret);
bool owed_page_is_for(const struct received_page *page, const struct group *g, size_t i,
                      bool has_other_routes);
// Enters a peer's owed page into the record of the group's i-th integration.
enum adoption owed_page_adopt(struct group *g, size_t i, const struct ledger_episode *owed_page);

// ---- fallback.c: `g` is a fallback's group -----------------------------------------------------

struct fallback_status {
    dur_ns check_in;     // DUR_MAX: no further check is needed
    mono_ns next_due_at; // of the waiting_count pages that are owed, and not due to fall back yet
    uint32_t waiting_count;
    bool is_any_newly_due;
};

struct fallback_status fallback_check(struct group *g);
struct group *fallback_primary(const struct group *g); // or NULL
// These three are like the functions of an escalation (rules/rules.h).
void fallback_apply(const struct group *g, struct notify_alert *a);
bool fallback_keeps_resolved(const struct group *g, const struct labels *labels);
mono_ns fallback_page_at(const struct group *g, const struct labels *labels);
void group_put_fallback_reason(struct notify_group *n, struct buf *out);

// ---- postponed.c -------------------------------------------------------------------------------

// Returns whether the alert is owed nothing but a "resolved" that muting has postponed.
bool postponed_has_alert(void *dispatcher, const struct alert *a);
void postponed_give_up(const struct dispatcher *d, const struct alert *a); // at all destinations

// ---- peer_news.c, imports.c --------------------------------------------------------------------

// Sets *ret_in to the local integration that the log entry is about, or to NULL.
struct ledger_record *records_merge_entry(struct dispatcher *d, const struct notify_log_key *key,
                                          const struct notify_log_entry *entry,
                                          const struct integration **ret_in);
// Call it when `a` replaces a version that was held.
void group_forget_hold_if_fired(struct group *g, const struct alert *held, const struct alert *a);
void group_import(struct group *g, const struct alert_restored *restored);     // as the alert joins
void group_import_wait(struct group *g, const struct alert *a, mono_ns since); // a step of that
