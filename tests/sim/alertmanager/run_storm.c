// SPDX-License-Identifier: Apache-2.0
// The sender of a storm. It posts its alerts in batches to every peer, and records how many of each
// batch a peer has accepted.
#include "base/env/http_client.h"
#include "tests/sim/alertmanager/run.h"

// With as many labels as usual, a few hundred alerts need more than 128 KiB of template data.
#define OTHER_LABELS                                                                               \
    "\"a\":\"1\",\"b\":\"1\",\"c\":\"1\",\"d\":\"1\",\"e\":\"1\",\"f\":\"1\",\"g\":\"1\",\"h\":"   \
    "\"1\""

struct batch {
    struct run_peer *peer;
    size_t index, alert_count;
    mono_ns posted_at;
};

bool run_is_storm_alert(const json *alert)
{
    return str_eq(json_str(json_get(json_get(alert, S("labels")), S("alertname"))), S("Storm"));
}

static void on_response(void *owner, const struct http_response *response,
                        UNUSED const struct err *err)
{
    const struct batch *b = owner;
    struct run *run = b->peer->run;
    if (!response)
        return;
    uint64_t rejected = 0;
    str_to_u64(
        http_header_find(response->headers, response->header_count, S("Tocsin-Rejected-Alerts")),
        &rejected);
    if (response->status != (rejected > 0 ? 429 : 200) || rejected > b->alert_count)
        panic("%.*s responds to a storm with %d: %.*s", STR(b->peer->name), response->status,
              STR(response->body));
    if (b->posted_at >= run->plan.storm.firing.until)
        return;
    struct storm_post *post = arena_new(&run->mem, struct storm_post);
    *post = (struct storm_post){run->history.storm_posts, b->posted_at, b->index,
                                b->alert_count - rejected};
    run->history.storm_posts = post;
}

static void post_batch(struct run_peer *p, size_t index)
{
    struct run *run = p->run;
    const struct plan_storm *storm = &run->plan.storm;
    mono_ns now = sim_now(run->world);
    size_t first = index * STORM_BATCH;
    struct batch *b = arena_new(&run->mem, struct batch);
    *b = (struct batch){p, index, MIN(storm->alert_count - first, STORM_BATCH), now};
    str from = run_timestamp(run, storm->firing.from);
    str until = run_timestamp(run, now < storm->firing.until ? now + run->plan.lifetime
                                                             : storm->firing.until);
    defer(buf_done) struct buf body = {0};
    for (size_t i = first; i < first + b->alert_count; i++)
        buf_printf(&body,
                   "%c{\"labels\":{\"alertname\":\"Storm\",\"host\":\"s%zu\"," OTHER_LABELS "},"
                   "\"startsAt\":\"%.*s\",\"endsAt\":\"%.*s\"}",
                   body.n ? ',' : '[', i, STR(from), STR(until));
    buf_put_c(&body, ']');
    run_call_api(p, S("POST"), S("alerts"), buf_str(&body), on_response, b);
}

static void post(void *owner)
{
    struct run *run = owner;
    for (size_t peer = 0; peer < run->plan.peer_count; peer++) {
        for (size_t i = 0; i * STORM_BATCH < run->plan.storm.alert_count; i++)
            post_batch(&run->peers[peer], i);
    }
}

// Resolutions are resent for a lifetime, so a peer that misses all of them lets the alerts expire.
void run_add_storm(struct run *run)
{
    const struct plan *p = &run->plan;
    struct period firing = p->storm.firing;
    for (mono_ns at = firing.from; at < firing.until - DUR_SECONDS(1); at += p->resend_interval)
        sim_at(run->world, at, post, run);
    for (mono_ns at = firing.until; at < firing.until + p->lifetime; at += p->resend_interval)
        sim_at(run->world, at, post, run);
}
