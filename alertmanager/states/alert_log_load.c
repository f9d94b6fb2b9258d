// SPDX-License-Identifier: Apache-2.0
// Start-up: the newest record of each label set, and what becomes of it.
#include "alertmanager/states/alert_log_internal.h"
#include "base/core/alloc.h"

struct alert_loaded {
    struct labels *labels;
    struct alert_restored *version; // NULL: it was over
    uint64_t number;
};

static struct alert_restored *version_from(const struct alert_loaded *l,
                                           const struct alert_record *r)
{
    if (r->is_removed)
        return NULL;
    struct alert_restored *v = alert_restored_new(l->version ? &l->version->alert : NULL,
                                                  labels_ref(l->labels), &r->draft, r->updated_at);
    v->may_have_sent_firing = r->may_have_sent_firing;
    v->may_have_sent_resolved = r->may_have_sent_resolved;
    return v;
}

static void version_free(struct alert_restored *v)
{
    if (v)
        alert_unref(&v->alert);
}

bool alert_log_load(void *owner, enum journal_source from, str record, struct err *err)
{
    (void)from; // numbers decide
    struct alert_log *log = owner;
    struct alert_record r;
    arena_clear(&log->scratch);
    if (!alert_record_decode(record, &log->scratch, &r, err))
        return false;
    log->number = MAX(log->number, r.number);
    defer(labels_unref_p) struct labels *labels = alert_draft_labels(log->opt.labels, &r.draft);
    struct alert_loaded *l = labels_map_find(&log->loaded, labels);
    if (l && r.number <= l->number)
        return true;
    if (!l) {
        l = arena_new(&log->loaded_mem, struct alert_loaded);
        l->labels = labels_ref(labels);
        labels_map_set(&log->loaded, labels, l);
    }
    struct alert_restored *newer = version_from(l, &r);
    version_free(l->version);
    l->version = newer;
    l->number = r.number;
    return true;
}

void alert_log_forget_loaded(struct alert_log *log)
{
    struct alert_loaded *l;
    for (size_t i = 0; (l = labels_map_next(&log->loaded, &i)) != NULL;) {
        version_free(l->version);
        labels_unref(l->labels);
    }
    labels_map_done(&log->loaded);
    arena_done(&log->loaded_mem);
}

// ---- what becomes of them ----------------------------------------------------------------------

// Whoever told us of an alert repeats it several times within the lifetime that he promises:
// Prometheus and vmalert four times. A third of it tells the living from the dead.
static dur_ns confirm_within(dur_ns lifetime)
{
    return MIN(lifetime / 3, ALERT_CONFIRM_MAX);
}

// False: too old, nobody is owed anything any more.
static bool extend_after_restart(const struct alert_log *log, struct alert_restored *v, time_ns now)
{
    struct alert *a = &v->alert;
    bool has_ended = a->ends_at.t <= a->updated_at; // by its sender, or a flush saw it expire
    if (a->ends_at.t < sub_saturated(now, log->opt.retention))
        return false;
    alert_set_changed_at(a, has_ended ? a->ends_at.t : a->starts_at.t); // the arrival is not stored
    if (has_ended) {
        a->has_expired = a->ends_at.t == a->updated_at;
        v->confirm_by = add_saturated(now, confirm_within(log->opt.resolve_timeout));
        return true;
    }
    dur_ns lifetime = MIN(sub_saturated(a->ends_at.t, a->updated_at), ALERT_HOLD_MAX);
    if (a->is_timeout && a->updated_at > now) // our own clock was ahead, and so is the end it made
        a->ends_at.t = v->promised_end = add_saturated(now, lifetime);
    a->ends_at.t = MAX(a->ends_at.t, add_saturated(now, lifetime));
    v->confirm_by = add_saturated(now, confirm_within(lifetime));
    v->inhibits_until = MAX(v->promised_end, add_saturated(now, lifetime / 3));
    return true;
}

void alert_log_restore(struct alert_log *log, const struct alert_holder *holder)
{
    time_ns now = env_now(log->opt.env);
    struct err err = ERR_INIT;
    size_t refused = 0;
    log->holder = *holder;
    struct alert_loaded *l;
    for (size_t i = 0; (l = labels_map_next(&log->loaded, &i)) != NULL;) {
        if (!l->version || !extend_after_restart(log, l->version, now))
            continue;
        if (holder->restore(holder->owner, &take(&l->version)->alert, &err))
            log->stats.restored++;
        else
            refused++;
    }
    alert_log_forget_loaded(log);
    if (refused)
        log_error(&log->log, "Some alerts from before the restart are not taken",
                  LOG_INT("count", refused), LOG_ERR(&err));
    if (log->stats.restored)
        log_info(&log->log, "Alerts from before the restart are back",
                 LOG_INT("count", log->stats.restored));
}
