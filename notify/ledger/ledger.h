// SPDX-License-Identifier: Apache-2.0
// ledger.h: one durable record per aggregation group and destination, with the episodes that are
// owed to the destination or were sent to it (episode.h).
//
//   flush, attempt ── plan.h ──► record ◄── ledger_log.h ──► notification log ◄──► peers
//                                  └── ledger_store ──► disk
//
// The ledger belongs to the process: it outlives flushes, groups, configurations and log entries.
// It holds hashes and times only. A resolved alert stays in its group, and so in the alert store,
// until no record needs it.
//
// Thread: core. Memory: about 300 bytes per record and 32 per episode. Disk: docs/wire/ledger.md.
#pragma once
#include "base/core/map.h"
#include "notify/ledger/episode.h"

// How long a finished episode is kept. Senders resend a resolved alert for 15 minutes.
#define LEDGER_FINISHED_KEPT_MIN DUR_HOURS(1)
#define LEDGER_SAVE_DELAY        DUR_MS(50) // for changes that no request waits for
#define LEDGER_IDX_NONE          UINT32_MAX // key.idx after another destination took the record's position

struct delivery;

struct ledger_notification { // a record's latest notification, by any peer; all 0 if there is none
    time_ns version;         // the version of its log entry
    time_ns sent_at;         // when its request was written
    time_ns flush_phase;     // the time of a regular flush of the peer that sent it
};

struct ledger_record {
    struct ledger *ledger;
    // As the destination and the peers know the group; without group_key_alt.
    struct notify_log_key key;
    uint64_t destination; // integration.destination
    uint32_t kind_count;  // integration.kind_count
    // As of the last flush, for use when the route is gone; 0 before any flush.
    dur_ns group_interval;

    uint32_t count;
    struct ledger_episode *episodes; // [count], sorted by hash, none in EPISODE_NONE
    struct ledger_notification last;
    str memos;           // the encoded memos of `last`; owned
    time_ns log_version; // the version of the newest log entry that was merged or written
    uint32_t merged_idx; // the position of the last merged entry that lacked this destination's tag
    uint64_t number;     // a sequence number; of two stored copies, the higher one wins
    bool is_firing;      // `last` showed a firing alert, and the group has not been empty since
    bool has_intent;     // requests are under way: after a crash, what is owed may have arrived

    // The remaining members are not stored on the disk.
    bool is_last_own;        // this process sent `last`
    bool is_log_stale;       // the log entry lists a finished alert, or the integration has moved
    time_ns logged_at;       // when this process last wrote or renewed the log entry
    uint32_t refs;           // a record in use is not collected
    struct list unsaved;     // in ledger.unsaved
    struct list deliveries;  // the deliveries under way, of any configuration; oldest first
    struct delivery *sender; // the only delivery that may make requests; NULL: none
    mono_ns retry_at;        // the destination's Retry-After
    char texts[];            // holds the strings of `key`
};

struct ledger_store { // all NULL: nothing is kept on disk
    void *owner;
    void (*put)(void *owner, const struct ledger_record *);
    // Returns true if every record that was put is on the disk. Otherwise `w` is woken when they
    // are, or the write has failed.
    bool (*is_durable)(void *owner, struct waiter *w);
};

struct ledger_options {
    struct env *env;
    struct notify_log log;
    dur_ns firing_owed_max; // --dispatch.give-up-after
    dur_ns retention;       // --data.retention
};

struct ledger {
    struct ledger_options opt;
    struct ledger_store store;
    uint64_t seed;
    struct map records; // hashed by group key and receiver
    uint64_t number;    // the sequence number of the record that was saved last
    struct list unsaved;
    struct timer save_timer;
    struct map_walk gc_walk;
    struct timer gc_timer;
    uint64_t given_up; // episodes whose owed notification became too old
};

void ledger_init(struct ledger *l, const struct ledger_options *opt);
void ledger_done(struct ledger *l); // no record may be in use

// ---- records: borrowed for this iteration of the event loop, unless `refs` is raised -----------

// Ignores key->idx; NULL if there is no such record.
struct ledger_record *ledger_find(const struct ledger *l, const struct notify_log_key *key,
                                  uint64_t destination);
struct ledger_record *ledger_add(struct ledger *l, const struct notify_log_key *key,
                                 uint64_t destination); // the record must not exist yet
// Finds or adds the record for an integration of the active configuration, and moves it to the
// integration's position.
struct ledger_record *ledger_open(struct ledger *l, str group_key, const struct integration *in);

// Returns the first record of a group, receiver and kind of integration for which `accepts` is
// true, or NULL.
struct ledger_record *ledger_search(const struct ledger *l, const struct notify_log_key *key,
                                    bool (*accepts)(const struct ledger_record *, const void *arg),
                                    const void *arg);

// Never NULL: an unknown alert has EPISODE_NONE.
const struct ledger_episode *ledger_episode(const struct ledger_record *r, uint64_t hash);
// True if episode_is_shown holds for any episode.
bool ledger_is_open(const struct ledger_record *r);
// Returns true if no episode can have reached the destination, so that no peer knows any.
bool ledger_is_unsent(const struct ledger_record *r);

// ---- changing episodes -------------------------------------------------------------------------

struct ledger_edit {
    struct ledger_record *record;
    struct buf added; // struct ledger_episode
};

// Returns the episode to change, in EPISODE_NONE if it is new. It is valid until the next call.
struct ledger_episode *ledger_edit(struct ledger_edit *edit, uint64_t hash);
// Inserts the new episodes in order, and drops those in EPISODE_NONE.
void ledger_edit_end(struct ledger_edit *edit);

// Moves the episodes of `from` to `to`, after an edit has changed the key or a token of the
// destination.
void ledger_move(struct ledger_record *to, struct ledger_record *from);

// Copies the open episodes of a replaced destination: `to` is owed what `from` was owed, and may
// show what `from` showed.
void ledger_inherit(struct ledger_record *to, const struct ledger_record *from);

static inline uint32_t ledger_seconds(time_ns t)
{
    return (uint32_t)CLAMP(t / DUR_SECONDS(1), 0, (int64_t)UINT32_MAX);
}

// ---- durability and upkeep ---------------------------------------------------------------------

void ledger_changed(struct ledger_record *r); // schedules saving it within LEDGER_SAVE_DELAY
void ledger_save(struct ledger *l);           // saves all changed records now

// Call it before a request. Sets has_intent, and returns true if the record is already on the disk
// with it. Otherwise `w` is woken when it is.
bool ledger_intent_is_durable(struct ledger_record *r, struct waiter *w);
void ledger_intent_end(struct ledger_record *r); // call it once all outcomes are recorded

dur_ns ledger_finished_kept(const struct ledger *l);
// Starts a garbage collection, which runs in slices. It drops finished episodes after
// ledger_finished_kept, other episodes when no flush has seen their alert for the retention, and
// then empty records.
void ledger_gc(struct ledger *l);
