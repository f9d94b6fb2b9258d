// SPDX-License-Identifier: Apache-2.0
// frames.h: the bytes of a file that only grows, and what is left of them after a crash.
//
//   frame    length u32le | crc32 u32le | payload[length]      crc over length and payload
//   first    payload = "tocsin journal 1 " | kind, filled up with spaces | generation u64le
//   others   payload = one record
//
// A frame of zeros is not valid, so a tail that the file system filled with zeros ends the file.
// Writing is env_append's part; see alertmanager/states/journal/journal.h for a state that stands
// on it.
#pragma once
#include "base/service/disk/file_reader.h"

#define FRAMES_RECORD_BYTES_MAX ((size_t)4 << 20) // of one record
#define FRAMES_HEAD_BYTES       8
#define FRAMES_KIND_BYTES       8 // the longest kind
#define FRAMES_MAGIC            "tocsin journal 1 "
#define FRAMES_HEADER_BYTES     (FRAMES_HEAD_BYTES + sizeof(FRAMES_MAGIC) - 1 + FRAMES_KIND_BYTES + 8)

void frames_put(struct buf *out, str payload);
void frames_put_header(struct buf *out, str kind, uint64_t generation);

// What a file holds.
struct frames_scan {
    uint64_t generation; // 0: no valid header, it can't be appended to
    uint64_t good_bytes; // up to here it can be appended to
    uint64_t torn_bytes; // behind that, without a valid frame in them: a crash cut the last append
    uint64_t skipped_bytes; // damaged bytes in front of valid frames
    size_t records, bad_records;
    struct err damage; // the first; code ERR_NONE: none, or only torn
};

typedef bool frames_record_fn(void *owner, str record, struct err *err); // false: it is malformed

// Hands each record to on_record(), also those behind damaged bytes, and reads the file to its end.
// A file of another kind is damaged as a whole.
void frames_read(struct file_reader *file, str kind, frames_record_fn *on_record, void *owner,
                 struct frames_scan *ret);
// The same for a file in memory, into which the records point.
void frames_scan(str file, str kind, frames_record_fn *on_record, void *owner,
                 struct frames_scan *ret);
