// SPDX-License-Identifier: Apache-2.0
// ack.h: acknowledgements. An acknowledgement says that a person has seen an outage of an alert,
// and is working on it. The outage includes short recoveries that no flush has seen.
//
//                 a flush sees the alert resolved
//   ACK_ACTIVE ───────────────────────────────────► ACK_RESOLVED
//        └────────────────────────────────────────► ACK_UNDONE
//
// There is one record per label set, and the highest version wins, so peers reach the same state in
// whatever order they merge records. A record that ends an acknowledgement is kept as long as the
// acknowledgement's own would have been. If it is unclear whether a firing alert is the
// acknowledged outage, it counts as a new one that is not acknowledged.
//
// The records are in `acks.state`, each with a varint length in front, and on the channel `ack`. A
// reader keeps and ignores further bytes.
//
//   1 byte   the format, 1
//   1        enum ack_state
//   5 × 8    version, ends_at, expires_at, starts_at, last_starts_at: Unix ns, big-endian
//            the labels, as in alert_wire.h
//            ID, name, user and comment, each as a varint length and UTF-8
//            optionally replaced_id, in the same form
//
// Each change raises the version. Of concurrent changes, the earlier row below therefore wins.
//
//   a person's change             the current time, and at least 2¹⁷ more
//   a flush sees the resolution   2¹⁶ more; name, user and comment become empty. Releases up to
//                                 0.4.0 add 1, and keep ends_at
//   a return after a recovery     1 more; last_starts_at becomes the alert's startsAt
//   an undo of replaced_id        1 more; replaced_id becomes empty
//
// At first, last_starts_at is the acknowledged startsAt, or a minute before the sender's last post
// if that is later.
//
// Thread: core. Memory: about 200 bytes per alert, beside its record.
#pragma once
#include "alertmanager/states/alert.h"
#include "alertmanager/states/journal/store.h"

#define ACKS_STORED_MAX    200000 // the most alerts that can be acknowledged at a time
#define ACK_ALERTS_MAX     2000   // the most alerts in one request
#define ACK_TEXT_BYTES_MAX 1024   // the limit for a name or a comment
#define ACK_DURATION_MAX   DUR_DAYS(30)
// How long a record outlives its acknowledgement, for the reminder that is then due.
#define ACK_EXPIRED_KEPT DUR_HOURS(1)
#define ACK_RECOVERY_MAX DUR_MINUTES(5) // an alert that returns later is a new outage

enum ack_state { ACK_ACTIVE, ACK_UNDONE, ACK_RESOLVED }; // the numbers are stored and gossiped

struct ack_author {
    str name; // as the client gave it
    str user; // as the web server authenticated it; may be empty
};

struct ack {
    struct labels *labels;
    str id; // shared by the alerts of one request
    enum ack_state state;
    time_ns version; // the time of the change, or just after the previous version if that is later
    time_ns ends_at; // when it expires; in ACK_RESOLVED, when the alert resolved
    time_ns expires_at; // when the record is dropped
    // starts_at is the startsAt of the acknowledged alert. A firing alert whose startsAt is at most
    // last_starts_at counts as the same outage, since redundant senders (an HA pair) give it
    // different start times, and so does each short recovery. Both are by the sender's clock.
    time_ns starts_at, last_starts_at;
    struct ack_author author; // who made this version; for ACK_UNDONE, who undid it
    str comment;
    // The ID of the acknowledgement that this one has replaced, and that undoing the change would
    // restore. It is empty if there is none, or if that acknowledgement has been undone since.
    str replaced_id;
    str record;
    struct provisional_end { // see acks_note_provisional_end; neither stored nor gossiped
        time_ns ends_at;     // the alert's
        time_ns resolved_at; // when its resolution arrived; 0 for an expiry
    } provisional_end;
};

// Returns whether an alert with this startsAt belongs to the outage that `ack` was made for. The
// acknowledgement itself may have ended.
static inline bool ack_includes_start(const struct ack *ack, time_ns starts_at)
{
    return starts_at <= ack->last_starts_at;
}

struct acks;

struct acks_out { // each callback may be NULL
    void (*broadcast)(void *owner, str records);
    // Called after a local or a peer's record was stored. The callback may call acks_resolve.
    void (*on_change)(void *owner, const struct ack *ack);
    // Called when a user's change has taken effect, with the request's records: at least one.
    void (*on_user_change)(void *owner, struct ack *const *acks, size_t count);
    void *owner;
};

struct acks_options {
    struct env *env;
    struct label_store *labels;
    str path; // empty: nothing is kept on disk
    struct acks_out out;
};

// Loads the stored records. `report` may be NULL. Error: ERR_IO.
struct acks *acks_new(const struct acks_options *opt, struct journal_report *report,
                      struct err *err);
void acks_maintain(struct acks *acks); // drops expired records, and compacts the journal
void acks_close(struct acks *acks, file_done_fn *on_done, void *owner);
void acks_free(struct acks *acks); // after acks_close has called back; NULL is fine

// ---- changes -----------------------------------------------------------------------------------

enum ack_effect {
    ACK_COVERS,     // the alert is acknowledged, and stays so if it returns after a short recovery
    ACK_ENDS_WAITS, // a flush has seen the page's outage resolved, so the record is ACK_RESOLVED
    ACK_HAS_NO_EFFECT,
};

struct ack_subject {
    const struct alert *alert;
    enum ack_effect effect; // not ACK_HAS_NO_EFFECT
    time_ns starts_at;      // in the page; only for ACK_ENDS_WAITS
};

struct ack_request {
    const struct ack_subject *alerts; // at most ACK_ALERTS_MAX
    size_t alert_count;
    str id;
    time_ns ends_at;
    struct ack_author author;
    str comment;
};

// Acknowledges the alerts. on_done is called once: when the change is durable, active and
// broadcast, or with an error, in which case nothing has changed. A change that shortens an
// acknowledgement takes effect at once; its on_done also waits for the disk, but never gets an
// error.
// If this returns false, on_done is not called. Errors: ERR_LIMIT, ERR_BUDGET.
bool acks_add(struct acks *acks, const struct ack_request *request, file_done_fn *on_done,
              void *owner, struct err *err);
// Undoes the active acknowledgements with this ID, or only that of one alert if `fingerprint` is
// not NULL. Takes effect at once, like a shortening in acks_add. Where the ID has been replaced, it
// calls acks_forget_replaced. Error: ERR_NOT_FOUND.
bool acks_undo(struct acks *acks, str id, const uint64_t *fingerprint, struct ack_author author,
               file_done_fn *on_done, void *owner, struct err *err);
// Undoes the acknowledgements of these alerts in one change, and leaves all other alerts alone.
// Otherwise it is like acks_undo.
bool acks_undo_alerts(struct acks *acks, struct labels *const *alerts, size_t count,
                      struct ack_author author, file_done_fn *on_done, void *owner,
                      struct err *err);
// Ben replaces Ana's acknowledgement, and Ana then undoes hers. Ben's stays, but undoing his change
// must no longer restore Ana's. This records Ana's undo, if `ack` has replaced the one with that
// ID. `ack` may be NULL, and is invalid afterwards.
void acks_forget_replaced(struct acks *acks, const struct ack *ack, str id);
// Cancels the pending on_done callbacks to `owner`. The changes that it has requested are still
// made.
void acks_cancel(struct acks *acks, const void *owner);

// Ends the acknowledgement of a resolved alert at once, unless the acknowledged alert started after
// this resolution.
void acks_resolve(struct acks *acks, const struct alert *resolved);
// Call it instead of acks_resolve if a peer may still have the alert firing. The acknowledgement
// stays active. An expiry that was noted here never ends it. If the alert returns with a later
// startsAt, that is a new outage, unless the alert has fired throughout at a peer.
void acks_note_provisional_end(struct acks *acks, const struct alert *resolved);
// Ends the acknowledgement by the resolution that ack->provisional_end describes.
void acks_confirm_resolution(struct acks *acks, const struct ack *ack);
// Makes an active acknowledgement cover the alert's later startsAt.
void acks_extend(struct acks *acks, const struct alert *a);
// Call it when `a` replaces `known`, and fires again or has a later startsAt. The acknowledgement
// then covers `a` if the recovery was short.
void acks_follow_return(struct acks *acks, const struct alert *known, const struct alert *a);

// Merges a peer's records. Malformed input changes nothing (ERR_SYNTAX, ERR_LIMIT).
bool acks_merge(struct acks *acks, str records, size_t *ret_changed, struct err *err);

// ---- reading: results are borrowed until the next change ---------------------------------------

// Returns the acknowledgement that covers a firing alert now, or NULL. `acks` may be NULL.
const struct ack *acks_covering(const struct acks *acks, const struct alert *firing, time_ns now);
// Returns the record of a label set in any state, or NULL. `acks` may be NULL.
const struct ack *acks_find(const struct acks *acks, const struct labels *labels);
// Both take the acknowledgement record of a firing alert. ack_covers returns whether it applies to
// the current outage. ack_precedes returns whether it was for an earlier outage.
bool ack_covers(const struct ack *ack, const struct alert *firing, time_ns now);
bool ack_precedes(const struct ack *ack, const struct alert *firing);
// Returns whether `a` is a posted resolution of the acknowledged outage, and not of an earlier one.
bool ack_is_followed_by(const struct ack *ack, const struct alert *a);
// Returns ack->last_starts_at if `ack` was for an earlier outage, or else 0. `ack` may be NULL.
time_ns ack_former_last_starts_at(const struct ack *ack, const struct alert *firing);
// Returns the next record in any state, or NULL after the last.
const struct ack *acks_walk(struct acks *acks, struct map_walk *walk);

const struct journal_stats *acks_journal_stats(const struct acks *acks);

// ---- ack_wire.c --------------------------------------------------------------------------------

void ack_encode(const struct ack *ack, struct buf *out);
// Returns one heap block that includes a copy of the record. Errors: ERR_UNSUPPORTED, ERR_SYNTAX.
struct ack *ack_decode(str record, struct label_store *labels, struct err *err);
void ack_free(struct ack *ack);
