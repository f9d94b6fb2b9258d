// SPDX-License-Identifier: Apache-2.0
// GET /api/v2/pages/why: one group's latest notifications, its next flush, and what each peer has
// decided.
#include "alertmanager/api/pages/forecast.h"
#include "alertmanager/api/pages/pages.h"
#include "base/text/codec/cursor.h"
#include "notify/ledger/plan.h"

#define DECIDED_ROOM_BYTES 16 // enough for the response's end

// Writes this peer's decisions about the group that a peer's request names. A group key may be
// long, so the request has two hashes instead. The first is cheap to compare.
//
//   'd'  fingerprint of the group's labels[8]  pages_subject_id[8]
void pages_put_decisions(struct json_writer *w, struct am *am, str request)
{
    struct cursor c = cursor_from(str_skip(request, 1));
    uint64_t fingerprint = cursor_be(&c, 8), subject = cursor_be(&c, 8);
    json_array_begin(w);
    map_each (const struct decided, d, &am->delivery.decisions.subjects) {
        if (!d->group_labels || d->group_labels->fingerprint != fingerprint ||
            pages_subject_id(d->key.group_key, d->key.receiver) != subject)
            continue;
        struct json_writer before = *w;
        size_t bytes = w->out->n;
        json_put_decided(w, am->cluster, d);
        if (w->out->n + DECIDED_ROOM_BYTES > PEER_RESPONSE_BYTES_MAX) {
            *w = before;
            w->out->n = bytes;
        }
    }
    json_array_end(w);
}

static void put_integration(struct json_writer *w, struct web_request *r,
                            const struct pages_group *g, size_t i)
{
    const struct integration *in = g->route->receiver->integrations[i];
    struct pages_notification last = pages_last_notification(r->am, g->route, g->labels, i);
    json_object_begin(w);
    pages_put_integration(w, in->ops->name, in->idx);
    if (last.entry)
        pages_put_time(w, "notifiedAt", last.sent_at);
    json_object_end(w);
}

// Writes the length of the route's wait, and when the next alert of the group has served it.
static void put_wait(struct json_writer *w, struct am *am, const struct pages_group *g)
{
    struct forecast first = {0};
    time_ns now = env_now(am->env);
    bool may_notify = g->live && !muting_is_on(g->route, am->env, now);
    for (size_t i = 0; may_notify && i < group_alert_count(g->live); i++) {
        const struct alert *a = group_alert_at(g->live, i).alert;
        struct api_alert_status status;
        api_alert_status(am, a, now, &status);
        if (status.silenced_by.count == 0 && !status.inhibited_by)
            forecast_keep_first(&first, forecast_wait(am, g->live, a, status.ack != NULL));
    }
    pages_put_time(w, "wait", g->route->wait);
    forecast_put(w, first);
    if (g->route->primary)
        json_member_str(w, "fallbackOf", g->route->primary->receiver->name);
}

void pages_get_why(struct web_request *r, UNUSED str id)
{
    struct env *env = r->am->env;
    struct pages_group g;
    if (!pages_group_read(r, &g))
        return;
    const struct config_receiver *receiver = g.route->receiver;
    struct json_writer w = pages_response_begin(r);
    json_member_fingerprint(&w, "id", pages_group_id(g.route, g.labels));
    json_member_str(&w, "receiver", receiver->name);
    json_member_labels(&w, "groupLabels", g.labels);
    pages_put_route_matchers(&w, g.labels, g.route);
    pages_put_absent_labels(&w, g.labels, g.route->group_by.items, g.route->group_by.count);
    pages_put_time(&w, "repeatInterval", g.route->repeat_interval);
    pages_put_time(&w, "repeatPeriod",
                   plan_repeat_period(g.route->group_interval, g.route->repeat_interval));
    json_member_flag(&w, "isEscalation", g.route->is_escalation);
    if (route_is_escalation_or_fallback(g.route))
        put_wait(&w, r->am, &g);
    json_member_flag(&w, "mayTest", r->am->opt.web_enable_receiver_tests);
    if (g.live)
        pages_put_time(
            &w, "nextAt",
            add_saturated(env_now(env), MAX(group_next_tick(g.live) - env_mono(env), 0)));
    json_member_array(&w, "integrations");
    for (size_t i = 0; i < receiver->integration_count; i++)
        put_integration(&w, r, &g, i);
    json_array_end(&w);

    struct buf request = {.mem = r->x->mem};
    buf_put_c(&request, PAGES_QUERY_DECISIONS);
    buf_put_be(&request, g.labels->fingerprint, 8);
    buf_put_be(&request, pages_subject_id(g.key, receiver->name), 8);
    labels_unref(g.labels);
    pages_query_peers(r, &w, buf_str(&request));
}
