// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/alertmanager/plan.h"

#define WARM_UP    DUR_SECONDS(30) // the cluster settles
#define EVAL_DELAY DUR_SECONDS(30) // vmalert's default

static const struct {
    const char *name;
    unsigned percent;
} FEATURES[PLAN_FEATURES] = {
    [WITH_ROUTES] = {"routes", 55},
    [WITH_INTEGRATIONS] = {"integrations", 40},
    [WITH_FIRING_ONLY] = {"firing-only", 35},
    [WITH_SILENCES] = {"silences", 35},
    [WITH_INHIBITION] = {"inhibition", 30},
    [WITH_TIME_INTERVALS] = {"time-intervals", 30},
    [WITH_RELOADS] = {"reloads", 20},
    [WITH_EDITS] = {"edits", 25},
    [WITH_LONG_KEYS] = {"long-keys", 20},
    [WITH_FLAPPING] = {"flapping", 45},
    [WITH_EXPIRY] = {"expiry", 35},
    [WITH_DEFAULT_TIMERS] = {"default-timers", 10},
    [WITH_VMALERT] = {"vmalert", 10},
    [WITH_ONE_PEER] = {"one-peer"},
    [WITH_CHANGING_PEERS] = {"changing-peers"},
    [WITH_BALANCER] = {"balancer"},
    [WITH_SINGLE_RESOLUTION] = {"single-resolution"},
    [WITH_QUERY_ERRORS] = {"query-errors"},
    [WITH_PARTIAL_RESPONSES] = {"partial-responses"},
    [WITH_LAG] = {"lag"},
    [WITH_RULE_EDITS] = {"rule-edits"},
    [WITH_VMALERT_RESTARTS] = {"vmalert-restarts"},
    [WITH_SHARDS] = {"shards"},
    [WITH_ACKS] = {"acks"},
    [WITH_REUSED_START] = {"reused-start"},
    [WITH_LONG_OUTAGE] = {"long-outage"},
    [WITH_HISTORY] = {"history"},
    [WITH_COPIES] = {"copies"},
    [WITH_STORM] = {"storm"},
    [WITH_LONG_WAITS] = {"long-waits"},
    [WITH_FALLBACKS] = {"fallbacks"},
    [WITH_OLD_ALERTS] = {"old-alerts"},
    [WITH_MAX_ALERTS] = {"max-alerts"},
    [WITH_RECEIVER_OUTAGE] = {"receiver-outage"},
    [WITH_LONG_ROLLOUT] = {"long-rollout"},
    [WITH_TWIN_ROUTES] = {"twin-routes"},
    [WITH_CHAINS] = {"chains"},
    [WITH_SHARED_URLS] = {"shared-urls"},
    [WITH_FULL_BUDGET] = {"full-budget"},
    [WITH_REMOVED_RECEIVER] = {"removed-receiver"},
    [WITH_NEW_URL] = {"new-url"},
};

static void draw_features(struct plan *p, struct rand *r)
{
    for (size_t i = 0; i < PLAN_SENDER_FEATURES; i++)
        p->features |= (unsigned)draw_chance(r, FEATURES[i].percent) << i;
    if (!plan_has(p, WITH_ROUTES))
        p->features &= ~(1U << WITH_TIME_INTERVALS | 1U << WITH_LONG_KEYS);
    if (p->kind->has_wrong_clock) // each peer mutes by its own clock
        p->features &= ~(1U << WITH_TIME_INTERVALS | 1U << WITH_SILENCES);
    if (plan_seed_is_odd(p->seed))
        plan_draw_sender_features(p, r);
    if (p->kind->needs_all_posts)
        p->features &= ~(1U << WITH_ONE_PEER | 1U << WITH_CHANGING_PEERS | 1U << WITH_BALANCER);
    // Only the scripted sender dates its resolutions back, and no clock decides on an expiry.
    if (p->kind->clock_error_max > 0)
        p->features &= ~(1U << WITH_VMALERT | 1U << WITH_EXPIRY);
    if (plan_has(p, WITH_VMALERT))
        p->features &= ~(1U << WITH_EXPIRY);
}

static void draw_timers(struct plan *p, struct rand *r)
{
    if (plan_has(p, WITH_DEFAULT_TIMERS)) {
        p->peer_timeout = DUR_SECONDS(15);
        p->pace = SETUP_ROUTE_DEFAULT.group_interval;
        p->resend_interval = DUR_MINUTES(1);
    } else {
        p->peer_timeout = draw_seconds(r, DUR_SECONDS(5), DUR_SECONDS(15));
        p->pace = plan_peer_wait(p) + draw_seconds(r, DUR_SECONDS(10), DUR_SECONDS(60));
        p->resend_interval = draw_seconds(r, DUR_SECONDS(25), DUR_SECONDS(60));
    }
    static const dur_ns UNMUTE_DELAYS[] = {DUR_MINUTES(5), DUR_SECONDS(1), DUR_MINUTES(5),
                                           DUR_SECONDS(20), DUR_MINUTES(5)};
    p->unmute_delay_max = UNMUTE_DELAYS[p->seed % ARRAY_LEN(UNMUTE_DELAYS)];
    // Probes are most of the cost of a cluster, so long runs probe less often.
    p->probe_interval = CLAMP(p->pace / 40, DUR_SECONDS(1), DUR_SECONDS(5));
    p->lifetime = p->resend_interval * (draw_chance(r, 70) ? 4 : 12);
    if (plan_has(p, WITH_VMALERT))
        p->lifetime = 4 * p->resend_interval;
    p->backdating = plan_has(p, WITH_VMALERT) ? EVAL_DELAY : 0;
    p->resolved_resend_time =
        p->kind->interrupts_peers || draw_chance(r, 60) ? DUR_MINUTES(15) : 2 * p->resend_interval;
    if (plan_has(p, WITH_SINGLE_RESOLUTION))
        p->resolved_resend_time = DUR_MS(100); // covers the posts to all peers, and no resend
    p->clock_error = p->kind->clock_error_max;
    if (p->kind->has_wrong_clock)
        p->clock_error = draw_duration(r, p->lifetime + DUR_SECONDS(1), 2 * p->lifetime);
    p->response_time_max = p->kind->response_time_max;
    if (p->response_time_max == 0 && draw_chance(r, 40))
        p->response_time_max = DUR_SECONDS(1);
    if (p->peer_count > 1) // a peer does not wait for another one's request past its next flush
        p->response_time_max = MIN(p->response_time_max, p->pace - DUR_SECONDS(5));
    p->busy = (struct period){WARM_UP, WARM_UP + 10 * p->pace};
}

// The length of an episode or of a gap.
static dur_ns draw_length(const struct plan *p, struct rand *r)
{
    dur_ns min = DUR_SECONDS(1) + 2 * p->kind->clock_error_max;
    if (plan_has(p, WITH_VMALERT)) // each replica sees a change before one sees the next
        min += p->resend_interval + p->replicas[1].lag + p->replicas[0].response_time +
               p->replicas[1].response_time;
    if (plan_has(p, WITH_FLAPPING) && draw_chance(r, 50))
        return min + draw_seconds(r, 0, p->pace);
    return min + draw_seconds(r, p->pace, p->pace * (draw_chance(r, 70) ? 3 : 8));
}

static void draw_alert(struct plan *p, struct rand *r, size_t index)
{
    struct plan_alert *a = &p->alerts[index];
    for (size_t label = 0; label < SETUP_LABELS; label++)
        a->labels.values[label] = label == INSTANCE ? index : rand_below(r, SETUP_VALUES);
    mono_ns at = p->busy.from + draw_seconds(r, 0, 6 * p->pace);
    if (index > 0 && draw_chance(r, 30)) // one outage often raises several alerts
        at = p->alerts[index - 1].episodes[0].firing.from + draw_seconds(r, 0, DUR_SECONDS(5));
    size_t count = draw_count(r, 1, PLAN_EPISODES_MAX);
    do {
        struct plan_episode *e = &a->episodes[a->episode_count++];
        e->firing = (struct period){at, at + draw_length(p, r)};
        e->expires = plan_has(p, WITH_EXPIRY) && draw_chance(r, 50);
        if (plan_has(p, WITH_DEFAULT_TIMERS) && p->peer_count == 1 && draw_chance(r, 2))
            e->firing.until += SETUP_ROUTE_DEFAULT.repeat_interval;
        at = e->firing.until + draw_length(p, r);
    } while (a->episode_count < count && at < p->busy.until);
}

static void draw_silence(const struct plan *p, struct rand *r, struct plan_silence *s)
{
    const struct plan_alert *a = &p->alerts[rand_below(r, p->alert_count)];
    enum setup_label label = rand_below(r, SETUP_LABELS);
    s->matcher = (struct setup_matcher){label, IS_EQUAL, a->labels.values[label]};
    s->active.from = draw_seconds(r, p->busy.from, p->busy.until);
    s->active.until = s->active.from + draw_length(p, r);
    bool is_disturbed = p->kind->interrupts_peers || p->kind->disturbs_silences;
    s->handling = is_disturbed ? SCHEDULED_AHEAD : draw_count(r, SCHEDULED_AHEAD, DELETED_LIVE);
}

void plan_draw(struct plan *p, uint64_t seed, const struct world_kind *kind, struct rand *r)
{
    static const size_t CLUSTER_SIZES[] = {2, 2, 2, 2, 3, 3, 3, 3, 4, PLAN_PEERS_MAX};
    *p = (struct plan){.seed = seed, .kind = kind, .features = kind->features, .peer_count = 1};
    bool is_odd = plan_seed_is_odd(seed);
    if (draw_chance(r, kind->cluster_percent) || (is_odd && draw_chance(r, 70)))
        p->peer_count = CLUSTER_SIZES[rand_below(r, ARRAY_LEN(CLUSTER_SIZES))];
    p->has_peer_names = draw_chance(r, 50);
    p->has_peer_dns = draw_chance(r, 50);
    draw_features(p, r);
    draw_timers(p, r);
    plan_draw_lag(p, r);
    plan_draw_versions(p, r);
    p->alert_count = p->original_count = draw_count(r, 1, PLAN_ORIGINALS_MAX);
    for (size_t i = 0; i < p->alert_count; i++)
        draw_alert(p, r, i);
    p->silence_count = plan_has(p, WITH_SILENCES) ? draw_count(r, 1, PLAN_SILENCES_MAX) : 0;
    for (size_t i = 0; i < p->silence_count; i++)
        draw_silence(p, r, &p->silences[i]);
    plan_draw_blindness(p, r);
    plan_draw_vmalert_changes(p);
}

bool plan_has_named(const struct plan *p, const char *feature)
{
    for (size_t i = 0; i < PLAN_FEATURES; i++) {
        if (strcmp(FEATURES[i].name, feature) == 0)
            return plan_has(p, i);
    }
    return false;
}

void plan_put_summary(struct buf *out, const struct plan *p)
{
    const char *separator = "";
    buf_printf(out, "seed %llu %s peers=%zu [", (unsigned long long)p->seed, p->kind->name,
               p->peer_count);
    for (size_t i = 0; i < PLAN_FEATURES; i++) {
        if (!plan_has(p, i))
            continue;
        buf_printf(out, "%s%s", separator, FEATURES[i].name);
        separator = ",";
    }
    buf_put_c(out, ']');
}

dur_ns plan_peer_wait(const struct plan *p)
{
    return (dur_ns)(p->peer_count - 1) * p->peer_timeout;
}

dur_ns plan_hold(const struct plan *p)
{
    return MIN(4 * p->lifetime, DUR_HOURS(1));
}

dur_ns plan_flush_wait_max(const struct plan *p)
{
    const struct setup *s = &p->versions[0].setup;
    dur_ns longest = 0;
    for (size_t i = 0; i < s->route_count; i++) {
        longest = MAX(longest, s->routes[i].group_wait);
        longest = MAX(longest, s->routes[i].group_interval);
    }
    return longest;
}

size_t plan_episodes_started(const struct plan_alert *a, mono_ns at)
{
    size_t count = 0;
    while (count < a->episode_count && a->episodes[count].firing.from <= at)
        count++;
    return count;
}
