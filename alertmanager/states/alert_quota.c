// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/states/alert_quota.h"

#include "base/core/alloc.h"

#define ALERT_BYTES 256  // the version, and its places in the store and in a group
#define LABEL_BYTES 24   // beside its value
#define NAME_BYTES  2048 // most names have an aggregation group of their own

struct name {
    struct alert_usage usage;
    size_t length;
    char text[];
};

static bool is_named(const void *item, const void *text)
{
    const struct name *name = item;
    return str_eq(str_from(name->text, name->length), *(const str *)text);
}

static struct name *find(const struct alert_quota *q, str text)
{
    return map_find(&q->names, hash_seeded(q->seed, text), is_named, &text);
}

void alert_quota_done(struct alert_quota *q)
{
    map_each (struct name, name, &q->names)
        mem_free(name);
    map_done(&q->names);
}

static uint64_t labels_bytes(const struct labels *labels)
{
    uint64_t bytes = (uint64_t)labels->count * LABEL_BYTES;
    for (size_t i = 0; i < labels->count; i++)
        bytes += labels_name_at(labels, i).n + labels_value_at(labels, i).n;
    return bytes;
}

uint64_t alert_quota_bytes(const struct alert *a)
{
    return ALERT_BYTES + labels_bytes(a->labels) + labels_bytes(a->annotations) +
           (a->generator_url ? symbol_str(a->generator_url).n : 0);
}

bool alert_quota_admits(struct alert_quota *q, enum alert_origin origin, str name, uint64_t bytes)
{
    enum budget_class class = origin == ORIGIN_DISK ? BUDGET_LOAD : BUDGET_STATE;
    uint64_t share = budget_share(q->budget, class), held = alert_quota_usage(q, name).bytes;
    bool is_small = held + bytes <= ALERT_QUOTA_SMALL_BYTES;
    if (is_small && q->small_bytes + q->names.count * (uint64_t)NAME_BYTES < share / 4) {
        if (origin == ORIGIN_DISK)
            return budget_take(q->budget, class, bytes);
        uint64_t margin = budget_share(q->budget, BUDGET_ESSENTIAL) / 10 / ALERT_QUOTA_SMALL_BYTES;
        return budget_take_leaving(q->budget, BUDGET_ESSENTIAL, bytes, margin * held);
    }
    uint64_t contending = is_small ? q->small_bytes : held + bytes;
    return budget_take_leaving(q->budget, class, bytes,
                               contending / (origin == ORIGIN_SENDER ? 4 : 16));
}

static void set_bytes(struct alert_quota *q, struct name *name, uint64_t bytes)
{
    q->small_bytes -= MIN(name->usage.bytes, ALERT_QUOTA_SMALL_BYTES);
    q->small_bytes += MIN(bytes, ALERT_QUOTA_SMALL_BYTES);
    name->usage.bytes = bytes;
}

void alert_quota_add(struct alert_quota *q, const struct alert *a)
{
    str text = alert_name(a);
    struct name *name = find(q, text);
    if (!name) {
        name = mem_zalloc(sizeof(*name) + text.n);
        name->length = text.n;
        if (text.n)
            memcpy(name->text, text.p, text.n);
        map_insert(&q->names, hash_seeded(q->seed, text), name);
    }
    name->usage.count++;
    set_bytes(q, name, name->usage.bytes + alert_quota_bytes(a));
}

void alert_quota_remove(struct alert_quota *q, const struct alert *a)
{
    str text = alert_name(a);
    struct name *name = find(q, text);
    uint64_t bytes = alert_quota_bytes(a);
    assert(name && name->usage.bytes >= bytes);
    set_bytes(q, name, name->usage.bytes - bytes);
    if (--name->usage.count > 0)
        return;
    map_remove_item(&q->names, hash_seeded(q->seed, text), name);
    mem_free(name);
}

struct alert_usage alert_quota_usage(const struct alert_quota *q, str name)
{
    const struct name *found = find(q, name);
    return found ? found->usage : (struct alert_usage){0};
}
