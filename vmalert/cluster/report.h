// SPDX-License-Identifier: Apache-2.0
// report.h: what a member of a cluster of vmalerts reports about itself: who it is, which groups
// its files have, and its progress and health for each. Wire: docs/wire/members.md.
#pragma once
#include "base/core/buf.h"
#include "base/core/err.h"
#include "vmalert/cluster/health.h"

#define CLUSTER_NUMBERS_MAX 64                 // a set of members is a uint64_t
#define REPORT_BYTES_MAX    ((size_t)64 << 20) // 1.7 million groups

enum report_format {
    REPORT_FORMAT_1 = 1, // of members that ignore health: only keys and flags
    REPORT_FORMAT_2,
};

enum report_flag {
    REPORT_KNOWN = 1,      // its files have the group
    REPORT_HELD = 2,       // and it evaluates it, from the next interval on at the latest
    REPORT_OFFERED = 4,    // but it belongs to others
    REPORT_EVALUATED = 8,  // once at least
    REPORT_RESPONDED = 16, // and the datasource responds
    REPORT_TAKEN = 32,     // somebody offers it, and it has the alerts of all who do
    REPORT_TESTED = 64,    // its health is known, not presumed
};

struct report_group {
    uint64_t key;   // placement_key
    unsigned flags; // 0: there is no such group
    enum health health;
    uint32_t file;       // hash of the path
    uint64_t name;       // hash
    uint64_t checksum;   // of its definition
    uint64_t taken_from; // the members whose offers REPORT_TAKEN is about
};

struct report {
    enum report_format format;
    uint64_t life; // random, of the process; 0: there is no report
    uint8_t number, count, replicas;
    bool is_leaving;
    uint64_t labels_sum; // of -external.label
    uint64_t files_sum;  // of the groups' keys and checksums
    uint64_t groups_sum;
    struct buf groups;         // encoded, sorted by key
    struct report_name *names; // an index of another member's groups; NULL in format 1
};

void report_done(struct report *r);

static inline uint64_t report_bit(const struct report *r) // in a set of members
{
    return (uint64_t)1 << r->number;
}

// This member's groups are written anew: clear, each group in the order of their keys, seal.
void report_clear(struct report *r);
void report_add_group(struct report *r, const struct report_group *g);
void report_seal(struct report *r);

static inline bool report_is_sealed(const struct report *r)
{
    return r->groups_sum != 0;
}

// For keys in rising order; *at begins at 0.
struct report_group report_find_group(const struct report *r, uint64_t key, size_t *at);

// The same group under another key: the members differ in its shard_key, or in whether it has a
// namesake. It is the one with that name in the same file, or the only one on both sides.
struct report_group report_find_rekeyed(const struct report *r, const struct report_group *local,
                                        bool has_namesake);

// The groups are left out for a caller that has those of `known_sum` already.
void report_put(const struct report *r, enum report_format format, uint64_t known_sum,
                struct buf *out);
// Brings *r up to date, or leaves it alone. Errors: ERR_SYNTAX.
bool report_read(struct report *r, str bytes, struct err *err);
