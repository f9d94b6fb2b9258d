// SPDX-License-Identifier: Apache-2.0
// A person who reads the alerts of one peer, acknowledges them there, and may undo that on another.
// With --links, the person opens the link in the latest page instead, at the same peer.
#include "base/env/http_client.h"
#include "tests/sim/alertmanager/run.h"

struct person {
    struct run *run;
    const struct plan_ack *planned;
    struct acknowledgement *record;
    str id;
    size_t linked_count; // the firing alerts in the page whose link the person has opened
};

static const json *read_body(struct run *run, const struct http_response *response)
{
    return json_parse(arena_str(&run->mem, response->body), false, &run->mem, NULL);
}

static void begin_call(struct run *run, struct api_call *call, size_t peer)
{
    *call = (struct api_call){CALL_UNANSWERED, peer, sim_now(run->world), FOREVER};
}

static void end_call(struct run *run, struct api_call *call, const struct http_response *response)
{
    if (!response)
        return;
    if (response->status == 400)
        panic("a request about an acknowledgement is invalid: %.*s", STR(response->body));
    call->outcome = response->status == 200 ? CALL_ACCEPTED : CALL_VOID;
    call->answered_at = sim_now(run->world);
}

static void on_undone(void *owner, const struct http_response *response,
                      UNUSED const struct err *err)
{
    struct person *p = owner;
    end_call(p->run, &p->record->undo, response);
}

static void undo(void *owner)
{
    struct person *p = owner;
    if (p->id.n == 0)
        return;
    begin_call(p->run, &p->record->undo, p->planned->undo_peer);
    run_call_api(&p->run->peers[p->planned->undo_peer], S("DELETE"),
                 arena_printf(&p->run->mem, "acknowledgement/%.*s", STR(p->id)), S(""), on_undone,
                 p);
}

static void on_acknowledged(void *owner, const struct http_response *response,
                            UNUSED const struct err *err)
{
    struct person *p = owner;
    end_call(p->run, &p->record->post, response);
    if (p->record->post.outcome != CALL_ACCEPTED)
        return;
    const json *body = read_body(p->run, response);
    p->id = json_str(json_get(body, S("id")));
    p->record->has_skipped =
        json_number(json_get(body, S("skipped"))) > 0 ||
        json_number(json_get(body, S("acknowledged"))) < (double)p->linked_count;
}

static void on_alerts(void *owner, const struct http_response *response,
                      UNUSED const struct err *err)
{
    struct person *p = owner;
    struct run *run = p->run;
    if (!response || response->status != 200)
        return;
    struct buf list = {.mem = &run->mem};
    json_each (alert, read_body(run, response)) {
        if (run_is_storm_alert(alert))
            continue;
        size_t episode, index = run_identify_alert(run, alert, &episode);
        if (!plan_selects(p->planned->alerts, index))
            continue;
        p->record->has_alert[index] = true;
        p->record->episodes[index] = episode;
        buf_printf(&list, "%s{\"labels\":", list.n ? "," : "");
        setup_put_labels_json(&list, &run->plan.alerts[index].labels);
        buf_printf(&list, ",\"startsAt\":\"%.*s\"}", STR(json_str(json_get(alert, S("startsAt")))));
    }
    if (list.n == 0)
        return;
    str body =
        arena_printf(&run->mem, "{\"alerts\":[%.*s],\"createdBy\":\"test\",\"duration\":\"%.0fs\"}",
                     STR(buf_str(&list)), dur_to_seconds(p->planned->duration));
    begin_call(run, &p->record->post, p->planned->peer);
    run_call_api(&run->peers[p->planned->peer], S("POST"), S("acknowledgements"), body,
                 on_acknowledged, p);
}

static void read_alerts(void *owner)
{
    struct person *p = owner;
    run_call_api(&p->run->peers[p->planned->peer], S("GET"), S("alerts"), S(""), on_alerts, p);
}

// Returns the latest accepted notification that lists one of the person's alerts as firing, or
// NULL.
static const struct notification *latest_page(const struct person *p)
{
    const struct notification *latest = NULL;
    for (const struct notification *n = p->run->history.first; n; n = n->next) {
        for (size_t a = 0; a < p->run->plan.alert_count; a++) {
            bool is_page = n->alerts[a].status == AS_FIRING && n->response == GOT_200;
            if (is_page && plan_selects(p->planned->alerts, a))
                latest = n;
        }
    }
    return latest;
}

// The page may be old, so its alerts may have resolved, or have resolved and fired again.
static void open_link(void *owner)
{
    struct person *p = owner;
    struct run *run = p->run;
    const struct notification *page = latest_page(p);
    if (!page || page->link.n == 0) {
        read_alerts(p);
        return;
    }
    for (size_t a = 0; a < run->plan.alert_count; a++) {
        p->record->has_alert[a] = page->alerts[a].status == AS_FIRING;
        p->record->episodes[a] = page->alerts[a].episode;
    }
    p->linked_count = page->firing_count;
    str path = arena_printf(&run->mem, "pages/acknowledge?replace=true&link=%.*s", STR(page->link));
    str body = arena_printf(&run->mem, "{\"createdBy\":\"test\",\"duration\":\"%.0fs\"}",
                            dur_to_seconds(p->planned->duration));
    begin_call(run, &p->record->post, p->planned->peer);
    run_call_api(&run->peers[p->planned->peer], S("POST"), path, body, on_acknowledged, p);
}

void run_add_acks(struct run *run)
{
    bool uses_links = run->plan.versions[0].setup.includes_links;
    for (size_t i = 0; i < run->plan.ack_count; i++) {
        struct person *p = arena_new(&run->mem, struct person);
        *p = (struct person){
            .run = run, .planned = &run->plan.acks[i], .record = &run->history.acks[i]};
        sim_at(run->world, p->planned->at, uses_links ? open_link : read_alerts, p);
        if (p->planned->undo_at)
            sim_at(run->world, p->planned->undo_at, undo, p);
    }
}
