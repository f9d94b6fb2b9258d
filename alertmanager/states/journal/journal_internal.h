// SPDX-License-Identifier: Apache-2.0
// journal_internal.h: what journal.c (appending), journal_compact.c (folding, closing),
// journal_load.c (start-up) and journal_aside.c (copies of files) share.
#pragma once
#include "alertmanager/states/journal/journal.h"
#include "base/core/arena.h"
#include "base/core/list.h"

#define JOURNAL_FILES  2
#define JOURNAL_ASIDES 2 // the first copy is never replaced; the second is the latest

// Behind the path of the snapshot, or of its copy.
#define JOURNAL_SUFFIXES ((const char *const[1 + JOURNAL_FILES]){"", ".journal", ".journal.1"})

struct journal_file {
    char *path;                // owned
    struct appender *appender; // NULL: nothing is appended to it
    uint64_t generation;       // of its header; the file with the higher one is the younger
    uint64_t bytes;
    bool is_live;      // may hold records that the snapshot lacks
    bool is_compacted; // the snapshot being written will have them all
};

enum aside_state {
    ASIDE_NONE,
    ASIDE_KEPT,      // for the operator
    ASIDE_MERGEABLE, // this start merges it
};

// Copies of files, and what the next fold does about them.
struct journal_asides {
    enum aside_state states[JOURNAL_ASIDES]; // as the start found them
    dur_ns merged_for;
    bool is_planned;           // this start makes a copy
    struct list before, after; // steps around the writing of the snapshot
    file_done_fn *on_done;     // of the steps that are being taken
    struct arena mem;          // of steps and paths
};

struct journal_wait { // somebody waiting for an append or a fold
    struct list link;
    struct journal *journal;
    file_done_fn *on_done; // NULL: nobody any more
    void *owner;
    uint64_t generation; // of the file appended to
    size_t bytes;        // appended
    unsigned looks;      // at the disk that found no answer
};

enum compaction_step {
    COMPACTION_NONE,
    COMPACTION_SETTING_ASIDE, // files are copied
    // Appends go to the other file, and the one that they have left answers the last of them. What
    // the owner makes of the answers is in the state that is encoded then.
    COMPACTION_LEAVING,
    COMPACTION_WRITING,  // a part is encoded when the one before it is written
    COMPACTION_REMOVING, // copies that the new snapshot has made superfluous
    COMPACTION_WRITTEN,  // a file that has failed meanwhile is being closed
};

struct journal {
    struct env *env;
    char *path; // owned; NULL: nothing is kept on disk
    char *kind; // owned
    const char *meanwhile;
    bool is_framed, must_be_readable;
    struct journal_hooks hooks;
    struct journal_stats stats;
    struct log log;

    struct journal_file files[JOURNAL_FILES];
    unsigned current;   // the file that is appended to, unless it has failed
    unsigned closing;   // files: nothing else begins before the disk is through with them
    struct buf pending; // frames added and not committed
    uint64_t pending_records;
    struct list appending; // journal_wait: appends under way, oldest first
    uint64_t appending_bytes;
    struct timer look;     // whether the oldest of them has its answer
    struct list refused;   // journal_wait: of commits that were not appended
    struct timer refuse;   // tells them why
    struct list answering; // journal_wait: being called back

    struct err why;    // of the last trouble
    bool has_gap;      // something accepted is in memory only
    struct timer kick; // begins the next fold, outside of any caller's stack
    mono_ns retry_at;  // not before that, unless somebody asks for a fold

    enum compaction_step step;
    struct replacement *snapshot; // NULL unless a further part is to be written
    mono_ns compaction_start;
    uint64_t compaction_bytes; // of the snapshot being written
    bool fills_gap;            // what was in memory only when it was encoded is in it
    struct err compaction_err;
    struct list compacting;      // journal_wait: answered by the fold under way
    struct list next_compaction; // journal_wait: by the one after it

    struct journal_asides asides;

    file_done_fn *on_closed;
    void *close_owner;
    struct err close_err;
    bool is_closing; // the last fold has ended
};

// ---- journal.c ----------------------------------------------------------------------------------

uint64_t journal_bytes(const struct journal *j); // in both journals

struct journal_wait *journal_wait_add(struct journal *j, struct list *to, file_done_fn *on_done,
                                      void *owner);
// Whoever waits there hears err; what callbacks add waits for something else.
void journal_answer(struct journal *j, struct list *waits, const struct err *err);

// To the current file, which must be open. Without bytes it only asks whether the disk answers.
void journal_append(struct journal *j, struct buf *takes, file_done_fn *on_done, void *owner);

// Appends go to that file from here on; bytes_kept 0 begins it anew.
void journal_begin_file(struct journal *j, unsigned which, uint64_t bytes_kept);
void journal_close_file(struct journal *j, struct journal_file *f); // not open: nothing
void journal_empty_file(struct journal *j, struct journal_file *f);

// Something accepted is in memory only, until a fold has succeeded that encodes the state later.
void journal_note_gap(struct journal *j, const struct err *why);
void journal_answer_refused(struct journal *j); // soon, if commits wait for a fold
void journal_check_health(struct journal *j);   // the log hears of a change

// ---- journal_compact.c -------------------------------------------------------------------------

void journal_compaction_init(struct journal *j);
void journal_compaction_done(struct journal *j);
void journal_schedule_compaction(struct journal *j); // if there is a reason for one
void journal_file_closed(struct journal *j);

// ---- journal_aside.c ----------------------------------------------------------------------------

void journal_asides_find(struct journal *j); // may run on the loading thread, as may the next two
str journal_aside_path(struct journal *j, unsigned which, const char *suffix);
void journal_aside_damaged(struct journal *j, str path);
// After loading. own_left_out: records of the state's own files that did not fit.
void journal_asides_plan(struct journal *j, size_t own_left_out, bool are_all_merged);
void journal_set_aside(struct journal *j); // plans a copy of the state's own files, once
// Takes the steps of the fold's present phase; on_done comes with the first error, or at the end.
void journal_asides_run(struct journal *j, file_done_fn *on_done);

// ---- journal_load.c -----------------------------------------------------------------------------

// Loads all files through the hooks and begins to append, if that can be.
bool journal_load(struct journal *j, const struct journal_options *opt,
                  struct journal_report *report, struct err *err);
