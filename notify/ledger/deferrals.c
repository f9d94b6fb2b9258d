// SPDX-License-Identifier: Apache-2.0
// Remembers the recipients of a mail who have missed a notification, and plans what they get later.
//
// A mail server may accept a mail for Alice, and "defer" Bob because his mailbox is full. Failing
// the notification would keep it from Alice, or send it to her at every retry. So it counts as
// delivered, and the group's record notes since when Bob is behind. Bob is then owed one
// "catch-up", which goes only to him. It lists the alerts that Alice shows as firing, and those
// that have closed since he fell behind.
//
// The record has one "episode" per alert, which says what recipients such as Alice have got. An
// episode is CLOSED once the alert has resolved and Alice needs nothing more, and `at` is the time
// of that. The list of who is behind is a memo: a text that is stored and gossiped with the record.
#include "notify/ledger/deferrals.h"

#include "notify/ledger/ledger_wire.h"

#define MEMO S("tocsin_deferred") // "<id>@<since> " for each recipient, oldest first
// A peer whose clock is behind dates a logged resolution a little earlier than its writer. A
// recipient counts as behind from this much earlier, so that such a peer's catch-up still lists it.
#define CLOCK_MARGIN DUR_SECONDS(1)

struct deferral {
    uint64_t id;   // a hash of the recipient
    time_ns since; // the recipient has missed what happened from this time on
};

static str list_of(const struct ledger_record *r)
{
    return r ? ledger_memo(r, MEMO) : S("");
}

// Returns false at the end of the list, or if the rest is malformed.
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

// Returns whether a recipient who is behind since that time has missed the end of the episode.
static bool has_missed_end(const struct ledger_record *r, const struct ledger_episode *e,
                           time_ns since)
{
    if (e->state != EPISODE_CLOSED || e->at < since)
        return false;

    // A mailbox may stay full for ever, so the usual limits apply. "Resolved" is owed for
    // --data.retention. Without send_resolved, "firing" is owed for --dispatch.give-up-after.
    const struct ledger_options *opt = &r->ledger->opt;
    dur_ns owed_max = r->sends_resolved ? opt->retention : opt->firing_owed_max;
    return sub_saturated(env_now(opt->env), e->at) <= owed_max;
}

bool deferrals_exist(const struct ledger_record *r)
{
    return oldest_since(r) != 0;
}

bool deferrals_need(const struct ledger_record *r, uint64_t hash)
{
    time_ns since = oldest_since(r);
    return since && has_missed_end(r, ledger_episode(r, hash), since);
}

// ---- catch-ups ---------------------------------------------------------------------------------

static enum notify_role role_in_catch_up(const struct plan_input *in, const struct notify_alert *a,
                                         time_ns since)
{
    const struct ledger_episode *e = ledger_episode(in->record, a->hash);
    if (plan_excludes(in, a)) // after an edit, the group keeps the alert for another destination
        return ROLE_OMITTED;

    // Bob is deferred at 10:00, Alice gets "resolved" at 10:05, and Bob's mailbox works at 10:10.
    // He gets that "resolved" too, by the same settings as any other notification.
    bool has_closed = has_missed_end(in->record, e, since) && a->is_resolved;
    bool may_send_resolved = in->integration->send_resolved &&
                             (a->mute == MUTE_NONE || in->integration->send_resolved_when_muted);
    if (has_closed && may_send_resolved)
        return ROLE_RESOLVED;
    if (a->mute != MUTE_NONE)
        return ROLE_MUTED;

    // Without send_resolved, Alice has only got "firing" for the closed alert. Bob gets the same,
    // or he would never hear of the alert.
    if (has_closed)
        return ROLE_FIRING;

    // What Alice has not got yet is left to the next notification for all recipients.
    return episode_is_delivered(e) ? ROLE_FIRING : ROLE_OMITTED;
}

// Plans the catch-up for those who are behind since that time. If `since` is 0, no one is behind.
static struct plan plan_since(const struct plan_input *in, struct notify_alerts *alerts,
                              time_ns since)
{
    time_ns now = env_now(in->record->ledger->opt.env);
    struct plan plan = {
        .made_at = now, .sent_at = now, .follows = in->record->last.version, .missed_since = since};
    for (size_t i = 0; i < alerts->total && since; i++) {
        alerts->items[i].role = role_in_catch_up(in, &alerts->items[i], since);
        plan.counts[alerts->items[i].role]++;
    }
    plan.is_firing = plan_firing_count(&plan) > 0;
    if (plan_resolved_count(&plan) > 0)
        plan.reason = plan.is_firing ? NOTIFY_SOME_RESOLVED : NOTIFY_ALL_RESOLVED;
    else if (plan.is_firing)
        plan.reason = NOTIFY_NEW_ALERTS;
    return plan;
}

// Bob is behind since 10:00 and Carol since 10:05, so they need different catch-ups. The attempts
// alternate between such times, or Bob's full mailbox would keep Carol waiting for ever.
static time_ns choose_since(const struct ledger_record *r, uint64_t attempt)
{
    time_ns times[DEFERRALS_MAX];
    size_t count = 0;
    struct deferral x;
    for (str list = list_of(r); count < DEFERRALS_MAX && read_next(&list, &x);) {
        // The list is sorted, so recipients with the same time are adjacent, and share a catch-up.
        if (count == 0 || times[count - 1] != x.since)
            times[count++] = x.since;
    }
    return count ? times[attempt % count] : 0;
}

struct plan deferrals_plan(const struct plan_input *in, struct notify_alerts *alerts,
                           uint64_t attempt)
{
    struct plan plan = plan_since(in, alerts, choose_since(in->record, attempt));
    if (plan.reason != NOTIFY_NONE)
        return plan;

    // The chosen recipients need nothing at present. Those who are furthest behind may need more.
    return plan_since(in, alerts, oldest_since(in->record));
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
        if (has_missed_end(r, &r->episodes[i], at))
            at = r->episodes[i].at;
    }
    return at;
}

static void put_once(struct buf *out, struct notify_recipients *listed, struct deferral x)
{
    if (listed->count == DEFERRALS_MAX)
        return;
    // A recipient who is deferred again keeps the earlier time.
    if (notify_recipients_has(*listed, x.id))
        return;
    listed->ids[listed->count++] = x.id;
    buf_printf(out, "%llu@%lld ", (unsigned long long)x.id, (long long)x.since);
}

// Returns whether the mail contained all that the recipient has missed.
static bool is_catch_up_for(const struct plan *plan, struct deferral x, time_ns closed_at)
{
    if (plan->missed_since) // a catch-up goes only to the recipients with this time
        return x.since == plan->missed_since;

    // A notification for all lists every firing alert, so it serves as a catch-up. But if Bob is
    // behind since 10:00 and an alert closed at 10:05, the notification at 10:10 lacks that alert.
    return x.since > closed_at;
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
        bool has_caught_up =
            is_catch_up_for(plan, x, closed_at) && !notify_recipients_has(deferred, x.id);
        if (!has_caught_up)
            put_once(&out, &listed, x);
    }

    // The margin must not reach back to a resolution that the recipients have already got.
    time_ns since = CLAMP(closed_at + 1, plan->made_at - CLOCK_MARGIN, plan->made_at);

    // Only a notification for all puts further recipients behind. While this peer's catch-up for
    // Bob is under way, another peer may deliver its own and take Bob off the list. If the server
    // then defers this peer's mail, Bob must not be listed again, or he would get a duplicate.
    if (!plan->missed_since) {
        for (size_t i = 0; i < deferred.count; i++)
            put_once(&out, &listed, (struct deferral){deferred.ids[i], since});
    }
    ledger_memos_set(r, &(struct notify_memo){MEMO, buf_str(&out)}, out.n > 0);
    ledger_changed(r);
}
