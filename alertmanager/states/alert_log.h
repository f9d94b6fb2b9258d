// SPDX-License-Identifier: Apache-2.0
// alert_log.h: the durability of alerts: a restart loses neither a firing alert nor its end.
//
// The journal has what a restart could not know otherwise: that an alert began, changed, resolved
// or was seen to expire. A POST gets its response once those records are on the disk. A plain
// resend writes none: it only moves endsAt, which each snapshot has.
//
// After a restart a firing alert (struct alert_restored) is extended by four lifetimes (one if
// it has no endsAt), at most ALERT_HOLD_MAX, however old its endsAt is. It causes no new
// notification before its senders have had time to resend it (ALERT_CONFIRM_MAX), and past its
// endsAt it inhibits only for a third of its lifetime, and is then left out of notifications.
//
// A start loads alerts as far as alert_quota.h admits them and the holder has room. If any are left
// out, the files are set aside. No later start merges them unasked: it could not tell which of
// their alerts have been resolved and dropped since.
//
// Safe mode sets the files aside too. At its first level the unexpired firing alerts come back as
// if a sender had just posted them.
//
// While the disk takes nothing alerts live in memory only, and nobody waits for it for longer than
// JOURNAL_ANSWER_MAX.
//
// Files: "<storage.path>/alerts.state" and journals beside it; see journal.h, docs/wire/alerts.md.
// Thread: core. Memory: nothing per alert once they are restored.
#pragma once
#include "alertmanager/states/journal/journal.h"
#include "base/core/safe_mode.h"
#include "base/core/waiter.h"

struct alert;
struct alert_log;
struct label_store;

#define ALERT_HOLD_MAX    DUR_HOURS(1)
#define ALERT_CONFIRM_MAX DUR_MINUTES(2)

struct alert_log_options {
    struct env *env;
    struct label_store *labels;
    str path;         // "<storage.path>/alerts.state"; empty: nothing is kept on disk
    dur_ns retention; // an end that nobody could be told is owed so long
    enum safe_mode safe_mode;
    dur_ns resolve_timeout; // stands for the lifetime of alerts that had ended
};

struct alert_log_stats {
    uint64_t restored;  // alerts that came back
    uint64_t too_large; // records over FRAMES_RECORD_BYTES_MAX: these alerts are not durable
    uint64_t left_out;  // the same, of the last snapshot
};

// Reads what was kept. Damage is no error, see journal_open. Error (NULL): ERR_IO: a
// file that is there can't be read.
struct alert_log *alert_log_open(const struct alert_log_options *opt, struct journal_report *report,
                                 struct err *err);
// Those who hold the alerts, as the log sees them (alertmanager/alerts/alerts.c). They outlive the
// log.
struct alert_holder {
    // Takes an alert from before the restart. False: there is no room for it.
    bool (*restore)(void *owner, struct alert *a /* takes */, struct err *err);
    struct alert *(*next)(void *owner, size_t *cursor); // see alerts_next
    void *owner;
};

// Hands over what was read; once, in the loop turn of alert_log_open.
void alert_log_restore(struct alert_log *log, const struct alert_holder *holder);

// Queues the alert as it is now.
void alert_log_put(struct alert_log *log, const struct alert *a);
// True: all that was queued is durable, or can't be made so. False: w is called back once that is
// so.
bool alert_log_is_durable(struct alert_log *log, struct waiter *w);

void alert_log_compact(struct alert_log *log); // a new snapshot: every --data.maintenance-interval
void alert_log_close(struct alert_log *log, file_done_fn *on_done, void *owner); // see journal.h
void alert_log_free(struct alert_log *log);                                      // NULL is fine

const struct alert_log_stats *alert_log_stats(const struct alert_log *log);
const struct journal_stats *alert_log_journal_stats(const struct alert_log *log);
