// SPDX-License-Identifier: Apache-2.0
// A flush whose requests fail or hang: retries, deadlines and outages.
#include "tests/unit/notify/pipeline_rig.h"

// ---- failures ----------------------------------------------------------------------------------

static void failures_are_repeated_until_the_deadline(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    for (size_t i = 0; r->done_count == 0; i++) {
        assert_true(i < ATTEMPTS_MAX);
        if (r->attempt_count > i)
            fail_attempt(r, i, true, "busy");
        while (r->done_count == 0 && r->attempt_count == i + 1)
            fake_env_advance(&r->fake, DUR_MS(100));
    }
    assert_done(r, false);
    char want[128];
    snprintf(want, sizeof(want), "team/fake[0]: notify retry canceled after %zu attempts: busy",
             r->attempt_count);
    check_str(str_c(r->error), str_c(want));
    assert_true(r->attempt_count >= 5);
    assert_int_equal(r->counters.notifications, 1);
    assert_int_equal(r->counters.requests_failed, r->attempt_count);
    assert_int_equal(r->counters.failed[FAILURE_SERVER], 1);
    rig_free(r);
}

static void a_peer_that_succeeds_ends_the_retries(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_attempt(r, 0, true, "busy");
    peer_tells(r, 1, 0);
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 1);
    rig_free(r);
}

static void an_attempt_under_way_is_not_disturbed_by_the_log(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    peer_tells(r, 1, 0);
    assert_int_equal(r->done_count, 0);
    fail_attempt(r, 0, true, "busy");
    fake_env_advance(&r->fake, DUR_SECONDS(2));
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 1);
    rig_free(r);
}

static void attempts_at_one_message_have_one_key(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_attempt(r, 0, true, "the answer was lost");
    fake_env_advance(&r->fake, DUR_SECONDS(2));
    assert_int_equal(strlen(r->attempts[0].key), 32);
    assert_string_equal(r->attempts[0].key, r->attempts[1].key);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    fake_env_advance(&r->fake, DUR_HOURS(2));
    flush_to(r, 1);
    assert_int_equal(r->attempts[2].reason, NOTIFY_REPEAT);
    assert_string_not_equal(r->attempts[1].key, r->attempts[2].key);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void what_cannot_succeed_is_not_repeated(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_attempt(r, 0, false, "unexpected status code 404");
    assert_done(r, false);
    check_str(str_c(r->error), S("team/fake[0]: notify retry canceled due to unrecoverable error "
                                 "after 1 attempts: unexpected status code 404"));
    rig_free(r);
}

static void an_attempt_ends_with_the_flush(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_MINUTES(1));
    assert_done(r, false);
    assert_true(r->attempts[0].is_canceled);
    check_str(str_c(r->error), S("team/fake[0]: notify retry canceled after 1 attempts: context "
                                 "deadline exceeded"));
    assert_int_equal(r->counters.failed[FAILURE_DEADLINE], 1);
    rig_free(r);
}

static void a_busy_receiver_is_left_alone_for_as_long_as_it_wishes(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->group.group_interval = DUR_MINUTES(10);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_busy(r, 0, DUR_SECONDS(120));
    fake_env_advance(&r->fake, DUR_SECONDS(120) - 1);
    assert_int_equal(r->attempt_count, 1);
    fake_env_advance(&r->fake, 1);
    assert_int_equal(r->attempt_count, 2);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void its_wish_outlives_the_flush(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->group.group_interval = DUR_SECONDS(15);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_busy(r, 0, DUR_SECONDS(40));
    for (int i = 0; i < 2; i++) {
        fake_env_advance(&r->fake, DUR_SECONDS(15));
        flush_to(r, 1);
    }
    fake_env_advance(&r->fake, DUR_SECONDS(10) - 1);
    assert_int_equal(r->attempt_count, 1);
    fake_env_advance(&r->fake, 1);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    assert_int_equal(r->done_count, 3);
    assert_int_equal(r->counters.notifications, 2);
    assert_int_equal(r->counters.failed[FAILURE_RATE_LIMITED], 1);
    rig_free(r);
}

// ---- answers that come late --------------------------------------------------------------------

#define SHORT_INTERVAL DUR_SECONDS(5) // its flushes have FLUSH_TIME_MIN

static void an_answer_may_come_after_the_deadline_of_the_flush(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->group.group_interval = SHORT_INTERVAL;
    set_alert(r, 1, false);
    flush_to(r, 1);
    assert_int_equal(r->attempts[0].deadline - r->fake.mono, DELIVERY_RESPONSE_TIME);
    fake_env_advance(&r->fake, FLUSH_TIME_MIN - 1);
    fake_env_advance(&r->fake, DUR_SECONDS(3));
    assert_int_equal(r->done_count, 0);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    assert_int_equal(r->log[0].firing_count, 1);
    assert_int_equal(r->counters.requests_failed, 0);
    rig_free(r);
}

static void a_request_may_take_as_long_as_its_configuration_says(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->integrations[0].timeout = DUR_MINUTES(10);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_MINUTES(10));
    assert_false(r->attempts[0].is_canceled);
    fake_env_advance(&r->fake, DELIVERY_RESPONSE_TIME);
    assert_true(r->attempts[0].is_canceled);
    assert_done(r, false);
    rig_free(r);
}

static void after_the_deadline_nothing_is_tried_again(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->group.group_interval = SHORT_INTERVAL;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, FLUSH_TIME_MIN + 1);
    fail_attempt(r, 0, true, "unexpected status code 504");
    assert_done(r, false);
    check_str(str_c(r->error), S("team/fake[0]: notify retry canceled after 1 attempts: unexpected "
                                 "status code 504"));
    assert_int_equal(r->counters.failed[FAILURE_SERVER], 1);
    assert_int_equal(r->attempt_count, 1);
    rig_free(r);
}

// The next flush tells news to the others; it leaves them to be told to this one.
static void a_slow_integration_delays_no_other(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->group.group_interval = SHORT_INTERVAL;
    set_alert(r, 1, false);
    flush_to(r, 2);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    fake_env_advance(&r->fake, FLUSH_TIME_MIN);

    set_alert(r, 2, false);
    flush_to(r, 2);
    assert_int_equal(r->attempt_count, 3);
    assert_ptr_equal(r->attempts[2].integration, &r->integrations[1]);
    deliver(r, 2);
    sync_log(r, 1, NULL);
    assert_int_equal(r->done_count, 0);

    deliver(r, 0);
    sync_log(r, 2, NULL);
    assert_done(r, true);
    r->done_count = 0;
    assert_int_equal(r->attempt_count, 4);
    assert_ptr_equal(r->attempts[3].integration, &r->integrations[0]);
    assert_int_equal(r->attempts[3].firing_count, 2);
    deliver(r, 3);
    sync_log(r, 3, NULL);
    assert_done(r, true);
    rig_free(r);
}

static void integrations_fail_each_for_itself(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 2);
    assert_int_equal(r->attempt_count, 2);
    fail_attempt(r, 0, false, "no");
    assert_int_equal(r->done_count, 0);
    fail_attempt(r, 1, false, "never");
    assert_done(r, false);
    check_str(str_c(r->error),
              S("team/fake[0]: notify retry canceled due to unrecoverable error after 1 attempts: "
                "no\nteam/fake[1]: notify retry canceled due to unrecoverable error after 1 "
                "attempts: never"));
    r->done_count = 0;

    flush_to(r, 2);
    deliver(r, 2);
    sync_log(r, 0, NULL);
    fail_attempt(r, 3, false, "no");
    assert_done(r, false);
    r->done_count = 0;
    flush_to(r, 2); // the first one has been told
    assert_int_equal(r->attempt_count, 5);
    assert_ptr_equal(r->attempts[4].integration, &r->integrations[1]);
    deliver(r, 4);
    sync_log(r, 1, NULL);
    assert_done(r, true);
    rig_free(r);
}

// The only outage there is; NULL: none.
static const struct receiver_failure *outage(const struct rig *r)
{
    size_t first = 0;
    assert_true(r->failures.items.count <= 1);
    return map_next(&r->failures.items, &first);
}

static void an_outage_lasts_until_all_have_been_told(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    time_ns began = r->fake.now;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(3));
    fail_attempt(r, 0, true, "busy");
    fake_env_advance(&r->fake, DUR_SECONDS(2));
    fail_attempt(r, 1, true, "still busy");
    const struct receiver_failure *x = outage(r);
    check_str(str_c(x->receiver), S("team"));
    check_str(str_c(x->integration), S("fake[0]"));
    check_str(str_c(x->error), S("still busy"));
    assert_int_equal(x->since, began);
    assert_int_equal(x->waiting.count, 1);

    receiver_failures_delivered(&r->failures, &r->integrations[0], S("another group"));
    assert_ptr_equal(outage(r), x);
    fake_env_advance(&r->fake, DUR_SECONDS(3));
    deliver(r, 2);
    assert_null(outage(r));
    sync_log(r, 0, NULL);
    assert_done(r, true);
    rig_free(r);
}

static void a_receiver_without_an_answer_has_an_outage(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    time_ns began = r->fake.now;
    set_alert(r, 1, false);
    flush_to(r, 1);
    assert_null(outage(r));
    fake_env_advance(&r->fake, DUR_MINUTES(1));
    assert_done(r, false);
    assert_int_equal(outage(r)->since, began);
    assert_int_equal(outage(r)->waiting.count, 1);

    // What nobody wants to hear any more is not waited for; that says nothing about the receiver.
    r->alert_count = 0;
    flush_to(r, 1);
    assert_int_equal(outage(r)->waiting.count, 0);
    rig_free(r);
}

static void each_decision_can_be_asked_for(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->is_settled = false;
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    check_decided(r, DECISION_WAITS_FOR_CLUSTER, 1);
    r->is_settled = true;
    waiters_wake(&r->settle_waiters);
    fake_env_settle(&r->fake);
    check_decided(r, DECISION_WAITS_FOR_TURN, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    fail_attempt(r, 0, true, "down");
    check_decided(r, DECISION_FAILED, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    fail_attempt(r, 1, true, "down");
    check_decided(r, DECISION_FAILED, 2);
    fake_env_advance(&r->fake, DUR_SECONDS(2));
    deliver(r, 2);
    check_decided(r, DECISION_NOTIFIED, 1);
    sync_log(r, 0, NULL);
    r->is_settled = true;
    flush_to(r, 1);
    check_decided(r, DECISION_NOTHING_NEW, 1);
    r->silenced = 1;
    flush_to(r, 1);
    check_decided(r, DECISION_MUTED, 1);
    r->silenced = 0;
    r->position = 0;
    r->integrations[0].send_resolved = false;
    set_alert(r, 1, true);
    flush_to(r, 1);
    check_decided(r, DECISION_END_UNWANTED, 1);
    rig_free(r);
}

static void a_flush_can_be_canceled_at_any_point(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    r->flush = pipeline_flush_start(r->pipeline, &r->group, r->fake.now, on_flushed, r);
    pipeline_flush_cancel(r->flush); // before it began
    r->position = 1;
    flush_to(r, 1);
    pipeline_flush_cancel(r->flush); // waiting
    r->position = 0;
    flush_to(r, 1);
    pipeline_flush_cancel(r->flush); // attempting
    assert_true(r->attempts[0].is_canceled);
    flush_to(r, 1);
    deliver(r, 1);
    pipeline_flush_cancel(r->flush); // logging
    assert_true(r->writes[0].is_forgotten);
    assert_int_equal(r->done_count, 0);
    pipeline_flush_cancel(NULL);
    rig_free(r);
}

static void the_deadline_leaves_room_for_those_before_us(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->position = 2;
    r->group.group_interval = DUR_SECONDS(1);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, 2 * PEER_TIMEOUT);
    fail_busy(r, 0, DUR_HOURS(1));
    fake_env_advance(&r->fake, FLUSH_TIME_MIN - 1);
    assert_int_equal(r->done_count, 0);
    fake_env_advance(&r->fake, 1);
    assert_done(r, false);
    rig_free(r);
}

int test_pipeline_failures(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(failures_are_repeated_until_the_deadline),
        cmocka_unit_test(a_peer_that_succeeds_ends_the_retries),
        cmocka_unit_test(an_attempt_under_way_is_not_disturbed_by_the_log),
        cmocka_unit_test(attempts_at_one_message_have_one_key),
        cmocka_unit_test(what_cannot_succeed_is_not_repeated),
        cmocka_unit_test(an_attempt_ends_with_the_flush),
        cmocka_unit_test(a_busy_receiver_is_left_alone_for_as_long_as_it_wishes),
        cmocka_unit_test(its_wish_outlives_the_flush),
        cmocka_unit_test(an_answer_may_come_after_the_deadline_of_the_flush),
        cmocka_unit_test(a_request_may_take_as_long_as_its_configuration_says),
        cmocka_unit_test(after_the_deadline_nothing_is_tried_again),
        cmocka_unit_test(a_slow_integration_delays_no_other),
        cmocka_unit_test(integrations_fail_each_for_itself),
        cmocka_unit_test(an_outage_lasts_until_all_have_been_told),
        cmocka_unit_test(a_receiver_without_an_answer_has_an_outage),
        cmocka_unit_test(each_decision_can_be_asked_for),
        cmocka_unit_test(a_flush_can_be_canceled_at_any_point),
        cmocka_unit_test(the_deadline_leaves_room_for_those_before_us),
    };
    return run_group("pipeline_failures", tests);
}
