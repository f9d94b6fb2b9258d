// SPDX-License-Identifier: Apache-2.0
// GET /api/v2/decisions: what was decided about groups, and why.
//
// The filter describes an alert, and selects the groups that such an alert can be in. A matcher on
// a label that is not among a group's labels is therefore ignored.
#include "alertmanager/api/api.h"
#include "alertmanager/api/pages/pages.h"

// ---- explanations for users ---------------------------------------------------------------------

static void put_count(struct buf *text, const char *before, uint32_t count, const char *what)
{
    if (count)
        buf_printf(text, "%s%u %s", before, count, what);
}

static void put_alerts(struct buf *text, const struct decision *d)
{
    put_count(text, "", d->firing, "firing");
    put_count(text, d->firing ? ", " : "", d->resolved, "resolved");
}

static const char *const MUTERS[NOTIFY_SUPPRESSION_COUNT] = {
    [SUPPRESSED_INHIBITION] = "inhibition",
    [SUPPRESSED_ACTIVE_INTERVAL] = "active interval",
    [SUPPRESSED_MUTE_INTERVAL] = "mute interval",
    [SUPPRESSED_SILENCE] = "silence",
};

static void put_muted(struct buf *text, const struct decision *d)
{
    const char *before = "Muted: ";
    for (size_t i = 0; i < NOTIFY_SUPPRESSION_COUNT; i++) {
        if (!d->muted[i])
            continue;
        buf_printf(text, "%s%u by %s", before, d->muted[i], MUTERS[i]);
        before = ", ";
    }
}

static void put_notified(struct buf *text, const struct decision *d)
{
    str reason = notify_reason_str(d->reason);
    buf_printf(text, "Notified (%.*s): ", STR(reason));
    put_alerts(text, d);
    if (d->listed < d->firing + d->resolved)
        buf_printf(text, "; the request listed only %u of them", d->listed);
    if (d->attempts > 1)
        buf_printf(text, "; it took %u attempts in this flush", d->attempts);
}

static void put_nothing_new(struct buf *text, const struct decision *d)
{
    buf_put(text, S("Nothing new"));
    if (d->notified_at == TIME_UNSET)
        return;
    buf_put(text, S(" since the notification at "));
    buf_put_time(text, d->notified_at, 0, 0);
}

static void put_meaning(struct buf *text, const struct decision *d)
{
    switch (d->kind) {
    case DECISION_NOTIFIED:
        put_notified(text, d);
        break;
    case DECISION_NOTIFIED_BY_PEER:
        buf_put(text, S("Notified by another peer: "));
        put_alerts(text, d);
        buf_put(text, d->firing ? S("") : S("all resolved"));
        break;
    case DECISION_NOTHING_NEW:
        put_nothing_new(text, d);
        put_count(text, "; ", d->acknowledged, "acknowledged");
        break;
    case DECISION_END_UNWANTED:
        buf_put(text, S("Not notified: only resolved alerts, and send_resolved is off"));
        break;
    case DECISION_MUTED:
        put_muted(text, d);
        buf_put_c(text, '.');
        return;
    case DECISION_FAILED:
        buf_put(text, S("The notification failed and will be retried"));
        break;
    case DECISION_WAITS_FOR_CLUSTER:
        buf_put(text, S("Waiting for the cluster to settle"));
        break;
    case DECISION_WAITS_FOR_TURN:
        buf_put(text, S("Waiting for the peer timeout: "));
        put_count(text, "", d->turn, d->turn == 1 ? "peer goes first" : "peers go first");
        break;
    case DECISION_WAITS_FOR_MEMBER:
        buf_put(text, S("Waiting for another peer, which is sending the notification"));
        break;
    case DECISION_WAITS_FOR_RESPONSE:
        buf_put(text, S("Waiting for the response to an earlier notification"));
        break;
    case DECISION_WAITS_FOR_LIMIT:
        buf_put(text, S("Waiting in the queue of a destination that has a rate limit"));
        break;
    case DECISION_WAITS_TO_ESCALATE:
    case DECISION_WAITS_TO_FALL_BACK:
        buf_printf(text, "Waiting to %s: %u %s, the first until ",
                   d->kind == DECISION_WAITS_TO_ESCALATE ? "escalate" : "fall back", d->firing,
                   d->kind == DECISION_WAITS_TO_ESCALATE ? "unacknowledged" : "not accepted");
        buf_put_time(text, time_truncate(d->due_at, DUR_SECONDS(1)), 0, 0);
        break;
    case DECISION_KIND_COUNT:
        break;
    }
    buf_put(text, S(". "));
    size_t end = text->n;
    put_muted(text, d);
    if (text->n == end)
        text->n--;
    else
        buf_put_c(text, '.');
}

// ---- as JSON -----------------------------------------------------------------------------------

static void put_number(struct json_writer *w, const char *key, uint32_t value)
{
    if (value)
        json_member_u64(w, key, value);
}

static void put_decision(struct json_writer *w, struct cluster *cluster, const struct decision *d)
{
    defer(buf_done) struct buf meaning = {0};
    put_meaning(&meaning, d);
    json_object_begin(w);
    json_member_time(w, "at", d->at, 0);
    json_member_time(w, "since", d->since, 0);
    json_member_u64(w, "times", d->times);
    json_member_str(w, "decision", decision_kind_str(d->kind));
    if (d->reason != NOTIFY_NONE)
        json_member_str(w, "reason", notify_reason_str(d->reason));
    json_member_str(w, "meaning", buf_str(&meaning));
    if (cluster && d->kind != DECISION_NOTIFIED_BY_PEER)
        json_member_str(w, "member", cluster_self_name(cluster));
    put_number(w, "firing", d->firing);
    put_number(w, "resolved", d->resolved);
    put_number(w, "acknowledged", d->acknowledged);
    put_number(w, "attempts", d->attempts);
    json_member_nonempty(w, "error", str_c(d->error));
    json_object_end(w);
}

void json_put_decided(struct json_writer *w, struct cluster *cluster, const struct decided *d)
{
    json_object_begin(w);
    json_member_str(w, "groupKey", d->key.group_key);
    json_member_labels(w, "labels", d->group_labels);
    json_member_str(w, "receiver", d->key.receiver);
    pages_put_integration(w, d->key.integration, d->key.idx);
    json_member_array(w, "decisions");
    for (uint32_t i = 0; i < d->count; i++)
        put_decision(w, cluster, &d->items[i]);
    json_array_end(w);
    json_object_end(w);
}

// ---- filtering ----------------------------------------------------------------------------------

static bool can_hold(const struct labels *group, const struct matchers *alert)
{
    for (size_t i = 0; i < alert->count; i++) {
        bool has;
        str value = labels_value(group, alert->items[i].name, &has);
        if (has && !matcher_matches_filter(&alert->items[i], value, true))
            return false;
    }
    return true;
}

static bool fits(const struct api_map_list *l, const struct decided *d)
{
    const struct api_query *q = &l->query;
    return (!q->receiver || regex_matches(q->receiver, d->key.receiver)) &&
           can_hold(d->group_labels, &q->filter);
}

static bool put_subjects(void *owner, struct json_writer *w, size_t full)
{
    struct api_map_list *l = owner;
    struct slice slice = slice_begin(l->am->env, API_LIST_SLICE);
    while (w->out->n < full && slice_has_time(&slice)) {
        const struct decided *d = map_walk_next(&l->am->delivery.decisions.subjects, &l->walk);
        if (!d)
            return false;
        if (fits(l, d))
            json_put_decided(w, l->am->cluster, d);
    }
    return true;
}

void api_get_decisions(struct web_request *r, UNUSED str id)
{
    api_reply_map_list(r, put_subjects);
}
