// SPDX-License-Identifier: Apache-2.0
// silence.h: the store of silences, which mute matching alerts for a period of time.
//
// A silence is immutable. An update replaces it under the same ID, and the newest updated_at wins,
// so peers reach the same state in whatever order they merge silences. A local change is stamped
// later than the version it replaces, if necessary by up to SILENCE_STEP_MAX, so a peer with a fast
// clock cannot block later edits.
//
// What peers send is checked before it is evaluated: a silence whose matchers don't compile, or
// with an empty matcher set, is inert: kept, shown and forwarded, never evaluated.
//
// Durable: each accepted record, local or from a peer, is written to the journal (store.h).
//
// Cost of silences_mutes: for a cached label set, one match per silence that has changed since. For
// a new one, a lookup per label, plus one match per silence that requires no particular label value
// (matcher_index.h).
// Thread: core. Wire: protobuf MeshSilence (silence.proto).
#pragma once
#include "alertmanager/states/journal/store.h"
#include "base/core/containers/map.h"
#include "base/core/memory/arena.h"
#include "base/env/env.h"
#include "base/model/labels.h"
#include "base/model/matcher.h"

struct silences;

#define SILENCES_STORED_MAX 500000  // default of stored_max
#define SILENCES_CACHE_MAX  2000000 // the most label sets whose matching silences are cached
#define SILENCE_ID_BYTES    36      // the length of a generated ID
// The most matchers in one silence, over all of its sets. A local silence with more is rejected; a
// peer's is stored, but never evaluated.
#define SILENCE_MATCHERS_MAX 1000
#define SILENCE_STEP_MAX     DUR_MS(1)

struct silence_occurrence {
    time_ns starts_at, ends_at;
    time_ns valid_until; // from then on, the entry may have another current or next occurrence
};

#define SILENCE_ENTRY_AUTHOR "tocsin-overlay"

struct silence_entry { // defines a silence in a configuration file
    str id, name, file, comment;
    const struct matchers *matchers;
    bool recurs;
    struct silence_occurrence (*occurrence)(const struct silence_entry *, struct env *,
                                            time_ns now);
};

struct silence {
    str id;
    // The silence matches if any one of these sets does. Only an invalid silence (is_inert) has an
    // empty set.
    const struct matchers *sets;
    size_t set_count;
    time_ns starts_at, ends_at, updated_at;
    time_ns expires_at; // ends_at + retention, when it is garbage collected; may be TIME_UNSET
    str created_by, comment;
    str user;                        // as the web server authenticated it; may be empty
    const struct label *annotations; // sorted by key
    size_t annotation_count;
    bool is_inert;         // the silence is invalid: it is stored and forwarded, but mutes nothing
    const char *inert_why; // "invalid matcher", "no matchers", …; NULL unless inert
    const struct silence_entry *entry; // NULL unless it is configured; see silences_configure
};

enum silence_state { SILENCE_ACTIVE, SILENCE_PENDING, SILENCE_EXPIRED };

// A silence is pending before starts_at, expired from ends_at on, and active in between.
enum silence_state silence_state(const struct silence *s, time_ns now);
str silence_state_str(enum silence_state state); // "active", "pending", "expired"

// Returns whether any of the matcher sets matches, regardless of time. An inert silence never does.
bool silence_matches(const struct silence *s, const struct labels *l);
// Returns whether each matcher of `filter` occurs literally in one of the silence's sets. The API's
// filter parameter works this way.
bool silence_has_matchers(const struct silence *s, const struct matchers *filter);
// Like silence_has_matchers, but a matcher such as instance="db-1" is also satisfied by a set whose
// matchers on that label accept the value, such as instance=~"db-.*". The web UI filters this way.
bool silence_concerns(const struct silence *s, const struct matchers *filter);
// Sorts as the API lists silences: active ones by end, then pending ones by start, then expired
// ones with the latest end first. The configured silences follow, in the same order.
void silences_sort_for_list(const struct silence **items, size_t count, time_ns now);

// ---- the store ----------------------------------------------------------------------------------

struct silences_out {
    // Sends a local change to the other peers, as one length-prefixed record. `records` is
    // borrowed.
    void (*broadcast)(void *owner, str records);
    // Called after a silence was created or changed, locally or by a peer. May be NULL.
    void (*on_change)(void *owner, const struct silence *s);
    void *owner;
};

struct silences_options {
    str path;         // "<storage.path>/silences"; empty: nothing is kept on disk
    dur_ns retention; // --data.retention
    // --silences.max-silences, counting expired ones; 0: none. Limits only local changes.
    size_t count_max;
    // --silences.max-silence-size-bytes; 0: none. Limits only local changes.
    size_t silence_bytes_max;
    size_t stored_max;    // 0: SILENCES_STORED_MAX. Also limits the silences from peers
    enum name_mode names; // how label names in new silences are validated
    struct silences_out out;
};

struct silences_stats {
    struct store_stats store;
    size_t inert;
    size_t indexed_sets; // matcher sets of pending and active silences
    size_t cached;       // label sets in the cache
    uint64_t queries;
    uint64_t evaluated; // silences tried against label sets
    uint64_t skipped;   // silences not tried thanks to the cache or the index
    // Silences with invalid matchers: those loaded from disk, and those from any other source.
    uint64_t compile_errors_load, compile_errors_index;
    uint64_t gc_errors; // records without expires_at
};

// Loads the stored silences. `report` (see journal.h) may be NULL. Returns NULL with ERR_IO if the
// files cannot be read.
struct silences *silences_new(struct env *env, const struct silences_options *opt,
                              struct journal_report *report, struct err *err);
void silences_set_out(struct silences *s, const struct silences_out *out);
void silences_close(struct silences *s, file_done_fn *on_done, void *owner);
// Call it after silences_close has called back, or once the env has stopped. Releases the cached
// label sets. NULL is fine.
void silences_free(struct silences *s);
DEFER_PTR(struct silences, silences_free)

// ---- changes ------------------------------------------------------------------------------------

// A matcher as the client sent it, not yet validated or compiled.
struct silence_matcher {
    enum matcher_op op;
    str name, value;
};

struct silence_matcher_set {
    const struct silence_matcher *items;
    size_t count;
};

struct silence_input {
    str id;     // empty: a new silence
    str new_id; // an unused ID, in case that a silence is created; empty: a random one
    const struct silence_matcher_set *sets;
    size_t set_count;
    time_ns starts_at; // TIME_UNSET: now
    time_ns ends_at;   // TIME_UNSET is invalid
    str created_by, comment, user;
    const struct label *annotations; // the keys must be unique
    size_t annotation_count;
};

// Returns whether the edit can keep the silence's ID. It needs the same matchers in the same order.
// An active silence may change only its end, and a pending one also its start; neither may move
// into the past.
bool silence_can_update(const struct silence *s, const struct silence_input *in, time_ns now);

// Returns whether the edit or replacement may unmute an alert that `s` would still mute.
bool silence_is_lifted_by(const struct silence *s, const struct silence_input *in, time_ns now);

// Validates a new silence. The error has no prefix: "at least one matcher set required", …
bool silence_check(const struct silence_input *in, enum name_mode names, struct err *err);

// Validates the matchers of a new silence, as silences_set does.
bool silences_check_matchers(const struct silences *s, const struct silence_matcher_set *set,
                             struct err *err);
// Returns whether a local change of this silence is still waiting for the disk.
bool silences_is_changing(const struct silences *s, str id);

// Creates a silence, or updates the one that in->id names. The update keeps the ID if
// silence_can_update allows; otherwise a new silence is created and the old one expires.
//
// on_done is called once: when the change is durable, active and broadcast, or with an error, in
// which case nothing has changed. A change that lifts a silence (silence_is_lifted_by) takes effect
// at once; its on_done also waits for the disk, but never gets an error.
//
// Returns the silence that will be stored, valid until the next call. After these errors it returns
// NULL, and on_done is not called:
//   ERR_NOT_FOUND "silence not found"
//   ERR_INVALID   "invalid silence: …"
//   ERR_LIMIT     "exceeded maximum number of silences: …", "silence exceeded maximum size: …"
//   ERR_BUDGET    "no room for the silence: the memory budget is exhausted"
const struct silence *silences_set(struct silences *s, const struct silence_input *in,
                                   file_done_fn *on_done, void *owner, struct err *err);

// Expires a silence at once, regardless of limits and of the disk. on_done is called when the write
// has ended, never with an error, and also if the silence had already expired.
// on_done may be NULL, and is not called if this returns false. Errors: ERR_NOT_FOUND "silence not
// found", and ERR_INVALID for a configured silence.
bool silences_expire(struct silences *s, str id, file_done_fn *on_done, void *owner,
                     struct err *err);
// Cancels the pending on_done callbacks to `owner`. The changes that it has requested are still
// made.
void silences_cancel(struct silences *s, const void *owner);

// Replaces the configured silences. The queries see each with the times of its current or next
// occurrence, but it is neither stored, nor sent to peers, nor counted against a limit. The entries
// have unique IDs, and are borrowed until the next call.
void silences_configure(struct silences *s, const struct silence_entry *const *entries,
                        size_t count);
// Fails with ERR_INVALID, and names the file, if the ID is that of a configured silence.
bool silences_check_editable(const struct silences *s, str id, struct err *err);

// Merges a peer's records. All or nothing: malformed input changes nothing (ERR_SYNTAX, ERR_LIMIT).
bool silences_merge(struct silences *s, str records, size_t *ret_changed, struct err *err);

// Returns the next stored silence and its record, expired ones included, or NULL after the last.
// The store may change between calls.
const struct silence *silences_walk(struct silences *s, struct map_walk *walk, str *ret_record);
size_t silences_gc(struct silences *s);
void silences_maintain(struct silences *s, file_done_fn *on_done, void *owner); // GC, snapshot

// ---- queries ------------------------------------------------------------------------------------

// Results are borrowed until the next call that changes the store.
const struct silence *silences_find(struct silences *s, str id); // NULL if the ID is unknown

struct silences_cursor { // zeroed at first
    size_t stored, configured;
};

const struct silence *silences_next(struct silences *s, struct silences_cursor *at); // or NULL

struct silence_ids {
    const str *items; // in order of addition
    size_t count;
    time_ns ends_at; // the latest end among these silences
};

// Returns whether the label set is muted now. `ret` (may be NULL) gets the active silences that
// match, valid until the next silences_* call. The cache keeps a reference to the label set until a
// garbage collection finds that it holds the only one.
bool silences_mutes(struct silences *s, struct labels *l, struct silence_ids *ret);

// Returns the first time from `t` on that no active or pending silence of the label set covers.
// It is TIME_MAX if 20 or more silences follow each other without a gap.
time_ns silences_first_gap(struct silences *s, struct labels *l, time_ns t);
// Returns when the first pending silence of the label set begins, or TIME_MAX.
time_ns silences_next_start(struct silences *s, struct labels *l);

// Returns all silences in insertion order, in an array in `mem`.
const struct silence **silences_list(struct silences *s, struct arena *mem, size_t *ret_count);

// Counts the silences in each state. `ret` is indexed by enum silence_state.
void silences_count(struct silences *s, size_t ret[3]);

const struct silences_stats *silences_stats(const struct silences *s);
const struct journal_stats *silences_journal_stats(const struct silences *s);
