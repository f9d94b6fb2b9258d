// SPDX-License-Identifier: Apache-2.0
// A peer with wrong settings is reported without a gap, until they are corrected.
#include "tests/sim/gossip/lab.h"

#define NOTHING (-1)

static void expect_for(struct lab *lab, int seconds, int cause)
{
    for (int i = 0; i < seconds; i++) {
        defer(arena_done) struct arena mem = {0};
        size_t count;
        sim_run(lab->world, DUR_SECONDS(1));
        const struct cluster_absent *absent =
            cluster_absent_peers(lab->nodes[0].cluster, &mem, &count);
        assert_int_equal(count ? (int)absent[count - 1].cause : NOTHING, cause);
    }
}

static void announce_a_bridge_address(UNUSED struct node *n, struct cluster_options *o)
{
    o->advertise_addr = S("172.18.0.3:9094");
}

static void check_mistake(enum cluster_absence cause)
{
    struct lab *lab = lab_new(&(struct sim_options){.seed = 1}, 2);
    lab_list_peers(lab);
    node_start(&lab->nodes[0], "a");
    lab->on_options = cause == ABSENT_BY_ADDRESS ? announce_a_bridge_address : NULL;
    node_start(&lab->nodes[1], cause == ABSENT_BY_NAME ? "a" : "b");
    sim_run(lab->world, DUR_SECONDS(90));
    expect_for(lab, 1000, (int)cause);
    node_free(&lab->nodes[1]);
    lab->on_options = NULL;
    node_start(&lab->nodes[1], "c");
    sim_run(lab->world, DUR_MINUTES(2));
    expect_for(lab, 300, NOTHING);
    lab_free(lab);
}

static void an_unreachable_address_is_reported(UNUSED void **state)
{
    check_mistake(ABSENT_BY_ADDRESS);
}

static void an_equal_name_is_reported(UNUSED void **state)
{
    check_mistake(ABSENT_BY_NAME);
}

static void a_restart_under_the_same_name_is_no_mistake(UNUSED void **state)
{
    struct lab *lab = lab_start(&(struct sim_options){.seed = 1}, 2);
    for (int downtime = 1; downtime < 60; downtime *= 2) {
        node_free(&lab->nodes[1]);
        sim_run(lab->world, DUR_SECONDS(downtime));
        node_start(&lab->nodes[1], "b");
        sim_run(lab->world, DUR_SECONDS(20));
        expect_for(lab, 30, NOTHING);
    }
    lab_free(lab);
}

int test_mistakes(void);
int test_mistakes(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unreachable_address_is_reported),
        cmocka_unit_test(an_equal_name_is_reported),
        cmocka_unit_test(a_restart_under_the_same_name_is_no_mistake),
    };
    return run_group("mistakes", tests);
}
