// SPDX-License-Identifier: Apache-2.0
// Learns whether the peers have another configuration, and from which one they have all come.
//
// The channel `rts` has two records. The first is the hash of the peer's configuration. The second
// is a struct known_configs, with the configurations on which the peer can base a comparison.
#include "alertmanager/alerts/alert_replication_internal.h"
#include "base/core/containers/hash.h"
#include "base/text/codec/cursor.h"
#include "base/text/codec/pb.h"

#define ANNOUNCE_INTERVAL DUR_MINUTES(1)
#define OTHERS_MAX        256 // beyond that, the peers count as having no common base

// ---- the common base ---------------------------------------------------------------------------

static bool is_known_to_all(const struct rollout *x, uint64_t config)
{
    for (size_t i = 0; i < x->others.count; i++) {
        const struct other_config *other = &x->others.items[i];
        if (other->present == x->own.present) // that peer takes each replica without comparing
            continue;
        if (other->bases.present != config && other->bases.previous != config)
            return false;
    }
    return x->others.count < OTHERS_MAX;
}

uint64_t rollout_common_base(const struct rollout *x)
{
    if (x->own.previous && is_known_to_all(x, x->own.previous))
        return x->own.previous;
    return is_known_to_all(x, x->own.present) ? x->own.present : 0;
}

static void note_announcement(struct rollout *x, struct other_config announced)
{
    for (size_t i = 0; i < x->others.count; i++) {
        if (x->others.items[i].peer == announced.peer) {
            x->others.items[i] = announced;
            return;
        }
    }
    if (announced.present != x->own.present && x->others.count < OTHERS_MAX)
        vec_push(&x->others, announced);
}

// ---- announcements -----------------------------------------------------------------------------

static void exchange_alerts(struct alert_replication *r)
{
    channel_resync(r->channel);
    channel_resync(r->owed_pages_channel);
}

static bool next_record(void *owner, struct map_walk *walk, struct channel_record *ret)
{
    const struct known_configs *own = &((struct alert_replication *)owner)->rollout.own;
    *ret = (struct channel_record){.bytes = walk->at == 0
                                                ? str_from(&own->present, sizeof(own->present))
                                                : str_from(own, sizeof(*own))};
    return walk->at++ < 2;
}

// A missing record reads as zeros.
static struct cursor take_record(str *records)
{
    str record;
    return cursor_from(pb_take_record(records, records->n, &record, NULL) == PB_RECORD ? record
                                                                                       : S(""));
}

static bool on_announcement(void *owner, const struct channel_source *from, str records,
                            size_t *ret_changed, struct err *err)
{
    struct alert_replication *r = owner;
    struct rollout *x = &r->rollout;
    struct cursor first = take_record(&records), second = take_record(&records);
    struct other_config other = {.peer = xxh64(from->peer), .present = cursor_u64le(&first)};
    other.bases.present = cursor_u64le(&second);
    other.bases.previous = cursor_u64le(&second);
    *ret_changed = 0;
    if (first.failed)
        return err_set(err, ERR_SYNTAX, "malformed announcement of a configuration");

    uint64_t base = rollout_common_base(x);
    note_announcement(x, other);
    if (other.present == x->own.present)
        return true;
    if (x->differs_at == 0)
        env_timer_after(r->opt.env, &x->timer, ANNOUNCE_INTERVAL);
    // The peer could not compare the replicas that it has been sent so far.
    if (x->differs_at == 0 || rollout_common_base(x) != base)
        exchange_alerts(r);
    x->differs_at = env_mono(r->opt.env);
    return true;
}

// Asks the peers whether they still differ, until none has for two intervals.
static void on_timer(void *owner)
{
    struct alert_replication *r = owner;
    struct rollout *x = &r->rollout;
    if (env_mono(r->opt.env) - x->differs_at > 2 * ANNOUNCE_INTERVAL) {
        x->differs_at = 0;
        x->others.count = 0;
    } else {
        env_timer_after(r->opt.env, &x->timer, ANNOUNCE_INTERVAL);
    }
    channel_resync(x->channel);
}

// ---- lifecycle ----------------------------------------------------------------------------------

void rollout_set_config(struct alert_replication *r, uint64_t config)
{
    struct rollout *x = &r->rollout;
    x->own = (struct known_configs){config, x->own.present};
    if (x->own.previous == 0) // the start, at which all states are exchanged anyway
        return;
    channel_resync(x->channel);
    exchange_alerts(r);
}

void rollout_init(struct alert_replication *r)
{
    static const struct channel_ops OPS = {.next = next_record, .merge = on_announcement};
    timer_init(&r->rollout.timer, on_timer, r);
    r->rollout.channel = cluster_channel(r->opt.cluster, &(struct channel_options){
                                                             .key = S("rts"),
                                                             .priority = CHANNEL_LOW,
                                                             .capability = CHANNEL_OWED_PAGES,
                                                             .ops = &OPS,
                                                             .owner = r,
                                                             .is_private = true,
                                                         });
}

void rollout_done(struct alert_replication *r)
{
    env_timer_cancel(r->opt.env, &r->rollout.timer);
    vec_done(&r->rollout.others);
}
