// SPDX-License-Identifier: Apache-2.0
// Databases that exchange their rows end with each event once, in whatever order they hear of it.
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include "alertmanager/history/history_db.h"
#include "alertmanager/history/history_summary.h"
#include "base/core/numbers/rand.h"
#include "base/text/codec/pb.h"
#include "tests/support/check.h"

#define NOW       DUR_DAYS(20000)
#define PEERS     3
#define EPISODES  12
#define FOUND_MAX 64

struct peer {
    char directory[32];
    struct history_db *db;
    struct history_db_status status;
};

struct collector {
    struct history_scan scan;
    struct history_event found[FOUND_MAX]; // without texts
    size_t count;
};

static void end_use(struct peer *p)
{
    struct err err = ERR_INIT;
    if (!history_db_end(p->db, &p->status, &err))
        fail_msg("%.*s", STR(err_str(&err)));
}

static void peer_open(struct peer *p, uint64_t seed)
{
    p->db = history_db_new(&(struct history_db_options){
        .directory = p->directory, .retention = DUR_DAYS(30), .bytes_max = 64 << 20, .seed = seed});
    history_db_begin(p->db, NOW);
    end_use(p);
}

static void peer_init(struct peer *p, uint64_t seed)
{
    *p = (struct peer){.directory = "/tmp/tocsin-history-XXXXXX"};
    assert_non_null(mkdtemp(p->directory));
    peer_open(p, seed);
}

static void peer_done(struct peer *p)
{
    defer(arena_done) struct arena mem = {0};
    history_db_close(p->db);
    history_db_free(p->db);
    assert_int_equal(unlink(arena_printf(&mem, "%s/history.db", p->directory).p), 0);
    assert_int_equal(rmdir(p->directory), 0);
}

static void put(struct peer *p, struct history_event e)
{
    defer(buf_done) struct buf record = {0};
    defer(buf_done) struct buf events = {0};
    e.labels = S("\x09"
                 "alertname\x04"
                 "Down");
    history_event_encode(&e, &record);
    pb_put_record(&events, buf_str(&record));
    history_db_begin(p->db, NOW);
    assert_int_equal(history_db_write(p->db, buf_str(&events), 0), 0);
    end_use(p);
}

// Returns whether `to` has changed.
static bool pull(struct peer *to, struct peer *from)
{
    defer(buf_done) struct buf events = {0};
    uint64_t seq_before = to->status.last_seq;
    history_db_begin(to->db, NOW);
    history_db_begin(from->db, NOW);
    uint64_t cursor = history_db_cursor(to->db, from->status.id);
    cursor = history_db_export(from->db, cursor, to->status.id, &events);
    assert_int_equal(history_db_write(to->db, buf_str(&events), from->status.id), 0);
    history_db_set_cursor(to->db, from->status.id, cursor);
    end_use(to);
    end_use(from);
    return to->status.last_seq != seq_before;
}

static bool collect(struct history_scan *scan, UNUSED struct history_db *db,
                    struct history_event *e)
{
    struct collector *c = container_of(scan, struct collector, scan);
    assert_true(c->count < FOUND_MAX);
    c->found[c->count++] = *e;
    return true;
}

// Newest first.
static void find(struct peer *p, enum history_kind kind, struct collector *ret)
{
    *ret = (struct collector){
        .scan = {.filter = {.to = TIME_MAX, .kinds = HISTORY_KIND_BIT(kind)}, .visit = collect}};
    history_db_begin(p->db, NOW);
    history_scan_run(&ret->scan, p->db);
    end_use(p);
    history_scan_done(&ret->scan);
}

static struct history_event episode(time_ns began_at, time_ns ended_at)
{
    return (struct history_event){.kind = HISTORY_FIRING,
                                  .subject = 1,
                                  .time = began_at,
                                  .other_time = ended_at,
                                  .starts_at = began_at,
                                  .ends_at = ended_at};
}

static time_ns start_of(size_t index)
{
    return NOW - DUR_DAYS(1) + DUR_MINUTES(3) * (int64_t)index;
}

// Each peer sees an episode with some delay, or misses its start, or all of it.
static void observe(struct peer *p, struct rand *rand, size_t index, bool sees_all)
{
    struct history_event whole = episode(start_of(index), start_of(index) + DUR_MINUTES(1));
    uint64_t sight = sees_all ? 0 : rand_below(rand, 4);
    whole.time += (dur_ns)rand_below(rand, DUR_SECONDS(5));
    whole.other_time += (dur_ns)rand_below(rand, DUR_SECONDS(5));
    if (sight < 2)
        put(p, episode(whole.time, 0));
    if (sight == 2)
        whole.time = whole.other_time;
    if (sight < 3)
        put(p, whole);
}

static void peers_agree_on_each_episode_once(UNUSED void **state)
{
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct rand rand;
        struct peer peers[PEERS];
        rand_seed(&rand, seed);
        for (size_t i = 0; i < PEERS; i++)
            peer_init(&peers[i], i);
        for (size_t index = 0; index < EPISODES; index++) {
            for (size_t i = 0; i < PEERS; i++) {
                observe(&peers[i], &rand, index, i == index % PEERS);
                pull(&peers[rand_below(&rand, 2) * 2], &peers[1]);
            }
        }
        size_t rounds = 0;
        for (bool has_changed = true; has_changed; assert_true(++rounds < 6)) {
            has_changed = false;
            for (size_t i = 0; i < (size_t)PEERS * PEERS; i++)
                has_changed |= i / PEERS != i % PEERS && pull(&peers[i / PEERS], &peers[i % PEERS]);
        }
        struct collector of_first;
        find(&peers[0], HISTORY_FIRING, &of_first);
        for (size_t i = 0; i < PEERS; i++) {
            struct collector fired, resolved;
            find(&peers[i], HISTORY_FIRING, &fired);
            find(&peers[i], HISTORY_RESOLVED, &resolved);
            assert_int_equal(fired.count, EPISODES);
            assert_int_equal(resolved.count, EPISODES);
            for (size_t k = 0; k < EPISODES; k++) {
                assert_in_range(fired.found[k].time - start_of(EPISODES - 1 - k), 0,
                                DUR_SECONDS(5));
                assert_int_equal(fired.found[k].other_time, resolved.found[k].time);
                assert_int_equal(fired.found[k].time, of_first.found[k].time);
                assert_int_equal(fired.found[k].other_time, of_first.found[k].other_time);
            }
            peer_done(&peers[i]);
        }
    }
}

static void a_missed_resolution_does_not_join_two_outages(UNUSED void **state)
{
    struct peer p;
    struct collector fired;
    peer_init(&p, 1);
    put(&p, episode(NOW - DUR_HOURS(5), 0));
    put(&p, episode(NOW - DUR_HOURS(2), 0));
    struct history_event restored = episode(NOW - DUR_HOURS(1), NOW);
    restored.starts_at = NOW - DUR_HOURS(2);
    put(&p, restored);
    find(&p, HISTORY_FIRING, &fired);
    assert_int_equal(fired.count, 2);
    assert_int_equal(fired.found[0].time, NOW - DUR_HOURS(2));
    assert_int_equal(fired.found[0].other_time, NOW);
    assert_int_equal(fired.found[1].other_time, 0);
    peer_done(&p);
}

// Takes a receiver's deliveries of a repeat, newest first: `p` by its pager, and `c` by its chat. A
// space is half an hour.
static uint64_t count_repeats(const char *deliveries)
{
    struct history_scan scan = {.filter = {.from = 0, .to = NOW}};
    defer(history_summary_done) struct history_summary summary = {0};
    history_summary_init(&summary, &scan, 1, 1);
    struct history_event e = {.kind = HISTORY_DELIVERED,
                              .time = NOW,
                              .labels = S("\x09"
                                          "alertname\x04"
                                          "Down"),
                              .cause = S("repeat interval elapsed"),
                              .receiver = S("team"),
                              .integration_count = 2,
                              .firing_count = 1};
    for (const char *by = deliveries; *by; by++) {
        e.time -= *by == ' ' ? DUR_MINUTES(30) : DUR_MS(1);
        e.integration = (str){by, 1};
        if (*by != ' ')
            history_summary_add(&summary, NULL, &e);
    }
    history_summary_finish(&summary);
    uint64_t count = 0;
    map_each (const struct history_name, receiver, &summary.receivers)
        count += receiver->repeats;
    return count;
}

static void deliveries_at_the_same_time_are_one_repeat_in_either_order(UNUSED void **state)
{
    assert_int_equal(count_repeats("pc cp pc"), 3);
    assert_int_equal(count_repeats("c p c p"), 2); // the chat is late
    assert_int_equal(count_repeats("c p pc"), 2);
    assert_int_equal(count_repeats("p pc c"), 3);
    assert_int_equal(count_repeats("p cp c"), 3);
    assert_int_equal(count_repeats("p cp cp c"), 4);
}

static void a_muting_counts_once_per_episode_and_cause(UNUSED void **state)
{
    const struct {
        dur_ns ago, episode_ago;
        const char *silence;
    } seen[] = {{90, 100, "a"}, {50, 100, "a"}, {95, 99, "a"}, {40, 100, "b"}, {10, 20, "a"}};
    struct peer p;
    struct collector muted;
    peer_init(&p, 1);
    for (size_t i = 0; i < ARRAY_LEN(seen); i++)
        put(&p, (struct history_event){.kind = HISTORY_MUTED,
                                       .subject = 1,
                                       .time = NOW - DUR_MINUTES(seen[i].ago),
                                       .other_time = NOW - DUR_MINUTES(seen[i].episode_ago),
                                       .id = str_c(seen[i].silence)});
    find(&p, HISTORY_MUTED, &muted);
    assert_int_equal(muted.count, 3);
    assert_int_equal(muted.found[2].time, NOW - DUR_MINUTES(95));
    peer_done(&p);
}

static void a_muting_counts_once_although_the_peers_saw_it_differently(UNUSED void **state)
{
    const time_ns at = NOW - DUR_DAYS(20);
    const struct {
        dur_ns arrived_after, starts_after;
        const char *source_name, *source_host;
        size_t count;
    } seen[] = {
        {0, 0, "A", "1", 1},
        {DUR_MS(20), DUR_MS(20), "A", "1", 1}, // another peer gets the alert a moment later
        {DUR_DAYS(1), 0, "A", "1", 1},         // a peer has restarted without its alerts
        {0, 0, "A", "2", 1},                   // a peer has found another source first
        {0, 0, "B", "1", 2},
        {DUR_DAYS(2), DUR_DAYS(2), "A", "1", 3},
    };
    defer(arena_done) struct arena mem = {0};
    struct peer p;
    struct collector muted;
    peer_init(&p, 1);
    for (size_t i = 0; i < ARRAY_LEN(seen); i++) {
        struct history_labels_writer source = {.mem = &mem};
        history_labels_add(&source, S("alertname"), str_c(seen[i].source_name));
        history_labels_add(&source, S("host"), str_c(seen[i].source_host));
        put(&p, (struct history_event){.kind = HISTORY_MUTED,
                                       .subject = 1,
                                       .time = at + seen[i].arrived_after + (dur_ns)i,
                                       .other_time = at + seen[i].arrived_after,
                                       .starts_at = at + seen[i].starts_after,
                                       .inhibited_by = buf_str(&source.out)});
        find(&p, HISTORY_MUTED, &muted);
        assert_int_equal(muted.count, seen[i].count);
    }
    peer_done(&p);
}

// A peer of an earlier release does not record newest_start.
static void failures_with_two_keys_merge_only_if_no_alert_is_new(UNUSED void **state)
{
    const time_ns at = NOW - DUR_HOURS(1);
    const struct {
        time_ns newest_start;
        size_t count;
    } seen[] = {{at - 1, 1}, {TIME_MIN, 1}, {at + 1, 2}, {0, 2}};
    for (size_t i = 0; i < ARRAY_LEN(seen); i++) {
        struct peer peers[2];
        struct collector failed;
        for (size_t k = 0; k < 2; k++) {
            peer_init(&peers[k], k);
            put(&peers[k], (struct history_event){.kind = HISTORY_FAILED,
                                                  .subject = 7,
                                                  .time = k ? NOW : at,
                                                  .other_time = k ? NOW : at,
                                                  .id = k ? S("second") : S("first"),
                                                  .newest_start = k ? seen[i].newest_start : at});
        }
        pull(&peers[0], &peers[1]);
        pull(&peers[1], &peers[0]);
        assert_false(pull(&peers[0], &peers[1]));
        for (size_t k = 0; k < 2; k++) {
            find(&peers[k], HISTORY_FAILED, &failed);
            assert_int_equal(failed.count, seen[i].count);
            assert_int_equal(failed.found[0].other_time, NOW);
            peer_done(&peers[k]);
        }
    }
}

static void old_events_are_pruned_and_no_peer_brings_them_back(UNUSED void **state)
{
    struct peer a, b;
    struct collector fired;
    peer_init(&a, 1);
    peer_init(&b, 2);
    put(&a, episode(NOW - DUR_DAYS(32), NOW - DUR_DAYS(31)));
    put(&a, episode(NOW - DUR_DAYS(29), NOW - DUR_DAYS(28)));
    pull(&b, &a);
    history_db_begin(a.db, NOW);
    assert_false(history_db_prune(a.db));
    end_use(&a);
    for (size_t i = 0; i < 2; i++) {
        find(i ? &a : &b, HISTORY_FIRING, &fired);
        assert_int_equal(fired.count, 1);
    }
    peer_done(&a);
    peer_done(&b);
}

static void old_events_are_pruned_together(UNUSED void **state)
{
    const struct {
        dur_ns later;
        size_t count;
    } steps[] = {{DUR_MINUTES(59), 3}, {DUR_MINUTES(61), 1}};
    struct peer p;
    struct collector fired;
    peer_init(&p, 1);
    for (int64_t i = 0; i < 3; i++)
        put(&p, episode(NOW - DUR_DAYS(30) + DUR_MINUTES(40) * i, 0));
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        history_db_begin(p.db, NOW + steps[i].later);
        assert_false(history_db_prune(p.db));
        end_use(&p);
        find(&p, HISTORY_FIRING, &fired);
        assert_int_equal(fired.count, steps[i].count);
    }
    peer_done(&p);
}

// The second start would join the first episode if it were written before that one's end.
static void a_batch_keeps_the_order_of_each_alert(UNUSED void **state)
{
    const struct history_event steps[] = {
        episode(start_of(0), 0), episode(start_of(0), start_of(1)), episode(start_of(2), 0)};
    const uint64_t subjects[] = {UINT64_MAX, 7, 1, INT64_MAX};
    defer(buf_done) struct buf record = {0}, events = {0};
    for (size_t i = 0; i < ARRAY_LEN(steps) * ARRAY_LEN(subjects); i++) {
        struct history_event e = steps[i / ARRAY_LEN(subjects)];
        e.subject = subjects[i % ARRAY_LEN(subjects)];
        e.labels = S("\x01k\x01v");
        buf_clear(&record);
        history_event_encode(&e, &record);
        pb_put_record(&events, buf_str(&record));
    }
    pb_put_record(&events, S("malformed"));
    struct peer p;
    struct collector found;
    peer_init(&p, 1);
    history_db_begin(p.db, NOW);
    assert_int_equal(history_db_write(p.db, buf_str(&events), 0), 1);
    end_use(&p);
    find(&p, HISTORY_FIRING, &found);
    assert_int_equal(found.count, 2 * ARRAY_LEN(subjects));
    find(&p, HISTORY_RESOLVED, &found);
    assert_int_equal(found.count, ARRAY_LEN(subjects));
    peer_done(&p);
}

static void mutings_at_the_same_instant_are_both_kept(UNUSED void **state)
{
    struct peer a, b;
    struct collector muted;
    peer_init(&a, 1);
    peer_init(&b, 2);
    for (size_t i = 0; i < 4; i++)
        put(&a, (struct history_event){.kind = HISTORY_MUTED,
                                       .subject = 1,
                                       .time = NOW,
                                       .other_time = NOW,
                                       .receiver = i % 2 ? S("x") : S("y")});
    assert_true(pull(&b, &a));
    assert_false(pull(&a, &b));
    find(&b, HISTORY_MUTED, &muted);
    assert_int_equal(muted.count, 2);
    peer_done(&a);
    peer_done(&b);
}

static void a_failure_finds_its_delivery_days_later_until_that_is_pruned(UNUSED void **state)
{
    const struct history_event failed = {.kind = HISTORY_FAILED,
                                         .subject = 7,
                                         .time = NOW - DUR_DAYS(5),
                                         .other_time = NOW - DUR_DAYS(2) - DUR_MINUTES(1)};
    const time_ns delivered_at = failed.other_time + DUR_MINUTES(2);
    struct peer p;
    peer_init(&p, 1);
    put(&p,
        (struct history_event){.kind = HISTORY_DELIVERED, .subject = 7, .time = failed.time - 1});
    put(&p, (struct history_event){.kind = HISTORY_DELIVERED, .subject = 8, .time = failed.time});
    put(&p, (struct history_event){.kind = HISTORY_DELIVERED, .subject = 7, .time = delivered_at});
    for (int64_t month = 0; month < 2; month++) {
        history_db_begin(p.db, NOW + month * DUR_DAYS(30));
        assert_false(history_db_prune(p.db));
        assert_int_equal(history_db_next_delivery(p.db, &failed).at, month == 0 ? delivered_at : 0);
        end_use(&p);
    }
    peer_done(&p);
}

// ---- many blocks -------------------------------------------------------------------------------

#define MANY 600 // alerts, which fill about 30 blocks

// The annotations differ in length, and a few are so long that their block has little else.
static struct history_event numbered(size_t number, bool has_ended)
{
    static char text[40000];
    memset(text, 'a' + (int)(number % 26), sizeof(text));
    time_ns began_at = NOW - DUR_DAYS(1) + DUR_SECONDS(1) * (int64_t)(number / 3);
    struct history_event e = episode(began_at, has_ended ? began_at + DUR_MINUTES(1) : 0);
    e.subject = hash_mix(number, 1);
    e.lost_count = number; // lets a visitor find the expected event
    e.annotations = str_from(text, number % 97 == 0 ? sizeof(text) : number * 37 % 4000);
    return e;
}

struct checker {
    struct history_scan scan;
    size_t count, ended;
};

static bool check_numbered(struct history_scan *scan, struct history_db *db,
                           struct history_event *e)
{
    struct checker *c = container_of(scan, struct checker, scan);
    defer(arena_done) struct arena mem = {0};
    assert_true(history_position_cmp(history_position_of(e), scan->position) < 0);
    history_scan_complete(db, &mem, e);
    struct history_event expected = numbered(e->lost_count, e->other_time != 0);
    assert_int_equal(e->subject, expected.subject);
    assert_int_equal(e->time, expected.time);
    assert_int_equal(e->other_time, expected.other_time);
    assert_true(str_eq(e->annotations, expected.annotations));
    // Reads another block in the middle of the scan.
    history_db_labels(db, hash_mix(e->lost_count * 7 % MANY, 1), &mem);
    c->count++;
    c->ended += e->other_time != 0;
    return true;
}

static void expect_numbered(struct peer *p, size_t count, size_t ended)
{
    struct checker c = {
        .scan = {.filter = {.to = TIME_MAX, .kinds = HISTORY_KIND_BIT(HISTORY_FIRING)},
                 .visit = check_numbered}};
    while (c.scan.state == SCAN_UNDER_WAY) {
        history_db_begin(p->db, NOW);
        history_scan_run(&c.scan, p->db);
        end_use(p);
    }
    history_scan_done(&c.scan);
    assert_int_equal(c.count, count);
    assert_int_equal(c.ended, ended);
}

// Returns the size of a response that `to` does not import.
static size_t request(struct peer *to, struct peer *from)
{
    defer(buf_done) struct buf events = {0};
    history_db_begin(to->db, NOW);
    history_db_begin(from->db, NOW);
    uint64_t cursor = history_db_cursor(to->db, from->status.id);
    history_db_export(from->db, cursor, to->status.id, &events);
    end_use(to);
    end_use(from);
    assert_true(events.n <= HISTORY_EVENT_BYTES_MAX);
    return events.n;
}

static void pull_all(struct peer *to, struct peer *from)
{
    for (uint64_t cursor = 0; cursor < from->status.last_seq;) {
        pull(to, from);
        history_db_begin(to->db, NOW);
        cursor = history_db_cursor(to->db, from->status.id);
        end_use(to);
    }
}

// The reader falls behind while blocks change and split, and loses some responses.
static void a_slow_reader_gets_every_event(UNUSED void **state)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct rand rand;
        struct peer a, b;
        rand_seed(&rand, seed);
        peer_init(&a, 1);
        peer_init(&b, 2);
        for (size_t i = 0; i < (size_t)2 * MANY; i++) {
            put(&a, numbered(seed == 1 ? i % MANY : i * 173 % MANY, i >= MANY));
            if (rand_below(&rand, 20) == 0)
                request(&b, &a);
            if (rand_below(&rand, 3 * seed * seed) == 0)
                pull(&b, &a);
        }
        pull_all(&b, &a);
        expect_numbered(&a, MANY, MANY);
        expect_numbered(&b, MANY, MANY);
        peer_done(&a);
        peer_done(&b);
    }
}

static void a_reader_that_has_everything_gets_only_the_next_event(UNUSED void **state)
{
    struct peer a, b;
    peer_init(&a, 1);
    peer_init(&b, 2);
    for (size_t i = 1; i < 20; i++)
        put(&a, numbered(i, false));
    pull_all(&b, &a);
    put(&a, numbered(1, true));
    assert_in_range(request(&b, &a), 1, 200);
    peer_done(&a);
    peer_done(&b);
}

// Each notification has alerts from all blocks, and there are more alerts than the scan caches. The
// number of slices measures the work.
static void a_search_among_members_reads_each_block_once(UNUSED void **state)
{
    const uint64_t alerts = 36000, groups = 20, wanted = 777;
    defer(arena_done) struct arena mem = {0};
    struct buf events = {.mem = &mem};
    for (uint64_t i = 0; i < alerts + groups; i++) {
        struct history_labels_writer labels = {.mem = &mem};
        struct buf members = {.mem = &mem}, record = {.mem = &mem};
        struct history_event e = episode(start_of(0) + (dur_ns)i, 0);
        e.subject = i;
        if (i < alerts)
            history_labels_add(&labels, S("host"), i == wanted ? S("wanted") : S("other"));
        else
            e = (struct history_event){
                .kind = HISTORY_DELIVERED, .subject = i, .time = NOW, .signature = UINT64_MAX};
        for (uint64_t k = i % groups; i >= alerts && k < alerts; k += groups)
            history_members_add(&members, (struct history_member){.fingerprint = k});
        e.labels = buf_str(&labels.out);
        e.members = buf_str(&members);
        history_event_encode(&e, &record);
        pb_put_record(&events, buf_str(&record));
    }
    struct peer p;
    peer_init(&p, 1);
    struct matcher m = {.name = S("host"), .op = MATCH_EQ, .value = S("wanted")};
    struct collector c = {.scan = {.filter = {.to = TIME_MAX,
                                              .kinds = HISTORY_KIND_BIT(HISTORY_DELIVERED),
                                              .matchers = {.items = &m, .count = 1}},
                                   .visit = collect}};
    history_db_begin(p.db, NOW);
    assert_int_equal(history_db_write(p.db, buf_str(&events), 0), 0);
    size_t slices = 0;
    for (; c.scan.state == SCAN_UNDER_WAY; slices++)
        history_scan_run(&c.scan, p.db);
    end_use(&p);
    c.scan.filter.matchers = (struct matchers){0};
    history_scan_done(&c.scan);
    assert_int_equal(c.count, 1);
    assert_int_equal(c.found[0].subject % groups, wanted % groups);
    assert_in_range(slices, 1, 4);
    peer_done(&p);
}

// ---- the journal -------------------------------------------------------------------------------

// Copies the files of an open database, as a crash would leave them. `cut` bytes of the journal are
// missing.
static void copy_files(const struct peer *from, struct peer *to, int cut)
{
    static const char *const NAMES[] = {"history.db", "history.db-wal", "history.db.journal"};
    static char bytes[8 << 20];
    defer(arena_done) struct arena mem = {0};
    *to = (struct peer){.directory = "/tmp/tocsin-history-XXXXXX"};
    assert_non_null(mkdtemp(to->directory));
    for (size_t i = 0; i < ARRAY_LEN(NAMES); i++) {
        int in = open(arena_printf(&mem, "%s/%s", from->directory, NAMES[i]).p, O_RDONLY);
        int out = creat(arena_printf(&mem, "%s/%s", to->directory, NAMES[i]).p, 0644);
        ssize_t n = read(in, bytes, sizeof(bytes));
        assert_true(n >= 0);
        n -= i == 2 ? cut : 0;
        assert_int_equal(write(out, bytes, (size_t)n), n);
        assert_int_equal(close(in) | close(out), 0);
    }
}

static void a_crash_loses_at_most_an_incomplete_append(UNUSED void **state)
{
    struct peer running, crashed;
    peer_init(&running, 1);
    for (size_t i = 0; i < 300; i++) // some are committed, and the last ones are in the journal
        put(&running, numbered(i, false));
    put(&running, numbered(1, true));
    for (int cut = 0; cut < 2; cut++) {
        copy_files(&running, &crashed, cut);
        peer_open(&crashed, 1);
        expect_numbered(&crashed, 300, 1 - cut);
        put(&crashed, numbered(2, true));
        struct peer again;
        copy_files(&crashed, &again, 0);
        peer_open(&again, 1);
        expect_numbered(&again, 300, 2 - cut);
        peer_done(&again);
        peer_done(&crashed);
    }
    peer_done(&running);
}

static void init_with_damaged_journal(struct peer *crashed, uint64_t seed)
{
    defer(arena_done) struct arena mem = {0};
    struct peer running;
    peer_init(&running, seed);
    for (size_t i = 0; i < 3; i++)
        put(&running, episode(start_of(i), start_of(i) + 1));
    copy_files(&running, crashed, 0);
    int fd = open(arena_printf(&mem, "%s/history.db.journal", crashed->directory).p, O_WRONLY);
    assert_int_equal(pwrite(fd, "damage", 6, 60), 6); // in the first event
    assert_int_equal(close(fd), 0);
    peer_open(crashed, seed);
    peer_done(&running);
}

static void a_damaged_journal_is_a_gap_from_the_last_commit(UNUSED void **state)
{
    struct peer crashed;
    struct collector gaps;
    init_with_damaged_journal(&crashed, 1);
    find(&crashed, HISTORY_GAP, &gaps);
    assert_int_equal(gaps.count, 1);
    assert_true(gaps.found[0].other_time < start_of(0));
    peer_done(&crashed);
}

// The limit on the size of files fails the journal's append and then the commit.
static void a_failed_write_loses_no_earlier_event(UNUSED void **state)
{
    struct peer p;
    peer_init(&p, 1);
    for (size_t i = 1; i <= 20; i++)
        put(&p, numbered(i, false));
    defer(buf_done) struct buf record = {0}, events = {0};
    struct history_event e = numbered(1, true);
    history_event_encode(&e, &record);
    pb_put_record(&events, buf_str(&record));
    struct rlimit usual;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &usual), 0);
    void (*handler)(int) = signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){1, usual.rlim_max}), 0);
    history_db_begin(p.db, NOW);
    history_db_write(p.db, buf_str(&events), 0);
    bool is_written = history_db_end(p.db, &p.status, &(struct err)ERR_INIT);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &usual), 0);
    signal(SIGXFSZ, handler);
    assert_false(is_written);
    expect_numbered(&p, 20, 0);
    put(&p, numbered(1, true));
    expect_numbered(&p, 20, 1);
    peer_done(&p);
}

// A size limit below the minimum is what a full volume leaves.
static void open_without_room(struct peer *p)
{
    p->db = history_db_new(&(struct history_db_options){
        .directory = p->directory, .retention = DUR_DAYS(30), .bytes_max = 1, .seed = 1});
    history_db_begin(p->db, NOW);
    history_db_end(p->db, &p->status, &(struct err)ERR_INIT);
}

static void restart(struct peer *p)
{
    history_db_close(p->db);
    history_db_free(p->db);
    peer_open(p, 1);
}

static size_t count_gaps(struct peer *p)
{
    struct collector gaps;
    find(p, HISTORY_GAP, &gaps);
    return gaps.count;
}

static void the_gap_of_a_crash_outlasts_a_run_without_room(UNUSED void **state)
{
    struct peer running, crashed;
    peer_init(&running, 1);
    put(&running, numbered(1, false));
    copy_files(&running, &crashed, 0);
    open_without_room(&crashed);
    expect_numbered(&crashed, 1, 0);
    restart(&crashed);
    assert_int_equal(count_gaps(&crashed), 1);
    peer_done(&crashed);
    peer_done(&running);
}

static void a_stop_with_unwritten_events_is_a_gap(UNUSED void **state)
{
    struct peer p;
    peer_init(&p, 1);
    put(&p, numbered(1, false));
    restart(&p);
    assert_int_equal(count_gaps(&p), 0);
    history_db_close(p.db);
    history_db_free(p.db);
    open_without_room(&p);
    history_db_begin(p.db, NOW);
    history_db_write(p.db, S("any event"), 0);
    assert_false(history_db_end(p.db, &p.status, &(struct err)ERR_INIT));
    restart(&p);
    assert_int_equal(count_gaps(&p), 1);
    peer_done(&p);
}

// ---- flipped bits ------------------------------------------------------------------------------

#define SWEEP_FLIPS    80
#define SWEEP_EVENTS   3000
#define SWEEP_USES_MAX 4  // a use that finds damage fails
#define VERSION_OFFSET 60 // of PRAGMA user_version; a higher one is a later release's

static struct history_event swept(size_t number, char text[static 256])
{
    for (size_t i = 0; i < 256; i++)
        text[i] = (char)('a' + hash_mix(number, i) % 16);
    struct history_event e = episode(start_of(0) + DUR_SECONDS(1) * (int64_t)number, 0);
    e.subject = hash_mix(number, 1);
    e.lost_count = number;
    e.annotations = str_from(text, 256);
    return e;
}

struct census {
    struct history_scan scan;
    size_t events, gaps, wrong;
};

static bool count_event(struct history_scan *scan, struct history_db *db, struct history_event *e)
{
    struct census *c = container_of(scan, struct census, scan);
    defer(arena_done) struct arena mem = {0};
    char text[256];
    history_scan_complete(db, &mem, e);
    if (e->kind == HISTORY_GAP) {
        c->gaps++;
        return true;
    }
    struct history_event expected = swept(e->lost_count, text);
    c->wrong += e->time != expected.time || !str_eq(e->annotations, expected.annotations);
    c->events += e->lost_count < SWEEP_EVENTS;
    return true;
}

// Writes an event, prunes and reads everything. No events are found if that keeps failing.
static struct census take_census(struct peer *p)
{
    defer(buf_done) struct buf record = {0}, events = {0};
    char text[256];
    struct history_event e = swept(SWEEP_EVENTS, text);
    history_event_encode(&e, &record);
    pb_put_record(&events, buf_str(&record));
    for (size_t use = 0; use < SWEEP_USES_MAX; use++) {
        struct census c = {
            .scan = {.filter = {.to = TIME_MAX, .kinds = HISTORY_KINDS_ALL}, .visit = count_event}};
        history_db_begin(p->db, NOW);
        history_db_write(p->db, buf_str(&events), 0);
        history_db_prune(p->db);
        history_scan_run(&c.scan, p->db);
        history_scan_done(&c.scan);
        if (history_db_end(p->db, &p->status, &(struct err)ERR_INIT))
            return c;
    }
    return (struct census){0};
}

static struct census census_after_flip(struct peer *p, str file, size_t bit)
{
    static const char *const SUFFIXES[] = {"-wal", ".journal", ".corrupt"};
    defer(arena_done) struct arena mem = {0};
    const char *path = arena_printf(&mem, "%s/history.db", p->directory).p;
    char flipped = (char)(file.p[bit / 8] ^ 1 << bit % 8);
    int fd = creat(path, 0644);
    assert_int_equal(write(fd, file.p, file.n), file.n);
    assert_int_equal(pwrite(fd, &flipped, 1, (off_t)(bit / 8)), 1);
    assert_int_equal(close(fd), 0);
    p->db = history_db_new(&(struct history_db_options){
        .directory = p->directory, .retention = DUR_DAYS(30), .bytes_max = 64 << 20, .seed = 1});
    struct census c = take_census(p);
    history_db_close(p->db);
    history_db_free(p->db);
    for (size_t i = 0; i < ARRAY_LEN(SUFFIXES); i++)
        unlink(arena_printf(&mem, "%s%s", path, SUFFIXES[i]).p);
    return c;
}

// Few bits of the file belong to SQLite's structures, so three of four flips are aimed at those.
static size_t choose_bit(struct rand *rand, size_t flip, size_t pages)
{
    // The header's write version; a time in the index of the blocks, and its number of entries.
    static const size_t RARE[] = {18 * 8 + 6, 16062 * 8 + 3, 12292 * 8 + 5};
    const size_t page = (size_t)4096 * 8;
    if (flip >= SWEEP_FLIPS - ARRAY_LEN(RARE))
        return RARE[SWEEP_FLIPS - 1 - flip];
    switch (flip % 4) {
    case 0:
        return rand_below(rand, pages * page);
    case 1: // the file's header, or the schema
        return flip % 8 == 1 ? rand_below(rand, 960) : page - 1 - rand_below(rand, page / 4);
    case 2: // the cells of the root pages
        return (3 + rand_below(rand, 8)) * page - 1 - rand_below(rand, page / 8);
    default: // the header of any page
        return rand_below(rand, pages) * page + rand_below(rand, 128);
    }
}

static void a_flipped_bit_loses_few_events_and_leaves_a_gap(UNUSED void **state)
{
    static char bytes[4 << 20];
    defer(arena_done) struct arena mem = {0};
    struct peer p;
    peer_init(&p, 1);
    for (size_t i = 0; i < SWEEP_EVENTS; i++)
        put(&p, swept(i, (char[256]){0}));
    history_db_close(p.db);
    history_db_free(p.db);
    const char *path = arena_printf(&mem, "%s/history.db", p.directory).p;
    int fd = open(path, O_RDONLY);
    str file = str_from(bytes, (size_t)read(fd, bytes, sizeof(bytes)));
    assert_int_equal(close(fd), 0);

    struct rand rand;
    rand_seed(&rand, 1);
    size_t flips = SWEEP_FLIPS, all = 0, many = 0, few = 0, unnoted = 0;
    for (size_t flip = 0; flip < flips; flip++) {
        size_t bit = choose_bit(&rand, flip, file.n / 4096);
        if (bit / 32 == VERSION_OFFSET / 4)
            continue;
        struct census c = census_after_flip(&p, file, bit);
        size_t lost = SWEEP_EVENTS - c.events;
        assert_int_equal(c.wrong, 0);
        all += lost == SWEEP_EVENTS;
        many += lost > SWEEP_EVENTS / 5 && lost < SWEEP_EVENTS;
        few += lost > 0 && lost <= SWEEP_EVENTS / 5;
        unnoted += lost > 0 && c.gaps == 0;
        if (lost > SWEEP_EVENTS / 5 || (lost > 0 && c.gaps == 0))
            print_message("flip %zu, byte %zu, bit %zu: %zu lost, %zu gaps\n", flip, bit / 8,
                          bit % 8, lost, c.gaps);
    }
    print_message("%zu flips in %zu bytes: %zu lose all events, %zu more than a fifth, %zu fewer; "
                  "%zu losses have no gap\n",
                  flips, file.n, all, many, few, unnoted);
    assert_int_equal(unlink(path) | rmdir(p.directory), 0);
    assert_int_equal(all + many + unnoted, 0);
}

static void gaps_of_two_peers_may_end_at_one_time(UNUSED void **state)
{
    struct peer a, b;
    struct collector gaps;
    init_with_damaged_journal(&a, 100);
    init_with_damaged_journal(&b, 200);
    pull(&a, &b);
    find(&a, HISTORY_GAP, &gaps);
    assert_int_equal(gaps.count, 2);
    peer_done(&a);
    peer_done(&b);
}

int test_history_db(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(peers_agree_on_each_episode_once),
        cmocka_unit_test(a_missed_resolution_does_not_join_two_outages),
        cmocka_unit_test(deliveries_at_the_same_time_are_one_repeat_in_either_order),
        cmocka_unit_test(a_muting_counts_once_per_episode_and_cause),
        cmocka_unit_test(a_muting_counts_once_although_the_peers_saw_it_differently),
        cmocka_unit_test(failures_with_two_keys_merge_only_if_no_alert_is_new),
        cmocka_unit_test(old_events_are_pruned_and_no_peer_brings_them_back),
        cmocka_unit_test(old_events_are_pruned_together),
        cmocka_unit_test(a_batch_keeps_the_order_of_each_alert),
        cmocka_unit_test(mutings_at_the_same_instant_are_both_kept),
        cmocka_unit_test(a_failure_finds_its_delivery_days_later_until_that_is_pruned),
        cmocka_unit_test(a_slow_reader_gets_every_event),
        cmocka_unit_test(a_reader_that_has_everything_gets_only_the_next_event),
        cmocka_unit_test(a_crash_loses_at_most_an_incomplete_append),
        cmocka_unit_test(a_damaged_journal_is_a_gap_from_the_last_commit),
        cmocka_unit_test(a_search_among_members_reads_each_block_once),
        cmocka_unit_test(a_failed_write_loses_no_earlier_event),
        cmocka_unit_test(the_gap_of_a_crash_outlasts_a_run_without_room),
        cmocka_unit_test(a_stop_with_unwritten_events_is_a_gap),
        cmocka_unit_test(a_flipped_bit_loses_few_events_and_leaves_a_gap),
        cmocka_unit_test(gaps_of_two_peers_may_end_at_one_time),
    };
    return run_group("history_db", tests);
}
