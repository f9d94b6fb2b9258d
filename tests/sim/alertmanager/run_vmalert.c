// SPDX-License-Identifier: Apache-2.0
// A pair of real vmalerts with default flags as the senders, and their datasource.
#include "tests/sim/alertmanager/run.h"
#include "vmalert/app.h"

// For the checker, an episode starts and ends with the first query that sees the change.
static void observe(mono_ns *observed, mono_ns changed, mono_ns now)
{
    if (*observed == changed && changed < now)
        *observed = now;
}

// The value of a series is the number of its episode.
static void put_series(struct buf *out, struct run *run, size_t alert)
{
    const struct plan_alert *series = &run->series[alert];
    mono_ns now = sim_now(run->world);
    for (size_t e = 0; e < series->episode_count; e++) {
        struct period firing = series->episodes[e].firing;
        struct period *observed = &run->plan.alerts[alert].episodes[e].firing;
        observe(&observed->from, firing.from, now);
        observe(&observed->until, firing.until, now);
        if (!period_has(firing, now))
            continue;
        buf_printf(out, "%s{\"metric\":", out->n ? "," : "");
        setup_put_labels_json(out, &series->labels);
        buf_printf(out, ",\"value\":[%.0f,\"%zu\"]}", dur_to_seconds(sim_true_time(run->world)), e);
    }
}

// The expression of a rule is its alert name.
static void on_query(void *owner, const struct http_exchange *x, struct sim_http_answer *answer)
{
    struct run *run = owner;
    defer(buf_done) struct buf result = {0};
    for (size_t i = 0; i < run->plan.alert_count; i++) {
        const char *name = setup_label_value(ALERTNAME, run->series[i].labels.values[ALERTNAME]);
        if (str_find_str(x->query, str_c(name)) != STR_NONE)
            put_series(&result, run, i);
    }
    buf_put_c(&result, ']');
    answer->body = arena_printf(
        &run->mem, "{\"status\":\"success\",\"data\":{\"resultType\":\"vector\",\"result\":[%.*s}}",
        STR(buf_str(&result)));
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

static struct vmalert *start(struct run *run, struct sim_node *machine)
{
    struct arena *mem = &run->mem;
    char *argv[3 + PLAN_PEERS_MAX] = {"vmalert", "-rule=/rules.yml",
                                      "-datasource.url=http://10.0.3.1:8428"};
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
    memcpy(run->series, run->plan.alerts, sizeof(run->series));
    sim_http_service(run->world, "datasource", "10.0.3.1", 8428, on_query, run);
    for (size_t i = 0; i < RUN_VMALERTS; i++) {
        struct sim_node *machine = sim_node_new(run->world, arena_printf(&run->mem, "vm-%zu", i).p,
                                                arena_printf(&run->mem, "10.0.4.%zu", i + 1).p);
        write_rules(run, machine);
        run->vmalerts[i].machine = machine;
        run->vmalerts[i].app = start(run, machine);
    }
}

void run_kill_vmalerts(struct run *run)
{
    for (size_t i = 0; i < RUN_VMALERTS && run->vmalerts[i].app; i++) {
        sim_node_crash(run->vmalerts[i].machine);
        vmalert_free(take(&run->vmalerts[i].app));
    }
}
