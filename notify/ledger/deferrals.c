// SPDX-License-Identifier: Apache-2.0
#include "notify/ledger/deferrals.h"

#include "notify/ledger/ledger_wire.h"

#define MEMO S("tocsin_deferred") // "<id>@<since> " for each recipient, oldest first
// A peer whose clock is behind dates a logged resolution a little earlier than its writer.
#define CLOCK_MARGIN DUR_SECONDS(1)

struct deferral {
    uint64_t id;
    time_ns since;
};

static str list_of(const struct ledger_record *r)
{
    return r ? ledger_memo(r, MEMO) : S("");
}

static bool read_next(str *list, struct deferral *ret)
{
    str id, since;
    return str_cut(*list, '@', &id, list) && str_cut(*list, ' ', &since, list) &&
           str_to_u64(id, &ret->id) && str_to_i64(since, &ret->since) && ret->since > 0;
}

static time_ns oldest_since(const struct ledger_record *r) // 0: no recipient is deferred
{
    str list = list_of(r);
    struct deferral first;
    return read_next(&list, &first) ? first.since : 0;
}

// Returns whether the episode has closed since that time, and is not too old to be notified.
static bool is_missed(const struct ledger_record *r, const struct ledger_episode *e, time_ns since)
{
    const struct ledger_options *opt = &r->ledger->opt;
    return e->state == EPISODE_CLOSED && e->at >= since &&
           sub_saturated(env_now(opt->env), e->at) <=
               (r->sends_resolved ? opt->retention : opt->firing_owed_max);
}

bool deferrals_exist(const struct ledger_record *r)
{
    return oldest_since(r) != 0;
}

bool deferrals_need(const struct ledger_record *r, uint64_t hash)
{
    time_ns since = oldest_since(r);
    return since && is_missed(r, ledger_episode(r, hash), since);
}

// ---- catch-ups ---------------------------------------------------------------------------------

static enum notify_role role_of(const struct plan_input *in, const struct notify_alert *a,
                                time_ns since)
{
    const struct ledger_episode *e = ledger_episode(in->record, a->hash);
    if (plan_excludes(in, a))
        return ROLE_OMITTED;
    bool has_closed = is_missed(in->record, e, since) && a->is_resolved;
    if (has_closed && in->integration->send_resolved &&
        (a->mute == MUTE_NONE || in->integration->send_resolved_when_muted))
        return ROLE_RESOLVED;
    if (a->mute != MUTE_NONE)
        return ROLE_MUTED;
    // Without send_resolved, the last word to the others about a closed alert was "firing".
    bool is_shown = has_closed || episode_is_delivered(e);
    return is_shown ? ROLE_FIRING : ROLE_OMITTED;
}

static struct plan plan_since(const struct plan_input *in, struct notify_alerts *alerts,
                              time_ns since)
{
    time_ns now = env_now(in->record->ledger->opt.env);
    struct plan plan = {
        .made_at = now, .sent_at = now, .follows = in->record->last.version, .missed_since = since};
    for (size_t i = 0; i < alerts->total && since; i++) {
        alerts->items[i].role = role_of(in, &alerts->items[i], since);
        plan.counts[alerts->items[i].role]++;
    }
    plan.is_firing = plan_firing_count(&plan) > 0;
    if (plan_resolved_count(&plan) > 0)
        plan.reason = plan.is_firing ? NOTIFY_SOME_RESOLVED : NOTIFY_ALL_RESOLVED;
    else if (plan.is_firing)
        plan.reason = NOTIFY_NEW_ALERTS;
    return plan;
}

static time_ns since_in_turn(const struct ledger_record *r, uint64_t turn)
{
    time_ns times[DEFERRALS_MAX];
    size_t count = 0;
    struct deferral x;
    for (str list = list_of(r); count < DEFERRALS_MAX && read_next(&list, &x);) {
        if (count == 0 || times[count - 1] != x.since)
            times[count++] = x.since;
    }
    return count ? times[turn % count] : 0;
}

struct plan deferrals_plan(const struct plan_input *in, struct notify_alerts *alerts, uint64_t turn)
{
    struct plan plan = plan_since(in, alerts, since_in_turn(in->record, turn));
    return plan.reason != NOTIFY_NONE ? plan : plan_since(in, alerts, oldest_since(in->record));
}

struct notify_recipients deferrals_recipients(const struct ledger_record *r,
                                              const struct plan *plan, struct arena *mem)
{
    struct notify_recipients set = {arena_array(mem, uint64_t, DEFERRALS_MAX), 0};
    struct deferral x;
    for (str list = list_of(r); set.count < DEFERRALS_MAX && read_next(&list, &x);) {
        if (x.since == plan->missed_since)
            set.ids[set.count++] = x.id;
    }
    return set;
}

// ---- outcomes ----------------------------------------------------------------------------------

// Returns the latest time at which an episode closed that a catch-up could list, or 0.
static time_ns last_closed_at(const struct ledger_record *r)
{
    time_ns at = 0;
    for (size_t i = 0; i < r->count; i++) {
        if (is_missed(r, &r->episodes[i], at))
            at = r->episodes[i].at;
    }
    return at;
}

static void put_once(struct buf *out, struct notify_recipients *listed, struct deferral x)
{
    if (listed->count == DEFERRALS_MAX || notify_recipients_has(*listed, x.id))
        return;
    listed->ids[listed->count++] = x.id;
    buf_printf(out, "%llu@%lld ", (unsigned long long)x.id, (long long)x.since);
}

void deferrals_update(struct ledger_record *r, const struct plan *plan,
                      struct notify_recipients deferred)
{
    defer(buf_done) struct buf out = {0};
    uint64_t ids[DEFERRALS_MAX];
    struct notify_recipients listed = {ids, 0};
    time_ns closed_at = last_closed_at(r);
    struct deferral x;
    for (str list = list_of(r); read_next(&list, &x);) {
        // A notification stands for a catch-up, unless that has more to list.
        bool is_covered = plan->missed_since ? x.since == plan->missed_since : x.since > closed_at;
        if (!is_covered || notify_recipients_has(deferred, x.id))
            put_once(&out, &listed, x);
    }
    time_ns since = CLAMP(closed_at + 1, plan->made_at - CLOCK_MARGIN, plan->made_at);
    for (size_t i = 0; i < deferred.count && !plan->missed_since; i++)
        put_once(&out, &listed, (struct deferral){deferred.ids[i], since});
    ledger_memos_set(r, &(struct notify_memo){MEMO, buf_str(&out)}, out.n > 0);
    ledger_changed(r);
}
