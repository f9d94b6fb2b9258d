// SPDX-License-Identifier: Apache-2.0
// Decides when an acknowledgement ends, and whether a page can still be acknowledged after its
// alert has resolved.
//
// Upstream has no acknowledgements. In Tocsin, a person acknowledges a firing alert to stop its
// repeats and its escalation (states/ack.h). The next outage of that alert must page again, so the
// acknowledgement has to end when the outage does.
//
// The first resolution that arrives is too early for that, because people only learn what a flush
// sees. Suppose that a group is flushed at 10:00 and 10:05, and its alert resolves at 10:01 and
// fires again at 10:02. No notification reports that recovery, so the person on call has one
// outage, and it stays acknowledged. The rule is therefore:
//
//   An acknowledgement ends when a flush sees its alert resolved. If other peers may still have
//   the alert firing, that end is only noted as provisional.
//
// A peer is "isolated" while it is cut off from most other peers. groups/groups.h explains the
// other words.
#include "alertmanager/dispatch/rules/rules.h"

// The time in a link is cut to milliseconds, and may come from the clock of another peer.
#define LINK_TIME_ERROR DUR_MS(100)

// ---- what has happened since a page ------------------------------------------------------------

struct page_status {          // over all routes and destinations of the alert
    bool is_latest_page;      // some destination has received no page for a later outage
    bool flush_saw_resolved;  // a flush that may end acknowledgements has seen the alert resolved
    bool owes_resolved;       // some destination has yet to receive "resolved"
    bool has_sent_resolved;   // some destination has accepted "resolved"
    bool is_group_escalating; // an escalation's wait runs for one of the alert's groups
    bool is_alert_escalating; // such a wait runs for this alert, and not only for other alerts
};

// Returns whether the destination of `e` has been paged, and `page` is still its latest page. An
// older page must not acknowledge a later outage, which its reader may know nothing about.
static bool is_latest_page(const struct ledger_episode *e, struct page_times page)
{
    if (episode_is_unsent(e))
        return false;

    // An alert is paged at 10:00, and fires a second time from 10:02 to 10:03. The flush at 10:05
    // sends "resolved" with the startsAt 10:02. No notification has listed that second start as
    // firing, so the page of 10:00 is still the latest one, and its link must still work.
    if (e->state == EPISODE_CLOSED && e->is_unlisted)
        return true;

    // A sender may reuse a startsAt. If the alert is paged at 10:00, resolves, and is paged again
    // at 10:10, only the time of the notification shows that the first page is outdated. Once the
    // alert has resolved, e->at belongs to the resolution, and says nothing about pages.
    bool was_paged_later =
        !episode_has_resolved(e) && sub_saturated(e->at, page.made_at) > LINK_TIME_ERROR;
    if (was_paged_later)
        return false;

    // The startsAt in the page may be cut to milliseconds.
    return e->starts_at < add_saturated(page.starts_at, DUR_MS(1));
}

// Returns whether the destination has got, or is owed, the outage of `page` or a later outage.
static bool has_outage_of_page(const struct ledger_episode *e, struct page_times page)
{
    return !episode_is_unsent(e) && e->starts_at >= page.starts_at;
}

static void add_route_to_status(struct page_status *status, const struct dispatcher *d,
                                const struct route *route, const struct alert *a,
                                struct page_times page)
{
    defer(labels_unref_p) struct labels *labels =
        route_group_labels(route, d->opt.labels, a->labels);
    const struct group *g = dispatcher_find(d, route, labels);
    bool is_wait_running = g && g->escalation && g->escalation->since != MONO_NEVER;
    if (is_wait_running) {
        status->is_group_escalating = true;
        status->is_alert_escalating |= escalation_keeps_resolved(g, a->labels);
    }

    // A group is removed with its last alert. The ledger still has its records under the group key.
    defer(buf_done) struct buf group_key = {0};
    buf_put_group_key(&group_key, route, labels);
    const struct notify_group removed = {.group_key = buf_str(&group_key)};

    size_t destination_count = 0, resolved_count = 0;
    for (size_t i = 0; i < route->receiver->integration_count; i++) {
        const struct integration *in = route->receiver->integrations[i];
        const struct notify_log_key key = notify_log_key_of(&removed, in);
        const struct ledger_record *r =
            g ? group_record(g, i) : ledger_find(d->opt.ledger, &key, in->destination);
        const struct ledger_episode *e = ledger_episode(r, labels_xxh64(a->labels));

        // An escalation or a fallback is also flushed while it waits. No person learns what those
        // flushes see, so a recovery that only they have seen must not end the outage.
        if (route_is_escalation_or_fallback(route) && !has_outage_of_page(e, page))
            continue;

        status->is_latest_page |= is_latest_page(e, page);
        // While "resolved" is still owed, perhaps only a retry has seen it. See after the loop.
        status->flush_saw_resolved |= episode_has_resolved(e) && !episode_is_open(e);
        status->owes_resolved |= in->send_resolved && episode_is_open(e);
        status->has_sent_resolved |= in->send_resolved && e->state == EPISODE_CLOSED;
        destination_count++;
        resolved_count += episode_has_resolved(e);
    }

    // A flush shows a resolution to all destinations of the route, but a retry shows it to only
    // one. Suppose that a receiver has a pager and a dead chat, and the alert recovers from 10:01
    // to 10:02, between two flushes. Only the chat's retries see that. No person has learned of the
    // recovery, so the page of 10:00 can still be acknowledged.
    status->flush_saw_resolved |= resolved_count > 0 && resolved_count == destination_count;
}

static struct page_status status_of_page(const struct dispatcher *d, const struct alert *a,
                                         struct page_times page)
{
    // An alert leaves its last group only after a flush has seen it resolved.
    struct group_entry *entries = alert_entries_find(d, a->labels);
    if (!entries)
        return (struct page_status){.flush_saw_resolved = true};

    struct page_status status = {0};
    for (struct group_entry *m = entries; m; m = entry_next(m))
        add_route_to_status(&status, d, entry_route(m), a, page);
    return status;
}

// Returns the status of any page in which the alert had this startsAt.
static struct page_status status_of_outage(const struct dispatcher *d, const struct alert *a,
                                           time_ns starts_at)
{
    return status_of_page(d, a, (struct page_times){.starts_at = starts_at, .made_at = TIME_MAX});
}

// Returns whether `ack` was made for the outage of `page`, and the alert is now in a later outage.
static bool was_acknowledged_before_new_outage(const struct ack *ack, const struct alert *a,
                                               struct page_times page)
{
    if (!ack || !ack_precedes(ack, a)) // none was made, it was undone, or it is for this outage
        return false;
    return ack_includes_start(ack, page.starts_at) && !ack_includes_start(ack, a->starts_at.t);
}

// Decides what happens if a person acknowledges a page whose alert has resolved since, and may have
// fired again. An escalation's wait continues while a flapping alert is resolved. A person who is
// paged at 10:00 must therefore be able to stop the escalation at 10:02, even if the alert resolved
// at 10:01. For ACK_HAS_NO_EFFECT the response says that nothing was acknowledged.
enum ack_effect dispatcher_late_ack_effect(const struct dispatcher *d, const struct alert *a,
                                           struct page_times page)
{
    // The page is about a new outage that has not reached this peer yet. After a success, the
    // client would stop retrying, and the new outage would escalate.
    if (page.starts_at > a->ends_at.t)
        return ACK_HAS_NO_EFFECT;

    // A later outage has had a page of its own, and only that page can acknowledge it.
    const struct page_status status = status_of_page(d, a, page);
    if (!status.is_latest_page)
        return ACK_HAS_NO_EFFECT;

    // An active acknowledgement has ended the wait already. It can be prolonged if the alert fires.
    time_ns now = env_now(d->opt.env);
    const struct ack *ack = acks_find(d->opt.acks, a->labels);
    if (ack && ack_covers(ack, a, now))
        return alert_is_resolved(a, now) ? ACK_HAS_NO_EFFECT : ACK_COVERS;

    // Neither an escalation nor a repeat is left that an acknowledgement could stop.
    if (!status.is_group_escalating && alert_is_resolved(a, now))
        return ACK_HAS_NO_EFFECT;

    // The page of 10:00 was acknowledged, and that outage has ended. A new outage begins at 10:12,
    // and is due to be paged at 10:15. Opening the old link at 10:13 must not acknowledge it.
    if (was_acknowledged_before_new_outage(ack, a, page))
        return ACK_HAS_NO_EFFECT;

    // If the alert fires again before a flush has seen it resolved, it is repeated and escalated
    // without a new page. The acknowledgement must therefore cover that return.
    if (!status.flush_saw_resolved)
        return ACK_COVERS;

    // The outage is over, and the next outage gets its own page. Only the wait is left to be ended.
    // If it ran on, the next outage could escalate at once.
    if (status.is_alert_escalating)
        return ACK_ENDS_WAITS;
    return ACK_HAS_NO_EFFECT;
}

// ---- the end of an acknowledgement -------------------------------------------------------------

static bool is_open_at_any_destination(const struct group *g, const struct alert *a)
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

// The end of an acknowledgement is sent to all peers. If the alert still fires at those peers, they
// would page again and escalate, although a person is working on the outage.
static bool may_still_fire_at_peers(const struct dispatcher *d, const struct alert *resolved)
{
    // The alert has only expired. A peer that is unreachable may be receiving its resends.
    if (!alert_is_resolution(resolved))
        return alerts_reach(d->opt.alerts) == REACH_SOME;

    // A sender has posted the resolution, and the other peers have had time to contradict it.
    if (!pipeline_was_isolated_within(d->opt.pipeline, ALERT_EXCHANGE_TIME))
        return false;

    // At 10:00 a machine with one peer and one Prometheus loses its network. At 10:01 that
    // Prometheus resolves every alert, although the outages continue. The sign of this case is that
    // the peer cannot deliver "resolved" either. Once a person has received it, the outage is over.
    const struct page_status status = status_of_outage(d, resolved, resolved->starts_at.t);
    return status.owes_resolved && !status.has_sent_resolved;
}

static void end_ack_or_note_provisional_end(const struct dispatcher *d,
                                            const struct alert *resolved)
{
    if (may_still_fire_at_peers(d, resolved))
        acks_note_provisional_end(d->opt.acks, resolved);
    else
        acks_resolve(d->opt.acks, resolved);
}

// An ordinary route is flushed at 10:00 and 10:05. An escalation that still waits is flushed at
// 10:02, and sends nothing. If the alert is resolved only from 10:01 to 10:03, no person learns of
// that recovery, so the escalation's flush must not end the acknowledgement.
static bool may_flush_end_ack(const struct group *g, const struct alert *resolved)
{
    if (!g->notify.is_escalation_or_fallback) // this is an ordinary route
        return true;
    if (is_open_at_any_destination(g, resolved)) // this route has paged, and reports the recovery
        return true;
    return !has_ordinary_route(g->dispatcher, resolved); // no other flush would end it
}

void group_end_ack(const struct group *g, const struct alert *resolved)
{
    const struct dispatcher *d = g->dispatcher;
    if (!acks_find(d->opt.acks, resolved->labels))
        return;
    if (may_flush_end_ack(g, resolved))
        end_ack_or_note_provisional_end(d, resolved);
}

// A retry is no flush, but a person does learn of a recovery if a retry delivers "resolved".
void dispatcher_end_reported_ack(const struct dispatcher *d, const struct alert *resolved)
{
    const struct ack *ack = acks_find(d->opt.acks, resolved->labels);
    if (!ack)
        return;

    // "Resolved" leaves at 10:00:00, and a slow receiver accepts it at 10:00:30. If the alert fires
    // again at 10:00:05 and is acknowledged at 10:00:10, that acknowledgement is for the new
    // outage, and must stay.
    const struct alert *newest = alerts_find(d->opt.alerts, resolved->labels);
    time_ns now = env_now(d->opt.env);
    bool fires_again = newest && !alert_is_resolved(newest, now);
    if (fires_again && ack->version >= alert_changed_at(newest, now))
        return;
    end_ack_or_note_provisional_end(d, resolved);
}

// A person acknowledges at 10:00 on a peer that is cut off. On this peer, the flush at 10:05 sees
// the alert resolved. When the acknowledgement arrives at 10:06, no further flush may come to end
// it, and it could cover the next outage.
void dispatcher_end_ack_if_flushed(const struct dispatcher *d, const struct alert *a)
{
    const struct ack *ack = acks_find(d->opt.acks, a->labels);
    if (!ack || ack->state != ACK_ACTIVE) // there is nothing to end
        return;
    if (!ack_is_followed_by(ack, a)) // no sender has resolved the acknowledged outage
        return;
    // During a start or reload, an alert that is in no group yet would count as flushed.
    if (!dispatcher_is_loaded(d))
        return;
    if (status_of_outage(d, a, a->starts_at.t).flush_saw_resolved)
        end_ack_or_note_provisional_end(d, a);
}

static bool was_page_accepted_since(const struct group *g, const struct alert *a, time_ns since)
{
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(g, &i)) != NULL;) {
        const struct ledger_episode *e = ledger_episode(r, labels_xxh64(a->labels));
        if (e->state == EPISODE_SENT && e->at >= since)
            return true;
    }
    return false;
}

// Makes a provisional end final if the flush has shown that the resolution was a real one.
static void end_ack_if_confirmed(const struct group *g, const struct alert *a,
                                 time_ns flush_began_at)
{
    const struct dispatcher *d = g->dispatcher;
    const struct ack *ack = acks_find(d->opt.acks, a->labels);
    if (!ack || !ack->provisional_end.resolved_at) // no posted resolution awaits a confirmation
        return;
    // Only an active acknowledgement gets a provisional end, and every new version clears it.
    invariant(ack->state == ACK_ACTIVE);

    // The alert is still resolved. The flush may have delivered "resolved", or the peers may be
    // back and agree, so decide again. Otherwise the acknowledgement could cover the next outage.
    if (alert_is_resolution(a)) {
        dispatcher_end_ack_if_flushed(d, a);
        return;
    }

    // The alert has returned. If the peers are reachable again, their copies show whether it has
    // fired throughout, and acks_follow_return decides.
    if (!pipeline_was_isolated_within(d->opt.pipeline, 0))
        return;

    // One of two peers is dead. The other sees a resolution at 10:00 while its receiver fails, and
    // delivers a new page at 10:10. Its network works, so the resolution of 10:00 was a real one.
    // The new outage would never escalate if it stayed acknowledged.
    if (was_page_accepted_since(g, a, flush_began_at))
        acks_confirm_resolution(d->opt.acks, ack);
}

void group_end_confirmed_acks(const struct group *g, time_ns flush_began_at)
{
    // Only an isolated peer treats a posted resolution as provisional. This test spares every other
    // peer one lookup per alert and flush.
    if (!pipeline_was_isolated_within(g->dispatcher->opt.pipeline, ACK_DURATION_MAX))
        return;
    for (size_t i = 0; i < g->entry_count; i++)
        end_ack_if_confirmed(g, g->entries[i]->alert, flush_began_at);
}

// ---- new acknowledgements ----------------------------------------------------------------------

// A return normally extends the acknowledgement as it arrives (acks_follow_return). That does not
// happen if the alert fires again while the new acknowledgement is being written to the disk. The
// alert would then escalate, although the acknowledgement has succeeded.
static void extend_ack_if_alert_returned(struct dispatcher *d, const struct ack *made)
{
    const struct alert *a = alerts_find(d->opt.alerts, made->labels);
    if (!a || ack_includes_start(made, a->starts_at.t)) // the alert has not returned
        return;
    const struct page_status status = status_of_outage(d, a, made->last_starts_at);
    if (!status.is_latest_page) // the return has had a page of its own
        return;
    if (status.flush_saw_resolved) // the return is a new outage, and must page again
        return;
    acks_extend(d->opt.acks, a);
}

void dispatcher_ack_made(struct dispatcher *d, const struct ack *made)
{
    extend_ack_if_alert_returned(d, made);

    // An escalation's check looks for acknowledgements only on firing alerts. The wait of an alert
    // that is resolved at the moment would run on, so it is ended here.
    each_group_entry (m, alert_entries_find(d, made->labels)) {
        if (m->group->escalation)
            escalation_end_wait(m->group, made->labels);
    }
}

// ---- pages of earlier outages ------------------------------------------------------------------

bool outage_is_sent(struct acks *acks, const struct alert *a, const struct ledger_episode *e)
{
    const struct ack *ack = acks_find(acks, a->labels);
    const struct notify_alert outage = {.starts_at = a->starts_at,
                                        .former_last_starts_at = ack_former_last_starts_at(ack, a)};
    return episode_is_sent(e, &outage);
}
