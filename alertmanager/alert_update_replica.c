// SPDX-License-Identifier: Apache-2.0
// What a peer's replica makes of the known state. The numbers are the rows in alert_update.h.
#include "alertmanager/alert_update.h"

#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

struct state {
    const struct alert *alert;
    const struct alert_history *history;
};

// ---- the order of states -----------------------------------------------------------------------

// The sender's endsAt orders its reports. Of one report that peers see through different clocks the
// longer lifetime counts, but not what it gains by being relayed. An endsAt from resolve_timeout is
// by some peer's clock, and orders nothing.
static int compare_ends(struct state a, struct state b)
{
    bool is_resolved = a.history->phase == PHASE_RESOLVED || b.history->phase == PHASE_RESOLVED;
    if (is_resolved || !a.alert || !b.alert) // a tombstone is resolved too
        return COMPARE(a.history->phase, b.history->phase);
    int order = COMPARE(alert_posted_end(a.alert, a.history), alert_posted_end(b.alert, b.history));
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

// Without an alert, a state is a tombstone.
static int compare(struct state a, struct state b)
{
    int order = COMPARE(a.history->version, b.history->version);
    order = order ? order : compare_ends(a, b);
    order = order ? order : COMPARE(a.history->resolved_at, b.history->resolved_at);
    if (order || !a.alert || !b.alert)
        return order;
    order = COMPARE(b.alert->is_remembered, a.alert->is_remembered);
    order = order ? order : COMPARE(a.alert->starts_at.t, b.alert->starts_at.t);
    return order ? order : compare_texts(a.alert, b.alert);
}

// A restored alert has lost its version, and gives way to any replica that is not older.
static bool replaces_restored(const struct alert_update *u, const struct alert_history *history)
{
    time_ns starts_at = // a post without startsAt has its endsAt for it
        MIN(u->known->starts_at.t, u->known->updated_at);
    if (alert_update_is_firing(u, u->next))
        return true;
    if (history->phase == PHASE_RESOLVED)
        return starts_at < history->resolved_at || starts_at < history->version;
    return alert_promised_end(u->known) <= u->next->ends_at.t;
}

// ---- our own sender's report, on top of the winner ---------------------------------------------

// Peers that get a post without startsAt each take its arrival, so a small difference is none.
static void extend_by_own(struct alert_update *u, const struct alert_history *own_history)
{
    const struct alert *own = u->known;
    struct alert_history *h = &u->history;
    struct alert *next = u->next;
    bool is_same_episode =
        (own->starts_at.t < h->resolved_at) == (next->starts_at.t < h->resolved_at);
    if (is_same_episode && sub_saturated(next->starts_at.t, own->starts_at.t) >= CLOCK_TOLERANCE) {
        next->starts_at = own->starts_at;
        h->version = add_saturated(h->version, 1);
    }
    time_ns arrived_at = alert_arrived_at(own, own_history);
    bool is_later = compare_ends((struct state){own, own_history}, (struct state){next, h}) > 0;
    if (is_later && !(own->is_timeout && arrived_at < next->updated_at)) {
        next->ends_at = own->ends_at;
        next->is_timeout = own->is_timeout;
        next->is_remembered = false;
        h->clock_shift = own_history->clock_shift;
    }
    arrived_at = MAX(arrived_at, next->updated_at);
    next->updated_at = MAX(next->updated_at, own->updated_at);
    h->waited = next->updated_at - arrived_at;
    next->is_replica = false;
}

static void repost_own(struct alert_update *u, const struct alert_history *own_history)
{
    struct alert_update post = *u;
    post.known = u->next;
    post.next = alert_copy(u->known);
    post.next->ends_at.t = alert_posted_end(u->known, own_history);
    post.next->updated_at = MAX(u->known->updated_at, u->next->updated_at);
    post.waited =
        post.next->updated_at - MAX(alert_arrived_at(u->known, own_history), u->next->updated_at);
    bool is_ignored = alert_update_by_post(&post) == POST_IGNORED;
    alert_unref(is_ignored ? post.next : u->next);
    u->next = is_ignored ? u->next : post.next;
    u->history = post.history;
}

static void apply_own_report(struct alert_update *u, const struct alert_history *own_history)
{
    const struct alert *own = u->known;
    const struct alert_history *h = &u->history;
    bool is_firing = alert_update_is_firing(u, u->next);
    if (!own || own->is_replica || own->is_remembered)
        return;
    time_ns arrived_at = alert_arrived_at(own, own_history);
    if (alert_is_resolution(own)) {
        bool is_known = own->is_restored && own->ends_at.t <= h->resolved_at;
        if (is_firing && !is_known && (arrived_at > u->next->updated_at || u->next->is_remembered))
            repost_own(u, own_history); // M3
        return;
    }
    if (own->is_restored || !alert_update_is_firing(u, own))
        return;
    bool is_unresolved = arrived_at > h->resolution_seen_at ||
                         (h->phase == PHASE_FIRING && own->starts_at.t >= h->resolved_at);
    bool is_replaced = arrived_at < u->next->updated_at && !alert_overlaps(own, u->next) &&
                       !alert_overlaps(u->next, own);
    if (is_unresolved && !is_firing)
        repost_own(u, own_history); // M4
    else if (is_unresolved && !is_replaced)
        extend_by_own(u, own_history); // M5
}

// ---- merging -----------------------------------------------------------------------------------

static enum replica_effect take_replica(struct alert_update *u, const struct alert_history *history)
{
    const struct alert_history own = u->history;
    defer(alert_unref_p) struct alert *replica = alert_copy(u->next);
    u->history = *history;
    u->history.remembered_until = own.remembered_until;
    u->history.clock_lag = MAX(history->clock_lag, own.clock_lag);
    u->history.is_relayed = own.is_relayed || history->resolved_at > own.resolved_at;
    apply_own_report(u, &own);
    int order = compare((struct state){u->next, &u->history}, (struct state){replica, history});
    return order > 0 ? REPLICA_AMENDED : REPLICA_TAKEN;
}

enum replica_effect alert_update_by_replica(struct alert_update *u,
                                            const struct alert_history *history, bool may_take)
{
    if (u->known && u->known->is_restored) // M1
        return may_take && replaces_restored(u, history) ? take_replica(u, history) : REPLICA_KNOWN;
    bool is_unknown = u->history.version == TIME_UNSET;
    int order = is_unknown ? 1
                           : compare((struct state){u->next, history},
                                     (struct state){u->known, &u->history});
    if (order > 0 && may_take) // M3 to M6
        return take_replica(u, history);
    if (order >= 0) // M2, from here on
        return REPLICA_KNOWN;
    if (u->known)
        return history->version < u->history.version ? REPLICA_OUTDATED : REPLICA_SHORTER;
    if (!alert_update_is_firing(u, u->next))
        return REPLICA_KNOWN;
    alert_update_recall_resolution(u);
    return REPLICA_OUTDATED;
}
