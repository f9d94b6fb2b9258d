// SPDX-License-Identifier: Apache-2.0
// summary.h: what a member has, in 48 KiB, so that another one finds out what it lacks.
//
// Each record falls into a bucket by its hash. Of each bucket the records are counted and their
// hashes added up: where two members have different sums, one of them lacks something. Of those two
// the one that asks is the one that has no more records there than the other one. If both lack
// something it then has more, and the other one asks the next time.
#pragma once
#include "base/core/buf.h"

#define SUMMARY_BUCKETS 4096

struct summary {
    uint64_t bytes; // of all records
    uint64_t sums[SUMMARY_BUCKETS];
    uint32_t counts[SUMMARY_BUCKETS];
};

// A set of buckets, as it travels: bucket i is bit i % 8 of byte i / 8.
struct buckets {
    uint8_t bits[SUMMARY_BUCKETS / 8];
};

static inline bool buckets_has(const struct buckets *set, unsigned bucket)
{
    return set->bits[bucket / 8] >> bucket % 8 & 1;
}

static inline void buckets_add(struct buckets *set, unsigned bucket)
{
    set->bits[bucket / 8] |= (uint8_t)(1 << bucket % 8);
}

// The same for all members; key: of the channel.
uint64_t record_hash(str key, str record);

static inline unsigned record_bucket(uint64_t hash)
{
    return (unsigned)(hash % SUMMARY_BUCKETS);
}

void summary_add(struct summary *s, uint64_t hash, size_t record_bytes);

void summary_put(const struct summary *s, struct buf *out);
bool summary_read(str bytes, struct summary *ret); // false: it is none

// What to ask them for: the buckets from *next on that they have and we lack, with some bytes_max
// of records. Sets *next behind them. False: there are no more.
bool summary_lacks(const struct summary *ours, const struct summary *theirs, size_t bytes_max,
                   unsigned *next, struct buckets *ret);
