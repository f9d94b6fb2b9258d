// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/answers/shift.h"

#include "base/text/json/json.h"

// The option --log prints the timeline.
static void trace(const struct shift *s, const char *who, const char *what, size_t number)
{
    if (seeds_log_level())
        fprintf(stderr, "%9.2f %s %s %zu\n", dur_to_seconds(sim_now(s->world)), who, what, number);
}

static bool is_firing(const json *object)
{
    return str_eq(json_str(json_get(object, S("status"))), S("firing"));
}

static void on_notification(void *owner, const struct http_exchange *x,
                            UNUSED struct sim_http_answer *answer)
{
    struct shift *s = owner;
    enum person to = str_eq(x->path, S("/0")) ? ON_CALL : LEAD;
    struct phone *phone = &s->phones[to];
    struct page page = {.at = sim_now(s->world), .payload = arena_str(&s->mem, x->body)};
    const json *body = json_parse(page.payload, false, &s->mem, NULL);
    str address;
    str_cut(json_str(json_get(body, S("ackURL"))), '=', &address, &page.token);
    phone->firing_count += is_firing(body);
    json_each (alert, json_get(body, S("alerts"))) {
        uint64_t n = 0;
        assert_true(str_to_u64(json_str(json_get(json_get(alert, S("labels")), S("n"))), &n));
        trace(s, to == LEAD ? "lead" : "on-call",
              is_firing(alert) ? "gets firing" : "gets resolved", n);
        if (is_firing(alert))
            phone->latest[n] = page;
        else
            phone->resolved_at[n] = page.at;
    }
}

static str config_text(struct shift *s)
{
    const struct shift_plan *p = &s->plan;
    struct buf text = {.mem = &s->mem};
    buf_printf(&text,
               "route:\n  receiver: '0'\n  group_by: [%s]\n  repeat_interval: 1d\n  routes:\n",
               p->has_one_group ? "" : "n");
    for (size_t i = 0; i < PERSON_COUNT; i++)
        buf_printf(&text,
                   "  - {receiver: '%zu', continue: true, escalation: %s, group_wait: %.0fs,\n"
                   "     group_interval: %.0fs}\n",
                   i, i == LEAD ? "true" : "false", dur_to_seconds(p->waits[i]),
                   dur_to_seconds(p->intervals[i]));
    buf_put(&text, S("receivers:\n"));
    for (size_t i = 0; i < PERSON_COUNT; i++)
        buf_printf(&text,
                   "- name: '%zu'\n  webhook_configs:\n"
                   "  - {url: 'http://10.0.1.1/%zu', include_links: true, send_resolved: %s}\n",
                   i, i, p->sends_resolved ? "true" : "false");
    return buf_str(&text);
}

void shift_begin(struct shift *s, const struct shift_plan *plan)
{
    *s = (struct shift){.plan = *plan};
    if (seeds_log_level())
        fprintf(stderr, "duration %.0f s, reuses_start %d, lets_expire %d, uses_link %d\n",
                dur_to_seconds(plan->ack_duration), plan->reuses_start, plan->lets_expire,
                plan->uses_link);
    s->world = lone_peer_init(&s->peer, plan->seed, on_notification, s);
    lone_peer_start(&s->peer, config_text(s));
}

void shift_end(struct shift *s)
{
    lone_peer_done(&s->peer);
    arena_done(&s->mem);
}

static void post(struct shift *s, str path, str body, http_done_fn *on_done)
{
    lone_peer_call(&s->peer, "POST", path, body, &s->mem, on_done, s);
}

static void on_posted(UNUSED void *owner, const struct http_response *response,
                      UNUSED const struct err *err)
{
    assert_true(response && response->status == 200);
}

static void post_alert(struct shift *s, size_t alert, dur_ns ends_in)
{
    struct buf body = {.mem = &s->mem};
    buf_printf(&body, "[{\"labels\":{\"n\":\"%zu\"},\"startsAt\":\"", alert);
    buf_put_time(&body, s->starts_at[alert], 0, 9);
    buf_put(&body, S("\",\"endsAt\":\""));
    buf_put_time(&body, sim_true_time(s->world) + ends_in, 0, 9);
    buf_put(&body, S("\"}]"));
    post(s, S("alerts"), buf_str(&body), on_posted);
}

void shift_fire(struct shift *s, size_t alert, dur_ns length)
{
    trace(s, "sender", "fires", alert);
    if (!s->plan.reuses_start || !s->starts_at[alert])
        s->starts_at[alert] = sim_true_time(s->world);
    post_alert(s, alert, s->plan.lets_expire ? length : length + DUR_MINUTES(4));
}

void shift_resolve(struct shift *s, size_t alert)
{
    trace(s, "sender", "resolves", alert);
    if (!s->plan.lets_expire)
        post_alert(s, alert, 0);
}

static void on_answered(void *owner, const struct http_response *response,
                        UNUSED const struct err *err)
{
    struct shift *s = owner;
    int status = response ? response->status : 0;
    assert_true(status == 200 || status == 409);
    trace(s, "peer", "responds", (size_t)status);
    if (status == 200)
        s->accepted_at = sim_now(s->world);
}

// The body is the page's payload with two more members, as a chat bot would send it.
void shift_answer(struct shift *s, size_t alert)
{
    const struct page *page = &s->phones[ON_CALL].latest[alert];
    trace(s, "on-call", "answers", alert);
    str rest = str_skip(page->payload, 1);
    str body = arena_printf(&s->mem, "{\"createdBy\":\"me\",\"duration\":\"%.0fs\",%.*s",
                            dur_to_seconds(s->plan.ack_duration), STR(rest));
    str link = arena_printf(&s->mem, "pages/acknowledge?link=%.*s", STR(page->token));
    post(s, s->plan.uses_link ? link : S("acknowledgements"), body, on_answered);
}
