// SPDX-License-Identifier: Apache-2.0
// Holds of expired alerts, and posts that a failed network has delayed.
#include "alertmanager/alerts/alert_reach.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"

struct rig {
    struct fake_env fake;
    struct alert_reach reach;
};

static void pass(struct rig *r, int seconds)
{
    fake_env_advance(&r->fake, DUR_SECONDS(seconds));
}

static void set_reach(struct rig *r, enum peers_reach reach)
{
    alert_reach_set(&r->reach, reach, true, 1);
}

static void rig_init(struct rig *r)
{
    fake_env_init(&r->fake);
    r->reach = (struct alert_reach){.env = &r->fake.env, .agreed_since = TIME_MAX};
    pass(r, 1); // the monotonic time 0 means "never"
    alert_reach_count_peers(&r->reach, 3);
}

// An alert that was posted just now, with a lifetime of four minutes.
static struct alert posted_now(const struct rig *r, bool is_replica)
{
    return (struct alert){.updated_at = r->fake.now,
                          .ends_at.t = r->fake.now + DUR_MINUTES(4),
                          .is_replica = is_replica};
}

static bool is_held(const struct rig *r, const struct alert *a)
{
    return alert_reach_holds(&r->reach, a, r->fake.now);
}

static void a_peer_that_was_only_briefly_unreachable_gets_no_time_to_restart(UNUSED void **state)
{
    for (int unreachable_s = 5; unreachable_s <= 15; unreachable_s += 10) {
        struct rig r;
        rig_init(&r);
        const struct alert replica = posted_now(&r, true);
        pass(&r, 600);
        set_reach(&r, REACH_SOME);
        pass(&r, unreachable_s);
        alert_reach_count_peers(&r.reach, 2);
        set_reach(&r, REACH_ALL);
        pass(&r, 239);
        assert_int_equal(is_held(&r, &replica), unreachable_s == 15);
        pass(&r, 1);
        assert_false(is_held(&r, &replica));
        fake_env_done(&r.fake);
    }
}

static void a_peer_that_is_back_counts_until_it_has_sent_its_alerts(UNUSED void **state)
{
    struct rig r;
    rig_init(&r);
    mono_ns first_lost_at = env_mono(&r.fake.env);
    set_reach(&r, REACH_SOME);
    pass(&r, 3600);
    const struct alert replica = posted_now(&r, true);
    mono_ns second_lost_at = env_mono(&r.fake.env);
    pass(&r, 3600);
    alert_reach_date_lost_peer(&r.reach, second_lost_at);
    pass(&r, 1);
    alert_reach_date_lost_peer(&r.reach, first_lost_at);
    assert_true(is_held(&r, &replica));
    pass(&r, 9);
    alert_reach_date_lost_peer(&r.reach, first_lost_at);
    assert_false(is_held(&r, &replica));
    fake_env_done(&r.fake);
}

static void a_peer_that_does_not_replicate_holds_only_recent_replicas(UNUSED void **state)
{
    struct rig r;
    rig_init(&r);
    const struct alert replica = posted_now(&r, true), posted = posted_now(&r, false);
    set_reach(&r, REACH_REPLICATING);
    pass(&r, 300);
    assert_true(is_held(&r, &replica));
    assert_false(is_held(&r, &posted));
    pass(&r, 900);
    assert_false(is_held(&r, &replica));
    fake_env_done(&r.fake);
}

// The sender's posts are ten minutes apart, and a peer is unreachable for a part of that gap.
static void only_the_next_post_after_a_long_failure_may_be_delayed(UNUSED void **state)
{
    static const struct {
        int failure_s, ends_s;
        bool may_be_delayed;
    } CASES[] = {{600, 300, true},
                 {600, 240, false},
                 {600, 360, false},
                 {600, 600, false},
                 {60, 300, false}};
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct rig r;
        rig_init(&r);
        const struct alert known = posted_now(&r, false);
        set_reach(&r, REACH_SOME);
        pass(&r, CASES[i].failure_s);
        set_reach(&r, REACH_ALL);
        pass(&r, 600 - CASES[i].failure_s);
        alert_reach_note_post(&r.reach, &known, known.updated_at, r.fake.now);
        time_ns ends_at = known.updated_at + DUR_SECONDS(CASES[i].ends_s);
        assert_int_equal(alert_reach_may_have_delayed(&r.reach, &known, ends_at),
                         CASES[i].may_be_delayed);
        fake_env_done(&r.fake);
    }
}

int test_alert_reach(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_peer_that_was_only_briefly_unreachable_gets_no_time_to_restart),
        cmocka_unit_test(a_peer_that_is_back_counts_until_it_has_sent_its_alerts),
        cmocka_unit_test(a_peer_that_does_not_replicate_holds_only_recent_replicas),
        cmocka_unit_test(only_the_next_post_after_a_long_failure_may_be_delayed),
    };
    return run_group("alert_reach", tests);
}
