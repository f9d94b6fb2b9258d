// SPDX-License-Identifier: Apache-2.0
// push_metrics.h: pushes vmalert's own metrics to -pushmetrics.url.
//
// Each URL gets the text of /metrics after every interval, and once more at shutdown. A push is
// skipped if the previous one to that URL is still running. Thread: core.
#pragma once
#include "base/env/env.h"
#include "base/metrics/metrics.h"
#include "vmalert/flags/flag_table.h"

#define PUSH_METRICS_END_TIMEOUT DUR_SECONDS(5) // the timeout of the final push

struct push_flags {
    struct flag_strs urls, extra_labels, headers;
    dur_ns interval;
    bool disable_compression; // ignored: pushes are never compressed
};

extern const struct flag_table PUSH_FLAGS;

struct push_metrics;

// `put` writes the text of /metrics. Returns NULL without an error if no URL is given, and with
// ERR_INVALID if a flag is invalid.
struct push_metrics *push_metrics_new(struct env *env, const struct push_flags *f,
                                      struct metrics *metrics,
                                      void (*put)(void *owner, struct buf *out), void *owner,
                                      struct err *err);
// Pushes once more, then calls on_done within PUSH_METRICS_END_TIMEOUT.
void push_metrics_end(struct push_metrics *p, void (*on_done)(void *owner));
void push_metrics_free(struct push_metrics *p); // cancels running pushes; NULL is fine

// Writes the exposition with `labels` (such as `a="b",c="d"`) added to each sample.
void buf_put_labelled(struct buf *b, str exposition, str labels);
