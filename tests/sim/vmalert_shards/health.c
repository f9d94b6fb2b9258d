// SPDX-License-Identifier: Apache-2.0
// Groups go to members that can do better, and only to those.
#include "tests/sim/vmalert_shards/scenarios.h"

static const struct rules PLAIN = {0};

static enum fault draw_fault(struct fleet *f, enum fault first, enum fault last)
{
    enum fault fault = (enum fault)(first + sim_random_below(f->world, last - first + 1));
    sim_note(f->world, "fault %d", fault);
    return fault;
}

static struct member *fail_one_member(struct fleet *f, enum fault fault)
{
    struct member *m = fleet_pick_holder(f);
    size_t held = member_group_count(m);
    m->fault = fault;
    sim_run(f->world, FAILOVER);
    assert_int_equal(member_group_count(m), 0);
    sim_run(f->world, 2 * INTERVAL); // the first to succeed may not be the next in line
    fleet_check_settled(f);
    assert_int_equal(fleet_metric(f, "tocsin_shard_groups_failed_over"), held);
    return m;
}

static void fail_over_and_back(struct fleet *f, enum fault fault)
{
    fleet_start(f, &PLAIN);
    uint64_t at_home = fleet_placement(f);
    bool fires_before = sim_chance(f->world, 70);
    if (fires_before)
        fleet_fire(f);
    struct member *m = fail_one_member(f, fault);
    if (!fires_before)
        fleet_fire(f);
    m->fault = NO_FAULT;
    sim_run(f->world, FAILBACK);
    assert_int_equal(fleet_placement(f), at_home);
    double probes = fleet_metric(f, "tocsin_shard_datasource_probes_total");
    fleet_resolve(f);
    assert_true(fleet_metric(f, "tocsin_shard_datasource_probes_total") == probes);
}

void member_without_datasource_fails_over(struct fleet *f)
{
    fail_over_and_back(f, draw_fault(f, SOURCE_ERRORS, SOURCE_IS_PARTIAL));
}

void member_without_notifiers_fails_over(struct fleet *f)
{
    fail_over_and_back(f, draw_fault(f, NOTIFIER_ERRORS, NOTIFIER_HANGS));
}

void shared_outage_moves_nothing(struct fleet *f)
{
    fleet_start(f, &PLAIN);
    f->is_hot = sim_chance(f->world, 50);
    fleet_fix_placement(f);
    for (int i = 0; i < 3; i++) {
        enum fault fault = draw_fault(f, SOURCE_ERRORS, NOTIFIER_HANGS);
        fleet_set_faults(f, fault);
        fleet_run(f, DUR_SECONDS(1), 8 * INTERVAL);
        if (fault == SOURCE_HANGS)
            return; // afterwards, a member whose query is still lost is worse than the others
        fleet_set_faults(f, NO_FAULT);
        fleet_run(f, 3 * INTERVAL, 4 * INTERVAL);
    }
}

void shared_outage_moves_nothing_back(struct fleet *f)
{
    fleet_start(f, &PLAIN);
    enum fault fault = sim_chance(f->world, 50) ? SOURCE_ERRORS : NOTIFIER_ERRORS;
    struct member *m = fail_one_member(f, fault);
    fleet_fix_placement(f);
    fleet_set_faults(f, fault);
    fleet_run(f, DUR_SECONDS(1), 8 * INTERVAL);
    fleet_set_faults(f, NO_FAULT);
    m->fault = fault;
    sim_run(f->world, 4 * INTERVAL);
}

void broken_rule_moves_nothing(struct fleet *f)
{
    const char *expr = sim_chance(f->world, 50) ? "broken" : "hanging";
    bool is_alone = sim_chance(f->world, 50);
    fleet_start(f, &PLAIN);
    for (size_t i = 0; i < f->count; i++)
        member_reload(&f->members[i], is_alone ? &(struct rules){.only_rule = expr}
                                               : &(struct rules){.first_rule = expr});
    sim_run(f->world, DUR_SECONDS(5));
    if (is_alone) // the new group may have started anywhere
        sim_run(f->world, 3 * INTERVAL);
    fleet_fix_placement(f);
    sim_run(f->world, 15 * INTERVAL);
    double probed_groups = is_alone ? 1 : str_eq(str_c(expr), S("hanging")) ? GROUPS : 0;
    assert_true(fleet_metric(f, "tocsin_shard_datasource_probes_total") <=
                15 * probed_groups * (double)f->count);
}

void blind_new_member_gets_nothing_by_reloads(struct fleet *f)
{
    fleet_start(f, &PLAIN);
    fleet_fire(f);
    struct member *m = fleet_pick_holder(f);
    member_stop(m);
    m->fault = draw_fault(f, SOURCE_ERRORS, NOTIFIER_HANGS);
    member_start(m);
    for (int round = 0; round < 6; round++) {
        fleet_run(f, 0, 2 * INTERVAL);
        str fields = arena_printf(&f->mem, "annotations: {round: r%d},", round);
        for (size_t i = 0; i < f->count; i++)
            member_reload(&f->members[i], &(struct rules){.rule_fields = fields.p});
    }
    sim_run(f->world, FAILOVER);
    assert_int_equal(member_group_count(m), 0);
    fleet_resolve(f);
}

void flapping_datasource_resolves_nothing(struct fleet *f)
{
    fleet_start(f, &PLAIN);
    uint64_t at_home = fleet_placement(f);
    fleet_fire(f);
    struct member *m = fleet_pick_holder(f);
    for (int i = 0; i < 12; i++) {
        m->fault = i % 2 ? NO_FAULT : SOURCE_ERRORS;
        fleet_run(f, DUR_SECONDS(1), 4 * INTERVAL);
    }
    sim_run(f->world, FAILOVER);
    assert_int_equal(fleet_placement(f), at_home);
    fleet_resolve(f);
}

// Whatever came before, including stops and crashes.
void last_healthy_member_evaluates_everything(struct fleet *f)
{
    fleet_start(f, &PLAIN);
    for (int i = 0; i < 8; i++) {
        struct member *m = &f->members[sim_random_below(f->world, f->count)];
        m->fault = draw_fault(f, NO_FAULT, NOTIFIER_HANGS);
        if (sim_chance(f->world, 30)) {
            (sim_chance(f->world, 50) ? member_kill : member_stop)(m);
            fleet_run(f, 0, INTERVAL);
            member_start(m);
        }
        fleet_run(f, 0, 3 * INTERVAL);
    }
    fleet_set_faults(f, draw_fault(f, SOURCE_ERRORS, NOTIFIER_HANGS));
    f->members[sim_random_below(f->world, f->count)].fault = NO_FAULT;
    sim_run(f->world, DUR_MINUTES(5)); // its own queries may hang for so long
    fleet_fire(f);
    sim_run(f->world, 4 * INTERVAL);
}
