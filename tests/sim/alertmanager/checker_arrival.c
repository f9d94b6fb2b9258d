// SPDX-License-Identifier: Apache-2.0
// Firing, resolved and repeat notifications arrive, and on time.
//
// A notification is owed once some peer must have flushed the state that calls for it. It is due
// when the first such peer must have delivered it.
#include "tests/sim/alertmanager/checker.h"
#include "tests/sim/alertmanager/due.h"
#include "tests/sim/alertmanager/excuse.h"

#define UNMUTE_TIME DUR_SECONDS(5) // from the end of what withholds an alert to its flush

struct expectation {
    const char *what; // firing, resolved or repeat
    size_t alert, episode;
    mono_ns due, arrived; // FOREVER: never
};

static void expect(struct checker *c, const struct inbox *in, struct expectation e)
{
    if (e.arrived <= e.due || e.due >= in->truth->history->end)
        return;
    if (e.arrived == FOREVER)
        checker_report(c, in, e.due, arena_printf(&c->mem, "lost-%s", e.what).p,
                       "a%zu#%zu is due and never arrives", e.alert, e.episode);
    else
        checker_report(c, in, e.due, arena_printf(&c->mem, "late-%s", e.what).p,
                       "a%zu#%zu is due and arrives %.1f s later", e.alert, e.episode,
                       dur_to_seconds(e.arrived - e.due));
}

// The deadline for a state that holds during `state`, or FOREVER if every flush may miss it.
static mono_ns first_due(const struct inbox *in, unsigned peers, struct period state,
                         mono_ns regular_flush)
{
    mono_ns due = FOREVER;
    for (size_t peer = 0; peer < in->truth->plan->peer_count; peer++) {
        mono_ns flushed = due_flush(in, peer, regular_flush);
        if (mask_has(peers, peer) && flushed < state.until)
            due = MIN(due, due_delivery(in, peer, (struct period){state.from, flushed}));
    }
    return due;
}

static struct period gap_after(const struct truth_alert *a, size_t episode)
{
    bool is_last = episode + 1 == a->episode_count;
    return (struct period){a->episodes[episode].possibly.until,
                           is_last ? FOREVER : a->episodes[episode + 1].possibly.from};
}

// ---- firing ------------------------------------------------------------------------------------

static bool is_flushed_everywhere(const struct inbox *in, struct period state)
{
    for (size_t peer = 0; peer < in->truth->plan->peer_count; peer++) {
        if (due_flush(in, peer, due_regular_flush(in, state.from)) >= state.until)
            return false;
    }
    return true;
}

// A later episode stands for this one in a backlog. An earlier one does if no flush had to see the
// gap between them and the destination did not get it as resolved. The other side of a partition
// cannot know of that "resolved": check_firing_again has the deadline then.
static mono_ns firing_arrived(const struct inbox *in, size_t alert, size_t episode)
{
    const struct truth_alert *a = &in->truth->alerts[alert];
    size_t oldest = episode;
    while (oldest > 0 && !is_flushed_everywhere(in, gap_after(a, oldest - 1)))
        oldest--;
    mono_ns arrived = FOREVER;
    for (size_t i = 0; i < in->accepted_count; i++) {
        const struct notification *n = in->accepted[i];
        const struct mention *m = &n->alerts[alert];
        if (m->status == AS_FIRING && m->episode >= episode)
            return MIN(arrived, n->at);
        if (m->status == AS_FIRING &&
            (m->episode >= oldest || n->at > a->episodes[oldest].possibly.from))
            arrived = MIN(arrived, n->at);
        if (m->status == AS_RESOLVED && m->episode < episode &&
            n->at < a->episodes[episode].resolved_as_former_at &&
            !(oldest < episode && excuse_partitioned_until(in, n) > 0))
            arrived = FOREVER;
    }
    return arrived;
}

// An alert that a flush has found withheld by a silence, a time interval or an acknowledgement, and
// by nothing else, gets an extra flush when that ends.
static mono_ns firing_flush(const struct inbox *in, size_t alert, struct period firing,
                            mono_ns unmuted)
{
    struct periods waiting = periods_within(&in->alerts[alert]->routed.surely, firing);
    periods_remove_all(&waiting, &in->truth->alerts[alert].inhibited.possibly);
    mono_ns since = periods_find(&waiting, unmuted)->from, regular = due_regular_flush(in, since);
    return since == unmuted
               ? regular
               : MAX(regular, unmuted + UNMUTE_TIME + in->truth->plan->kind->clock_error_max);
}

// The episode may resolve before the deadline. Only muting, an edit or, on an escalation, an
// acknowledgement cancels the notification.
static void check_firing(struct checker *c, const struct inbox *in, size_t alert, size_t episode)
{
    struct periods notifiable = inbox_notifiable(in, alert, episode);
    struct period firing = in->truth->alerts[alert].episodes[episode].surely;
    struct periods states = periods_within(&notifiable, firing);
    for (size_t i = 0; i < states.count; i++) {
        struct period state = states.items[i];
        mono_ns due = first_due(in, UINT32_MAX, state, firing_flush(in, alert, firing, state.from));
        if (due < FOREVER && periods_cover(&notifiable, (struct period){state.from, due})) {
            expect(c, in,
                   (struct expectation){"firing", alert, episode, due,
                                        firing_arrived(in, alert, episode)});
            return;
        }
    }
}

// ---- what follows accepted[index], which lists the alert as firing -----------------------------

static unsigned peers_that_know(const struct inbox *in, const struct notification *n)
{
    return excuse_is_log_in_doubt(in, n) ? 1U << n->peer : UINT32_MAX;
}

static mono_ns resolved_arrived(const struct inbox *in, size_t index, size_t alert)
{
    for (size_t i = index + 1; i < in->accepted_count; i++) {
        if (in->accepted[i]->alerts[alert].status == AS_RESOLVED)
            return in->accepted[i]->at;
    }
    return FOREVER;
}

// A peer that is cut off may let the episode expire before its end.
static mono_ns earliest_end(const struct truth_alert *a, size_t episode)
{
    mono_ns until = a->episodes[episode].surely.until, earliest = until;
    for (size_t peer = 0; peer < PLAN_PEERS_MAX; peer++) {
        const struct period *cut_off = periods_find(&a->may_expire[peer], until - 1);
        earliest = MIN(earliest, cut_off ? cut_off->from : until);
    }
    return earliest;
}

// The resolution is due in the first gap that lasts until the deadline.
static void check_resolved(struct checker *c, const struct inbox *in, size_t index, size_t alert)
{
    const struct notification *n = in->accepted[index];
    const struct truth_alert *a = &in->truth->alerts[alert];
    for (size_t e = n->alerts[alert].episode; e < a->episode_count; e++) {
        struct period gap = gap_after(a, e);
        bool is_backlog = gap.from < n->at - TRANSIT_TIME;
        mono_ns flush = due_regular_flush(in, gap.from);
        if (is_backlog)
            flush = in->truth->plan->peer_count == 1
                        ? n->answered_at
                        : MAX(flush, n->answered_at) + plan_peer_wait(in->truth->plan);
        mono_ns due =
            first_due(in, is_backlog ? 1U << n->peer : peers_that_know(in, n), gap, flush);
        struct period pending = {earliest_end(a, e), MIN(due, gap.until)};
        if (!in->webhook->send_resolved_when_muted &&
            periods_overlap(&in->alerts[alert]->muted.possibly, pending))
            return;
        if (due < gap.until && periods_cover(&in->configured.surely, pending)) {
            expect(c, in,
                   (struct expectation){"resolved", alert, e, due,
                                        resolved_arrived(in, index, alert)});
            return;
        }
    }
}

// A repeat that an acknowledgement withholds is due at the first flush after that.
static void check_repeat(struct checker *c, const struct inbox *in, size_t index, size_t alert)
{
    const struct plan *p = in->truth->plan;
    const struct notification *n = in->accepted[index];
    size_t episode = n->alerts[alert].episode;
    mono_ns logged = n->answered_at;
    if (p->kind->interrupts_peers || excuse_is_log_in_doubt(in, n)) // the entry may be newer
        logged = due_delivery(in, n->peer, (struct period){n->at, n->at});
    const struct truth_alert *a = &in->truth->alerts[alert];
    struct periods states = {0};
    periods_add(&states, (struct period){logged + in->route->repeat_interval + 2 * p->clock_error,
                                         a->episodes[episode].surely.until});
    states = truth_unacknowledged(a, episode, states);
    mono_ns next = index + 1 < in->accepted_count ? in->accepted[index + 1]->at : FOREVER;
    for (size_t i = 0; i < states.count; i++) {
        struct period state = states.items[i];
        mono_ns due = first_due(in, UINT32_MAX, state, state.from + in->route->group_interval);
        if (due < state.until &&
            periods_cover(&in->alerts[alert]->notifiable.surely, (struct period){n->at, due}))
            expect(c, in, (struct expectation){"repeat", alert, episode, due, next});
    }
}

// ---- what follows accepted[index], which lists the alert as resolved ---------------------------

static mono_ns firing_again_arrived(const struct inbox *in, size_t index, size_t alert)
{
    for (size_t i = index + 1; i < in->accepted_count; i++) {
        if (in->accepted[i]->alerts[alert].status == AS_FIRING)
            return in->accepted[i]->at;
    }
    return FOREVER;
}

static void expect_firing_again(struct checker *c, const struct inbox *in, size_t index,
                                size_t alert, size_t episode, struct period state)
{
    mono_ns due = first_due(in, UINT32_MAX, state, due_regular_flush(in, state.from));
    struct period pending = {in->accepted[index]->at, due};
    struct periods notifiable = inbox_notifiable(in, alert, episode);
    if (due < state.until && periods_cover(&notifiable, pending))
        expect(c, in,
               (struct expectation){"firing", alert, episode, due,
                                    firing_again_arrived(in, index, alert)});
}

// An alert that fires when the peers have learned of its "resolved" is notified again: it had
// expired at a peer that was cut off, is contested, or has started anew beyond a partition.
static void check_firing_again(struct checker *c, const struct inbox *in, size_t index,
                               size_t alert)
{
    const struct notification *n = in->accepted[index];
    const struct truth_alert *a = &in->truth->alerts[alert];
    const struct period *cut_off = periods_find(&in->truth->uninformed[n->peer], n->at);
    mono_ns rejoined = excuse_partitioned_until(in, n);
    mono_ns from = MAX(MAX(n->answered_at, rejoined), cut_off ? cut_off->until : 0);
    size_t episode = n->alerts[alert].episode;
    while (episode + 1 < a->episode_count && a->episodes[episode + 1].surely.from < rejoined)
        episode++;
    const struct truth_episode *e = &a->episodes[episode];
    struct period state = n->at < e->surely.until ? e->surely : e->contested;
    state.from = MAX(state.from, from);
    expect_firing_again(c, in, index, alert, episode, state);
}

void checker_check_arrival(struct checker *c, const struct inbox *in)
{
    for (size_t alert = 0; alert < in->truth->plan->alert_count; alert++) {
        if (!inbox_may_have(in, alert))
            continue;
        for (size_t e = 0; e < in->truth->alerts[alert].episode_count; e++)
            check_firing(c, in, alert, e);
        for (size_t i = 0; i < in->accepted_count; i++) {
            if (in->accepted[i]->alerts[alert].status == AS_RESOLVED)
                check_firing_again(c, in, i, alert);
            if (in->accepted[i]->alerts[alert].status != AS_FIRING)
                continue;
            check_repeat(c, in, i, alert);
            if (in->webhook->send_resolved)
                check_resolved(c, in, i, alert);
        }
    }
}
