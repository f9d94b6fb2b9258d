// SPDX-License-Identifier: Apache-2.0
// What reads from the programs at any site: a scraper, the web UI and amtool. A request may get no
// response, but a response must be a success, and valid JSON where it is from the API.
#include "base/env/http_client.h"
#include "tests/sim/alertmanager/run.h"

#define READERS_STREAM ((uint64_t)1 << 60)
#define READ_COUNT     8 // in a run

static const char *const PATHS[] = {
    "metrics",
    "-/ready",
    "api/v2/status",
    "api/v2/troubles",
    "api/v2/receivers",
    "api/v2/decisions",
    "api/v2/why?filter=team%3Ddb",
    "api/v2/alerts?filter=team%3Ddb&silenced=false&inhibited=false&receiver=r.*",
    "api/v2/alerts/groups",
    "api/v2/alerts/groups?filter=severity%3Dwarning&muted=false&silenced=false",
    "api/v2/silences",
    "api/v2/silences?filter=team%3Ddb",
    "api/v2/acknowledgements",
    "api/v2/pages/changes",
    "api/v2/pages/alerts",
    "api/v2/pages/alerts?group=team&filter=severity%3Dcritical",
    "api/v2/pages/why?route=%7B%7D&name=alertname&value=Down&name=team&value=db",
    "api/v2/pages/routes?name=alertname&value=Down&name=team&value=db",
    "api/v2/pages/silences",
    "api/v2/pages/routes",
    "api/v2/pages/members",
    "api/v2/pages/failures",
};

static const char *const HISTORY_PATHS[] = {
    "api/v2/history",
    "api/v2/history?filter=alertname%3DDown&limit=5",
    "api/v2/history?receiver=r0",
    "api/v2/history/summary",
};

static const char *const VMALERT_PATHS[] = {"metrics", "api/v1/alerts", "api/v1/rules"};

struct read {
    struct run *run;
    struct run_peer *peer; // NULL: a vmalert
    str url;
};

static void on_response(void *owner, const struct http_response *response,
                        UNUSED const struct err *err)
{
    const struct read *r = owner;
    if (!response || (response->status == 503 && r->peer && (r->peer->is_stopping || !r->peer->am)))
        return;
    if (r->peer && r->peer->has_started_in_safe_mode &&
        str_find_str(response->body, S("off in safe mode")) != STR_NONE)
        return;
    defer(arena_done) struct arena scratch = {0};
    bool is_json = str_find_str(r->url, S("/api/")) != STR_NONE;
    if (response->status != 200 || (is_json && !json_parse(response->body, false, &scratch, NULL)))
        panic("%.*s responds with %d: %.*s", STR(r->url), response->status, STR(response->body));
}

static void request(void *owner)
{
    struct read *r = owner;
    run_call(r->run, S("GET"), r->url, S(""), on_response, r);
}

static struct read draw_read(struct run *run, struct rand *r)
{
    if (plan_has(&run->plan, WITH_VMALERT) && draw_chance(r, 25)) {
        size_t replica = rand_below(r, PLAN_REPLICAS);
        const char *path = VMALERT_PATHS[rand_below(r, ARRAY_LEN(VMALERT_PATHS))];
        return (struct read){
            run, NULL, arena_printf(&run->mem, "http://10.0.4.%zu:8880/%s", replica + 1, path)};
    }
    struct run_peer *p = &run->peers[rand_below(r, run->plan.peer_count)];
    const char *path = PATHS[rand_below(r, ARRAY_LEN(PATHS))];
    if (plan_has(&run->plan, WITH_HISTORY) && draw_chance(r, 30))
        path = HISTORY_PATHS[rand_below(r, ARRAY_LEN(HISTORY_PATHS))];
    return (struct read){run, p, arena_printf(&run->mem, "http://%.*s:9093/%s", STR(p->ip), path)};
}

void run_add_readers(struct run *run)
{
    struct rand r;
    rand_seed(&r, run->plan.seed | READERS_STREAM);
    for (size_t i = 0; i < READ_COUNT; i++) {
        struct read *read = arena_new(&run->mem, struct read);
        *read = draw_read(run, &r);
        sim_at(run->world, draw_duration(&r, run->plan.busy.from, run->plan.busy.until), request,
               read);
    }
}

// ---- after a restart ---------------------------------------------------------------------------

struct listing_request {
    struct run *run;
    struct listing listing;
};

static void on_listing(void *owner, const struct http_response *response,
                       UNUSED const struct err *err)
{
    struct listing_request *r = owner;
    struct listing *l = &r->listing;
    defer(arena_done) struct arena scratch = {0};
    const json *body = response && response->status == 200
                           ? json_parse(response->body, false, &scratch, NULL)
                           : NULL;
    if (!body)
        panic("am-%zu does not list its alerts after a restart", l->peer);
    json_each (alert, body) {
        size_t episode, index = run_identify_alert(r->run, alert, &episode);
        l->has_alert[index] = true;
        json_each (source, json_get(json_get(alert, S("status")), S("inhibitedBy")))
            l->is_inhibited[index] = true;
    }
    l->period.until = sim_now(r->run->world);
    l->next = r->run->history.listings;
    r->run->history.listings = l;
}

void run_list_alerts(struct run_peer *p)
{
    struct listing_request *r = arena_new(&p->run->mem, struct listing_request);
    *r =
        (struct listing_request){p->run, {.peer = p->index, .period.from = sim_now(p->run->world)}};
    run_call_api(p, S("GET"), S("alerts"), S(""), on_listing, r);
}
