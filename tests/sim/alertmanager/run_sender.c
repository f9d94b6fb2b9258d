// SPDX-License-Identifier: Apache-2.0
// A scripted sender. It posts all its alerts to every peer when one changes, and every
// resend_interval.
#include "tests/sim/alertmanager/run.h"

#define PEER_SPREAD  DUR_MS(50)  // between the posts to different peers
#define RESEND_PHASE DUR_MS(500) // changes are at whole seconds, so no resend overtakes one

static void put_alert(struct buf *out, struct run *run, const struct plan_alert *a)
{
    const struct plan *p = &run->plan;
    mono_ns now = sim_now(run->world);
    size_t started = plan_episodes_started(a, now);
    if (started == 0)
        return;
    const struct plan_episode *e = &a->episodes[started - 1];
    if (now >= e->firing.until + (e->expires ? 0 : p->resolved_resend_time))
        return;
    mono_ns ends_at = now + p->lifetime;
    if (e->expires)
        ends_at = MIN(ends_at, e->firing.until);
    else if (now >= e->firing.until) // in the past by every peer's clock
        ends_at = e->firing.until - p->kind->clock_error_max;
    str from = run_timestamp(run, e->firing.from), until = run_timestamp(run, ends_at);
    buf_printf(out, "%c{\"labels\":", out->n ? ',' : '[');
    setup_put_labels_json(out, &a->labels);
    buf_printf(out, ",\"annotations\":{\"episode\":\"e%zu\"}", started - 1);
    buf_printf(out, ",\"startsAt\":\"%.*s\",\"endsAt\":\"%.*s\"}", STR(from), STR(until));
}

static void on_response(void *owner, const struct http_response *response, const struct err *err)
{
    const struct run_peer *p = owner;
    (void)err; // the peer is down, and gets the next resend
    if (response && response->status != 200)
        panic("%.*s rejects alerts: %.*s", STR(p->name), STR(response->body));
}

static void note_informed(struct run_peer *p)
{
    struct history *h = &p->run->history;
    mono_ns now = sim_now(p->run->world);
    for (struct fault *f = h->faults; f < h->faults + h->fault_count; f++) {
        if (mask_has(f->peers, p->index) && f->period.until <= now)
            f->informed_at = MIN(f->informed_at, now);
    }
}

static void post(void *owner)
{
    struct run_peer *p = owner;
    defer(buf_done) struct buf body = {0};
    for (size_t i = 0; i < p->run->plan.alert_count; i++)
        put_alert(&body, p->run, &p->run->plan.alerts[i]);
    note_informed(p);
    if (body.n == 0)
        return;
    buf_put_c(&body, ']');
    run_call_api(p, S("POST"), S("alerts"), buf_str(&body), on_response, p);
}

static void resend(void *owner)
{
    struct run_peer *p = owner;
    post(p);
    sim_at(p->run->world, p->run->plan.resend_interval, resend, p);
}

void run_add_sender(struct run *run)
{
    const struct plan *plan = &run->plan;
    for (struct run_peer *p = run->peers; p < run->peers + plan->peer_count; p++) {
        dur_ns offset = draw_duration(&run->rand, 0, PEER_SPREAD);
        sim_at(run->world, RESEND_PHASE + offset, resend, p);
        for (const struct plan_alert *a = plan->alerts; a < plan->alerts + plan->alert_count; a++) {
            for (size_t e = 0; e < a->episode_count; e++) {
                sim_at(run->world, a->episodes[e].firing.from + offset, post, p);
                sim_at(run->world, a->episodes[e].firing.until + offset, post, p);
            }
        }
    }
}
