// SPDX-License-Identifier: Apache-2.0
// file_reader.h: reads a file from front to back in pieces, at start-up.
//
// Memory: FILE_READER_PIECE_BYTES beyond the longest peek. Thread: any one.
#pragma once
#include "base/env/env.h"

#define FILE_READER_PIECE_BYTES ((size_t)256 << 10)

struct file_reader {
    struct env *env;
    str path;        // borrowed
    uint64_t offset; // of `rest`
    str rest;        // read, and not skipped yet
    struct buf home; // of `rest`
    bool is_at_end;  // `rest` reaches the end of the file
    struct err err;  // a read has failed, and the file seems to end there
};

// A file that is missing is empty.
static inline struct file_reader file_reader_open(struct env *env, str path)
{
    return (struct file_reader){.env = env, .path = path};
}

// For a file that is in memory already. What is peeked stays valid as long as `file` does.
static inline struct file_reader file_reader_of(str file)
{
    return (struct file_reader){.rest = file, .is_at_end = true};
}

void file_reader_done(struct file_reader *r);

// What follows the offset: at least so many bytes, unless the file ends. Valid until the next peek.
str file_reader_peek(struct file_reader *r, size_t bytes);
void file_reader_skip(struct file_reader *r, size_t bytes); // that were peeked
uint64_t file_reader_skip_all(struct file_reader *r);       // returns how many bytes
