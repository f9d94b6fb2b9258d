// SPDX-License-Identifier: Apache-2.0
// Replicas between peers: their record, their merge, and wrong clocks.
#include "tests/unit/alertmanager/alert_peers.h"

#define SEEDS    400
#define STEPS    24
#define SHUFFLES 6

static void any_peer_may_get_a_change(void **state)
{
    struct peers *w = *state;
    report(w, 0, 0, 240);
    check_all(w, true);
    assert_int_equal(alert_of(&w->at[2])->ends_at.t, time_at(w, 240));
    run_until(w, 60);
    report(w, 1, 0, 60);
    check_all(w, false);
    run_until(w, 70);
    report(w, 2, 70, 310);
    check_all(w, true);
}

// It cannot be told from the next outage of a sender that reuses its times.
static void an_overtaken_report_fires_until_the_senders_resolution_follows(void **state)
{
    struct peers *w = *state;
    report(w, 0, 0, 240);
    converge(w);
    run_until(w, 60);
    report(w, 0, 0, 300);
    run_until(w, 61);
    report(w, 0, 0, 61);
    replicate(w, 0, 1);
    run_until(w, 64);
    assert_int_equal(report(w, 1, 0, 300), POST_CHANGED);
    report(w, 2, 0, 300); // this peer has the post before the resolution
    check_all(w, true);
    run_until(w, 65);
    report(w, 1, 0, 61);
    check_all(w, false);
}

static void a_report_after_a_peers_resolution_reopens_the_alert(void **state)
{
    struct peers *w = *state;
    report(w, 0, 0, 240);
    converge(w);
    run_until(w, 30);
    report(w, 0, 0, 30);
    run_until(w, 60);
    report(w, 1, 0, 300);
    assert_int_equal(replicate(w, 0, 1), REPLICA_AMENDED);
    check_all(w, true);
    report(w, 2, 0, 30);
    check_all(w, true);
}

static void a_resolution_may_arrive_before_the_alert(void **state)
{
    struct peers *w = *state;
    report(w, 0, 0, 240);
    run_until(w, 30);
    assert_int_equal(report(w, 1, 0, 30), POST_RESENT);
    check_all(w, false);
}

static void a_tombstone_answers_an_old_copy(void **state)
{
    struct peers *w = *state;
    report(w, 0, 0, 4 * DAY);
    converge(w);
    run_until(w, 60);
    report(w, 0, 0, 60);
    run_until(w, 3600);
    run_until(w, 3 * DAY);
    assert_null(alert_of(&w->at[0]));
    assert_int_equal(replicate(w, 1, 0), REPLICA_OUTDATED);
    check_all(w, false);
}

static void the_earlier_start_and_the_later_end_count(void **state)
{
    struct peers *w = *state;
    report(w, 0, -20, 300);
    report(w, 1, -10, 240);
    converge(w);
    assert_int_equal(alert_of(&w->at[2])->starts_at.t, time_at(w, -20));
    assert_int_equal(alert_of(&w->at[2])->ends_at.t, time_at(w, 300));
}

static void new_annotations_win_without_a_later_end(void **state)
{
    struct peers *w = *state;
    post(w, 0, (struct post){0, 240, .summary = "b"});
    converge(w);
    post(w, 1, (struct post){0, 240, .summary = "a"});
    converge(w);
    check_str(labels_value_at(alert_of(&w->at[0])->annotations, 0), S("a"));
}

// ---- clocks ------------------------------------------------------------------------------------

static void a_clock_that_is_ahead_resolves_nothing(void **state)
{
    struct peers *w = *state;
    w->at[2].fake.now += DUR_HOURS(1);
    for (int64_t at = 0; at < 600; at += 60) {
        run_until(w, at);
        for (size_t i = 0; i < PEERS; i++)
            report(w, i, 0, at + 240);
        check_all(w, true);
    }
    run_until(w, 600);
    report(w, 2, 0, 600);
    check_all(w, false);
}

static void a_clock_that_is_behind_revives_nothing(void **state)
{
    struct peers *w = *state;
    w->at[2].fake.now -= DUR_HOURS(1);
    for (size_t i = 0; i < PEERS; i++)
        report(w, i, 0, 240);
    converge(w);
    for (int64_t at = 60; at < 600; at += 60) {
        run_until(w, at);
        for (size_t i = 0; i < PEERS; i++)
            report(w, i, 0, 60);
        check_all(w, false);
    }
}

static void an_older_report_from_a_clock_that_is_behind_hides_no_resolution(void **state)
{
    struct peers *w = *state;
    w->at[2].fake.now -= DUR_HOURS(1);
    report(w, 2, 0, 240);
    converge(w);
    run_until(w, 300);
    report(w, 0, 0, 540);
    converge(w);
    run_until(w, 330);
    report(w, 0, 0, 330);
    check_all(w, false);
}

static void a_clock_that_is_ahead_does_not_move_a_resolution(void **state)
{
    struct peers *w = *state;
    w->at[2].fake.now += DUR_HOURS(1);
    report(w, 0, 0, 240);
    run_until(w, 60);
    report(w, 0, 0, 60);
    converge(w);
    assert_int_equal(remember(w, 2, 0, 230), POST_IGNORED);
    assert_int_equal(report(w, 2, 0, 300), POST_IGNORED);
}

static void a_resolution_survives_a_clock_that_is_set_back(void **state)
{
    struct peers *w = *state;
    report(w, 0, 0, 240);
    run_until(w, 60);
    report(w, 0, 0, 60);
    converge(w);
    w->at[0].fake.now -= DUR_HOURS(1);
    assert_false(fires(w, 0));
    check_all(w, false);
}

static void a_jump_of_the_clock_keeps_the_remaining_lifetime(void **state)
{
    struct peers *w = *state;
    report(w, 0, 0, 240);
    converge(w);
    w->at[0].fake.now += DUR_HOURS(1);
    w->at[1].fake.now -= DUR_HOURS(1);
    for (size_t i = 0; i < PEERS; i++) {
        alerts_believe_expiries(w->at[i].alerts, time_at(w, 300));
        alerts_follow_clock(w->at[i].alerts);
    }
    run_until(w, 230);
    check_all(w, true);
    run_until(w, 250);
    check_all(w, false);
}

static void a_jump_of_the_clock_moves_no_resolution(void **state)
{
    struct peers *w = *state;
    report(w, 0, 0, 240);
    converge(w);
    run_until(w, 60);
    report(w, 0, 0, 60);
    alerts_believe_expiries(w->at[0].alerts, time_at(w, 60));
    w->at[0].fake.now += DUR_HOURS(1);
    alerts_follow_clock(w->at[0].alerts);
    assert_int_equal(alerts_stats(w->at[0].alerts).clock_jumps, 1);
    size_t index = 0;
    assert_int_equal(alerts_next(w->at[0].alerts, &index)->ends_at.t, time_at(w, 60));
}

static void only_a_start_before_the_resolution_contests_it(void **state)
{
    struct peers *w = *state;
    for (size_t i = 0; i < 2; i++)
        report(w, i, 0, 240);
    run_until(w, 60);
    for (size_t i = 0; i < 2; i++)
        report(w, i, 0, 60);
    run_until(w, 70);
    report(w, 0, 59, 310);
    report(w, 1, 60, 310);
    assert_int_equal(alerts_stats(w->at[0].alerts).contested, 1);
    assert_int_equal(alerts_stats(w->at[1].alerts).contested, 0);
}

static void neither_waiting_nor_relaying_extends_a_lifetime(void **state)
{
    struct peers *w = *state;
    defer(buf_done) struct buf record = {0};
    w->at[1].fake.now += DUR_HOURS(1);
    w->at[2].fake.now -= DUR_HOURS(1);
    report(w, 0, 0, 240);
    put_replica(&w->at[0], &record);
    run_until(w, 100);
    merge_replica(&w->at[1], buf_str(&record));
    run_until(w, 239);
    check_all(w, true);
    run_until(w, 240);
    check_all(w, false);
}

// ---- properties --------------------------------------------------------------------------------

static void post_at_random(struct peers *w, struct rand *r)
{
    static const char *const SUMMARIES[] = {"a", "b"};
    int64_t starts = w->now / 40 * 40 - 40 * (int64_t)rand_below(r, 3) - (int64_t)rand_below(r, 2);
    struct post what = {starts, w->now + 10 + 10 * (int64_t)rand_below(r, 8), rand_below(r, 5) == 0,
                        .summary = SUMMARIES[rand_below(r, 2)]};
    if (rand_below(r, 3) == 0)
        what.ends = starts + (int64_t)rand_below(r, (uint64_t)(w->now - starts) + 1);
    if (rand_below(r, 8) == 0)
        what.starts = NO_TIME;
    post(w, rand_below(r, PEERS), what);
}

// Plays random posts and exchanges, and keeps a record of each step.
static size_t play(struct peers *w, struct rand *r, struct buf records[STEPS])
{
    size_t count = 0;
    for (size_t step = 0; step < STEPS; step++) {
        run_until(w, w->now + (int64_t)rand_below(r, 12));
        post_at_random(w, r);
        size_t from = rand_below(r, PEERS);
        if (rand_below(r, 2))
            replicate(w, from, (from + 1 + rand_below(r, PEERS - 1)) % PEERS);
        if (alert_of(&w->at[from]))
            put_replica(&w->at[from], &records[count++]);
    }
    return count;
}

static void describe(const struct peer *p, struct buf *out)
{
    const struct alert *a = alert_of(p);
    struct alert_merge_state h = alerts_merge_state_of(p->alerts, a);
    buf_printf(out, "%lld %d %lld %lld %lld ", (long long)h.version, h.phase,
               (long long)h.resolved_at, (long long)a->starts_at.t,
               h.phase == PHASE_RESOLVED ? 0 : (long long)a->ends_at.t);
    buf_put_labels(out, a->annotations);
}

static void merge_shuffled(const struct peers *w, struct rand *r, struct buf *records, size_t count,
                           struct buf *result)
{
    struct peer p;
    peer_init(&p);
    fake_env_advance(&p.fake, DUR_SECONDS(w->now));
    for (size_t left = count; left > 0; left--) {
        size_t i = rand_below(r, left);
        struct buf next = records[i];
        records[i] = records[left - 1];
        records[left - 1] = next;
        merge_replica(&p, buf_str(&next));
        if (rand_below(r, 3) == 0)
            merge_replica(&p, buf_str(&records[rand_below(r, count)]));
    }
    describe(&p, result);
    peer_done(&p);
}

static void check_seed(uint64_t seed)
{
    struct peers w;
    struct rand r;
    struct buf records[STEPS] = {0}, results[SHUFFLES + PEERS] = {0};
    rand_seed(&r, seed);
    peers_init(&w);
    size_t count = play(&w, &r, records);
    for (size_t i = 0; i < SHUFFLES; i++) {
        merge_shuffled(&w, &r, records, count, &results[i]);
        check_str(buf_str(&results[i]), buf_str(&results[0]));
    }
    converge(&w);
    for (size_t i = 0; i < PEERS; i++) {
        describe(&w.at[i], &results[SHUFFLES + i]);
        check_str(buf_str(&results[SHUFFLES + i]), buf_str(&results[SHUFFLES]));
    }
    for (size_t i = 0; i < STEPS; i++)
        buf_done(&records[i]);
    for (size_t i = 0; i < ARRAY_LEN(results); i++)
        buf_done(&results[i]);
    peers_done(&w);
}

static void order_and_repetition_do_not_matter_and_peers_converge(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        check_seed(seed);
}

static void a_cut_or_later_record_is_rejected(void **state)
{
    struct peers *w = *state;
    struct peer *p = &w->at[0];
    defer(buf_done) struct buf record = {0};
    defer(arena_done) struct arena scratch = {0};
    const struct alert_replica_reader reader = {
        .labels = &p->labels, .alerts = p->alerts, .scratch = &scratch};
    struct alert_replica r;
    struct err err = ERR_INIT;
    report(w, 0, -10, -5);
    put_replica(p, &record);
    for (size_t n = 0; n < record.n; n++) {
        assert_false(alert_replica_decode(&reader, str_from(record.p, n), &r, &err));
        assert_int_equal(err.code, ERR_SYNTAX);
    }
    record.p[0]++;
    assert_false(alert_replica_decode(&reader, buf_str(&record), &r, &err));
    assert_int_equal(err.code, ERR_UNSUPPORTED);
}

int test_alert_replica(void)
{
    const struct CMUnitTest tests[] = {
        peers_test(any_peer_may_get_a_change),
        peers_test(an_overtaken_report_fires_until_the_senders_resolution_follows),
        peers_test(a_report_after_a_peers_resolution_reopens_the_alert),
        peers_test(a_resolution_may_arrive_before_the_alert),
        peers_test(a_tombstone_answers_an_old_copy),
        peers_test(the_earlier_start_and_the_later_end_count),
        peers_test(new_annotations_win_without_a_later_end),
        peers_test(a_clock_that_is_ahead_resolves_nothing),
        peers_test(a_clock_that_is_behind_revives_nothing),
        peers_test(an_older_report_from_a_clock_that_is_behind_hides_no_resolution),
        peers_test(a_clock_that_is_ahead_does_not_move_a_resolution),
        peers_test(a_resolution_survives_a_clock_that_is_set_back),
        peers_test(a_jump_of_the_clock_keeps_the_remaining_lifetime),
        peers_test(a_jump_of_the_clock_moves_no_resolution),
        peers_test(only_a_start_before_the_resolution_contests_it),
        peers_test(neither_waiting_nor_relaying_extends_a_lifetime),
        cmocka_unit_test(order_and_repetition_do_not_matter_and_peers_converge),
        peers_test(a_cut_or_later_record_is_rejected),
    };
    return run_group("alert_replica", tests);
}
