// SPDX-License-Identifier: Apache-2.0
// GET /api/v2/pages/alerts: writes an alerts view as JSON. This file also has the queue of views.
#include "alertmanager/api/pages/alerts_view.h"
#include "base/core/containers/vec.h"
#include "base/core/errors/invariant.h"
#include "base/core/memory/alloc.h"

struct view_request {
    struct list node; // in pages->views
    struct pages *pages;
    struct web_request *r;
    void (*on_done)(struct web_request *, struct alerts_view *);
    struct timer timer;
    struct alerts_view view;
};

// ---- the response ------------------------------------------------------------------------------

// Writes the pairs of `l` that all alerts of a card share or, without wants_shared, the other
// pairs.
static void put_pairs(struct json_writer *w, const char *key, const struct labels *l,
                      const struct labels *first, uint64_t shared, bool wants_shared)
{
    json_member_object(w, key);
    for (size_t i = 0, k = 0; i < l->count; i++) {
        str name = labels_name_at(l, i);
        while (k < first->count && str_cmp(labels_name_at(first, k), name) < 0)
            k++;
        bool is_shared = k < first->count && k < CARD_SHARED_MAX && (shared >> k & 1) &&
                         str_eq(labels_name_at(first, k), name);
        if (is_shared != wants_shared)
            continue;
        json_put_pair(w, name, labels_value_at(l, i));
    }
    json_object_end(w);
}

static void put_texts(struct json_writer *w, const struct card *c, const struct alert *a,
                      bool wants_shared)
{
    put_pairs(w, "labels", a->labels, c->first->labels, c->shared_labels, wants_shared);
    put_pairs(w, "annotations", a->annotations, c->first->annotations, c->shared_annotations,
              wants_shared);
}

static void put_ack(struct json_writer *w, const struct ack *ack, size_t count)
{
    json_object_begin(w);
    json_put_ack_members(w, ack);
    json_member_u64(w, "count", count);
    json_object_end(w);
}

static void put_acks(struct json_writer *w, struct am *am, const struct card *c)
{
    json_member_array(w, "acks");
    for (size_t i = 0; i < c->ack_count; i++) {
        const struct ack *ack = acks_covering(am->acks, c->acks[i].alert, env_now(am->env));
        if (ack)
            put_ack(w, ack, c->acks[i].count);
    }
    json_array_end(w);
}

static void put_hold(struct json_writer *w, struct am *am, const struct alert *a)
{
    struct shown_hold hold = alerts_shown_hold(am->alerts, a, env_now(am->env));
    if (!hold.since)
        return;
    json_member_object(w, "hold");
    pages_put_time(w, "since", hold.since);
    json_member_str(w, "reason", hold_reason_str(hold.reason));
    json_object_end(w);
}

static void put_row(struct json_writer *w, struct am *am, const struct card *c,
                    const struct card_row *row, const struct place *place)
{
    json_object_begin(w);
    json_member_fingerprint(w, "id", row->alert->labels->fingerprint);
    json_member_str(w, "severity", severity_str(row->severity));
    pages_put_time(w, "since", alert_firing_since(row->alert));
    pages_put_time(w, "startsAt", row->alert->starts_at.t);
    json_member_str(w, "source", symbol_str(row->alert->generator_url));
    put_texts(w, c, row->alert, false);
    json_member_place(w, place);
    pages_put_suppressions(w, am, row->alert->labels, row->route);
    put_hold(w, am, row->alert);
    json_member_flag(w, "isHeartbeat", api_alert_is_heartbeat(row->alert));
    const struct ack *ack = acks_covering(am->acks, row->alert, env_now(am->env));
    if (ack) {
        json_put_key(w, S("ack"));
        put_ack(w, ack, 1);
    }
    json_object_end(w);
}

static void put_deliveries(struct json_writer *w, const struct card_route *r)
{
    const struct config_receiver *receiver = r->route->receiver;
    json_member_array(w, "deliveries");
    for (size_t i = 0; i < receiver->integration_count; i++) {
        const struct integration *in = receiver->integrations[i];
        const struct card_delivery *d = &r->deliveries[i];
        json_object_begin(w);
        pages_put_integration(w, in->ops->name, in->idx);
        pages_put_time(w, "notifiedAt", d->notified_at);
        json_member_u64(w, "notified", d->notified);
        if (d->unlisted > 0)
            json_member_u64(w, "unlisted", d->unlisted);
        json_member_u64(w, "withheld", d->withheld);
        json_member_u64(w, "pending", d->pending);
        json_object_end(w);
    }
    json_array_end(w);
}

// Writes what the browser needs to match a group with the failures that the peers report.
static void put_group(struct json_writer *w, struct am *am, const struct route *route,
                      const struct labels *labels)
{
    defer(buf_done) struct buf key = {0};
    buf_put_group_key(&key, route, labels);
    json_object_begin(w);
    json_member_fingerprint(w, "subject", pages_subject_id(buf_str(&key), route->receiver->name));
    json_member_array(w, "notifiedAt");
    for (size_t i = 0; i < route->receiver->integration_count; i++)
        json_put_i64(w, pages_last_notification(am, route, labels, i).sent_at / DUR_MS(1));
    json_array_end(w);
    json_object_end(w);
}

static void put_route(struct json_writer *w, struct am *am, const struct card_route *r)
{
    struct group *live = dispatcher_find(am->runtime->dispatcher, r->route, r->groups[0]);
    const struct labels *route_labels =
        live && r->group_count == 1 ? group_route_labels(live) : NULL;
    json_object_begin(w);
    json_member_str(w, "id", r->route->id);
    json_member_str(w, "receiver", r->route->receiver->name);
    json_member_flag(w, "isEscalation", r->route->is_escalation);
    json_member_flag(w, "isFallback", r->route->primary != NULL);
    forecast_put(w, r->due);
    json_member_u64(w, "count", r->count);
    json_member_u64(w, "suppressed", r->suppressed);
    json_member_labels(w, "groupLabels", r->groups[0]);
    json_member_array(w, "groups");
    for (size_t i = 0; i < r->group_count; i++)
        put_group(w, am, r->route, r->groups[i]);
    json_array_end(w);
    json_member_flag(w, "lacksGroups", r->lacks_groups);
    pages_put_intervals(w, r->route, am->env);
    put_deliveries(w, r);
    if (route_labels)
        json_member_labels(w, "labels", route_labels);
    json_object_end(w);
}

// Advances *place past the places of its lead and its rows.
static void put_card(struct json_writer *w, const struct alerts_view *s, const struct card *c,
                     const struct place **place)
{
    struct am *am = s->am;
    json_object_begin(w);
    json_member_fingerprint(w, "id", c->id);
    json_member_str(w, "severity", severity_str(c->severity));
    pages_put_time(w, "since", c->since);
    json_member_u64(w, "count", c->count);
    json_member_u64(w, "suppressed", c->suppressed);
    if (c->has_mixed_suppressions) {
        json_member_object(w, "mixedSuppressions");
        json_member_u64(w, "silenced", c->silenced);
        json_member_u64(w, "inhibited", c->inhibited);
        json_member_u64(w, "muted", c->muted);
        json_object_end(w);
    }
    json_member_u64(w, "acknowledged", c->acknowledged);
    json_member_u64(w, "unhandled", c->unhandled);
    json_member_flag(w, "hasHeartbeat", c->has_heartbeat);
    put_acks(w, am, c);
    json_member_fingerprint(w, "digest", c->digest);
    json_member_fingerprint(w, "ackDigest", c->ack_digest);
    json_member_labels(w, "groupLabels", c->labels);
    pages_put_route_matchers(w, c->labels, c->route);
    if (c->route)
        pages_put_absent_labels(w, c->labels, c->route->group_by.items, c->route->group_by.count);
    else if (s->has_link) // a link names its alerts, and not their group
        pages_put_absent_labels(w, c->rows[0].alert->labels, c->rows[0].route->group_by.items,
                                c->rows[0].route->group_by.count);
    else
        pages_put_absent_labels(w, c->labels, s->group_by, s->group_by_count);
    put_texts(w, c, c->first, true);
    json_put_key(w, S("breakdown"));
    json_put_breakdown(w, &c->counts->parts, &c->counts->severities);
    json_member_array(w, "routes");
    for (size_t i = 0; i < c->route_count; i++) {
        if (i == 0 || c->routes[i]->count > 0)
            put_route(w, am, c->routes[i]);
    }
    json_array_end(w);
    json_put_key(w, S("lead"));
    put_row(w, am, c, &c->rows[0], (*place)++);
    json_member_u64(w, "from", c->rows_from);
    json_member_array(w, "rows");
    for (size_t i = c->rows_from; i < c->row_count; i++)
        put_row(w, am, c, &c->rows[i], (*place)++);
    json_array_end(w);
    json_object_end(w);
}

static void put_cards(struct json_writer *w, const struct alerts_view *s)
{
    const struct place *next = s->places.items;
    json_member_array(w, "items");
    for (size_t i = s->from; i < s->to && !w->out->is_full; i++)
        put_card(w, s, s->order[i], &next);
    json_array_end(w);
}

static void put_named(struct json_writer *w, const char *key, struct alert *const *alerts)
{
    defer(arena_done) struct arena mem = {0};
    struct place places[VIEW_NAMED_MAX];
    size_t count = 0;
    for (; count < VIEW_NAMED_MAX && alerts[count]; count++)
        places[count] = pages_place(alerts[count], &mem);
    places_distinguish(places, count);
    json_member_array(w, key);
    for (size_t i = 0; i < count; i++) {
        json_object_begin(w);
        json_member_fingerprint(w, "id", alerts[i]->labels->fingerprint);
        json_member_labels(w, "labels", alerts[i]->labels);
        json_member_place(w, &places[i]);
        json_object_end(w);
    }
    json_array_end(w);
}

static void put_link(struct json_writer *w, const struct alerts_view *s)
{
    json_member_object(w, "link");
    json_member_u64(w, "count", ack_link_count(&s->link));
    pages_put_time(w, "madeAt", s->link.made_at);
    json_member_u64(w, "resolved", s->resolved);
    json_member_u64(w, "refired", s->refired);
    json_member_u64(w, "waiting", s->waiting);
    json_member_u64(w, "answered", s->answered);
    put_named(w, "ended", s->ended);
    json_member_u64(w, "otherCount", s->other_count);
    put_named(w, "others", s->others);
    json_object_end(w);
}

// A card would otherwise say "not notified yet" until the browser has asked for the failures. The
// other peers are left to that second request, because one that is down would delay the list.
static void put_own_failures(struct json_writer *w, struct am *am)
{
    json_member_flag(w, "hasOtherPeers", am->cluster && cluster_member_count(am->cluster) > 1);
    json_put_key(w, S("failures"));
    pages_put_failures(w, am);
}

static void respond(struct web_request *r, struct alerts_view *s)
{
    struct json_writer w = pages_response_begin(r);
    json_member_u64(&w, "firing", s->firing);
    pages_put_time(&w, "quietSince", s->quiet_since);
    json_member_u64(&w, "shown", s->shown);
    json_member_u64(&w, "suppressed", s->suppressed);
    json_member_u64(&w, "acknowledged", s->acknowledged);
    pages_put_time(&w, "asOf", s->read_at);
    json_member_u64(&w, "hidden", s->hidden);
    for (enum severity i = 0; i < SEVERITIES; i++)
        json_member_u64(&w, severity_str(i).p, s->by_severity[i]);
    json_put_key(&w, S("labels"));
    json_put_facets(&w, &s->labels);
    json_put_key(&w, S("receivers"));
    json_put_facets(&w, &s->receivers);
    if (s->has_link)
        put_link(&w, s);
    json_member_u64(&w, "total", s->cards.count);
    json_member_u64(&w, "from", s->from);
    put_cards(&w, s);
    if (api_param_bool(&s->query.params, S("failures"), false))
        put_own_failures(&w, s->am);
    pages_response_end(r, &w);
}

// ---- the queue ---------------------------------------------------------------------------------

static void wake_first(struct pages *p)
{
    if (!list_is_empty(&p->views))
        env_timer_after(p->am->env, &list_item(p->views.next, struct view_request, node)->timer, 0);
}

static void request_free(void *owner)
{
    struct view_request *q = owner;
    struct pages *p = q->pages;
    tally_subtract(p->view_count, 1);
    list_remove(&q->node);
    env_timer_cancel(p->am->env, &q->timer);
    alerts_view_done(&q->view);
    mem_free(q);
    wake_first(p);
}

static void continue_view(void *owner)
{
    struct view_request *q = owner;
    if (am_is_stopping(q->pages->am)) {
        web_abandon(q->r);
    } else if (alerts_view_continue(&q->view)) {
        if (q->view.step == VIEW_HAS_NO_MEMORY)
            api_reply_no_memory(q->r);
        else
            q->on_done(q->r, &q->view);
        request_free(q);
    } else {
        wake_first(q->pages);
    }
}

// Returns false if the parameter `asSilence` is true, and a silence with the filter's matchers
// would be rejected.
static bool check_as_silence(const struct am *am, struct api_query *q, struct err *err)
{
    if (!api_param_bool(&q->params, S("asSilence"), false))
        return true;
    const struct silence_matcher_set set = api_silence_set_of(&q->filter, &q->mem);
    return silences_check_matchers(am->silences, &set, err);
}

void alerts_view_submit(struct web_request *r,
                        void (*on_done)(struct web_request *, struct alerts_view *))
{
    struct pages *p = r->am->api->pages;
    struct api_query query;
    struct err err = ERR_INIT;
    if (p->view_count == PAGES_VIEWS_MAX) {
        api_reply_text(r, 503, S("too many requests are waiting for alerts; retry later"));
        return;
    }
    if (!api_query_read(r, &query))
        return;
    if (!check_as_silence(r->am, &query, &err)) {
        api_query_done(&query);
        api_reply_text(r, 400, err_str(&err));
        return;
    }
    struct view_request *q = mem_new(struct view_request);
    q->pages = p;
    q->r = r;
    q->on_done = on_done;
    alerts_view_init(&q->view, r->am, &query);
    timer_init(&q->timer, continue_view, q);
    p->view_count++;
    list_append(&p->views, &q->node);
    web_on_cancel(r, request_free, q);
    wake_first(p);
}

void pages_get_alerts(struct web_request *r, UNUSED str id)
{
    alerts_view_submit(r, respond);
}
