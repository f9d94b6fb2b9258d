// SPDX-License-Identifier: Apache-2.0
// Peers that a search finds and loses.
#include "tests/sim/gossip/lab.h"

#define SEEDS 20
#define SOON  DUR_MS(900) // a second, with what discovery takes

static const str ADDRESSES[] = {
    {"10.0.0.1:9094", 13}, {"10.0.0.2:9094", 13}, {"peer.two:9094", 13}, {"10.0.0.4:9094", 13}};

static void add_search(struct node *n, struct cluster_options *o)
{
    static const str SEARCH = {"k8s+a=b", 7};
    (void)n;
    o->searches = &SEARCH;
    o->search_count = 1;
}

static void tell_all(struct lab *lab, size_t first, size_t count)
{
    for (size_t i = 0; i < lab->count; i++) {
        if (lab->nodes[i].cluster)
            cluster_found_peers(lab->nodes[i].cluster, 0, ADDRESSES + first, count);
    }
}

static struct lab *three_of_four(uint64_t seed)
{
    struct lab *lab = lab_new(&(struct sim_options){.seed = seed}, 4);
    lab->on_options = add_search;
    sim_dns_set_ips(lab->world, "peer.two", "10.0.0.3");
    for (size_t i = 0; i < 3; i++)
        node_start(&lab->nodes[i], lab->nodes[i].name);
    sim_run(lab->world, DUR_SECONDS(20));
    assert_false(lab->nodes[0].is_ready); // it does not know yet whether it is alone
    tell_all(lab, 0, 3);
    wait_members(lab, 0, 3, 3, SOON);
    sim_run(lab->world, DUR_SECONDS(20));
    assert_true(lab->nodes[0].is_ready);
    return lab;
}

static void check_replaced(struct lab *lab)
{
    for (size_t i = 1; i < 4; i++) {
        size_t count;
        const struct cluster_member *members = cluster_members(lab->nodes[i].cluster, &count);
        if (count != 3)
            fail_msg("seed %d: node %zu has %zu members", (int)sim_seed(lab->world), i, count);
        for (size_t j = 0; j < count; j++)
            assert_int_not_equal(members[j].addr.ip[members[j].addr.ip_bytes - 1], 1);
        assert_int_equal(cluster_stats(lab->nodes[i].cluster)->failed_peers, 0);
    }
}

// Under its old name or a new one; its address refuses or is silent; it was missed already or not.
static void a_replaced_pod_is_forgotten_within_a_second(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct lab *lab = three_of_four(seed);
        if (seed & 1)
            sim_partition(lab->world, "0 | 1 2 3");
        node_crash(&lab->nodes[0]);
        sim_run(lab->world, DUR_SECONDS((int64_t)(seed / 4) * 3));
        node_start(&lab->nodes[3], seed & 2 ? "0" : "3");
        tell_all(lab, 1, 3);
        for (int i = 0; i < 30; i++) {
            sim_run(lab->world, SOON);
            check_replaced(lab);
        }
        lab_free(lab);
    }
}

static void members_that_lose_their_label_stay_together(void **state)
{
    (void)state;
    struct lab *lab = three_of_four(1);
    tell_all(lab, 0, 0);
    sim_run(lab->world, DUR_MINUTES(1));
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(cluster_stats(lab->nodes[i].cluster)->peers_left, 0);
    tell_all(lab, 0, 3);
    sim_node_freeze(lab->nodes[0].machine); // too slow for its last call
    tell_all(lab, 1, 2);
    wait_members(lab, 1, 3, 2, SOON);
    sim_node_thaw(lab->nodes[0].machine);
    wait_members(lab, 0, 3, 3, SOON);
    lab_free(lab);
}

// The name still has the old pod's address when the new pod starts.
static void an_address_that_the_name_has_dropped_is_not_missed(void **state)
{
    (void)state;
    size_t missed_count = 0;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct lab *lab = lab_new(&(struct sim_options){.seed = seed}, 4);
        lab->peers[lab->peer_count++] = S("peers.test:9094");
        sim_dns_set_ips(lab->world, "peers.test", "10.0.0.1 10.0.0.2 10.0.0.3");
        for (size_t i = 0; i < 3; i++)
            node_start(&lab->nodes[i], lab->nodes[i].name);
        wait_members(lab, 0, 3, 3, DUR_SECONDS(20));
        if (seed & 1)
            sim_partition(lab->world, "0 | 1 2 3");
        node_crash(&lab->nodes[0]);
        node_start(&lab->nodes[3], seed & 2 ? "0" : "3");
        sim_run(lab->world, DUR_SECONDS((int64_t)(seed / 4) * 8 + 1));
        missed_count += cluster_stats(lab->nodes[3].cluster)->failed_peers;
        sim_dns_set_ips(lab->world, "peers.test", "10.0.0.2 10.0.0.3 10.0.0.4");
        sim_run(lab->world, DUR_MINUTES(1));
        check_replaced(lab);
        lab_free(lab);
    }
    assert_true(missed_count >= SEEDS / 2);
}

static void a_pod_that_is_dropped_and_then_killed_is_not_missed(UNUSED void **state)
{
    defer(arena_done) struct arena mem = {0};
    struct lab *lab = three_of_four(1);
    size_t absent_count;
    tell_all(lab, 1, 2);
    sim_run(lab->world, DUR_SECONDS(30));
    node_crash(&lab->nodes[0]);
    wait_members(lab, 1, 3, 2, DUR_MINUTES(1));
    cluster_absent_peers(lab->nodes[1].cluster, &mem, &absent_count);
    assert_int_equal(absent_count, 0);
    tell_all(lab, 0, 3);
    cluster_absent_peers(lab->nodes[1].cluster, &mem, &absent_count);
    assert_int_equal(absent_count, 1);
    lab_free(lab);
}

int test_searches(void);
int test_searches(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replaced_pod_is_forgotten_within_a_second),
        cmocka_unit_test(an_address_that_the_name_has_dropped_is_not_missed),
        cmocka_unit_test(a_pod_that_is_dropped_and_then_killed_is_not_missed),
        cmocka_unit_test(members_that_lose_their_label_stay_together),
    };
    return run_group("searches", tests);
}
