// SPDX-License-Identifier: Apache-2.0
// Decides whether time intervals mute a route, and by when a group is flushed after a muting.
#include "alertmanager/dispatch/rules/rules.h"

#define CLOSING_MARGIN DUR_SECONDS(10) // from the last flush of an active interval to its end

// ---- time intervals ----------------------------------------------------------------------------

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

bool muting_is_in_mute_interval(const struct route *r, struct env *env, time_ns now)
{
    return is_in_any(r->mute_intervals, r->mute_names.count, env, now);
}

bool muting_is_on(const struct route *r, struct env *env, time_ns now)
{
    return muting_is_inactive(r, env, now) || muting_is_in_mute_interval(r, env, now);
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

// An old alert that can be inhibited arrives at 21:59:50, and a mute interval begins at 22:00:00.
// Upstream has paged by then, so the flush at 22:00:20 judges the time intervals by the alert's
// arrival, and pages too.
time_ns muting_time(const struct group *g)
{
    time_ns now = env_now(group_env(g)), arrived_at = g->schedule.old_alert_at;
    if (!arrived_at) // this flush does not end an old-alert wait
        return now;
    if (!muting_is_on(g->route, group_env(g), now)) // an interval that is over mutes nothing
        return now;
    // If no page was recorded as owed, as when the alert arrived silenced, upstream has not paged
    // either.
    return group_has_open_episode(g) ? arrived_at : now;
}

// ---- after a silence or a time interval --------------------------------------------------------

static dur_ns delay_max(const struct group *g)
{
    return MAX(g->dispatcher->opt.unmute_delay_max, UNMUTE_CHECK_DELAY);
}

mono_ns unmute_flush_at(const struct group *g)
{
    mono_ns latest = add_saturated(env_mono(group_env(g)), delay_max(g));
    return MIN(MIN(group_next_tick(g), g->schedule.due[TICK_EXTRA]), latest);
}

// Returns how long the flush may be delayed. An active interval that would be over by then gets it
// at once if it has just begun, and otherwise before its end. The gap between two mute intervals
// gets none, since it is rarely meant.
dur_ns unmute_time_to_limit(const struct group *g)
{
    struct env *env = group_env(g);
    time_ns now = env_now(env),
            flush_at = add_saturated(unmute_flush_at(g), env_epoch(env) + UNMUTE_CHECK_DELAY);
    if (g->schedule.time_muting == TIME_MUTED || !muting_is_inactive(g->route, env, flush_at))
        return delay_max(g) - UNMUTE_CHECK_DELAY;
    if (g->schedule.time_muting == TIME_INACTIVE)
        return 0;
    time_ns ends_at = now - now % DUR_MINUTES(1);
    while (ends_at < flush_at && !muting_is_inactive(g->route, env, ends_at))
        ends_at += DUR_MINUTES(1);
    return ends_at - CLOSING_MARGIN - now;
}

// ---- same-key routes ---------------------------------------------------------------------------
//
// Two routes with the same matchers and receiver, as for day and night, have the same group key and
// share their records. The muted route must not cancel or close what the active route has notified.

static bool is_active_under_same_key(const void *item, const void *group)
{
    const struct group *other = item, *g = group;
    struct env *env = g->dispatcher->opt.env;
    if (other == g)
        return false;
    if (other->rerouted) // that group only sends "resolved" for a route from before an edit
        return false;
    bool shares_records = other->route->receiver == g->route->receiver &&
                          str_eq(other->notify.group_key, g->notify.group_key);
    return shares_records && !muting_is_on(other->route, env, env_now(env));
}

struct group *group_active_under_same_key(const struct group *g)
{
    return map_find(&g->dispatcher->keys, g->key_hash, is_active_under_same_key, g);
}

static bool has_log_key(const void *item, const void *log_key)
{
    const struct group *g = item;
    const struct notify_log_key *key = log_key;
    return !g->rerouted && str_eq(g->notify.group_key, key->group_key) &&
           str_eq(g->notify.receiver, key->receiver);
}

struct group *dispatcher_find_by_key(const struct dispatcher *d, const struct notify_log_key *key)
{
    struct group *g = map_find(&d->keys, hash_seeded(d->seed, key->group_key), has_log_key, key);
    return g && g->schedule.time_muting != TIME_UNMUTED ? group_active_under_same_key(g) ?: g : g;
}
