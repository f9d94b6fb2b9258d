// SPDX-License-Identifier: Apache-2.0
// alert.h: one alert as it was at one moment.
//
// An alert is known by its labels: equal sets are one pointer (base/model/labels.h), and that
// pointer is its identity everywhere; the fingerprint is only for people and for the wire. A struct
// alert is a version: immutable once stored, but for corrections of its times by the store, shared
// by reference. News about an alert makes another version, merged with the one known.
//
// Thread: core. Memory: 64 bytes a version; labels, annotations and URLs are shared texts.
#pragma once
#include "base/core/time.h"
#include "base/model/labels.h"

struct alert {
    struct labels *labels;
    struct labels *annotations;   // loose
    struct symbol *generator_url; // the same
    struct zoned_time starts_at;
    struct zoned_time ends_at; // always set
    time_ns updated_at;        // when this version arrived
    bool is_replica : 1;       // a peer has sent this version, and no sender of ours
    bool is_remembered : 1;    // its sender has resent it without a successful evaluation
    bool has_expired : 1;      // a flush has seen ends_at pass, and has set updated_at to it
    bool has_merge_state : 1;  // in the store's alert_merge_states
    uint32_t refs : 28;
    bool is_timeout : 1;  // the end was set by resolve_timeout, not by the sender
    bool is_restored : 1; // comes from before a restart, see struct alert_restored
    // How long before updated_at the first version in this state, firing or resolved, arrived.
    uint32_t age_ms : 30;
};

#define ALERT_AGE_MS_MAX ((1 << 30) - 1) // 12 days

// By how much a sender's times may lie before its posts; vmalert's default is half of it.
#define ALERT_EVALUATION_DELAY_MAX DUR_MINUTES(1)

enum alert_outcome {
    OUTCOME_FIRING,
    OUTCOME_RESOLVED,
    OUTCOME_EXPIRED,
};

struct alert_episode { // as this peer has seen it, by its own clock
    enum alert_outcome outcome;
    time_ns began_at, ended_at; // the second is 0 while it fires; equal: the start was not seen
};

// An alert that was known before a restart, until its sender confirms or ends it. A firing one is
// held for longer (alert_log.h), so that a sender that still repeats it is not contradicted; the
// end that was really promised lies before ends_at then.
struct alert_restored {
    struct alert alert;
    time_ns promised_end;
    time_ns confirm_by; // senders that are alive have spoken by then
    time_ns inhibits_until;
    // Stored by a release without a ledger: some destination may have received this.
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

// The end as the sender promised it.
static inline time_ns alert_promised_end(const struct alert *a)
{
    return a->is_restored ? alert_restored(a)->promised_end : a->ends_at.t;
}

// An alert that was over when it arrived stays so if the wall clock is set back.
static inline bool alert_is_resolved(const struct alert *a, time_ns now)
{
    return a->ends_at.t != TIME_UNSET && a->ends_at.t <= MAX(now, a->updated_at);
}

// Was the alert over when it arrived?
static inline bool alert_is_resolution(const struct alert *a)
{
    return a->ends_at.t <= a->updated_at && !a->has_expired;
}

// As alert_is_resolved, but an expiry after `expired_until` does not count yet: a peer may have had
// a resend.
static inline bool alert_is_over(const struct alert *a, time_ns now, time_ns expired_until)
{
    return alert_is_resolved(a, now) && a->ends_at.t <= MAX(a->updated_at, expired_until);
}

// Is its lifetime much longer than that of the known version?
static inline bool alert_outlasts(const struct alert *a, const struct alert *known)
{
    dur_ns lifetime = sub_saturated(alert_promised_end(known), known->updated_at);
    return sub_saturated(a->ends_at.t, a->updated_at) > mul_saturated(lifetime, 2);
}

// When the alert began to fire or resolved, as this process learned it; to a millisecond.
static inline time_ns alert_changed_at(const struct alert *a, time_ns now)
{
    bool has_expired = a->ends_at.t > a->updated_at && alert_is_resolved(a, now);
    return has_expired ? a->ends_at.t : sub_saturated(a->updated_at, DUR_MS(a->age_ms));
}

static inline void alert_set_changed_at(struct alert *a, time_ns at)
{
    a->age_ms = (uint32_t)CLAMP(a->updated_at / DUR_MS(1) - at / DUR_MS(1), 0, ALERT_AGE_MS_MAX);
}

static inline struct alert *alert_ref(struct alert *a)
{
    a->refs++;
    return a;
}

void alert_unref(struct alert *a); // NULL is fine
DEFER_PTR(struct alert, alert_unref)

// For whoever goes through many alerts, which lie all over the memory: what each step will need is
// fetched while earlier ones are worked on. Call it for each `at` in turn.
void alert_prefetch(struct alert *const *alerts, size_t count, size_t at);

// ---- what a sender says about an alert ---------------------------------------------------------

// Everything is borrowed. A time that was not given is TIME_UNSET.
struct alert_draft {
    struct label *labels; // in any order; sorted, and cut to those with a value, when completed
    size_t label_count;
    struct label *annotations; // sorted when completed; empty values stay
    size_t annotation_count;
    struct zoned_time starts_at, ends_at;
    str generator_url;
    dur_ns waited; // between its arrival and the `now` with which it is completed and stored
    bool is_remembered;
    bool is_utf8;    // all its texts are known to be
    bool is_timeout; // set when completed
    uint64_t hash;   // label_set_hash of a prepared one; 0: it is not
};

#define ALERT_LABELS_MAX 1024 // and as many annotations

// The part of completing that needs neither clock nor configuration, for any thread: sorts, checks
// and hashes. What is wrong with one, completing finds again and says.
void alert_draft_prepare(struct alert_draft *d, enum name_mode mode, uint64_t seed);

// Fills in the times that are missing, drops labels without a value and checks the rest. Then the
// alert counts as firing if ends_at is after now. Errors: ERR_INVALID with upstream's texts
// ("invalid label set: invalid name \"a b\"") and ERR_LIMIT. The times are filled in even then:
// metrics count drafts before they are judged.
bool alert_draft_complete(struct alert_draft *d, struct zoned_time now, dur_ns resolve_timeout,
                          enum name_mode mode, struct err *err);

struct labels *alert_draft_labels(struct label_store *store,
                                  const struct alert_draft *d); // a reference

// A version from a completed draft; one reference, the caller's. It shares what it repeats of the
// known version (NULL: none): the same annotations or URL are the same pointer.
struct alert *alert_new_after(const struct alert *known, struct labels *labels /* takes */,
                              const struct alert_draft *d, time_ns updated_at);
// A new version with the same content, which is not restored.
struct alert *alert_copy(const struct alert *a);
// Replaces annotations and URL by those of `from`. Nobody else refers to `a` yet.
void alert_share_texts(struct alert *a, const struct alert *from);
// The same as alert_new_after for one from before a restart; the caller sets what struct
// alert_restored adds.
struct alert_restored *alert_restored_new(const struct alert *known,
                                          struct labels *labels /* takes */,
                                          const struct alert_draft *d, time_ns updated_at);

// ---- merging -----------------------------------------------------------------------------------

// Do both versions belong to one episode? Only then are they merged; else the new one replaces the
// old.
bool alert_overlaps(const struct alert *known, const struct alert *news);
// The same, and what was held over a restart makes no exception: a sender that names a later start
// speaks of another episode, whatever it was that the restart kept us from hearing.
bool alert_continues(const struct alert *known, const struct alert *news);

// Both as one version: everything from the one updated later (news on a tie), the earlier start,
// and the end by upstream's rule: a resolution stands, an end promised by a sender is not shortened
// by a time-out. Changes `news`, which nobody else refers to yet.
void alert_merge(const struct alert *known, struct alert *news, time_ns now);

// ---- order and texts ---------------------------------------------------------------------------

// The order inside a notification: label job, then instance (having it goes before lacking it),
// then the label set. A rank has these looked up, for sorting.
struct alert_rank {
    str first[2]; // NULL: it lacks that label
    const struct labels *labels;
};

struct alert_rank alert_rank(const struct labels *labels);
int alert_rank_cmp(const struct alert_rank *a, const struct alert_rank *b);
