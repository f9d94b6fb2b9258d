// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/alerts/alert_reach.h"

#define DETECTION_TIME DUR_SECONDS(10) // until a peer counts as unreachable
// A round of queries begins within a second, and a query that times out renews the hold.
#define QUERY_TIME_MIN       DUR_SECONDS(4)
#define QUERY_TIME_PER_ALERT DUR_US(200)

void alert_reach_set(struct alert_reach *r, enum peers_reach reach, bool is_replicated,
                     size_t alert_count)
{
    mono_ns now = env_mono(r->env);
    if (reach == REACH_SOME && r->unreachable_until != MONO_NEVER)
        r->unreachable_since = now;
    r->unreachable_until = reach == REACH_SOME ? MONO_NEVER : MIN(r->unreachable_until, now);
    r->unasked_until = reach != REACH_ALL ? MONO_NEVER : MIN(r->unasked_until, now);
    if (reach != REACH_ALL)
        r->query_time =
            MIN(QUERY_TIME_MIN + (dur_ns)alert_count * QUERY_TIME_PER_ALERT, ALERT_EXCHANGE_TIME);
    bool may_agree = reach == REACH_ALL && is_replicated;
    r->agreed_since = may_agree ? MIN(r->agreed_since, env_now(r->env)) : TIME_MAX;
}

void alert_reach_count_peers(struct alert_reach *r, size_t count)
{
    mono_ns now = env_mono(r->env);
    if (count < r->peer_count && r->unreachable_until == MONO_NEVER &&
        now - r->unreachable_since > DETECTION_TIME)
        r->stopped_at = now;
    // A killed peer is still a member when its replacement joins, so a rise counts once it lasts.
    if (count <= r->peer_count || r->unreachable_until == MONO_NEVER)
        r->not_grown_at = now;
    if (count < r->peer_count || r->peer_count == 0 || now - r->not_grown_at > DETECTION_TIME)
        r->peer_count = count;
}

// A peer that is back still counts until it has sent its alerts.
void alert_reach_date_lost_peer(struct alert_reach *r, mono_ns lost_at)
{
    mono_ns now = env_mono(r->env);
    if (lost_at < r->lost_at && now - r->lost_checked_at < ALERT_EXCHANGE_TIME)
        return;
    r->lost_at = lost_at;
    r->lost_checked_at = now;
}

enum peers_reach alert_reach_get(const struct alert_reach *r)
{
    if (r->unreachable_until == MONO_NEVER)
        return REACH_SOME;
    return r->unasked_until == MONO_NEVER ? REACH_REPLICATING : REACH_ALL;
}

// Returns whether a peer that could not be asked until `until` may have a later endsAt.
static bool is_unconfirmed(const struct alert_reach *r, const struct alert *a, mono_ns until)
{
    return until != 0 && a->ends_at.t > r->confirmed_until &&
           env_mono(r->env) - r->query_time < until;
}

static bool may_be_from_lost_peer(const struct alert_reach *r, const struct alert *a, time_ns now)
{
    return (a->is_replica || a->is_restored) && r->lost_at != 0 &&
           sub_saturated(now, a->updated_at) >= env_mono(r->env) - r->lost_at;
}

bool alert_reach_holds(const struct alert_reach *r, const struct alert *a, time_ns now)
{
    if (a->ends_at.t > now || a->ends_at.t <= a->updated_at)
        return false;
    // The endsAt of a restored alert already includes its hold.
    bool is_recent = !a->is_restored && sub_saturated(now, a->ends_at.t) < alert_hold(a);
    if (is_unconfirmed(r, a, r->unreachable_until))
        return is_recent || may_be_from_lost_peer(r, a, now);
    // A machine may be restarted to repair its network. That peer has never responded.
    bool may_restart = r->stopped_at && env_mono(r->env) - r->stopped_at < alert_lifetime(a);
    return a->is_replica && (may_restart || (is_recent && is_unconfirmed(r, a, r->unasked_until)));
}

time_ns alert_reach_agreed_until(const struct alert_reach *r, time_ns asked_until)
{
    return r->agreed_since < asked_until - ALERT_EXCHANGE_TIME ? asked_until - ALERT_EXCHANGE_TIME
                                                               : TIME_MIN;
}

void alert_reach_note_post(struct alert_reach *r, const struct alert *known, time_ns previous_at,
                           time_ns now)
{
    dur_ns gap = sub_saturated(now, previous_at), lifetime = alert_lifetime(known);
    if (r->unreachable_until == 0 || lifetime <= 0 || gap < lifetime ||
        r->unreachable_until < env_mono(r->env) - gap)
        return;
    dur_ns failure = MIN(r->unreachable_until, env_mono(r->env)) - r->unreachable_since;
    if (2 * (failure + DETECTION_TIME) < lifetime) // TCP's backoff at most doubles a delay
        return;
    r->cut_off_from = previous_at;
    r->cut_off_until = now;
}

// Only a connection from before the failure can have carried the report, so it was the sender's
// next one.
bool alert_reach_may_have_delayed(const struct alert_reach *r, const struct alert *known,
                                  time_ns ends_at)
{
    if (ends_at >= r->cut_off_until)
        return false;
    dur_ns lifetime = alert_lifetime(known), after = sub_saturated(ends_at, r->cut_off_from);
    return lifetime > 0 && after > lifetime && after - lifetime < lifetime / 2;
}
