// SPDX-License-Identifier: Apache-2.0
// One vmalert in the scene, with reloads; at some seeds also several (members.c).
#include "tests/sim/vmalert/scene.h"

#define ROUNDS            60
#define SEEDS_PER_CLUSTER 25 // it has so many more events

static const char RULES[] =
    "groups:\n"
    "- name: g\n"
    "  interval: 10s\n"
    "  rules:\n"
    "  - alert: Never\n"
    "    expr: nothing\n"
    "  - alert: Hot0\n"
    "    expr: temp > 50\n"
    "    for: 20s\n"
    "    annotations: {summary: '{{ $value }} {{ query \"temp\" | first | value }}'}\n";

static void put_rules(struct sim_node *node)
{
    struct buf text = {0};
    buf_put(&text, str_c(RULES));
    for (int i = 1; i < ALERTS; i++)
        buf_printf(&text, "  - {alert: Hot%d, expr: temp > 50, for: 20s}\n", i);
    sim_disk_put(node, "/rules/a.yml", buf_str(&text));
    buf_done(&text);
}

static void change_something(struct scene *s, struct sim_node *node, struct vmalert *app)
{
    switch (sim_random_below(s->world, 7)) {
    case 0:
        scene_flip_datasource(s);
        return;
    case 1:
        vmalert_reload(app, true);
        assert_null(app->reload.error);
        return;
    case 2: // the folder is replaced, and read in the moment in which it is empty
        sim_disk_remove(node, "/rules/a.yml");
        vmalert_reload(app, false);
        assert_true(app->group_count > 0);
        put_rules(node);
        return;
    case 3:
        scene_flip_manager(s);
        return;
    default:
        scene_flip_metric(s);
        return;
    }
}

static void run_seed(uint64_t seed, void *ctx)
{
    (void)ctx;
    struct scene s;
    scene_init(&s, seed);
    struct sim_node *node = sim_node_new(s.world, "vm", "10.0.0.1");
    put_rules(node);
    struct vmalert *app = scene_start(&s, node, "");
    sim_on_event(s.world, scene_check, &s);
    for (int round = 0; round < ROUNDS; round++) {
        sim_run(s.world, DUR_SECONDS(5 + (int64_t)sim_random_below(s.world, 60)));
        if (sim_chance(s.world, 40))
            change_something(&s, node, app);
    }
    if (!s.is_ds_well)
        scene_flip_datasource(&s);
    sim_run(s.world, DATASOURCE_RECOVERY_MAX + SETTLING_TIME + INTERVAL);
    sim_on_event(s.world, NULL, NULL);
    scene_stop(&s, app);
    scene_done(&s);
    run_missing_data(seed);
    if (seed % SEEDS_PER_CLUSTER == 1)
        run_members(seed);
}

int main(int argc, char **argv)
{
    return seeds_main(argc, argv, &(struct seeds){.run = run_seed, .count = 300});
}
