// SPDX-License-Identifier: Apache-2.0
// Merges a replica (a peer's copy of an alert) with the stored alert. M1 to M6 refer to the table
// of rules in alert_update.h.
#include "alertmanager/alerts/alert_update.h"

#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

struct state {
    const struct alert *alert;
    const struct alert_merge_state *merge_state;
};

// ---- the order of states -----------------------------------------------------------------------

// Compares two copies of an alert by their end; the later end is greater, and resolved is less than
// firing.
// - Normally the endsAt that the sender posted is compared.
// - If that is equal, peers with different clocks have received the same post. The ends on the
//   local clock are then compared, and count as equal within CLOCK_TOLERANCE.
// - An endsAt from resolve_timeout was set by some peer's clock, not by the sender, so only the
//   ends on the local clock are compared.
static int compare_ends(struct state a, struct state b)
{
    bool is_resolved =
        a.merge_state->phase == PHASE_RESOLVED || b.merge_state->phase == PHASE_RESOLVED;
    if (is_resolved || !a.alert || !b.alert) // a NULL alert was resolved, then dropped
        return COMPARE(a.merge_state->phase, b.merge_state->phase);
    int order =
        COMPARE(alert_posted_end(a.alert, a.merge_state), alert_posted_end(b.alert, b.merge_state));
    dur_ns later_by = sub_saturated(alert_promised_end(a.alert), alert_promised_end(b.alert));
    if (order != 0)
        return a.alert->is_timeout || b.alert->is_timeout ? COMPARE(later_by, 0) : order;
    return COMPARE(later_by / CLOCK_TOLERANCE, 0);
}

static int compare_texts(const struct alert *a, const struct alert *b)
{
    int order = a->annotations == b->annotations ? 0 : labels_cmp(a->annotations, b->annotations);
    return order ? order : str_cmp(symbol_str(a->generator_url), symbol_str(b->generator_url));
}

// The total order of the copies of one alert; the greater copy wins a merge. A state's alert is
// NULL if the alert has resolved and was dropped, so that only its merge state is left.
static int compare(struct state a, struct state b)
{
    int order = COMPARE(a.merge_state->version, b.merge_state->version);
    order = order ? order : compare_ends(a, b);
    order = order ? order : COMPARE(a.merge_state->resolved_at, b.merge_state->resolved_at);
    if (order || !a.alert || !b.alert)
        return order;
    order = COMPARE(b.alert->is_remembered, a.alert->is_remembered);
    order = order ? order : COMPARE(a.alert->starts_at.t, b.alert->starts_at.t);
    return order ? order : compare_texts(a.alert, b.alert);
}

// Returns whether the peer's copy replaces an alert that was loaded from disk. Versions are not
// stored on disk and cannot be compared, so the copy wins unless it ended before the loaded alert:
// a resolved copy before that alert's start, an expired copy before its end.
static bool replaces_restored(const struct alert_update *u,
                              const struct alert_merge_state *merge_state)
{
    // A post without startsAt gets its endsAt as startsAt, which may be in the future, so the time
    // of its arrival is the limit.
    time_ns starts_at = MIN(u->known->starts_at.t, u->known->updated_at);
    if (alert_update_is_firing(u, u->next))
        return true;
    if (merge_state->phase == PHASE_RESOLVED)
        return starts_at < merge_state->resolved_at || starts_at < merge_state->version;
    return alert_promised_end(u->known) <= u->next->ends_at.t;
}

// ---- applying a locally received post to a peer's newer copy ------------------------------------

// Returns whether both copies are from one post without endsAt, which a paused peer has read late.
// Its resolve_timeout has begun too late, and would hide the next outage.
static bool is_read_late(const struct alert *own, time_ns arrived_at, const struct alert *replica)
{
    return own->is_timeout && replica->is_timeout &&
           sub_saturated(arrived_at, replica->updated_at) / SAME_POST_WITHIN == 0 &&
           sub_saturated(own->ends_at.t, replica->ends_at.t) / CLOCK_TOLERANCE != 0;
}

// Updates the peer's firing copy (u->next) with the earlier startsAt and the later endsAt of the
// alert that was posted to this process (u->known). Without endsAt, a small difference in startsAt
// is ignored, because each peer then fills in a missing startsAt with its own arrival time.
static void extend_by_own(struct alert_update *u, const struct alert_merge_state *own_state)
{
    const struct alert *own = u->known;
    struct alert_merge_state *h = &u->merge_state;
    struct alert *next = u->next;
    bool is_same_episode =
        (own->starts_at.t < h->resolved_at) == (next->starts_at.t < h->resolved_at);
    dur_ns difference_min = own->is_timeout ? CLOCK_TOLERANCE : 1;
    if (is_same_episode && sub_saturated(next->starts_at.t, own->starts_at.t) >= difference_min) {
        next->starts_at = own->starts_at;
        h->version = add_saturated(h->version, 1);
    }
    time_ns arrived_at = alert_arrived_at(own, own_state);
    bool is_later = compare_ends((struct state){own, own_state}, (struct state){next, h}) > 0;
    bool keeps_own_end = is_later && !(own->is_timeout && arrived_at < next->updated_at);
    if (is_read_late(own, arrived_at, next)) {
        keeps_own_end = !is_later;
        h->version = add_saturated(h->version, keeps_own_end);
    }
    if (keeps_own_end) {
        next->ends_at = own->ends_at;
        next->is_timeout = own->is_timeout;
        next->is_remembered = false;
        h->clock_shift = own_state->clock_shift;
    }
    arrived_at = MAX(arrived_at, next->updated_at);
    next->updated_at = MAX(next->updated_at, own->updated_at);
    h->waited = next->updated_at - arrived_at;
    next->is_replica = false;
}

static void repost_own(struct alert_update *u, const struct alert_merge_state *own_state)
{
    struct alert_update post = *u;
    post.known = u->next;
    post.next = alert_copy(u->known);
    post.next->ends_at.t = alert_posted_end(u->known, own_state);
    post.next->updated_at = MAX(u->known->updated_at, u->next->updated_at);
    post.waited =
        post.next->updated_at - MAX(alert_arrived_at(u->known, own_state), u->next->updated_at);
    if (alert_update_by_post(&post) == POST_IGNORED) {
        alert_unref(post.next);
    } else {
        alert_unref(u->next);
        u->next = post.next;
    }
    u->merge_state = post.merge_state;
}

static void apply_own_report(struct alert_update *u, const struct alert_merge_state *own_state)
{
    const struct alert *own = u->known;
    const struct alert_merge_state *h = &u->merge_state;
    bool is_firing = alert_update_is_firing(u, u->next);
    if (!own || own->is_replica || own->is_remembered)
        return;
    time_ns arrived_at = alert_arrived_at(own, own_state);
    if (alert_is_resolution(own)) {
        bool is_known = own->is_restored && own->ends_at.t <= h->resolved_at;
        if (is_firing && !is_known && (arrived_at > u->next->updated_at || u->next->is_remembered))
            repost_own(u, own_state); // M3
        return;
    }
    if (own->is_restored || !alert_update_is_firing(u, own))
        return;
    bool is_unresolved = arrived_at > h->resolution_seen_at ||
                         (h->phase == PHASE_FIRING && own->starts_at.t >= h->resolved_at);
    if (!is_unresolved)
        return;
    bool is_replaced = arrived_at < u->next->updated_at && !alert_overlaps(own, u->next) &&
                       !alert_overlaps(u->next, own);
    if (!is_firing)
        repost_own(u, own_state); // M4
    else if (!is_replaced)
        extend_by_own(u, own_state); // M5
}

// ---- merging -----------------------------------------------------------------------------------

static enum replica_effect take_replica(struct alert_update *u,
                                        const struct alert_merge_state *merge_state)
{
    const struct alert_merge_state own = u->merge_state;
    defer(alert_unref_p) struct alert *replica = alert_copy(u->next);
    u->merge_state = *merge_state;
    u->merge_state.remembered_until = own.remembered_until;
    u->merge_state.clock_lag = MAX(merge_state->clock_lag, own.clock_lag);
    u->merge_state.is_relayed = own.is_relayed || merge_state->resolved_at > own.resolved_at;
    apply_own_report(u, &own);
    int order =
        compare((struct state){u->next, &u->merge_state}, (struct state){replica, merge_state});
    return order > 0 ? REPLICA_AMENDED : REPLICA_TAKEN;
}

enum replica_effect alert_update_by_replica(struct alert_update *u,
                                            const struct alert_merge_state *merge_state,
                                            bool may_take)
{
    if (u->known && u->known->is_restored) // M1
        return may_take && replaces_restored(u, merge_state) ? take_replica(u, merge_state)
                                                             : REPLICA_KNOWN;
    bool is_unknown = u->merge_state.version == TIME_UNSET;
    int order = is_unknown ? 1
                           : compare((struct state){u->next, merge_state},
                                     (struct state){u->known, &u->merge_state});
    if (order > 0 && may_take) // M3 to M6
        return take_replica(u, merge_state);
    if (order >= 0) // M2, as are all cases below
        return REPLICA_KNOWN;
    if (u->known)
        return merge_state->version < u->merge_state.version ? REPLICA_OUTDATED : REPLICA_SHORTER;
    if (!alert_update_is_firing(u, u->next))
        return REPLICA_KNOWN;
    alert_update_recall_resolution(u);
    return REPLICA_OUTDATED;
}
