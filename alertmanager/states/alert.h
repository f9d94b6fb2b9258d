// SPDX-License-Identifier: Apache-2.0
// alert.h: one alert as it was at one moment.
//
// An alert is identified by its labels. Equal label sets share one pointer (base/model/labels.h),
// which serves as the identity everywhere; the fingerprint is only for display and for the wire. A
// struct alert is one reference-counted version. It is immutable once stored, except that the store
// may correct its times. An update creates a new version and merges it with the known one.
//
// Thread: core. Memory: 64 bytes a version; labels, annotations and URLs are shared texts.
#pragma once
#include "base/core/numbers/time.h"
#include "base/model/hold_reason.h"
#include "base/model/labels.h"

struct alert {
    struct labels *labels;
    struct labels *annotations;   // not interned ("loose" in base/model/labels.h)
    struct symbol *generator_url; // not interned
    struct zoned_time starts_at;
    struct zoned_time ends_at; // always set
    time_ns updated_at;        // when this version arrived
    bool is_replica : 1;       // this version came from a peer, not directly from a sender
    bool is_remembered : 1;    // its sender has resent it without a successful evaluation
    bool has_expired : 1;      // a flush has seen ends_at pass, and has set updated_at to it
    bool has_merge_state : 1;  // the store's alert_merge_states has an entry for the alert
    bool has_second_start : 1; // a post with a later startsAt has been merged into this episode
    uint32_t early_s : 7;      // see draft_marks; neither stored nor replicated
    bool awaits_data : 1;      // likewise
    uint32_t refs : 19;        // see ALERT_REFS_MAX
    bool is_timeout : 1;       // ends_at was set by resolve_timeout, not by the sender
    bool is_restored : 1;      // loaded from the disk; part of a struct alert_restored
    // How long before updated_at the alert entered its current state, firing or resolved.
    uint32_t age_ms : 30;
};

#define ALERT_EARLY_S_MAX 127
#define ALERT_AGE_MS_MAX  ((1 << 30) - 1) // 12 days
// A count that reaches this stays there, and that version is never freed. Each group and flush
// holds a reference, so it takes an alert that matches tens of thousands of routes.
#define ALERT_REFS_MAX ((1 << 19) - 1)

// The longest expected delay between a sender's evaluation time and its post. vmalert's default
// delay is half of this.
#define ALERT_EVALUATION_DELAY_MAX DUR_MINUTES(1)

enum alert_outcome {
    OUTCOME_FIRING,
    OUTCOME_RESOLVED,
    OUTCOME_EXPIRED,
};

struct alert_episode { // one period of firing, as this peer observed it by the local clock
    enum alert_outcome outcome;
    // ended_at is 0 while the alert fires. The two are equal if the start was not observed.
    time_ns began_at, ended_at;
};

// What a peer knows about vmalert's hold of an alert (alertmanager/alerts/alert_return.h). Both
// times are by the local clock, and 0 if there is none.
struct sender_hold {
    time_ns returned_at; // when the alert last returned from a hold of five minutes or more
    time_ns since : 63;  // the arrival of the last observed report; 0 unless the alert is held
    // This peer has got only remembered reports, and `since` is the arrival of the first one.
    bool is_start_unknown : 1;
};

// An alert that was loaded from disk at startup, and that its sender has not yet resent or
// resolved. If it is firing, its ends_at is extended (alert_log.h), so that it does not expire
// before the sender can resend it. promised_end keeps the endsAt that the sender gave.
struct alert_restored {
    struct alert alert;
    time_ns promised_end;
    time_ns confirm_by; // a sender that is still running will have resent the alert by this time
    time_ns inhibits_until;
    struct sender_hold hold; // as loaded; the store continues it in the alert's merge state
    // Whether a notification for the alert may have been sent. Only files from releases without the
    // notification ledger set these.
    bool may_have_sent_firing, may_have_sent_resolved;
};

static inline const struct alert_restored *alert_restored(const struct alert *a)
{
    return a->is_restored ? container_of(a, const struct alert_restored, alert) : NULL;
}

static inline str alert_name(const struct alert *a)
{
    return labels_value(a->labels, S("alertname"), NULL);
}

// Returns endsAt as the sender gave it, without the extension after a restart.
static inline time_ns alert_promised_end(const struct alert *a)
{
    return a->is_restored ? alert_restored(a)->promised_end : a->ends_at.t;
}

// Returns for how long the last post was valid.
static inline dur_ns alert_lifetime(const struct alert *a)
{
    return sub_saturated(alert_promised_end(a), a->updated_at);
}

// Returns whether endsAt has passed. An alert that arrived resolved stays resolved even if the wall
// clock is set back.
static inline bool alert_is_resolved(const struct alert *a, time_ns now)
{
    return a->ends_at.t != TIME_UNSET && a->ends_at.t <= MAX(now, a->updated_at);
}

// Returns whether the alert was already resolved when it arrived, as opposed to having expired.
static inline bool alert_is_resolution(const struct alert *a)
{
    return a->ends_at.t <= a->updated_at && !a->has_expired;
}

// Like alert_is_resolved, but an expiry after `expired_until` does not count yet, because a peer
// may have received a resend.
static inline bool alert_is_over(const struct alert *a, time_ns now, time_ns expired_until)
{
    return alert_is_resolved(a, now) && a->ends_at.t <= MAX(a->updated_at, expired_until);
}

// Returns whether the lifetime of `a` (from its arrival to its endsAt) is more than twice that of
// `known`.
static inline bool alert_outlasts(const struct alert *a, const struct alert *known)
{
    dur_ns lifetime = alert_lifetime(known);
    return sub_saturated(a->ends_at.t, a->updated_at) > mul_saturated(lifetime, 2);
}

#define ALERT_HOLD_MAX    DUR_HOURS(1)
#define ALERT_CONFIRM_MAX DUR_MINUTES(2) // the longest wait for a resend; see confirm_by

// Returns how long a firing alert is kept without a post, after a restart or in a partition: four
// lifetimes, from its last post to its endsAt. A Prometheus that has restarted may keep the alert
// pending for ten minutes, and its default lifetime is four.
static inline dur_ns alert_hold(const struct alert *a)
{
    dur_ns lifetime = sub_saturated(a->ends_at.t, a->updated_at);
    return MIN(mul_saturated(lifetime, a->is_timeout ? 1 : 4), ALERT_HOLD_MAX);
}

// Returns when this process learned that the alert began to fire or resolved, to a millisecond.
static inline time_ns alert_changed_at(const struct alert *a, time_ns now)
{
    bool has_expired = a->ends_at.t > a->updated_at && alert_is_resolved(a, now);
    return has_expired ? a->ends_at.t : sub_saturated(a->updated_at, DUR_MS(a->age_ms));
}

// Returns since when a firing alert has fired. That is its startsAt, unless the alert arrived
// earlier. A post without startsAt gets its endsAt as the start, as in upstream.
static inline time_ns alert_firing_since(const struct alert *a)
{
    return MIN(a->starts_at.t, alert_changed_at(a, TIME_MIN));
}

static inline void alert_set_changed_at(struct alert *a, time_ns at)
{
    a->age_ms = (uint32_t)CLAMP(a->updated_at / DUR_MS(1) - at / DUR_MS(1), 0, ALERT_AGE_MS_MAX);
}

static inline struct alert *alert_ref(struct alert *a)
{
    if (a->refs < ALERT_REFS_MAX)
        a->refs++;
    return a;
}

void alert_unref(struct alert *a); // NULL is fine
DEFER_PTR(struct alert, alert_unref)

// Prefetches the memory that later iterations of a loop over `alerts` will need. Call it in each
// iteration, with the current index.
void alert_prefetch(struct alert *const *alerts, size_t count, size_t at);

// ---- drafts: alerts as a sender posts them ------------------------------------------------------

// What Tocsin's vmalert adds to a posted alert. Each member is 0 if its JSON field is not given.
//
//   remembered    true: the sender has not just evaluated the alert (alert_draft.is_remembered)
//   awaits        "data": it is remembered because its datasource lacks recent data, and so
//                 keeps inhibiting other alerts
//   heldReason    why it is remembered, as in vmalert's API; only the web UI uses this
//   returnedAt    since then the sender observes it again, and its `for` has not passed. The
//                 report counts as remembered if the alert had resolved by then, and otherwise
//                 as observed, whatever `remembered` says
//   eventsFrom,   the ends of the first and the last missed interval of the logs, if only such
//   eventsUntil   intervals have fired the alert
//   earlySeconds  digits in a string, up to 127: it counts as that much older for group_wait
struct draft_marks {
    time_ns returned_at, events_from, events_until;
    uint8_t early_s;
    bool awaits_data;
    enum hold_reason hold_reason : 8;
};

// Returns false if the key names no mark. A malformed value counts as not given, as upstream
// ignores it.
bool draft_marks_set(struct draft_marks *marks, str key, str value);

// Everything is borrowed. A time that was not given is TIME_UNSET.
struct alert_draft {
    struct label *labels; // in any order; completing sorts them and drops empty values
    size_t label_count;
    struct label *annotations; // sorted when completed; empty values stay
    size_t annotation_count;
    struct zoned_time starts_at, ends_at;
    str generator_url;
    dur_ns waited; // how long the post had waited unread at the `now` of alert_draft_complete
    struct draft_marks marks;
    bool is_remembered;
    bool is_utf8;    // all strings are known to be valid UTF-8
    bool is_timeout; // set by alert_draft_complete
    uint64_t hash;   // label_set_hash of the labels; 0 unless alert_draft_prepare succeeded
};

#define ALERT_LABELS_MAX 1024 // The limit for labels, and separately for annotations.

// Does the part of alert_draft_complete that needs neither clock nor configuration: sorts, checks
// and hashes the labels. May run on any thread. Errors are left for alert_draft_complete to report.
void alert_draft_prepare(struct alert_draft *d, enum name_mode mode, uint64_t seed);

// Fills in missing times, drops labels with an empty value and validates the rest. The alert then
// counts as firing if ends_at is after now. Errors: ERR_INVALID with upstream's texts ("invalid
// label set: invalid name \"a b\"") and ERR_LIMIT. The times are filled in even after an error,
// because the metrics also count invalid drafts as firing or resolved.
bool alert_draft_complete(struct alert_draft *d, struct zoned_time now, dur_ns resolve_timeout,
                          enum name_mode mode, struct err *err);

struct labels *alert_draft_labels(struct label_store *store,
                                  const struct alert_draft *d); // returns a new reference

// Creates a version from a completed draft; the caller owns its one reference. If the annotations
// or the URL equal those of `known` (which may be NULL), the two versions share them.
struct alert *alert_new_after(const struct alert *known, struct labels *labels /* takes */,
                              const struct alert_draft *d, time_ns updated_at);
// Returns a new version with the same content, but with is_restored cleared.
struct alert *alert_copy(const struct alert *a);
// Returns a new version without annotations and URL. It is restored if `a` is.
struct alert *alert_copy_without_texts(const struct alert *a);
// Replaces the annotations and the URL by those of `from`. `a` must not be shared yet.
void alert_share_texts(struct alert *a, const struct alert *from);
// Returns whether the annotations and URLs are equal apart from the numbers in them.
bool alert_has_same_wording(const struct alert *a, const struct alert *b);
// Like alert_new_after, for an alert that is loaded from the disk. The caller sets the additional
// members of struct alert_restored.
struct alert_restored *alert_restored_new(const struct alert *known,
                                          struct labels *labels /* takes */,
                                          const struct alert_draft *d, time_ns updated_at);
struct alert_restored *alert_restored_copy(const struct alert *a); // for one that a peer has loaded
// Gives a firing alert the times that alert_log.h describes, counted from `now`.
void alert_restored_hold(struct alert_restored *r, time_ns now);

// ---- merging -----------------------------------------------------------------------------------

// Returns whether `update` starts or ends while `known` is firing. Only then are the two merged;
// otherwise `update` replaces `known`.
bool alert_overlaps(const struct alert *known, const struct alert *update);
// Like alert_overlaps, but returns false if `known` was loaded from disk and `update` has a later
// startsAt. The alert may have resolved and fired again while this process was down.
bool alert_continues(const struct alert *known, const struct alert *update);

// Merges `known` into `update`, which must not be shared yet. The result has the content of the
// version that was updated later (`update` on a tie), and the earlier start. The end follows
// upstream: it is that of the newer version, or the older version's if that is later and either
// both have resolved, or the newer one fires and the older one's endsAt came from its sender.
void alert_merge(const struct alert *known, struct alert *update, time_ns now);

// ---- sorting ------------------------------------------------------------------------------------

// The sort key of an alert within a notification: the label job, then instance, then the whole
// label set. Alerts that have job or instance come before those that lack it.
struct alert_rank {
    str first[2]; // the values of job and instance; p is NULL if the label is missing
    const struct labels *labels;
};

struct alert_rank alert_rank(const struct labels *labels);
int alert_rank_cmp(const struct alert_rank *a, const struct alert_rank *b);
