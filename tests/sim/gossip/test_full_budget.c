// SPDX-License-Identifier: Apache-2.0
// Members whose memory budget is used up.
#include "gossip/cluster_internal.h"
#include "tests/sim/gossip/lab.h"
#include "tests/support/test_budget.h"

#define RECORDS 400 // 100 KB for each member, which fit into the smallest push/pull
#define FILLING 500

static void peers_without_free_memory_join_each_other(UNUSED void **state)
{
    struct test_budget budgets[2];
    struct lab *lab = lab_new(&(struct sim_options){.seed = 1}, ARRAY_LEN(budgets));
    lab_list_peers(lab);
    lab->next_record = RECORDS;
    for (size_t i = 0; i < ARRAY_LEN(budgets); i++) {
        struct node *n = &lab->nodes[i];
        node_start(n, n->name);
        n->filling_bytes = FILLING;
        n->cluster->env->budget = test_budget_init(&budgets[i], 20 << 20);
        test_budget_use(&budgets[i], 99);
        for (uint64_t number = 1 + i; number <= RECORDS; number += ARRAY_LEN(budgets))
            n->records[n->record_count++] = number;
    }
    sim_run(lab->world, DUR_SECONDS(5));
    for (size_t i = 0; i < ARRAY_LEN(budgets); i++)
        assert_int_equal(lab->nodes[i].record_count, RECORDS);
    lab_free(lab);
}

int test_full_budget(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(peers_without_free_memory_join_each_other),
    };
    return run_group("full_budget", tests);
}
