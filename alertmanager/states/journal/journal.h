// SPDX-License-Identifier: Apache-2.0
// journal.h: makes one state durable, with a snapshot file and two journals (write-ahead logs) that
// hold the records accepted since. Upstream can read the snapshots of silences and of the nflog.
//
//   <path>             snapshot: records, each with a varint length in front (upstream's format),
//                      or frames as in a journal
//   <path>.journal     journals: frames with a checksum, of records accepted since the snapshot;
//   <path>.journal.1   one is being written, the other is empty or waits for a compaction
//   <path>.corrupt.<unix time>, <path>.journal.corrupt.<unix time>: copies of damaged files
//   <path>.unreadable.<unix time>, and the same for journals: files that could not be read
//   <path>.set-aside.<1 or 2>…: copies of all three files, for lack of memory or in safe mode
//
// No file is ever in memory as a whole: each is read, written and copied in pieces.
//
// The owner's state must be a last-writer-wins map: replaying a record twice, or in another order,
// changes nothing. So a crash may leave snapshot and journals overlapping in any way.
//
// Compaction: further appends go to the other journal, and the state is encoded. Once the new
// snapshot has replaced the old one, the first journal is emptied. A crash at any step loses
// nothing. Besides the owner's requests, a compaction runs when the journals reach four times the
// size of the snapshot, but at least 16 MiB and at most 256 MiB.
//
// If the disk is full or hangs, waiting callers get an error within JOURNAL_RESPONSE_MAX, and it is
// logged. Further commits fail. Whatever the owner keeps in its state regardless is written by a
// compaction as soon as the disk works again, which is tried every JOURNAL_RETRY. The records of a
// failed commit may still have reached the disk, and come back if the process dies before that
// compaction.
//
// If a file is removed, or the open journal is replaced, a compaction writes everything again.
//
// If records arrive faster than the disk writes them, commits fail once a sixteenth of the memory
// budget is waiting, and a compaction follows. They get their error when that compaction has ended.
//
// Thread: core. With an empty path nothing is kept on disk and everything succeeds.
#pragma once
#include "base/core/errors/err.h"
#include "base/env/env.h"
#include "base/service/disk/frames.h"

struct journal;

#define SNAPSHOT_PART_BYTES ((size_t)256 << 10) // the snapshot is written in parts of this size
// The most bytes that may be waiting for the disk, however large the memory budget is.
#define JOURNAL_WAITING_BYTES_MAX ((uint64_t)64 << 20)
#define JOURNAL_COMPACT_BYTES_MIN ((uint64_t)16 << 20) // shorter journals are not compacted early
// If the snapshot has upstream's format, the first one is written this long after the first
// record.
#define JOURNAL_FIRST_COMPACTION DUR_SECONDS(10)
#define JOURNAL_RESPONSE_MAX     DUR_SECONDS(5)
#define JOURNAL_RETRY            DUR_SECONDS(10)

enum journal_source { FROM_SNAPSHOT, FROM_JOURNAL, FROM_SET_ASIDE };

// The context that hooks.load gets, and passes to journal_admits_* to request memory.
struct journal_loading {
    enum journal_source from;
    struct budget *budget;
    uint64_t margin_bytes; // memory to leave free for the other stores, which are loaded later
    size_t left_out;       // records that did not fit
};

// Returns whether a record with a new key may use `bytes` of memory. Once one record has been
// rejected, all later records with a new key are rejected too, since any of them might be an older
// version of the rejected one. Rejections are counted in l->left_out.
bool journal_admits_new(struct journal_loading *l, uint64_t bytes);
// Like journal_admits_new, for a record that replaces a loaded one and needs `bytes` more.
bool journal_admits_growth(struct journal_loading *l, uint64_t bytes);

struct journal_hooks {
    // Loads one record. Within the snapshot, a later record replaces an earlier one with the same
    // key. Records from other files are merged, even if expired. Returns false if the record is
    // invalid.
    bool (*load)(void *owner, struct journal_loading *l, str record, struct err *err);
    // Appends the next part of the state to `out`, in the snapshot's format. If it returns true, it
    // is called again in a later event loop iteration. Changes between two calls go to the new
    // journal, so the snapshot may mix older and newer versions.
    bool (*marshal)(void *owner, bool is_first, struct buf *out);
    void *owner;
};

// What a start does with the stored records.
enum journal_start {
    JOURNAL_LOAD,
    // Load the records, and keep copies of the files; the owner drops some records.
    JOURNAL_LOAD_AND_SET_ASIDE,
    JOURNAL_SET_ASIDE, // keep copies of the files, and load nothing
};

struct journal_options {
    str path; // "<storage.path>/nflog"
    str kind; // names the format in the journals' headers: "nflog"; at most FRAMES_KIND_BYTES
    const char *meanwhile; // for the log message: the consequence of failing disk writes
    bool is_framed;        // the snapshot consists of frames too, which marshal must append
    bool must_be_readable; // if false, an unreadable file is renamed and counts as damaged
    // When records do not fit into memory, copies of the files are kept ("set aside"). Restarts
    // within this time merge the copies back. The time must end before the owner can have dropped a
    // newer version of one of their records.
    dur_ns set_aside_merged_for;
    enum journal_start start;
    struct journal_hooks hooks;
};

// What loading found, for the startup log.
struct journal_report {
    size_t snapshot_records;
    size_t journal_records;
    size_t bad_records;     // correctly framed, but not valid records
    uint64_t skipped_bytes; // bytes lost to damage, not counting torn_bytes
    uint64_t torn_bytes;    // the unfinished end of a journal: a crash cut the last append
    bool is_snapshot_damaged;
    bool is_journal_damaged;
    struct err damage; // the first damage found; code ERR_NONE without any
};

struct journal_stats {
    uint64_t append_errors;
    uint64_t compactions, compaction_errors;
    dur_ns compaction_ns;    // the total time of successful compactions
    uint64_t snapshot_bytes; // the size of the last snapshot written or read
    uint64_t journal_bytes;  // in both journals
    uint64_t left_out;       // records that did not fit into memory at the start
    unsigned set_aside;      // how many sets of file copies (*.set-aside.N) are still needed
    struct err damage;       // as in journal_report
    bool is_broken;          // some accepted records are in memory only
    time_ns broken_since;    // valid while is_broken
    bool is_silent;          // the disk has not responded for JOURNAL_RESPONSE_MAX
    time_ns replaced_at;     // when the directory was removed or replaced; otherwise 0
};

// Loads the snapshot and both journals through hooks.load, then opens a journal for writing. Damage
// is not an error: the good records are loaded, the damaged file is copied, and a compaction
// follows at once. Half-written data from a crash is removed. If a record is left out for lack of
// memory, all files are set aside. Returns NULL with ERR_IO if a file can be neither read nor
// renamed.
struct journal *journal_open(struct env *env, const struct journal_options *opt,
                             struct journal_report *report, struct err *err);

// Reports that the owner has no room for `count` of the loaded records after all. Call it in the
// same event loop iteration as journal_open.
void journal_leave_out(struct journal *j, size_t count);

// Queues a record for the next commit. The owner's state must hold it already, or by the time the
// commit's on_done returns.
void journal_add(struct journal *j, str record);
// Writes the queued records; there must be at least one. on_done (may be NULL) is called when all
// of them are durable, or with the error. It says nothing about earlier commits. The commits of one
// event loop iteration share one sync.
void journal_commit(struct journal *j, file_done_fn *on_done, void *owner);
// Cancels the pending on_done callbacks to `owner`. The records that it has committed are still
// written.
void journal_cancel(struct journal *j, const void *owner);

// Writes the state to a new snapshot and empties the journals. on_done may be NULL.
void journal_compact(struct journal *j, file_done_fn *on_done, void *owner);

// Compacts a last time and closes all files. on_done then gets the compaction's error, if any; the
// journals are complete in that case. Only journal_free may follow. If the disk hangs, on_done is
// delayed and journal_stats reports is_silent.
void journal_close(struct journal *j, file_done_fn *on_done, void *owner);

// Call it after journal_close has called back, or once the env has stopped (kill -9 in the
// simulator). No operation may be under way. NULL is fine.
void journal_free(struct journal *j);

const struct journal_stats *journal_stats(const struct journal *j);
