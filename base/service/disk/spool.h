// SPDX-License-Identifier: Apache-2.0
// spool.h: a queue in a folder, for what must reach somebody across his outages and our restarts.
//
// Blocks go in at the back and are taken from the front. Each stands for some rows, and rows are
// numbered as they come:
//
//        confirmed ─┐          taken ─┐                        ┌─ put
//   … gone          │ with the reader │ waiting                │
//
// What was taken and not confirmed is taken again after a restart. The files are small segments
// (docs/wire/spool.md), removed when all in them is confirmed or, oldest first, when the limit is
// reached or the disk is full.
//
// Nothing but the opening waits for the disk. What it has not taken yet is in memory and is handed
// out from there: a disk that fails or hangs costs durability, not delivery. Both are logged.
// Thread: core. Memory: two segments, what is unwritten, 200 bytes a file. The folder is ours
// alone.
#pragma once
#include "base/env/env.h"

#define SPOOL_BYTES_MIN           ((uint64_t)1 << 20)
#define SPOOL_BYTES_MAX           ((uint64_t)64 << 30) // 65,536 files
#define SPOOL_UNWRITTEN_BYTES_MAX ((uint64_t)32 << 20) // beyond, new blocks are dropped

struct spool;

struct spool_options {
    str folder;                     // made if need be
    uint64_t bytes_max;             // of its files, within SPOOL_BYTES_MIN and _MAX
    void (*on_loaded)(void *owner); // spool_take may succeed again
    void *owner;
};

struct spool_block {
    uint64_t first_row;
    uint32_t rows;
    str bytes;
};

struct spool_stats {
    uint64_t confirmed, taken, put; // row numbers
    uint64_t unwritten_rows;        // that a crash would lose
    uint64_t dropped_rows;          // in this life: no room, or damaged
    time_ns damaged_at;             // when a file was last found damaged or unreadable; 0: never
    uint64_t bytes;
    bool is_failing; // the disk refuses or does not answer
    bool is_busy;    // it is being asked
};

// Reads one segment, however many there are. Errors: ERR_IO; ERR_UNSUPPORTED (a newer version wrote
// it; nothing is changed). Damage is none: what is good is used.
struct spool *spool_open(struct env *env, const struct spool_options *opt, struct err *err);
// Asks the disk nothing any more; what it was asked comes to its end.
void spool_stop(struct spool *s);
// When it is not busy, which it is not before the first turn, or the env is dead. NULL is fine.
void spool_free(struct spool *s);

size_t spool_block_bytes_max(const struct spool *s);       // a larger one is dropped
void spool_put(struct spool *s, str bytes, uint32_t rows); // rows > 0

// The next block, borrowed until the next call. False: there is none, it has more rows than that,
// or it is being loaded.
bool spool_take(struct spool *s, uint64_t rows_max, struct spool_block *ret);
void spool_confirm(struct spool *s, uint64_t row); // all before it were taken and are done with

struct spool_stats spool_stats(const struct spool *s);

// For env_glob: such names in that folder, whatever characters its own name has.
str spool_pattern(str folder, const char *names, struct arena *mem);
