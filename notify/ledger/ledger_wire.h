// SPDX-License-Identifier: Apache-2.0
// ledger_wire.h: the encoding of the ledger: whole records on the disk, and the summary that a log
// entry carries to the peers.
//
// A u64 is little-endian, a text has a varint length in front, and a diff is a zigzag varint that
// is added to a base. Times are Unix nanoseconds. The names are those of the structs' members.
//
//   record       = byte 1  varint number  text group_key  text receiver  text integration
//                  varint idx  varint merged_idx + 1  varint kind_count  u64 destination
//                  varint group_interval  byte flags  notification
//                  diff log_version, from last.version  text memos  varint count  { episode }
//   flags          1: has_intent, 2: is_firing, 4: is_escalation, 8: ignored
//   notification = u64 sent_at  diff flush_phase, from sent_at  varint version
//   memos        = { text key  text value }
//   episode      = u64 hash  byte bits  diff starts_at  diff at  diff seen_s
//   bits           0 to 3: state. 4 and 5: origin. 6: CAVEAT_MAY_BE_OPEN or CAVEAT_CUT.
//                  7: STAGE_EARLY while "firing" is owed, and otherwise is_unlisted
//   owed since   = diff owed_since, from 0  byte 1 for STAGE_FALLEN_BACK, otherwise 0
//
// Episodes are sorted by hash. Their diffs count from the previous episode, and those of the first
// episode from sent_at. If an episode has an owed_since, the first memo has the key `tocsin.owed`.
// Its value is the record's number as a varint, and then "owed since" for each episode, up to the
// last that has such a time. While attempts fail, the memo has an entry for every episode, and then
// failing_since as a diff from 0.
//
// A log entry has the summary in its field 1000. It omits the episodes that the destination has
// never received. An entry without that field covers the current episode of each alert that it
// lists.
//
//   summary      = byte 2  tag, big-endian in 2 bytes  varint kind_count  notification
//                  varint follows, except in version 1  { episode }
//
// A summary has at most 256 finished episodes of alerts that have left the group. The oldest are
// omitted, so a peer that was down meanwhile may notify them again. With more than 100,000
// episodes, an entry has only upstream's two lists.
//
// A record of the channel `dbt` has one alert's owed pages, with their total length in front as a
// varint, and then the alert's replica. Its ids are big-endian, and its `at` and owed_since are by
// the writer's monotonic clock. The diffs count from 0.
//
//   owed page    = 8 bytes: notify_log_key_id, with the destination's tag in place of its position
//                  8 bytes: a hash of that tag, for a peer with other routes; 0 unless the writer
//                  is leaving and the destination fails
//                  episode  owed since
#pragma once
#include "base/text/codec/cursor.h"
#include "notify/ledger/ledger.h"

void ledger_record_put(struct buf *out, const struct ledger_record *r);
// Adds a stored record to the ledger, unless a newer copy is there.
// Errors: ERR_UNSUPPORTED (another version), ERR_SYNTAX.
bool ledger_record_load(struct ledger *l, str bytes, struct err *err);
// Inspects a stored record before it is loaded. Returns the record with the same key that the
// ledger already has, or NULL. Sets *ret_count to an upper bound of the stored record's episodes.
// Also advances the ledger's sequence number, so that records saved later supersede this one even
// if it is not loaded.
const struct ledger_record *ledger_record_peek(struct ledger *l, str bytes, uint32_t *ret_count);

// The first part of notify_log_entry.ledger. The encoded episodes follow it, unless there are too
// many for a log entry.
struct ledger_summary {
    uint16_t tag;        // ledger_tag of the destination
    uint32_t kind_count; // integrations of that kind in the writer's receiver
    // The last notification. Its `version` is 0 if this log entry was written for that
    // notification. In an amendment, it is the version of the notification's own entry.
    struct ledger_notification last;
    time_ns follows; // the version of the previous notification that the writer knew; 0: unknown
};

// Returns the low half of a destination's hash, which identifies the destination. The high half is
// computed without the secret parameters of URLs, so it stays the same when a token is rotated. In
// records of release 0.2.0, the high half includes those parameters.
static inline uint32_t ledger_identity(uint64_t destination)
{
    return (uint32_t)destination;
}

static inline bool ledger_differ_only_in_secrets(uint64_t a, uint64_t b)
{
    return a >> 32 == b >> 32;
}

// Returns the part of a destination's hash that is sent to the peers. It has enough bits to
// distinguish a receiver's destinations, and too few to confirm a guessed secret.
static inline uint16_t ledger_tag(uint64_t destination)
{
    return (uint16_t)destination;
}

void ledger_summary_put(struct buf *out, const struct ledger_summary *s);
bool ledger_summary_read(struct cursor *c, struct ledger_summary *ret); // false: absent or unknown

// An episode's times are encoded as differences from *previous, which put and read both update.
// ledger_episode_first returns its initial value.
struct ledger_episode ledger_episode_first(const struct ledger_notification *last);
void ledger_episode_put(struct buf *out, struct ledger_episode *previous,
                        const struct ledger_episode *e);
bool ledger_episode_read(struct cursor *c, struct ledger_episode *previous); // false at the end

// These encode owed_since and STAGE_FALLEN_BACK, and add `shift` to the time.
void ledger_owed_since_put(struct buf *out, const struct ledger_episode *e, dur_ns shift);
bool ledger_owed_since_read(struct cursor *c, struct ledger_episode *e, dur_ns shift);

void ledger_memos_set(struct ledger_record *r, const struct notify_memo *memos, size_t count);
str ledger_memo(const struct ledger_record *r, str key); // borrowed; empty if there is none
size_t ledger_memos(const struct ledger_record *r, struct arena *mem,
                    const struct notify_memo **ret); // allocates copies in mem
