// SPDX-License-Identifier: Apache-2.0
#include "rules/rule/stale.h"

#include "rules/rule/alerting_internal.h"

struct stale_entry {
    struct labels *labels; // one reference
    enum stale_kind kind;
};

static struct stale_entry *entry_at(const struct stale_list *l, size_t i)
{
    struct stale_entry *entries = (void *)l->entries.p;
    return i < l->entries.n / sizeof(*entries) ? &entries[i] : NULL;
}

void stale_list_add(struct stale_list *l, struct labels *labels, enum stale_kind kind)
{
    if (!l)
        return;
    const struct stale_entry entry = {labels_ref(labels), kind};
    buf_put(&l->entries, str_from(&entry, sizeof(entry)));
}

bool stale_list_put_next(struct stale_list *l, time_ns ts, struct series_list *out)
{
    const struct stale_entry *e = entry_at(l, l->next);
    if (!e)
        return false;
    l->next++;
    switch (e->kind) {
    case STALE_RECORDED:
        series_list_add_set(out, e->labels, stale_nan(), ts / 1000000);
        break;
    case STALE_ALERTS_PENDING:
        alert_put_sample(e->labels, "ALERTS", "pending", stale_nan(), ts, out);
        break;
    case STALE_ALERTS_FIRING:
        alert_put_sample(e->labels, "ALERTS", "firing", stale_nan(), ts, out);
        break;
    case STALE_ALERTS_FOR_STATE:
        alert_put_sample(e->labels, "ALERTS_FOR_STATE", NULL, stale_nan(), ts, out);
        break;
    }
    return true;
}

void stale_list_done(struct stale_list *l)
{
    for (size_t i = 0; entry_at(l, i); i++)
        labels_unref(entry_at(l, i)->labels);
    buf_done(&l->entries);
}
