// SPDX-License-Identifier: Apache-2.0
// A scripted sender. It posts all its alerts when one changes, and every resend_interval: to every
// peer, or to those that the plan's features select.
#include "base/env/http_client.h"
#include "tests/sim/alertmanager/run.h"

#define PEER_SPREAD  DUR_MS(50)  // between the posts to different peers
#define RESEND_PHASE DUR_MS(500) // changes are at whole seconds, so no resend overtakes one

static struct report report_now(const struct run *run, const struct plan_alert *a)
{
    const struct plan *p = &run->plan;
    mono_ns now = sim_now(run->world);
    size_t started = plan_episodes_started(a, now);
    if (started == 0)
        return (struct report){0};
    const struct plan_episode *e = &a->episodes[started - 1];
    if (now >= e->firing.until + (e->expires ? 0 : p->resolved_resend_time))
        return (struct report){0};
    bool has_former_start = started > 1 && plan_has(p, WITH_REUSED_START);
    if (now >= e->firing.until) // in the past by every peer's clock
        return (struct report){SEEN_RESOLVED, started - 1, has_former_start,
                               .ends_at = e->firing.until - p->kind->clock_error_max};
    return (struct report){SEEN_FIRING, started - 1, has_former_start,
                           .ends_at =
                               MIN(now + p->lifetime, e->expires ? e->firing.until : FOREVER)};
}

static void put_alert(struct buf *out, struct run *run, const struct plan_alert *a,
                      const struct report *report)
{
    size_t first = report->has_former_start ? 0 : report->episode;
    dur_ns backdating = run->plan.backdating;
    str from = run_timestamp(run, a->episodes[first].firing.from - backdating);
    str until = run_timestamp(run, report->ends_at - (report_is_firing(report) ? 0 : backdating));
    buf_printf(out, "%c{\"labels\":", out->n ? ',' : '[');
    setup_put_labels_json(out, &a->labels);
    buf_printf(out, ",\"annotations\":{\"episode\":\"e%zu\",\"value\":\"%.0f\"}", report->episode,
               run->plan.has_changing_annotations ? dur_to_seconds(run->sender.round_at) : 0);
    buf_printf(out, ",\"startsAt\":\"%.*s\",\"endsAt\":\"%.*s\"}", STR(from), STR(until));
}

static void on_response(void *owner, const struct http_response *response, const struct err *err)
{
    const struct run_peer *p = owner;
    (void)err; // the peer is down, and gets the next resend
    if (response && response->status != 200)
        panic("%.*s rejects alerts: %.*s", STR(p->name), STR(response->body));
}

static bool is_usable(const struct run_peer *p)
{
    return p->am && !p->is_stopping && !p->is_paused && !p->has_wrong_clock && !p->is_isolated;
}

// The sender fails over at once, and does not rely on a peer with a wrong clock alone.
static unsigned choose_peers(struct run *run)
{
    const struct plan *p = &run->plan;
    struct run_sender *s = &run->sender;
    if (plan_posts_to_every_peer(p))
        return UINT32_MAX;
    unsigned peers = 0;
    if (plan_has(p, WITH_BALANCER))
        s->turn = (s->turn + 1) % p->peer_count;
    if (plan_has(p, WITH_CHANGING_PEERS)) {
        peers = draw_chance(&run->rand, 70) ? s->peers : (unsigned)rand_u64(&run->rand);
        s->turn = peers ? (size_t)__builtin_ctz(peers) % p->peer_count : s->turn;
    }
    for (size_t i = 0; i < p->peer_count && !is_usable(&run->peers[s->turn]); i++) {
        peers |= (unsigned)run->peers[s->turn].has_wrong_clock << s->turn;
        s->turn = (s->turn + 1) % p->peer_count;
    }
    return peers | 1U << s->turn;
}

static bool is_in_round(struct run_peer *p)
{
    struct run_sender *s = &p->run->sender;
    if (sim_now(p->run->world) > s->round_at + PEER_SPREAD) {
        s->round_at = sim_now(p->run->world);
        s->peers = choose_peers(p->run);
    }
    return mask_has(s->peers, p->index);
}

static void post(void *owner)
{
    struct run_peer *p = owner;
    struct run *run = p->run;
    if (run->sender.has_stopped || !is_in_round(p) || p->is_isolated)
        return;
    struct post post = {.at = sim_now(run->world), .peers = 1U << p->index};
    defer(buf_done) struct buf body = {0};
    for (size_t i = 0; i < run->plan.alert_count; i++) {
        post.alerts[i] = report_now(run, &run->plan.alerts[i]);
        if (post.alerts[i].status != NOT_REPORTED)
            put_alert(&body, run, &run->plan.alerts[i], &post.alerts[i]);
    }
    if (body.n == 0)
        return;
    buf_put_c(&body, ']');
    run_record_post(run, &post);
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
    if (!plan_posts_to_every_peer(plan))
        run->sender.turn = rand_below(&run->rand, plan->peer_count);
    for (struct run_peer *p = run->peers; p < run->peers + plan->peer_count; p++) {
        dur_ns offset = draw_duration(&run->rand, 0, PEER_SPREAD);
        sim_at(run->world, RESEND_PHASE + offset, resend, p);
        for (const struct plan_alert *a = plan->alerts; a < plan->alerts + plan->original_count;
             a++) {
            for (size_t e = 0; e < a->episode_count; e++) {
                sim_at(run->world, a->episodes[e].firing.from + offset, post, p);
                sim_at(run->world, a->episodes[e].firing.until + offset, post, p);
            }
        }
    }
}

void run_stop_sender(struct run *run)
{
    run->sender.has_stopped = true;
    history_each_post (post, &run->history) {
        for (size_t i = 0; i < run->plan.alert_count; i++) {
            const struct report *last = &post->alerts[i];
            struct plan_alert *a = &run->plan.alerts[i];
            if (last->status == NOT_REPORTED)
                continue;
            a->episode_count = last->episode + 1;
            a->episodes[last->episode].expires = last->status == SEEN_FIRING;
            a->episodes[last->episode].firing.until = last->ends_at;
        }
    }
}
