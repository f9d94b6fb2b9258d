// SPDX-License-Identifier: Apache-2.0
// Runs the seeds and sums up.
// --without NAME, before all other options: with one of the safeguards gone (safeguards.c).
#define BANNED_ALLOW_IMPURE // a test runner
#include <sys/mman.h>

#include "tests/sim/alertmanager/lab.h"

#define SEEDS 2000

static void run_seed(uint64_t seed, void *ctx)
{
    struct totals *totals = ctx;
    struct lab *lab = lab_new(seed, totals);
    enum scenario scenario = lab->plan.scenario;
    scenario_run(lab);
    totals->seeds[scenario]++;
    totals->messages[scenario] += lab->messages;
    totals->duplicates[scenario] += lab->duplicates;
    totals->known_duplicates[scenario] += lab->known_duplicates;
    lab_free(lab);
}

// How often kill -9 struck at each step: whoever did the step, the peers behind it, all at once.
// False: a cell is empty.
static bool print_kills(const struct totals *t)
{
    static const char *const steps[CRASH_STEP_COUNT] = {"before", "sent", "answered", "logged",
                                                        "heard"};
    bool is_complete = true;
    for (size_t step = 0; step < CRASH_STEP_COUNT; step++) {
        printf("  kill -9 %-9s", steps[step]);
        for (size_t victim = 0; victim <= PEERS_MAX; victim++) {
            printf("%6llu", t->kills[step][victim]);
            is_complete &= t->kills[step][victim] > 0;
        }
        printf(" (all)\n");
    }
    return is_complete;
}

static void print_totals(const struct totals *t)
{
    unsigned long long seeds = 0, messages = 0, duplicates = 0;
    for (size_t i = 0; i < SCENARIO_COUNT; i++) {
        printf("  %-10s %6llu seeds %8llu notifications %6llu duplicates, %llu known by their "
               "keys\n",
               scenario_names[i], t->seeds[i], t->messages[i], t->duplicates[i],
               t->known_duplicates[i]);
        seeds += t->seeds[i];
        messages += t->messages[i];
        duplicates += t->duplicates[i];
    }
    printf("sim_alertmanager: %llu seeds, %llu notifications, %llu duplicates (none in healthy, "
           "lossy, failing and busy worlds)\n",
           seeds, messages, duplicates);
}

int main(int argc, char **argv)
{
    struct totals *totals =
        mmap(NULL, sizeof(*totals), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (totals == MAP_FAILED) {
        perror("mmap");
        return 1;
    }
    if (argc > 2 && str_eq(str_c(argv[1]), S("--without"))) {
        if (!safeguard_choose(str_c(argv[2])))
            return 2;
        argv += 2, argc -= 2;
    }
    int status = seeds_main(argc, argv,
                            &(struct seeds){
                                .run = run_seed,
                                .ctx = totals,
                                .count = SEEDS,
                            });
    bool is_complete = print_kills(totals);
    print_totals(totals);
    if (!is_complete && argc == 1) {
        printf("sim_alertmanager: some steps were never struck\n");
        status = 1;
    }
    if (argc == 1 && !safeguards_are_watched(run_seed, totals))
        status = 1;
    munmap(totals, sizeof(*totals));
    return status;
}
