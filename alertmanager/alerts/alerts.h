// SPDX-License-Identifier: Apache-2.0
// alerts.h: the alerts that are known: the newest version of each, until it is over.
//
// Whoever wants to hear of every version (inhibition, dispatch) subscribes;
// subscribers are called one after another inside the put, in the order in which they came, so
// versions of one alert can't overtake each other and nothing is queued (upstream's channels do
// both). What a restart must not forget goes to the log of alerts first. alert_update.h decides
// what a post or a peer's replica makes of a known alert.
//
// When memory is short, states/alert_quota.h rejects new alerts. Known alerts are still refreshed
// and resolved, but those of a large name keep the annotations that they have.
//
// Thread: core. Cost of an alert that is sent again: one table lookup and one allocation of 64
// bytes. Memory: 80 bytes per alert beside its texts.
#pragma once
#include "alertmanager/alerts/alert_shedding.h"
#include "alertmanager/alerts/alert_update.h"
#include "alertmanager/states/alert_log.h"
#include "base/core/list.h"
#include "base/core/map.h"
#include "base/env/env.h"

struct alerts;

#define ALERTS_MAX       2000000 // default of alerts_max
#define ALERTS_BATCH_MAX 256     // visited by a walk in one loop turn

struct alerts_options {
    struct env *env;
    struct label_store *labels;
    size_t alerts_max;          // 0: ALERTS_MAX
    size_t per_alertname_limit; // 0: none
    dur_ns gc_interval;         // > 0
    struct alert_log *log;      // used by puts until it is closed; NULL: a restart forgets all
};

struct alerts_stats {
    size_t count;             // alerts held
    size_t unconfirmed;       // of them: nothing was heard of since a restart
    uint64_t limited;         // refused by per_alertname_limit
    uint64_t refused_full;    // refused by alerts_max
    uint64_t merged, created; // versions that met a known one, that did not
    uint64_t ignored;         // posts that a later or better report has overruled
    uint64_t contested;       // episodes that fired again after their resolution
    uint64_t clock_jumps;     // that alerts_follow_clock has followed
    size_t tombstones;
    uint64_t tombstones_evicted;
    time_ns dropped_end; // the latest end of those that were collected; 0: none was
};

// One who hears of alerts. Filled by its owner, who takes it off before it goes.
struct alerts_subscriber {
    struct list node;
    const char *name; // of metrics: "dispatcher", "inhibitor"
    // A version was stored. is_created: no version of this alert was known.
    void (*on_alert)(void *owner, struct alert *a, bool is_created);
    // The alert was over and has been dropped. NULL: not wanted.
    void (*on_dropped)(void *owner, struct alert *a);
    // Must this resolved alert stay in the store? NULL: no.
    bool (*needs)(void *owner, const struct alert *a);
    // An alert was refused by the limit per name. NULL: not wanted.
    void (*on_limited)(void *owner, const struct alert *a);
    void *owner;
    uint64_t writes; // calls of on_alert, for metrics; kept by the store
};

struct alerts *alerts_new(const struct alerts_options *opt);
void alerts_free(struct alerts *s); // NULL is fine; subscribers have left

void alerts_subscribe(struct alerts *s, struct alerts_subscriber *sub);
void alerts_unsubscribe(struct alerts *s, struct alerts_subscriber *sub); // not in: nothing

// Stores completed drafts, in order, with one `now` for all. Those over the limit per name are left
// out and counted. False: the draft at *ret_done and those behind it were not taken, and the sender
// must be told: ERR_LIMIT (alerts_max) or ERR_BUDGET.
bool alerts_put(struct alerts *s, const struct alert_draft *drafts, size_t count, time_ns now,
                size_t *ret_done, struct err *err);

// Takes back what the log kept over a restart; once, in the loop turn of alert_log_open. No log:
// nothing.
void alerts_read_log(struct alerts *s);
// Stores one version as it is, merged with what is known. False: as for alerts_put.
bool alerts_restore(struct alerts *s, struct alert *a /* takes */, struct err *err);

// Is everything that was put on the disk? False: not yet; w is woken then.
bool alerts_are_durable(struct alerts *s, struct waiter *w);
// The caller has seen this version resolved. If it merely expired, a restart must not extend it.
void alerts_record_expiry(struct alerts *s, struct alert *a);

// Called when an episode begins, and when it has resolved. An expiry is reported when a flush sees
// it, and at the latest before the alert is replaced or dropped.
typedef void alerts_episode_fn(void *owner, struct alert *a, struct alert_episode episode);
void alerts_on_episode(struct alerts *s, alerts_episode_fn *on_episode, void *owner);

// ---- peers -------------------------------------------------------------------------------------

// Called after a post was stored; `known` is the version that it replaced, or NULL.
typedef void alerts_post_fn(void *owner, const struct alert *known, const struct alert *a,
                            enum post_effect effect);
void alerts_on_post(struct alerts *s, alerts_post_fn *on_post /* NULL: nobody */, void *owner);

// See alert_update_by_replica. False: a limit leaves no room for the alert.
bool alerts_merge(struct alerts *s, struct alert *replica /* takes */,
                  const struct alert_merge_state *merge_state, bool may_take,
                  enum replica_effect *ret);
struct alert_merge_state alerts_merge_state_of(const struct alerts *s,
                                               const struct alert *a); // a stored one

// In a cluster, keeps the remaining lifetimes if the wall clock has jumped. Call it before reading
// and before a batch of alerts_merge.
void alerts_follow_clock(struct alerts *s);
// The peers have been asked about all alerts that end by then. TIME_MAX: there are no peers.
void alerts_believe_expiries(struct alerts *s, time_ns until);
bool alerts_are_replicated(const struct alerts *s); // is there such a peer?
// Has the alert resolved, or expired with no later endsAt at any peer?
bool alerts_is_over(const struct alerts *s, const struct alert *a, time_ns now);
bool alerts_inhibits(const struct alerts *s, const struct alert *a, time_ns now);
// Not 0: the alert is no reason for a notification yet, and is worth another look after that time.
// Either the peers are being asked about its expiry, or it is a replica and more are arriving, of
// which one may inhibit it.
dur_ns alerts_awaits_peers(const struct alerts *s, const struct alert *a, time_ns now);

// ---- reading -----------------------------------------------------------------------------------

// The newest version, or NULL. Borrowed: valid until the next put or the loop's next turn.
struct alert *alerts_find(const struct alerts *s, const struct labels *labels);

// All alerts, those included that are over and not yet collected; in order of arrival until some
// have gone: for (size_t i = 0; (a = alerts_next(s, &i)); ). A cursor may be kept while alerts come
// and go: what is there all the time comes once.
struct alert *alerts_next(const struct alerts *s, size_t *cursor);

// The same by labels_number, which is below alerts_numbers_end; NULL: none.
struct alert *alerts_at(const struct alerts *s, size_t number);
size_t alerts_numbers_end(const struct alerts *s);

// The index for filters (a signature file: Faloutsos, Christodoulakis 1984). Each value of a label
// stands for a few of 64 bits, and those of each alert's values are kept side by side.
uint64_t alerts_value_bits(str value);
// As alerts_next, but passes over those that lack one of the bits, in a nanosecond each.
struct alert *alerts_next_with(const struct alerts *s, uint64_t bits, size_t *cursor);

// A subscriber's way to learn what is held already, ALERTS_BATCH_MAX alerts a loop turn. Of those
// that are put meanwhile he hears as news, and may meet them again. Fill in visit, on_end (may be
// NULL) and owner, then begin.
struct alerts_walk {
    void (*visit)(void *owner, struct alert *a);
    void (*on_end)(void *owner); // after the last turn; not if beginning or finishing did it all
    void *owner;

    struct env *env;
    const struct alerts *alerts; // NULL: done
    size_t cursor;
    struct timer timer;
};

void alerts_walk_begin(struct alerts_walk *w, struct env *env, const struct alerts *alerts);
void alerts_walk_finish(struct alerts_walk *w); // the rest at once
void alerts_walk_cancel(struct alerts_walk *w);

static inline bool alerts_walk_is_done(const struct alerts_walk *w)
{
    return !w->alerts;
}

struct alerts_stats alerts_stats(const struct alerts *s);
const struct alert_shedding *alerts_shedding(const struct alerts *s);
