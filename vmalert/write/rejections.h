// SPDX-License-Identifier: Apache-2.0
// rejections.h: how far a request is split after the target has rejected its samples.
//
// Prometheus rejects a whole request because of one sample, and does not say which. So the request
// is split by rule, then by time, then by series, and only a part that is rejected on its own is
// dropped. Each drop costs about three requests. The limits below bound that cost when a target
// rejects nearly everything, such as a backlog that is too old or samples that another replica has
// already written:
//
// - A request is split by series only while there is no backlog, for at most
//   REJECTED_SPLIT_TIME_MAX, and only until REJECTED_PARTS_MAX consecutive parts have been dropped.
// - After drops in REJECTED_RULES_MAX consecutive rules, requests are split only by time, down to
//   one second, until a part is accepted or REJECTED_SECONDS_MAX parts have been dropped.
// - If a part is accepted in that mode, the samples' age was the cause. The next time, drops in
//   REJECTED_RULES_AGAIN rules are enough to enter the mode.
//
// Within those limits, valid samples can be dropped together with the rejected ones.
//
// A rejection is a 400, 409, 413 or 422, a 500 with "too old sample", or a 429 with
// "err-mimir-max-active-series". A wrong URL can cause such a status too. So unless the response
// names the samples' fault, an empty request is sent before a drop. If that fails too, the samples
// stay queued, and the response counts as any other failure (suspects.h).
#pragma once
#include "vmalert/write/batch.h"

#define REJECTED_SPLIT_TIME_MAX DUR_SECONDS(5)
#define REJECTED_PARTS_MAX      4
#define REJECTED_RULES_MAX      16
#define REJECTED_RULES_AGAIN    2
#define REJECTED_SECONDS_MAX    96

struct rejections {
    uint32_t parts; // parts dropped since the target last accepted one
    // Rules that had samples dropped since the target last accepted another rule's samples.
    uint32_t rules;
    uint64_t last_rule; // the last rule with a drop; valid if rules > 0
    // While this is above 0, parts are split only by time; each dropped part lowers it.
    uint32_t seconds_left;
    bool was_age_the_cause;
};

// A response is a rejection if either of these is true. The first recognizes the errors that
// Prometheus and Mimir have for samples. The second goes by the status alone, which a wrong URL can
// cause too.
bool rejections_names_fault(int status, str body);
bool rejections_blames_request(int status);
// Returns whether a rejection is from a target that stores the valid samples nevertheless, as Mimir
// and Thanos do. Splitting such a request would gain nothing.
bool rejections_is_partly_stored(int status, str body);

// Splits the current part of an indexed batch. Returns false if the part should be dropped instead.
// is_urgent means that there is a backlog, or that REJECTED_SPLIT_TIME_MAX is over.
bool rejections_split(const struct rejections *r, struct batch *b, bool is_urgent);

void rejections_on_batch(struct rejections *r, bool has_backlog); // call when a batch starts
// Record the outcome of the batch's current part.
void rejections_on_accept(struct rejections *r, const struct batch *b);
void rejections_on_drop(struct rejections *r, const struct batch *b);
