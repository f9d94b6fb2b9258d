// SPDX-License-Identifier: Apache-2.0
#include "gossip/channel.h"

#include "base/core/alloc.h"
#include "gossip/cluster_internal.h"
#include "gossip/replication/envelope.h"

struct channel *cluster_channel(struct cluster *c, str key, const struct channel_ops *ops,
                                void *owner)
{
    assert(c->channel_count < CLUSTER_CHANNELS_MAX && key.n > 0 && key.n <= CHANNEL_KEY_BYTES_MAX);
    struct channel *ch = mem_new(struct channel);
    ch->cluster = c;
    ch->key = arena_str(&c->mem, key);
    ch->ops = *ops;
    ch->owner = owner;
    ch->stats.key = ch->key;
    c->channels[c->channel_count++] = ch;
    return ch;
}

static void channel_gossip(struct channel *ch, str records, uint64_t known_to)
{
    defer(buf_done) struct buf message = {0};
    part_put(&message, &(struct part){ch->key, records});
    swim_broadcast_user(ch->cluster->swim, buf_str(&message), known_to);
}

void channel_broadcast(struct channel *ch, str records)
{
    uint64_t serial = ++ch->cluster->update_serial;
    enum parcel_road road = PARCEL_BUSY;
    if (part_bytes(&(struct part){ch->key, records}) <= CHANNEL_SMALL_BYTES_MAX)
        road = parcel_add(ch->cluster, ch, serial, records);
    if (road == PARCEL_CANNOT)
        channel_gossip(ch, records, 0);
    else if (road == PARCEL_BUSY && records.n <= CHANNEL_UPDATE_BYTES_MAX)
        outbox_add_all(ch->cluster, ch, serial, records);
    else if (road == PARCEL_BUSY)
        ch->stats.oversize_dropped++;
}

static struct channel *channel_find(const struct cluster *c, str key)
{
    for (size_t i = 0; i < c->channel_count; i++) {
        if (str_eq(c->channels[i]->key, key))
            return c->channels[i];
    }
    return NULL;
}

// What was news to us is passed on as it came. The limit is on the records here, and such a message
// is never large: its key may carry it a few bytes over the limit, a packet holds it all the same.
static bool channel_merge(struct channel *ch, str data, const struct member *from, struct err *err)
{
    size_t changed = 0;
    bool is_good = ch->ops.merge(ch->owner, data, &changed, err);
    if (changed > 0 && data.n <= CHANNEL_SMALL_BYTES_MAX)
        channel_gossip(ch, data, from ? from->bit : 0);
    return is_good;
}

void channels_on_user(struct cluster *c, str message, const struct member *from)
{
    struct err err = ERR_INIT;
    struct part part;
    c->stats.messages_received[CLUSTER_UPDATE]++;
    c->stats.messages_received_bytes[CLUSTER_UPDATE] += message.n;
    if (!part_read(message, &part, &err)) {
        if (cluster_may_warn(c))
            log_warn(&c->log, "decode broadcast", LOG_ERR(&err));
        return;
    }
    struct channel *ch = channel_find(c, part.key);
    if (ch && !channel_merge(ch, part.data, from, &err) && cluster_may_warn(c))
        log_warn(&c->log, "merge broadcast", LOG_STR("key", part.key), LOG_ERR(&err));
}

void channels_warn_merge(struct cluster *c, str key, const struct err *err)
{
    if (cluster_may_warn(c))
        log_warn(&c->log, "merge remote state", LOG_STR("key", key), LOG_ERR(err));
}

// Parts with a key that we do not have are passed over.
bool channels_next_part(struct cluster *c, str *parts, struct channel **ret_channel,
                        struct part *ret)
{
    struct err err = ERR_INIT;
    while (full_state_next(parts, ret, &err)) {
        *ret_channel = channel_find(c, ret->key);
        if (*ret_channel)
            return true;
        if (cluster_may_warn(c))
            log_warn(&c->log, "unknown state key", LOG_INT("len", ret->data.n),
                     LOG_STR("key", ret->key));
    }
    if (err.code != ERR_NONE && cluster_may_warn(c))
        log_warn(&c->log, "merge remote state", LOG_ERR(&err));
    return false;
}

// One part that cannot be merged does not keep the others from it.
bool channels_merge(struct cluster *c, str full_state, struct buf *home, const struct member *from)
{
    struct channel *ch;
    struct part part;
    c->stats.messages_received[CLUSTER_FULL_STATE]++;
    c->stats.messages_received_bytes[CLUSTER_FULL_STATE] += full_state.n;
    anti_entropy_take_extras(c, full_state);
    if (full_state.n > STATE_SHORT_BYTES_MAX)
        return merges_add(c, full_state, home);
    while (channels_next_part(c, &full_state, &ch, &part)) {
        struct err err = ERR_INIT;
        if (!channel_merge(ch, part.data, from, &err))
            channels_warn_merge(c, part.key, &err);
    }
    return true;
}
