// SPDX-License-Identifier: Apache-2.0
// history_block.h: about a hundred consecutive rows of the history, which are compressed together.
//
// Events that are close in time repeat most of their labels and texts, but each one alone is too
// short to compress. A block is stored as three columns, so that a scan decompresses only what its
// filter tests.
//
// Thread: any one. Format: history_block.c. Each column is stored as one zstd frame with a
// checksum.
#pragma once
#include "alertmanager/history/history_event.h"
#include "base/core/containers/vec.h"

// A larger block is split. All events of a block thus fit into one message to a peer.
#define HISTORY_BLOCK_BYTES_MAX 54000

// A block's columns are decoded in this order.
enum history_column { COLUMN_KEYS, COLUMN_LABELS, COLUMN_DETAILS, COLUMN_COUNT };

struct history_row {
    struct history_position at;
    time_ns other_time;
    uint64_t signature;
    uint64_t source; // the ID of the database that the row was imported from; 0: none
    uint64_t seq;    // the sequence number of the row's last change
    // The keys include the lengths of these two. `p` is NULL until their column is decoded.
    str labels;
    str details; // the event's other members, encoded
};

struct history_block {
    // The block holds all rows from `first` up to, but not including, `limit`.
    struct history_position first, limit;
    VEC(struct history_row) rows; // sorted by position
    size_t bytes;                 // the sum of history_row_bytes
    struct arena mem;             // holds the rows' texts
};

void history_block_done(struct history_block *b);

// Returns at least the size of the row's event in a message to a peer.
size_t history_row_bytes(const struct history_row *row);

size_t history_block_count_before(const struct history_block *b, struct history_position at);
struct history_row *history_block_find(const struct history_block *b, struct history_position at);

// These three need all columns.
// Copies the row, in place of the one at its position if there is one.
void history_block_put(struct history_block *b, const struct history_row *row);
void history_block_remove(struct history_block *b, struct history_row *row);
// Moves the newest rows, at least one, into the zeroed block `upper`. `b` has at least two.
void history_block_split(struct history_block *b, struct history_block *upper);

void history_block_encode(const struct history_block *b, enum history_column column,
                          struct buf *out);
// The rows' texts point into `bytes`. Returns false if the column is damaged.
bool history_block_decode(struct history_block *b, enum history_column column, str bytes);
