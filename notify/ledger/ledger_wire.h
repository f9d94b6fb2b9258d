// SPDX-License-Identifier: Apache-2.0
// ledger_wire.h: the encoding of the ledger: whole records on the disk, and the summary that a log
// entry carries to the peers. Layouts: docs/wire/ledger.md.
#pragma once
#include "base/text/codec/cursor.h"
#include "notify/ledger/ledger.h"

void ledger_record_put(struct buf *out, const struct ledger_record *r);
// Adds a stored record to the ledger, unless a newer copy is there.
// Errors: ERR_UNSUPPORTED (another version), ERR_SYNTAX.
bool ledger_record_load(struct ledger *l, str bytes, struct err *err);
// Inspects a stored record before it is loaded. Returns the ledger's copy or NULL, and in ret_count
// an upper bound of the stored one's episodes. Records that are saved later get higher numbers,
// even if this one is not loaded.
const struct ledger_record *ledger_record_peek(struct ledger *l, str bytes, uint32_t *ret_count);

// The head of notify_log_entry.ledger. Episodes follow it, unless they are too many for an entry.
struct ledger_summary {
    uint16_t tag;        // ledger_tag of the destination
    uint32_t kind_count; // integrations of that kind in the writer's receiver
    // `version` is 0 where the entry itself logs this notification, and set in an amendment.
    struct ledger_notification last;
    time_ns follows; // the version of the previous notification that the writer knew; 0: unknown
};

// The low half of a destination's hash identifies it. The high half leaves out the secret
// parameters of URLs, so a rotated token keeps it. Release 0.2.0 stored a high half that includes
// them.
static inline uint32_t ledger_identity(uint64_t destination)
{
    return (uint32_t)destination;
}

static inline bool ledger_differ_only_in_secrets(uint64_t a, uint64_t b)
{
    return a >> 32 == b >> 32;
}

// A tag has enough bits to distinguish a receiver's destinations, and too few to confirm a guessed
// secret.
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

void ledger_memos_set(struct ledger_record *r, const struct notify_memo *memos, size_t count);
size_t ledger_memos(const struct ledger_record *r, struct arena *mem,
                    const struct notify_memo **ret); // allocates copies in mem
