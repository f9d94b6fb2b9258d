// SPDX-License-Identifier: Apache-2.0
// Up to four vmalerts that share the groups out, once or twice each. They come, go, crash, freeze
// and lose sight of each other, one at a time.
//
// Checked beside all that holds for one: no group goes two intervals without a query; no alert
// begins anew; after each mishap every group is back at exactly as many members as it should have.
#include "tests/sim/vmalert/scene.h"

#define MEMBERS 4
#define ROUNDS  24
#define LATENCY DUR_SECONDS(4) // of a query whose packets are lost again and again

struct fleet {
    struct scene scene;
    struct sim_node *nodes[MEMBERS];
    struct vmalert *apps[MEMBERS]; // NULL: does not run
    size_t replicas, running;
    bool is_split; // so that some evaluate groups whose alerts they could not get
};

static void check(struct sim_world *w, void *ctx)
{
    struct fleet *f = ctx;
    struct scene *s = &f->scene;
    scene_check(w, s);
    if (!s->is_ds_well || sim_now(w) - s->well_since < SETTLING_TIME)
        return;
    dur_ns calm = sim_now(w) - MAX(s->changed_at, s->well_since);
    for (size_t i = 0; i < ALERTS; i++) {
        assert_true(sim_now(w) - s->asked_at[i] <= 2 * INTERVAL + LATENCY);
        if (!f->is_split && s->is_hot && !s->managers[0].is_silent)
            assert_true(s->managers[0].starts_at[i] <= sim_true_time(w) - calm + SETTLING_TIME);
    }
}

static bool is_shared_out(void *ctx)
{
    const struct fleet *f = ctx;
    for (size_t i = 0; i < ALERTS; i++) {
        size_t holders = 0;
        for (size_t j = 0; j < MEMBERS; j++)
            holders += f->apps[j] && !f->apps[j]->groups[i]->is_resting;
        if (holders != MIN(f->replicas, f->running))
            return false;
    }
    return true;
}

// Each edition has the groups in another file, and so with other IDs.
static void put_rules(struct sim_node *node, bool is_moved)
{
    defer(buf_done) struct buf text = {0};
    buf_put(&text, S("groups:\n"));
    for (int i = 0; i < ALERTS; i++)
        buf_printf(&text,
                   "- {name: g%d, interval: 10s, rules: [{alert: Hot%d, expr: temp > 5%d, for: "
                   "20s, annotations: {summary: '77 {{ $value }}'}}]}\n",
                   i, i, i);
    sim_disk_remove(node, is_moved ? "/rules/a.yml" : "/rules/b.yml");
    sim_disk_put(node, is_moved ? "/rules/b.yml" : "/rules/a.yml", buf_str(&text));
}

// They do not agree on how many they are.
static void start(struct fleet *f, size_t i)
{
    str flags = arena_printf(
        &f->scene.mem,
        "-cluster.memberNum=vm-%zu -cluster.membersCount=%zu -cluster.replicationFactor=%zu "
        "-cluster.peer=10.0.0.1:8880,10.0.0.2:8880,10.0.0.3:8880,10.0.0.4:8880",
        i, MAX(i + 1, (size_t)3), f->replicas);
    f->apps[i] = scene_start(&f->scene, f->nodes[i], flags.p);
    f->running++;
}

static void stop(struct fleet *f, size_t i)
{
    scene_stop(&f->scene, take(&f->apps[i]));
    sim_node_restart(f->nodes[i]);
    f->running--;
}

static void run_a_while(struct fleet *f)
{
    sim_run(f->scene.world, DUR_MS((int64_t)sim_random_below(f->scene.world, 60000)));
}

static void crash(struct fleet *f, size_t i)
{
    if (sim_chance(f->scene.world, 50))
        sim_node_crash(f->nodes[i]);
    else
        sim_node_power_loss(f->nodes[i]);
    vmalert_free(take(&f->apps[i]));
    f->running--;
    run_a_while(f);
    sim_node_restart(f->nodes[i]);
}

static bool is_idle(void *ctx)
{
    const struct vmalert *v = ctx;
    bool is = notifier_queue_stats(notifiers_at(v->notifiers, 0)->queue).is_idle &&
              notifier_queue_stats(notifiers_at(v->notifiers, 1)->queue).is_idle;
    for (size_t i = 0; i < ALERTS; i++)
        is &= !v->groups[i]->iteration;
    return is;
}

// What begins meanwhile is not new to it when it goes on. It is frozen between evaluations: one
// that was under way would be told late, as by any vmalert of a pair.
static void freeze(struct fleet *f, size_t i)
{
    if (!sim_run_until(f->scene.world, is_idle, f->apps[i], DUR_SECONDS(1)))
        return;
    sim_node_freeze(f->nodes[i]);
    sim_run(f->scene.world, INTERVAL);
    if (!f->scene.is_hot)
        scene_flip_metric(&f->scene);
    sim_run(f->scene.world, 2 * SETTLING_TIME);
    sim_node_thaw(f->nodes[i]);
}

// It comes back, and sees nobody.
static void restart_apart(struct fleet *f, size_t i)
{
    static const char *const SIDES[] = {"0 | 1 2 3", "1 | 0 2 3", "2 | 0 1 3", "3 | 0 1 2"};
    stop(f, i);
    f->is_split = true;
    sim_partition(f->scene.world, SIDES[i]);
    start(f, i);
    run_a_while(f);
    sim_heal(f->scene.world);
}

static void trouble_member(struct fleet *f, size_t i)
{
    struct scene *s = &f->scene;
    uint64_t what = sim_random_below(s->world, s->is_ds_well ? 6 : 2 + f->replicas);
    sim_note(s->world, "trouble %d for member %zu", (int)what, i);
    if (f->replicas == 1 && (what == 3 || what == 4))
        s->changed_at =
            sim_now(s->world); // nobody else has its alerts, and there is no remote read
    switch (what) {
    case 0:
        stop(f, i);
        return;
    case 1:
        stop(f, i);
        start(f, i);
        return;
    case 2:
        put_rules(f->nodes[i], sim_chance(s->world, 50));
        vmalert_reload(f->apps[i], true);
        return;
    case 3:
        crash(f, i);
        return;
    case 4:
        freeze(f, i);
        return;
    default:
        restart_apart(f, i);
        return;
    }
}

static void play_round(struct fleet *f)
{
    struct scene *s = &f->scene;
    size_t i = sim_random_below(s->world, MEMBERS);
    if (sim_chance(s->world, s->is_hot ? 15 : 50))
        scene_flip_metric(s);
    if (sim_chance(s->world, s->is_ds_well ? 10 : 50))
        scene_flip_datasource(s);
    if (sim_chance(s->world, 5))
        scene_flip_manager(s);
    if (!f->apps[i])
        start(f, i);
    else if (f->running > 1)
        trouble_member(f, i);
    sim_run(s->world, 2 * INTERVAL);
    assert_true(
        sim_run_until(s->world, is_shared_out, f, s->is_ds_well ? 3 * INTERVAL : DUR_MINUTES(5)));
    sim_run(s->world, INTERVAL + LATENCY + DUR_MS((int64_t)sim_random_below(s->world, 10000)));
    f->is_split = false;
}

void run_members(uint64_t seed)
{
    struct fleet f = {.replicas = 1 + seed % 2};
    struct scene *s = &f.scene;
    scene_init(s, seed);
    for (size_t i = 0; i < MEMBERS; i++) {
        f.nodes[i] = sim_node_new(s->world, arena_printf(&s->mem, "%zu", i).p,
                                  arena_printf(&s->mem, "10.0.0.%zu", i + 1).p);
        put_rules(f.nodes[i], false);
        start(&f, i);
    }
    sim_on_event(s->world, check, &f);
    for (int round = 0; round < ROUNDS; round++)
        play_round(&f);
    sim_on_event(s->world, NULL, NULL);
    for (size_t i = 0; i < MEMBERS; i++) {
        if (f.apps[i])
            stop(&f, i);
    }
    scene_done(s);
}
