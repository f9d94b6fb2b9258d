// SPDX-License-Identifier: Apache-2.0
// alert_log.h: stores alerts, so that a restart loses neither a firing alert nor its resolution.
//
// The journal records that an alert began, changed, resolved or was seen to expire. A POST gets its
// response once those records are on the disk. A plain resend writes no record: it only moves
// endsAt and changes numbers in the annotations and the URL, which each snapshot saves.
// The start and the end of vmalert's hold of an alert are recorded too (struct sender_hold).
//
// After a restart, a firing alert (struct alert_restored) gets special times. Its lifetime is the
// time from its last post to its endsAt.
// - It fires for four more lifetimes (one if it was posted without endsAt), at most ALERT_HOLD_MAX,
//   however old its endsAt is.
// - It is notified like any other until its original endsAt.
// - It inhibits until its original endsAt, or for a third of a lifetime if that is later.
// - It is left out of notifications once its original endsAt and the time for a resend have both
//   passed.
//
// At startup, alerts are loaded as far as alert_quota.h admits them and the alert store has room.
// If any are left out, copies of the files are kept ("set aside"). Later starts do not merge those
// copies automatically, since they cannot know which of the alerts have been resolved and dropped
// meanwhile.
//
// Safe mode keeps such copies too.
//
// While disk writes fail, alerts are kept in memory only. No POST waits for the disk longer than
// JOURNAL_RESPONSE_MAX.
//
// Files: "<storage.path>/alerts.state" and journals beside it (journal.h). They all consist of
// frames of the kind `alerts`, with the records of alert_wire.h.
// Thread: core. Memory: nothing per alert once they are restored.
#pragma once
#include "alertmanager/states/alert.h"
#include "alertmanager/states/journal/journal.h"
#include "base/env/safe_mode.h"
#include "base/env/waiter.h"

struct alert_log;
struct label_store;

struct alert_log_options {
    struct env *env;
    struct label_store *labels;
    str path;         // "<storage.path>/alerts.state"; empty: nothing is kept on disk
    dur_ns retention; // alerts that expired longer ago than this are not restored
    enum safe_mode safe_mode;
    dur_ns resolve_timeout; // used as the lifetime of restored alerts that had already ended
};

struct alert_log_stats {
    uint64_t restored;  // alerts that were restored at startup
    uint64_t too_large; // records over FRAMES_RECORD_BYTES_MAX: these alerts are not durable
    uint64_t left_out;  // alerts that the last snapshot omitted because they were too large
};

// Reads the stored alerts. Damaged files are not an error (see journal_open). Returns NULL with
// ERR_IO if an existing file can be neither read nor renamed.
struct alert_log *alert_log_open(const struct alert_log_options *opt, struct journal_report *report,
                                 struct err *err);
// The log's interface to the alert store (alertmanager/alerts/alerts.h), which must outlive it.
struct alert_holder {
    // Adds a restored alert to the store. Returns false if there is no room for it.
    bool (*restore)(void *owner, struct alert *a /* takes */, struct err *err);
    struct alert *(*next)(void *owner, size_t *cursor); // iterates over the stored alerts
    struct sender_hold (*hold_of)(void *owner, const struct alert *a);
    void *owner;
};

// Passes the loaded alerts to the alert store. Call it once, in the same event loop iteration as
// alert_log_open.
void alert_log_restore(struct alert_log *log, const struct alert_holder *holder);

// Queues a journal record with this version of the alert.
void alert_log_put(struct alert_log *log, const struct alert *a);
// Returns true if all queued records are durable or their write has failed. Otherwise `w` is woken
// once that is the case.
bool alert_log_is_durable(struct alert_log *log, struct waiter *w);

// Writes a new snapshot. Called every --data.maintenance-interval.
void alert_log_compact(struct alert_log *log);
void alert_log_close(struct alert_log *log, file_done_fn *on_done, void *owner); // see journal.h
void alert_log_free(struct alert_log *log);                                      // NULL is fine

const struct alert_log_stats *alert_log_stats(const struct alert_log *log);
const struct journal_stats *alert_log_journal_stats(const struct alert_log *log);
