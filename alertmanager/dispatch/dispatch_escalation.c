// SPDX-License-Identifier: Apache-2.0
// The next person is paged when a page has gone unanswered for the wait, and its group still has an
// unacknowledged, unmuted alert. A level's wait begins with the page to the level below it
// (dispatch_levels.c), whose own wait counts as served.
//
// A check goes through the group twice. The first pass takes answered alerts out of their wait
// (states/wait.h), and finds the earliest one that still runs. The second gives that wait to every
// unanswered alert, which is how it outlives the alert that began it. No event reports an
// inhibition, so checks are repeated while an alert fires.
#include "alertmanager/dispatch/dispatch_internal.h"
#include "base/core/alloc.h"
#include "base/core/hash.h"

#define CHECK_SLICE        4096
#define RESOLUTION_LAG_MAX DUR_SECONDS(2)
#define SAME_FLUSH         DUR_MS(100) // the jitter between groups that are flushed at the same times

static mono_ns now_of(const struct group *g)
{
    return env_mono(g->dispatcher->opt.env);
}

static mono_ns to_mono(const struct group *g, time_ns at)
{
    return sub_saturated(at, env_epoch(g->dispatcher->opt.env));
}

static bool is_over(const struct group *g, mono_ns since)
{
    return add_saturated(since, g->route->wait) <= now_of(g);
}

// ---- an alert's wait ---------------------------------------------------------------------------

void escalation_init(struct group *g)
{
    const uint64_t parts[] = {xxh64(g->notify.group_key), xxh64(g->notify.receiver),
                              (uint64_t)g->route->wait};
    g->escalation = mem_new(struct escalation);
    g->escalation->level = xxh64(str_from(parts, sizeof(parts)));
    g->escalation->since = g->escalation->due_at = MONO_NEVER;
}

struct wait_search {
    struct group_entry *alert_entries;
    struct wait own;
    struct wait same_length, any; // of the levels that the alert does not have
};

static void consider_level(void *owner, const struct wait *w)
{
    struct wait_search *s = owner;
    if (w->level == s->own.level)
        s->own = *w;
    for (struct group_entry *m = s->alert_entries; m; m = entry_next(m)) {
        if (m->alert ? m->group->escalation && m->group->escalation->level == w->level
                     : m->route->is_escalation && m->route->wait == w->length)
            return;
    }
    wait_merge(&s->any, w);
    if (w->length == s->own.length)
        wait_merge(&s->same_length, w);
}

static bool is_known(const struct wait *w)
{
    return w->expires_at != TIME_MIN;
}

// A new level continues those that an edit has removed, preferably of its own length. During a
// rollout it also follows the peers that still have those.
static struct wait find_wait(const struct group *g, const struct labels *labels, uint64_t hash)
{
    struct wait none = wait_none(hash, g->escalation->level, g->route->wait);
    struct wait_search s = {alert_entries_find(g->dispatcher, labels), none, none, none};
    waits_visit(g->dispatcher->opt.waits, none.alert, consider_level, &s);
    if (!is_known(&s.own))
        return is_known(&s.same_length) ? s.same_length : s.any;
    if (s.same_length.expires_at >= now_of(g))
        wait_merge(&s.own, &s.same_length);
    return s.own;
}

static struct wait wait_of(const struct group *g, const struct labels *labels)
{
    return find_wait(g, labels, labels_xxh64(labels));
}

// Returns whether the wait runs, and no gap has ended it.
static bool goes_on(const struct group *g, const struct wait *w)
{
    return wait_is_running(w) && w->expires_at >= now_of(g);
}

static void join(struct wait *w, mono_ns since, mono_ns now)
{
    if (!wait_is_running(w))
        w->joined_at = MAX(now, w->ended_at + 1);
    w->since = since;
}

// An acknowledgement keeps `since`, for an undo.
static void leave(struct wait *w, enum wait_end why, mono_ns at)
{
    if (why != WAIT_ACKNOWLEDGED || !wait_is_running(w))
        w->since = MONO_NEVER;
    w->end = why;
    w->ended_at = MAX(at, MAX(w->joined_at, w->ended_at + 1));
}

// The end is dated to the resolution. A peer that was cut off then ends no later wait.
static void leave_resolved(const struct group *g, const struct alert *a, struct wait *w)
{
    leave(w, WAIT_RESOLVED, sub_saturated(w->expires_at, levels_shortest_wait(g, a)));
    waits_put(g->dispatcher->opt.waits, w);
}

void escalation_end_wait(const struct group *g, const struct labels *labels)
{
    struct wait w = wait_of(g, labels);
    if (!wait_is_running(&w))
        return;
    leave(&w, WAIT_ACKNOWLEDGED, now_of(g));
    waits_put(g->dispatcher->opt.waits, &w);
}

// In 0.2.1, a wait ran on during an acknowledgement, and began again at its end. That end may come
// before the first check.
void escalation_import(struct group *g, const struct alert *a, mono_ns since)
{
    const struct ack *ack = acks_find(g->dispatcher->opt.acks, a->labels);
    mono_ns answered_until =
        ack && ack_covers(ack, a, TIME_MIN) ? to_mono(g, ack->ends_at) : TIME_MIN;
    bool is_answered = answered_until > now_of(g);
    struct wait w = wait_of(g, a->labels);
    join(&w, is_answered ? since : MAX(since, answered_until), now_of(g));
    if (is_answered)
        leave(&w, WAIT_ACKNOWLEDGED, now_of(g));
    w.expires_at = add_saturated(now_of(g), levels_shortest_wait(g, a));
    waits_put(g->dispatcher->opt.waits, &w);
}

// ---- reminders ---------------------------------------------------------------------------------

// Returns whether the alert's last answer has ended a wait of the outage that receivers still show.
// An acknowledged outage spans short recoveries, and a reused startsAt looks the same to them.
static bool is_outage_answered(const struct group *g, const struct wait *w, const struct alert *a)
{
    const struct ack *ack = acks_find(g->dispatcher->opt.acks, a->labels);
    if (w->end == WAIT_ACKNOWLEDGED && ack && a->starts_at.t <= ack->last_starts_at)
        return true;
    return wait_end_is_handled(w->end) && w->ended_at >= to_mono(g, alert_changed_at(a, TIME_MIN));
}

// The same, unless an undo has restored the former wait.
static bool follows_answer(const struct group *g, const struct wait *w, const struct alert *a)
{
    return w->since > w->ended_at && is_outage_answered(g, w, a);
}

time_ns escalation_reminder_at(const struct dispatcher *d, const struct ack *ack,
                               const struct notify_alert *a, time_ns now)
{
    // A later startsAt needs no reminder, since it is paged as a new episode.
    bool has_ended = ack && ack->state != ACK_UNDONE && ack->ends_at <= now &&
                     a->starts_at.t <= ack->last_starts_at;
    time_ns at = has_ended && ack->state == ACK_RESOLVED ? ack->ends_at : 0;
    each_group_entry (m, alert_entries_find(d, a->labels)) {
        if (!m->group->escalation)
            continue;
        if (has_ended)
            at = MAX(at, ack->ends_at);
        struct wait w = find_wait(m->group, a->labels, a->hash);
        if (w.end == WAIT_MUTED && follows_answer(m->group, &w, m->alert))
            at = MAX(at, w.ended_at + env_epoch(d->opt.env));
    }
    return at;
}

// ---- the first pass ----------------------------------------------------------------------------

// A peer may report that a resolution has ended an acknowledgement before it reports the
// resolution.
static bool is_resolution_under_way(const struct group *g, const struct ack *ack,
                                    const struct alert *a)
{
    return ack && ack->state == ACK_RESOLVED && a->starts_at.t <= ack->last_starts_at &&
           now_of(g) - g->escalation->ack_changed_at < RESOLUTION_LAG_MAX;
}

static enum wait_end answer_of(struct group *g, const struct alert *a, time_ns now)
{
    const struct notify_muters *m = pipeline_muters(g->dispatcher->opt.pipeline);
    if (m->is_inhibited(m->owner, &g->notify, a->labels))
        return WAIT_MUTED;
    if (m->is_silenced(m->owner, &g->notify, a->labels)) {
        levels_watch_silence(g, a);
        return WAIT_MUTED;
    }
    const struct ack *ack = acks_covering(g->dispatcher->opt.acks, a, now);
    if (ack)
        schedule_waits_check(g, ack->ends_at - now);
    return ack ? WAIT_ACKNOWLEDGED : WAIT_NOT_ENDED;
}

// Returns whether the wait has ended in the outage that `ack` is about. The journal or a peer may
// still have the wait of a former one.
static bool was_acknowledged(const struct group *g, const struct wait *w, const struct alert *a,
                             const struct ack *ack)
{
    time_ns began_at = MIN(alert_changed_at(a, TIME_MIN), MIN(a->starts_at.t, ack->starts_at));
    return w->end == WAIT_ACKNOWLEDGED && w->ended_at >= to_mono(g, began_at);
}

// An undo restores the wait. After any other end, the person on call is paged first.
static void end_answer(const struct group *g, const struct alert *a, const struct ack *ack,
                       struct wait *w)
{
    if (ack && ack->state == ACK_UNDONE && was_acknowledged(g, w, a, ack)) {
        join(w, w->since, now_of(g));
        return;
    }
    if (!wait_is_running(w))
        w->since = MONO_NEVER;
    if (is_outage_answered(g, w, a))
        levels_flush_reminders(g, a, w);
}

// Only the beginning of an answer ends a wait. Peers that disagree about an answer would otherwise
// keep ending each other's waits.
static void observe_firing(struct group *g, struct group_entry *m, struct wait *w, time_ns now)
{
    const struct alert *a = m->alert;
    const struct ack *ack = acks_find(g->dispatcher->opt.acks, a->labels);
    enum wait_end answer = answer_of(g, a, now);
    if (wait_end_is_handled(m->mark.answer) && is_resolution_under_way(g, ack, a))
        answer = m->mark.answer;
    time_ns changed_at = alert_changed_at(a, TIME_MIN);
    if (MIN(to_mono(g, changed_at), now_of(g)) > w->expires_at)
        w->since = MONO_NEVER;
    w->expires_at = add_saturated(now_of(g), levels_shortest_wait(g, a));
    if (wait_end_is_handled(answer)) {
        bool was_unanswered = wait_is_running(w) || m->mark.awaits_page;
        if (answer != m->mark.answer && (was_unanswered || answer != w->end))
            leave(w, answer, now_of(g));
    } else if (wait_end_is_handled(m->mark.answer) ||
               (!wait_is_running(w) && !m->mark.awaits_page)) {
        end_answer(g, a, ack, w);
    }
    m->mark.answer = answer;
}

// A resent resolution looks new if the alert was dropped meanwhile, so its endsAt counts too.
static void observe_resolved(const struct group *g, struct group_entry *m, struct wait *w,
                             time_ns now)
{
    mono_ns resolved_at = MIN(to_mono(g, alert_changed_at(m->alert, now)), now_of(g));
    if (resolved_at > w->expires_at && !m->alert->is_restored)
        resolved_at = MIN(resolved_at, to_mono(g, m->alert->ends_at.t));
    if (to_mono(g, m->alert->starts_at.t) <= w->expires_at)
        w->expires_at =
            MAX(w->expires_at, add_saturated(resolved_at, levels_shortest_wait(g, m->alert)));
    const struct ack *ack = acks_find(g->dispatcher->opt.acks, m->alert->labels);
    bool may_be_restored = ack && ack->state != ACK_RESOLVED; // by an undo, when the alert returns
    if (!wait_is_running(w) && !may_be_restored)
        w->since = MONO_NEVER;
    m->mark.answer = WAIT_NOT_ENDED;
}

static void observe_unanswered(struct group *g, struct group_entry *m, const struct wait *w)
{
    struct escalation_check *c = &g->escalation->check;
    mono_ns page_at = levels_ordinary_page_at(g, m->alert, w);
    c->unanswered_count++;
    c->page_at = MIN(c->page_at, page_at);
    m->mark.awaits_page = page_at > now_of(g);
    if (wait_is_running(w)) {
        c->since = MIN(c->since, w->since);
        return;
    }
    struct wait_start start = levels_wait_start(g, m->alert, w);
    m->mark.awaits_page |= !start.is_now;
    c->since = MIN(c->since, start.is_now ? start.since : MONO_NEVER);
    c->expected_since = MIN(c->expected_since, start.since);
}

static void observe(struct group *g, struct group_entry *m, time_ns now)
{
    struct escalation_check *c = &g->escalation->check;
    struct wait w = wait_of(g, m->alert->labels);
    bool is_firing = !alert_is_resolved(m->alert, now);
    if (is_firing)
        observe_firing(g, m, &w, now);
    else
        observe_resolved(g, m, &w, now);
    bool is_running = is_firing ? wait_is_running(&w) : goes_on(g, &w);
    m->mark.awaits_page = false;
    if (!is_firing) {
        c->resolved_since = MIN(c->resolved_since, is_running ? w.since : MONO_NEVER);
    } else if (wait_end_is_handled(m->mark.answer)) {
        c->answered_at = MAX(c->answered_at, w.ended_at);
    } else {
        observe_unanswered(g, m, &w);
    }
    if (is_known(&w))
        waits_put(g->dispatcher->opt.waits, &w);
    if (is_running || !alerts_is_over(g->dispatcher->opt.alerts, m->alert, now))
        schedule_waits_check(g, waits_check_interval(levels_shortest_wait(g, m->alert)));
}

// ---- the second pass ---------------------------------------------------------------------------

// Returns since when the group's page is unanswered. An answer from before a wait does not end it,
// so an alert that flaps beside one that is always silenced still escalates.
static mono_ns group_since(const struct escalation_check *c)
{
    bool is_answered = c->unanswered_count == 0 && c->answered_at >= c->resolved_since;
    return is_answered ? MONO_NEVER : MIN(c->since, c->resolved_since);
}

static void share(struct group *g, struct group_entry *m, time_ns now)
{
    const struct escalation_check *c = &g->escalation->check;
    struct wait w = wait_of(g, m->alert->labels);
    mono_ns since = group_since(c);
    if (alerts_is_over(g->dispatcher->opt.alerts, m->alert, now)) {
        if (goes_on(g, &w) && (c->unanswered_count > 0 || since == MONO_NEVER))
            leave_resolved(g, m->alert, &w);
    } else if (!alert_is_resolved(m->alert, now) && !wait_end_is_handled(m->mark.answer) &&
               since != MONO_NEVER) {
        join(&w, since, now_of(g));
        waits_put(g->dispatcher->opt.waits, &w);
        levels_flush_delayed_pages(g, m->alert, &w);
    }
}

static void finish_check(struct group *g)
{
    struct escalation *e = g->escalation;
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    bool was_due = e->is_due;
    e->since = group_since(&e->check);
    e->due_at = MAX(add_saturated(MIN(e->since, e->check.expected_since), g->route->wait),
                    e->check.page_at);
    e->is_due = is_over(g, e->since) && e->check.page_at <= now_of(g);
    mono_ns over_at = add_saturated(e->since, g->route->wait);
    if (e->since != MONO_NEVER && over_at > now_of(g))
        schedule_waits_check(g, over_at - now_of(g));
    if (e->is_due && !was_due)
        schedule_wait_over(g, add_saturated(over_at, env_epoch(opt->env)));
    bool is_waiting = e->due_at != MONO_NEVER && !e->is_due;
    pipeline_report_waits(opt->pipeline, &g->notify, is_waiting ? e->check.unanswered_count : 0,
                          add_saturated(e->due_at, env_epoch(opt->env)));
    e->check.pass = CHECK_IDLE;
}

// Returns false if the time slice ends first.
static bool run_pass(struct group *g, struct slice *slice)
{
    struct escalation_check *c = &g->escalation->check;
    time_ns now = env_now(g->dispatcher->opt.env);
    for (; c->next < g->entry_count; c->next++) {
        if (!slice_has_time(slice))
            return false;
        (c->pass == CHECK_OBSERVING ? observe : share)(g, g->entries[c->next], now);
    }
    c->next = 0;
    return true;
}

// Until the cluster has settled, the peers may know of a wait or of an answer.
void escalation_check(struct group *g)
{
    struct escalation_check *c = &g->escalation->check;
    struct slice slice = slice_begin(g->dispatcher->opt.env, CHECK_SLICE);
    if (!pipeline_is_settled(g->dispatcher->opt.pipeline)) {
        schedule_waits_check(g, WAITS_CHECK_INTERVAL_MIN);
        return;
    }
    alerts_follow_clock(g->dispatcher->opt.alerts);
    if (c->pass <= CHECK_IDLE)
        *c = (struct escalation_check){.pass = CHECK_OBSERVING,
                                       .since = MONO_NEVER,
                                       .resolved_since = MONO_NEVER,
                                       .expected_since = MONO_NEVER,
                                       .page_at = MONO_NEVER,
                                       .answered_at = TIME_MIN};
    if (c->pass == CHECK_OBSERVING && run_pass(g, &slice))
        c->pass = CHECK_SHARING;
    if (c->pass == CHECK_SHARING && run_pass(g, &slice))
        finish_check(g);
    else
        schedule_waits_check(g, 0);
}

// ---- flushes -----------------------------------------------------------------------------------

static bool is_closing(const struct group *g)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    time_ns now = env_now(opt->env);
    for (size_t i = 0; i < g->entry_count; i++) {
        const struct group_entry *m = g->entries[i];
        if (!wait_end_is_handled(m->mark.answer) && !alerts_is_over(opt->alerts, m->alert, now))
            return false;
    }
    return group_has_open_episode(g);
}

// The wait ends with the escalated incident.
void escalation_flush_begins(struct group *g)
{
    if (!is_over(g, g->escalation->since) || !is_closing(g))
        return;
    g->escalation->since = MONO_NEVER;
    for (size_t i = 0; i < g->entry_count; i++) {
        struct wait w = wait_of(g, g->entries[i]->alert->labels);
        if (wait_is_running(&w))
            leave_resolved(g, g->entries[i]->alert, &w);
    }
}

static bool precedes_page(const struct group *g, const struct notify_alert *a, const struct wait *w)
{
    const struct group_entry *m = group_find_entry(g, a->labels);
    mono_ns page_at = levels_ordinary_page_at(g, m->alert, w); // before the clock is read
    return page_at > now_of(g) + (g->escalation->is_due ? SAME_FLUSH : 0);
}

// After an answer, a level that has the alert is paged again. A peer's page counts for that if it
// was a little early.
void escalation_apply(const struct group *g, struct notify_alert *a)
{
    struct wait w = find_wait(g, a->labels, a->hash);
    dur_ns margin = MIN(w.length / 2, 2 * waits_check_interval(w.length));
    mono_ns since = g->escalation->since;
    bool is_due = is_over(g, since);
    a->awaits_page = is_due && !a->is_resolved && precedes_page(g, a, &w);
    a->is_waiting = a->awaits_page || (!is_due && !a->is_resolved);
    a->is_withdrawn = !is_due && w.end == WAIT_ACKNOWLEDGED && !wait_is_running(&w);
    if (is_due && !a->is_resolved && wait_is_running(&w) &&
        follows_answer(g, &w, group_find_entry(g, a->labels)->alert))
        a->due_at = add_saturated(since + w.length - margin, env_epoch(g->dispatcher->opt.env));
}

bool escalation_needs(const struct group *g, const struct labels *labels)
{
    struct wait w = wait_of(g, labels);
    return goes_on(g, &w);
}

mono_ns escalation_due_at(const struct group *g, const struct labels *labels)
{
    const struct group_entry *m = group_find_entry(g, labels);
    mono_ns since = g->escalation->since;
    if (!m)
        return add_saturated(since, g->route->wait);
    struct wait w = wait_of(g, labels);
    if (since == MONO_NEVER)
        since = levels_wait_start(g, m->alert, &w).since;
    mono_ns page_at = levels_ordinary_page_at(g, m->alert, &w);
    return MAX(add_saturated(since, g->route->wait), page_at > now_of(g) ? page_at : TIME_MIN);
}
