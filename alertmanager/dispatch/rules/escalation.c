// SPDX-License-Identifier: Apache-2.0
// Finds an alert's wait in an escalation, and applies that wait to the escalation's flushes.
//
// Upstream has no escalations. In Tocsin, a route with `escalation: true` pages the next person if
// no person reacts to a page in time. Its group is flushed like any other group, but it notifies no
// firing alert until its "wait" is over. The route's group_wait is the length of that wait.
//
// A group has one wait, but each of its alerts has a stored copy (states/wait.h), which the peers
// share. escalation_check.c begins and ends the waits. groups/groups.h explains the other words.
//
// In the examples, the person on call is paged at 10:00, and the escalation to the lead waits 10m.
// All routes have a group_interval of 5m, and the ordinary route has a group_wait of 0s.
#include "alertmanager/dispatch/rules/rules.h"

// ---- finding an alert's wait -------------------------------------------------------------------

// A wait is stored under a hash of its level's group key, receiver and length. An edit of any of
// these therefore removes one level and adds another.
struct wait_search {
    struct group_entry *alert_entries; // one for each route that the alert matches now
    struct wait own;                   // the wait that is stored for the level that asks
    struct wait removed;               // the merged waits of all levels that an edit has removed
    struct wait removed_same_length;   // the same, but only for levels as long as the one that asks
};

// Returns whether the wait belongs to a level that the alert still has. No other level may continue
// such a wait: the manager's wait must not begin just because the lead's wait has begun.
static bool is_of_current_level(const struct wait *w, struct group_entry *alert_entries)
{
    for (struct group_entry *m = alert_entries; m; m = entry_next(m)) {
        if (m->alert) { // the alert is in this route's group
            if (m->group->escalation && m->group->escalation->level == w->level)
                return true;
        } else if (m->route->is_escalation && m->route->wait == w->length) {
            // The alert has left this route's group. Without a group the level's hash is not at
            // hand, so the length identifies the level.
            return true;
        }
    }
    return false;
}

static void add_wait_to_search(void *owner, const struct wait *w)
{
    struct wait_search *s = owner;
    if (w->level == s->own.level)
        s->own = *w;
    if (is_of_current_level(w, s->alert_entries))
        return;
    wait_merge(&s->removed, w);
    if (w->length == s->own.length)
        wait_merge(&s->removed_same_length, w);
}

static struct wait find_wait(const struct group *g, const struct labels *labels, uint64_t hash)
{
    struct wait none = wait_none(hash, g->escalation->level, g->route->wait);
    struct wait_search s = {alert_entries_find(g->dispatcher, labels), none, none, none};
    waits_visit(g->dispatcher->opt.waits, none.alert, add_wait_to_search, &s);

    // A new level continues the wait of a removed level. If an edit at 10:07 changes the lead's
    // wait to 12m, the lead is paged at 10:12, and not at 10:19. A removed level of the same length
    // is preferred, since it is most likely this level under another key.
    if (!wait_is_known(&s.own))
        return wait_is_known(&s.removed_same_length) ? s.removed_same_length : s.removed;

    // During a rollout, other peers still have the old configuration, and keep the removed level's
    // wait up to date. This peer follows them, so that all peers escalate at the same time.
    if (s.removed_same_length.expires_at >= group_mono_now(g))
        wait_merge(&s.own, &s.removed_same_length);
    return s.own;
}

struct wait escalation_wait_of(const struct group *g, const struct labels *labels)
{
    return find_wait(g, labels, labels_xxh64(labels));
}

// A wait continues while its alert is resolved, so that a flapping alert escalates too. It expires
// when the alert has been resolved for as long as the shortest wait of its levels.
bool escalation_wait_goes_on(const struct group *g, const struct wait *w)
{
    return wait_is_running(w) && w->expires_at >= group_mono_now(g);
}

// A resolved alert stays in the group while it carries the wait.
bool escalation_keeps_resolved(const struct group *g, const struct labels *labels)
{
    struct wait w = escalation_wait_of(g, labels);
    return escalation_wait_goes_on(g, &w);
}

// ---- ending a wait -----------------------------------------------------------------------------

// The end gets the time of the resolution, and not the present time. Peers keep the latest end, so
// a peer that was cut off could otherwise end a wait that the other peers have begun since.
void escalation_store_resolved_wait(const struct group *g, const struct alert *a, struct wait *w)
{
    mono_ns resolved_at = sub_saturated(w->expires_at, levels_shortest_wait(g, a));
    wait_leave(w, WAIT_RESOLVED, resolved_at);
    waits_put(g->dispatcher->opt.waits, w);
}

void escalation_end_wait(const struct group *g, const struct labels *labels)
{
    struct wait w = escalation_wait_of(g, labels);
    if (!wait_is_running(&w)) // leaving again would erase the start that an undo needs
        return;
    wait_leave(&w, WAIT_ACKNOWLEDGED, group_mono_now(g));
    waits_put(g->dispatcher->opt.waits, &w);
}

// ---- reminders ---------------------------------------------------------------------------------

bool escalation_was_outage_handled(const struct group *g, const struct wait *w,
                                   const struct alert *a)
{
    // An alert is acknowledged at 10:01, and recovers from 10:02 to 10:03. It last began to fire
    // after its wait had ended, but receivers show one outage, and that outage needs a reminder
    // when the acknowledgement runs out. A reused startsAt looks the same to the receivers.
    const struct ack *ack = acks_find(g->dispatcher->opt.acks, a->labels);
    if (w->end == WAIT_ACKNOWLEDGED && ack && ack_includes_start(ack, a->starts_at.t))
        return true;

    if (!wait_end_is_handled(w->end))
        return false;
    // If the alert has begun to fire since the wait ended, it gets a first page and no reminder.
    return w->ended_at >= group_to_mono(g, alert_changed_at(a, TIME_MIN));
}

// Returns whether a new wait has begun after the outage was handled. A wait that an undo has
// restored is not new: its start is before its end, and no person is reminded.
static bool is_new_wait_after_handling(const struct group *g, const struct wait *w,
                                       const struct alert *a)
{
    return w->since > w->ended_at && escalation_was_outage_handled(g, w, a);
}

// Returns whether an acknowledgement of this outage has run out, or was ended by a resolution.
static bool has_ack_of_outage_ended(const struct ack *ack, const struct notify_alert *a,
                                    time_ns now)
{
    if (!ack || ack->ends_at > now)
        return false;
    if (ack->state == ACK_UNDONE) // an undo restores the old wait, without a reminder
        return false;
    // A later startsAt needs no reminder, since it is paged as a new outage.
    return ack_includes_start(ack, a->starts_at.t);
}

// The lead must not be paged about an outage that the person on call believes to be handled. If an
// acknowledgement runs out at 10:22, the person on call is reminded then, and the lead at 10:32.
time_ns escalation_reminder_at(const struct dispatcher *d, const struct ack *ack,
                               const struct notify_alert *a, time_ns now)
{
    bool has_ack_ended = has_ack_of_outage_ended(ack, a, now);

    // A resolution has ended the acknowledgement, and the alert is back with the same startsAt. A
    // route whose flushes have missed that recovery would not page, so it sends a reminder.
    time_ns at = has_ack_ended && ack->state == ACK_RESOLVED ? ack->ends_at : 0;

    each_group_entry (m, alert_entries_find(d, a->labels)) {
        // Only an escalation makes the other reminders necessary. Without one, the next
        // notification comes after repeat_interval, as in upstream.
        if (!m->group->escalation)
            continue;
        if (has_ack_ended)
            at = MAX(at, ack->ends_at);

        // A silence from 10:02 to 10:22 ends the wait. The person on call is reminded at the next
        // flush, at 10:25, and the lead follows at 10:35.
        struct wait w = find_wait(m->group, a->labels, a->hash);
        if (w.end == WAIT_MUTED && is_new_wait_after_handling(m->group, &w, m->alert))
            at = MAX(at, w.ended_at + env_epoch(d->opt.env));
    }
    return at;
}

// ---- flushes -----------------------------------------------------------------------------------

// Returns whether the escalation has an open incident, and no alert is left that keeps it open.
static bool is_incident_closing(const struct group *g)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    time_ns now = env_now(opt->env);
    for (size_t i = 0; i < g->entry_count; i++) {
        const struct group_entry *m = g->entries[i];
        // An alert that stays acknowledged or muted must not keep the wait of a closed incident.
        // The next alert of the group would escalate at once.
        if (wait_end_is_handled(m->mark.handling))
            continue;
        if (!alerts_is_over(opt->alerts, m->alert, now)) // it still fires
            return false;
    }
    // If the wait ran out during a recovery, the lead has no incident. The wait then continues, so
    // that the lead is paged when the flapping alert returns.
    return group_has_open_episode(g);
}

// The wait ends with the escalated incident. The lead is paged at 10:10, and gets "resolved" at
// 10:15. If the alert returns at 10:16, the lead is paged at 10:26, and not at once.
void escalation_flush_begins(struct group *g)
{
    // A wait that is not over has escalated nothing, and must continue through a short recovery.
    if (!escalation_is_wait_over(g, g->escalation->since))
        return;
    if (!is_incident_closing(g))
        return;
    g->escalation->since = MONO_NEVER;
    for (size_t i = 0; i < g->entry_count; i++) {
        struct wait w = escalation_wait_of(g, g->entries[i]->alert->labels);
        if (wait_is_running(&w))
            escalation_store_resolved_wait(g, g->entries[i]->alert, &w);
    }
}

// Returns whether the person on call has yet to be paged for this alert. The lead must not get the
// alert first, even if the group has escalated for another alert.
static bool is_ordinary_page_still_to_come(const struct group *g, const struct notify_alert *a,
                                           const struct wait *w)
{
    const struct group_entry *m = group_find_entry(g, a->labels);
    mono_ns page_at = levels_ordinary_page_at(g, m->alert, w); // before the clock is read

    // An escalated group and the ordinary group may both be flushed at 10:15. If the escalation
    // happens to be a moment earlier, its new alert must not be left for the flush at 10:20.
    dur_ns tolerance = g->escalation->is_due ? SAME_FLUSH : 0;
    return page_at > group_mono_now(g) + tolerance;
}

// Returns the time after which a destination that has the alert needs another page, or 0.
//
// The lead is paged at 10:10, and an acknowledgement lasts from 10:12 to 10:22. When the new wait
// is over at 10:32, the lead must be paged again, although the lead already has the alert. That
// stays so if a further acknowledgement is undone meanwhile. If an undo restores a wait whose page
// has been sent, that page is later than the result, and is not repeated.
static time_ns second_page_due_at(const struct group *g, const struct wait *w,
                                  const struct alert *a, mono_ns since)
{
    if (!escalation_was_outage_handled(g, w, a))
        return 0;
    // A peer may have begun the wait a little earlier. Its page counts, and is not repeated.
    dur_ns margin = MIN(w->length / 2, 2 * waits_check_interval(w->length));
    mono_ns at = add_saturated(since, w->length - margin);
    return add_saturated(at, env_epoch(g->dispatcher->opt.env));
}

void escalation_apply(const struct group *g, struct notify_alert *a)
{
    struct wait w = find_wait(g, a->labels, a->hash);
    mono_ns since = g->escalation->since;

    if (!escalation_is_wait_over(g, since)) {
        a->awaits_page = false;
        a->is_waiting = !a->is_resolved;
        // The lead's page was due at 10:10, but the receiver fails. An acknowledgement at 10:11
        // cancels the retries. An inhibition does not, since no person has seen the outage.
        a->is_withdrawn = w.end == WAIT_ACKNOWLEDGED && !wait_is_running(&w);
        return;
    }

    a->awaits_page = !a->is_resolved && is_ordinary_page_still_to_come(g, a, &w);
    a->is_waiting = a->awaits_page;
    a->is_withdrawn = false;

    // Only a firing alert that is part of the wait can need another page.
    if (a->is_resolved || !wait_is_running(&w))
        return;

    a->due_at = second_page_due_at(g, &w, group_find_entry(g, a->labels)->alert, since);
}

// Returns whether some integration gets a page when the wait from `since` is over.
//
// The lead is paged at 10:10. The alert recovers from 10:11 to 10:13, which only the person on call
// learns. The lead still has the alert, and gets no page.
static bool does_wait_end_in_page(const struct group *g, const struct wait *w,
                                  const struct alert *a, mono_ns since)
{
    time_ns sent_at = 0; // by any integration
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct ledger_record *r = group_record(g, i);
        const struct ledger_episode *e = ledger_episode(r, w->alert);
        // An owed page is being retried, and awaits no wait.
        if (!outage_is_sent(g->dispatcher->opt.acks, a, e) && !episode_owes_firing(e))
            return true;
        sent_at = MAX(sent_at, r->last.sent_at);
    }
    return sent_at < second_page_due_at(g, w, a, since);
}

// The API and the web UI show this time. No notification depends on it.
mono_ns escalation_due_at(const struct group *g, const struct labels *labels)
{
    const struct group_entry *m = group_find_entry(g, labels);
    mono_ns since = g->escalation->since;
    if (!m) // the alert is not in the group, so only the group's wait is known
        return add_saturated(since, g->route->wait);

    struct wait w = escalation_wait_of(g, labels);
    // The lead's wait of 10m begins at 10:00, and this peer restarts at 10:07. Until the cluster
    // has settled, only the stored wait has that start. An estimate would announce 10:17.
    if (!pipeline_is_settled(g->dispatcher->opt.pipeline) && wait_is_running(&w))
        since = MIN(since, w.since);
    if (since == MONO_NEVER) // the wait has not begun, so its start is estimated
        since = levels_wait_start(g, m->alert, &w).since;
    if (!does_wait_end_in_page(g, &w, m->alert, since))
        return TIME_MIN;

    // The escalation does not come before an ordinary page that is still in the future.
    mono_ns page_at = levels_ordinary_page_at(g, m->alert, &w);
    mono_ns over_at = add_saturated(since, g->route->wait);
    if (page_at <= MAX(over_at, group_mono_now(g)))
        return over_at;

    // The lead has the page of 10:10, and the alert returns after a short recovery. The group has
    // just been notified, so a further page awaits its next regular flush.
    if (wait_over_delay(g, page_at, over_at) > 0)
        return group_first_flush_from(g, next_regular_tick(g), page_at);

    // Another alert escalates at 10:03, and this one pages the person on call at 10:10. With a
    // group_interval of 10m, the lead gets this alert at 10:13.
    const struct escalation *e = g->escalation;
    if (g->entry_count == 1)
        return page_at;
    mono_ns flush_at = e->is_due ? next_regular_tick(g) : MIN(e->due_at, page_at);
    return group_first_flush_from(g, flush_at, page_at);
}
