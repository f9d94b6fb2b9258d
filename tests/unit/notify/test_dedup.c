// SPDX-License-Identifier: Apache-2.0
// The decision whether a group has something to tell.
#include <time.h>

#include "notify/stages.h"
#include "tests/support/check.h"

#define NOW    ((time_ns)DUR_HOURS(500000))
#define REPEAT DUR_MINUTES(30)

struct entry_case {
    const char *name;
    bool has_entry;
    dur_ns age;
    uint64_t told_firing[4], told_resolved[4]; // up to the first 0
    uint64_t firing[4], resolved[4];
    bool drops_resolved; // send_resolved is off
    enum notify_reason reason;
};

static size_t count_of(const uint64_t list[4])
{
    size_t n = 0;
    while (n < 4 && list[n])
        n++;
    return n;
}

static enum notify_reason decide(const struct entry_case *c)
{
    struct arena mem = {0};
    struct notify_log_entry entry = {
        .timestamp = NOW - c->age,
        .firing = c->told_firing,
        .resolved = c->told_resolved,
        .firing_count = count_of(c->told_firing),
        .resolved_count = count_of(c->told_resolved),
    };
    struct notify_alert alerts[8];
    struct dedup_input in = {
        .entry = c->has_entry ? &entry : NULL,
        .alerts = alerts,
        .repeat_interval = REPEAT,
        .send_resolved = !c->drops_resolved,
        .now = NOW,
    };
    for (size_t i = 0; i < count_of(c->firing); i++)
        alerts[in.count++] = (struct notify_alert){.hash = c->firing[i]};
    for (size_t i = 0; i < count_of(c->resolved); i++)
        alerts[in.count++] = (struct notify_alert){.hash = c->resolved[i], .is_resolved = true};
    enum notify_reason reason = stage_dedup(&in, &mem);
    arena_done(&mem);
    return reason;
}

static void the_table(void **state)
{
    (void)state;
    const struct entry_case cases[] = {
        {"never told", .firing = {1}, .reason = NOTIFY_FIRST},
        {"over before it was told", .resolved = {1}, .reason = NOTIFY_NONE},
        {"told", true, 0, {1}, {0}, {1}, .reason = NOTIFY_NONE},
        {"told in another order", true, 0, {1, 2, 3}, {0}, {3, 1, 2}, .reason = NOTIFY_NONE},
        {"one has left", true, 0, {1, 2}, {0}, {1}, .reason = NOTIFY_NONE},
        {"one is new", true, 0, {1, 2}, {0}, {1, 2, 3}, .reason = NOTIFY_NEW_ALERTS},
        {"fires again", true, 0, {0}, {1}, {1}, .reason = NOTIFY_FIRST},
        {"one is over", true, 0, {1, 2}, {0}, {1}, {2}, .reason = NOTIFY_SOME_RESOLVED},
        {"one is over, unwanted", true, 0, {1, 2}, {0}, {1}, {2}, true, NOTIFY_NONE},
        {"one is over, told", true, 0, {1}, {2}, {1}, {2}, .reason = NOTIFY_NONE},
        {"all are over", true, 0, {1, 2}, {0}, {0}, {1, 2}, .reason = NOTIFY_ALL_RESOLVED},
        {"all are over, unwanted", true, 0, {1}, {0}, {0}, {1}, true, NOTIFY_ALL_RESOLVED},
        {"all are over, told", true, 0, {0}, {1}, {0}, {1}, .reason = NOTIFY_NONE},
        {"all are over, told long ago",
         true,
         2 * REPEAT,
         {0},
         {1},
         {0},
         {1},
         .reason = NOTIFY_NONE},
        {"not yet time to repeat", true, REPEAT, {1}, {0}, {1}, .reason = NOTIFY_NONE},
        {"time to repeat", true, REPEAT + 1, {1}, {0}, {1}, .reason = NOTIFY_REPEAT},
        {"news before repeats", true, REPEAT + 1, {1}, {0}, {2}, .reason = NOTIFY_NEW_ALERTS},
        {"told by a clock ahead of ours", true, -REPEAT, {1}, {0}, {1}, .reason = NOTIFY_NONE},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        enum notify_reason reason = decide(&cases[i]);
        if (reason != cases[i].reason)
            fail_msg("%s: %.*s", cases[i].name, STR(notify_reason_str(reason)));
    }
}

static void subsets_of_any_size(void **state)
{
    (void)state;
    struct arena mem = {0};
    uint64_t whole[1000], part[1000];
    for (uint64_t i = 0; i < 1000; i++) {
        whole[i] = (i * 7919) % 1000 * 2; // all even numbers below 2000, mixed
        part[i] = i * 2;
    }
    assert_true(hashes_are_subset(part, 1000, whole, 1000, &mem));
    assert_true(hashes_are_subset(part, 0, NULL, 0, &mem));
    assert_false(hashes_are_subset(part, 1, NULL, 0, &mem));
    for (size_t i = 0; i < 1000; i += 37) {
        part[i]++;
        assert_false(hashes_are_subset(part, 1000, whole, 1000, &mem));
        part[i]--;
    }
    arena_done(&mem);
}

static void what_is_told_is_split_in_the_order_of_the_message(void **state)
{
    (void)state;
    struct notify_alert items[] = {{.hash = 5},
                                   {.hash = 4, .is_resolved = true},
                                   {.hash = 3},
                                   {.hash = 9, .is_resolved = true}};
    struct notify_alerts alerts = {.items = items, .count = 4};
    uint64_t hashes[4];
    defer(arena_done) struct arena mem = {0};
    struct news t = news_from(&alerts, NULL, hashes, &mem);
    assert_int_equal(t.firing_count, 2);
    assert_int_equal(t.resolved_count, 2);
    assert_true(t.firing[0] == 5 && t.firing[1] == 3);
    assert_true(t.resolved[0] == 4 && t.resolved[1] == 9);
}

// ---- after a restart ---------------------------------------------------------------------------

struct restart_case {
    const char *name;
    bool has_entry;
    dur_ns age;
    uint64_t told_firing, told_resolved; // 0: none
    struct notify_alert alerts[2];
    bool drops_resolved;
    enum notify_reason reason;
};

static void the_end_of_one_that_has_begun_anew_is_not_kept(void **state)
{
    (void)state;
    struct notify_alert items[] = {{.hash = 1, .is_unconfirmed = true, .starts_at.t = NOW + 1},
                                   {.hash = 2, .is_unconfirmed = true, .starts_at.t = NOW - 1},
                                   {.hash = 3}};
    struct notify_alerts alerts = {.items = items, .count = 3};
    const struct notify_log_entry before = {
        .timestamp = NOW, .resolved = (uint64_t[]){1, 2}, .resolved_count = 2};
    uint64_t hashes[3];
    defer(arena_done) struct arena mem = {0};
    stage_leave_out(&alerts, &before, &mem);
    struct news t = news_from(&alerts, &before, hashes, &mem);
    news_keep_ends(&t, &alerts, &before, &mem);
    assert_true(t.firing_count == 1 && t.firing[0] == 3);
    assert_true(t.resolved_count == 1 && t.resolved[0] == 2);
}

static void what_is_known_from_before_a_restart(void **state)
{
    (void)state;
    const struct notify_alert quiet = {.hash = 1, .is_unconfirmed = true};
    const struct notify_alert doubt = {.hash = 1, .is_resolved = true, .is_end_owed = true};
    const struct notify_alert over = {.hash = 1, .is_resolved = true}, fires = {.hash = 2};
    const struct notify_alert told = {.hash = 1, .is_resolved = true, .is_end_told = true};
    struct notify_alert again = doubt;
    again.starts_at.t = NOW - 5;
    const struct restart_case cases[] = {
        {"owed, and the log has an earlier end",
         true,
         9,
         0,
         1,
         {again},
         .reason = NOTIFY_ALL_RESOLVED},
        {"the same beside one that fires",
         true,
         9,
         2,
         1,
         {again, fires},
         .reason = NOTIFY_SOME_RESOLVED},
        {"owed, and the log has this end", true, 1, 0, 1, {again}, .reason = NOTIFY_NONE},
        {"quiet, never told", .alerts = {quiet}, .reason = NOTIFY_NONE},
        {"quiet, not told as firing", true, 0, 2, 0, {quiet, fires}, .reason = NOTIFY_NONE},
        {"quiet and told", true, 0, 1, 0, {quiet}, .reason = NOTIFY_NONE},
        {"only quiet: no repeat", true, REPEAT + 1, 1, 0, {quiet}, .reason = NOTIFY_NONE},
        {"not only quiet", true, REPEAT + 1, 2, 0, {quiet, fires}, .reason = NOTIFY_REPEAT},
        {"beside news", true, 0, 1, 0, {quiet, fires}, .reason = NOTIFY_NEW_ALERTS},
        {"over, told", true, 0, 1, 0, {over}, .reason = NOTIFY_ALL_RESOLVED},
        {"over, never told", .alerts = {over}, .reason = NOTIFY_NONE},
        {"over, perhaps told", .alerts = {doubt}, .reason = NOTIFY_ALL_RESOLVED},
        {"the same, others were over", true, 0, 0, 2, {doubt}, .reason = NOTIFY_ALL_RESOLVED},
        {"its end was told", true, 0, 0, 1, {doubt}, .reason = NOTIFY_NONE},
        {"told, and said to fire since", true, 0, 1, 0, {told}, .reason = NOTIFY_ALL_RESOLVED},
        {"the same, beside another one", true, 0, 1, 0, {told, fires}, .reason = NOTIFY_NEW_ALERTS},
        {"told, and forgotten since", true, 0, 2, 0, {told, fires}, .reason = NOTIFY_NONE},
        {"ends are not wanted", .alerts = {doubt}, .drops_resolved = true, .reason = NOTIFY_NONE},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const struct restart_case *c = &cases[i];
        struct arena mem = {0};
        struct notify_log_entry entry = {
            .timestamp = NOW - c->age,
            .firing = &c->told_firing,
            .resolved = &c->told_resolved,
            .firing_count = c->told_firing != 0,
            .resolved_count = c->told_resolved != 0,
        };
        struct dedup_input in = {
            .entry = c->has_entry ? &entry : NULL,
            .alerts = c->alerts,
            .count = c->alerts[1].hash ? 2 : 1,
            .repeat_interval = REPEAT,
            .send_resolved = !c->drops_resolved,
            .now = NOW,
        };
        enum notify_reason reason = stage_dedup(&in, &mem);
        if (reason != c->reason)
            fail_msg("%s: %.*s", c->name, STR(notify_reason_str(reason)));
        arena_done(&mem);
    }
}

static void what_is_in_doubt_comes_first(void **state)
{
    (void)state;
    struct notify_alert items[] = {{.hash = 4, .is_resolved = true},
                                   {.hash = 7, .is_unconfirmed = true},
                                   {.hash = 8, .is_unconfirmed = true},
                                   {.hash = 9, .is_resolved = true, .is_end_owed = true}};
    const uint64_t known = 8;
    const struct notify_log_entry entry = {.firing = &known, .firing_count = 1};
    struct notify_alerts alerts = {.items = items, .count = 4};
    uint64_t hashes[4];
    defer(arena_done) struct arena mem = {0};
    struct news t = news_from(&alerts, &entry, hashes, &mem);
    assert_int_equal(t.firing_count, 1);
    assert_int_equal(t.unconfirmed_count, 1);
    assert_int_equal(t.resolved_count, 2);
    assert_int_equal(t.owed_end_count, 1);
    assert_true(t.firing[0] == 8 && t.resolved[0] == 9 && t.resolved[1] == 4);
}

// After a restart every alert of a group may be quiet. Going through the log for each of them would
// take seconds.
static void many_quiet_alerts_are_looked_up_quickly(void **state)
{
    (void)state;
    enum { COUNT = 100000 };
    defer(arena_done) struct arena mem = {0};
    uint64_t *known = arena_array(&mem, uint64_t, COUNT),
             *hashes = arena_array(&mem, uint64_t, COUNT);
    struct notify_alerts alerts = {.items = arena_array(&mem, struct notify_alert, COUNT),
                                   .count = COUNT};
    for (uint64_t i = 0; i < COUNT; i++) {
        known[i] = i * 0x9e3779b97f4a7c15;
        alerts.items[i] = (struct notify_alert){.hash = known[i] + i % 2, .is_unconfirmed = true};
    }
    const struct notify_log_entry entry = {.firing = known, .firing_count = COUNT};
    clock_t begin = clock();
    struct news t = news_from(&alerts, &entry, hashes, &mem);
    stage_leave_out(&alerts, &entry, &mem);
    assert_true(clock() - begin < CLOCKS_PER_SEC);
    assert_int_equal(t.firing_count, COUNT / 2);
    assert_int_equal(alerts.count, COUNT / 2);
}

// ---- the key of a message ----------------------------------------------------------------------

struct telling { // what a peer knows when it tells
    struct notify_log_key key;
    struct notify_log_entry entry;
    struct notify_alert alerts[3];
    size_t count;
};

static uint64_t ended = 3;

static struct telling telling(void)
{
    return (struct telling){
        .key = {.group_key = S("{}:{}"), .receiver = S("team"), .integration = S("webhook")},
        .entry = {.timestamp = 6, .version = 5, .resolved = &ended, .resolved_count = 1},
        .alerts = {{.hash = 1, .starts_at.t = 10}, {.hash = 2, .starts_at.t = 20}},
        .count = 2,
    };
}

static void check_key(const struct telling *t, bool is_same)
{
    defer(arena_done) struct arena mem = {0};
    struct telling first = telling();
    str a = message_key(&first.key, &first.entry, first.alerts, first.count, &mem);
    str b = message_key(&t->key, &t->entry, t->alerts, t->count, &mem);
    assert_int_equal(a.n, 32);
    assert_int_equal(str_eq(a, b), is_same);
}

static void the_key_is_the_same_on_all_peers(void **state)
{
    (void)state;
    struct telling t = telling();
    t.entry.timestamp = 7; // by this peer's clock
    t.alerts[0] = telling().alerts[1];
    t.alerts[1] = telling().alerts[0];
    check_key(&t, true);
    t.alerts[t.count++] = (struct notify_alert){.hash = 3, .is_resolved = true}; // as was told
    check_key(&t, true);
}

static void another_message_has_another_key(void **state)
{
    (void)state;
    struct telling t = telling();
    t.entry.version++; // a repetition, or whatever comes later
    check_key(&t, false);
    t = telling();
    t.alerts[0].starts_at.t++; // it ended and came back
    check_key(&t, false);
    t = telling();
    t.alerts[0].is_resolved = true;
    check_key(&t, false);
    t = telling();
    t.alerts[t.count++] = (struct notify_alert){.hash = 4};
    check_key(&t, false);
    t = telling();
    t.key.idx++;
    check_key(&t, false);
    t = telling();
    t.key.group_key = S("{}:{}t");
    t.key.receiver = S("eam");
    check_key(&t, false);
}

int test_dedup(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_table),
        cmocka_unit_test(subsets_of_any_size),
        cmocka_unit_test(what_is_told_is_split_in_the_order_of_the_message),
        cmocka_unit_test(the_end_of_one_that_has_begun_anew_is_not_kept),
        cmocka_unit_test(what_is_known_from_before_a_restart),
        cmocka_unit_test(what_is_in_doubt_comes_first),
        cmocka_unit_test(many_quiet_alerts_are_looked_up_quickly),
        cmocka_unit_test(the_key_is_the_same_on_all_peers),
        cmocka_unit_test(another_message_has_another_key),
    };
    return run_group("dedup", tests);
}
