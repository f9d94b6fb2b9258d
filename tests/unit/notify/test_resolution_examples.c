// SPDX-License-Identifier: Apache-2.0
// The timed examples in the comments of the ledger and of delivery_form.c that say when "resolved"
// is sent.
#include "notify/ledger/episode.h"
#include "tests/unit/notify/pipeline_rig.h"

// ---- one episode -------------------------------------------------------------------------------

// Returns the time that many minutes after 10:00.
static time_ns at_minute(int minute)
{
    return DUR_HOURS(10) + DUR_MINUTES(minute);
}

static struct notify_alert resolved_alert(int start_minute, int end_minute)
{
    return (struct notify_alert){.starts_at.t = at_minute(start_minute),
                                 .ends_at.t = at_minute(end_minute),
                                 .changed_at = at_minute(end_minute),
                                 .updated_at = at_minute(end_minute) + DUR_MS(1),
                                 .is_resolved = true};
}

static struct ledger_episode paged_at(int minute)
{
    return (struct ledger_episode){
        .state = EPISODE_SENT, .starts_at = at_minute(minute), .at = at_minute(minute)};
}

static void flush_at_five(struct ledger_episode *e, struct notify_alert *a)
{
    const struct episode_policy policy = {.send_resolved = true,
                                          .lists_resent_since = TIME_MAX,
                                          .firing_owed_max = DUR_HOURS(1),
                                          .resolved_owed_max = DUR_HOURS(120),
                                          .late_firing_since = at_minute(4),
                                          .sent_at = e->at};
    assert_true(episode_observe(e, a, &policy, at_minute(5)));
    a->role = episode_role(e, a, &policy);
}

static void an_outdated_copy_does_not_close_the_incident_of_a_peer(UNUSED void **state)
{
    struct ledger_episode e = paged_at(-10);
    struct notify_alert copy = resolved_alert(-10, 0);
    episode_merge(&e, paged_at(2));
    flush_at_five(&e, &copy);
    assert_int_equal(e.state, EPISODE_SENT);
    assert_int_equal(copy.role, ROLE_OMITTED);
}

static void the_resolution_of_a_start_without_a_page_is_only_a_mention(UNUSED void **state)
{
    for (int start_minute = 0; start_minute <= 2; start_minute += 2) {
        struct ledger_episode e = paged_at(0);
        struct notify_alert a = resolved_alert(start_minute, 3);
        flush_at_five(&e, &a);
        assert_int_equal(a.role, ROLE_NEW_RESOLVED);
        episode_delivered(&e, &a, at_minute(5));
        assert_int_equal(e.state, EPISODE_CLOSED);
        assert_int_equal(e.is_unlisted, start_minute == 2);
    }
}

// ---- flushes -----------------------------------------------------------------------------------

static void run_to(struct rig *r, mono_ns at)
{
    while (r->fake.mono < at)
        fake_env_advance(&r->fake, MIN(DUR_MS(100), at - r->fake.mono));
}

static void flush_at(struct rig *r, mono_ns at)
{
    run_to(r, at);
    assert_null(r->flush);
    flush_to(r, 1);
}

// Waits for the next attempt, and checks how many alerts it lists.
static size_t expect_attempt(struct rig *r, size_t firing_count, size_t resolved_count)
{
    for (int i = 0; i < 3000 && !r->attempts[r->attempt_count - 1].is_open; i++)
        fake_env_advance(&r->fake, DUR_MS(100));
    size_t last = r->attempt_count - 1;
    assert_true(r->attempts[last].is_open);
    assert_int_equal(r->attempts[last].firing_count, firing_count);
    assert_int_equal(r->attempts[last].resolved_count, resolved_count);
    assert_true(connect_attempt(r, last));
    return last;
}

static const struct notify_attempt *accept_next(struct rig *r, size_t firing_count,
                                                size_t resolved_count)
{
    size_t attempt = expect_attempt(r, firing_count, resolved_count);
    deliver(r, attempt);
    sync_log(r, r->write_count - 1, NULL);
    return &r->attempts[attempt];
}

// The receiver's Retry-After puts the second attempt at 10:04:55.
static void resolved_skips_the_flush_right_after_a_late_page(UNUSED void **state)
{
    struct rig *r = rig_new();
    mono_ns ten = r->fake.mono;
    r->group.group_interval = DUR_MINUTES(5);
    set_alert(r, 1, false);
    flush_at(r, ten);
    fail_busy(r, expect_attempt(r, 1, 0), DUR_SECONDS(295));
    run_to(r, ten + DUR_MINUTES(2));
    set_alert(r, 1, true);
    assert_int_equal((accept_next(r, 1, 0)->at - ten) / DUR_SECONDS(1), 295);
    flush_at(r, ten + DUR_MINUTES(5));
    flush_at(r, ten + DUR_MINUTES(10));
    assert_int_equal(r->attempt_count, 3);
    accept_next(r, 0, 1);
    rig_free(r);
}

// Rejects the whole notification with a passing error, until a minimal message is tried.
static void accept_only_minimal(struct rig *r, size_t resolved_count)
{
    while (!r->attempts[r->attempt_count - 1].is_plain) {
        finish(r, expect_attempt(r, 0, resolved_count),
               &(struct notify_result){.is_rejected = true, .may_retry = true});
        for (int i = 0; i < 600 && !r->attempts[r->attempt_count - 1].is_open; i++)
            fake_env_advance(&r->fake, DUR_MS(100));
    }
    accept_next(r, 0, 1);
}

static void nine_resolutions_stay_owed_after_a_minimal_message(UNUSED void **state)
{
    for (int is_rejected_again = 0; is_rejected_again < 2; is_rejected_again++) {
        struct rig *r = rig_new();
        mono_ns ten = r->fake.mono + DUR_MINUTES(5);
        r->group.group_interval = DUR_MINUTES(5);
        r->shape.takes_parts = false;
        for (uint64_t n = 1; n <= 10; n++)
            set_alert(r, n, false);
        flush_to(r, 1);
        accept_next(r, 10, 0);
        run_to(r, ten - DUR_MINUTES(1));
        for (uint64_t n = 1; n <= 10; n++)
            set_alert(r, n, true);
        flush_at(r, ten);
        accept_only_minimal(r, 10);
        flush_at(r, ten + DUR_MINUTES(5));
        if (is_rejected_again)
            accept_only_minimal(r, 9);
        else
            assert_false(accept_next(r, 0, 9)->is_plain);
        flush_at(r, ten + DUR_MINUTES(10));
        assert_null(r->flush);
        rig_free(r);
    }
}

int test_resolution_examples(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_outdated_copy_does_not_close_the_incident_of_a_peer),
        cmocka_unit_test(the_resolution_of_a_start_without_a_page_is_only_a_mention),
        cmocka_unit_test(resolved_skips_the_flush_right_after_a_late_page),
        cmocka_unit_test(nine_resolutions_stay_owed_after_a_minimal_message),
    };
    return run_group("resolution_examples", tests);
}
