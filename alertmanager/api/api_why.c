// SPDX-License-Identifier: Apache-2.0
// GET /api/v2/why: the answers (alert_answer.h) for the alerts that a filter names, the worst
// first. `amtool why` and the web UI both show this response.
//
//   ask the peers for their failures ─► rank each matching alert ─► write the worst ones
//
// Only for the web UI, the parameter `group` (a pages_group_id) selects the alerts of one group,
// and `word` those that the list's search finds. Within a group, `severity` and the state
// parameters select as they do in the list.
#include "alertmanager/api/alert_answer.h"
#include "alertmanager/api/pages/forecast.h"
#include "base/core/errors/invariant.h"

#define WHY_ALERTS_MAX 20 // in a response
#define WHY_CALLS_MAX  16 // at once

struct why_call { // in the request's arena
    struct web_request *r;
    struct api_query query;
    bool has_fingerprint;
    uint64_t fingerprint, group;
    struct search words;
    enum severity severity;   // SEVERITIES: any
    struct peer_query *peers; // NULL once they have responded
    struct peer_failures failures;
    struct api_walk walk;
    struct json_writer w;
    struct arena scratch;
    size_t total;
    size_t alike_count; // the alerts whose first answer reads like that of the worst alert
    uint64_t alike_hash;
    struct ranked_alert {
        struct alert *alert; // a reference, or NULL
        unsigned rank;
        uint64_t reason;         // of its first answer
    } worst[WHY_ALERTS_MAX + 1]; // the last one is only used while inserting
};

static void call_done(void *owner)
{
    struct why_call *c = owner;
    tally_subtract(c->r->am->api->why_count, 1);
    if (c->peers)
        peer_query_free(c->peers);
    api_walk_cancel(&c->walk);
    for (size_t i = 0; i < WHY_ALERTS_MAX; i++)
        alert_unref(c->worst[i].alert);
    map_done(&c->failures.by_key);
    arena_done(&c->scratch);
    api_query_done(&c->query);
}

// ---- ranking -----------------------------------------------------------------------------------

// Orders the alerts by their first answers. Within a state, it is worse if the alert has never
// arrived.
static unsigned rank_of(const struct alert_answer *answer)
{
    return 2 * answer->state + (answer->notified_at != 0);
}

// Orders the answers of one alert. Unless a notification is failing or owed, they begin with who
// was notified. In a rotation, the people who are off duty come after the person on duty.
static unsigned place_in_alert(const struct alert_answer *answer)
{
    static const unsigned PLACES[] = {[ANSWER_FAILING] = 0,    [ANSWER_WAITING] = 1,
                                      [ANSWER_SENT] = 2,       [ANSWER_SCHEDULED] = 3,
                                      [ANSWER_SUPPRESSED] = 4, [ANSWER_UNNEEDED] = 6};
    return 2 * (PLACES[answer->state] + answer->is_muted) + (answer->notified_at != 0);
}

// Answers with equal hashes give the same reason, perhaps with other times and details.
static uint64_t reason_of(const struct alert_answer *a)
{
    const uint64_t parts[] = {xxh64(a->route->id), xxh64(str_c(a->predicate)),
                              xxh64(a->silence_id)};
    return xxh64(str_from(parts, sizeof(parts)));
}

// Answers with equal hashes read the same, to the minute.
static uint64_t hash_of(const struct alert_answer *a)
{
    const uint64_t parts[] = {reason_of(a), xxh64(a->detail), (uint64_t)(a->since / DUR_MINUTES(1)),
                              (uint64_t)(a->until / DUR_MINUTES(1)),
                              (uint64_t)(a->notified_at / DUR_MINUTES(1))};
    return xxh64(str_from(parts, sizeof(parts)));
}

// Returns whether the route is muted while another one serves its receiver, as a night route is by
// day. It would be wrong to say that this receiver is not notified.
static bool has_unmuted_same_key_route(const struct route *route, const struct route_list *all,
                                       struct env *env)
{
    bool is_muted = muting_is_on(route, env, env_now(env));
    for (size_t i = 0; is_muted && i < all->count; i++) {
        const struct route *other = all->items[i];
        if (routes_serve_alike(route, other) && !muting_is_on(other, env, env_now(env)))
            return true;
    }
    return false;
}

// Returns whether the web UI's list, with the request's filters, shows the alert on this route.
static bool is_listed(const struct why_call *c, const struct alert *a, const struct route *route)
{
    struct am *am = c->r->am;
    if (c->severity != SEVERITIES && c->severity != api_alert_severity(a))
        return false;
    time_ns now = env_now(am->env);
    struct api_alert_status status;
    api_alert_status(am, a, now, &status);
    return api_query_visibility(&c->query, &status, muting_is_on(route, am->env, now)) == API_SHOWN;
}

struct rerouted_search {
    struct why_call *call;
    const struct alert *alert;
    struct alert_answers *answers;
};

static void add_rerouted(void *owner, const struct group *g)
{
    const struct rerouted_search *s = owner;
    struct why_call *c = s->call;
    const struct config *config = c->r->am->runtime->config;
    if (api_query_has_receiver(&c->query, config_find_receiver(config, group_notify(g)->receiver)))
        alert_answers_add_rerouted(s->answers, c->r->am, s->alert, g, &c->failures, &c->scratch);
}

// Returns the alert's answers in their order. They are valid until the next call.
static struct alert_answers answers_of(struct why_call *c, const struct alert *a)
{
    struct am *am = c->r->am;
    struct alert_answers all = {0}, sorted = {0};
    defer(route_list_done) struct route_list routes = {0};
    bool is_selected = !c->group;
    arena_clear(&c->scratch);
    route_match_with_fallbacks(am->runtime->config->route, a->labels, &routes);
    for (size_t i = 0; !is_selected && i < routes.count; i++) {
        defer(labels_unref_p) struct labels *group =
            route_group_labels(routes.items[i], &am->labels, a->labels);
        is_selected =
            pages_group_id(routes.items[i], group) == c->group && is_listed(c, a, routes.items[i]);
    }
    is_selected = is_selected && search_finds_alert(&c->words, a, &routes);
    for (size_t i = 0; is_selected && i < routes.count; i++) {
        const struct route *route = routes.items[i];
        if (api_query_has_receiver(&c->query, route->receiver) &&
            !has_unmuted_same_key_route(route, &routes, am->env))
            alert_answers_add(&all, am, a, route, &c->failures, &c->scratch);
    }
    if (is_selected)
        dispatcher_visit_rerouted_pages(am->runtime->dispatcher, a->labels, add_rerouted,
                                        &(struct rerouted_search){c, a, &all});
    for (unsigned place = 0; sorted.count < all.count; place++) {
        for (size_t i = 0; i < all.count; i++) {
            if (place_in_alert(&all.items[i]) == place)
                vec_push_in(&sorted, &c->scratch, all.items[i]);
        }
    }
    return sorted;
}

// Returns the place of the alert that a full list can best do without: the last one whose reason
// an earlier one has too, or else the last one.
static size_t find_spare(const struct why_call *c)
{
    for (size_t i = WHY_ALERTS_MAX; i > 0; i--) {
        for (size_t earlier = 0; earlier < i; earlier++) {
            if (c->worst[earlier].reason == c->worst[i].reason)
                return i;
        }
    }
    return WHY_ALERTS_MAX;
}

static void drop_spare(struct why_call *c)
{
    size_t i = find_spare(c);
    alert_unref(c->worst[i].alert);
    for (; i < WHY_ALERTS_MAX; i++)
        c->worst[i] = c->worst[i + 1];
    c->worst[WHY_ALERTS_MAX].alert = NULL;
}

static void rank_alert(void *owner, struct alert *a, UNUSED time_ns now)
{
    struct why_call *c = owner;
    if ((c->has_fingerprint && a->labels->fingerprint != c->fingerprint) ||
        !api_query_has_labels(&c->query, a->labels))
        return;
    struct alert_answers answers = answers_of(c, a);
    if (answers.count == 0)
        return;
    struct ranked_alert added = {alert_ref(a), rank_of(&answers.items[0]),
                                 reason_of(&answers.items[0])};
    size_t i = MIN(c->total, (size_t)WHY_ALERTS_MAX);
    for (; i > 0 && c->worst[i - 1].rank > added.rank; i--)
        c->worst[i] = c->worst[i - 1];
    c->worst[i] = added;
    c->total++;
    if (i == 0) {
        c->alike_hash = hash_of(&answers.items[0]);
        c->alike_count = 0;
    }
    c->alike_count += hash_of(&answers.items[0]) == c->alike_hash;
    if (c->total > WHY_ALERTS_MAX)
        drop_spare(c);
}

// ---- the response ------------------------------------------------------------------------------

// Moves the end of each wait for a flush, or of a suppression, past the silences and time intervals
// that follow it.
static void allow_for_muting(struct why_call *c, const struct alert *a,
                             struct alert_answers answers)
{
    for (size_t i = 0; i < answers.count; i++) {
        struct alert_answer *answer = &answers.items[i];
        if (!answer->until || answer->state == ANSWER_UNNEEDED) // an acknowledgement ends on time
            continue;
        if (answer->state == ANSWER_SCHEDULED) // its forecast has allowed for them
            continue;
        time_ns end = forecast_unsuppressed(c->r->am, a, answer->route, answer->until);
        if (end != answer->until && answer->state != ANSWER_SUPPRESSED)
            answer->detail = S("A silence or a time interval will delay the notification");
        else if (end != answer->until && answer->silence_id.n && !answer->is_muted)
            answer->detail =
                arena_printf(&c->scratch, "%.*s. A further silence or a time interval follows",
                             STR(answer->detail));
        answer->until = end;
    }
}

static void put_answer(struct json_writer *w, const struct alert_answer *a, struct arena *mem)
{
    static const char *const STATES[] = {"failing",    "waiting", "scheduled",
                                         "suppressed", "sent",    "unneeded"};
    const char *role = a->is_rerouted            ? " (former route)"
                       : a->route->primary       ? " (fallback)"
                       : a->route->is_escalation ? " (escalation)"
                                                 : "";
    str receiver = a->integration ? a->integration->receiver : a->route->receiver->name;
    json_object_begin(w);
    json_member_str(w, "route", a->route->id);
    json_member_str(w, "receiver", receiver);
    if (a->integration)
        pages_put_integration(w, a->integration->ops->name, a->integration->idx);
    json_member_str(w, "state", str_c(STATES[a->state]));
    json_member_str(w, "summary",
                    arena_printf(mem, "%.*s%s %s", STR(receiver), role, a->predicate));
    json_member_nonempty(w, "detail", a->detail);
    json_member_nonempty(w, "silencedBy", a->silence_id);
    if (a->inhibitor)
        json_member_fingerprint(w, "inhibitedBy", a->inhibitor->labels->fingerprint);
    if (a->since)
        json_member_time(w, "since", a->since, 0);
    if (a->until)
        json_member_time(w, "until", a->until, 0);
    if (a->notified_at)
        json_member_time(w, "notifiedAt", a->notified_at, 0);
    json_object_end(w);
}

// Returns an array that is parallel to c->worst, or NULL unless the request asks for places.
static const struct place *find_places(struct why_call *c)
{
    if (!api_param_bool(&c->query.params, S("places"), false))
        return NULL;
    struct place *places = arena_array(&c->query.mem, struct place, WHY_ALERTS_MAX);
    size_t count = 0;
    for (; c->worst[count].alert; count++)
        places[count] = pages_place(c->worst[count].alert, &c->query.mem);
    places_distinguish(places, count);
    return places;
}

static void respond(void *owner)
{
    struct why_call *c = owner;
    struct json_writer *w = &c->w;
    const struct place *places = find_places(c);
    json_member_u64(w, "total", c->total);
    json_member_u64(w, "alike", c->alike_count);
    json_member_array(w, "alerts");
    for (const struct ranked_alert *item = c->worst; item->alert; item++) {
        struct alert_answers answers = answers_of(c, item->alert);
        if (answers.count == 0) // a reload has changed its routes
            continue;
        allow_for_muting(c, item->alert, answers);
        json_object_begin(w);
        json_member_fingerprint(w, "fingerprint", item->alert->labels->fingerprint);
        json_member_labels(w, "labels", item->alert->labels);
        if (places)
            json_member_place(w, &places[item - c->worst]);
        json_member_array(w, "destinations");
        for (size_t i = 0; i < answers.count; i++)
            put_answer(w, &answers.items[i], &c->scratch);
        json_array_end(w);
        json_object_end(w);
    }
    json_array_end(w);
    call_done(c);
    pages_response_end(c->r, w);
}

static void on_failures(void *owner)
{
    struct why_call *c = owner;
    struct cluster *cluster = c->r->am->cluster;
    size_t count = 0;
    const struct cluster_member *members = cluster ? cluster_members(cluster, &count) : NULL;
    json_object_begin(&c->w);
    json_member_array(&c->w, "unresponsivePeers");
    for (size_t i = 0; i < count; i++) {
        if (peer_query_response(c->peers, members[i].name).n == 0)
            json_put_str(&c->w, cluster_peer_title(cluster, members[i].name));
    }
    json_array_end(&c->w);
    peer_failures_read(&c->failures, c->peers, &c->query.mem);
    peer_query_free(take(&c->peers));
    c->walk = (struct api_walk){.r = c->r, .visit = rank_alert, .on_end = respond, .owner = c};
    api_walk_begin(&c->walk);
}

void api_get_why(struct web_request *r, UNUSED str id)
{
    struct err err = ERR_INIT;
    struct why_call *c = arena_new(r->x->mem, struct why_call);
    if (!api_query_read(r, &c->query))
        return;
    c->r = r;
    c->w = pages_writer(r);
    c->group = pages_hash_read(url_param_first(&c->query.params, S("group"), NULL));
    search_init(&c->words, &c->query.params, S("word"), &c->query.mem);
    c->severity = api_param_severity(&c->query.params);
    bool is_valid =
        api_param_fingerprint(&c->query.params, &c->has_fingerprint, &c->fingerprint, &err);
    if (++r->am->api->why_count <= WHY_CALLS_MAX && is_valid)
        c->peers = peer_query_new(&r->am->api->pages->queries,
                                  str_from(&(char){PAGES_QUERY_FAILURES}, 1), on_failures, c);
    if (c->peers) {
        web_on_cancel(r, call_done, c);
        return;
    }
    call_done(c);
    api_reply_text(r, is_valid ? 503 : 400, is_valid ? S(PAGES_PEERS_BUSY_TEXT) : err_str(&err));
}
