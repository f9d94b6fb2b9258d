// SPDX-License-Identifier: Apache-2.0
// batch.h: samples that are sent together, or in parts; their compression off the core thread.
//
//   rows:  │ done │ the current part │ a later part │ a later part │
//
// A new batch is one part. Splitting reorders the rows of the current part, but never those of one
// series, unless their timestamps went backwards.
#pragma once
#include "base/core/list.h"
#include "base/env/env.h"

#define BATCH_PLAIN_BYTES_MAX ((size_t)1 << 30) // that are decompressed

enum batch_form {
    BATCH_PLAIN,       // a WriteRequest
    BATCH_ZSTD,        // one block of the disk queue
    BATCH_ZSTD_FRAMES, // several in a row, which not every server reads
    BATCH_DAMAGED,     // it could not be read
};

enum batch_encoding { ENCODING_ZSTD, ENCODING_SNAPPY };

struct batch_row {
    uint64_t rule; // encoded_series.rule
    int64_t ts_ms;
    str field; // in `bytes`
};

struct batch {
    struct list link;
    struct buf bytes;
    enum batch_form form;
    size_t rows;        // series, of one sample each
    uint64_t first_row; // in the spool, if it is from there

    struct batch_row *index; // [rows], in the order of sending; NULL: not needed so far
    size_t done;             // rows
    struct buf part_ends;    // size_t, the current one last; that of the last part is left out

    struct buf body;
    enum batch_encoding encoding; // of the body
    size_t body_rows_max;

    // During a job, all but `rows` and `done` is a worker's.
    bool has_job;
    void (*on_done)(void *owner); // NULL: it has been freed meanwhile
    void *owner;
};

void batch_free(struct batch *b); // at any time; no callback comes. NULL is fine

// ---- jobs, after which the form may be BATCH_DAMAGED -------------------------------------------

// Makes the body of the current part, which is split first if it has more than rows_max rows.
void batch_encode(struct batch *b, struct env *env, enum batch_encoding encoding, size_t rows_max,
                  void (*on_done)(void *owner), void *owner);
str batch_body(const struct batch *b);

void batch_make_index(struct batch *b, struct env *env, void (*on_done)(void *owner), void *owner);

// ---- parts -------------------------------------------------------------------------------------

size_t batch_part_rows(const struct batch *b); // of the current one; 0: the batch is done
void batch_finish_part(struct batch *b);

// The others need the index.
struct batch_extent {
    uint64_t rule_min, rule_max;
    int64_t ts_ms_min, ts_ms_max;
};

struct batch_extent batch_part_extent(const struct batch *b);

// Each makes two parts of the current one. False: its rows do not differ in that respect.
bool batch_split_by_rule(struct batch *b);
bool batch_split_by_time(struct batch *b); // the older ones first
bool batch_split_in_halves(struct batch *b);
