// SPDX-License-Identifier: Apache-2.0
// snapshot.h: reading upstream's state files, damaged ones too.
//
// Upstream does not start with a damaged file. This reader uses every record up to the first
// invalid length prefix and skips the rest of the file. The caller sets a copy aside.
#pragma once
#include "base/service/disk/frames.h"

#define SNAPSHOT_RECORD_BYTES_MAX ((size_t)4 << 20) // upstream's limit since 0.32

struct snapshot_report {
    size_t records;         // accepted by on_record
    size_t bad_records;     // correctly framed, but rejected by on_record
    uint64_t skipped_bytes; // bad records, and everything after the last valid frame
    struct err damage;      // the first damage found; its code is ERR_NONE if there is none
};

static inline bool snapshot_is_damaged(const struct snapshot_report *r)
{
    return r->damage.code != ERR_NONE;
}

// Hands each record to on_record(), and reads the file to its end.
void snapshot_read(struct file_reader *file, frames_record_fn *on_record, void *owner,
                   struct snapshot_report *ret);
