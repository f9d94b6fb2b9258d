// SPDX-License-Identifier: Apache-2.0
// Creates and deletes the plan's silences through the API.
#include "base/env/http_client.h"
#include "base/text/json/json.h"
#include "tests/sim/alertmanager/run.h"

struct posted_silence {
    const struct plan_silence *planned;
    struct run_peer *peer;
    str id; // empty until it is created
};

static void expect_success(void *owner, const struct http_response *response, const struct err *err)
{
    const struct posted_silence *s = owner;
    str why = response ? response->body : err_str(err);
    if (!response || response->status != 200)
        panic("%.*s fails a request about a silence: %.*s", STR(s->peer->name), STR(why));
}

static void post_silence(void *owner);

// A scheduled silence is posted a second time, as an edit of its comment.
static void on_created(void *owner, const struct http_response *response, const struct err *err)
{
    struct posted_silence *s = owner;
    struct arena *mem = &s->peer->run->mem;
    expect_success(s, response, err);
    const json *body = json_parse(arena_str(mem, response->body), false, mem, NULL);
    s->id = json_str(json_get(body, S("silenceID")));
    if (s->planned->handling == SCHEDULED_AHEAD)
        post_silence(s);
}

static void post_silence(void *owner)
{
    struct posted_silence *s = owner;
    struct run *run = s->peer->run;
    const struct plan_silence *p = s->planned;
    str from = run_timestamp(run, p->active.from);
    str until = run_timestamp(run, p->handling == DELETED_LIVE ? FOREVER : p->active.until);
    str body = arena_printf(
        &run->mem,
        "{\"id\":\"%.*s\",\"matchers\":[{\"name\":\"%s\",\"value\":\"%s%s\",\"isRegex\":%s}],"
        "\"startsAt\":\"%.*s\",\"endsAt\":\"%.*s\",\"createdBy\":\"test\",\"comment\":\"%s\"}",
        STR(s->id), setup_label_name(p->matcher.label),
        setup_label_value(p->matcher.label, p->matcher.value), p->is_regex ? "|x.*" : "",
        p->is_regex ? "true" : "false", STR(from), STR(until), s->id.n ? "edited" : "test");
    run_call_api(s->peer, S("POST"), S("silences"), body, s->id.n ? expect_success : on_created, s);
}

static void delete_silence(void *owner)
{
    struct posted_silence *s = owner;
    str path = arena_printf(&s->peer->run->mem, "silence/%.*s", STR(s->id));
    run_call_api(s->peer, S("DELETE"), path, S(""), expect_success, s);
}

static void schedule(struct run *run, const struct plan_silence *p, size_t peer, mono_ns at)
{
    struct posted_silence *s = arena_new(&run->mem, struct posted_silence);
    *s = (struct posted_silence){.planned = p, .peer = &run->peers[peer]};
    sim_at(run->world, at, post_silence, s);
    if (p->handling == DELETED_LIVE)
        sim_at(run->world, p->active.until, delete_silence, s);
}

void run_add_silences(struct run *run)
{
    for (size_t i = 0; i < run->plan.silence_count; i++) {
        const struct plan_silence *p = &run->plan.silences[i];
        if (p->handling != SCHEDULED_AHEAD) {
            schedule(run, p, rand_below(&run->rand, run->plan.peer_count), p->active.from);
            continue;
        }
        for (size_t peer = 0; peer < run->plan.peer_count; peer++)
            schedule(run, p, peer, DUR_SECONDS(1));
    }
}
