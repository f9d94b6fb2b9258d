// SPDX-License-Identifier: Apache-2.0
#include "rules/group/untrusted.h"

#include "base/core/hash.h"
#include "base/text/codec/cursor.h"

// A reader of a range needs two new samples, which remote write and the storage delay.
#define UNRECORDED_INTERVALS 3
#define UNRECORDED_DELAY     DUR_SECONDS(10)
#define DISTANCE_MAX         8              // ends the doubt of rules that read each other's series
#define RECOVERY_MIN         DUR_SECONDS(5) // a shorter one is within the usual delay of samples
#define HANG_FACTOR          4 // load alone may double or triple the time that a query takes

// ---- outages -----------------------------------------------------------------------------------

static mono_ns recovers_until(const struct rules_shared *shared, uint64_t datasource)
{
    const struct recent_value *found =
        shared->recoveries
            ? recent_values_find(shared->recoveries, datasource, env_mono(shared->env))
            : NULL;
    return found ? found->until : 0;
}

static void share_outage(const struct rules_shared *shared, uint64_t datasource, mono_ns until)
{
    if (!shared->recoveries || until <= recovers_until(shared, datasource))
        return;
    recent_values_put(shared->recoveries, (struct recent_value){datasource, .until = until},
                      env_mono(shared->env));
    rules_note_alerts_changed(shared);
}

void untrusted_put_recovery(const struct rule *r, struct buf *out)
{
    struct env *env = r->shared->env;
    uint64_t datasource = xxh64(r->group->datasource);
    mono_ns until = recovers_until(r->shared, datasource);
    if (!until)
        return;
    buf_put_u64le(out, datasource);
    buf_put_u64le(out, (uint64_t)(env_now(env) + until - env_mono(env)));
}

void untrusted_take_recovery(const struct rules_shared *shared, str encoded)
{
    struct cursor c = cursor_from(encoded);
    uint64_t datasource = cursor_u64le(&c);
    dur_ns left = sub_saturated((time_ns)cursor_u64le(&c), env_now(shared->env));
    if (!c.failed && left > 0)
        share_outage(shared, datasource,
                     env_mono(shared->env) + MIN(left, DATASOURCE_RECOVERY_MAX));
}

void untrusted_begin_iteration(struct datasource_failure *failure, const struct rule *first_rule)
{
    const struct rules_shared *shared = first_rule->shared;
    if (first_rule->updates.count == 0 && shared->datasource_healths) {
        failure->health = datasource_health_of(shared->datasource_healths, first_rule->group);
        failure->recovers_until = recovers_until(shared, xxh64(first_rule->group->datasource));
    }
    failure->is_recovering = env_mono(shared->env) < failure->recovers_until;
}

// A rule that always fails, or is always slow, shows no outage.
static bool shows_outage(const struct evaluation *e)
{
    const struct rule *r = any_rule_base(&e->rule);
    const struct rule_update *last = rule_updates_at(&r->updates, 0);
    if (e->has_no_response)
        return e->err.detail != ERR_DETAIL_QUERY && (!last || last->has_response);
    return last && e->duration > MAX(r->group->interval, HANG_FACTOR * last->duration);
}

// A heartbeat or a recorded constant succeeds without the storage.
static bool reads_series(const struct any_rule *rule)
{
    struct rule *r = any_rule_base(rule);
    return rule->alerting ? rule->alerting->reads_series
                          : r->group->type != RULE_PROMETHEUS || *rule_read_metrics(r) != 0;
}

static void follow_datasource(const struct evaluation *e, struct datasource_health *h, mono_ns now)
{
    if (e->duration > any_rule_base(&e->rule)->group->interval)
        datasource_health_fail(h, QUERY_HUNG, now - e->duration);
    else if (e->has_no_response && e->err.detail != ERR_DETAIL_QUERY)
        datasource_health_fail(h, QUERY_FAILED, now - e->duration);
    if (!e->has_no_response && reads_series(&e->rule))
        datasource_health_succeed(h, now);
}

// Returns for how long samples would be missing if the outage ended now, or 0 if that is too short
// to matter. The agents are taken to need as long as both the group and the datasource were out.
static dur_ns recovery_time(const struct evaluation *e, const struct datasource_failure *o,
                            mono_ns now)
{
    struct recovery recovery = datasource_health_recovery(o->health, now);
    dur_ns length = now - o->since;
    // The queried time reaches a gap in the samples only later.
    dur_ns left = add_saturated(recovery.until - now, MAX(sub_saturated(e->started_at, e->ts), 0));
    dur_ns time = MIN(MIN(length, left), DATASOURCE_RECOVERY_MAX);
    // A fast group reads short ranges, so its limit stays well below one missed evaluation.
    dur_ns time_min = MIN(any_rule_base(&e->rule)->group->interval / 4, RECOVERY_MIN);
    return MIN(time, recovery.until - recovery.from) < time_min ? 0 : time;
}

// A datasource that fails at every other evaluation must not keep all responses untrusted.
static void begin_recovery(struct datasource_failure *o, dur_ns interval, dur_ns time, mono_ns now)
{
    dur_ns length = now - o->since;
    // Outages last about a whole number of intervals, so one and a half separates one from two.
    bool is_single = length / 3 < interval / 2;
    if (is_single && now < o->flaps_until)
        return;
    // The next such outage ends two intervals from now, and the one after it four.
    o->flaps_until = now + 3 * MIN(length, interval);
    o->recovers_until = MAX(o->recovers_until, now + time);
    o->is_recovering = true;
}

// A query that hangs and then succeeds both begins an outage and ends it.
static void follow_outage(const struct evaluation *e, struct datasource_failure *o, mono_ns now)
{
    const struct rule *r = any_rule_base(&e->rule);
    follow_datasource(e, o->health, now);
    if (o->state == OUTAGE_NONE) {
        if (!shows_outage(e))
            return;
        o->since = now - e->duration;
    }
    o->state = e->has_no_response ? OUTAGE_ONGOING : OUTAGE_NONE;
    dur_ns time = recovery_time(e, o, now);
    if (time == 0)
        return;
    // An ongoing outage is shared too, since another process may be the one that sees it end.
    share_outage(r->shared, xxh64(r->group->datasource), now + time);
    if (o->state == OUTAGE_NONE)
        begin_recovery(o, r->group->interval, time, now);
}

// Returns whether the response may lack series for a reason that lies with the datasource, and
// should pass within minutes. Its recordings recover after it.
static bool awaits_data(const struct evaluation *e, const struct datasource_failure *failure)
{
    const struct rule *r = any_rule_base(&e->rule);
    if (e->result.freshness == DATA_STALE)
        return r->stale_since == TIME_UNSET ||
               sub_saturated(e->started_at, r->stale_since) < UNTRUSTED_HOLD_MAX;
    return failure->is_recovering || e->result.freshness == DATA_RECOVERING ||
           (r->awaits_data && e->gap.until);
}

void untrusted_assess(struct evaluation *e, struct datasource_failure *failure)
{
    struct rule *r = any_rule_base(&e->rule);
    const struct rules_shared *shared = r->shared;
    if (failure->health)
        follow_outage(e, failure, env_mono(shared->env));
    if (!failure->is_recovering && shared->unrecorded && !e->has_no_response)
        e->gap = unrecorded_find(shared->unrecorded, r, e->datasource, e->ts);
    r->awaits_data = awaits_data(e, failure);
    dur_ns brief_hold = MIN(shared->failure_hold, UNTRUSTED_HOLD_MAX);
    if (e->result.freshness != DATA_FRESH)
        evaluation_hold(e, HOLD_STALE_DATA, shared->failure_hold);
    if (e->result.is_partial)
        evaluation_hold(e, HOLD_PARTIAL_RESPONSE, shared->partial_response_hold);
    if (failure->is_recovering)
        evaluation_hold(e, HOLD_DATASOURCE_FAILURE, brief_hold);
    if (e->gap.until)
        evaluation_hold(e, HOLD_RECORDING_GAP, brief_hold);
}

// ---- series that were not recorded -------------------------------------------------------------

static struct recording_gap gap_from_now(const struct rule *r, int64_t interval_count)
{
    dur_ns intervals = mul_saturated(r->group->interval, interval_count);
    return (struct recording_gap){
        .until = add_saturated(env_mono(r->shared->env) + UNRECORDED_DELAY, intervals)};
}

static void note_gap(const struct any_rule *rule, int64_t interval_count)
{
    struct rule *r = any_rule_base(rule);
    if (r->shared->unrecorded && (rule->recording || rule->alerting->alerts.count > 0))
        unrecorded_put(r->shared->unrecorded, r, gap_from_now(r, interval_count));
}

void untrusted_note_unrecorded(const struct any_rule *rule)
{
    note_gap(rule, UNRECORDED_INTERVALS);
}

// The next sample closes a gap of one.
void untrusted_note_failed_rule(const struct evaluation *e)
{
    bool is_first = any_rule_base(&e->rule)->streaks[RULE_EXECUTION].count == 0;
    note_gap(&e->rule, is_first ? 1 : UNRECORDED_INTERVALS);
}

// The margin of a gap counts once along a chain. Each further rule only adds the interval in which
// it reads the new samples, and the storage's delay if its own series have ended.
void untrusted_pass_on_gap(const struct evaluation *e)
{
    struct rule *r = any_rule_base(&e->rule);
    if (!e->gap.until) {
        untrusted_note_unrecorded(&e->rule);
    } else if (e->gap.distance < DISTANCE_MAX) {
        dur_ns delay = e->result.count == 0 ? UNRECORDED_DELAY : 0;
        mono_ns until = add_saturated(e->gap.until, add_saturated(r->group->interval, delay));
        unrecorded_put(
            r->shared->unrecorded, r,
            (struct recording_gap){MIN(until, gap_from_now(r, UNRECORDED_INTERVALS).until),
                                   e->gap.distance + 1});
    }
}
