// SPDX-License-Identifier: Apache-2.0
// change_log.h: the updates of one channel that some peer has not acknowledged yet, oldest first.
//
// Changes are numbered; a number is a position. Consecutive updates of one origin share a change
// until a cursor reads it, so that a million small updates a second cost a million appends and few
// allocations.
// Memory: the owner keeps change_log_bytes below change_log_bytes_max by trimming.
#pragma once
#include "base/core/budget.h"
#include "base/core/buf.h"
#include "base/core/time.h"

#define CHANGE_LOG_BYTES_MAX ((size_t)32 << 20)
#define CHANGE_LOG_SHARE     32                 // a log holds at most this part of the budget
#define CHANGE_BYTES_MAX     ((size_t)64 << 10) // no update is added to a change beyond this

enum change_route {
    CHANGE_IN_PACKETS, // acked_packets.h is sending it; it starts no batch
    CHANGE_IN_BATCHES,
};

struct change {
    struct buf records;
    enum change_route route;
    uint32_t update_count;
    uint64_t origin;   // instance of the peer that needs no copy; 0: none
    uint64_t acked_by; // bits of the members that have acknowledged its packet
    uint64_t offset;   // bytes of records in all earlier changes
    mono_ns created_at;
};

// Zero-initialised it is empty.
struct change_log {
    struct change *ring; // position p is at p % capacity
    size_t capacity;     // 0 or a power of two
    uint64_t first, end; // positions: the oldest change, and the next one
    uint64_t end_offset;
    bool is_last_open; // the newest change accepts further updates
};

void change_log_done(struct change_log *log);

// Adds an update to the newest change. False: it needs a change of its own.
bool change_log_extend(struct change_log *log, str records, uint64_t origin);
// Adds an update as a new change and returns its position.
uint64_t change_log_append(struct change_log *log, str records, uint64_t origin,
                           enum change_route route, mono_ns now);
// The caller has read or skipped everything before `position`: those changes stay as they are.
void change_log_seal(struct change_log *log, uint64_t position);
void change_log_trim(struct change_log *log, uint64_t first); // frees the changes before it

// first <= position < end. Valid until the next append.
struct change *change_log_at(const struct change_log *log, uint64_t position);
// Bytes of records from that position to the end.
uint64_t change_log_bytes_from(const struct change_log *log, uint64_t position);
size_t change_log_bytes(const struct change_log *log); // records and bookkeeping

static inline size_t change_log_bytes_max(const struct budget *budget)
{
    return MIN(budget_share(budget, BUDGET_ESSENTIAL) / CHANGE_LOG_SHARE, CHANGE_LOG_BYTES_MAX);
}
