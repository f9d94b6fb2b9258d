// SPDX-License-Identifier: Apache-2.0
#include "notify/delivery/outages.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"

void outages_init(struct outages *o, struct env *env)
{
    *o = (struct outages){.env = env, .seed = env_random(env)};
}

static void forget_waiting(struct outage *x)
{
    map_each (char, key, &x->waiting)
        mem_free(key);
    map_clear(&x->waiting);
}

static void outage_free(struct outage *x)
{
    forget_waiting(x);
    map_done(&x->waiting);
    mem_free(x->receiver);
    mem_free(x->integration);
    mem_free(x->error);
    mem_free(x);
}

void outages_done(struct outages *o)
{
    map_each (struct outage, x, &o->items)
        outage_free(x);
    map_done(&o->items);
}

// ---- finding -----------------------------------------------------------------------------------

#define NAME_BYTES 64 // enough for "mattermost[4294967295]"

static str put_name(const struct integration *in, char room[NAME_BYTES])
{
    struct buf name = {.p = room, .cap = NAME_BYTES, .max = NAME_BYTES};
    buf_printf(&name, "%.*s[%u]", STR(in->ops->name), in->idx);
    return buf_str(&name);
}

bool outage_is_of(const struct outage *x, const struct integration *in)
{
    char room[NAME_BYTES];
    return str_eq(str_c(x->receiver), in->receiver) &&
           str_eq(str_c(x->integration), put_name(in, room));
}

static bool is_of(const void *item, const void *key)
{
    return outage_is_of(item, key);
}

static uint64_t hash_of(const struct outages *o, str receiver, str integration)
{
    return hash_mix(hash_seeded(o->seed, receiver), hash_seeded(o->seed, integration));
}

static uint64_t hash_of_integration(const struct outages *o, const struct integration *in)
{
    char room[NAME_BYTES];
    return hash_of(o, in->receiver, put_name(in, room));
}

static struct outage *find(const struct outages *o, const struct integration *in)
{
    if (!o || o->items.count == 0) // the usual case
        return NULL;
    return map_find(&o->items, hash_of_integration(o, in), is_of, in);
}

static bool is_key(const void *item, const void *key)
{
    return str_eq(str_c(item), *(const str *)key);
}

// ---- events ------------------------------------------------------------------------------------

#define TIME_BYTES 64

static str put_time(time_ns t, char room[TIME_BYTES])
{
    struct buf text = {.p = room, .cap = TIME_BYTES, .max = TIME_BYTES};
    buf_put_time(&text, t, 0, 3);
    return buf_str(&text);
}

static struct outage *begin(struct outages *o, const struct integration *in, time_ns started_at,
                            const struct err *why)
{
    char room[NAME_BYTES], time[TIME_BYTES];
    struct outage *x = mem_new(struct outage);
    x->receiver = mem_dup(in->receiver);
    x->integration = mem_dup(put_name(in, room));
    x->since = started_at;
    map_insert(&o->items, hash_of_integration(o, in), x);
    log_warn(&o->env->log, "Notifications to the receiver are failing; retrying",
             LOG_STR("receiver", in->receiver), LOG_C("integration", x->integration),
             LOG_STR("since", put_time(started_at, time)), LOG_ERR(why));
    return x;
}

static void forget(struct outages *o, struct outage *x)
{
    map_remove_item(&o->items, hash_of(o, str_c(x->receiver), str_c(x->integration)), x);
    outage_free(x);
}

static void end_if_over(struct outages *o, struct outage *x)
{
    if (!x->is_taking || x->waiting.count > 0)
        return;
    char time[TIME_BYTES];
    log_info(&o->env->log, "Notifications to the receiver succeed again",
             LOG_C("receiver", x->receiver), LOG_C("integration", x->integration),
             LOG_STR("failed_since", put_time(x->since, time)));
    forget(o, x);
}

void outages_failed(struct outages *o, const struct integration *in, str group_key,
                    time_ns started_at, const struct err *why)
{
    if (!o)
        return;
    struct outage *x = find(o, in);
    if (!x)
        x = begin(o, in, started_at, why);
    x->is_taking = false;
    mem_free(x->error);
    x->error = mem_dup(err_str(why));
    uint64_t hash = hash_seeded(o->seed, group_key);
    if (!map_find(&x->waiting, hash, is_key, &group_key))
        map_insert(&x->waiting, hash, mem_dup(group_key));
}

static void group_settled(struct outages *o, struct outage *x, str group_key)
{
    mem_free(map_remove(&x->waiting, hash_seeded(o->seed, group_key), is_key, &group_key));
    end_if_over(o, x);
}

void outages_delivered(struct outages *o, const struct integration *in, str group_key)
{
    struct outage *x = find(o, in);
    if (!x)
        return;
    x->is_taking = true;
    group_settled(o, x, group_key);
}

void outages_delivered_by_peer(struct outages *o, const struct notify_log_key *key, time_ns at)
{
    const struct integration_ops ops = {.name = key->integration};
    const struct integration in = {.ops = &ops, .receiver = key->receiver, .idx = key->idx};
    const struct outage *x = find(o, &in);
    if (x && at >= x->since)
        outages_delivered(o, &in, key->group_key);
}

void outages_settled(struct outages *o, const struct integration *in, str group_key)
{
    struct outage *x = find(o, in);
    if (x)
        group_settled(o, x, group_key);
}

void outages_reloaded(struct outages *o, bool (*is_there)(void *owner, const struct outage *),
                      void *owner)
{
    map_each (struct outage, x, &o->items) {
        forget_waiting(x);
        if (!is_there(owner, x))
            forget(o, x);
    }
}
