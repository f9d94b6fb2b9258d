// SPDX-License-Identifier: Apache-2.0
// alert.h: one alert of an alerting rule: its labels, its annotations, and what was sent of it.
// alert_life.h has its state.
#pragma once
#include "base/core/containers/first_key.h"
#include "base/model/labels.h"
#include "rules/rule/alert_life.h"

// What posts say about an alert beyond upstream's fields: see struct draft_marks in
// alertmanager/states/alert.h. Each is 0 unless it applies, and none is stored.
struct alert_marks {
    // The evaluation that returned the firing alert after others could not, until `for` has passed.
    // One that finds it between its two thresholds counts as such.
    time_ns returned_at;
    // The first and the last missed interval of the logs, if only such intervals have fired it.
    time_ns events_from, events_until;
    uint8_t early_s;     // the part of alert_moves.lead by which `start` could not be backdated
    bool was_missing;    // from a response before returned_at
    uint32_t counted_ms; // the part of `for` that had passed before returned_at
};

enum alert_check { // of an alert from an old state file (rules/group/stored_check.h)
    ALERT_CHECK_NONE,
    ALERT_CHECK_DUE,      // remote read has yet to respond
    ALERT_CHECK_DISPUTED, // it does not know the firing alert, but a notifier may
    ALERT_CHECK_RESUMED,  // it is pending, and another replica may have observed the downtime
};

struct rule_alert {
    uint64_t id;
    uint32_t refs;         // one for the rule, and one for each entry in a notifier's queue
    uint32_t stored_index; // its index in the state file's snapshot, if it is in that
    struct labels *labels;
    // The labels of its series that cannot be read from `labels`: those that the rule removes or
    // sets to the same value, and those that are named exported_… already. Usually there are none,
    // and it is NULL. It is not stored. rule_episode.h makes the series' labels from both sets.
    struct labels *covered;
    struct label *annotations; // sorted by name; one heap block that also holds the strings
    size_t annotation_count;
    double value;
    bool is_seen; // returned by the current evaluation
    enum alert_check check : 8;

    // Sending.
    bool is_remembered;     // it was last sent without a fresh evaluation ("remembered")
    bool is_in_question;    // it is missing, and an inquiry has yet to decide and send it
    bool awaits_value;      // its resolution is not sent yet (rules/group/recovery_value.h)
    time_ns end, last_sent; // the endsAt and the time of its last post, or TIME_UNSET
    uint64_t missed_by;     // a bit mask of the notifiers that did not get what was last sent
    uint64_t owed_to; // a bit mask of the notifiers that have not received its start or resolution
    time_ns unaccepted_since; // the clock when it fired, or 0 once a notifier has accepted that

    struct alert_life life;
    struct alert_marks marks;
    // Set if a reload has given this alert to several rules that could produce it. Cleared once an
    // evaluation shows whether this rule does.
    struct alert_copies *copies;
};
KEY_COMES_FIRST(struct rule_alert, id);

// Code that keeps an alert beyond the call that passed it must hold a reference.
struct rule_alert *rule_alert_ref(struct rule_alert *a);
void rule_alert_unref(struct rule_alert *a);

static inline bool rule_alert_is_active(const struct rule_alert *a) // pending or firing
{
    return a->life.state != ALERT_INACTIVE;
}

static inline bool rule_alert_is_pending(const struct rule_alert *a)
{
    return alert_life_shown(&a->life) == ALERT_PENDING;
}

static inline bool rule_alert_is_firing(const struct rule_alert *a)
{
    return alert_life_shown(&a->life) == ALERT_FIRING;
}

// Adds an annotation, unless the alert has one of that name. Its next episode starts without it.
void alert_annotate(struct rule_alert *a, struct label annotation);

// Estimates the memory that an alert takes.
uint64_t alert_bytes(const struct label *labels, size_t label_count, uint64_t annotation_bytes);

// Returns the FNV-1a 64 hash of name, value and 0xff for each label except __name__.
uint64_t alert_id(const struct label *sorted, size_t count);
