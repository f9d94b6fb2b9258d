// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/api/alert_answer.h"

#include "alertmanager/api/pages/forecast.h"
#include "alertmanager/config/overlay_silence.h"

#define UNDER_WAY_DETAIL "A notification is due, and not accepted yet"

struct facts { // about an alert on a route
    struct am *am;
    struct arena *mem;
    time_ns now;
    const struct alert *alert;
    struct api_alert_status status;
    const struct group *live; // may be NULL
    time_ns due_at;           // of an escalation or a fallback; 0: no wait runs

    // The remaining members are about one integration.
    bool is_owed;          // it lacks the alert's current state
    bool is_under_way;     // a flush has seen that
    bool may_be_mentioned; // no flush has seen the alert, and its group has an open incident
    const struct peer_failure *failure;
};

static void say(struct alert_answer *answer, enum answer_state state, const char *predicate,
                str detail)
{
    answer->state = state;
    answer->predicate = predicate;
    answer->detail = detail;
}

static void say_failing(struct alert_answer *answer, const struct peer_failure *failure)
{
    say(answer, ANSWER_FAILING, "has been failing", failure->error);
    answer->since = failure->since;
}

// Returns false if the alert is not suppressed. Of several silences, it names the last to end.
static bool explain_suppression(const struct facts *f, struct alert_answer *answer)
{
    const struct route *route = answer->route;
    struct buf text = {.mem = f->mem};
    for (size_t i = 0; i < f->status.silenced_by.count; i++) {
        const struct silence *s = silences_find(f->am->silences, f->status.silenced_by.items[i]);
        if (s->ends_at <= answer->until)
            continue;
        answer->until = s->ends_at;
        answer->silence_id = s->id;
        text.n = 0;
        if (s->entry)
            buf_printf(&text, "Silenced by %.*s in %.*s%s: %.*s", STR(s->entry->name),
                       STR(s->entry->file),
                       s->entry->recurs                       ? " (recurs)"
                       : s->ends_at == OVERLAY_SILENCE_NO_END ? " (no end)"
                                                              : "",
                       STR(s->comment));
        else
            buf_printf(&text, "Silenced by %.*s: %.*s", STR(s->created_by), STR(s->comment));
    }
    answer->inhibitor = f->status.inhibited_by;
    answer->is_muted = muting_is_on(route, f->am->env, f->now);
    if (answer->is_muted)
        answer->until = MAX(answer->until, f->now);
    if (answer->until == OVERLAY_SILENCE_NO_END || answer->inhibitor)
        answer->until = 0;
    if (answer->inhibitor) {
        buf_put(&text, text.n ? S("; inhibited by ") : S("Inhibited by "));
        buf_put_labels(&text, answer->inhibitor->labels);
    }
    if (answer->is_muted) {
        str name = muting_intervals(route, f->am->env, f->now, f->mem).items[0];
        buf_printf(&text, "%s %s %.*s", text.n ? "; muted" : "Muted",
                   muting_is_inactive(route, f->am->env, f->now) ? "outside" : "during", STR(name));
    }
    if (text.n && f->is_owed && alert_is_resolved(f->alert, f->now))
        buf_put(&text, S(". The alert has resolved, and a notification may follow afterwards"));
    if (text.n)
        say(answer, ANSWER_SUPPRESSED, "is not notified", buf_str(&text));
    return text.n > 0;
}

// Returns false if the escalation or fallback is due.
static bool explain_wait(const struct facts *f, struct alert_answer *answer)
{
    const struct route *primary = answer->route->primary;
    const struct ack *ack = primary ? NULL : f->status.ack;
    time_ns due_at = f->due_at;
    if (!ack && due_at && due_at <= f->now)
        return false;
    const struct forecast due = forecast_wait(f->am, f->live, f->alert, ack != NULL);
    answer->until = ack ? ack->ends_at : due.at;
    if (ack)
        say(answer, ANSWER_UNNEEDED, "is not needed",
            arena_printf(f->mem, "Acknowledged by %.*s",
                         STR(ack->author.name.n ? ack->author.name : ack->author.user)));
    else if (due.may_be_later)
        say(answer, ANSWER_SCHEDULED, "is waiting",
            S("A silence or a time interval may delay the notification further"));
    else if (!primary)
        say(answer, ANSWER_SCHEDULED, "is waiting",
            S("It is notified unless the alert is acknowledged"));
    else
        say(answer, due_at ? ANSWER_SCHEDULED : ANSWER_UNNEEDED,
            due_at ? "is waiting" : "is on standby",
            arena_printf(f->mem, "It is notified only if %.*s does not accept the alert",
                         STR(primary->receiver->name)));
    return true;
}

static void explain(const struct facts *f, struct alert_answer *answer)
{
    bool is_resolved = alert_is_resolved(f->alert, f->now);
    bool is_paged_again = f->due_at > f->now && !f->status.ack;
    // A fallback also gets an alert that resolves before its first receiver has accepted it.
    bool may_wait = is_resolved ? answer->route->primary && f->due_at > f->now
                                : route_is_escalation_or_fallback(answer->route) &&
                                      (f->is_owed || is_paged_again);
    bool ignores_muting = is_resolved && answer->integration->send_resolved_when_muted;
    if (is_resolved && !f->is_owed && !may_wait) {
        if (f->may_be_mentioned && answer->integration->send_resolved)
            say(answer, ANSWER_UNNEEDED, "is owed no page",
                S("The alert has resolved, which its group's next flush may still send"));
        else
            say(answer, ANSWER_UNNEEDED, "has nothing pending",
                S("The alert has resolved; the history shows whether it was notified"));
        return;
    }
    if ((!ignores_muting && explain_suppression(f, answer)) ||
        (may_wait && explain_wait(f, answer)))
        return;
    size_t queued = pipeline_limited_count(f->am->runtime->pipeline, answer->integration);
    if (f->is_under_way && queued > 0) {
        say(answer, f->failure ? ANSWER_FAILING : ANSWER_WAITING,
            "has been waiting for a rate limit",
            arena_printf(f->mem, "Notifications in the queue: %zu", queued));
        answer->since = f->failure ? f->failure->since : 0;
    } else if (f->failure) {
        say_failing(answer, f->failure);
    } else if (!f->is_owed) {
        say(answer, ANSWER_SENT, f->am->shadow ? "would have been notified" : "was notified",
            answer->detail);
    } else if (f->is_under_way) {
        say(answer, ANSWER_WAITING, "is waiting", S(UNDER_WAY_DETAIL));
    } else {
        dur_ns left = f->live ? group_next_tick(f->live) - env_mono(f->am->env) : 0;
        say(answer, ANSWER_WAITING, "is waiting",
            is_resolved ? S("The alert has resolved, which its group's next flush sends")
                        : S("The alert is sent with its group's next flush"));
        answer->until = left > 0 ? add_saturated(f->now, left) : 0;
    }
}

// Reads what the receiver's i-th integration has got. The log stands in for the ledger until a
// flush of this peer has seen the alert.
static void read_delivery(struct facts *f, size_t i, struct pages_notification last,
                          struct alert_answer *answer)
{
    uint64_t hash = labels_xxh64(f->alert->labels);
    const struct ledger_record *r = f->live ? group_record(f->live, i) : NULL;
    struct ledger_episode e = *ledger_episode(r, hash);
    if (e.state == EPISODE_NONE && f->live && last.entry &&
        nflog_entry_has_firing(last.entry, &hash, 1))
        e = (struct ledger_episode){.state = EPISODE_SENT, .starts_at = TIME_UNSET};
    bool is_sent = outage_is_sent(f->am->acks, f->alert, &e);
    f->is_owed = !is_sent;
    if (alert_is_resolved(f->alert, f->now))
        f->is_owed =
            answer->integration->send_resolved ? episode_is_open(&e) : episode_owes_firing(&e);
    f->is_under_way =
        e.state == EPISODE_RESOLVING || (episode_owes_firing(&e) && !episode_awaits_flush(&e));
    f->may_be_mentioned = e.state == EPISODE_NONE && r && r->is_firing;
    answer->notified_at = is_sent ? last.sent_at : 0;
    if (is_sent && e.is_unlisted)
        answer->detail = S("The notification was shortened, and only counted this alert");
}

void alert_answers_add(struct alert_answers *all, struct am *am, const struct alert *a,
                       const struct route *route, const struct peer_failures *failures,
                       struct arena *mem)
{
    defer(labels_unref_p) struct labels *group = route_group_labels(route, &am->labels, a->labels);
    struct facts f = {.am = am,
                      .mem = mem,
                      .now = env_now(am->env),
                      .alert = a,
                      .live = dispatcher_find(am->runtime->dispatcher, route, group)};
    struct buf key = {.mem = mem};
    buf_put_group_key(&key, route, group);
    if (f.live && route_is_escalation_or_fallback(route))
        f.due_at = group_due_at(f.live, a->labels);
    api_alert_status(am, a, f.now, &f.status);
    if (route->receiver->integration_count == 0)
        vec_push_in(all, mem,
                    (struct alert_answer){.route = route,
                                          .state = ANSWER_UNNEEDED,
                                          .predicate = "has no integrations"});
    for (size_t i = 0; i < route->receiver->integration_count; i++) {
        struct alert_answer answer = {.route = route,
                                      .integration = route->receiver->integrations[i]};
        struct pages_notification last = pages_last_notification(am, route, group, i);
        read_delivery(&f, i, last, &answer);
        f.failure = peer_failures_find(failures, buf_str(&key), answer.integration);
        if (!f.failure || f.failure->at <= last.sent_at)
            f.failure =
                f.is_under_way ? peer_failures_find(failures, S(""), answer.integration) : NULL;
        explain(&f, &answer);
        vec_push_in(all, mem, answer);
    }
}

void alert_answers_add_rerouted(struct alert_answers *all, struct am *am, const struct alert *a,
                                const struct group *g, const struct peer_failures *failures,
                                struct arena *mem)
{
    const struct integration *in = group_notify(g)->integrations[0];
    for (size_t i = 0; i < all->count; i++) {
        if (all->items[i].integration == in && all->items[i].state <= ANSWER_WAITING)
            return;
    }
    struct api_alert_status status;
    api_alert_status(am, a, env_now(am->env), &status);
    if (status.silenced_by.count > 0 || status.inhibited_by)
        return;

    struct alert_answer answer = {.route = group_route(g), .integration = in, .is_rerouted = true};
    const struct peer_failure *failure =
        peer_failures_find(failures, group_notify(g)->group_key, in);
    if (failure)
        say_failing(&answer, failure);
    else
        say(&answer, ANSWER_WAITING, "is waiting", S(UNDER_WAY_DETAIL));
    vec_push_in(all, mem, answer);
}
