// SPDX-License-Identifier: Apache-2.0
// suspects.h: the series of requests that keep failing, and their waiting samples.
//
// A status such as 500 or 429 does not show whether the target is down, or refuses one series. So
// the series of such a request are set aside here, in up to SUSPECTS_FAN_OUT pieces, and the
// retries carry one piece after another. Later samples of these series join their piece, which
// keeps each series in order, while all other series go on as usual.
//
//   the piece is          then
//   accepted              its series are no longer suspects, once all its samples are sent
//   accepted at a retry   the target was the cause, so all pieces are joined (a pardon)
//   refused               it is split again. A single series gets a strike instead, if the target
//                         has accepted other samples meanwhile. Series with strikes go last, and
//                         rarely.
//
// Suppose that a firewall responds with 403 to one of a rule's 50 series, from 10:00:00 on. By
// about 10:00:12 that series is found, and the other 49 have arrived. From the SUSPECTS_STRIKES-th
// strike on, its oldest samples are dropped, twice as many each time. When the room here is used
// up, the queue waits. One rule's suspects, valid samples included, are then dropped if the target
// keeps accepting other samples, or if the queue in memory is full too and the rule is large. A
// refusal costs a pause and an acceptance costs none, which is why the fan-out is wide.
// Thread: core. Cost: nothing while there are no suspects, else one hash and lookup per sample.
#pragma once
#include "base/core/containers/map.h"
#include "vmalert/write/batch.h"

#define SUSPECTS_FAN_OUT 16
#define SUSPECTS_STRIKES 8

struct suspect_piece;

struct suspects_options {
    size_t rows_max; // The suspects are full from this many samples on.
    dur_ns rest;     // between requests for series with all their strikes; before that, a quarter
    // No further samples arrive while a replay waits, so one acceptance counts for all strikes.
    bool is_replay;
};

struct suspects {
    struct env *env;
    struct suspects_options opt;
    struct list pieces; // The first has waited longest for a request.
    struct map piece_of_series;
    struct suspect_piece *sent; // the piece whose oldest samples a sender has, or NULL
    size_t rows, bytes;         // without the sender's
    uint64_t first_row;         // the lowest batch.first_row of any sample; UINT64_MAX if none
    size_t request_rows_max;    // The target has refused a larger request with the same series.
    mono_ns rests_until;        // No series with a strike is sent before then.
    uint64_t acceptances;       // requests that the target has accepted
    mono_ns accepted_at;        // the last of them
    mono_ns flaps_until;        // Until then, no rule is dropped unless the queue is full.
    uint32_t misses;            // pieces that it has refused since it last accepted one
    uint32_t
        consistent_refusals; // pieces refused beside acceptances, since the last pardon or outage
    // The target has accepted the last request that carried no suspects.
    bool do_others_flow;
    bool awaits_others; // It has refused that request, but has accepted suspects since.
    // The suspects have the oldest samples, so they go before other series until one fails.
    bool have_turn;
};

void suspects_init(struct suspects *s, struct env *env, const struct suspects_options *opt);
void suspects_clear(struct suspects *s); // drops all samples, and frees all memory

// Returns whether there is no room to sift another batch.
bool suspects_block_queue(const struct suspects *s);

// Takes the samples of suspect series out of a batch that no sender has begun. Returns the rest, or
// NULL if there is none.
struct batch *suspects_sift(struct suspects *s, struct batch *takes);
// Copies the unfinished samples of an indexed batch that keeps failing. Its series become suspects.
void suspects_add(struct suspects *s, const struct batch *b);

// Returns up to rows_max samples of the piece that should be sent next, or NULL if none is due.
// No other batch may be sifted, added or taken until suspects_on_sent or suspects_on_refusal.
struct batch *suspects_take(struct suspects *s, size_t rows_max);
// Returns whether the taken piece needs a second attempt before it counts as refused.
bool suspects_need_retry(const struct suspects *s, bool follows_acceptance);
// The taken batch is finished: it was accepted, or dropped for another reason.
void suspects_on_sent(struct suspects *s, size_t rows);
// Takes back the unfinished samples of the taken batch, which must be indexed. Returns how many
// samples it has dropped. is_queue_full means that the queue is dropping samples anyway.
size_t suspects_on_refusal(struct suspects *s, const struct batch *b, bool is_queue_full);

// Report each response to samples, whether they are suspects or not. has_recovered shows that the
// target was the cause of the failures, and leads to a pardon.
void suspects_on_acceptance(struct suspects *s, size_t rows, bool has_recovered);
void suspects_on_failure(struct suspects *s);

// Joins all pieces, and forgets their strikes. The next request has up to rows_max samples.
void suspects_pardon(struct suspects *s, size_t rows_max);

// Writes all samples as a WriteRequest, each series in order.
void buf_put_suspects(struct buf *b, const struct suspects *s);
