// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/screens/site.h"

#include "base/core/containers/hash.h"
#include "base/core/memory/alloc.h"

const char *person_name(enum person p)
{
    static const char *const NAMES[] = {"oncall", "lead", "manager", "backup"};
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

static bool is_down(const struct site *s, enum person p, enum webhook w)
{
    return w == CHAT && p != BACKUP && s->is_chat_down;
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
        vec_push(&phone->chat_tries[alert], sim_true_time(s->world));
    if (is_down(s, to, by))
        return;

    if (seeds_log_level())
        fprintf(stderr, "%9.2f %s's %s gets alert %d: %.*s\n", dur_to_seconds(sim_now(s->world)),
                person_name(to), WEBHOOKS[by], (int)alert, STR(reason));
    if (is_firing) {
        struct tally *tally = tally_of(phone, hash_mix(alert, xxh64(starts_at)), is_repeat);
        vec_push(&tally->rings, ((struct ring){sim_true_time(s->world), by}));
    }
    if (by == CHAT && is_firing)
        phone->chat_paged_at[alert] = sim_true_time(s->world);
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
    for (enum person p = ON_CALL; p < PERSON_COUNT; p++) {
        if (!str_contains(x->path, str_c(person_name(p))))
            continue;
        answer->status = is_down(s, p, by) ? 503 : 200;
        ring(s, p, by, x->body);
    }
}

static void put_route(struct buf *text, const struct site_plan *plan, enum person p)
{
    buf_printf(text,
               "  - {receiver: %s, continue: true, escalation: %s, group_wait: %.0fs,\n"
               "     group_interval: %.0fs",
               person_name(p), p == ON_CALL ? "false" : "true", dur_to_seconds(plan->waits[p]),
               dur_to_seconds(plan->intervals[p]));
    enum interval_use use = plan->time_intervals[p].use;
    if (use != INTERVAL_UNUSED)
        buf_printf(text, ", %s_time_intervals: [%s]", use == INTERVAL_MUTES ? "mute" : "active",
                   person_name(p));
    buf_put(text, S("}\n"));
}

static void put_time_interval(struct buf *text, const struct hourly_interval *interval,
                              enum person p)
{
    if (interval->use == INTERVAL_UNUSED)
        return;
    buf_printf(text, "- {name: %s, time_intervals: [times: [", person_name(p));
    for (size_t hour = 0; hour < 24; hour++)
        buf_printf(text, "{start_time: '%02zu:%02zu', end_time: '%02zu:%02zu'}, ", hour,
                   interval->from_minute, hour, interval->to_minute);
    buf_put(text, S("]]}\n"));
}

static void put_receiver(struct buf *text, const struct site_plan *plan, enum person p)
{
    buf_printf(text, "- name: %s\n", person_name(p));
    if (p == ON_CALL && plan->has_fallback)
        buf_printf(text, "  fallback: {receiver: %s, after: %.0fs}\n", person_name(BACKUP),
                   dur_to_seconds(plan->waits[BACKUP]));
    buf_put(text, S("  webhook_configs:\n"));
    for (enum webhook w = PAGER; w < WEBHOOK_COUNT; w++)
        buf_printf(text, "  - {url: 'http://10.0.1.1/%s/%s', send_resolved: %s}\n", WEBHOOKS[w],
                   person_name(p), plan->sends_resolved ? "true" : "false");
}

static str config_text(struct site *s)
{
    const struct site_plan *plan = &s->plan;
    struct buf text = {.mem = &s->mem};
    buf_printf(&text,
               "route:\n  receiver: oncall\n  group_by: [n]\n  repeat_interval: %.0fs\n  routes:\n",
               dur_to_seconds(plan->repeat_interval));
    for (enum person p = ON_CALL; p < BACKUP; p++)
        put_route(&text, plan, p);
    buf_put(&text, S("time_intervals:\n"));
    for (enum person p = ON_CALL; p < BACKUP; p++)
        put_time_interval(&text, &plan->time_intervals[p], p);
    buf_put(&text, S("receivers:\n"));
    for (enum person p = ON_CALL; p < PERSON_COUNT; p++)
        put_receiver(&text, plan, p);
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
    for (enum person p = ON_CALL; p < PERSON_COUNT; p++) {
        for (size_t i = 0; i < s->phones[p].tallies.count; i++)
            vec_done(&s->phones[p].tallies.items[i].rings);
        vec_done(&s->phones[p].tallies);
        for (size_t alert = 0; alert < ALERT_COUNT; alert++)
            vec_done(&s->phones[p].chat_tries[alert]);
    }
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
