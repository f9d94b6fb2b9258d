// SPDX-License-Identifier: Apache-2.0
// Shares owed pages with the peers, so that any peer can deliver them.
//
// An "owed page" is a "firing" that was due at a flush, and that its destination has not accepted.
// Suppose that the pager is down from 10:00 to 10:10, and an alert fires from 10:01 to 10:04.
// Upstream loses that page. Tocsin notes it in its ledger, and sends it at 10:10. But if a rollout
// replaces the peers and their disks at 10:06, no new peer ever flushes the alert as firing. An
// owed page therefore travels to the peers together with its alert.
//
// A peer's message only ever adds owed pages. The notification log says which were delivered, and
// each peer's own flush cancels those that are silenced or too old. Layout:
// notify/ledger/ledger_wire.h.
#include "alertmanager/dispatch/owed/owed.h"
#include "notify/ledger/ledger_log.h"
#include "notify/ledger/ledger_wire.h"

static const struct ledger_notification TIME_BASE = {0};

// Identifies a group and one of its destinations. All peers with the same route agree on this id,
// whatever the integration's position in the receiver is.
static uint64_t group_destination_id(const struct group *g, const struct integration *in)
{
    struct notify_log_key key = notify_log_key_of(&g->notify, in);
    key.idx = ledger_tag(in->destination);
    return notify_log_key_id(&key);
}

// Identifies a destination to a peer whose routes differ, and which therefore has other group keys.
// An ordinary route and an escalation get different ids. The id is never 0, which means "none" on
// the wire.
static uint64_t destination_id(const struct group *g, const struct integration *in)
{
    return hash_mix(ledger_tag(in->destination), g->notify.is_escalation_or_fallback) ?: 1;
}

// Returns whether this dispatcher is ending, as at a shutdown, and so delivers no more pages
// itself.
static bool is_leaving(const struct group *g)
{
    return g->dispatcher->state == DISPATCHER_DRAINING;
}

// ---- to the peers ------------------------------------------------------------------------------

static bool is_shareable(const struct group *g, const struct ledger_record *r,
                         const struct ledger_episode *e)
{
    if (!episode_is_owed_page(e))
        return false;
    if (e->state == EPISODE_OWED_RESOLVED) // no peer's flush can find this page any more
        return true;
    // The alert still fires. If its page is owed under a former group key, a new peer would deliver
    // it under the present key, and so open a second incident. That peer's own flush finds the page
    // anyway.
    return str_eq(r->key.group_key, g->notify.group_key);
}

// The page's time is sent by the monotonic clock. By a wall clock that is ahead, the page would
// look newer than its delivery, and would be sent twice.
static void put_owed_page(const struct group *g, size_t i, const struct ledger_episode *e,
                          struct buf *out)
{
    struct ledger_episode base = ledger_episode_first(&TIME_BASE), owed_page = *e;
    owed_page.at = sub_saturated(e->at, env_epoch(g->dispatcher->opt.env));
    const struct integration *in = g->notify.integrations[i];

    // A peer with other routes cannot see in the log that this peer has delivered the page, and
    // would repeat it. So such a peer may adopt the page only if this peer leaves while the
    // destination fails.
    bool is_for_other_routes =
        is_leaving(g) && pipeline_last_error(g->dispatcher->opt.pipeline, in);
    buf_put_be(out, group_destination_id(g, in), sizeof(uint64_t));
    buf_put_be(out, is_for_other_routes ? destination_id(g, in) : 0, sizeof(uint64_t));
    ledger_episode_put(out, &base, &owed_page);
    ledger_owed_since_put(out, e, 0);
}

// Returns whether a peer that joins must be sent this owed page. Usually its own flush finds the
// page.
static bool does_new_peer_need(const struct ledger_episode *e, bool is_resolved)
{
    if (is_resolved) // its flush would not page for a resolved alert
        return true;
    if (episode_may_be_open(e)) // the log may show it as notified, so no flush would page
        return true;
    return e->owed_since != 0; // a fallback's wait counts from this time, and must not begin again
}

// Returns whether the peers need a restored alert. They usually do not, since its sender will post
// it again. But after a crash of all peers and the sender, the disk may have the only copy.
static bool do_peers_need_restored(const struct dispatcher *d, const struct alert *a, bool is_open)
{
    // Without the alert, a new peer could never send "resolved", under the present key or a former
    // key.
    if (is_open || rerouted_has_alert(d, a->labels))
        return true;
    // Without this inhibitor, a new peer would deliver an owed page that the inhibitor has
    // postponed.
    return config_may_inhibit(d->opt.config, a->labels);
}

bool dispatcher_put_owed_pages(const struct dispatcher *d, const struct alert *a, struct buf *out)
{
    bool is_resolved = alert_is_resolved(a, env_now(d->opt.env));
    uint64_t hash = labels_xxh64(a->labels);
    bool is_open = false;
    each_group_entry (m, alert_entries_find(d, a->labels)) {
        for (size_t i = 0; i < m->group->notify.integration_count; i++) {
            const struct ledger_record *r = group_record(m->group, i);
            const struct ledger_episode *e = ledger_episode(r, hash);
            if (is_shareable(m->group, r, e) && does_new_peer_need(e, is_resolved))
                put_owed_page(m->group, i, e, out);
            is_open |= episode_is_open(e);
        }
    }
    if (out->n > 0) // the alert travels with its owed pages
        return true;
    return a->is_restored && do_peers_need_restored(d, a, is_open);
}

// An owed page is shared once. A peer may have joined since, so a shutdown shares all pages again.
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

// Sends the alert's owed page to the peers, unless they have it. Returns whether a page was sent.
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

// The group of a rerouted incident has no entries, so the incident lists its alerts.
static void share_rerouted_alerts(struct group *g, size_t i, struct ledger_edit *edit)
{
    map_each (struct labels, labels, &g->rerouted->alerts) {
        const struct alert *a = alerts_find(g->dispatcher->opt.alerts, labels);
        if (a)
            share_owed_page(g, i, edit, a);
    }
}

static void share_for_integration(struct group *g, size_t i, struct slice *slice)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    struct ledger_edit edit = {.record = group_record(g, i)};
    if (!has_unshared_owed_page(g, edit.record)) // the usual case, which needs no lookup per alert
        return;

    // The peers' own flushes find a firing alert. In a storm thousands of pages merely wait in a
    // queue, and sharing them would flood the peers. They are shared only if this peer may not
    // deliver them.
    bool shares_firing =
        is_leaving(g) || pipeline_last_error(opt->pipeline, g->notify.integrations[i]);
    time_ns now = env_now(opt->env);
    for (size_t k = 0; k < g->entry_count; k++) {
        const struct alert *a = g->entries[k]->alert;
        if (!shares_firing && !alert_is_resolved(a, now))
            continue;
        if (!share_owed_page(g, i, &edit, a))
            continue;
        if (slice && !slice_has_time(slice)) // a later call shares the rest
            break;
    }

    // A rollout that also edits the routes must not lose the pages that are owed under a former
    // key.
    if (g->rerouted && is_leaving(g))
        share_rerouted_alerts(g, i, &edit);
    ledger_edit_end(&edit);
}

void group_share_owed_pages(struct group *g, struct slice *slice)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    if (!opt->share_owed_pages) // alerts are not replicated
        return;
    if (!pipeline_has_peers(opt->pipeline)) // the pages stay unshared until a peer can get them
        return;
    for (size_t i = 0; i < g->notify.integration_count; i++)
        share_for_integration(g, i, slice);
}

void dispatcher_share_owed_pages(struct dispatcher *d)
{
    map_each (struct group, g, &d->groups)
        group_share_owed_pages(g, NULL);

    // A peer gets the restored alerts that it needs when it joins. An alert that was notified only
    // after that must be passed on now, or its incident would stay open when this peer is gone.
    const struct alert *a;
    for (size_t i = 0; d->opt.share_owed_pages && (a = alerts_next(d->opt.alerts, &i)) != NULL;) {
        defer(buf_done) struct buf owed_pages = {0};
        if (a->is_restored && dispatcher_put_owed_pages(d, a, &owed_pages))
            d->opt.share_owed_pages(d->opt.owner, a, buf_str(&owed_pages));
    }
}

// ---- from the peers ----------------------------------------------------------------------------

bool owed_page_read(struct cursor *c, dur_ns skew, struct received_page *ret)
{
    ret->group_destination = cursor_be(c, sizeof(uint64_t));
    ret->destination = cursor_be(c, sizeof(uint64_t));
    ret->episode = ledger_episode_first(&TIME_BASE);
    return ledger_episode_read(c, &ret->episode) &&
           ledger_owed_since_read(c, &ret->episode, skew) && episode_is_owed_page(&ret->episode);
}

bool owed_pages_are_handed_over(str owed_pages)
{
    struct received_page page;
    struct cursor c = cursor_from(owed_pages);
    while (cursor_left(&c) > 0 && owed_page_read(&c, 0, &page)) {
        if (page.destination != 0)
            return true;
    }
    return false;
}

bool owed_page_is_for(const struct received_page *page, const struct group *g, size_t i,
                      bool has_other_routes)
{
    const struct integration *in = g->notify.integrations[i];
    return has_other_routes ? page->destination == destination_id(g, in)
                            : page->group_destination == group_destination_id(g, in);
}

enum adoption owed_page_adopt(struct group *g, size_t i, const struct ledger_episode *owed_page)
{
    // The notification log may show that the page was delivered. Its entries are keyed by the
    // positions of the integrations, so all records of the group get their present positions first.
    struct ledger *ledger = g->dispatcher->opt.ledger;
    for (size_t k = 0; k < g->notify.integration_count; k++)
        ledger_open(ledger, g->notify.group_key, g->notify.integrations[k]);
    ledger_sync(group_own_record(g, i), &g->notify);

    struct ledger_record *r = group_record(g, i);
    if (rerouted_has_delivered(g, r, owed_page))
        return PAGE_WAS_DELIVERED_UNDER_FORMER_KEY;
    struct ledger_episode e = *ledger_episode(r, owed_page->hash);
    bool is_new = episode_adopt_owed_page(&e, *owed_page, r->last.sent_at);
    ledger_set_episode(r, &e);
    if (is_new)
        ledger_changed(r);
    return is_new ? PAGE_IS_NEW : PAGE_IS_KNOWN;
}
