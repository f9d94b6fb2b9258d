// SPDX-License-Identifier: Apache-2.0
// Draws a night for each seed.
#include "tests/sim/escalations/night.h"
#include "tests/sim/seeds.h"

#define BURST_COUNT 4
#define MARGIN      DUR_SECONDS(15) // between a gap and the shortest wait

static dur_ns draw(struct sim_world *world, dur_ns min, dur_ns max)
{
    return min + DUR_MS(sim_random_below(world, (uint64_t)((max - min) / DUR_MS(1)) + 1));
}

static void draw_routes(struct night *n, struct sim_world *world)
{
    for (size_t i = 0; i < LEVEL_COUNT; i++) {
        n->waits[i] = i == 0 ? DUR_SECONDS(sim_random_below(world, 40))
                             : n->waits[i - 1] + DUR_SECONDS(40 + sim_random_below(world, 200));
        n->intervals[i] = DUR_SECONDS(10 + sim_random_below(world, 80));
    }
    unsigned all = (1U << LEVEL_COUNT) - 1;
    if (sim_chance(world, 60))
        n->muted_levels = sim_chance(world, 50) ? all : (unsigned)sim_random_below(world, all);
    n->mute_interval.from =
        DUR_MINUTES(1 + sim_random_below(world, 40)) - sim_true_time(world) % DUR_MINUTES(1);
    n->mute_interval.until = n->mute_interval.from + DUR_MINUTES(1 + sim_random_below(world, 15));
}

// In a long burst, every second episode outlasts a flush of the person on call, and one of a level.
static mono_ns draw_burst(struct night *n, struct sim_world *world, mono_ns at)
{
    const dur_ns two_flushes = DUR_SECONDS(190), top = n->waits[LEVEL_COUNT - 1];
    struct burst b = {.lasts.from = at,
                      .is_acknowledged = sim_chance(world, 30),
                      .is_long = sim_chance(world, 25)};
    mono_ns unmuted_at = MAX(at, n->muted_levels ? n->mute_interval.until : 0);
    mono_ns end = b.is_long ? unmuted_at + top + LEVEL_COUNT * (2 * n->waits[1] + 2 * two_flushes)
                            : at + draw(world, 0, 2 * top);
    for (size_t i = 0; b.lasts.until <= end; i++) {
        b.lasts.until =
            at + (b.is_long && i % 2 ? two_flushes : draw(world, DUR_SECONDS(2), two_flushes / 2));
        vec_push(&n->episodes,
                 (struct episode){sim_random_below(world, ALERT_COUNT), {at, b.lasts.until}});
        at = b.lasts.until + draw(world, DUR_SECONDS(2), n->waits[1] - MARGIN);
    }
    vec_push(&n->bursts, b);
    return b.is_acknowledged ? at : b.lasts.until + draw(world, n->waits[1] + MARGIN, top);
}

static void run_seed(uint64_t seed, UNUSED void *ctx)
{
    struct sim_world *world =
        sim_world_new(&(struct sim_options){.seed = seed, .log_level = seeds_log_level()});
    struct night n = {.peer_count = sim_chance(world, 10) ? PEERS_MAX : 1};
    draw_routes(&n, world);
    for (mono_ns at = DUR_SECONDS(30); n.bursts.count < BURST_COUNT;)
        at = draw_burst(&n, world, at);
    night_run(&n, world);
    night_judge(&n);
    sim_world_free(world);
    vec_done(&n.episodes);
    vec_done(&n.bursts);
    vec_done(&n.messages);
}

int main(int argc, char **argv)
{
    return seeds_main(argc, argv, &(struct seeds){.run = run_seed, .count = 10000});
}
