// SPDX-License-Identifier: Apache-2.0
// Relates acknowledgements to what people have been sent.
//
// The invariant: an acknowledgement covers no outage that begins after a flush has seen its alert
// resolved, unless the peers may disagree with that flush. Before it, no notification can have
// reported the recovery.
#include "alertmanager/dispatch/dispatch_internal.h"

#define LINK_TIME_ERROR DUR_MS(100) // a link's time is cut to milliseconds, and may be a peer's

// ---- what has become of a page -----------------------------------------------------------------

struct page_search {
    const struct dispatcher *dispatcher;
    const struct alert *alert;
    struct page_times page;
    bool is_latest;                        // some destination has got no page for a later outage
    bool has_seen_resolution;              // by a flush that ends acknowledgements
    bool owes_resolved, has_sent_resolved; // to some destination
    bool is_escalation_or_fallback;        // in its group at some level
    bool is_in_wait;                       // it has not left that wait to other alerts
};

static bool is_latest_page(const struct ledger_episode *e, struct page_times page)
{
    if (episode_is_unsent(e))
        return false;
    // "Resolved" has the startsAt of the last outage, even if that got no page.
    if (e->state == EPISODE_CLOSED && e->is_unlisted)
        return true;
    // The time distinguishes two outages that have one startsAt.
    if (!episode_has_resolved(e) && sub_saturated(e->at, page.made_at) > LINK_TIME_ERROR)
        return false;
    return e->starts_at < add_saturated(page.starts_at, DUR_MS(1));
}

// The alert may have left the route's group, and that group may be gone. Its records stay.
static void read_route(struct page_search *s, const struct route *route)
{
    const struct dispatcher_options *opt = &s->dispatcher->opt;
    defer(labels_unref_p) struct labels *labels =
        route_group_labels(route, opt->labels, s->alert->labels);
    const struct group *g = dispatcher_find(s->dispatcher, route, labels);
    if (g && g->escalation && g->escalation->since != MONO_NEVER) {
        s->is_escalation_or_fallback = true;
        s->is_in_wait |= escalation_needs(g, s->alert->labels);
    }
    defer(buf_done) struct buf group_key = {0};
    buf_put_group_key(&group_key, route, labels);
    const struct notify_group former = {.group_key = buf_str(&group_key)};
    size_t destination_count = 0, resolved_count = 0;
    for (size_t i = 0; i < route->receiver->integration_count; i++) {
        const struct integration *in = route->receiver->integrations[i];
        const struct notify_log_key key = notify_log_key_of(&former, in);
        const struct ledger_record *r =
            g ? group_record(g, i) : ledger_find(opt->ledger, &key, in->destination);
        const struct ledger_episode *e = ledger_episode(r, labels_xxh64(s->alert->labels));
        bool is_of_other_outage = episode_is_unsent(e) || e->starts_at < s->page.starts_at;
        if (route_is_escalation_or_fallback(route) &&
            is_of_other_outage) // the level has not notified this one
            continue;
        s->is_latest |= is_latest_page(e, s->page);
        s->has_seen_resolution |= episode_has_resolved(e) && !episode_is_open(e);
        s->owes_resolved |= in->send_resolved && episode_is_open(e);
        s->has_sent_resolved |= in->send_resolved && e->state == EPISODE_CLOSED;
        destination_count++;
        resolved_count += episode_has_resolved(e);
    }
    // A flush shows the resolution to all destinations of the route. If only some destinations have
    // seen it and none has accepted it, the retries to a failing integration have seen it.
    s->has_seen_resolution |= resolved_count > 0 && resolved_count == destination_count;
}

static struct page_search search_page(const struct dispatcher *d, const struct alert *a,
                                      struct page_times page)
{
    struct group_entry *alert_entries = alert_entries_find(d, a->labels);
    struct page_search s = {d, a, page, .has_seen_resolution = !alert_entries};
    for (struct group_entry *m = alert_entries; m; m = entry_next(m))
        read_route(&s, entry_route(m));
    return s;
}

static struct page_search search_outage(const struct dispatcher *d, const struct alert *a)
{
    return search_page(d, a, (struct page_times){a->starts_at.t, TIME_MAX});
}

enum ack_effect dispatcher_late_ack_effect(const struct dispatcher *d, const struct alert *a,
                                           struct page_times page)
{
    if (page.starts_at > a->ends_at.t) // this peer has not got that outage yet
        return ACK_HAS_NO_EFFECT;
    const struct page_search s = search_page(d, a, page);
    if (!s.is_latest)
        return ACK_HAS_NO_EFFECT;
    time_ns now = env_now(d->opt.env);
    const struct ack *ack = acks_find(d->opt.acks, a->labels);
    if (ack && ack_covers(ack, a, now)) // it has ended the wait, and may still be prolonged
        return alert_is_resolved(a, now) ? ACK_HAS_NO_EFFECT : ACK_COVERS;
    if (!s.is_escalation_or_fallback &&
        alert_is_resolved(a, now)) // neither a repeat nor an escalation is left to stop
        return ACK_HAS_NO_EFFECT;
    // The page was answered before, and the next outage is owed one of its own.
    if (ack && ack_precedes(ack, a) && page.starts_at <= ack->last_starts_at &&
        a->starts_at.t > ack->last_starts_at)
        return ACK_HAS_NO_EFFECT;
    if (!s.has_seen_resolution) // its return would join the wait without a page
        return ACK_COVERS;
    return s.is_in_wait ? ACK_ENDS_WAITS : ACK_HAS_NO_EFFECT;
}

// ---- the end of an acknowledgement -------------------------------------------------------------

static bool has_notified(const struct group *g, const struct alert *a)
{
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(g, &i)) != NULL;) {
        if (episode_is_open(ledger_episode(r, labels_xxh64(a->labels))))
            return true;
    }
    return false;
}

static bool has_ordinary_route(const struct dispatcher *d, const struct alert *a)
{
    for (struct group_entry *m = alert_entries_find(d, a->labels); m; m = entry_next(m)) {
        if (!route_is_escalation_or_fallback(entry_route(m)))
            return true;
    }
    return false;
}

static bool may_peers_disagree(const struct dispatcher *d, const struct alert *resolved)
{
    if (!alert_is_resolution(resolved)) // another peer may be getting the resends
        return alerts_reach(d->opt.alerts) == REACH_SOME;
    if (!pipeline_was_isolated_within(d->opt.pipeline, ALERT_EXCHANGE_TIME))
        return false;
    // A sender that has lost its network together with this peer resolves every alert. The
    // receivers are then unreachable too, so that no person is sent that.
    const struct page_search s = search_outage(d, resolved);
    return s.owes_resolved && !s.has_sent_resolved;
}

static void end_ack(const struct dispatcher *d, const struct alert *resolved)
{
    if (may_peers_disagree(d, resolved))
        acks_note_provisional_end(d->opt.acks, resolved);
    else
        acks_resolve(d->opt.acks, resolved);
}

void group_end_ack(const struct group *g, const struct alert *resolved)
{
    const struct dispatcher *d = g->dispatcher;
    if (!acks_find(d->opt.acks, resolved->labels))
        return;
    // A level is flushed while it waits, too. It then leaves the end to the person on call's flush.
    if (g->notify.is_escalation_or_fallback && !has_notified(g, resolved) &&
        has_ordinary_route(d, resolved))
        return;
    end_ack(d, resolved);
}

void dispatcher_end_reported_ack(const struct dispatcher *d, const struct alert *resolved)
{
    const struct ack *ack = acks_find(d->opt.acks, resolved->labels);
    if (!ack)
        return;
    // "Resolved" leaves at 10:00:00, and a slow receiver accepts it at 10:00:30. If the alert fires
    // again at 10:00:05 and is acknowledged at 10:00:10, that acknowledgement is for the new
    // outage.
    const struct alert *newest = alerts_find(d->opt.alerts, resolved->labels);
    time_ns now = env_now(d->opt.env);
    if (newest && !alert_is_resolved(newest, now) && ack->version >= alert_changed_at(newest, now))
        return;
    end_ack(d, resolved);
}

void dispatcher_end_ack_if_flushed(const struct dispatcher *d, const struct alert *a)
{
    const struct ack *ack = acks_find(d->opt.acks, a->labels);
    if (ack && ack->state == ACK_ACTIVE && ack_is_followed_by(ack, a) && dispatcher_is_loaded(d) &&
        search_outage(d, a).has_seen_resolution)
        end_ack(d, a);
}

static bool has_listed_since(const struct group *g, const struct alert *firing, time_ns since)
{
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(g, &i)) != NULL;) {
        const struct ledger_episode *e = ledger_episode(r, labels_xxh64(firing->labels));
        if (e->state == EPISODE_SENT && e->at >= since)
            return true;
    }
    return false;
}

// An isolated peer that a receiver has accepted a notification from has not lost its network.
void group_end_confirmed_acks(const struct group *g, time_ns flush_began_at)
{
    const struct dispatcher *d = g->dispatcher;
    if (!pipeline_was_isolated_within(d->opt.pipeline, ACK_DURATION_MAX)) // so it has no doubts
        return;
    for (size_t i = 0; i < g->entry_count; i++) {
        const struct alert *a = g->entries[i]->alert;
        const struct ack *ack = acks_find(d->opt.acks, a->labels);
        if (!ack || !ack->provisional_end.resolved_at)
            continue;
        if (alert_is_resolution(a))
            dispatcher_end_ack_if_flushed(d, a);
        else if (pipeline_was_isolated_within(d->opt.pipeline, 0) &&
                 has_listed_since(g, a, flush_began_at))
            acks_confirm_resolution(d->opt.acks, ack);
    }
}

// ---- changes -----------------------------------------------------------------------------------

void dispatcher_ack_changed(struct dispatcher *d, const struct labels *labels)
{
    each_group_entry (m, alert_entries_find(d, labels)) {
        if (m->group->escalation)
            m->group->escalation->ack_changed_at = env_mono(d->opt.env);
        waits_check_soon(m->group);
    }
    dispatcher_muting_changed(d);
}

// The alert may have returned while the acknowledgement was being written.
static void cover_return(struct dispatcher *d, const struct ack *made)
{
    const struct alert *a = alerts_find(d->opt.alerts, made->labels);
    if (!a || a->starts_at.t <= made->last_starts_at)
        return;
    const struct page_search s =
        search_page(d, a, (struct page_times){made->last_starts_at, TIME_MAX});
    if (s.is_latest && !s.has_seen_resolution)
        acks_extend(d->opt.acks, a);
}

void dispatcher_ack_made(struct dispatcher *d, const struct ack *made)
{
    cover_return(d, made);
    each_group_entry (m, alert_entries_find(d, made->labels)) {
        if (m->group->escalation)
            escalation_end_wait(m->group, made->labels);
    }
}
