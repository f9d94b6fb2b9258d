// SPDX-License-Identifier: Apache-2.0
// Two peers end with the same episodes, and do not send each other those that both have recorded.
#include "alertmanager/history/history_sync.h"
#include "base/text/codec/pb.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"
#include "tests/unit/alertmanager/alert_tools.h"

#define ALERTS     3000
#define WANT_BYTES 25 // without the byte that 0.2.1 neither sends nor reads

struct peer {
    struct fake_env fake;
    struct history *history;
    struct history_sync *sync;
    struct buf outbox;

    struct history_task task;
    struct history_scan scan;
    size_t episode_count;
    dur_ns start_sum; // of the episodes, each since `epoch`
    time_ns epoch;
};

struct pair {
    struct peer a, b;
    struct label_store labels;
    bool has_old_wire;
    size_t sent_bytes;
};

static void broadcast(void *owner, str records)
{
    buf_put(&((struct peer *)owner)->outbox, records);
}

static void send_to(void *owner, UNUSED str peer, str records)
{
    broadcast(owner, records);
}

static void on_changed(void *owner)
{
    history_sync_announce(((struct peer *)owner)->sync);
}

static bool has_peers(UNUSED void *owner)
{
    return true;
}

static void peer_init(struct peer *p, uint64_t seed)
{
    fake_env_init(&p->fake);
    p->epoch = p->fake.now;
    p->fake.work_takes = DUR_MS(1);
    p->history = history_new(&(struct history_options){
        .env = &p->fake.env,
        .db = {.retention = DUR_DAYS(1), .bytes_max = 64 << 20, .seed = seed},
        .on_changed = on_changed,
        .has_peers = has_peers,
        .owner = p});
    p->sync = history_sync_new(
        &(struct history_sync_options){&p->fake.env, p->history, broadcast, send_to, p});
}

static void deliver(struct pair *w, struct peer *from, struct peer *to)
{
    defer(buf_done) struct buf framed = {0};
    str records = buf_str(&from->outbox);
    for (str record; pb_take_record(&records, SIZE_MAX, &record, NULL) == PB_RECORD;)
        pb_put_record(&framed, w->has_old_wire && record.p[0] == 2
                                   ? str_slice(record, 0, WANT_BYTES)
                                   : record);
    buf_clear(&from->outbox);
    w->sent_bytes += framed.n;
    assert_true(history_sync_receive(to->sync, S("peer"), buf_str(&framed), NULL));
}

static void run_ms(struct pair *w, int ms)
{
    while (ms-- > 0) {
        fake_env_advance(&w->a.fake, DUR_MS(1));
        fake_env_advance(&w->b.fake, DUR_MS(1));
        deliver(w, &w->a, &w->b);
        deliver(w, &w->b, &w->a);
    }
}

static void pair_init(struct pair *w)
{
    label_store_init(&w->labels, 1);
    peer_init(&w->a, 1);
    peer_init(&w->b, 2);
    run_ms(w, 100);
}

// Records an alert that begins `delay` after the epoch. Returns a reference to it.
static struct alert *fire(struct pair *w, struct peer *p, int number, dur_ns delay)
{
    defer(arena_done) struct arena mem = {0};
    struct label name = {S("alertname"), arena_printf(&mem, "%0200d", number)};
    struct alert *a =
        alert_new(&w->labels, &(struct alert_draft){.labels = &name, .label_count = 1}, p->epoch);
    labels_give_number(a->labels); // as the alert store does
    history_put_episode(p->history, a, (struct alert_episode){.began_at = p->epoch + delay}, 0);
    return a;
}

static bool add_episode(struct history_scan *scan, UNUSED struct history_db *db,
                        struct history_event *e)
{
    struct peer *p = container_of(scan, struct peer, scan);
    p->episode_count++;
    p->start_sum += e->time - p->epoch;
    return true;
}

static void run_scan(struct history_task *task, struct history_db *db)
{
    struct history_scan *scan = &container_of(task, struct peer, task)->scan;
    *scan = (struct history_scan){.filter = {.to = TIME_MAX, .kinds = HISTORY_KINDS_ALL},
                                  .visit = add_episode};
    while (scan->state == SCAN_UNDER_WAY)
        history_scan_run(scan, db);
    history_scan_done(scan);
}

static void on_scanned(UNUSED struct history_task *task, const struct err *err)
{
    assert_int_equal(err->code, ERR_NONE);
}

// Both peers must have all alerts, each with the epoch as its start.
static void pair_finish(struct pair *w)
{
    struct peer *peers[] = {&w->a, &w->b};
    run_ms(w, 2000);
    for (size_t i = 0; i < ARRAY_LEN(peers); i++) {
        struct peer *p = peers[i];
        p->task = (struct history_task){.run = run_scan, .on_done = on_scanned};
        assert_true(history_submit(p->history, &p->task));
        fake_env_advance(&p->fake, DUR_MS(1));
        assert_int_equal(p->episode_count, ALERTS);
        assert_int_equal(p->start_sum, 0);
        history_sync_free(p->sync);
        history_free(p->history);
        buf_done(&p->outbox);
        fake_env_done(&p->fake);
    }
    label_store_done(&w->labels);
}

// The second peer gets the alerts later, and hears of the first one's starts only 700 ms after
// that.
static size_t bytes_per_shared_alert(bool has_old_wire)
{
    struct pair w = {.has_old_wire = has_old_wire};
    pair_init(&w);
    for (int i = 0; i < ALERTS; i++)
        alert_unref(fire(&w, &w.a, i, 0));
    run_ms(&w, 60);
    struct alert *posted[ALERTS];
    for (int i = 0; i < ALERTS; i++)
        posted[i] = fire(&w, &w.b, i, DUR_MS(60));
    run_ms(&w, 700);
    for (int i = 0; i < ALERTS; i++) {
        defer(alert_unref_p) struct alert *a = posted[i];
        history_merge_start(w.b.history, a, w.a.epoch - DUR_SECONDS(1)); // an earlier episode
        history_merge_start(w.b.history, a, w.a.epoch);
        history_merge_start(w.b.history, a, w.a.epoch + DUR_MS(5)); // a third peer's
    }
    pair_finish(&w);
    return w.sent_bytes / ALERTS;
}

static void peers_exchange_only_the_keys_of_shared_episodes(UNUSED void **state)
{
    assert_in_range(bytes_per_shared_alert(false), 48, 55);
}

static void an_earlier_release_gets_whole_events(UNUSED void **state)
{
    assert_in_range(bytes_per_shared_alert(true), 200, 600);
}

// An update's start is rounded, so it can seem earlier than the post that began the episode.
static void an_update_does_not_replace_the_start(UNUSED void **state)
{
    struct pair w = {0};
    pair_init(&w);
    for (int i = 0; i < ALERTS; i++) {
        defer(alert_unref_p) struct alert *a = fire(&w, &w.a, i, 0);
        struct label name = {S("alertname"), alert_name(a)}, value = {S("value"), S("2")};
        struct alert_draft draft = {
            .labels = &name, .label_count = 1, .annotations = &value, .annotation_count = 1};
        defer(alert_unref_p) struct alert *update = alert_new(&w.labels, &draft, w.a.epoch);
        history_merge_start(w.a.history, update, w.a.epoch - DUR_MS(1));
    }
    pair_finish(&w);
}

static void missing_and_later_episodes_are_found_among_shared_ones(UNUSED void **state)
{
    for (uint64_t one_in = 4; one_in < 5000; one_in *= 4) {
        struct pair w = {0};
        pair_init(&w);
        for (int i = 0; i < ALERTS; i++) {
            uint64_t fate = hash_mix(one_in, (uint64_t)i + 1) % one_in;
            if (fate != 0)
                alert_unref(fire(&w, &w.a, i, fate == 1 ? DUR_MS(3) : 0));
            if (fate != 2)
                alert_unref(fire(&w, &w.b, i, 0));
            run_ms(&w, i % 1000 == 0 ? 70 : 0);
        }
        pair_finish(&w);
    }
}

// Runs the peer alone, and drops its messages. `kinds` has H for each HAVE and W for each WANT.
static void check_lost(struct peer *p, int seconds, const char *kinds)
{
    defer(buf_done) struct buf sent = {0};
    for (int i = 0; i < seconds * 10; i++)
        fake_env_advance(&p->fake, DUR_MS(100));
    str records = buf_str(&p->outbox);
    for (str record; pb_take_record(&records, SIZE_MAX, &record, NULL) == PB_RECORD;)
        buf_put_c(&sent, "?HWEK"[(uint8_t)record.p[0]]);
    buf_clear(&p->outbox);
    check_str(buf_str(&sent), str_c(kinds));
}

static void a_lost_request_is_repeated_three_times_and_after_the_next_have(UNUSED void **state)
{
    struct pair w = {0};
    pair_init(&w);
    for (int i = 0; i < ALERTS; i++)
        alert_unref(fire(&w, &w.a, i, 0));
    for (int i = 0; i < 20; i++)
        fake_env_advance(&w.a.fake, DUR_MS(100));
    deliver(&w, &w.a, &w.b);
    check_lost(&w.b, 4, "W");
    for (int i = 0; i < 3; i++)
        check_lost(&w.b, 5, "HW");
    check_lost(&w.b, 30, "");
    fake_env_advance(&w.a.fake, DUR_MINUTES(1)); // the periodic HAVE
    pair_finish(&w);
}

int test_history_sync(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(peers_exchange_only_the_keys_of_shared_episodes),
        cmocka_unit_test(an_earlier_release_gets_whole_events),
        cmocka_unit_test(an_update_does_not_replace_the_start),
        cmocka_unit_test(missing_and_later_episodes_are_found_among_shared_ones),
        cmocka_unit_test(a_lost_request_is_repeated_three_times_and_after_the_next_have),
    };
    return run_group("history_sync", tests);
}
