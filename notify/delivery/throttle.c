// SPDX-License-Identifier: Apache-2.0
#include "notify/delivery/throttle.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"
#include "notify/templates/notify_data.h"

#define UNTRIED_PAUSE_MAX DUR_SECONDS(10)

struct throttle {
    struct slot_gate gate;
    struct pipeline *pipeline;
    struct timer timer;
    struct claim claim;
};

// Returns the destination's pace, which a peer's claim limits too.
static struct pace *current_pace(const struct pipeline *p, uint64_t destination, mono_ns now)
{
    struct pace *pace = &egress_of(p->opt.egress, destination)->pace;
    if (claims_peer_has(p->opt.claims, destination))
        pace_limit(pace, now);
    return pace;
}

static void throttle_free(struct throttle *t)
{
    claim_end(&t->claim);
    env_timer_cancel(t->pipeline->opt.env, &t->timer);
    slots_gate_open(&t->pipeline->slots, &t->gate);
    mem_free(t);
}

// A peer that gets nothing through makes no peer wait that does.
static void announce(struct throttle *t, const struct pace *pace, mono_ns now)
{
    t->claim.failures = !pace->accepted_at || now - pace->accepted_at > RETRY_AFTER_MAX;
    if (pace->refused_at)
        claim_resume(&t->claim);
    else
        claim_end(&t->claim);
}

static mono_ns next_request_at(const struct throttle *t, const struct pace *pace)
{
    mono_ns at = pace_next_at(pace, slot_gate_held(&t->gate));
    bool yields = pace->accepted == 0 && claim_is_preceded(&t->claim);
    return yields ? MAX(at, pace->refused_at + RETRY_AFTER_MAX) : at;
}

static void on_timer(void *owner)
{
    struct throttle *t = owner;
    struct pipeline *p = t->pipeline;
    mono_ns now = env_mono(p->opt.env), at;
    struct pace *pace = current_pace(p, t->gate.destination, now);
    // Refused deliveries are outside the queue until the pause has ended.
    bool is_unused = list_is_empty(&t->gate.queues) && now >= pace->resumes_at + CLAIM_PASS;
    if (is_unused || !pace_is_limited(pace, now)) {
        throttle_free(t);
        return;
    }
    announce(t, pace, now);
    if (now >= pace->refused_at + UNTRIED_PAUSE_MAX && slot_gate_has_untried(&t->gate))
        pace->resumes_at = MIN(pace->resumes_at, now);
    while ((at = next_request_at(t, pace)) <= now &&
           slots_gate_pass(&p->slots, &t->gate, pace->accepted == 0))
        pace->started_at = now;
    // The peers' claims may change meanwhile.
    env_timer_set(p->opt.env, &t->timer, MIN(at > now ? at : MONO_NEVER, now + CLAIM_RENEWAL));
}

static void on_gate_changed(struct slot_gate *gate)
{
    struct throttle *t = container_of(gate, struct throttle, gate);
    env_timer_after(t->pipeline->opt.env, &t->timer, 0);
}

uint64_t throttle_destination(const struct integration *in, struct notify_group *group,
                              const struct notify_alerts *alerts)
{
    if (in->destination_template.n == 0 || alerts->total == 0)
        return in->destination;
    defer(arena_done) struct arena mem = {0};
    struct labels *route_labels = group->route_labels(group, alerts);
    const struct notify_message m = {.group = group,
                                     .alerts = alerts->items,
                                     .alert_count = 1,
                                     .route_labels = route_labels,
                                     .mem = &mem};
    struct err err = ERR_INIT;
    str text; // empty if the template fails, which the attempt reports
    notify_render(in, &m, notify_data(in, &m, 1), in->destination_template, &text, &err);
    labels_unref(route_labels);
    return hash_mix(in->destination, xxh64(text));
}

bool throttle_update(struct pipeline *p, uint64_t destination)
{
    mono_ns now = env_mono(p->opt.env);
    if (!egress_find(p->opt.egress, destination) && !claims_peer_has(p->opt.claims, destination))
        return false;
    const struct pace *pace = current_pace(p, destination, now);
    if (pace_is_limited(pace, now) && !slots_gate_find(&p->slots, destination)) {
        struct throttle *t = mem_new(struct throttle);
        *t = (struct throttle){.gate = {.destination = destination, .on_changed = on_gate_changed},
                               .pipeline = p,
                               .claim = {.all = p->opt.claims, .key = destination}};
        timer_init(&t->timer, on_timer, t);
        slots_gate_close(&p->slots, &t->gate);
        on_gate_changed(&t->gate);
    }
    return now < pace->resumes_at;
}

void throttles_done(struct pipeline *p)
{
    map_each (struct slot_gate, gate, &p->slots.gates)
        throttle_free(container_of(gate, struct throttle, gate));
}
