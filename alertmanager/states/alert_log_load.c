// SPDX-License-Identifier: Apache-2.0
// Start-up: the newest record of each label set, and what becomes of it.
#include "alertmanager/states/alert_log_internal.h"
#include "base/core/alloc.h"
#include "base/core/hash.h"

#define FULL_NAMES_BITS (1U << 20)
#define LABEL_BYTES     64 // an estimate, for a record that has only labels

struct alert_loaded {
    struct labels *labels;
    struct alert_restored *version; // NULL: it was over, or did not fit
    uint64_t number;
};

static struct alert_restored *version_from(const struct alert_restored *old, struct labels *labels,
                                           const struct alert_record *r)
{
    if (r->is_removed)
        return NULL;
    struct alert_restored *v =
        alert_restored_new(old ? &old->alert : NULL, labels_ref(labels), &r->draft, r->updated_at);
    v->may_have_sent_firing = r->may_have_sent_firing;
    v->may_have_sent_resolved = r->may_have_sent_resolved;
    return v;
}

static void version_free(struct alert_restored *v)
{
    if (v)
        alert_unref(&v->alert);
}

// ---- memory ------------------------------------------------------------------------------------

// A name is full once one of its records was left out, and then gets no new label set: a record
// that is read later might be an older version of that one.
static size_t name_bit(const struct alerts_loaded *all, str name)
{
    return hash_seeded(all->quota.seed, name) % FULL_NAMES_BITS;
}

static bool is_name_full(const struct alerts_loaded *all, str name)
{
    size_t bit = all->full_names ? name_bit(all, name) : 0;
    return all->full_names && all->full_names[bit / 8] & 1U << bit % 8;
}

static void set_name_full(struct alerts_loaded *all, str name)
{
    size_t bit = name_bit(all, name);
    if (!all->full_names)
        all->full_names = mem_zalloc(FULL_NAMES_BITS / 8);
    all->full_names[bit / 8] |= (uint8_t)(1U << bit % 8);
}

static str draft_name(const struct alert_draft *d)
{
    for (size_t i = 0; i < d->label_count; i++) {
        if (str_eq(d->labels[i].name, S("alertname")))
            return d->labels[i].value;
    }
    return S("");
}

// A resolution is about as large as the version that it replaces, and so is not left out.
static bool admits(struct alerts_loaded *all, str name, const struct alert_restored *old,
                   const struct alert_restored *v)
{
    uint64_t bytes = alert_quota_bytes(&v->alert);
    if (!old)
        return alert_quota_admits(&all->quota, ORIGIN_DISK, name, bytes);
    uint64_t old_bytes = alert_quota_bytes(&old->alert);
    return bytes <= old_bytes || budget_take(all->quota.budget, BUDGET_LOAD, bytes - old_bytes);
}

static void set_version(struct alerts_loaded *all, struct alert_loaded *l,
                        struct alert_restored *takes)
{
    if (takes)
        alert_quota_add(&all->quota, &takes->alert);
    if (l->version)
        alert_quota_remove(&all->quota, &l->version->alert);
    version_free(l->version);
    l->version = takes;
}

// ---- the newest records ------------------------------------------------------------------------

static struct alert_loaded *loaded_add(struct alerts_loaded *all, struct labels *labels)
{
    struct alert_loaded *l = arena_new(&all->mem, struct alert_loaded);
    l->labels = labels_ref(labels);
    labels_map_set(&all->by_labels, labels, l);
    return l;
}

// False: the record does not fit. The version before it is dropped all the same.
static bool load_record(struct alert_log *log, const struct alert_record *r)
{
    struct alerts_loaded *all = &log->loaded;
    str name = draft_name(&r->draft);
    defer(labels_unref_p) struct labels *labels = alert_draft_labels(log->opt.labels, &r->draft);
    struct alert_loaded *l = labels_map_find(&all->by_labels, labels);
    if (l && r->number <= l->number)
        return true;
    if (!l && is_name_full(all, name))
        return false;
    struct alert_restored *old = l ? l->version : NULL, *v = version_from(old, labels, r);
    bool fits = v ? admits(all, name, old, v)
                  : l || alert_quota_admits(&all->quota, ORIGIN_DISK, name,
                                            r->draft.label_count * LABEL_BYTES);
    if (!fits) {
        version_free(take(&v));
        set_name_full(all, name);
    }
    if (fits && !l)
        l = loaded_add(all, labels);
    if (l) {
        set_version(all, l, v);
        l->number = r->number;
    }
    return fits;
}

bool alert_log_load(void *owner, struct journal_loading *loading, str record, struct err *err)
{
    struct alert_log *log = owner;
    struct alert_record r;
    arena_clear(&log->scratch);
    if (!alert_record_decode(record, &log->scratch, &r, err))
        return false;
    log->number = MAX(log->number, r.number);
    loading->left_out += !load_record(log, &r);
    return true;
}

void alert_log_forget_loaded(struct alert_log *log)
{
    struct alerts_loaded *all = &log->loaded;
    struct alert_loaded *l;
    for (size_t i = 0; (l = labels_map_next(&all->by_labels, &i)) != NULL;) {
        version_free(l->version);
        labels_unref(l->labels);
    }
    labels_map_done(&all->by_labels);
    alert_quota_done(&all->quota);
    mem_free(take(&all->full_names));
    arena_done(&all->mem);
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

// Offers the alerts of names that hold at most so many bytes. Returns how many were refused.
static size_t restore_names(struct alert_log *log, uint64_t name_bytes_max)
{
    time_ns now = env_now(log->opt.env);
    size_t refused = 0;
    struct alert_loaded *l;
    for (size_t i = 0; (l = labels_map_next(&log->loaded.by_labels, &i)) != NULL;) {
        struct alert *a = l->version ? &l->version->alert : NULL;
        if (!a || alert_quota_usage(&log->loaded.quota, alert_name(a)).bytes > name_bytes_max)
            continue;
        if (!extend_after_restart(log, take(&l->version), now))
            alert_unref(a);
        else if (log->holder.restore(log->holder.owner, a, NULL))
            log->stats.restored++;
        else
            refused++;
    }
    return refused;
}

// The holder needs more memory per alert than loading did, so small names come first.
void alert_log_restore(struct alert_log *log, const struct alert_holder *holder)
{
    log->holder = *holder;
    size_t refused = restore_names(log, ALERT_QUOTA_SMALL_BYTES);
    refused += restore_names(log, UINT64_MAX);
    alert_log_forget_loaded(log);
    journal_leave_out(log->journal, refused);
    if (log->stats.restored)
        log_info(&log->log, "Alerts from before the restart are back",
                 LOG_INT("count", log->stats.restored));
}
