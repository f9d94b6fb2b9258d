// SPDX-License-Identifier: Apache-2.0
// Counts the waits (notify/ledger/wait.h) in the groups of escalation and fallback routes.
//
// Such a group is flushed like any other, but notifies only the alerts whose wait is over. An
// escalation's wait runs while the alert fires unmuted. A fallback's wait runs while the primary
// group owes "firing" to one of its destinations. No event reports an inhibition, so the group is
// checked at intervals while any wait is unfinished.
#include "alertmanager/dispatch/dispatch_internal.h"
#include "base/core/alloc.h"
#include "notify/delivery/mute.h"

#define CHECKS_PER_WAIT    60
#define CHECK_INTERVAL_MIN DUR_MS(200)
#define CHECK_INTERVAL_MAX DUR_SECONDS(10)
#define CHECK_DELAY_MAX    DUR_SECONDS(1) // one check serves all changes within this time
// An escalation may be later by a thirtieth of its wait, within these limits, so that it includes
// the alerts that arrived just after the first.
#define GATHER_MIN DUR_SECONDS(1)
#define GATHER_MAX DUR_SECONDS(30)

struct waits_check { // a check that spans several time slices
    struct notify_alerts alerts;
    struct mute_progress muting;
};

static dur_ns check_interval(const struct group *g)
{
    return CLAMP(g->route->wait / CHECKS_PER_WAIT, CHECK_INTERVAL_MIN, CHECK_INTERVAL_MAX);
}

// ---- escalations -------------------------------------------------------------------------------

// Returns when an acknowledgement of the alert's current episode ran out, or 0.
static time_ns ack_expired_at(const struct ack *ack, const struct notify_alert *a, time_ns now)
{
    bool has_expired = ack && ack->state == ACK_ACTIVE && ack->ends_at <= now;
    return has_expired && !a->follows_acknowledged ? ack->ends_at : 0;
}

// Returns a time from which the wait must begin again, or 0: the acknowledgement has run out, or
// its episode has resolved. One that was undone does not count.
static time_ns ack_ended_at(const struct ack *ack, const struct notify_alert *a, time_ns now)
{
    if (!ack)
        return 0;
    time_ns at = ack->state == ACK_RESOLVED ? ack->version
                 : a->follows_acknowledged  ? MIN(a->starts_at.t, ack->ends_at)
                                            : ack_expired_at(ack, a, now);
    return at <= now ? at : 0; // another machine's clock may be ahead
}

static bool has_escalation(const struct dispatcher *d, const struct labels *labels)
{
    for (struct group_entry *m = placement_find(d, labels); m; m = entry_next(m)) {
        if (m->alert && m->group->route->is_escalation)
            return true;
    }
    return false;
}

time_ns waits_reminder_at(const struct group *g, const struct ack *ack,
                          const struct notify_alert *a, time_ns now)
{
    time_ns at = g->route->is_escalation ? 0 : ack_expired_at(ack, a, now);
    return at && has_escalation(g->dispatcher, a->labels) ? at : 0;
}

static void flush_for_reminder(const struct dispatcher *d, const struct labels *labels)
{
    for (struct group_entry *m = placement_find(d, labels); m; m = entry_next(m)) {
        if (m->alert && !m->group->route->is_escalation)
            schedule_extra_flush(m->group, 0);
    }
}

// ---- fallbacks ---------------------------------------------------------------------------------

static struct group *primary_of(const struct group *g)
{
    const struct route *primary = g->route->primary;
    return primary ? dispatcher_find(g->dispatcher, primary, g->notify.group_labels) : NULL;
}

// A "firing" notification that the primary group owes to at least one destination.
struct debt {
    bool exists;
    bool is_imminent;   // it will exist after group_wait
    time_ns changed_at; // when the alert last began to fire
    time_ns not_before; // the debt is no older than this, since a notification was accepted then
};

static struct debt debt_of(const struct group *primary, uint64_t hash)
{
    struct debt debt = {.not_before = TIME_MAX};
    for (size_t i = 0; primary && i < primary->notify.integration_count; i++) {
        const struct ledger_record *r = group_record(primary, i);
        const struct ledger_episode *e = r ? ledger_episode(r, hash) : NULL;
        if (e && episode_awaits_flush(e)) {
            debt.is_imminent = true;
        } else if (e && episode_owes_firing(e)) {
            debt.exists = true;
            debt.changed_at = MAX(debt.changed_at, e->at);
            debt.not_before = MIN(debt.not_before, MIN(e->at, r->last.sent_at));
        }
    }
    return debt;
}

static bool owes_firing(const struct ledger_record *r)
{
    for (size_t i = 0; r && i < r->count; i++) {
        if (episode_owes_firing(&r->episodes[i]))
            return true;
    }
    return false;
}

static bool has_any_debt(const struct group *primary)
{
    for (size_t i = 0; primary && i < primary->notify.integration_count; i++) {
        if (owes_firing(group_record(primary, i)))
            return true;
    }
    return false;
}

void group_put_fallback_reason(struct notify_group *n, struct buf *out)
{
    const struct group *g = group_from_notify(n), *primary = primary_of(g);
    buf_printf(out, "receiver %.*s did not accept the notification within ",
               STR(g->route->primary->receiver->name));
    buf_put_dur_prometheus(out, g->route->wait);
    for (size_t i = 0; primary && i < primary->notify.integration_count; i++) {
        const struct integration *in = primary->notify.integrations[i];
        if (!owes_firing(group_record(primary, i)))
            continue;
        const char *error = pipeline_last_error(g->dispatcher->opt.pipeline, in);
        buf_printf(out, "; %.*s[%u]: %s", STR(in->ops->name), in->idx,
                   error ? error : "no response yet");
    }
}

// ---- both --------------------------------------------------------------------------------------

struct waits {
    const struct group *group, *primary;
    struct ledger_record *record; // NULL: no alert has a wait
    dur_ns length;
    time_ns now;
};

// A peer's own first attempt follows its position wait, so a fallback waits that much longer.
static struct waits waits_of(const struct group *g, time_ns now)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    dur_ns delay = g->route->primary ? pipeline_own_position_wait(opt->pipeline) : 0;
    return (struct waits){g, primary_of(g), waits_find(opt->ledger, &g->notify),
                          add_saturated(g->route->wait, delay), now};
}

static struct wait_facts facts_of(const struct waits *all, const struct notify_alert *a,
                                  struct debt debt)
{
    const struct group *g = all->group;
    struct wait_facts facts = {.length = all->length,
                               .check_interval = check_interval(g),
                               .is_muted = a->mute != MUTE_NONE};
    if (g->route->primary) { // each debt is one wait, whatever the alert does meanwhile
        facts.restart_at = MAX(debt.not_before, 1);
        facts.is_resolved = !debt.exists;
        return facts;
    }
    facts.restart_at = ack_ended_at(acks_find(g->dispatcher->opt.acks, a->labels), a, all->now);
    facts.changed_at = a->changed_at;
    facts.is_resolved = a->is_resolved;
    return facts;
}

void waits_apply(const struct group *g, struct notify_alerts *alerts, time_ns now)
{
    const struct waits all = waits_of(g, now);
    for (size_t i = 0; i < g->entry_count; i++) {
        struct notify_alert *a = &alerts->items[i];
        struct debt debt = debt_of(all.primary, a->hash);
        struct wait_facts facts = facts_of(&all, a, debt);
        struct wait w = waits_get(all.record, a->hash);
        bool is_over = wait_is_over(&w, &facts);
        a->is_waiting = !is_over && !a->is_resolved;
        if (is_over && a->is_resolved)
            a->due_at = debt.changed_at;
        if (is_over && debt.exists && !a->is_resolved && a->evidence == EVIDENCE_UNCONFIRMED) {
            a->evidence = EVIDENCE_RESTORED; // what is owed does not wait for a sender
            a->is_overdue = false;
        }
    }
}

bool waits_need(const struct group *g, uint64_t hash)
{
    enum wait_state state =
        waits_get(waits_find(g->dispatcher->opt.ledger, &g->notify), hash).state;
    struct debt debt = debt_of(primary_of(g), hash);
    return state == WAIT_RUNNING || state == WAIT_PAUSED || debt.exists || debt.is_imminent;
}

time_ns group_due_at(const struct group *g, const struct labels *labels)
{
    time_ns now = env_now(g->dispatcher->opt.env);
    struct wait w =
        waits_get(waits_find(g->dispatcher->opt.ledger, &g->notify), labels_xxh64(labels));
    if (w.state == WAIT_OVER)
        return w.since;
    bool runs = w.state == WAIT_RUNNING || g->route->is_escalation;
    return runs ? add_saturated(now, wait_left(&w, g->route->wait, now)) : 0;
}

// ---- checks ------------------------------------------------------------------------------------

// Returns when the last of the waits ends that escalate together with the first to end.
static time_ns gathered_at(const struct waits *all, const struct notify_alerts *alerts)
{
    time_ns first = TIME_MAX, last = 0;
    for (size_t i = 0; i < alerts->count && all->group->route->is_escalation; i++) {
        struct wait w = waits_get(all->record, alerts->items[i].hash);
        if (w.state == WAIT_RUNNING)
            first = MIN(first, wait_ends_at(&w, all->length));
    }
    time_ns limit = add_saturated(first, CLAMP(all->length / 30, GATHER_MIN, GATHER_MAX));
    for (size_t i = 0; i < alerts->count && first <= all->now; i++) {
        struct wait w = waits_get(all->record, alerts->items[i].hash);
        if (w.state == WAIT_RUNNING && wait_ends_at(&w, all->length) <= limit)
            last = MAX(last, wait_ends_at(&w, all->length));
    }
    return last;
}

// Returns when the alert needs the next check.
static dur_ns next_check(const struct waits *all, const struct notify_alert *a, struct wait w,
                         dur_ns held_for)
{
    dur_ns interval = check_interval(all->group);
    if (w.state == WAIT_RUNNING)
        return MIN(interval, MAX(wait_left(&w, all->length, all->now), held_for));
    bool may_begin_again = w.state == WAIT_OVER && (all->primary || a->is_acknowledged);
    return w.state == WAIT_PAUSED || may_begin_again ? interval : DUR_MAX;
}

static void report(const struct waits *all, const struct notify_alerts *alerts)
{
    const struct group *g = all->group;
    uint32_t count = 0;
    dur_ns left = DUR_MAX;
    for (size_t i = 0; i < alerts->count; i++) {
        struct wait w = waits_get(all->record, alerts->items[i].hash);
        if (w.state != WAIT_RUNNING ||
            (g->route->is_escalation && alerts->items[i].is_acknowledged))
            continue;
        count++;
        left = MIN(left, wait_left(&w, all->length, all->now));
    }
    pipeline_report_waits(g->dispatcher->opt.pipeline, &g->notify, count,
                          add_saturated(all->now, left));
}

static void advance(struct group *g, const struct notify_alerts *alerts, time_ns now)
{
    const struct dispatcher *d = g->dispatcher;
    const struct waits all = waits_of(g, now);
    struct ledger_edit edit = {.record = all.record ?: waits_add(d->opt.ledger, &g->notify)};
    time_ns needed_until = add_saturated(now, add_saturated(all.length, g->route->group_interval));
    dur_ns next = DUR_MAX, held_for = sub_saturated(gathered_at(&all, alerts), now);
    bool is_any_newly_over = false;
    for (size_t i = 0; i < alerts->total; i++) {
        const struct notify_alert *a = &alerts->items[i];
        if (a->only_for)
            continue;
        struct wait_facts facts = facts_of(&all, a, debt_of(all.primary, a->hash));
        facts.is_held = held_for > 0;
        struct wait before = waits_get(edit.record, a->hash), w = wait_advance(before, &facts, now);
        waits_set(&edit, a->hash, w, needed_until);
        next = MIN(next, next_check(&all, a, w, held_for));
        is_any_newly_over |= w.state == WAIT_OVER && !wait_is_over(&before, &facts);
        if (!g->route->primary && facts.restart_at > before.since && !a->is_resolved &&
            !a->follows_acknowledged)
            flush_for_reminder(d, a->labels);
    }
    ledger_edit_end(&edit);
    schedule_waits_check(g, next);
    if (is_any_newly_over)
        schedule_wait_over(g);
}

// Returns false for a fallback that has no wait and needs none, which is the usual case.
static bool needs_check(struct group *g)
{
    if (!g->route->primary)
        return true;
    const struct waits all = waits_of(g, 0);
    if (all.primary && !list_is_empty(&all.primary->flushes)) // each retry may add a debt
        schedule_waits_check(g, check_interval(g));
    return (all.record && all.record->count > 0) || has_any_debt(all.primary);
}

void waits_check(struct group *g)
{
    time_ns now = env_now(g->dispatcher->opt.env);
    if (!g->waits_check) {
        if (!needs_check(g))
            return;
        g->waits_check = mem_new(struct waits_check);
        group_collect(&g->notify, now, &g->waits_check->alerts);
    }
    struct waits_check *c = g->waits_check;
    if (!mute_alerts(g->dispatcher->opt.pipeline, &g->notify, now, &c->alerts, &c->muting, NULL)) {
        schedule_waits_check(g, 0);
        return;
    }
    advance(g, &c->alerts, now);
    const struct waits all = waits_of(g, now);
    report(&all, &c->alerts);
    waits_cancel_check(g);
}

void waits_cancel_check(struct group *g)
{
    if (g->waits_check)
        group_release(&g->notify, &g->waits_check->alerts);
    mem_free(take(&g->waits_check));
    if (list_is_empty(&g->flushes))
        mem_free(take(&g->hashes));
}

void waits_check_soon(struct group *g)
{
    if (g && route_has_wait(g->route) && !g->rerouted)
        schedule_waits_check(g, MIN(check_interval(g), CHECK_DELAY_MAX));
}

void waits_flush_begins(struct group *g)
{
    waits_check_soon(g);
    if (g->route->fallback)
        waits_check_soon(
            dispatcher_find(g->dispatcher, g->route->fallback, g->notify.group_labels));
}

void dispatcher_ack_changed(struct dispatcher *d, const struct labels *labels)
{
    for (struct group_entry *m = placement_find(d, labels); m; m = entry_next(m))
        waits_check_soon(m->alert ? m->group : NULL);
    dispatcher_muting_changed(d);
}
