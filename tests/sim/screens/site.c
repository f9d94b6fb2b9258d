// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/screens/site.h"

#include "base/core/containers/hash.h"
#include "base/core/memory/alloc.h"

const char *person_name(enum person p)
{
    static const char *const NAMES[] = {"oncall", "lead", "manager"};
    static_assert(ARRAY_LEN(NAMES) == PERSON_COUNT);
    return NAMES[p];
}

static const char *const WEBHOOKS[WEBHOOK_COUNT] = {[PAGER] = "pager", [CHAT] = "chat"};

static struct tally *tally_of(struct phone *phone, uint64_t outage, bool is_repeat)
{
    for (size_t i = 0; i < phone->tallies.count; i++) {
        struct tally *t = &phone->tallies.items[i];
        if (t->outage == outage && t->is_repeat == is_repeat)
            return t;
    }
    vec_push(&phone->tallies, ((struct tally){.outage = outage, .is_repeat = is_repeat}));
    return &phone->tallies.items[phone->tallies.count - 1];
}

static void ring(struct site *s, enum person to, enum webhook by, str payload)
{
    defer(arena_done) struct arena mem = {0};
    const json *body = json_parse(payload, false, &mem, NULL);
    str reason = json_str(json_get(body, S("notification_reason")));
    str starts_at = json_str(json_get(json_first(json_get(body, S("alerts"))), S("startsAt")));
    bool is_firing = str_eq(json_str(json_get(body, S("status"))), S("firing"));
    bool is_repeat = str_eq(reason, S("repeat interval elapsed"));
    uint64_t alert = 0;
    assert_true(str_to_u64(json_str(json_get(json_get(body, S("groupLabels")), S("n"))), &alert));
    struct phone *phone = &s->phones[to];
    if (by == CHAT && is_firing)
        phone->chat_tried_at[alert] = sim_true_time(s->world);
    if (by == CHAT && s->is_chat_down)
        return;

    if (seeds_log_level())
        fprintf(stderr, "%9.2f %s's %s gets alert %d: %.*s\n", dur_to_seconds(sim_now(s->world)),
                person_name(to), WEBHOOKS[by], (int)alert, STR(reason));
    if (is_firing)
        tally_of(phone, hash_mix(alert, xxh64(starts_at)), is_repeat)->counts[by]++;
    if (by != PAGER)
        return;
    phone->notified_at[alert] = sim_true_time(s->world);
    if (is_firing) {
        phone->paged_at[alert] = phone->notified_at[alert];
        phone->was_repeat[alert] = is_repeat;
    }
}

// The path is /<webhook>/<person>.
static void on_notification(void *owner, const struct http_exchange *x,
                            struct sim_http_answer *answer)
{
    struct site *s = owner;
    enum webhook by = str_contains(x->path, str_c(WEBHOOKS[CHAT])) ? CHAT : PAGER;
    if (by == CHAT && s->is_chat_down)
        answer->status = 503;
    for (enum person p = ON_CALL; p < PERSON_COUNT; p++) {
        if (str_contains(x->path, str_c(person_name(p))))
            ring(s, p, by, x->body);
    }
}

static str config_text(struct site *s)
{
    const struct site_plan *plan = &s->plan;
    struct buf text = {.mem = &s->mem};
    buf_printf(&text,
               "route:\n  receiver: oncall\n  group_by: [n]\n  repeat_interval: %.0fs\n  routes:\n",
               dur_to_seconds(plan->repeat_interval));
    for (enum person p = ON_CALL; p < PERSON_COUNT; p++)
        buf_printf(&text,
                   "  - {receiver: %s, continue: true, escalation: %s, group_wait: %.0fs,\n"
                   "     group_interval: %.0fs}\n",
                   person_name(p), p == ON_CALL ? "false" : "true", dur_to_seconds(plan->waits[p]),
                   dur_to_seconds(plan->intervals[p]));
    buf_put(&text, S("receivers:\n"));
    for (enum person p = ON_CALL; p < PERSON_COUNT; p++) {
        buf_printf(&text, "- name: %s\n  webhook_configs:\n", person_name(p));
        for (enum webhook w = PAGER; w < WEBHOOK_COUNT; w++)
            buf_printf(&text, "  - {url: 'http://10.0.1.1/%s/%s', send_resolved: %s}\n",
                       WEBHOOKS[w], person_name(p), plan->sends_resolved ? "true" : "false");
    }
    return buf_str(&text);
}

void site_begin(struct site *s, const struct site_plan *plan)
{
    *s = (struct site){.plan = *plan};
    s->world = lone_peer_init(&s->peer, plan->seed, on_notification, s);
    s->peer.opt.has_history_in_memory = true;
    s->peer.opt.builtin_alerts = false; // the failing chat would raise one
    lone_peer_start(&s->peer, config_text(s));
}

void site_end(struct site *s)
{
    lone_peer_done(&s->peer);
    for (enum person p = ON_CALL; p < PERSON_COUNT; p++)
        vec_done(&s->phones[p].tallies);
    arena_done(&s->mem);
}

struct call {
    struct arena *mem;
    bool is_done;
    const json *body;
};

static void on_response(void *owner, const struct http_response *response,
                        UNUSED const struct err *err)
{
    struct call *c = owner;
    assert_non_null(response);
    if (response->status != 200)
        panic("status %d: %.*s", response->status, STR(response->body));
    c->body = json_parse(arena_str(c->mem, response->body), false, c->mem, NULL);
    c->is_done = true;
}

const json *site_call(struct site *s, const char *method, str path, str body)
{
    struct call c = {.mem = &s->mem};
    lone_peer_call(&s->peer, method, path, body, &s->mem, on_response, &c);
    while (!c.is_done)
        sim_run(s->world, DUR_MS(1));
    return c.body;
}
