// SPDX-License-Identifier: Apache-2.0
// remote_write_internal.h: the state shared by the queue (remote_write.c) and its senders
// (remote_write_send.c).
#pragma once
#include "base/service/discovery/balancer.h"
#include "base/service/disk/spool.h"
#include "vmalert/write/lanes.h"
#include "vmalert/write/rejections.h"
#include "vmalert/write/remote_write.h"

enum write_protocol { PROTOCOL_UNKNOWN, PROTOCOL_VICTORIAMETRICS, PROTOCOL_PROMETHEUS };

enum sender_request {
    REQUEST_SAMPLES,      // the batch's current part
    REQUEST_EMPTY_PROBE,  // an empty request, to test whether the target accepts anything
    REQUEST_MARKER_PROBE, // a probe with one stale marker, for targets that reject empty requests
};

struct sender {
    struct remote_write *writer;
    struct batch *batch; // NULL if the sender is idle
    mono_ns started;
    size_t dropped_rows;

    // The state of the current part.
    struct sender_part {
        enum sender_request request;
        mono_ns started;
        uint32_t attempts;
        uint32_t retry_count;
        bool is_resent; // already resent immediately after a cut connection
        // The target also rejected a probe, so its rejection says nothing about the samples.
        bool has_failed_probe;
        int rejected_with; // the HTTP status of the last rejection
    } part;
    struct err failure; // the error of the last request with samples

    struct balancer_call call;
    struct timer timer;
};

struct remote_write {
    struct env *env;
    struct remote_write_options opt;
    struct list batches; // in memory; new series go into the last one
    size_t queued;       // the number of rows in `batches`
    size_t queued_bytes;
    struct timer flush_timer;
    struct remote_write_stats stats;

    struct sender *senders; // opt.concurrency entries
    size_t busy;
    enum write_protocol protocol; // what the target has accepted; PROTOCOL_PROMETHEUS is final
    mono_ns not_before;           // from the target's Retry-After
    struct rejections rejections;

    // Used without a directory.
    struct lanes *lanes; // the regrouping in progress, or NULL
    bool is_flush_due;   // A partial batch is sent as soon as a sender is free.

    // Used with a directory.
    struct spool *spool;
    // The batch being compressed for the disk queue; one at a time, to keep the order.
    struct batch *keeping;
    struct timer keep_timer; // While this is set, a partial batch may keep growing.
    uint64_t due_row; // rows of the disk queue before this one are sent even in a partial batch

    bool is_closed, has_given_up;
    mono_ns closed_at;
    struct timer drain_timer;
    void (*on_drained)(void *owner);
    void *drain_owner;
};

static inline void observe(struct vmrange *h, double x)
{
    if (h)
        vmrange_observe(h, x);
}

void sender_start(struct sender *s, struct batch *takes);
void sender_cancel(struct sender *s);
void sender_on_close(struct sender *s);

// Starts whatever work is possible. Call it when series arrive or a batch ends.
void remote_write_go_on(struct remote_write *w);
bool remote_write_has_backlog(const struct remote_write *w); // true if a full batch is waiting
