// SPDX-License-Identifier: Apache-2.0
// Three members that want to tell the same, on one clock, with a network that can be cut.
#include "notify/delivery/claims.h"

#include "tests/support/check.h"
#include "tests/support/fake_env.h"

#define MEMBERS      3
#define PEER_TIMEOUT DUR_SECONDS(15)
#define KEY          42

struct member {
    struct crowd *crowd;
    struct claims claims;
    struct claim claim; // its delivery's
    bool is_cut;        // neither hears nor is heard
    int woken;
};

struct crowd {
    struct fake_env fake;
    struct member members[MEMBERS];
    size_t messages, longest;
    mono_ns deadline;
};

static const str NAMES[MEMBERS] = {{"am-0", 4}, {"am-1", 4}, {"am-2", 4}};

static size_t count_listeners(void *owner, size_t *ret_ahead)
{
    const struct member *m = owner;
    *ret_ahead = (size_t)(m - m->crowd->members);
    return MEMBERS - 1;
}

static void tell_others(void *owner, str message)
{
    struct member *from = owner;
    from->crowd->messages++;
    from->crowd->longest = MAX(from->crowd->longest, message.n);
    for (size_t i = 0; i < MEMBERS; i++) {
        struct member *m = &from->crowd->members[i];
        struct err err = ERR_INIT;
        if (m != from && !m->is_cut && !from->is_cut)
            assert_true(claims_receive(&m->claims, message, &err));
    }
}

static void on_woken(void *owner)
{
    ((struct member *)owner)->woken++;
}

static void crowd_init(struct crowd *c)
{
    *c = (struct crowd){0};
    fake_env_init(&c->fake);
    c->deadline = c->fake.mono + DUR_HOURS(1);
    for (size_t i = 0; i < MEMBERS; i++) {
        struct member *m = &c->members[i];
        m->crowd = c;
        claims_init(&m->claims, &c->fake.env);
        claims_join(&m->claims, &(struct claims_out){m, count_listeners, tell_others}, NAMES[i],
                    PEER_TIMEOUT);
        m->claim = (struct claim){
            .all = &m->claims, .key = KEY, .waiter = {.on_done = on_woken, .owner = m}};
    }
}

static void crowd_done(struct crowd *c)
{
    for (size_t i = 0; i < MEMBERS; i++) {
        claim_end(&c->members[i].claim);
        claims_done(&c->members[i].claims);
    }
    fake_env_done(&c->fake);
}

// What a delivery does whose turn has come: does it send now?
static bool sends(struct crowd *c, size_t i)
{
    struct claim *claim = &c->members[i].claim;
    return !claim_must_wait(claim, (struct claim_wait){c->fake.mono, c->deadline}) &&
           !claim_take(claim);
}

// In steps, so that timers fire in time.
static void pass(struct crowd *c, dur_ns d)
{
    for (; d > DUR_MS(10); d -= DUR_MS(10))
        fake_env_advance(&c->fake, DUR_MS(10));
    fake_env_advance(&c->fake, d);
}

// ---- waiting -----------------------------------------------------------------------------------

static void others_wait_for_as_long_as_it_takes(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    assert_true(sends(&c, 0)); // the first one at once
    pass(&c, CLAIM_SPREAD);
    assert_false(sends(&c, 1));
    pass(&c, DUR_SECONDS(50));
    assert_int_equal(c.members[1].woken, 0);
    assert_false(sends(&c, 2));
    claim_end(&c.members[0].claim); // given up
    pass(&c, CLAIM_SPREAD);
    assert_int_equal(c.members[1].woken, 1);
    assert_int_equal(c.members[2].woken, 1);
    assert_false(c.members[1].claim.has_lapsed);
    assert_int_equal(c.members[1].claims.stats.waits, 1);
    assert_int_equal(c.members[1].claims.stats.lapsed, 0);
    crowd_done(&c);
}

static void after_a_delivery_the_log_has_time_to_come(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    assert_true(sends(&c, 0));
    claim_delivered(&c.members[0].claim); // before anybody has heard of it
    pass(&c, CLAIM_SPREAD);
    assert_false(sends(&c, 1));
    pass(&c, CLAIM_LEASE - DUR_MS(1));
    assert_int_equal(c.members[1].woken, 0);
    pass(&c, DUR_MS(1) + CLAIM_SPREAD);
    assert_int_equal(c.members[1].woken, 1);
    assert_true(c.members[1].claim.has_lapsed);
    assert_int_equal(c.members[1].claims.stats.lapsed, 1);
    crowd_done(&c);
}

static void who_is_not_heard_of_has_nothing(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    assert_true(sends(&c, 0));
    pass(&c, DUR_SECONDS(5));
    assert_false(sends(&c, 1));
    c.members[0].is_cut = true;
    pass(&c, CLAIM_LEASE);
    assert_int_equal(c.members[1].woken, 1);
    assert_false(sends(&c, 1)); // announces it
    pass(&c, CLAIM_WINDOW);
    assert_true(sends(&c, 1));
    c.members[0].is_cut = false;
    pass(&c, CLAIM_RENEWAL);
    pass(&c, CLAIM_SPREAD);
    assert_true(sends(&c, 0)); // both have it: for the next attempt they agree on the first one
    assert_false(sends(&c, 1));
    crowd_done(&c);
}

static void a_frozen_owner_wakes_without_its_claim(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    assert_true(sends(&c, 0));
    c.fake.mono += CLAIM_LEASE; // no timer has fired meanwhile
    assert_false(c.members[0].claim.state == CLAIM_RELEASED);
    c.members[0].claim.failures = 1;
    pass(&c, 0);
    assert_int_equal(c.members[0].claim.state, CLAIM_RELEASED);
    assert_false(sends(&c, 0)); // asks anew
    crowd_done(&c);
}

// Upstream's last member waits for as long as its flush lasts.
static void patience_ends(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    assert_true(sends(&c, 0));
    pass(&c, CLAIM_SPREAD);
    struct claim *claim = &c.members[1].claim;
    mono_ns turn_at = c.fake.mono, end = turn_at + CLAIM_PATIENCE;
    assert_int_equal(claim_must_wait(claim, (struct claim_wait){turn_at, c.deadline}), end);
    pass(&c, CLAIM_PATIENCE - 1);
    assert_int_equal(claim_must_wait(claim, (struct claim_wait){turn_at, c.deadline}), end);
    pass(&c, 1);
    assert_int_equal(claim_must_wait(claim, (struct claim_wait){turn_at, c.deadline}), 0);

    turn_at = c.fake.mono;
    c.deadline = turn_at + DUR_SECONDS(10);
    end = c.deadline - CLAIM_LAST_CALL;
    assert_int_equal(claim_must_wait(claim, (struct claim_wait){turn_at, c.deadline}), end);
    pass(&c, end - turn_at);
    assert_int_equal(claim_must_wait(claim, (struct claim_wait){turn_at, c.deadline}), 0);
    claim->failures = 1; // it has tried
    assert_true(claim_must_wait(claim, (struct claim_wait){turn_at, c.deadline}) > c.deadline);
    crowd_done(&c);
}

// ---- of several one ----------------------------------------------------------------------------

static void of_those_at_the_same_moment_the_first_sends(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    assert_false(sends(&c, 2));
    assert_false(sends(&c, 1));
    pass(&c, CLAIM_WINDOW);
    assert_false(sends(&c, 2));
    assert_true(sends(&c, 1));
    crowd_done(&c);

    crowd_init(&c);
    assert_false(sends(&c, 1));
    assert_true(sends(&c, 0)); // has not heard of the other, and need not ask
    pass(&c, CLAIM_WINDOW);
    assert_false(sends(&c, 1));
    crowd_done(&c);
}

static void who_comes_later_waits_whatever_its_position(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    assert_false(sends(&c, 1));
    pass(&c, CLAIM_WINDOW - DUR_MS(1));
    assert_false(sends(&c, 0));
    pass(&c, DUR_MS(1));
    assert_true(sends(&c, 1));
    pass(&c, DUR_SECONDS(1));
    assert_false(sends(&c, 0));
    crowd_done(&c);
}

static void a_lost_claim_is_told_to_who_wants_the_same(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    assert_true(sends(&c, 0));
    c.members[0].is_cut = true;
    pass(&c, CLAIM_SPREAD);
    c.members[0].is_cut = false;
    assert_false(sends(&c, 1));
    pass(&c, CLAIM_WINDOW);
    assert_false(sends(&c, 1));
    assert_true(c.members[1].claim.state == CLAIM_RELEASED);
    crowd_done(&c);
}

// Each attempt fails after `takes`; the next may follow at once. Returns the order of the attempts.
static void play_failures(struct crowd *c, dur_ns takes, char *order, size_t count)
{
    mono_ns next_at[MEMBERS] = {0}, fails_at = 0;
    size_t sender = MEMBERS, sent = 0;
    for (int step = 0; sent < count && step < 100000; step++, pass(c, DUR_MS(10))) {
        mono_ns now = c->fake.mono;
        if (sender < MEMBERS && now >= fails_at) {
            next_at[sender] = claim_failed(&c->members[sender].claim, now);
            sender = MEMBERS;
        }
        for (size_t i = 0; i < MEMBERS && sent < count; i++) {
            if (i == sender || now < next_at[i] || !sends(c, i))
                continue;
            assert_int_equal(sender, MEMBERS); // one attempt at a time
            sender = i;
            fails_at = now + takes;
            order[sent++] = (char)('0' + i);
        }
    }
    order[sent] = '\0';
}

static void a_failing_receiver_hears_one_at_a_time_from_each_in_turn(void **state)
{
    (void)state;
    struct crowd c;
    char order[16];
    crowd_init(&c);
    play_failures(&c, DUR_MS(50), order, 12);
    assert_string_equal(order, "001122001122");
    crowd_done(&c);
    crowd_init(&c);
    play_failures(&c, PEER_TIMEOUT, order, 6); // long enough after one
    assert_string_equal(order, "012012");
    crowd_done(&c);
}

// ---- limits ------------------------------------------------------------------------------------

static void alone_nobody_is_asked(void **state)
{
    (void)state;
    struct fake_env fake;
    struct claims claims;
    fake_env_init(&fake);
    claims_init(&claims, &fake.env);
    struct claim claim = {.all = &claims, .key = KEY};
    assert_int_equal(
        claim_must_wait(&claim, (struct claim_wait){fake.mono, fake.mono + DUR_HOURS(1)}), 0);
    assert_int_equal(claim_take(&claim), 0);
    assert_int_equal(claim_failed(&claim, 5), 5);
    claim_delivered(&claim);
    claim_end(&claim);
    claims_done(&claims);
    assert_false(fake_env_step(&fake));
    fake_env_done(&fake);
}

static void many_share_few_messages(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    static struct claim claims[3000];
    for (size_t i = 0; i < ARRAY_LEN(claims); i++) {
        claims[i] = (struct claim){.all = &c.members[0].claims, .key = i};
        assert_int_equal(claim_take(&claims[i]), 0);
    }
    pass(&c, CLAIM_SPREAD);
    assert_in_range(c.messages, 25, 75);
    assert_in_range(c.longest, 500, CLAIM_MESSAGE_BYTES + 16);
    assert_int_equal(c.members[1].claims.others.count, ARRAY_LEN(claims));
    for (int i = 0; i < 20; i++) { // beyond the limit they are dropped, and counted
        for (size_t k = 0; k < ARRAY_LEN(claims); k++) {
            claim_end(&claims[k]);
            claim_take(&claims[k]);
        }
    }
    assert_int_equal(c.messages, CLAIM_MESSAGES_MAX);
    assert_true(c.members[0].claims.stats.dropped > 0);
    for (size_t i = 0; i < ARRAY_LEN(claims); i++)
        claim_end(&claims[i]);
    crowd_done(&c);
}

static void too_many_are_not_kept(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    static struct claim claims[CLAIMS_MAX + 1];
    for (size_t i = 0; i < ARRAY_LEN(claims); i++) {
        claims[i] = (struct claim){.all = &c.members[0].claims, .key = i};
        assert_int_equal(claim_take(&claims[i]), 0);
    }
    assert_int_equal(c.members[0].claims.ours.count, CLAIMS_MAX);
    assert_int_equal(c.members[0].claims.stats.dropped % 2, 1);
    for (size_t i = 0; i < ARRAY_LEN(claims); i++)
        claim_end(&claims[i]);
    crowd_done(&c);
}

static void what_is_no_claim_is_refused(void **state)
{
    (void)state;
    struct crowd c;
    crowd_init(&c);
    static const struct {
        const char *bytes;
        size_t n;
        bool is_good;
    } CASES[] = {
        {"", 0, true},
        {"\x0a\x01z\x1a\x01x", 6, true},         // an unknown field
        {"\x12\x02\x10\x02", 4, false},          // nobody's
        {"\x0a\x01z\x12\x02\x10\x03", 7, false}, // of no known state
        {"\x0a\x01z\x12\x02\x10\x02", 7, true},  // without a filter
        {"\x0a\x01z\x12\x09\x10\x02\x2a\x05"
         "12345",
         14, true}, // the filter is not read
        {"\x0a\x01z\x12\x0c\x10\x02\x2a\x08"
         "12345678",
         17, true},
        {"\x0a\x01z\x12\x0c\x10\x02\x2a\x08"
         "1234567",
         16, false},                    // cut off
        {"\x0a\x01z\x12\x00", 5, true}, // released
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct err err = ERR_INIT;
        str message = str_from(CASES[i].bytes, CASES[i].n);
        assert_int_equal(claims_receive(&c.members[0].claims, message, &err), CASES[i].is_good);
    }
    assert_int_equal(c.members[0].claims.others.count, 0);
    crowd_done(&c);
}

int test_claims(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(others_wait_for_as_long_as_it_takes),
        cmocka_unit_test(after_a_delivery_the_log_has_time_to_come),
        cmocka_unit_test(who_is_not_heard_of_has_nothing),
        cmocka_unit_test(a_frozen_owner_wakes_without_its_claim),
        cmocka_unit_test(patience_ends),
        cmocka_unit_test(of_those_at_the_same_moment_the_first_sends),
        cmocka_unit_test(who_comes_later_waits_whatever_its_position),
        cmocka_unit_test(a_lost_claim_is_told_to_who_wants_the_same),
        cmocka_unit_test(a_failing_receiver_hears_one_at_a_time_from_each_in_turn),
        cmocka_unit_test(alone_nobody_is_asked),
        cmocka_unit_test(many_share_few_messages),
        cmocka_unit_test(too_many_are_not_kept),
        cmocka_unit_test(what_is_no_claim_is_refused),
    };
    return run_group("claims", tests);
}
