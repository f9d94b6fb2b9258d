// SPDX-License-Identifier: Apache-2.0
// Updates leave at once, and until they have arrived.
#include "tests/sim/gossip/lab.h"

static struct lab *calm(uint64_t seed, size_t count)
{
    struct lab *lab = lab_start(&(struct sim_options){.seed = seed}, count);
    wait_members(lab, 0, count, count, DUR_SECONDS(20));
    sim_run(lab->world, DUR_SECONDS(20));
    return lab;
}

static uint64_t updates_sent(struct lab *lab, size_t i)
{
    return cluster_stats(lab->nodes[i].cluster)->messages_sent[CLUSTER_UPDATE];
}

static void lose(struct lab *lab, size_t from, size_t to, double percent)
{
    sim_link_set(lab->nodes[from].machine, lab->nodes[to].machine,
                 &(struct sim_link_options){.loss_percent = percent});
}

static void an_update_does_not_wait_for_the_next_tick(void **state)
{
    (void)state;
    struct lab *lab = calm(41, 5);
    for (int i = 0; i < 50; i++) {
        sim_run(lab->world, DUR_MS(977));
        uint64_t record = add_record(&lab->nodes[i % 5], 100);
        wait_record(lab, 0, 5, record, DUR_MS(20));
    }
    lab_free(lab);
}

static void who_has_answered_gets_nothing_more(void **state)
{
    (void)state;
    struct lab *lab = calm(42, 3);
    uint64_t before = updates_sent(lab, 0);
    add_record(&lab->nodes[0], 100);
    sim_run(lab->world, DUR_SECONDS(10));
    assert_int_equal(updates_sent(lab, 0) - before, 2);
    assert_int_equal(cluster_stats(lab->nodes[0].cluster)->messages_queued, 0);
    assert_int_equal(cluster_stats(lab->nodes[0].cluster)->channels[0].oversize_sent, 0);
    lab_free(lab);
}

static void what_packets_do_not_bring_comes_on_a_stream(void **state)
{
    (void)state;
    struct lab *lab = calm(43, 2);
    uint64_t before = updates_sent(lab, 0);
    lose(lab, 0, 1, 100);
    add_record(&lab->nodes[0], 100);
    sim_run(lab->world, DUR_SECONDS(1));
    sim_heal(lab->world);
    assert_int_equal(updates_sent(lab, 0) - before, 3);
    assert_int_equal(cluster_stats(lab->nodes[0].cluster)->channels[0].oversize_sent, 0);
    sim_run(lab->world, DUR_MS(500));
    assert_int_equal(cluster_stats(lab->nodes[0].cluster)->channels[0].oversize_sent, 1);
    lab_free(lab);
}

static void many_at_once_share_streams(void **state)
{
    (void)state;
    struct lab *lab = calm(44, 3);
    uint64_t before = updates_sent(lab, 0), first = 0, last = 0;
    for (int i = 0; i < 3000; i++) {
        last = add_record(&lab->nodes[0], 150);
        first = first ? first : last;
        if (i % 100 == 0)
            sim_run(lab->world, DUR_MS(10));
    }
    sim_run(lab->world, DUR_MS(200));
    for (uint64_t record = first; record <= last; record++)
        wait_record(lab, 0, 3, record, 0);
    sim_run(lab->world, DUR_SECONDS(10));
    const struct cluster_stats *stats = cluster_stats(lab->nodes[0].cluster);
    assert_in_range(stats->channels[0].oversize_sent, 2, 60);
    assert_in_range(updates_sent(lab, 0) - before, 6, 200);
    assert_true(updates_sent(lab, 1) < 300); // they pass on what came alone, no more
    lab_free(lab);
}

// A channel with one record. Every byte of an update is the record's version.
struct versioned {
    size_t bytes; // received so far
    char version;
};

// As with silences and the notification log, only a message's last version of a record is merged.
static bool merge_version(void *owner, UNUSED const struct channel_source *from, str data,
                          UNUSED size_t *ret_changed, UNUSED struct err *err)
{
    struct versioned *v = owner;
    v->bytes += data.n;
    if (data.n > 0)
        v->version = MAX(v->version, data.p[data.n - 1]);
    return true;
}

// Returns node 0's end of a channel to node 1.
static struct channel *versioned_channel(struct lab *lab, str key, struct versioned *v)
{
    static const struct channel_ops OPS = {.merge = merge_version};
    cluster_channel(lab->nodes[1].cluster,
                    &(struct channel_options){.key = key, .ops = &OPS, .owner = v});
    return cluster_channel(lab->nodes[0].cluster,
                           &(struct channel_options){.key = key, .ops = &OPS, .owner = v});
}

static void send_version(struct channel *ch, char version, size_t bytes)
{
    defer(buf_done) struct buf update = {0};
    buf_put_fill(&update, version, bytes);
    channel_broadcast(ch, buf_str(&update));
}

static void interleaved_updates_of_any_size_keep_pace(void **state)
{
    (void)state;
    static const struct {
        size_t bytes, count;
        dur_ns interval;
    } LOADS[] = {{100, 500, DUR_MS(1)}, {1000, 500, DUR_MS(1)}, {140000, 40, DUR_MS(10)}};
    for (size_t i = 0; i < ARRAY_LEN(LOADS); i++) {
        struct lab *lab = calm(46, 2);
        struct versioned a = {0}, b = {0};
        struct channel *channels[] = {versioned_channel(lab, S("a"), &a),
                                      versioned_channel(lab, S("b"), &b)};
        for (size_t k = 0; k < LOADS[i].count; k++) {
            send_version(channels[k % 2], 1, LOADS[i].bytes);
            sim_run(lab->world, LOADS[i].interval);
        }
        sim_run(lab->world, DUR_MS(100));
        assert_int_equal(a.bytes, LOADS[i].bytes * LOADS[i].count / 2);
        assert_int_equal(b.bytes, a.bytes);
        assert_in_range(cluster_stats(lab->nodes[0].cluster)->channels[1].oversize_sent, 1, 25);
        lab_free(lab);
    }
}

// Version 1 is lost in packets and is queued for a stream after 1.4 s, when version 3 waits there.
static void a_batch_ends_with_the_newest_version(void **state)
{
    (void)state;
    struct lab *lab = calm(47, 2);
    struct versioned v = {0};
    struct channel *ch = versioned_channel(lab, S("a"), &v);
    lose(lab, 0, 1, 100);
    send_version(ch, 1, 100);
    sim_run(lab->world, DUR_SECONDS(1));
    sim_heal(lab->world);
    sim_run(lab->world, DUR_MS(390));
    send_version(ch, 2, 1000);
    sim_run(lab->world, DUR_MS(5));
    for (int i = 0; i < 8; i++) // the next small update exceeds the burst and needs a stream
        add_record(&lab->nodes[0], 0);
    send_version(ch, 3, 100);
    sim_run(lab->world, DUR_MS(200));
    assert_int_equal(v.bytes, 1200);
    assert_int_equal(v.version, 3);
    lab_free(lab);
}

static void a_member_thought_dead_is_told_as_well(void **state)
{
    (void)state;
    struct lab *lab = calm(45, 2);
    lose(lab, 1, 0, 100); // it hears, but is not heard
    wait_members(lab, 0, 1, 1, DUR_SECONDS(30));
    uint64_t record = add_record(&lab->nodes[0], 100);
    wait_record(lab, 1, 2, record, DUR_MS(20));
    lab_free(lab);
}

int test_updates(void);
int test_updates(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_update_does_not_wait_for_the_next_tick),
        cmocka_unit_test(who_has_answered_gets_nothing_more),
        cmocka_unit_test(what_packets_do_not_bring_comes_on_a_stream),
        cmocka_unit_test(many_at_once_share_streams),
        cmocka_unit_test(interleaved_updates_of_any_size_keep_pace),
        cmocka_unit_test(a_batch_ends_with_the_newest_version),
        cmocka_unit_test(a_member_thought_dead_is_told_as_well),
    };
    return run_group("updates", tests);
}
