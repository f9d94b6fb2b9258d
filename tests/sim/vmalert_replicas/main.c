// SPDX-License-Identifier: Apache-2.0
// Each seed runs one random day and one of the scripted scenes.
#include "tests/sim/seeds.h"
#include "tests/sim/vmalert_replicas/site.h"

static void run_seed(uint64_t seed, UNUSED void *ctx)
{
    run_ordinary_day(seed);
    run_scene(seed);
}

int main(int argc, char **argv)
{
    return seeds_main(argc, argv, &(struct seeds){.run = run_seed, .count = 300});
}
