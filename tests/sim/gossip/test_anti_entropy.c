// SPDX-License-Identifier: Apache-2.0
// States with more records than a full state may hold.
#include "base/text/codec/pb.h"
#include "gossip/cluster_internal.h"
#include "tests/sim/gossip/lab.h"
#include "tests/support/test_budget.h"

#define STATE_BYTES_MAX ((size_t)256 << 10)
#define FILLING         500
#define RECORDS         2000 // a megabyte

// ---- what is sent --------------------------------------------------------------------------

#define PILE_RECORD_BYTES 100

// A state of `count` records. Number i is i minutes old; its bytes are its number and filling.
struct pile {
    struct env *env;
    uint64_t count;
    char record[PILE_RECORD_BYTES];
};

static bool pile_next(void *owner, struct map_walk *walk, struct channel_record *ret)
{
    struct pile *p = owner;
    uint64_t number = walk->at;
    if (number == p->count)
        return false;
    walk->at++;
    memcpy(p->record, &number, sizeof(number));
    *ret = (struct channel_record){
        .bytes = str_from(p->record, sizeof(p->record)),
        .time = env_now(p->env) - (dur_ns)number * DUR_MINUTES(1),
    };
    return true;
}

static bool pile_merge(void *owner, UNUSED const struct channel_source *from, str data,
                       size_t *ret_changed, struct err *err)
{
    (void)owner;
    (void)data;
    (void)ret_changed;
    (void)err;
    return true;
}

// How many records of that channel are in the state; *ret_oldest: the highest number among them.
static uint64_t count_records(str state, str key, uint64_t *ret_oldest)
{
    struct err err = ERR_INIT;
    struct part part;
    uint64_t count = 0;
    *ret_oldest = 0;
    while (full_state_next(&state, &part, &err)) {
        str record;
        while (str_eq(part.key, key) &&
               pb_take_record(&part.data, PILE_RECORD_BYTES, &record, &err) == PB_RECORD) {
            uint64_t number;
            memcpy(&number, record.p, sizeof(number));
            *ret_oldest = MAX(*ret_oldest, number);
            count++;
        }
    }
    assert_int_equal(err.code, ERR_NONE);
    return count;
}

static void on_complete(void *owner)
{
    *(bool *)owner = true;
}

// A member with two piles.
struct giver {
    struct sim_world *world;
    struct cluster *cluster;
    struct pile silences, entries;
    struct local_state got;
    bool is_complete;
};

static void giver_init(struct giver *g)
{
    static const struct channel_ops OPS = {.next = pile_next, .merge = pile_merge};
    *g = (struct giver){.world = sim_world_new(&(struct sim_options){.seed = 1})};
    struct env *env = sim_node_env(sim_node_new(g->world, "0", "10.0.0.1"));
    struct cluster_options o = cluster_options_default();
    o.bind_addr = S("10.0.0.1:9094");
    o.peer_name = S("us");
    o.state_bytes_max = STATE_BYTES_MAX;
    g->cluster = cluster_new(env, &o, NULL);
    g->silences.env = g->entries.env = env;
    g->got.waiter = (struct waiter){.on_done = on_complete, .owner = &g->is_complete};
    cluster_channel(g->cluster,
                    &(struct channel_options){.key = S("sil"), .ops = &OPS, .owner = &g->silences});
    cluster_channel(g->cluster, &(struct channel_options){.key = S("nfl"),
                                                          .priority = CHANNEL_NORMAL,
                                                          .ops = &OPS,
                                                          .owner = &g->entries});
}

static void giver_done(struct giver *g)
{
    buf_done(&g->got.bytes);
    cluster_free(g->cluster);
    sim_world_free(g->world);
}

static void the_first_channel_and_the_newest_records_come_first(void **state)
{
    (void)state;
    static const struct {
        uint64_t silences, entries, silences_sent, entries_min, entries_max;
    } CASES[] = {
        {100, 1000, 100, 1000, 1000}, // there is room for all
        {100, 1000000, 100, 1700, 1900},
        {1500, 1000000, 1500, 300, 500},
        {1000000, 100, 1800, 0, 90},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct giver g;
        struct full_state_extras extras;
        uint64_t oldest, turns = 0;
        giver_init(&g);
        g.silences.count = CASES[i].silences;
        g.entries.count = CASES[i].entries;
        g.is_complete = state_writer_add(g.cluster, &g.got);
        for (; !g.is_complete; turns++)
            assert_true(sim_step(g.world));
        str sent = buf_str(&g.got.bytes);
        full_state_extras(sent, &extras);
        assert_true(sent.n <= STATE_BYTES_MAX);
        uint64_t count = count_records(sent, S("sil"), &oldest);
        assert_true(count >= CASES[i].silences_sent && oldest < count + count / 7);
        count = count_records(sent, S("nfl"), &oldest);
        assert_true(count >= CASES[i].entries_min && count <= CASES[i].entries_max);
        assert_true(count == 0 || oldest < count + count / 7); // ages are classes
        check_str(extras.rest_at, i > 0 ? S("us") : S(""));
        assert_true(turns >= g.entries.count / 2000); // none was long
        giver_done(&g);
    }
}

static void what_comes_too_late_for_the_room_is_not_forgotten(void **state)
{
    (void)state;
    struct giver g;
    struct full_state_extras extras;
    giver_init(&g);
    g.entries.count = 1800; // there is room for these
    assert_false(state_writer_add(g.cluster, &g.got));
    while (g.cluster->replication.state_writer.is_weighing)
        assert_true(sim_step(g.world));
    assert_false(g.is_complete);
    g.entries.count = 2200;
    while (!g.is_complete)
        assert_true(sim_step(g.world));
    assert_true(g.got.bytes.n <= STATE_BYTES_MAX);
    full_state_extras(buf_str(&g.got.bytes), &extras);
    check_str(extras.rest_at, S("us"));
    giver_done(&g);
}

// ---- what is learned -----------------------------------------------------------------------

static void cut_states(struct node *n, struct cluster_options *o)
{
    (void)n;
    o->state_bytes_max = STATE_BYTES_MAX;
}

// Nodes that know each other, of which the first `rich` have the same records.
static struct lab *lab_with_rich(uint64_t seed, size_t count, size_t rich)
{
    struct lab *lab = lab_new(&(struct sim_options){.seed = seed}, count);
    lab->on_options = cut_states;
    lab_list_peers(lab);
    lab->next_record = RECORDS;
    for (size_t i = 0; i < rich; i++) {
        struct node *n = &lab->nodes[i];
        node_start(n, n->name);
        n->filling_bytes = FILLING;
        for (uint64_t number = 1; number <= RECORDS; number++)
            n->records[n->record_count++] = number;
    }
    return lab;
}

static bool has_all(void *node)
{
    return ((const struct node *)node)->record_count == RECORDS;
}

static bool has_the_newest(void *node)
{
    return has_record(node, RECORDS);
}

static void a_newcomer_learns_more_than_fits_and_the_newest_first(void **state)
{
    (void)state;
    struct lab *lab = lab_with_rich(1, 3, 2);
    struct node *poor = &lab->nodes[2];
    sim_run(lab->world, DUR_SECONDS(20));
    node_start(poor, "2");
    poor->filling_bytes = FILLING;
    assert_true(sim_run_until(lab->world, has_the_newest, poor, DUR_SECONDS(1)));
    assert_false(has_record(poor, 1));
    assert_true(sim_run_until(lab->world, has_all, poor, DUR_SECONDS(3)));
    assert_false(poor->is_ready);
    sim_run(lab->world, DUR_SECONDS(20));
    assert_true(poor->is_ready);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(cluster_stats(lab->nodes[i].cluster)->peers_left, 0);
    // Who has everything asks for summaries, not for records.
    uint64_t before = cluster_stats(poor->cluster)->rest_requests;
    sim_run(lab->world, DUR_MINUTES(10));
    assert_true(cluster_stats(poor->cluster)->rest_requests <= before + 20);
    lab_free(lab);
}

static void each_learns_what_only_the_other_one_has(void **state)
{
    (void)state;
    struct lab *lab = lab_with_rich(2, 2, 2);
    for (size_t i = 0; i < 2; i++) {
        struct node *n = &lab->nodes[i];
        n->record_count = 0;
        for (uint64_t number = 1 + i; number <= RECORDS; number += 2)
            n->records[n->record_count++] = number;
    }
    for (size_t i = 0; i < 2; i++)
        assert_true(sim_run_until(lab->world, has_all, &lab->nodes[i], DUR_MINUTES(5)));
    lab_free(lab);
}

static bool has_half(void *node)
{
    return ((const struct node *)node)->record_count > RECORDS / 2;
}

static void when_the_one_that_is_asked_dies_another_one_goes_on(void **state)
{
    (void)state;
    struct lab *lab = lab_with_rich(3, 3, 2);
    struct node *poor = &lab->nodes[2];
    sim_run(lab->world, DUR_SECONDS(20));
    node_start(poor, "2");
    poor->filling_bytes = FILLING;
    assert_true(sim_run_until(lab->world, has_half, poor, DUR_SECONDS(3)));
    assert_false(has_all(poor));
    const struct peer *asked = poor->cluster->replication.anti_entropy.from;
    assert_non_null(asked);
    node_crash(str_eq(asked->member->name, S("0")) ? &lab->nodes[0] : &lab->nodes[1]);
    assert_true(sim_run_until(lab->world, has_all, poor, DUR_SECONDS(30)));
    lab_free(lab);
}

// ---- memory --------------------------------------------------------------------------------

static void an_exchange_takes_a_part_of_the_free_memory(void **state)
{
    (void)state;
    struct giver g;
    struct test_budget budget;
    uint64_t oldest;
    giver_init(&g);
    g.cluster->options.state_bytes_max = CHANNEL_STATE_BYTES_MAX;
    g.cluster->env->budget = test_budget_init(&budget, 100 << 20);
    test_budget_use(&budget, 87);
    g.silences.count = 100;
    g.entries.count = 50000;
    for (g.is_complete = state_writer_add(g.cluster, &g.got); !g.is_complete;)
        assert_true(sim_step(g.world));
    assert_in_range(g.got.bytes.n, 800 << 10, 1 << 20);
    assert_int_equal(count_records(buf_str(&g.got.bytes), S("sil"), &oldest), 100);
    giver_done(&g);
}

static void a_state_without_room_is_rejected_and_learned_later(void **state)
{
    (void)state;
    struct test_budget budget;
    struct lab *lab = lab_with_rich(4, 2, 1);
    struct node *poor = &lab->nodes[1];
    lab->nodes[0].cluster->options.state_bytes_max = 2 * STATE_BYTES_MAX; // more than is granted
    node_start(poor, "1");
    poor->filling_bytes = FILLING;
    poor->cluster->env->budget = test_budget_init(&budget, 20 << 20);
    test_budget_use(&budget, 96);
    sim_run(lab->world, DUR_SECONDS(5));
    assert_true(poor->record_count < RECORDS / 2);
    assert_int_equal(poor->cluster->swim->held_bytes, 0);
    test_budget_use(&budget, 85);
    assert_true(sim_run_until(lab->world, has_all, poor, DUR_MINUTES(3)));
    lab_free(lab);
}

int test_anti_entropy(void);
int test_anti_entropy(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_channel_and_the_newest_records_come_first),
        cmocka_unit_test(what_comes_too_late_for_the_room_is_not_forgotten),
        cmocka_unit_test(a_newcomer_learns_more_than_fits_and_the_newest_first),
        cmocka_unit_test(each_learns_what_only_the_other_one_has),
        cmocka_unit_test(when_the_one_that_is_asked_dies_another_one_goes_on),
        cmocka_unit_test(an_exchange_takes_a_part_of_the_free_memory),
        cmocka_unit_test(a_state_without_room_is_rejected_and_learned_later),
    };
    return run_group("anti_entropy", tests);
}
