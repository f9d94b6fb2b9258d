// SPDX-License-Identifier: Apache-2.0
// A person who reads the alerts of one peer, acknowledges them there, and may undo that on another.
#include "base/env/http_client.h"
#include "tests/sim/alertmanager/run.h"

struct person {
    struct run *run;
    const struct plan_ack *planned;
    struct acknowledgement *record;
    str id;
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
    p->record->has_skipped = json_number(json_get(body, S("skipped"))) > 0;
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

void run_add_acks(struct run *run)
{
    for (size_t i = 0; i < run->plan.ack_count; i++) {
        struct person *p = arena_new(&run->mem, struct person);
        *p = (struct person){
            .run = run, .planned = &run->plan.acks[i], .record = &run->history.acks[i]};
        sim_at(run->world, p->planned->at, read_alerts, p);
        if (p->planned->undo_at)
            sim_at(run->world, p->planned->undo_at, undo, p);
    }
}
