// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/alertmanager/waits.h"

#define SAVE_TIME   DUR_SECONDS(2) // a peer that is killed may not have stored a change this recent
#define SETTLE_TIME DUR_SECONDS(15)

struct periods waits_may_be_muted(const struct truth_alert *a)
{
    struct periods muted = a->silenced.possibly;
    periods_add_all(&muted, &a->inhibited.possibly);
    return muted;
}

struct periods waits_may_remind(const struct truth *t, size_t alert)
{
    const struct truth_alert *a = &t->alerts[alert];
    struct periods ends = a->may_run_out, muted = waits_may_be_muted(a);
    for (size_t i = 0; i < muted.count; i++)
        periods_add(&ends, period_widen(muted.items[i], 2 * t->plan->clock_error));
    return a->has_escalation.possibly.count > 0 ? ends : (struct periods){0};
}

struct periods waits_blind(const struct truth *t, size_t peer)
{
    struct periods blind = t->uninformed[peer];
    history_each_fault (f, t->history) {
        dur_ns settling =
            fault_is_restart(f) && t->plan->peer_count > 1 ? SETTLE_TIME : CATCH_UP_TIME;
        if (mask_has(f->peers, peer) && fault_is_interruption(f))
            periods_add(&blind,
                        (struct period){f->period.from - SAVE_TIME, f->period.until + settling});
    }
    return blind;
}

static void build(struct inbox *in, struct arena *mem)
{
    const struct truth *t = in->truth;
    for (size_t a = 0; a < t->plan->alert_count; a++) {
        if (!inbox_may_have(in, a))
            continue;
        for (size_t e = 0; e < t->alerts[a].episode_count; e++)
            in->alerts[a]->waited[e] = arena_array(mem, struct bounds, t->plan->peer_count);
        if (in->is_fallback)
            waits_add_fallback(in, a);
    }
    if (!in->is_fallback)
        waits_add_escalation(in);
}

// A fallback's fallback needs the bounds of the first.
void waits_build(struct inbox *inboxes, struct arena *mem)
{
    for (size_t depth = 0; depth <= 2; depth++) {
        for (struct inbox *in = inboxes; in; in = in->next) {
            if (inbox_has_wait(in) && setup_fallback_depth(in->webhook) == depth)
                build(in, mem);
        }
    }
}
