// SPDX-License-Identifier: Apache-2.0
// spool_segment.h: one file of a spool: its name and its bytes. Format: docs/wire/spool.md.
#pragma once
#include "base/core/list.h"
#include "base/service/disk/frames.h"
#include "base/service/disk/spool.h"

#define SEGMENT_SUFFIX          ".spool"
#define SEGMENT_FULL_BYTES_MAX  ((size_t)1 << 20) // the record that passes it is the last
#define SEGMENT_BLOCK_BYTES_MAX ((size_t)2 << 20)
#define SEGMENT_BYTES_MAX       ((size_t)4 << 20)
#define SEGMENT_NUMBER_MAX      ((uint64_t)1 << 62) // of a row or a byte

struct segment {
    struct list link;
    uint64_t first_byte; // if all files there ever were stood in a row
    uint64_t first_row, end_row;
    size_t bytes, written_bytes;
    mono_ns grown_at; // 0: in an earlier life
    bool may_have_file;

    bool is_loaded;
    struct buf data;  // the file's
    struct buf index; // where in it the blocks are
};

void buf_put_segment_name(struct buf *b, const struct segment *g);
bool segment_parse_name(struct segment *g, str name); // first_byte and first_row

// Adds a record to one that is loaded. Without rows it only notes what is confirmed.
void segment_append(struct segment *g, str block, uint32_t rows, uint64_t confirmed);

struct segment_contents {
    uint64_t end_row, confirmed;
    bool is_newer;     // the format is; nothing of it is used
    struct err damage; // code ERR_NONE: none
};

// Takes a file's bytes. Records that are damaged, out of order or not within the segment's rows are
// left out, and a torn end is cut off.
void segment_load(struct segment *g, struct buf *takes, struct segment_contents *ret);
void segment_unload(struct segment *g);

// The first block that begins at that row or behind it.
bool segment_find(const struct segment *g, uint64_t row, struct spool_block *ret);
