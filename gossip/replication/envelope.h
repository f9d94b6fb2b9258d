// SPDX-License-Identifier: Apache-2.0
// envelope.h: the two protobuf messages around replicated states (cluster.proto).
//
//   Part       0a len key  12 len data       an update
//   FullState  0a len Part, …                all states of a peer, in any number of parts
//
// Read and written by hand: a full state is megabytes that need not be copied, and two bytes on the
// wire can make an empty Part, for which generated code allocates fifty times as much.
#pragma once
#include "base/core/buf.h"
#include "base/core/err.h"

struct part {
    str key;
    str data; // borrowed from the input
};

void part_put(struct buf *out, const struct part *p);
size_t part_bytes(const struct part *p);

// Unknown fields are skipped, of a repeated one the last counts. Errors: ERR_SYNTAX, also for a key
// that is not UTF-8.
bool part_read(str bytes, struct part *ret, struct err *err);

void full_state_put(struct buf *out, const struct part *p); // appends one more part

// Takes the next part off *bytes. False at the end (err->code ERR_NONE) or where it is malformed.
bool full_state_next(str *bytes, struct part *ret, struct err *err);

// Takes the next whole length-prefixed records off *records: at least one, and more while their
// bytes, plus record_cost for each, stay within cost_max. Where none is whole: all that is left.
str records_take(str *records, size_t cost_max, size_t record_cost);

// What a full state says beside its parts, between members like us (cluster.proto). Empty: nothing.
struct full_state_extras {
    str rest_at;       // the name of who has more records than these
    str summary;       // an encoded struct summary
    str wants_buckets; // an encoded struct buckets
    bool wants_summary;
};

void full_state_put_extras(struct buf *out, const struct full_state_extras *e);
void full_state_extras(str state, struct full_state_extras *ret); // malformed: what stands in front
