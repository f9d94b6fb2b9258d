// SPDX-License-Identifier: Apache-2.0
// frames.h: the format of an append-only file of checksummed records, and its recovery after a
// crash.
//
//   frame    length u32le | crc32 u32le | payload[length]      crc over length and payload
//   first    payload = "tocsin journal 1 " | kind, filled up with spaces | generation u64le
//   others   payload = one record
//
// A frame of zeros is invalid, so a tail that the file system filled with zeros ends the file.
// Callers write the frames with env_append; alertmanager/states/journal/journal.h is an example.
#pragma once
#include "base/service/disk/file_reader.h"

#define FRAMES_RECORD_BYTES_MAX ((size_t)4 << 20)
#define FRAMES_HEAD_BYTES       8
#define FRAMES_KIND_BYTES       8 // the longest kind
#define FRAMES_MAGIC            "tocsin journal 1 "
#define FRAMES_HEADER_BYTES (FRAMES_HEAD_BYTES + sizeof(FRAMES_MAGIC) - 1 + FRAMES_KIND_BYTES + 8)

void frames_put(struct buf *out, str payload);
void frames_put_header(struct buf *out, str kind, uint64_t generation);

// The result of reading a file.
struct frames_scan {
    // The number in the file's header; 0 if there is no valid header, and the file cannot be
    // appended to.
    uint64_t generation;
    uint64_t good_bytes;    // the offset at which appending may continue
    uint64_t torn_bytes;    // bytes after good_bytes with no valid frame: an interrupted append
    uint64_t skipped_bytes; // damaged bytes that precede valid frames
    size_t records, bad_records;
    struct err damage; // the first damage found; a torn tail does not count
};

// Returns false if the record is malformed.
typedef bool frames_record_fn(void *owner, str record, struct err *err);

// Reads the whole file and passes each record to on_record, including those after damaged bytes. A
// file of another kind counts as entirely damaged.
void frames_read(struct file_reader *file, str kind, frames_record_fn *on_record, void *owner,
                 struct frames_scan *ret);
// Like frames_read, for a file in memory. The records point into `file`.
void frames_scan(str file, str kind, frames_record_fn *on_record, void *owner,
                 struct frames_scan *ret);
