// SPDX-License-Identifier: Apache-2.0
// Passes changes of acknowledgements to the peers, the dispatcher and the history.
#include "alertmanager/wiring/am.h"
#include "alertmanager/wiring/am_history.h"

static void broadcast(void *owner, str records)
{
    struct am *am = owner;
    if (am->gossip.ack_channel)
        channel_broadcast(am->gossip.ack_channel, records);
}

// Called when an acknowledgement has changed. If it came from a peer, the alert may already have
// resolved here, and the acknowledgement is then ended at once. A resolution from before the
// acknowledgement is ignored, because it ended an earlier period of firing.
static void on_change(void *owner, const struct ack *ack)
{
    struct am *am = owner;
    const struct alert *a = alerts_find(am->alerts, ack->labels);
    am_history_ack(am, ack);
    if (am->runtime)
        dispatcher_ack_changed(am->runtime->dispatcher, ack->labels);
    if (a && alert_is_resolution(a) && a->ends_at.t > ack->started_by)
        acks_resolve(am->acks, a);
}

struct acks_out am_acks_out(struct am *am)
{
    return (struct acks_out){broadcast, on_change, am};
}

static bool next_record(void *owner, struct map_walk *walk, struct channel_record *ret)
{
    struct am *am = owner;
    const struct ack *ack = acks_walk(am->acks, walk);
    if (ack)
        *ret = (struct channel_record){ack->expires_at > env_now(am->env) ? ack->record : S(""),
                                       ack->version};
    return ack != NULL;
}

// Changes are relayed, so that a peer that cannot reach their author still gets them.
static bool merge(void *owner, const struct channel_source *from, str records, size_t *ret_changed,
                  struct err *err)
{
    struct am *am = owner;
    *ret_changed = 0;
    if (am_stores_are_closed(am))
        return true;
    if (!acks_merge(am->acks, records, ret_changed, err))
        return false;
    if (*ret_changed > 0)
        channel_relay(am->gossip.ack_channel, records, from);
    return true;
}

void am_acks_join(struct am *am)
{
    static const struct channel_ops OPS = {.next = next_record, .merge = merge};
    if (am->acks)
        am->gossip.ack_channel = cluster_channel(am->cluster, &(struct channel_options){
                                                                  .key = S("ack"),
                                                                  .priority = CHANNEL_HIGH,
                                                                  .capability = CHANNEL_ACKS,
                                                                  .ops = &OPS,
                                                                  .owner = am,
                                                              });
}
