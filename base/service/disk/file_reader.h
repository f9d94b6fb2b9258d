// SPDX-License-Identifier: Apache-2.0
// file_reader.h: a buffered sequential file reader. It blocks, so it is meant for start-up.
//
// Memory: the longest peek plus FILE_READER_PIECE_BYTES. A reader may be used by any single thread.
#pragma once
#include "base/env/env.h"

#define FILE_READER_PIECE_BYTES ((size_t)256 << 10)

struct file_reader {
    struct env *env;
    str path;        // borrowed
    uint64_t offset; // the file offset of `rest`
    str rest;        // the bytes that were read but not yet skipped
    struct buf home; // the storage of `rest`
    bool is_at_end;  // `rest` reaches the end of the file
    struct err err;  // set if a read failed; the reader then acts as if the file had ended
};

// A missing file reads as empty.
static inline struct file_reader file_reader_open(struct env *env, str path)
{
    return (struct file_reader){.env = env, .path = path};
}

// Reads from memory. Peeked bytes stay valid as long as `file` does.
static inline struct file_reader file_reader_of(str file)
{
    return (struct file_reader){.rest = file, .is_at_end = true};
}

void file_reader_done(struct file_reader *r);

// Returns at least `bytes` bytes at the current offset, or fewer at the end of the file. They are
// valid until the next peek.
str file_reader_peek(struct file_reader *r, size_t bytes);
void file_reader_skip(struct file_reader *r, size_t bytes); // the bytes must have been peeked
uint64_t file_reader_skip_all(struct file_reader *r);       // returns the number of bytes skipped
