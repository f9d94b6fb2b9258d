// SPDX-License-Identifier: Apache-2.0
// The record of what was decided: what is kept, what is counted, what goes.
#include "notify/delivery/decisions.h"

#include "tests/support/check.h"
#include "tests/support/fake_env.h"

struct room {
    struct fake_env fake;
    struct decisions all;
};

static void room_init(struct room *r)
{
    fake_env_init(&r->fake);
    decisions_init(&r->all, &r->fake.env, 1);
}

static void room_done(struct room *r)
{
    decisions_done(&r->all);
    fake_env_done(&r->fake);
}

static struct notify_log_key key_of(str group)
{
    return (struct notify_log_key){
        .group_key = group, .receiver = S("team"), .integration = S("webhook")};
}

static void note(struct room *r, str group, enum decision_kind kind)
{
    struct notify_log_key key = key_of(group);
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    decisions_record(&r->all, &key, NULL, &(struct decision){.kind = kind}, NULL);
}

static const struct decided *find(const struct room *r, str group)
{
    map_each (const struct decided, d, &r->all.subjects) {
        if (str_eq(d->key.group_key, group))
            return d;
    }
    return NULL;
}

#define check_kinds(decided, ...)                                                                  \
    do {                                                                                           \
        const enum decision_kind want_[] = {__VA_ARGS__};                                          \
        assert_int_equal((decided)->count, ARRAY_LEN(want_));                                      \
        for (size_t i_ = 0; i_ < ARRAY_LEN(want_); i_++)                                           \
            assert_int_equal((decided)->items[i_].kind, want_[i_]);                                \
    } while (0)

static void equal_ones_in_a_row_are_counted(void **state)
{
    (void)state;
    struct room r;
    room_init(&r);
    time_ns began = r.fake.now;
    note(&r, S("g"), DECISION_NOTIFIED);
    note(&r, S("g"), DECISION_NOTIFIED); // each message counts for itself
    for (int i = 0; i < 5; i++)
        note(&r, S("g"), DECISION_NOTHING_NEW);
    const struct decided *d = find(&r, S("g"));
    check_kinds(d, DECISION_NOTIFIED, DECISION_NOTIFIED, DECISION_NOTHING_NEW);
    assert_int_equal(d->items[2].times, 5);
    assert_int_equal(d->items[2].since - began, DUR_SECONDS(3));
    assert_int_equal(d->items[2].at - began, DUR_SECONDS(7));
    room_done(&r);
}

static void waiting_gives_way_to_what_comes_of_it(void **state)
{
    (void)state;
    struct room r;
    room_init(&r);
    note(&r, S("g"), DECISION_FAILED);
    note(&r, S("g"), DECISION_WAITS_FOR_TURN);
    const struct decided *d = find(&r, S("g"));
    check_kinds(d, DECISION_FAILED, DECISION_WAITS_FOR_TURN);
    note(&r, S("g"), DECISION_FAILED);
    check_kinds(d, DECISION_FAILED);
    assert_int_equal(d->items[0].times, 2);
    note(&r, S("g"), DECISION_WAITS_FOR_RESPONSE);
    note(&r, S("g"), DECISION_WAITS_FOR_RESPONSE);
    check_kinds(d, DECISION_FAILED, DECISION_WAITS_FOR_RESPONSE);
    assert_int_equal(d->items[1].times, 2);
    room_done(&r);
}

static void a_flush_whose_news_a_peer_told_has_that_for_its_outcome(void **state)
{
    (void)state;
    struct room r;
    room_init(&r);
    struct notify_log_key key = key_of(S("g"));
    time_ns began = r.fake.now;
    note(&r, S("g"), DECISION_WAITS_FOR_TURN);
    note(&r, S("g"), DECISION_NOTIFIED_BY_PEER);
    decisions_record(&r.all, &key, NULL,
                     &(struct decision){.kind = DECISION_NOTHING_NEW, .since = began}, NULL);
    check_kinds(find(&r, S("g")), DECISION_NOTIFIED_BY_PEER);
    note(&r, S("g"), DECISION_NOTHING_NEW); // the next one
    check_kinds(find(&r, S("g")), DECISION_NOTIFIED_BY_PEER, DECISION_NOTHING_NEW);
    room_done(&r);
}

static void the_last_ones_are_kept_with_their_errors(void **state)
{
    (void)state;
    struct room r;
    room_init(&r);
    struct notify_log_key key = key_of(S("g"));
    struct err err = ERR_INIT;
    err_set(&err, ERR_IO, "%0*d", DECISION_ERROR_BYTES_MAX + 9, 0);
    for (int i = 0; i < 2 * DECISIONS_KEPT; i++) {
        note(&r, S("g"), DECISION_NOTIFIED);
        decisions_record(&r.all, &key, NULL, &(struct decision){.kind = DECISION_FAILED}, &err);
    }
    const struct decided *d = find(&r, S("g"));
    assert_int_equal(d->count, DECISIONS_KEPT);
    assert_int_equal(d->items[DECISIONS_KEPT - 1].kind, DECISION_FAILED);
    assert_int_equal(strlen(d->items[DECISIONS_KEPT - 1].error), DECISION_ERROR_BYTES_MAX);
    room_done(&r);
}

static void where_there_are_too_many_the_one_without_news_goes(void **state)
{
    (void)state;
    struct room r;
    room_init(&r);
    char name[16];
    for (int i = 0; i < DECISION_SUBJECTS_MAX; i++) {
        snprintf(name, sizeof(name), "%d", i);
        note(&r, str_c(name), DECISION_NOTIFIED);
    }
    note(&r, S("0"), DECISION_NOTIFIED);
    note(&r, S("1"), DECISION_NOTHING_NEW);
    note(&r, S("quiet"), DECISION_NOTHING_NEW);
    assert_null(find(&r, S("quiet")));
    note(&r, S("new"), DECISION_NOTIFIED);
    assert_int_equal(r.all.subjects.count, DECISION_SUBJECTS_MAX);
    assert_non_null(find(&r, S("new")));
    assert_non_null(find(&r, S("0")));
    assert_null(find(&r, S("1")));
    room_done(&r);
}

int test_decisions(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_ones_in_a_row_are_counted),
        cmocka_unit_test(waiting_gives_way_to_what_comes_of_it),
        cmocka_unit_test(a_flush_whose_news_a_peer_told_has_that_for_its_outcome),
        cmocka_unit_test(the_last_ones_are_kept_with_their_errors),
        cmocka_unit_test(where_there_are_too_many_the_one_without_news_goes),
    };
    return run_group("decisions", tests);
}
