// SPDX-License-Identifier: Apache-2.0
// pending_record.h: what a vmalert without storage leaves with Alertmanager about a pending alert.
//
// All times are queried times of that vmalert, in whole milliseconds. Alertmanager compares them
// only with each other. A request is an array of records in these two forms:
//
//   {"key": "5f0c1e2d3b4a6978", "activeAt": <RFC 3339>, "seenAt": <RFC 3339>}
//   {"key": "0a1b2c3d4e5f6071", "endedAt": <RFC 3339>}
//
// Alertmanager keeps up to three records with different activeAt for each key. An endedAt deletes
// the records that began by that time. For five minutes, Alertmanager then also ignores records
// whose seenAt is not later.
//
// The response is an object. Its member `earlier` has the kept records of the posted keys that
// began before the posted activeAt. Its member `rejected` counts the records for which there was no
// memory.
#pragma once
#include "base/core/containers/vec.h"
#include "base/core/numbers/time.h"
#include "base/text/json/json_reader.h"
#include "base/text/json/json_writer.h"

#define PENDING_PATH_SUFFIX       "/pending" // follows /api/v2/alerts
#define PENDING_ANNOUNCEMENT      "pending"  // in the header Tocsin-Accepts
#define PENDING_BODY_BYTES_MAX    ((size_t)64 << 10)
#define PENDING_RECORDS_PER_BODY  ((size_t)512) // so many always fit into that size
#define PENDING_RECORD_RESOLUTION DUR_MS(1)

// A record has either ended_at or the two other times. A time that it lacks is TIME_UNSET.
struct pending_record {
    uint64_t key;      // a hash of the rule and of the alert's labels
    time_ns active_at; // The alert has been pending since then,
    time_ns seen_at;   // and an evaluation has last returned it then.
    time_ns ended_at;  // The alert was no longer pending then.
};

struct pending_records {
    VEC_MEMBERS(struct pending_record);
};

static inline bool pending_record_is_end(const struct pending_record *r)
{
    return r->ended_at != TIME_UNSET;
}

void pending_records_put(struct json_writer *w, const struct pending_record *records, size_t count);
// Reads an array of records, and appends them to `out`, which grows in the reader's arena. Returns
// false if a record is invalid (ERR_INVALID). The caller checks the reader for malformed JSON.
bool pending_records_read(struct json_reader *r, struct pending_records *out, struct err *err);
