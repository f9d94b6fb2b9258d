// SPDX-License-Identifier: Apache-2.0
// sim_alertmanager: draws a world from each seed (plan.h), plays it (run.h) and checks what the
// destinations received (checker.h). It takes the options of tests/sim/seeds.h, and:
//
//   --seed N       also prints the configuration and the timeline of the first violation's group
//   --all-groups   with --seed: the timeline of every group
//   --posts        with --seed: the timeline also has the senders' posts
//   --links        people acknowledge by the link in the latest page, instead of through the API
//   --no-acks      leaves acknowledgements and escalations out of the worlds that have them
//   --no-waits     leaves fallbacks and long escalation waits out of the worlds that have them
//   --no-old       leaves the script's short, backdated alerts out of the worlds that have them
//   --no-limits    leaves max_alerts and a long Retry-After out of the worlds that have them
//   --same-urls    leaves out the edits that change a URL, or delete a receiver that shares one
//   --free-memory  leaves out the full budget at restarts
//   --single-fault leaves out those two, the receiver outage and the long rollout
//   --small        leaves the hundreds of alerts out of the worlds that have them
//   --expect RULE  a known defect: violations of this rule do not fail the run; may be repeated
//   --except FILE  skips the seeds that a line of this file has with --expect; ignores empty
//                  lines and those that start with #
//   --only-serious only a serious violation (is_serious) fails the run; the others are printed
//   --allowances   prints for each allowance (allowance.c) how many seeds fail without it
//   --without NAME switches off that allowance, or all of that class; may be repeated
//   --world KIND   skips the seeds of other kinds (faults.c)
//   --with NAME    skips the seeds without that feature (plan.c)
//
// Exit status: 0 no violation, 1 a seed crashed, 2 bad options, 3 violations and no crash.
#define BANNED_ALLOW_IMPURE // a test runner
#include <stdatomic.h>
#include <sys/mman.h>

#include "tests/sim/alertmanager/run.h"
#include "tests/sim/alertmanager/timeline.h"
#include "tests/sim/seeds.h"

#define SEEDS          1500
#define EXIT_USAGE     2
#define EXIT_VIOLATION 3

struct batch { // in memory that the processes of all jobs share
    const char *world, *feature;
    const char *expected_rules[4];
    size_t expected_count;
    const char *known_defects_path;
    struct run_options options;
    struct allowances allowances;
    bool prints_timeline, prints_all_groups, prints_posts, counts_allowances;
    bool fails_only_serious;
    atomic_ullong seeds_using[ALLOWANCES];
    atomic_ullong seeds, violating_seeds, failed_seeds, requests, excused_duplicates;
};

static void print_verdict(const struct plan *plan, const struct violation *first)
{
    defer(buf_done) struct buf line = {0};
    plan_put_summary(&line, plan);
    if (first)
        buf_printf(&line, " %s at %.1f s: %.*s", first->rule, dur_to_seconds(first->at),
                   STR(first->text));
    printf("%.*s\n", STR(buf_str(&line)));
    fflush(stdout);
}

static bool is_expected(const struct batch *batch, const struct violation *v)
{
    for (size_t i = 0; i < batch->expected_count; i++) {
        if (strcmp(v->rule, batch->expected_rules[i]) == 0)
            return true;
    }
    return false;
}

static const struct violation *first_unexpected(const struct batch *batch, const struct checker *c)
{
    const struct violation *v = c->violations;
    while (v && is_expected(batch, v))
        v = v->next;
    return v;
}

// A lost or misdirected notification, a false "resolved", or an incident that stays open.
static bool is_serious(const struct violation *v)
{
    static const char *const PREFIXES[] = {"lost-",          "incomplete",  "misrouted",
                                           "false-resolved", "false-close", "wrong-status",
                                           "left-open"};
    for (size_t i = 0; i < ARRAY_LEN(PREFIXES); i++) {
        if (strncmp(v->rule, PREFIXES[i], strlen(PREFIXES[i])) == 0)
            return true;
    }
    return false;
}

static const struct violation *first_failing(const struct batch *batch, const struct checker *c)
{
    const struct violation *v = c->violations;
    while (v && (is_expected(batch, v) || (batch->fails_only_serious && !is_serious(v))))
        v = v->next;
    return v;
}

// A seed that has passed uses an allowance if it fails without that one.
static void count_allowances(struct batch *batch, const struct run *run,
                             const struct checker *passed)
{
    for (size_t i = 0; i < ALLOWANCES; i++) {
        if (!passed->allowances.is_reached[i] || passed->allowances.is_off[i])
            continue;
        defer(checker_done) struct checker checker = {.allowances = batch->allowances};
        checker.allowances.is_off[i] = true;
        checker_run(&checker, &run->plan, &run->history);
        batch->seeds_using[i] += first_unexpected(batch, &checker) != NULL;
    }
}

// Unused allowances are listed only for several seeds.
static void print_allowances(const struct batch *batch)
{
    defer(buf_done) struct buf table = {0};
    for (enum allowance i = 0; i < ALLOWANCES; i++) {
        if (batch->seeds_using[i] > 0 || batch->seeds > 1)
            allowance_put_row(&table, i, batch->seeds_using[i]);
    }
    if (buf_str(&table).n > 0)
        printf(" seeds  fail without the allowance\n%.*s", STR(buf_str(&table)));
}

static bool is_known_defect(const char *path, uint64_t seed)
{
    FILE *list = fopen(path, "r");
    if (!list) {
        perror(path);
        exit(EXIT_USAGE);
    }
    bool is_known = false;
    for (char line[256]; !is_known && fgets(line, sizeof(line), list);)
        is_known =
            char_is_digit(line[0]) && strtoull(line, NULL, 10) == seed && strstr(line, "--expect");
    (void)fclose(list);
    return is_known;
}

static void check_seed(uint64_t seed, void *owner)
{
    struct batch *batch = owner;
    if (batch->known_defects_path && is_known_defect(batch->known_defects_path, seed))
        return;
    if (batch->world && strcmp(batch->world, world_kind_of(seed)->name) != 0)
        return;
    struct run *run = run_new(seed, batch->options);
    if (batch->feature && !plan_has_named(&run->plan, batch->feature)) {
        run_free(run);
        return;
    }
    run_play(run);
    defer(checker_done) struct checker checker = {.allowances = batch->allowances};
    checker_run(&checker, &run->plan, &run->history);
    const struct violation *failing = first_failing(batch, &checker);
    const struct violation *first = failing ?: first_unexpected(batch, &checker);
    if (!first && batch->counts_allowances)
        count_allowances(batch, run, &checker);
    if (batch->expected_count > 0)
        printf("expected failure of seed %llu: %s\n", (unsigned long long)seed,
               first == checker.violations ? "does not occur" : checker.violations->rule);
    fflush(stdout);
    if (batch->prints_timeline && seeds_log_level())
        sim_dump_log(run->world, stderr);
    if (batch->prints_timeline)
        timeline_print(&checker, first && !batch->prints_all_groups ? first->inbox : NULL,
                       batch->prints_posts);
    if (batch->prints_timeline || first)
        print_verdict(&run->plan, first);
    batch->seeds++;
    batch->violating_seeds += first != NULL;
    batch->failed_seeds += failing != NULL;
    batch->requests += run->history.notification_count;
    batch->excused_duplicates += checker.excused_count;
    run_free(run);
}

// Removes this program's own options from argv, and returns the new argc.
static int take_options(struct batch *batch, int argc, char **argv)
{
    int kept = 1;
    for (int i = 1; i < argc; i++) {
        str name = str_c(argv[i]);
        batch->prints_timeline |= str_eq(name, S("--seed"));
        if (str_eq(name, S("--all-groups")))
            batch->prints_all_groups = true;
        else if (str_eq(name, S("--posts")))
            batch->prints_posts = true;
        else if (str_eq(name, S("--no-acks")))
            batch->options.omits_acks = true;
        else if (str_eq(name, S("--links")))
            batch->options.uses_links = true;
        else if (str_eq(name, S("--no-waits")))
            batch->options.omits_waits = true;
        else if (str_eq(name, S("--no-old")))
            batch->options.omits_old_alerts = true;
        else if (str_eq(name, S("--no-limits")))
            batch->options.omits_limits = true;
        else if (str_eq(name, S("--single-fault")))
            batch->options.has_single_fault = true;
        else if (str_eq(name, S("--same-urls")))
            batch->options.omits_url_edits = true;
        else if (str_eq(name, S("--free-memory")))
            batch->options.omits_full_budget = true;
        else if (str_eq(name, S("--small")))
            batch->options.is_small = true;
        else if (str_eq(name, S("--only-serious")))
            batch->fails_only_serious = true;
        else if (str_eq(name, S("--allowances")))
            batch->counts_allowances = true;
        else if (str_eq(name, S("--without")) && i + 1 < argc &&
                 allowances_switch_off(&batch->allowances, str_c(argv[i + 1])))
            i++;
        else if (str_eq(name, S("--world")) && i + 1 < argc)
            batch->world = argv[++i];
        else if (str_eq(name, S("--expect")) && i + 1 < argc &&
                 batch->expected_count < ARRAY_LEN(batch->expected_rules))
            batch->expected_rules[batch->expected_count++] = argv[++i];
        else if (str_eq(name, S("--except")) && i + 1 < argc)
            batch->known_defects_path = argv[++i];
        else if (str_eq(name, S("--with")) && i + 1 < argc)
            batch->feature = argv[++i];
        else
            argv[kept++] = argv[i];
    }
    argv[kept] = NULL;
    return kept;
}

int main(int argc, char **argv)
{
    struct batch *batch =
        mmap(NULL, sizeof(*batch), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (batch == MAP_FAILED) {
        perror("mmap");
        return EXIT_FAILURE;
    }
    argc = take_options(batch, argc, argv);
    int status =
        seeds_main(argc, argv, &(struct seeds){.run = check_seed, .ctx = batch, .count = SEEDS});
    if (batch->counts_allowances)
        print_allowances(batch);
    printf("sim_alertmanager: %llu seeds checked, %llu with violations; "
           "%llu requests, %llu excused duplicates\n",
           batch->seeds, batch->violating_seeds, batch->requests, batch->excused_duplicates);
    if (status != 0)
        return status;
    if (batch->seeds == 0)
        return EXIT_USAGE;
    return batch->failed_seeds > 0 ? EXIT_VIOLATION : EXIT_SUCCESS;
}
