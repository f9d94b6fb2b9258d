// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/alertmanager/run.h"

#include "base/env/http_client.h"
#include "tests/sim/seeds.h"

#define API_TIMEOUT          DUR_SECONDS(10)
#define STORM_EXTENSIONS_MAX 3
#define COOL_DOWN            DUR_MINUTES(2) // longer than any retry backoff

struct run *run_new(uint64_t seed, struct run_options options)
{
    struct run *run = mem_new(struct run);
    uint64_t dice = seed >> 1 | seed << 63; // even and odd seeds each count from 0
    rand_seed(&run->rand, dice);
    plan_draw(&run->plan, seed, world_kind_of(seed), &run->rand);
    if (!options.omits_acks)
        plan_draw_acks(&run->plan);
    plan_draw_load(&run->plan, !options.is_small);
    plan_draw_details(&run->plan);
    if (!options.omits_waits)
        plan_draw_waits(&run->plan);
    if (!options.omits_old_alerts)
        plan_draw_old_alerts(&run->plan);
    if (!options.omits_limits)
        plan_draw_limits(&run->plan);
    if (!options.has_single_fault)
        plan_draw_combined(&run->plan);
    if (!options.has_single_fault && !options.omits_url_edits)
        plan_draw_url_edits(&run->plan);
    if (!options.has_single_fault && !options.omits_full_budget)
        plan_draw_full_budget(&run->plan);
    for (size_t v = 0; v < run->plan.version_count; v++)
        run->plan.versions[v].setup.includes_links = options.uses_links;
    const char *log_level = seeds_log_level() ? seeds_log_level() : "info";
    run->world = sim_world_new(&(struct sim_options){.seed = dice, .log_level = log_level});
    run->client = sim_node_new(run->world, "client", "10.0.1.1");
    run_add_receiver(run);
    run_add_peers(run);
    run_add_silences(run);
    run_add_acks(run);
    run_add_readers(run);
    if (plan_has(&run->plan, WITH_VMALERT))
        run_add_vmalerts(run);
    else
        run_add_sender(run);
    if (plan_has(&run->plan, WITH_STORM))
        run_add_storm(run);
    if (run->plan.outage.destinations)
        run_add_outage(run);
    return run;
}

// A peer that was down while the resolutions were resent holds the alerts that it has restored.
static mono_ns storm_expired_at(const struct run *run)
{
    const struct plan *p = &run->plan;
    mono_ns at = p->storm.firing.until + p->lifetime;
    history_each_fault (f, &run->history) {
        if (fault_is_restart(f) && f->period.until > p->storm.firing.until &&
            f->period.until < FOREVER)
            at = MAX(at, f->period.until + 4 * p->lifetime);
    }
    return at;
}

// A slow destination takes a storm in many parts.
static bool is_storm_being_sent(const struct run *run)
{
    const struct notification *last = run->history.storm_last;
    return last && last->answered_at + plan_flush_wait_max(&run->plan) > sim_now(run->world);
}

void run_play(struct run *run)
{
    const struct plan *p = &run->plan;
    if (p->kind->inject)
        p->kind->inject(run);
    for (size_t i = 0; i < p->alert_count; i++)
        run_until(run, p->alerts[i].episodes[p->alerts[i].episode_count - 1].firing.until);
    if (plan_has(p, WITH_STORM))
        run_until(run, storm_expired_at(run));
    run_until(run, p->outage.period.until);
    if (plan_has(p, WITH_LONG_ROLLOUT))
        run_until(run, p->versions[p->version_count - 1].rollout.until);
    if (plan_has(p, WITH_VMALERT))
        run_finish_vmalerts(run);
    sim_run(run->world, 2 * plan_flush_wait_max(p) + COOL_DOWN);
    for (int i = 0; i < STORM_EXTENSIONS_MAX && is_storm_being_sent(run); i++)
        sim_run(run->world, plan_flush_wait_max(p) + COOL_DOWN);
    run->history.end = sim_now(run->world);
}

void run_free(struct run *run)
{
    sim_node_crash(run->client);
    run_kill_vmalerts(run);
    for (size_t i = 0; i < run->plan.peer_count; i++)
        run_peer_kill(&run->peers[i]);
    sim_world_free(run->world);
    arena_done(&run->mem);
    mem_free(run);
}

void run_until(struct run *run, mono_ns at)
{
    sim_run(run->world, MAX(at - sim_now(run->world), 0));
}

str run_timestamp(struct run *run, mono_ns at)
{
    struct buf text = {.mem = &run->mem};
    buf_put_time(&text, sim_true_time(run->world) - sim_now(run->world) + at, 0, 9);
    return buf_str(&text);
}

void run_record_post(struct run *run, const struct post *post)
{
    struct history *h = &run->history;
    struct post *copy = arena_new(&run->mem, struct post);
    *copy = *post;
    *(h->last_post ? &h->last_post->next : &h->first_post) = copy;
    h->last_post = copy;
}

void run_call(struct run *run, str method, str url, str body, http_done_fn *on_done, void *owner)
{
    const struct http_header type = {S("Content-Type"), S("application/json")};
    const struct http_request request = {
        .method = method,
        .url = url,
        .headers = &type,
        .header_count = 1,
        .body = body,
        .timeout = API_TIMEOUT,
    };
    env_http(sim_node_env(run->client), &request, on_done, owner);
}

void run_call_api(struct run_peer *p, str method, str path, str body, http_done_fn *on_done,
                  void *owner)
{
    str url = arena_printf(&p->run->mem, "http://%.*s:9093/api/v2/%.*s", STR(p->ip), STR(path));
    run_call(p->run, method, url, body, on_done, owner);
}
