// SPDX-License-Identifier: Apache-2.0
// Which sample a rule waits for if another group records it, at another interval.
#include "rules/group/prompt.h"

#include "tests/support/check.h"
#include "tests/support/fake_env.h"
#include "tests/unit/rules/one_step.h"

struct row { // timestamps count from midnight
    int recorder_interval_s, reader_interval_s;
    int recorded_s; // the recorder's last sample, which no query shows yet
    int read_s;
    bool waits;
};

static bool is_write_behind(UNUSED void *owner)
{
    return false;
}

static struct group_conf conf_of(struct rule_conf *rule, int interval_s)
{
    return (struct group_conf){.name = rule->name,
                               .interval = DUR_SECONDS(interval_s),
                               .eval_alignment = true,
                               .rules = rule,
                               .rule_count = 1};
}

static bool reader_waits(const struct row *row)
{
    defer(fake_env_done) struct fake_env fake;
    fake_env_init(&fake);
    struct map recorders = {0};
    struct rules_counters counters = {0};
    struct rules_shared shared = {.env = &fake.env,
                                  .templates.env = &fake.env,
                                  .counters = &counters,
                                  .recorders = &recorders,
                                  .eval_delay = DUR_SECONDS(30),
                                  .prompt_delay = DUR_SECONDS(5)};
    struct group_hooks hooks = {.is_write_behind = is_write_behind};
    struct rule_files files = {.refs = 1};
    struct rule_conf record = {.name = S("a"), .expr = S("raw"), .is_recording = true};
    struct rule_conf alert = {.name = S("A"), .expr = S("a")};
    struct group_conf confs[] = {conf_of(&record, row->recorder_interval_s),
                                 conf_of(&alert, row->reader_interval_s)};
    struct group *recorder = group_new(&shared, &hooks, &files, &confs[0], false);
    struct group *reader = group_new(&shared, &hooks, &files, &confs[1], false);
    prompt_set_groups(&recorders, (struct group *[]){recorder, reader}, 2);
    any_rule_base(&recorder->rules[0])->progress = (struct rule_progress){
        .ts = fake.now + DUR_SECONDS(row->recorded_s),
        .probe_at = INT64_MAX,
        .is_unseen = true,
        .is_flushed = true,
    };

    time_ns ts = fake.now + DUR_SECONDS(row->read_s);
    reader->eval_ts = fake.now = ts + shared.prompt_delay;
    struct prompt_round *round = prompt_round_new(reader, ts, NULL, NULL);
    size_t rule;
    bool runs = prompt_round_next(round, &rule, &ts);

    prompt_round_free(round);
    prompt_set_groups(&recorders, NULL, 0);
    group_free(reader);
    group_free(recorder);
    return !runs;
}

static void the_recorders_interval_selects_the_sample(UNUSED void **state)
{
    static const struct row ROWS[] = {
        {60, 60, .recorded_s = 60, .read_s = 60, .waits = true},
        {60, 10, .recorded_s = 60, .read_s = 70, .waits = true},
        {60, 10, .recorded_s = 60, .read_s = 50, .waits = false},
        {40, 60, .recorded_s = 40, .read_s = 60, .waits = true},
        {40, 60, .recorded_s = 0, .read_s = 60, .waits = false},
    };
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        if (reader_waits(&ROWS[i]) != ROWS[i].waits)
            fail_msg("row %zu", i);
    }
}

int test_prompt(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_recorders_interval_selects_the_sample),
    };
    return run_group("prompt", tests);
}
