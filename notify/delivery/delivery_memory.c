// SPDX-License-Identifier: Apache-2.0
// Budgets the memory of a large notification: its list of alerts and its template data. Rendered
// texts are budgeted separately (notify_data.h).
//
// A delivery that finds too little free memory waits for other large deliveries to end. After
// WAIT_MAX it uses the memory that is free, and lists fewer alerts (delivery_form.c).
#include "notify/delivery/delivery_internal.h"
#include "notify/templates/notify_data.h"

// A notification up to this size never waits or is shortened.
#define SMALL_BYTES       ((size_t)128 << 10)
#define USUAL_LABEL_COUNT 10 // labels and annotations per alert, assumed until they are collected
#define WAIT_MAX          DUR_SECONDS(3)
#define RECHECK_AFTER     DUR_MS(50)

static struct budget *budget_of(const struct delivery *d)
{
    return delivery_env(d)->budget;
}

// Returns whether the memory budget has room for `bytes`, plus 50 % for the rendered texts.
static bool has_room(const struct delivery *d, size_t bytes)
{
    return bytes <= SMALL_BYTES ||
           budget_take_leaving(budget_of(d), BUDGET_WORK, BUDGET_STEP_BYTES, bytes + bytes / 2);
}

static size_t data_alert_count(const struct delivery *d, size_t alert_count)
{
    const struct integration *in = d->opt.integration;
    if (d->memory.alerts_max)
        alert_count = MIN(alert_count, d->memory.alerts_max);
    return in->ops->data_alerts_max ? MIN(alert_count, in->ops->data_alerts_max(in)) : alert_count;
}

void delivery_memory_reserve(struct delivery *d, size_t bytes)
{
    budget_set_reserved(budget_of(d), &d->memory.reserved, bytes);
}

mono_ns delivery_memory_wait(struct delivery *d, mono_ns now)
{
    struct delivery_memory *m = &d->memory;
    size_t list_bytes = m->alert_count * DELIVERY_ALERT_BYTES;
    size_t data_bytes =
        data_alert_count(d, m->alert_count) * notify_data_alert_bytes(USUAL_LABEL_COUNT);
    if (list_bytes + data_bytes <= SMALL_BYTES)
        return 0;
    if (has_room(d, list_bytes + data_bytes)) {
        delivery_memory_reserve(d, data_bytes);
    } else if (!list_is_empty(&d->opt.pipeline->large)) {
        m->shortens_at = m->shortens_at ? m->shortens_at : now + WAIT_MAX;
        if (now < m->shortens_at || !has_room(d, list_bytes))
            return now + RECHECK_AFTER;
    }
    list_remove(&m->in_large);
    list_append(&d->opt.pipeline->large, &m->in_large);
    return 0;
}

size_t delivery_memory_alerts_max(struct delivery *d, const struct notify_message *message)
{
    if (!budget_of(d))
        return message->alert_count;
    size_t wanted = data_alert_count(d, message->alert_count), count = wanted;
    size_t alert_bytes = notify_data_alert_bytes(notify_mean_label_count(message));
    delivery_memory_reserve(d, 0);
    while (count > 1 && !has_room(d, count * alert_bytes))
        count -= (count + 3) / 4;
    delivery_memory_reserve(d, count * alert_bytes);
    return count == wanted ? message->alert_count : count;
}

void delivery_memory_release(struct delivery *d)
{
    delivery_memory_reserve(d, 0);
    list_remove(&d->memory.in_large);
}
