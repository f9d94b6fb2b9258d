// SPDX-License-Identifier: Apache-2.0
#include "notify/ledger/plan.h"

#include "base/core/sort.h"
#include "base/text/codec/digest.h"
#include "notify/ledger/deferrals.h"
#include "notify/ledger/ledger_wire.h"

#define FLUSH_TO_REQUEST_MAX DUR_SECONDS(1)
#define TICK_JITTER_MAX      DUR_MS(50)
#define KEY_BYTES            16
// A "resolved" right after "firing" can cancel a page before a phone rings. A flush that follows a
// late "firing" within this time, and within a quarter of group_interval, leaves it to the next.
#define LATE_FIRING_SHOWN_MIN DUR_SECONDS(30)

size_t plan_firing_count(const struct plan *plan)
{
    const uint32_t *n = plan->counts;
    return n[ROLE_NEW_FIRING] + n[ROLE_LATE_FIRING] + n[ROLE_FIRING];
}

size_t plan_resolved_count(const struct plan *plan)
{
    return plan->counts[ROLE_NEW_RESOLVED] + plan->counts[ROLE_RESOLVED] +
           plan->counts[ROLE_RESENT];
}

// repeat_interval normally counts from the last request. If that request directly followed its
// flush, it counts from the flush instead. Otherwise a repeat_interval that is a multiple of
// group_interval would always be one flush late.
bool plan_is_repeat_due(const struct plan_input *in)
{
    const struct ledger_notification *last = &in->record->last;
    dur_ns delay = sub_saturated(last->sent_at, last->flush_phase);
    time_ns since = delay > 0 && delay < FLUSH_TO_REQUEST_MAX ? last->flush_phase : last->sent_at;
    dur_ns jitter = MIN(TICK_JITTER_MAX, in->group->group_interval / 4);
    return sub_saturated(in->tick, since) > in->group->repeat_interval - jitter;
}

// ---- planning ----------------------------------------------------------------------------------

static time_ns open_since(const struct ledger_record *r)
{
    time_ns since = TIME_MAX;
    for (size_t i = 0; i < r->count; i++) {
        if (episode_is_open(&r->episodes[i]))
            since = MIN(since, r->episodes[i].starts_at);
    }
    return since;
}

time_ns plan_backlog_sent_at(const struct ledger_record *r, const struct integration *in)
{
    time_ns at = TIME_MAX;
    for (size_t i = 0; i < r->count; i++) {
        if (r->episodes[i].state == EPISODE_RESOLVING)
            at = MIN(at, r->episodes[i].at);
        else if (episode_is_open(&r->episodes[i]))
            return 0;
    }
    for (size_t i = 0; i < r->count; i++) {
        if (r->episodes[i].state == EPISODE_CLOSED && r->episodes[i].at == at)
            return integration_shape(in).takes_parts ? at : 0;
    }
    return 0;
}

// What decides, besides the roles, whether a notification is due.
struct findings {
    size_t sent_count; // the alerts in EPISODE_SENT that this peer has
    bool may_repeat;
    bool has_muted_firing;    // the destination shows a muted alert, and will get its resolution
    bool has_unlisted_firing; // an unmuted alert of an escalated group, which it may not list yet
    bool has_resolution;      // a new one
    bool has_unmuted_resolution;
    bool has_usual_resolution;   // one that upstream sends too
    bool has_side_resolution;    // one under a former group key, or to a fallback
    time_ns replica_resolved_at; // of the first resolution, if only peers got them; otherwise 0
    time_ns mentioned_at;        // the last resolution in ROLE_RESOLVED that is a change
};

// Returns whether to leave the resolutions to the peer that the sender has posted them to, because
// a peer has notified a firing alert that this one lacks. That peer has until its next flush, and a
// minute for its position.
static bool is_left_to_peer(const struct plan_input *in, const struct findings *found)
{
    size_t sent_count = 0;
    if (sub_saturated(in->tick, found->replica_resolved_at) >=
        add_saturated(in->group->group_interval, DUR_MINUTES(1)))
        return false;
    for (size_t i = 0; i < in->record->count; i++)
        sent_count += in->record->episodes[i].state == EPISODE_SENT;
    return sent_count > found->sent_count &&
           sent_count > found->sent_count + in->group->count_sent_elsewhere(in->group, in->record);
}

// Many receivers close an incident when a notification lists no firing alert. Resolutions that
// upstream does not send therefore wait while the incident is still needed.
static bool do_resolutions_wait(const struct plan_input *in, const struct findings *found)
{
    if (found->has_unlisted_firing || is_left_to_peer(in, found))
        return true;
    if (found->has_usual_resolution)
        return false;
    // A muted alert holds back only the resolutions of other muted ones. Otherwise a long silence
    // would keep the incident open, and later outages would join it without paging anybody.
    if (found->has_muted_firing && !found->has_unmuted_resolution)
        return true;
    return found->has_side_resolution && in->group->fires_elsewhere(in->group, in->record);
}

// The reasons and their order are upstream's (DedupStage.needsUpdate).
static enum notify_reason find_reason(const struct plan_input *in, const struct plan *plan,
                                      const struct findings *found)
{
    const uint32_t *n = plan->counts;
    time_ns sent_at = in->record->last.sent_at;
    if (n[ROLE_NEW_FIRING] + n[ROLE_LATE_FIRING] > 0)
        return in->record->is_firing ? NOTIFY_NEW_ALERTS : NOTIFY_FIRST;
    if (n[ROLE_FIRING] == 0 && (!found->has_resolution || do_resolutions_wait(in, found)))
        return NOTIFY_NONE;
    if (found->has_resolution || found->mentioned_at > sent_at)
        return plan->is_firing ? NOTIFY_SOME_RESOLVED : NOTIFY_ALL_RESOLVED;
    bool is_due = plan->remind_at > sent_at || (found->may_repeat && plan_is_repeat_due(in));
    return is_due ? NOTIFY_REPEAT : NOTIFY_NONE;
}

static void report_given_up(const struct plan_input *in, size_t count)
{
    struct ledger *l = in->record->ledger;
    l->given_up += count;
    log_error(&l->opt.env->log, "Giving up on notifications about alerts that resolved long ago",
              LOG_STR("receiver", in->integration->receiver),
              LOG_STR("integration", in->integration->ops->name),
              LOG_STR("aggrGroup", in->group->group_key), LOG_INT("alerts", count));
}

// Returns the alert as this group should treat it, which may be a copy. Until the group has
// notified an episode, it is silenced if an escalation finds it acknowledged, and muted while it
// waits. A notification that is owed already does not wait again. Muting that began during the hold
// does not withhold an expiry, which upstream has notified by then.
static const struct notify_alert *as_seen_by(const struct plan_input *in,
                                             const struct ledger_episode *e,
                                             const struct notify_alert *a,
                                             struct notify_alert *copy)
{
    bool has_ended_hold = a->has_expired && episode_owes_expiry(e);
    if (!has_ended_hold && (!in->group->is_escalation_or_fallback || episode_is_sent(e, a)))
        return a;
    *copy = *a;
    if (has_ended_hold)
        copy->mute = MUTE_NONE;
    else if (a->is_acknowledged && in->group->is_escalation)
        copy->mute = MUTE_SILENCED;
    else if (a->is_waiting && a->mute == MUTE_NONE && (a->is_withdrawn || !episode_owes_firing(e)))
        copy->mute = MUTE_BY_ROUTE;
    return copy;
}

// Returns whether to rewrite the log entry although no notification is sent. Acknowledged, waiting
// and muted alerts are not repeated, so their entry would expire. A peer that joins later would
// then notify an acknowledged alert as new, and would not notify the resolution of a muted one.
static bool needs_renewed_entry(const struct plan_input *in, const struct plan *plan)
{
    bool is_withheld = plan->acknowledged_count > 0 || plan->counts[ROLE_MUTED] > 0 ||
                       in->group->is_escalation_or_fallback;
    return plan->reason == NOTIFY_NONE && is_withheld && plan_is_repeat_due(in) &&
           sub_saturated(plan->made_at, in->record->logged_at) > in->group->repeat_interval / 2 &&
           ledger_has_open_episode(in->record);
}

// An escalation or a fallback does not list the alerts that resolved during their wait.
static bool is_left_out(const struct plan_input *in, enum notify_role role)
{
    return role == ROLE_RESOLVED ? in->omits_backlog || in->group->is_escalation_or_fallback
                                 : in->omits_backlog && role == ROLE_LATE_FIRING;
}

// Some receivers close an incident if no firing alert is listed. With room for one alert, upstream
// lists the first, so a resolution waits while an earlier alert fires.
static bool waits_for_room(const struct plan_input *in, const struct plan *so_far,
                           const struct notify_alert *a)
{
    if (a->role != ROLE_NEW_RESOLVED || a->is_unlisted || plan_firing_count(so_far) == 0)
        return false;
    const struct integration_shape shape = integration_shape(in->integration);
    return shape.takes_parts && shape.alerts_max == 1;
}

static bool is_repeated(const struct notify_alert *a)
{
    return a->role == ROLE_FIRING && !a->is_resolved && a->evidence != EVIDENCE_UNCONFIRMED &&
           !a->only_for && !a->is_acknowledged && !a->is_waiting;
}

// Keeps episode_owed_since. A time interval leaves it as it is, as it does the retries.
static void date_page(const struct plan_input *in, const struct notify_alert *a,
                      struct ledger_episode *e)
{
    mono_ns now = env_mono(in->record->ledger->opt.env) ?: -1, since = e->owed_since;
    bool is_reminder = is_repeated(a) && a->due_at > in->record->last.sent_at;
    if (a->mute == MUTE_NONE && (episode_owes_firing(e) || is_reminder))
        since = MIN(since ?: now, now);
    else if (a->mute != MUTE_BY_ROUTE &&
             (a->mute != MUTE_NONE || a->evidence != EVIDENCE_UNCONFIRMED))
        since = 0;
    if (episode_date_page(e, since))
        ledger_changed(in->record);
}

// After an answer, a level does not list the alert to a new URL, which may have the same incident.
static bool is_withheld_from_incident(const struct notify_alert *a, const struct ledger_episode *e)
{
    return (a->is_acknowledged || a->is_waiting) && e->state == EPISODE_OPEN &&
           e->origin != ORIGIN_RELISTED && e->starts_at == a->starts_at.t;
}

static void count_alert(const struct plan_input *in, const struct notify_alert *a,
                        const struct ledger_episode *e, struct plan *plan, struct findings *found)
{
    plan->counts[a->role]++;
    found->sent_count += e->state == EPISODE_SENT;
    if (in->group->is_escalation_or_fallback && a->mute == MUTE_NONE)
        found->has_unlisted_firing |=
            (a->awaits_page && !a->is_acknowledged) || is_withheld_from_incident(a, e);
    plan->acknowledged_count += a->is_acknowledged;
    if (is_repeated(a)) {
        found->may_repeat = true;
        bool has_returned = a->was_lacking || (e->was_held && !a->is_held);
        plan->remind_at =
            MAX(plan->remind_at, has_returned ? in->record->last.sent_at + 1 : a->due_at);
    } else if (a->role == ROLE_RESOLVED && !ledger_last_had_resolved(in->record, e)) {
        found->mentioned_at = MAX(found->mentioned_at, a->changed_at);
    } else if (a->role == ROLE_NEW_RESOLVED) {
        bool is_side = a->only_for || in->group->put_fallback_reason;
        found->replica_resolved_at =
            MIN(found->replica_resolved_at, a->is_replica ? a->changed_at : 0);
        found->has_resolution = true;
        found->has_side_resolution |= is_side;
        found->has_unmuted_resolution |= a->mute == MUTE_NONE;
        found->has_usual_resolution |= !is_side && a->mute == MUTE_NONE;
    } else if (a->role == ROLE_MUTED && a->mute != MUTE_NONE && !a->is_resolved &&
               in->integration->send_resolved_when_muted) {
        found->has_muted_firing |= episode_awaits_resolution(e) || episode_may_be_open(e);
    }
}

static struct episode_policy policy_of(const struct plan_input *in)
{
    const struct ledger_options *opt = &in->record->ledger->opt;
    return (struct episode_policy){
        .send_resolved = in->integration->send_resolved,
        .send_resolved_when_muted = in->integration->send_resolved_when_muted,
        .is_escalation_or_fallback = in->group->is_escalation_or_fallback,
        .lists_resent_since =
            integration_shape(in->integration).takes_parts ? open_since(in->record) : TIME_MAX,
        .backlog_sent_at = plan_backlog_sent_at(in->record, in->integration),
        .firing_owed_max = opt->firing_owed_max,
        .resolved_owed_max = opt->retention,
        .sent_at = in->record->last.sent_at ?: TIME_MAX, // a renamed receiver has none
        .late_firing_since = MAX(in->tick, in->group->flush_phase) -
                             MIN(in->group->group_interval / 4, LATE_FIRING_SHOWN_MIN),
    };
}

// A muted route must not cancel or close what its active twin notifies.
static bool is_left_to_same_key_route(const struct notify_group *group,
                                      struct notify_alerts *alerts)
{
    const uint32_t *muted = alerts->muted_by;
    if (muted[SUPPRESSED_ACTIVE_INTERVAL] + muted[SUPPRESSED_MUTE_INTERVAL] == 0 ||
        !group->has_active_same_key_route(group))
        return false;
    for (size_t i = 0; i < alerts->total; i++)
        alerts->items[i].role = ROLE_MUTED;
    return true;
}

struct plan plan_make(const struct plan_input *in, struct notify_alerts *alerts)
{
    struct ledger_record *r = in->record;
    const struct episode_policy policy = policy_of(in);
    struct plan plan = {.made_at = env_now(r->ledger->opt.env), .follows = r->last.version};
    plan.sent_at = plan.made_at;
    if (is_left_to_same_key_route(in->group, alerts))
        return plan;
    struct ledger_edit edit = {.record = r};
    size_t given_up = 0;
    struct findings found = {.replica_resolved_at = TIME_MAX};
    for (size_t i = 0; i < alerts->total; i++) {
        struct notify_alert *a = &alerts->items[i];
        a->role = ROLE_OMITTED;
        if (plan_excludes(in, a))
            continue;
        struct ledger_episode *e = ledger_edit(&edit, a->hash), before = *e;
        UNZEROED struct notify_alert copy;
        const struct notify_alert *seen = as_seen_by(in, e, a, &copy);
        given_up += !episode_observe(e, seen, &policy, plan.made_at);
        a->role = episode_role(e, seen, &policy);
        a->is_unlisted = e->is_unlisted;
        a->was_lacking = e->caveat == CAVEAT_LACKING;
        if (is_left_out(in, a->role) || waits_for_room(in, &plan, a))
            a->role = ROLE_OMITTED;
        count_alert(in, a, e, &plan, &found);
        if (in->group->has_fallback || e->owed_since)
            date_page(in, a, e);
        if (e->state != before.state || episode_awaits_flush(&before)) {
            plan.has_changed = true;
            r->is_log_stale |=
                e->state == EPISODE_CLOSED || e->state == EPISODE_RESOLVED_UNREPORTED;
        }
    }
    ledger_edit_end(&edit);
    r->last.sent_at = MIN(r->last.sent_at, plan.made_at); // the wall clock may have been set back
    r->is_firing = r->is_firing && ledger_has_open_episode(r);
    r->group_interval = in->group->group_interval;
    r->is_escalation = in->group->is_escalation;
    if (plan.has_changed)
        ledger_changed(r);
    if (given_up > 0)
        report_given_up(in, given_up);
    plan.is_firing = plan_firing_count(&plan) > 0;
    plan.remind_at = MAX(plan.remind_at, found.mentioned_at);
    if (r->rejections.is_whole_owed && found.may_repeat)
        plan.remind_at = MAX(plan.remind_at, r->last.sent_at + 1);
    plan.reason = find_reason(in, &plan, &found);
    if (plan.reason == NOTIFY_NONE)
        r->rejections = (struct ledger_rejections){0};
    r->is_log_stale |= needs_renewed_entry(in, &plan);
    return plan;
}

void plan_owe_early(struct ledger_record *r, const struct notify_alerts *alerts)
{
    time_ns now = env_now(r->ledger->opt.env);
    struct ledger_edit edit = {.record = r};
    for (size_t i = 0; i < alerts->count; i++) {
        const struct notify_alert *a = &alerts->items[i];
        if (a->is_resolved || a->only_for)
            continue;
        struct ledger_episode *e = ledger_edit(&edit, a->hash);
        episode_owe_early(e, a, now);
    }
    ledger_edit_end(&edit);
    ledger_changed(r);
}

// Moves the alerts with roles up to `last` to the front of items[from…]; returns where they end.
static size_t move_to_front(struct notify_alerts *alerts, size_t from, enum notify_role last)
{
    for (size_t i = from; i < alerts->total; i++) {
        if (alerts->items[i].role <= last)
            notify_alerts_swap(alerts, i, from++);
    }
    return from;
}

size_t plan_arrange(struct notify_alerts *alerts)
{
    size_t shown = move_to_front(alerts, 0, ROLE_RESENT);
    alerts->count = move_to_front(alerts, shown, ROLE_UNWANTED);
    alerts->muted = alerts->items + alerts->count;
    alerts->muted_count = move_to_front(alerts, alerts->count, ROLE_MUTED) - alerts->count;
    for (size_t i = 0; i < shown; i++) {
        struct notify_alert *a = &alerts->items[i];
        if (a->role == ROLE_LATE_FIRING || a->role == ROLE_FIRING) {
            a->is_resolved = false;
            a->ends_at = (struct zoned_time){TIME_UNSET, 0};
        }
    }
    return shown;
}

void plan_leave_out(struct notify_alerts *alerts, const struct notify_message *sent,
                    enum plan_rest rest)
{
    for (size_t i = 0, next = 0; i < alerts->count && sent->truncated_count > 0; i++) {
        struct notify_alert *a = &alerts->items[i];
        if (next < sent->alert_count && sent->alerts[next].hash == a->hash) {
            next++;
            if (rest == PLAN_DEFER_ALL && a->role == ROLE_NEW_RESOLVED)
                a->role = ROLE_DEFERRED;
        } else if (!a->is_cut) {
            bool must_close = a->role == ROLE_NEW_RESOLVED && !a->is_unlisted;
            if (rest >= PLAN_DEFER ? role_is_change(a->role)
                                   : rest == PLAN_DEFER_RESOLVED && must_close)
                a->role = ROLE_DEFERRED;
            else if (rest >= PLAN_DEFER && a->role == ROLE_RESOLVED)
                a->role = ROLE_OMITTED;
            a->is_cut = true;
        }
    }
}

// ---- the idempotency key -----------------------------------------------------------------------

struct fact { // hashed as raw bytes, so it must have no padding
    uint64_t hash;
    time_ns starts_at;
    uint64_t is_resolved;
};

str plan_idempotency_key(const struct ledger_record *r, const struct notify_alert *alerts,
                         size_t count, struct arena *mem)
{
    struct arena_mark mark = arena_mark(mem);
    struct fact *facts = arena_alloc_raw(mem, (count + 1) * sizeof(*facts));
    size_t n = 0;
    for (size_t i = 0; i < count; i++) {
        const struct notify_alert *a = &alerts[i];
        if (role_is_fact(a->role))
            facts[n++] = (struct fact){a->hash, a->starts_at.t, a->is_resolved};
    }
    sort_by_hash(facts, n, sizeof(*facts));
    uint64_t former = r->last.version == 0 ? ledger_former_digest(r) : 0;
    facts[n++] = (struct fact){notify_log_key_id(&r->key), r->last.version, former};
    uint8_t digest[SHA256_BYTES];
    sha256(str_from(facts, n * sizeof(*facts)), digest);
    arena_rewind(mem, mark);
    struct buf hex = {.mem = mem};
    buf_put_hex(&hex, str_from(digest, KEY_BYTES));
    return buf_str(&hex);
}

// ---- outcomes ----------------------------------------------------------------------------------

typedef void outcome_fn(struct ledger_episode *, const struct notify_alert *, time_ns planned_at);

static void record_outcome(struct ledger_record *r, const struct plan *plan,
                           const struct notify_alerts *alerts, outcome_fn *outcome)
{
    struct ledger_edit edit = {.record = r};
    for (size_t i = 0; i < alerts->total; i++) {
        struct ledger_episode *e = ledger_edit(&edit, alerts->items[i].hash);
        outcome(e, &alerts->items[i], plan->made_at);
        if (e->state != EPISODE_CLOSED ||
            (outcome == episode_delivered && alerts->items[i].role != ROLE_MUTED))
            episode_see(e, MAX(DUR_SECONDS(e->seen_s), plan->sent_at));
    }
    ledger_edit_end(&edit);
    ledger_changed(r);
}

// A firing alert that only a peer knows stays sent for repeat_interval, unless this notification
// has closed the incident.
static void expire_unlisted(const struct plan_input *in, const struct plan *plan, bool is_whole)
{
    time_ns kept_since = plan_firing_count(plan) > 0
                             ? sub_saturated(plan->made_at, in->group->repeat_interval)
                             : TIME_MAX;
    for (size_t i = 0; i < in->record->count; i++)
        episode_check_listed(&in->record->episodes[i], plan->made_at, kept_since, is_whole);
}

static bool is_any_cut(const struct notify_alerts *alerts)
{
    for (size_t i = 0; i < alerts->count; i++) {
        if (alerts->items[i].is_cut)
            return true;
    }
    return false;
}

void plan_delivered(const struct plan_input *in, const struct plan *plan,
                    const struct notify_alerts *alerts, const struct notify_result *result)
{
    struct ledger_record *r = in->record;
    if (result->deferred.count > 0 || deferrals_exist(r))
        deferrals_update(r, plan, result->deferred);
    else
        ledger_memos_set(r, result->memos, result->memo_count);
    record_outcome(r, plan, alerts, episode_delivered);
    expire_unlisted(in, plan, !is_any_cut(alerts));
    r->last.sent_at = MAX(r->last.sent_at, plan->sent_at);
    r->is_firing = plan->is_firing;
    r->last.flush_phase = in->group->flush_phase;
    r->is_last_own = true;
    r->no_response_at = 0;
}

void plan_note_no_response(const struct plan_input *in, const struct plan *plan,
                           const struct notify_alerts *alerts)
{
    record_outcome(in->record, plan, alerts, episode_note_no_response);
}
