// SPDX-License-Identifier: Apache-2.0
// A flush from its tick to its end: the notification, its log entry, and muting.
#include "tests/unit/notify/pipeline_rig.h"

// ---- the way of a message ----------------------------------------------------------------------

static void told_logged_and_done_once_it_is_on_the_disk(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    set_alert(r, 2, true);
    flush_to(r, 1);
    assert_int_equal(r->attempt_count, 1);
    assert_int_equal(r->attempts[0].reason, NOTIFY_FIRST);
    assert_int_equal(r->attempts[0].firing[0], 1);
    assert_int_equal(r->attempts[0].resolved[0], 2);
    assert_int_equal(r->write_count, 0);
    deliver(r, 0);
    assert_int_equal(r->write_count, 1);
    assert_int_equal(r->log[0].firing_count, 1);
    assert_int_equal(r->log[0].resolved_count, 1);
    assert_int_equal(r->expiry, DUR_HOURS(2));
    assert_int_equal(r->done_count, 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    assert_int_equal(r->counters.notifications, 1);
    assert_int_equal(r->counters.requests, 1);
    assert_int_equal(r->counters.requests_failed, 0);
    rig_free(r);
}

static void a_log_that_cannot_be_written_fails_the_flush(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    deliver(r, 0);
    sync_log(r, 0, "disk full");
    assert_done(r, false);
    check_str(str_c(r->error), S("team/fake[0]: the notification was delivered but could not be "
                                 "logged: disk full"));
    rig_free(r);
}

static void unwanted_ends_are_logged_without_a_message(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->integrations[0].send_resolved = false;
    r->log[0] = (struct logged){
        .is_there = true, .timestamp = r->fake.now, .firing = {1}, .firing_count = 1};
    set_alert(r, 1, true);
    flush_to(r, 1);
    assert_int_equal(r->attempt_count, 0);
    assert_done(r, true);
    assert_int_equal(r->log[0].firing_count, 0);
    assert_int_equal(r->log[0].resolved[0], 1);
    rig_free(r);
}

// Mail renders its body when the server asks for it, many turns after the start.
static void route_labels_can_be_read_until_the_attempt_has_ended(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->owner = S("team-a");
    set_alert(r, 1, false);
    flush_to(r, 1);
    check_str(labels_value(r->attempts[0].route_labels, S("owner"), NULL), S("team-a"));
    fail_attempt(r, 0, true, "busy");
    assert_int_equal(r->store.sets.count, 0);
    r->owner = S("team-b");
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    check_str(labels_value(r->attempts[1].route_labels, S("owner"), NULL), S("team-b"));
    deliver(r, 1);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    rig_free(r);
}

static void ends_that_were_told_stay_in_the_log(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->log[0] = (struct logged){
        .is_there = true, .timestamp = r->fake.now, .resolved = {7, 2, 1}, .resolved_count = 3};
    set_alert(r, 1, false); // fires again
    set_alert(r, 2, true);
    flush_to(r, 1);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    const struct logged *l = &r->log[0];
    assert_int_equal(l->firing_count, 1);
    assert_int_equal(l->resolved_count, 2);
    assert_true(l->resolved[0] == 2 && l->resolved[1] == 7);
    rig_free(r);
}

static void memos_come_back_except_for_a_first_message(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    set_alert(r, 2, false);
    r->log[0] = (struct logged){.is_there = true,
                                .timestamp = r->fake.now,
                                .firing = {1},
                                .firing_count = 1,
                                .memo = {S("thread"), S("t1")}};
    flush_to(r, 1);
    assert_int_equal(r->attempts[0].reason, NOTIFY_NEW_ALERTS);
    assert_int_equal(r->attempts[0].memo_count, 1);
    pipeline_flush_cancel(r->flush);
    r->log[0].firing_count = 0;
    log_changed(r);
    flush_to(r, 1);
    assert_int_equal(r->attempts[1].reason, NOTIFY_FIRST);
    assert_int_equal(r->attempts[1].memo_count, 0);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void many_alerts_are_muted_in_slices(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    for (uint64_t n = 1; n <= ALERTS_MAX; n++)
        set_alert(r, n, false);
    r->silenced = MUTE_SLICE + 7;
    flush_to(r, 1);
    assert_int_equal(r->attempts[0].firing_count, ALERTS_MAX - 1);
    assert_int_equal(r->attempts[0].firing[MUTE_SLICE + 6], MUTE_SLICE + 8);
    assert_int_equal(r->suppressed[SUPPRESSED_SILENCE], 1);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);

    set_alert(r, 1, true);
    for (int steps = 1; steps <= 4; steps++) { // and may be interrupted between them
        r->flush = pipeline_flush_start(r->pipeline, &r->group, r->fake.now, on_flushed, r);
        for (int i = 0; i < steps; i++)
            assert_true(fake_env_step(&r->fake));
        assert_int_equal(r->attempt_count, 1);
        pipeline_flush_cancel(r->flush);
        assert_int_equal(r->lists_open, 0);
    }
    rig_free(r);
}

// ---- muting ------------------------------------------------------------------------------------

static void muted_alerts_are_not_told_and_counted_once(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    set_alert(r, 2, false);
    r->silenced = 2;
    flush_to(r, 1);
    assert_int_equal(r->attempts[0].alert_count, 1);
    assert_int_equal(r->suppressed[SUPPRESSED_SILENCE], 1);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    assert_int_equal(r->log[0].firing_count, 1);
    rig_free(r);
}

// Alerts 1 and 2 were told, 1 is muted, then something else is told; then 1 ends.
static void the_end_of_what_was_told_is_heard_although_muted(void **state)
{
    (void)state;
    for (int is_wanted = 0; is_wanted < 2; is_wanted++) {
        struct rig *r = rig_new();
        r->integrations[0].send_resolved_when_muted = is_wanted;
        set_alert(r, 1, false);
        set_alert(r, 2, false);
        flush_to(r, 1);
        deliver(r, 0);
        sync_log(r, 0, NULL);
        r->silenced = 1;
        set_alert(r, 3, false);
        flush_to(r, 1);
        deliver(r, 1);
        sync_log(r, 1, NULL);
        assert_int_equal(r->attempts[1].firing_count, 2);

        set_alert(r, 1, true);
        flush_to(r, 1);
        assert_int_equal(r->attempt_count, 2 + is_wanted);
        if (is_wanted) {
            const struct notify_attempt *a = &r->attempts[2];
            assert_int_equal(a->reason, NOTIFY_SOME_RESOLVED);
            assert_int_equal(a->resolved_count, 1);
            assert_int_equal(a->resolved[0], 1);
            deliver(r, 2);
            sync_log(r, 2, NULL);
            flush_to(r, 1); // once
            assert_int_equal(r->attempt_count, 3);
        }
        rig_free(r);
    }
}

static void an_end_is_not_owed_to_who_was_never_told(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->integrations[0].send_resolved_when_muted = true;
    set_alert(r, 1, false);
    r->silenced = 1;
    flush_to(r, 2);
    set_alert(r, 1, true);
    flush_to(r, 2);
    assert_int_equal(r->attempt_count, 0);
    assert_int_equal(r->done_count, 2);

    r->silenced = 0; // both are told
    set_alert(r, 1, false);
    flush_to(r, 2);
    deliver(r, 0);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    sync_log(r, 1, NULL);
    r->silenced = 1;
    set_alert(r, 1, true);
    flush_to(r, 2);
    assert_int_equal(r->attempt_count, 3);
    assert_ptr_equal(r->attempts[2].integration, &r->integrations[0]);
    assert_int_equal(r->attempts[2].reason, NOTIFY_ALL_RESOLVED);
    deliver(r, 2);
    sync_log(r, r->write_count - 1, NULL);
    rig_free(r);
}

static void a_silence_cancels_a_backlog_during_a_time_interval(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    set_alert(r, 1, true);
    r->silenced = 1;
    r->is_time_muted = true;
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    r->silenced = 0;
    r->is_time_muted = false;
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

static void a_silence_that_comes_during_the_wait_counts(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    r->silenced = 1;
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

int test_pipeline(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(told_logged_and_done_once_it_is_on_the_disk),
        cmocka_unit_test(a_log_that_cannot_be_written_fails_the_flush),
        cmocka_unit_test(unwanted_ends_are_logged_without_a_message),
        cmocka_unit_test(route_labels_can_be_read_until_the_attempt_has_ended),
        cmocka_unit_test(ends_that_were_told_stay_in_the_log),
        cmocka_unit_test(memos_come_back_except_for_a_first_message),
        cmocka_unit_test(many_alerts_are_muted_in_slices),
        cmocka_unit_test(muted_alerts_are_not_told_and_counted_once),
        cmocka_unit_test(the_end_of_what_was_told_is_heard_although_muted),
        cmocka_unit_test(an_end_is_not_owed_to_who_was_never_told),
        cmocka_unit_test(a_silence_cancels_a_backlog_during_a_time_interval),
        cmocka_unit_test(a_silence_that_comes_during_the_wait_counts),
    };
    return run_group("pipeline", tests);
}
