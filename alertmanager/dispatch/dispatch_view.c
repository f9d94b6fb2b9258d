// SPDX-License-Identifier: Apache-2.0
// Read access to a group, for the pipeline, the API, markers and metrics.
#include "alertmanager/dispatch/dispatch_internal.h"

#include "alertmanager/dispatch/muting.h"
#include "base/core/alloc.h"
#include "notify/ledger/ledger_wire.h"

// ---- the functions of notify_group --------------------------------------------------------------

struct group *group_from_notify(struct notify_group *n)
{
    return container_of(n, struct group, notify);
}

struct alert_refs { // the references that keep a notify_alerts list valid
    size_t count;
    struct alert *alerts[];
};

// Returns how far a notification may rely on the alert's state. One that was loaded from disk waits
// until the peers have settled, since they may know better. If it fires, it counts until its
// sender's endsAt. Its resolution waits for a resend while a peer cannot be asked.
static enum notify_evidence evidence_of(const struct group *g, const struct alert *a, time_ns now)
{
    const struct alert_restored *r = alert_restored(a);
    if (!r)
        return EVIDENCE_OBSERVED;
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    if (opt->is_safe_mode && alert_is_resolved(a, now) && !alert_is_resolution(a) &&
        group_may_have_peers(g))
        return EVIDENCE_LOCAL;
    bool is_in_doubt = alert_is_resolved(a, now)
                           ? now < r->confirm_by && alerts_reach(opt->alerts) != REACH_ALL
                           : now >= r->promised_end;
    return is_in_doubt || !pipeline_is_settled(opt->pipeline) ? EVIDENCE_UNCONFIRMED
                                                              : EVIDENCE_RESTORED;
}

// Returns whether `ack` applies to the alert. On an escalation route it also schedules a flush for
// when the acknowledgement ends, as for a silence.
static bool is_acknowledged(struct group *g, const struct alert *a, const struct ack *ack,
                            time_ns now)
{
    if (!ack_covers(ack, a, now))
        return false;
    struct alert_mark *mark = g->notify.is_escalation ? group_alert_mark(g, a->labels) : NULL;
    if (mark) {
        mark->was_acknowledged = true;
        group_silenced_for(g, ack->ends_at - now);
    }
    return true;
}

static struct notify_alert show(struct group *g, struct alert *a, uint64_t hash, time_ns now,
                                struct arena *mem)
{
    struct alerts *alerts = g->dispatcher->opt.alerts;
    dur_ns wait = alerts_awaits_peers(alerts, a, now);
    bool has_ended = alert_is_resolved(a, now); // most have not, and are spared two calls
    bool is_resolved = has_ended && alerts_is_over(alerts, a, now);
    bool is_held = has_ended && alerts_is_held(alerts, a, now);
    const struct alert_restored *r = alert_restored(a);
    if (wait)
        schedule_extra_flush(g, wait);
    if (is_held)
        unmute_watch_hold(g, a);
    if (is_resolved)
        alerts_record_expiry(alerts, a);
    const struct ack *ack = is_resolved ? NULL : acks_find(g->dispatcher->opt.acks, a->labels);
    bool is_covered = ack && is_acknowledged(g, a, ack, now);
    struct notify_alert shown = {
        .labels = a->labels,
        .annotations = a->annotations,
        .starts_at = a->starts_at,
        .ends_at = is_resolved ? a->ends_at : (struct zoned_time){TIME_UNSET, 0},
        .generator_url = symbol_str(a->generator_url),
        .acknowledged_by = is_covered ? arena_c(mem, ack->author.name) : NULL,
        .hash = hash,
        .updated_at = alerts_confirmed_at(alerts, a, now),
        .changed_at = alert_changed_at(a, is_resolved ? now : TIME_MIN),
        .is_resolved = is_resolved,
        .has_expired = is_resolved && !alert_is_resolution(a),
        .is_held = is_held,
        .is_replica = a->is_replica,
        .has_unreachable_peer = alerts_reach(alerts) == REACH_SOME,
        .is_overdue = !is_resolved && r && now >= MAX(r->confirm_by, r->promised_end),
        .is_acknowledged = is_covered,
        .former_last_starts_at = ack_former_last_starts_at(ack, a),
        .evidence = wait || is_held ? EVIDENCE_UNCONFIRMED : evidence_of(g, a, now),
    };
    if (!is_resolved && !g->escalation && (ack || !waits_is_empty(g->dispatcher->opt.waits)))
        shown.due_at = escalation_reminder_at(g->dispatcher, ack, &shown, now);
    return shown;
}

static uint64_t *hashes_of(struct alert *const *alerts, size_t count)
{
    uint64_t *hashes = mem_array(uint64_t, count);
    for (size_t i = 0; i < count; i++) {
        alert_prefetch(alerts, count, i);
        hashes[i] = labels_xxh64(alerts[i]->labels);
    }
    return hashes;
}

#define RECOUNTED_ENTRIES_MIN 1000

void group_list(struct notify_group *n, time_ns now, struct notify_alerts *ret)
{
    struct group *g = group_from_notify(n);
    alerts_follow_clock(g->dispatcher->opt.alerts);
    if (g->escalation && !g->rerouted && g->escalation->check.pass == CHECK_NONE_YET)
        escalation_check(g); // the cluster may just have settled
    // Release the memory that is reserved but no longer needed, to make room for a large
    // notification.
    if (g->entry_count >= RECOUNTED_ENTRIES_MIN)
        group_reserve_recount(g);
    defer(buf_done) struct buf list = {0};
    size_t count = g->entry_count + group_put_rerouted_alerts(g, &list);
    const struct rerouted_alert *rerouted = (const struct rerouted_alert *)list.p;
    *ret = (struct notify_alerts){.total = count, .count = count};
    ret->items = arena_alloc_raw(&ret->mem, count * sizeof(*ret->items));
    struct alert_refs *refs = arena_alloc_raw(&ret->mem, sizeof(*refs) + count * sizeof(void *));
    refs->count = count;
    ret->refs = refs;
    group_sort(g);
    for (size_t i = 0; i < g->entry_count; i++)
        refs->alerts[i] = g->entries[i]->alert;
    if (!g->hashes)
        g->hashes = hashes_of(refs->alerts, g->entry_count);
    for (size_t i = 0; i < g->entry_count; i++) {
        __builtin_prefetch(refs->alerts[MIN(i + 8, g->entry_count - 1)]);
        __builtin_prefetch(refs->alerts[MIN(i + 4, g->entry_count - 1)]->generator_url);
        ret->items[i] = show(g, alert_ref(refs->alerts[i]), g->hashes[i], now, &ret->mem);
        ret->items[i].ref_index = (uint32_t)i;
    }
    for (size_t i = g->entry_count; i < count; i++, rerouted++) {
        refs->alerts[i] = alert_ref(rerouted->alert);
        ret->items[i] = show(g, rerouted->alert, rerouted->hash, now, &ret->mem);
        ret->items[i].ref_index = (uint32_t)i;
        ret->items[i].only_for = rerouted->record;
        rerouted_apply(g, &ret->items[i], now);
    }
    for (size_t i = 0; g->notify.is_escalation_or_fallback && i < g->entry_count; i++)
        wait_ops_of(g)->apply(g, &ret->items[i]);
}

void group_collect_and_end_acks(struct notify_group *n, time_ns now, struct notify_alerts *ret)
{
    struct group *g = group_from_notify(n);
    group_list(n, now, ret);
    const struct alert_refs *refs = ret->refs;
    for (size_t i = 0; i < ret->total; i++) {
        if (ret->items[i].is_resolved && ret->items[i].evidence != EVIDENCE_UNCONFIRMED)
            group_end_ack(g, refs->alerts[i]);
    }
}

void group_end_reported_acks(struct notify_group *n, const struct notify_alerts *alerts)
{
    const struct dispatcher *d = group_from_notify(n)->dispatcher;
    const struct alert_refs *refs = alerts->refs;
    for (size_t i = 0; i < alerts->total; i++) {
        const struct notify_alert *listed = &alerts->items[i];
        if (role_is_resolution(listed->role))
            dispatcher_end_reported_ack(d, refs->alerts[listed->ref_index]);
    }
}

void group_release(UNUSED struct notify_group *n, struct notify_alerts *alerts)
{
    struct alert_refs *refs = alerts->refs;
    for (size_t i = 0; i < refs->count; i++)
        alert_unref(refs->alerts[i]);
    arena_done(&alerts->mem);
    *alerts = (struct notify_alerts){0};
}

// The record is as old as the last flush, so the alerts that have resolved since are subtracted.
bool group_owes_live_page(const struct notify_group *n, const struct ledger_record *r)
{
    const struct group *g = container_of(n, const struct group, notify);
    time_ns now = env_now(group_env(g));
    size_t count = 0;
    for (size_t i = 0; i < r->count; i++)
        count += r->episodes[i].state == EPISODE_OWED;
    for (size_t i = 0; i < g->entry_count; i++) {
        const struct alert *a = g->entries[i]->alert;
        if (alerts_is_over(g->dispatcher->opt.alerts, a, now))
            count -= ledger_episode(r, labels_xxh64(a->labels))->state == EPISODE_OWED;
    }
    return count > 0;
}

// Returns whether g's next flush notifies a firing alert. One with a wait may never do so.
static bool is_due_at_next_flush(struct group *g, const struct alert *a, time_ns now)
{
    const struct notify_muters *m = pipeline_muters(g->dispatcher->opt.pipeline);
    return !g->notify.is_escalation_or_fallback && !muting_is_on(g->route, group_env(g), now) &&
           !m->is_inhibited(m->owner, &g->notify, a->labels) &&
           !m->is_silenced(m->owner, &g->notify, a->labels);
}

// `r` is NULL if the group has not opened an incident of its own at the destination.
static bool has_firing_in(struct group *g, const struct ledger_record *r)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    time_ns now = env_now(opt->env);
    for (size_t i = 0; i < g->entry_count; i++) {
        const struct alert *a = g->entries[i]->alert;
        if (alerts_is_over(opt->alerts, a, now))
            continue;
        if ((r && r->is_firing) || episode_is_open(ledger_episode(r, labels_xxh64(a->labels))) ||
            is_due_at_next_flush(g, a, now))
            return true;
    }
    return false;
}

struct firing_search {
    const struct group *group;
    const struct ledger_record *record;
    bool is_found;
};

static void search_route(void *owner, const struct route *route)
{
    struct firing_search *s = owner;
    struct group *g = dispatcher_find(s->group->dispatcher, route, s->group->notify.group_labels);
    if (!g || g == s->group)
        return;
    uint64_t destination = ledger_identity(s->record->destination);
    for (size_t i = 0; i < g->notify.integration_count && !s->is_found; i++) {
        if (ledger_identity(g->notify.integrations[i]->destination) != destination)
            continue;
        const struct ledger_record *r = group_record(g, i);
        s->is_found = has_firing_in(g, r != s->record ? r : NULL);
    }
}

bool group_fires_elsewhere(const struct notify_group *n, const struct ledger_record *r)
{
    struct firing_search s = {.group = container_of(n, const struct group, notify), .record = r};
    route_walk(s.group->dispatcher->opt.config->route, search_route, &s);
    return s.is_found;
}

static bool is_active_under_same_key(const void *item, const void *group)
{
    const struct group *other = item, *g = group;
    struct env *env = g->dispatcher->opt.env;
    return other != g && !other->rerouted && other->route->receiver == g->route->receiver &&
           str_eq(other->notify.group_key, g->notify.group_key) &&
           !muting_is_on(other->route, env, env_now(env));
}

struct group *group_active_under_same_key(const struct group *g)
{
    return map_find(&g->dispatcher->keys, g->key_hash, is_active_under_same_key, g);
}

bool group_has_active_same_key_route(const struct notify_group *n)
{
    return group_active_under_same_key(container_of(n, const struct group, notify)) != NULL;
}

struct labels *group_render(struct notify_group *n, const struct notify_alerts *alerts)
{
    struct group *g = group_from_notify(n);
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    if (g->route->labels.count == 0)
        return NULL;
    return opt->render_labels(opt->owner, g->route, n, alerts);
}

const struct labels *group_route_labels(struct group *g)
{
    if (g->rendered || g->route->labels.count == 0)
        return g->rendered;
    struct notify_alerts alerts;
    group_list(&g->notify, env_now(g->dispatcher->opt.env), &alerts);
    g->rendered = group_render(&g->notify, &alerts);
    group_release(&g->notify, &alerts);
    return g->rendered;
}

// ---- reading -----------------------------------------------------------------------------------

const struct route *group_route(const struct group *g)
{
    return g->route;
}

const struct notify_group *group_notify(const struct group *g)
{
    return &g->notify;
}

struct alert_mark *group_alert_mark(struct group *g, const struct labels *labels)
{
    struct group_entry *m = g->marked_next < g->entry_count ? g->entries[g->marked_next] : NULL;
    if (!m || m->alert->labels != labels)
        m = group_find_entry(g, labels);
    if (!m) {
        g->marked_next = 0;
        return NULL;
    }
    g->marked_next = m->at + 1;
    return &m->mark;
}

void group_count_alerts(const struct group *g, time_ns now, size_t ret[ALERT_STATE_COUNT])
{
    memset(ret, 0, ALERT_STATE_COUNT * sizeof(*ret));
    for (size_t i = 0; i < g->entry_count; i++) {
        if (!alert_is_resolved(g->entries[i]->alert, now))
            ret[alert_mark_state(&g->entries[i]->mark)]++;
    }
}

size_t group_alert_count(const struct group *g)
{
    return g->entry_count;
}

struct group_alert group_alert_at(struct group *g, size_t i)
{
    assert(i < g->entry_count);
    group_sort(g);
    return (struct group_alert){g->entries[i]->alert, g->entries[i]->mark};
}
