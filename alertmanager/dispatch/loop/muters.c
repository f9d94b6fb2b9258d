// SPDX-License-Identifier: Apache-2.0
// Answers the pipeline's questions about muting, and schedules a check for when each muting ends.
#include "alertmanager/dispatch/loop/loop.h"

// ---- alerts ------------------------------------------------------------------------------------

static bool is_inhibited(void *owner, struct notify_group *group, const struct labels *labels)
{
    const struct muting *m = owner;
    bool hit = inhibitor_mutes(m->inhibitor, labels, env_now(m->env), NULL);
    struct alert_mark *mark = group_alert_mark(group_from_notify(group), labels);
    if (mark) {
        mark->is_seen = true;
        if (hit && !mark->is_inhibited && m->on_newly_muted)
            m->on_newly_muted(m->owner, NULL, labels, SUPPRESSED_INHIBITION);
        mark->is_inhibited = hit;
    }
    return hit;
}

static bool is_silenced(void *owner, struct notify_group *group, const struct labels *labels)
{
    const struct muting *m = owner;
    dur_ns left = m->silenced_for(m->owner, labels);
    bool hit = left > 0;
    if (hit)
        group_silenced_for(group_from_notify(group), left);
    struct alert_mark *mark = group_alert_mark(group_from_notify(group), labels);
    if (mark) {
        mark->is_seen = true;
        if (hit && !mark->is_silenced && m->on_newly_muted)
            m->on_newly_muted(m->owner, NULL, labels, SUPPRESSED_SILENCE);
        mark->is_silenced = hit;
        mark->was_silenced |= hit;
    }
    return hit;
}

// ---- groups ------------------------------------------------------------------------------------

static void mark_time_muted(const struct muting *m, struct group *g, bool is_muted,
                            enum notify_suppression how)
{
    const struct route *r = group_route(g);
    if (is_muted)
        group_time_muted(g, how);
    if (!m->on_newly_muted || r->active_names.count + r->mute_names.count == 0)
        return;
    for (size_t i = 0; i < group_alert_count(g); i++) {
        const struct labels *labels = group_alert_at(g, i).alert->labels;
        struct alert_mark *mark = group_alert_mark(g, labels);
        if (is_muted && !mark->is_time_muted)
            m->on_newly_muted(m->owner, r, labels, how);
        mark->is_time_muted = is_muted;
    }
}

// Returns whether the route is outside of all its active time intervals. If it is inside one, the
// alerts' muting state is left to is_time_muted, which the pipeline calls next.
static bool is_inactive(void *owner, struct notify_group *group, time_ns now)
{
    const struct muting *m = owner;
    struct group *g = group_from_notify(group);
    bool is_muted = muting_is_inactive(group_route(g), m->env, now);
    if (is_muted)
        mark_time_muted(m, g, true, SUPPRESSED_ACTIVE_INTERVAL);
    return is_muted;
}

static bool is_time_muted(void *owner, struct notify_group *group, time_ns now)
{
    const struct muting *m = owner;
    const struct route *r = group_route(group_from_notify(group));
    bool is_muted = muting_is_in_mute_interval(r, m->env, now);
    mark_time_muted(m, group_from_notify(group), is_muted, SUPPRESSED_MUTE_INTERVAL);
    return is_muted;
}

struct notify_muters muting_muters(struct muting *m)
{
    return (struct notify_muters){
        .owner = m,
        .is_inhibited = is_inhibited,
        .is_silenced = is_silenced,
        .is_inactive = is_inactive,
        .is_time_muted = is_time_muted,
    };
}
