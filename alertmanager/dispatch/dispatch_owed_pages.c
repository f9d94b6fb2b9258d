// SPDX-License-Identifier: Apache-2.0
// Shares the debts of an alert with the peers, so that any of them can pay. A debt is a "firing"
// that one group owes one destination. Layout: docs/internals/wire/ledger.md.
//
// Debts are only ever added. The notification log says which are paid, and each peer's own flush
// cancels those that are silenced or too old.
#include "alertmanager/dispatch/dispatch_rerouted.h"
#include "notify/ledger/ledger_log.h"
#include "notify/ledger/ledger_wire.h"

static const struct ledger_notification TIME_BASE = {0};

// All peers agree on it, whatever the integration's position in the receiver.
static uint64_t group_destination_id(const struct group *g, const struct integration *in)
{
    struct notify_log_key key = notify_log_key_of(&g->notify, in);
    key.idx = ledger_tag(in->destination);
    return notify_log_key_id(&key);
}

// Names the creditor to a peer whose routes differ.
static uint64_t destination_id(const struct group *g, const struct integration *in)
{
    return hash_mix(ledger_tag(in->destination), g->notify.is_escalation_or_fallback) ?: 1;
}

static bool is_leaving(const struct group *g)
{
    return g->dispatcher->state == DISPATCHER_DRAINING;
}

// ---- to the peers ------------------------------------------------------------------------------

// A new peer would pay under the current group key, before it has found the incident that is open
// under a former one. It finds the debt of a firing alert by itself.
static bool is_shareable(const struct group *g, const struct ledger_record *r,
                         const struct ledger_episode *e)
{
    return episode_is_owed_page(e) &&
           (e->state == EPISODE_OWED_RESOLVED || str_eq(r->key.group_key, g->notify.group_key));
}

// The debt's time is sent by the monotonic clock, as a replica's are, since wall clocks may differ.
// Peers with other routes cannot see that this peer pays it, so they get it only from one that
// leaves while the destination fails.
static void put_owed_page(const struct group *g, size_t i, const struct ledger_episode *e,
                          struct buf *out)
{
    struct ledger_episode base = ledger_episode_first(&TIME_BASE), owed_page = *e;
    owed_page.at = sub_saturated(e->at, env_epoch(g->dispatcher->opt.env));
    const struct integration *in = g->notify.integrations[i];
    bool is_for_all = is_leaving(g) && pipeline_last_error(g->dispatcher->opt.pipeline, in);
    buf_put_be(out, group_destination_id(g, in), sizeof(uint64_t));
    buf_put_be(out, is_for_all ? destination_id(g, in) : 0, sizeof(uint64_t));
    ledger_episode_put(out, &base, &owed_page);
    ledger_owed_since_put(out, e, 0);
}

// A new peer finds the debt of a firing alert by its own flush, unless the log shows the alert.
// For a fallback it also needs the time.
bool dispatcher_put_owed_pages(const struct dispatcher *d, const struct alert *a, struct buf *out)
{
    bool is_resolved = alert_is_resolved(a, env_now(d->opt.env));
    uint64_t hash = labels_xxh64(a->labels);
    bool is_open = false;
    each_group_entry (m, alert_entries_find(d, a->labels)) {
        for (size_t i = 0; i < m->group->notify.integration_count; i++) {
            const struct ledger_record *r = group_record(m->group, i);
            const struct ledger_episode *e = ledger_episode(r, hash);
            if (is_shareable(m->group, r, e) &&
                (is_resolved || episode_may_be_open(e) || e->owed_since))
                put_owed_page(m->group, i, e, out);
            is_open |= episode_is_open(e);
        }
    }
    return out->n > 0 || (a->is_restored && (is_open || rerouted_need(d, a->labels) ||
                                             config_may_inhibit(d->opt.config, a->labels)));
}

// A peer may have joined since a debt was shared, so a shutdown shares all of them.
static bool is_unshared(const struct group *g, const struct ledger_episode *e)
{
    return episode_is_owed_page(e) && (!e->is_shared || is_leaving(g));
}

static bool has_unshared_owed_page(const struct group *g, const struct ledger_record *r)
{
    for (size_t i = 0; r && i < r->count; i++) {
        if (is_unshared(g, &r->episodes[i]))
            return true;
    }
    return false;
}

// Returns whether there was a debt to share.
static bool share_owed_page(struct group *g, size_t i, struct ledger_edit *edit,
                            const struct alert *a)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    struct ledger_episode *e = ledger_edit(edit, labels_xxh64(a->labels));
    if (!is_shareable(g, edit->record, e) || !is_unshared(g, e))
        return false;
    episode_mark_shared(e);
    defer(buf_done) struct buf owed_page = {0};
    put_owed_page(g, i, e, &owed_page);
    opt->share_owed_pages(opt->owner, a, buf_str(&owed_page));
    return true;
}

// The flushes of the peers find a firing alert by themselves. Its debt is therefore not sent while
// it merely waits, as all do in a storm.
static void share_with(struct group *g, size_t i, struct slice *slice)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    struct ledger_edit edit = {.record = group_record(g, i)};
    if (!has_unshared_owed_page(g, edit.record))
        return;
    bool shares_firing =
        is_leaving(g) || pipeline_last_error(opt->pipeline, g->notify.integrations[i]);
    time_ns now = env_now(opt->env);
    for (size_t k = 0; k < g->entry_count; k++) {
        const struct alert *a = g->entries[k]->alert;
        if ((shares_firing || alert_is_resolved(a, now)) && share_owed_page(g, i, &edit, a) &&
            slice && !slice_has_time(slice))
            break;
    }
    if (g->rerouted && is_leaving(g)) {
        map_each (struct labels, labels, &g->rerouted->alerts) {
            const struct alert *a = alerts_find(opt->alerts, labels);
            if (a)
                share_owed_page(g, i, &edit, a);
        }
    }
    ledger_edit_end(&edit);
}

void group_share_owed_pages(struct group *g, struct slice *slice)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    if (!opt->share_owed_pages || !pipeline_has_peers(opt->pipeline))
        return;
    for (size_t i = 0; i < g->notify.integration_count; i++)
        share_with(g, i, slice);
}

void dispatcher_share_owed_pages(struct dispatcher *d)
{
    map_each (struct group, g, &d->groups)
        group_share_owed_pages(g, NULL);
    // A restored alert may have been notified only after the peers had joined.
    const struct alert *a;
    for (size_t i = 0; d->opt.share_owed_pages && (a = alerts_next(d->opt.alerts, &i)) != NULL;) {
        defer(buf_done) struct buf owed_pages = {0};
        if (a->is_restored && dispatcher_put_owed_pages(d, a, &owed_pages))
            d->opt.share_owed_pages(d->opt.owner, a, buf_str(&owed_pages));
    }
}

// ---- from the peers ----------------------------------------------------------------------------

// The debt of a firing alert changes no schedule. It matters if the alert resolves before a flush.
// No debt shortens group_wait.
static void adopt(struct group *g, size_t i, const struct alert *a,
                  const struct ledger_episode *owed_page)
{
    struct ledger *ledger = g->dispatcher->opt.ledger;
    for (size_t k = 0; k < g->notify.integration_count; k++) // the log goes by their positions
        ledger_open(ledger, g->notify.group_key, g->notify.integrations[k]);
    ledger_sync(group_own_record(g, i), &g->notify);
    struct ledger_record *r = group_record(g, i);
    if (rerouted_has_sent(g, r, owed_page))
        return;
    struct ledger_episode e = *ledger_episode(r, owed_page->hash);
    bool is_new = episode_adopt(&e, *owed_page, r->last.sent_at);
    ledger_set_episode(r, &e);
    waits_check_fallback_of(g);
    if (!is_new)
        return;
    ledger_changed(r);
    if (g->schedule.state != GROUP_WAITING && alert_is_resolved(a, env_now(g->dispatcher->opt.env)))
        schedule_resume(g, a, r, &e);
}

// Returns whether one of the alert's groups has a destination with that id.
static bool adopt_by(struct dispatcher *d, const struct alert *a,
                     typeof(group_destination_id) *id_of, uint64_t id,
                     const struct ledger_episode *owed_page)
{
    bool is_found = false;
    for (struct group_entry *m = alert_entries_find(d, a->labels); m; m = entry_next(m)) {
        for (size_t i = 0; i < m->group->notify.integration_count; i++) {
            if (id_of(m->group, m->group->notify.integrations[i]) != id)
                continue;
            adopt(m->group, i, a, owed_page);
            is_found = true;
        }
    }
    return is_found;
}

bool dispatcher_merge_owed_pages(struct dispatcher *d, struct alert *a, str owed_pages,
                                 time_ns epoch)
{
    time_ns now = env_now(d->opt.env);
    bool is_too_old = alert_is_resolved(a, now) && sub_saturated(now, alert_changed_at(a, now)) >
                                                       d->opt.ledger->opt.firing_owed_max;
    if (is_too_old || d->state == DISPATCHER_DRAINING)
        return true;
    dispatcher_put_into_groups(d, a);
    for (struct cursor c = cursor_from(owed_pages); cursor_left(&c) > 0;) {
        uint64_t creditor = cursor_be(&c, sizeof(creditor));
        uint64_t destination = cursor_be(&c, sizeof(destination));
        struct ledger_episode owed_page = ledger_episode_first(&TIME_BASE);
        if (!ledger_episode_read(&c, &owed_page) ||
            !ledger_owed_since_read(&c, &owed_page, sub_saturated(epoch, env_epoch(d->opt.env))) ||
            !episode_is_owed_page(&owed_page) || owed_page.hash != labels_xxh64(a->labels))
            return false;
        owed_page.at = MIN(add_saturated(owed_page.at, epoch), now);
        episode_see(&owed_page, now);
        // A rerouted incident has this peer's own copy of the debt.
        if (!adopt_by(d, a, group_destination_id, creditor, &owed_page) &&
            !rerouted_need(d, a->labels))
            adopt_by(d, a, destination_id, destination, &owed_page);
    }
    return true;
}
