// SPDX-License-Identifier: Apache-2.0
// Which peer sends a flush: position waits, pauses and claims.
#include "tests/unit/notify/pipeline_rig.h"

static void each_peer_waits_for_those_before_it(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 2;
    set_alert(r, 1, false);
    mono_ns start = r->fake.mono;
    flush_to(r, 1);
    fake_env_advance(&r->fake, 2 * PEER_TIMEOUT - 1);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, 1);
    assert_int_equal(r->attempt_count, 1);
    assert_int_equal(r->attempts[0].at - start, 2 * PEER_TIMEOUT);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void set_position(struct rig *r, uint32_t position)
{
    r->position = position;
    delivery_peers_changed(r->pipeline);
    fake_env_settle(&r->fake);
}

static void who_is_behind_the_dead_moves_up(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 2;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(7));
    set_position(r, 1); // who is left has a whole peer timeout from now on
    fake_env_advance(&r->fake, PEER_TIMEOUT - 1);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, 1);
    assert_int_equal(r->attempt_count, 1);
    fail_attempt(r, 0, true, "down");
    set_position(r, 0); // the next attempt has its own time
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);

    r->position = 2;
    flush_to(r, 1);
    set_position(r, 0);
    assert_int_equal(r->attempt_count, 2);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void no_change_of_members_makes_a_turn_later(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(14));
    set_position(r, 3);
    set_position(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void who_comes_back_in_time_keeps_its_turn(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    r->asks_others = true;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(7));
    set_position(r, 0);
    assert_false(list_is_empty(&r->catch_up_waiters));
    set_position(r, 1); // it has heard that it is thought dead
    waiters_wake(&r->catch_up_waiters);
    fake_env_settle(&r->fake);
    fake_env_advance(&r->fake, DUR_SECONDS(8) - 1);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, 1);
    waiters_wake(&r->catch_up_waiters); // asked once more
    fake_env_settle(&r->fake);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void who_may_not_hear_others_hesitates(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->hesitation = DUR_SECONDS(2);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(2) - 1);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, 1);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);

    r->hesitation = PEER_TIMEOUT; // but not until the next one's turn
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT / 2);
    assert_int_equal(r->attempt_count, 2);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void nothing_to_tell_needs_no_turn(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 2;
    set_alert(r, 1, false);
    peer_tells(r, 1, 0);
    flush_to(r, 1);
    assert_done(r, true);
    rig_free(r);
}

static void what_a_peer_tells_ends_the_wait(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    peer_tells(r, 2, 0); // something else
    assert_int_equal(r->done_count, 0);
    peer_tells(r, 1, 0);
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

static void news_that_comes_during_the_wait_has_to_wait(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    set_alert(r, 2, false);
    peer_tells(r, 1, 0);
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

static void a_message_shows_the_present(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    set_alert(r, 2, false);
    flush_to(r, 1);
    set_alert(r, 2, true);
    set_alert(r, 3, false);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_int_equal(r->attempts[0].firing_count, 3); // the second one is still owed
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void an_alert_that_resolves_during_the_wait_is_notified_as_both(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    set_alert(r, 1, true);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_int_equal(r->attempts[0].firing_count, 1);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    fake_env_advance(&r->fake, r->group.group_interval - PEER_TIMEOUT);
    assert_int_equal(r->attempt_count, 1);
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_int_equal(r->attempts[1].resolved_count, 1);
    deliver(r, 1);
    sync_log(r, 1, NULL);
    rig_free(r);
}

static void a_record_that_goes_again_gives_nobody_an_earlier_turn(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    r->log[0] = (struct logged){
        .is_there = true, .timestamp = r->fake.now, .firing = {1}, .firing_count = 1};
    log_changed(r);
    r->log[0] = (struct logged){.is_there = true, .timestamp = r->fake.now + 1};
    log_changed(r);
    fake_env_settle(&r->fake);
    assert_int_equal(r->done_count, 0);
    fake_env_advance(&r->fake, PEER_TIMEOUT - 1);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, 1);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void those_in_front_are_asked_before_our_turn(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    r->asks_others = true;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT - 1);
    assert_true(list_is_empty(&r->catch_up_waiters));
    fake_env_advance(&r->fake, 1);
    assert_false(list_is_empty(&r->catch_up_waiters));
    assert_int_equal(r->attempt_count, 0);
    waiters_wake(&r->catch_up_waiters);
    fake_env_settle(&r->fake);
    assert_int_equal(r->attempt_count, 1); // they knew nothing, and are not asked again
    assert_true(list_is_empty(&r->catch_up_waiters));
    pipeline_flush_cancel(r->flush);

    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    r->log[0] = (struct logged){
        .is_there = true, .timestamp = r->fake.now, .firing = {1}, .firing_count = 1};
    log_changed(r);
    waiters_wake(&r->catch_up_waiters);
    fake_env_settle(&r->fake);
    assert_done(r, true); // one of them had told it
    assert_int_equal(r->attempt_count, 1);

    r->log[0] = (struct logged){0};
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    pipeline_flush_cancel(r->flush);
    assert_true(list_is_empty(&r->catch_up_waiters));
    rig_free(r);
}

static void asking_ends_before_the_turn_of_an_upstream_member(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    r->asks_others = true;
    r->old_news = 2 * PEER_TIMEOUT;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, PEER_TIMEOUT / 4); // the one in front is frozen
    assert_int_equal(r->attempt_count, 1);
    assert_true(list_is_empty(&r->catch_up_waiters));
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void what_a_peer_has_told_while_we_connected_does_not_leave(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    peer_tells(r, 1, 0);
    assert_int_equal(r->done_count, 0);
    assert_false(connect_attempt(r, 0));
    assert_done(r, true);
    assert_int_equal(r->counters.requests, 0);
    assert_int_equal(r->attempt_count, 1);
    rig_free(r);
}

static void after_a_pause_others_are_heard_before_anything_leaves(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(12));
    r->woke_at = r->fake.mono;
    r->asks_others = true;
    assert_false(connect_attempt(r, 0));
    assert_false(list_is_empty(&r->catch_up_waiters));
    assert_int_equal(r->attempt_count, 1);
    waiters_wake(&r->catch_up_waiters); // nobody has told it
    fake_env_settle(&r->fake);
    assert_int_equal(r->attempt_count, 2);
    assert_true(connect_attempt(r, 1));
    deliver(r, 1);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    rig_free(r);
}

static void who_is_paused_again_and_again_tells_all_the_same(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    size_t attempt = 0;
    do {
        assert_in_range(attempt, 0, 3);
        fake_env_advance(&r->fake, DUR_SECONDS(1));
        r->woke_at = r->fake.mono;
    } while (!connect_attempt(r, attempt++));
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void old_news_of_an_upstream_member_are_corrected_in_our_turn(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    r->old_news = 2 * PEER_TIMEOUT;
    set_alert(r, 1, false);
    r->log[0] = (struct logged){// the first member's flush came just before ours
                                .is_there = true,
                                .timestamp = r->fake.now,
                                .firing = {1},
                                .firing_count = 1};
    log_changed(r);
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT / 2);
    r->log[0].firing[0] = 2;
    log_changed(r);
    fake_env_advance(&r->fake, PEER_TIMEOUT / 2);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void who_has_to_end_does_not_begin_again_after_a_pause(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    r->woke_at = r->fake.mono;
    assert_true(pipeline_flush_drain(r->flush));
    assert_false(connect_attempt(r, 0));
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 1);
    rig_free(r);
}

// The other member begins to tell that alert 1 fires.
static void member_sends(struct rig *r)
{
    const struct notify_log_key key = notify_log_key_of(&r->group, &r->integrations[0]);
    r->members_claim = (struct claim){.all = &r->members_claims, .key = notify_log_key_id(&key)};
    assert_int_equal(claim_take(&r->members_claim), 0);
    fake_env_advance(&r->fake, CLAIM_SPREAD);
}

static void pass_in_steps(struct rig *r, dur_ns d)
{
    for (; d > 0; d -= DUR_MS(500))
        fake_env_advance(&r->fake, MIN(d, DUR_MS(500)));
}

static void who_is_sending_is_waited_for(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    member_sends(r);
    flush_to(r, 1);
    pass_in_steps(r, DUR_SECONDS(20));
    assert_int_equal(r->attempt_count, 0);
    assert_int_equal(last_decision(r)->kind, DECISION_WAITS_FOR_MEMBER);
    claim_delivered(&r->members_claim);
    peer_tells(r, 1, 0);
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

static void what_is_over_meanwhile_needs_no_words_of_ours(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    r->position = 1;
    set_alert(r, 1, false);
    set_alert(r, 2, false);
    flush_to(r, 1);
    r->alert_count = 1;
    pass_in_steps(r, PEER_TIMEOUT - DUR_SECONDS(1));
    member_sends(r);
    pass_in_steps(r, DUR_SECONDS(20));
    assert_int_equal(r->attempt_count, 0);
    claim_end(&r->members_claim);
    pass_in_steps(r, DUR_SECONDS(1));
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void who_gives_up_leaves_it_to_us(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    member_sends(r);
    flush_to(r, 1);
    claim_end(&r->members_claim);
    fake_env_advance(&r->fake, CLAIM_SPREAD);
    assert_int_equal(r->attempt_count, 1);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    rig_free(r);
}

// Neither for ever nor into the end of the flush: then it is told by both.
static void who_is_sending_is_not_waited_for_too_long(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    member_sends(r);
    mono_ns start = r->fake.mono;
    flush_to(r, 1);
    pass_in_steps(r, DUR_MINUTES(1));
    assert_int_equal(r->attempt_count, 1);
    dur_ns waited = r->attempts[0].at - start,
           last_call = r->group.group_interval - CLAIM_LAST_CALL;
    assert_in_range(waited, last_call, last_call + DUR_SECONDS(1));
    pipeline_flush_cancel(r->flush);
    claim_end(&r->members_claim);
    rig_free(r);
}

// What is said while others retry is said by one of them.
static void who_fails_twice_lets_others_try(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_attempt(r, 0, true, "busy");
    pass_in_steps(r, DUR_SECONDS(2));
    assert_int_equal(r->members_claims.others.count, 1);
    fail_attempt(r, 1, true, "busy");
    fake_env_advance(&r->fake, CLAIM_SPREAD);
    assert_int_equal(r->members_claims.others.count, 0);
    member_sends(r);
    pass_in_steps(r, DUR_SECONDS(10));
    assert_int_equal(r->attempt_count, 2);
    claim_end(&r->members_claim);
    pass_in_steps(r, DUR_SECONDS(1));
    assert_int_equal(r->attempt_count, 3);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void of_two_that_begin_at_once_one_request_leaves(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_attempt(r, 0, true, "busy");
    pass_in_steps(r, DUR_SECONDS(1));
    assert_int_equal(r->attempt_count, 2);
    member_sends(r); // which has not failed yet
    assert_false(connect_attempt(r, 1));
    pass_in_steps(r, DUR_SECONDS(10));
    assert_int_equal(r->attempt_count, 2);
    claim_end(&r->members_claim);
    pass_in_steps(r, DUR_SECONDS(1));
    assert_true(connect_attempt(r, 2));
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void a_peer_that_cannot_connect_hands_over_after_a_peer_timeout(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    flush_to(r, 1);
    pass_in_steps(r, PEER_TIMEOUT - DUR_MS(500));
    assert_int_equal(r->members_claims.others.count, 1);
    pass_in_steps(r, DUR_SECONDS(1));
    assert_int_equal(r->members_claims.others.count, 0);
    member_sends(r);
    assert_false(connect_attempt(r, 0));
    pipeline_flush_cancel(r->flush);
    claim_end(&r->members_claim);
    rig_free(r);
}

static void a_peer_whose_request_hung_is_waited_for_again_after_a_success(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->has_member = true;
    r->group.group_interval = DUR_MINUTES(5);
    set_alert(r, 1, false);
    flush_to(r, 1);
    assert_true(connect_attempt(r, 0));
    pass_in_steps(r, CLAIM_PATIENCE - DUR_MS(500));
    assert_int_equal(r->members_claims.others.count, 1);
    pass_in_steps(r, DUR_SECONDS(1));
    assert_int_equal(r->members_claims.others.count, 0);
    fail_attempt(r, 0, true, "reset");
    pass_in_steps(r, DUR_SECONDS(2) + CLAIM_LEASE);
    assert_int_equal(r->members_claims.others.count, 0);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    set_alert(r, 2, false);
    flush_to(r, 1);
    pass_in_steps(r, 2 * CLAIM_LEASE);
    assert_int_equal(r->members_claims.others.count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void nobody_tells_before_the_cluster_has_settled(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->is_settled = false;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(30));
    assert_int_equal(r->attempt_count, 0);
    struct list *node = list_take_first(&r->settle_waiters);
    struct waiter *w = list_item(node, struct waiter, node);
    r->is_settled = true;
    w->on_done(w->owner);
    fake_env_settle(&r->fake);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);

    r->is_settled = false;
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_MINUTES(1));
    assert_done(r, false);
    check_str(str_c(r->error),
              S("team/fake[0]: notify retry canceled after 0 attempts: context deadline exceeded"));
    rig_free(r);
}

int test_pipeline_turns(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_peer_waits_for_those_before_it),
        cmocka_unit_test(who_is_behind_the_dead_moves_up),
        cmocka_unit_test(no_change_of_members_makes_a_turn_later),
        cmocka_unit_test(who_comes_back_in_time_keeps_its_turn),
        cmocka_unit_test(who_may_not_hear_others_hesitates),
        cmocka_unit_test(nothing_to_tell_needs_no_turn),
        cmocka_unit_test(what_a_peer_tells_ends_the_wait),
        cmocka_unit_test(news_that_comes_during_the_wait_has_to_wait),
        cmocka_unit_test(a_message_shows_the_present),
        cmocka_unit_test(an_alert_that_resolves_during_the_wait_is_notified_as_both),
        cmocka_unit_test(a_record_that_goes_again_gives_nobody_an_earlier_turn),
        cmocka_unit_test(those_in_front_are_asked_before_our_turn),
        cmocka_unit_test(asking_ends_before_the_turn_of_an_upstream_member),
        cmocka_unit_test(what_a_peer_has_told_while_we_connected_does_not_leave),
        cmocka_unit_test(after_a_pause_others_are_heard_before_anything_leaves),
        cmocka_unit_test(who_is_paused_again_and_again_tells_all_the_same),
        cmocka_unit_test(old_news_of_an_upstream_member_are_corrected_in_our_turn),
        cmocka_unit_test(who_has_to_end_does_not_begin_again_after_a_pause),
        cmocka_unit_test(who_is_sending_is_waited_for),
        cmocka_unit_test(what_is_over_meanwhile_needs_no_words_of_ours),
        cmocka_unit_test(who_gives_up_leaves_it_to_us),
        cmocka_unit_test(who_is_sending_is_not_waited_for_too_long),
        cmocka_unit_test(who_fails_twice_lets_others_try),
        cmocka_unit_test(of_two_that_begin_at_once_one_request_leaves),
        cmocka_unit_test(a_peer_that_cannot_connect_hands_over_after_a_peer_timeout),
        cmocka_unit_test(a_peer_whose_request_hung_is_waited_for_again_after_a_success),
        cmocka_unit_test(nobody_tells_before_the_cluster_has_settled),
    };
    return run_group("pipeline_turns", tests);
}
