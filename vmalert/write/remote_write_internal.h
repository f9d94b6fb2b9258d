// SPDX-License-Identifier: Apache-2.0
// remote_write_internal.h: between the queue (remote_write.c) and its senders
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
    REQUEST_EMPTY_PROBE,  // does the target accept anything?
    REQUEST_MARKER_PROBE, // the same with a stale marker, for one that rejects empty requests
};

struct sender {
    struct remote_write *writer;
    struct batch *batch; // NULL: it has nothing to do
    mono_ns started;
    size_t dropped_rows;

    // For the current part.
    struct sender_part {
        enum sender_request request;
        mono_ns started;
        uint32_t attempts;
        uint32_t retry_count;
        bool is_resent;        // at once, after the connection was cut
        bool has_failed_probe; // so the rejection before it says nothing about the samples
        int rejected_with;     // the last status
    } part;
    struct err failure; // of the last request with samples

    struct balancer_call call;
    struct timer timer;
};

struct remote_write {
    struct env *env;
    struct remote_write_options opt;
    struct list batches; // in memory; the last one grows
    size_t queued;       // their rows
    size_t queued_bytes;
    struct timer flush_timer;
    struct remote_write_stats stats;

    struct sender *senders; // opt.concurrency
    size_t busy;
    enum write_protocol protocol; // that the target has accepted; Prometheus' is final
    mono_ns not_before;           // its Retry-After
    struct rejections rejections;

    // Without a folder.
    struct lanes *lanes; // being made for the senders; or NULL
    bool is_flush_due;   // a batch that is not full waits only for a sender

    // With a folder.
    struct spool *spool;
    struct batch *keeping;   // being compressed for it: one at a time, for the order's sake
    struct timer keep_timer; // while it is set, a batch that is not full may grow
    uint64_t due_row;        // rows before it do not wait for a full batch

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

void remote_write_go_on(struct remote_write *w);             // something has come, or ended
bool remote_write_has_backlog(const struct remote_write *w); // a full batch waits
