// SPDX-License-Identifier: Apache-2.0
// history_event.h: one event of the history, as it is queued, stored, sent to peers and shown.
//
// An event is encoded as a protobuf message, whose field numbers are those of FIELDS in
// history_event.c. Times and hashes are fixed64. Each alert of a notification takes nine bytes: its
// fingerprint, little-endian, and 1 if it is resolved. Readers skip unknown fields. Release 0.6.0
// writes no field from 34 on, and earlier releases write no field from 31 on.
//
// Thread: any.
#pragma once
#include "base/core/numbers/time.h"
#include "base/model/labels.h"
#include "base/text/json/json_writer.h"

// Longer parts are cut, so that every event fits into one message to a peer.
#define HISTORY_EVENT_BYTES_MAX  56000
#define HISTORY_LABELS_BYTES_MAX 6000 // for one set of labels or annotations
#define HISTORY_TEXT_BYTES_MAX   1024
#define HISTORY_MEMBERS_MAX      4000
#define HISTORY_MEMBER_BYTES     9

#define HISTORY_ROLE_TEST "test" // the role of a test notification, which has no route

// These numbers are stored on disk. For the kinds up to HISTORY_ACK, an event's subject is the
// alert's fingerprint.
enum history_kind {
    HISTORY_FIRING = 1,
    HISTORY_RESOLVED, // derived from HISTORY_FIRING by each peer, and never sent
    HISTORY_MUTED,
    HISTORY_ACK,
    // For the next two kinds, the subject identifies the notification: it is the same for all
    // attempts to one destination until one succeeds.
    HISTORY_DELIVERED,
    HISTORY_FAILED, // one event for all attempts, until a further alert begins to fire
    HISTORY_SILENCE,
    HISTORY_GAP, // a peer has lost events
    HISTORY_KIND_END
};

#define HISTORY_KIND_BIT(kind) (1U << (kind))
#define HISTORY_KINDS_ALL (HISTORY_KIND_BIT(HISTORY_KIND_END) - HISTORY_KIND_BIT(HISTORY_FIRING))
#define HISTORY_KINDS_NOTIFICATION                                                                 \
    (HISTORY_KIND_BIT(HISTORY_DELIVERED) | HISTORY_KIND_BIT(HISTORY_FAILED))

bool history_kind_parse(str name, enum history_kind *ret);

static inline bool history_kind_is_of_alert(enum history_kind kind)
{
    return kind <= HISTORY_ACK;
}

// A member that is 0 or empty is absent. Texts are borrowed.
struct history_event {
    enum history_kind kind;
    uint64_t subject;
    time_ns time;
    // A second time, by kind:
    // - FIRING: when the alert stopped firing
    // - RESOLVED, MUTED: when the alert began to fire
    // - FAILED: the last attempt
    // - GAP: when the gap began
    time_ns other_time;
    // The alert's labels, the labels that a notification's alerts share, or a silence's equality
    // matchers.
    str labels;
    uint64_t signature; // history_signature of a notification's alerts
    uint64_t route;     // a hash of the ID of a notification's route; 0: unknown
    // DELIVERED: all integrations of a receiver record the same `page` for one page, however late
    // they deliver it. The repeats of an unchanged group share one value too. 0: unknown.
    uint64_t page;
    uint64_t integration_count; // of that receiver; 0: unknown

    str outcome; // the result of an episode, attempt, silence or acknowledgement
    str cause;   // the reason for a muting, a gap or a notification
    str role;    // of a notification's route: "direct", "escalation" or "fallback"; empty: unknown
    str id;      // a silence's or acknowledgement's ID, or an idempotency key
    str peer;
    time_ns starts_at, ends_at; // as the sender or the user gave them
    str annotations, generator_url;
    str receiver, integration, group_labels, error;
    str members;            // a notification's alerts, the changed ones first
    uint64_t changed_count; // among the members; DELIVERED has it only if their names differ
    uint64_t firing_count, resolved_count, attempts;
    uint64_t unlisted_count; // DELIVERED: the alerts that a shortened notification had no room for
    // FAILED: when the newest of the unnotified alerts that still fire began to fire. It is
    // TIME_MIN if there is no such alert.
    time_ns newest_start;
    str inhibited_by; // the inhibiting alert's labels
    str intervals, matchers;
    str created_by, user, comment;
    uint64_t lost_count;
    // FIRING: 1 if the alert began to fire before a restart, so that `time` may only be its
    // startsAt. Only the queue and the journal have this member; no row does.
    uint64_t is_start_guessed;
};

struct history_position { // an event's sort key, which is the same on all peers
    time_ns time;
    int64_t subject;
    enum history_kind kind;
};

static inline struct history_position history_position_of(const struct history_event *e)
{
    return (struct history_position){e->time, (int64_t)e->subject, e->kind};
}

static inline int history_position_cmp(struct history_position a, struct history_position b)
{
    if (a.time != b.time)
        return a.time < b.time ? -1 : 1;
    if (a.subject != b.subject)
        return a.subject < b.subject ? -1 : 1;
    return (int)a.kind - (int)b.kind;
}

// Returns whether the notification had no new alert and no resolution. A reminder is a repeat too.
bool history_event_is_repeat(const struct history_event *e);
// Returns whether the event is a delivered repeat for an alert with a name such as Watchdog, whose
// severity is absent or "none". A real alert may be like that too, so its first notification and
// its failures are no heartbeats.
bool history_event_is_heartbeat(const struct history_event *e);

void history_event_encode(const struct history_event *e, struct buf *out);
// Sets the members that the record has; texts point into the record. Returns false if it is
// malformed.
bool history_event_decode(str record, struct history_event *e);
// Writes the members that users see into an open JSON object. FIELDS says which those are.
void history_event_put_json(struct json_writer *w, const struct history_event *e);

// ---- label sets: names and values, each with its length in front -------------------------------

struct history_labels_writer {
    struct arena *mem;
    struct buf out;
};

void history_labels_add(struct history_labels_writer *w, str name, str value);
str history_labels_of(const struct labels *labels, struct arena *mem);
bool history_labels_next(str *labels, struct label *ret);
str history_labels_value(str labels, str name); // empty: absent
void history_labels_put_json(struct json_writer *w, str labels);

// A signature is a Bloom filter in which each label sets four of 64 bits. It lets a scan skip most
// events without reading their labels.
uint64_t history_label_signature(str name, str value);
uint64_t history_signature(str labels);

// ---- a notification's alerts -------------------------------------------------------------------

struct history_member {
    uint64_t fingerprint;
    bool is_resolved;
};

void history_members_add(struct buf *members, struct history_member member);
bool history_members_next(str *members, struct history_member *ret);
// Returns for how many alerts `delivered` lacks what `failed` had to say. If an event has too many
// alerts to list them all, the result is a lower limit.
uint64_t history_count_omitted(const struct history_event *failed,
                               const struct history_event *delivered);
