// SPDX-License-Identifier: Apache-2.0
// A pair of real vmalerts with default flags as the senders, each with its datasource.
//
// The history gets the posts that must follow from the datasource's responses, not those that the
// vmalerts make. For the checker, an episode starts and ends with the first response that shows it.
#include "tests/sim/alertmanager/run.h"
#include "vmalert/app.h"

#define RESOLVED_RESEND_TIME DUR_MINUTES(12) // vmalert's 15 minutes, less its evaluation delay

static const struct plan_episode *episode_at(const struct plan_alert *a, mono_ns at)
{
    size_t started = plan_episodes_started(a, at);
    return started > 0 && at < a->episodes[started - 1].firing.until ? &a->episodes[started - 1]
                                                                     : NULL;
}

static void observe_end(struct run_observed *o, size_t episode, mono_ns at)
{
    struct period *firing = &o->alert.episodes[episode].firing;
    firing->until = MIN(firing->until, at);
}

// Returns the episode's number among the observed ones. A gap that no replica saw separates none.
static size_t observe_firing(struct run_observed *o, size_t planned, mono_ns at)
{
    size_t count = o->alert.episode_count;
    if (count == 0 ||
        (o->planned != planned && o->alert.episodes[count - 1].firing.until < FOREVER))
        o->alert.episodes[o->alert.episode_count++].firing = (struct period){at, FOREVER};
    struct period *firing = &o->alert.episodes[o->alert.episode_count - 1].firing;
    firing->from = MIN(firing->from, at);
    o->planned = planned;
    return o->alert.episode_count - 1;
}

// What the replica posts about an alert after a response that arrives at `at`.
static struct report evaluate(struct run_vmalert *v, size_t alert, mono_ns at, bool is_blind)
{
    const struct plan *p = &v->run->plan;
    struct run_observed *o = &v->run->observed[alert];
    struct run_vmalert_alert *a = &v->alerts[alert];
    const struct plan_episode *e =
        episode_at(&p->alerts[alert], sim_now(v->run->world) - v->planned->lag);
    bool was_firing = a->report.status == SEEN_FIRING || a->report.status == REMEMBERED_FIRING;
    if (e && !(is_blind && mask_has(v->planned->hidden_alerts, alert))) {
        size_t episode = observe_firing(o, (size_t)(e - p->alerts[alert].episodes), at);
        a->first_episode = was_firing ? a->first_episode : episode;
        a->report =
            (struct report){SEEN_FIRING, episode, .has_former_start = a->first_episode != episode};
    } else if (was_firing && is_blind) {
        a->report.status = REMEMBERED_FIRING;
    } else if (was_firing) {
        size_t latest = o->alert.episode_count - 1;
        a->report =
            (struct report){SEEN_RESOLVED, latest, .has_former_start = a->first_episode != latest};
        a->resolved_at = at;
        observe_end(o, a->report.episode, at);
    } else if (is_blind || at > a->resolved_at + RESOLVED_RESEND_TIME) {
        return (struct report){0};
    }
    a->report.ends_at = at + p->lifetime;
    return a->report;
}

// The value of a series is the number of its episode.
static void put_series(struct buf *out, struct run *run, size_t alert, size_t episode)
{
    buf_printf(out, "%s{\"metric\":", out->n ? "," : "");
    setup_put_labels_json(out, &run->plan.alerts[alert].labels);
    buf_printf(out, ",\"value\":[%.0f,\"%zu\"]}", dur_to_seconds(sim_true_time(run->world)),
               episode);
}

// The expression of a rule is its alert name.
static void on_query(void *owner, const struct http_exchange *x, struct sim_http_answer *answer)
{
    struct run_vmalert *v = owner;
    struct run *run = v->run;
    bool is_blind = period_has(v->planned->blind, sim_now(run->world));
    answer->delay = v->planned->response_time;
    struct post post = {.at = sim_now(run->world) + answer->delay, .peers = UINT32_MAX};
    defer(buf_done) struct buf result = {0};
    for (size_t i = 0; i < run->plan.alert_count; i++) {
        size_t name = run->plan.alerts[i].labels.values[ALERTNAME];
        if (str_find_str(x->query, str_c(setup_label_value(ALERTNAME, name))) == STR_NONE)
            continue;
        post.alerts[i] = evaluate(v, i, post.at, is_blind);
        if (post.alerts[i].status == SEEN_FIRING)
            put_series(&result, run, i, post.alerts[i].episode);
    }
    run_record_post(run, &post);
    if (is_blind && plan_has(&run->plan, WITH_QUERY_ERRORS)) {
        answer->status = 503;
        return;
    }
    buf_put_c(&result, ']');
    answer->body = arena_printf(
        &run->mem,
        "{\"status\":\"success\",%s\"data\":{\"resultType\":\"vector\",\"result\":[%.*s}}",
        is_blind ? "\"isPartial\":true," : "", STR(buf_str(&result)));
}

static void write_rules(const struct run *run, struct sim_node *machine)
{
    defer(buf_done) struct buf text = {0};
    buf_printf(&text, "groups:\n- name: all\n  interval: %.0fs\n  rules:\n",
               dur_to_seconds(run->plan.resend_interval));
    for (size_t i = 0; i < SETUP_VALUES; i++) {
        const char *name = setup_label_value(ALERTNAME, i);
        buf_printf(&text, "  - {alert: %s, expr: %s, annotations: {episode: 'e{{ $value }}'}}\n",
                   name, name);
    }
    sim_disk_put(machine, "/rules.yml", buf_str(&text));
}

static struct vmalert *start(struct run *run, struct sim_node *machine, str datasource_ip)
{
    struct arena *mem = &run->mem;
    char *argv[3 + PLAN_PEERS_MAX] = {
        "vmalert", "-rule=/rules.yml",
        arena_c(mem, arena_printf(mem, "-datasource.url=http://%.*s:8428", STR(datasource_ip)))};
    int argc = 3;
    for (size_t i = 0; i < run->plan.peer_count; i++)
        argv[argc++] = arena_c(
            mem, arena_printf(mem, "-notifier.url=http://%.*s:9093", STR(run->peers[i].ip)));
    struct err err = ERR_INIT;
    struct vmalert_options *opt = arena_new(mem, struct vmalert_options);
    struct flags flags = vmalert_flags(opt, mem);
    if (!flags_parse(&flags, argc, argv, mem, NULL, &err))
        panic("vmalert rejects its flags: %.*s", STR(err_str(&err)));
    opt->hostname = str_c(sim_node_name(machine));
    opt->mem = mem;
    struct vmalert *app = vmalert_new(sim_node_env(machine), opt, &err);
    if (!app)
        panic("vmalert does not start: %.*s", STR(err_str(&err)));
    return app;
}

void run_add_vmalerts(struct run *run)
{
    struct arena *mem = &run->mem;
    for (size_t i = 0; i < PLAN_REPLICAS; i++) {
        struct run_vmalert *v = &run->vmalerts[i];
        str ip = arena_printf(mem, "10.0.3.%zu", i + 1);
        *v = (struct run_vmalert){.run = run, .planned = &run->plan.replicas[i]};
        sim_http_service(run->world, arena_printf(mem, "datasource-%zu", i).p, ip.p, 8428, on_query,
                         v);
        v->machine = sim_node_new(run->world, arena_printf(mem, "vm-%zu", i).p,
                                  arena_printf(mem, "10.0.4.%zu", i + 1).p);
        write_rules(run, v->machine);
        v->app = start(run, v->machine, ip);
    }
}

void run_finish_vmalerts(struct run *run)
{
    struct plan *p = &run->plan;
    for (size_t i = 0; i < PLAN_REPLICAS; i++)
        run_until(run, p->replicas[i].blind.until);
    sim_run(run->world, p->replicas[1].lag + 2 * p->resend_interval);
    for (size_t i = 0; i < p->alert_count; i++) {
        run->observed[i].alert.labels = p->alerts[i].labels;
        p->alerts[i] = run->observed[i].alert;
    }
}

void run_kill_vmalerts(struct run *run)
{
    for (size_t i = 0; i < PLAN_REPLICAS && run->vmalerts[i].app; i++) {
        sim_node_crash(run->vmalerts[i].machine);
        vmalert_free(take(&run->vmalerts[i].app));
    }
}
