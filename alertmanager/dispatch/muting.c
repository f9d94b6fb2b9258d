// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/dispatch/muting.h"

#include "alertmanager/dispatch/dispatch.h"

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

static bool is_in_any(const struct named_interval *const *intervals, size_t count, struct env *env,
                      time_ns now)
{
    for (size_t i = 0; i < count; i++) {
        if (named_interval_contains(intervals[i], env, now))
            return true;
    }
    return false;
}

bool muting_is_inactive(const struct route *r, struct env *env, time_ns now)
{
    return r->active_names.count > 0 &&
           !is_in_any(r->active_intervals, r->active_names.count, env, now);
}

bool muting_is_on(const struct route *r, struct env *env, time_ns now)
{
    return muting_is_inactive(r, env, now) ||
           is_in_any(r->mute_intervals, r->mute_names.count, env, now);
}

struct str_list muting_intervals(const struct route *r, struct env *env, time_ns now,
                                 struct arena *mem)
{
    size_t inactive = muting_is_inactive(r, env, now) ? r->active_names.count : 0, count = inactive;
    for (size_t i = 0; i < r->mute_names.count; i++)
        count += named_interval_count(r->mute_intervals[i], env, now);
    struct str_list names = {.items = arena_array(mem, str, count)};
    for (size_t i = 0; i < inactive; i++)
        names.items[names.count++] = r->active_names.items[i];
    for (size_t i = 0; i < r->mute_names.count; i++) {
        for (size_t n = named_interval_count(r->mute_intervals[i], env, now); n > 0; n--)
            names.items[names.count++] = r->mute_names.items[i];
    }
    return names;
}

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
    bool is_muted = is_in_any(r->mute_intervals, r->mute_names.count, m->env, now);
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
