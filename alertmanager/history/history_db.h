// SPDX-License-Identifier: Apache-2.0
// history_db.h: the history's SQLite database.
//
//   history_db_write.c    merges events           history_db_scan.c     finds events
//   history_db_export.c   gives them to peers     history_db_alerts.c   lists alerts
//   history_db_rows.c     holds the rows in compressed blocks, for all of these
//   history_db.c          the file                history_db_journal.c  the open transaction
//   history_db_size.c     pruning                 history_db_migrate.c  format 1
//   history_db_salvage.c  reads a damaged file
//
// Unlike all other state, the database reaches the disk without base/env.
//
// Every peer records each period of firing (episode) itself, and also imports the other peers'
// events, so writing an event merges it with its duplicates. A row that changes gets the next
// sequence number, and so does its block, which makes the database its own replication log.
//
// Errors are sticky: after the first one every call does nothing, until history_db_end reports it.
//
// SCHEMA in history_db.c has the tables. A file of a later format is left untouched, and no history
// is recorded. Damage to the file's header can look like a later format; `sqlite3 history.db
// 'PRAGMA user_version = 2'` corrects that. The journal consists of frames
// (base/service/disk/frames.h) of the kind `history`, each with length-prefixed events.
//
// Thread: one worker at a time. Memory: HISTORY_DB_CACHE_KIB, and about a megabyte of blocks.
#pragma once
#include "alertmanager/history/history_event.h"
#include "base/core/containers/map.h"
#include "base/model/matcher.h"
#include "base/text/web/search.h"

#define HISTORY_DB_CACHE_KIB 2048
#define HISTORY_DB_BYTES_MIN ((uint64_t)2 << 20)

// If an alert starts to fire this much later than a recorded start that has no end yet, the
// resolution in between is assumed to have been missed.
#define HISTORY_MISSED_RESOLUTION DUR_MINUTES(10)

struct history_db;

struct history_db_options {
    const char *directory; // NULL: the database is kept in memory only
    str peer;
    dur_ns retention;
    uint64_t bytes_max;
    uint64_t seed; // a random number, from which a new database's ID is derived
};

struct history_db_status {
    uint64_t id;       // identifies this database among the peers'; 0: it is not open
    uint64_t last_seq; // the sequence number of the last change
    uint64_t bytes, bytes_max;
    time_ns complete_since; // older events were dropped by the age or size limit
    uint64_t damaged_count; // files that were set aside as damaged or unreadable
    time_ns damaged_at;     // when that last happened; 0: never
};

struct history_db *history_db_new(const struct history_db_options *opt); // opens nothing yet
void history_db_expect_file(struct history_db *db); // a missing file at the first use is a gap
void history_db_close(struct history_db *db);
void history_db_free(struct history_db *db); // after history_db_close

// These two enclose every use. history_db_begin opens the database if necessary, after replacing
// files that it may not write or read. history_db_end sets a damaged database aside, so that the
// next use starts a new one with the events that are intact.
void history_db_begin(struct history_db *db, time_ns now);
bool history_db_end(struct history_db *db, struct history_db_status *ret, struct err *err);

// Drops events that are too old or exceed the size limit. Returns true if there is more to drop.
bool history_db_prune(struct history_db *db);

void history_db_drop_cache(struct history_db *db); // frees the cached pages and blocks

// ---- history_db_write.c ------------------------------------------------------------------------

// Merges length-prefixed events. `source` is the ID of the database that they come from, or 0 for
// local ones. Returns how many were skipped as malformed.
size_t history_db_write(struct history_db *db, str events, uint64_t source);

// The cursor is the sequence number up to which a peer's database has been imported.
uint64_t history_db_cursor(struct history_db *db, uint64_t source);
void history_db_set_cursor(struct history_db *db, uint64_t source, uint64_t seq);

// ---- history_db_export.c -----------------------------------------------------------------------

// Appends the events after sequence number `after` that did not come from the database `reader`, up
// to HISTORY_EVENT_BYTES_MAX. It may repeat earlier ones. Returns the last sequence number that it
// has covered.
uint64_t history_db_export(struct history_db *db, uint64_t after, uint64_t reader, struct buf *out);

// Like history_db_export, but appends only keys, as long as the events are episodes, which the
// reader has usually recorded itself. Returns `after`, with nothing appended, if those are few.
uint64_t history_db_export_keys(struct history_db *db, uint64_t after, uint64_t reader,
                                struct buf *out);

struct history_key_match {  // sequence numbers of the exporting database; 0: none
    uint64_t known_through; // the last block before the first that has an unknown episode
    uint64_t last_unknown;  // the last block that has one
};

struct history_key_match history_db_match_keys(struct history_db *db, str keys);

// ---- history_db_scan.c, history_db_alerts.c ----------------------------------------------------

#define HISTORY_ALERTS_EXAMINED_MAX 5000

struct history_filter {
    time_ns from, to; // `to` is excluded; a failure matches if its attempts overlap the range
    unsigned kinds;   // a mask of HISTORY_KIND_BIT
    // A notification matches if one of its alerts does. A HISTORY_GAP event always matches.
    struct matchers matchers;
    struct search words; // like matchers: each must occur in the value of one of the labels
    bool has_fingerprint;
    uint64_t fingerprint;
    str receiver; // if set, only this receiver's notifications match
};

bool history_filter_finds_words(struct history_filter *f, str labels);
// Returns whether the filter asks for certain alerts or receivers, which may be a heartbeat's.
bool history_filter_selects_by_name(const struct history_filter *f);
// Returns whether the filter leaves out the events that have no receiver.
bool history_filter_needs_receiver(const struct history_filter *f);

// Visits the matching events, newest first, in slices between which the database may change.
struct history_scan {
    struct history_filter filter;
    struct history_position position; // the last event that was examined
    // Also visits the resolution of an episode that spans the whole range, and the starts of later
    // episodes that have no recorded end.
    bool visits_spanning;
    // Also visits the starts of earlier episodes that last into the range, or have no recorded end.
    // That reads the keys of all earlier events.
    bool visits_ongoing;
    // Called for each matching event, which is borrowed. An alert's event has only its kind,
    // subject, times and the label alertname, until history_scan_complete. Returning false ends the
    // scan before this event.
    bool (*visit)(struct history_scan *, struct history_db *, struct history_event *);
    enum { SCAN_UNDER_WAY, SCAN_STOPPED, SCAN_EXHAUSTED } state;

    // The remaining members are private to the scan.
    size_t steps;
    struct map alerts;       // caches whether each fingerprint matches
    struct map blocks;       // caches the matching alerts of each block, by its sequence number
    struct map acknowledged; // a set of the alerts whose acknowledgements the scan has skipped
    struct arena alerts_mem, blocks_mem, row_mem;
};

// Runs one slice of about 50 ms.
void history_scan_run(struct history_scan *scan, struct history_db *db);
// Instead of events, visits each alert that has an event in the filter's time range, once and in
// the order of the fingerprints. `visit` gets only a subject and labels. One call examines at most
// HISTORY_ALERTS_EXAMINED_MAX alerts, and then stops the scan.
void history_scan_alerts(struct history_scan *scan, struct history_db *db);
void history_scan_done(struct history_scan *scan);
// Fills in the rest of the event that is being visited, with copies in mem.
void history_scan_complete(struct history_db *db, struct arena *mem, struct history_event *e);
// Returns the name of an alert of the visited notification, which is valid until the next call. It
// is empty if the alert is unknown, or does not match the filter.
str history_scan_member_name(struct history_scan *scan, struct history_db *db,
                             uint64_t fingerprint);
// Returns when the first of the visited notification's firing alerts was acknowledged, or 0. That
// is after the notification, before that alert fires again, and before the end of the time range.
// The filter's kinds must not include HISTORY_ACK.
time_ns history_scan_acknowledged_at(struct history_scan *scan, struct history_db *db,
                                     const struct history_event *e);

time_ns history_db_oldest(struct history_db *db); // the time of the oldest event; 0: none
uint64_t history_db_count_gaps(struct history_db *db, time_ns from, time_ns to);
str history_db_labels(struct history_db *db, uint64_t fingerprint, struct arena *mem); // or empty
// Returns those of the alert's latest episode, or nothing.
str history_db_annotations(struct history_db *db, uint64_t fingerprint, struct arena *mem);

// The first notification of a group that an integration has accepted after a failure. It may lack
// what the failed one said: if the page for alert A fails at 10:00 and A is silenced at 10:01, the
// page for alert B at 10:05 does not list A.
struct history_next_delivery {
    time_ns at;             // 0: none is recorded
    uint64_t omitted_count; // the alerts for which it lacks what the failed notification said
};

struct history_next_delivery history_db_next_delivery(struct history_db *db,
                                                      const struct history_event *failed);

// The version of the linked library, such as "3.40.1". Any thread may call it.
const char *history_db_sqlite_version(void);
