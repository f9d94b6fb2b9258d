// SPDX-License-Identifier: Apache-2.0
// journal.h: the durability of one state: a snapshot file, for replicated states one that any
// alertmanager reads, and journals beside it that make every accepted record durable at once.
//
//   <path>             snapshot: records, each with a varint length in front (upstream's format),
//                      or frames as in a journal
//   <path>.journal     journals: frames with a checksum, of records accepted since the snapshot;
//   <path>.journal.1   one is being written, the other is empty or waits to be folded
//   <path>.corrupt.<unix time>, <path>.journal.corrupt.<unix time>: copies of damaged files
//   <path>.unreadable.<unix time>, and the same for journals: files that could not be read
//   <path>.set-aside.<1 or 2>…: copies of all three files, for lack of memory or in safe mode
//
// No file is ever in memory as a whole: each is read, written and copied in pieces.
//
// The owner's state must be a last-writer-wins map: replaying a record twice, or in another order,
// changes nothing. So a crash may leave snapshot and journals overlapping in any way.
//
// Fold: the next appends go to the other journal, the state is encoded as it is then, and once the
// new snapshot has replaced the old one, the first journal is emptied. Nothing that arrives
// meanwhile is lost, whatever step a crash hits.
//
// A disk that takes nothing (it is full) or does not answer (it hangs): whoever waits hears of it
// within JOURNAL_ANSWER_MAX, and so does the log. Commits are refused then; what the owner keeps in
// its state all the same is written, by a fold, as soon as the disk is back. That is tried every
// JOURNAL_RETRY. What was refused may be on the disk nevertheless, and come back if the process
// dies before that fold.
//
// A disk that is slower than the records come: once a sixteenth of the memory budget waits for it,
// commits are refused too, and a fold follows. They get their error when that fold has ended.
//
// Thread: core. With an empty path nothing is kept on disk and everything succeeds.
#pragma once
#include "base/core/err.h"
#include "base/env/work.h"
#include "base/service/disk/frames.h"

struct journal;

#define SNAPSHOT_PART_BYTES       ((size_t)256 << 10)  // encoded and written at a time
#define JOURNAL_WAITING_BYTES_MAX ((uint64_t)64 << 20) // however large the budget is
#define JOURNAL_COMPACT_BYTES_MIN                                                                  \
    ((uint64_t)16 << 20) // a journal shorter than this is not folded early
#define JOURNAL_FIRST_COMPACTION                                                                   \
    DUR_SECONDS(10) // after a life's first record, in upstream's format
#define JOURNAL_ANSWER_MAX DUR_SECONDS(5)
#define JOURNAL_RETRY      DUR_SECONDS(10)

enum journal_source { FROM_SNAPSHOT, FROM_JOURNAL, FROM_SET_ASIDE };

// What hooks.load knows of the loading, and where it asks for memory.
struct journal_loading {
    enum journal_source from;
    struct budget *budget;
    uint64_t margin_bytes; // for the states that load later
    size_t left_out;       // records that did not fit
};

// May a record take so many bytes? If not it counts as left out, and so does every later record
// with a new key: that might be an older version of this one.
bool journal_admits_new(struct journal_loading *l, uint64_t bytes);
// The same for a record that replaces a loaded one, and needs so many bytes more.
bool journal_admits_growth(struct journal_loading *l, uint64_t bytes);

struct journal_hooks {
    // Loading: one record. A later one of the snapshot replaces an earlier one with the same key;
    // any other is merged, expired or not. False (and err): not a valid record.
    bool (*load)(void *owner, struct journal_loading *l, str record, struct err *err);
    // Appends the next part of the state to `out`, as the snapshot file has it; true: there is
    // more, in another turn of the event loop. What changes between two parts is journalled behind
    // the fold, so any mixture of older and newer will do.
    bool (*marshal)(void *owner, bool is_first, struct buf *out);
    void *owner;
};

// What a start does with the stored records.
enum journal_start {
    JOURNAL_LOAD,
    JOURNAL_LOAD_AND_SET_ASIDE, // the owner keeps only some of them
    JOURNAL_SET_ASIDE,          // hooks.load is not called
};

struct journal_options {
    str path; // "<storage.path>/nflog"
    str kind; // names the format in the journals' headers: "nflog"; at most FRAMES_KIND_BYTES
    const char *meanwhile; // for the log: what it means when the disk takes nothing
    bool is_framed;        // the snapshot too: marshal appends frames
    bool must_be_readable; // else a file that cannot be read is renamed, and counts as damaged
    // For so long a later start merges files that were set aside. It must end before the owner can
    // have forgotten a newer version of one of their records.
    dur_ns set_aside_merged_for;
    enum journal_start start;
    struct journal_hooks hooks;
    // Optional, with a path: runs inside journal_open, while another thread calls hooks.load.
    struct task beside;
};

// What loading found, for the log of whoever starts the program.
struct journal_report {
    size_t snapshot_records;
    size_t journal_records;
    size_t bad_records;     // valid frames or lengths around something that is no record
    uint64_t skipped_bytes; // of damaged files; not of torn tails
    uint64_t torn_bytes;    // the unfinished end of a journal: a crash cut the last append
    bool is_snapshot_damaged;
    bool is_journal_damaged;
    struct err damage; // the first damage found; code ERR_NONE without any
};

struct journal_stats {
    uint64_t appended_records;
    uint64_t append_errors;
    uint64_t compactions, compaction_errors;
    dur_ns compaction_ns;    // over all folds, successful ones
    uint64_t snapshot_bytes; // of the last one written or read
    uint64_t journal_bytes;  // in both journals
    uint64_t left_out;       // records that did not fit into memory at the start
    unsigned set_aside;      // copies of the files, found or made at the start and still needed
    struct err damage;       // as in journal_report
    bool is_broken;          // something accepted is in memory only
    time_ns broken_since;    // while is_broken
    bool is_silent;          // the disk has not answered for JOURNAL_ANSWER_MAX
};

// Loads the snapshot and both journals through hooks.load, then opens a journal for writing. Damage
// is not an error: what is good is loaded, a copy of what was bad is set aside, and a fold follows
// at once. What a kill left half written is removed. The files are also set aside if a
// record was left out. Error (NULL): ERR_IO: a file can be neither read nor renamed.
struct journal *journal_open(struct env *env, const struct journal_options *opt,
                             struct journal_report *report, struct err *err);

// The owner has no room for so many of the loaded records after all. In the turn of journal_open.
void journal_leave_out(struct journal *j, size_t count);

// Queues a record. The owner's state holds it already, or will when on_done has returned.
void journal_add(struct journal *j, str record);
// Writes what was queued, at least one record; on_done (may be NULL) comes once all of it is
// durable, or with the error. It says nothing about earlier commits. Several of one turn share one
// sync.
void journal_commit(struct journal *j, file_done_fn *on_done, void *owner);
// No callback comes for that owner any more; its records are written nevertheless.
void journal_cancel(struct journal *j, const void *owner);

// Folds the state into a new snapshot; on_done may be NULL.
void journal_compact(struct journal *j, file_done_fn *on_done, void *owner);

// A last fold, then all files are closed; on_done comes at the end, with the fold's error if it
// failed (the journals are complete then). Only journal_free may follow. A disk that hangs keeps it
// waiting, and journal_stats says is_silent.
void journal_close(struct journal *j, file_done_fn *on_done, void *owner);

// After journal_close has called back, or once the env is dead (kill -9 in the simulator): nothing
// may be under way. NULL is fine.
void journal_free(struct journal *j);

const struct journal_stats *journal_stats(const struct journal *j);
