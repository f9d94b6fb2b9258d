// SPDX-License-Identifier: Apache-2.0
// Catch-ups for the recipients of a mail that were deferred while others accepted it.
#include "notify/ledger/deferrals.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"

#define ALERTS 2

enum { BOB = 1, CAROL = 2 }; // the id of a recipient, and a bit in a set of recipients

struct rig {
    struct fake_env fake;
    struct ledger ledger;
    struct notify_group group;
    struct integration integration;
    struct plan_input input;
    struct notify_alert posted[ALERTS], items[ALERTS]; // 'a' and 'b'; hash 0: never posted
    struct notify_alerts alerts;
    struct plan plan;
    struct arena mem;
};

static int setup(void **state)
{
    static const struct integration_ops OPS = {.name = {"email", 5}};
    static struct rig r;
    r = (struct rig){.group = {.group_key = S("{}:{}"), .repeat_interval = DUR_HOURS(4)},
                     .integration = {.ops = &OPS, .receiver = S("team"), .send_resolved = true}};
    fake_env_init(&r.fake);
    ledger_init(&r.ledger, &(struct ledger_options){.env = &r.fake.env,
                                                    .firing_owed_max = DUR_HOURS(1),
                                                    .retention = DUR_DAYS(5)});
    r.input = (struct plan_input){.group = &r.group, .integration = &r.integration};
    r.input.record = ledger_open(&r.ledger, r.group.group_key, &r.integration);
    *state = &r;
    return 0;
}

static int teardown(void **state)
{
    struct rig *r = *state;
    ledger_done(&r->ledger);
    arena_done(&r->mem);
    fake_env_done(&r->fake);
    return 0;
}

static void list_alerts(struct rig *r)
{
    r->alerts = (struct notify_alerts){.items = r->items};
    for (size_t i = 0; i < ALERTS; i++) {
        if (r->posted[i].hash)
            r->items[r->alerts.total++] = r->posted[i];
    }
}

static struct notify_recipients recipients_of(struct rig *r, unsigned set)
{
    struct notify_recipients list = {arena_array(&r->mem, uint64_t, 2), 0};
    for (unsigned id = BOB; id <= CAROL; id++) {
        if (set & id)
            list.ids[list.count++] = id;
    }
    return list;
}

// After the wait, the alert fires ('a') or resolves ('A'). A flush follows, and its mail reaches
// all recipients except those in `deferred`.
static void change_and_flush_after(struct rig *r, dur_ns wait, char change, unsigned deferred)
{
    fake_env_advance(&r->fake, wait);
    bool is_resolved = change < 'a';
    size_t index = (size_t)(change - (is_resolved ? 'A' : 'a'));
    struct notify_alert *a = &r->posted[index];
    a->hash = 'a' + index;
    a->is_resolved = is_resolved;
    a->changed_at = a->updated_at = r->input.tick = r->fake.now;
    if (!is_resolved)
        a->starts_at.t = r->fake.now;
    list_alerts(r);
    r->plan = plan_make(&r->input, &r->alerts);
    if (r->plan.reason == NOTIFY_NONE)
        return;
    plan_arrange(&r->alerts);
    plan_delivered(&r->input, &r->plan, &r->alerts,
                   &(struct notify_result){.deferred = recipients_of(r, deferred)});
}

static void change_and_flush(struct rig *r, char change, unsigned deferred)
{
    change_and_flush_after(r, DUR_MINUTES(5), change, deferred);
}

// Returns what a catch-up lists: "aB" is a firing and b resolved.
static str catch_up(struct rig *r, uint64_t attempt)
{
    list_alerts(r);
    r->plan = deferrals_plan(&r->input, &r->alerts, attempt);
    size_t count = r->plan.reason == NOTIFY_NONE ? 0 : plan_arrange(&r->alerts);
    struct buf text = {.mem = &r->mem};
    for (size_t i = 0; i < count; i++)
        buf_put_c(&text, (char)(r->items[i].hash - (r->items[i].is_resolved ? 'a' - 'A' : 0)));
    return buf_str(&text);
}

static unsigned catch_up_recipients(struct rig *r)
{
    struct notify_recipients list = deferrals_recipients(r->input.record, &r->plan, &r->mem);
    unsigned set = 0;
    for (size_t i = 0; i < list.count; i++)
        set |= (unsigned)list.ids[i];
    return set;
}

static void a_catch_up_lists_what_fires_and_what_has_closed_since(void **state)
{
    struct rig *r = *state;
    change_and_flush(r, 'a', BOB | CAROL);
    change_and_flush(r, 'A', BOB | CAROL);
    change_and_flush(r, 'b', 0); // it reaches them, but lacks the resolution of a
    assert_true(deferrals_need(r->input.record, 'a'));
    assert_false(deferrals_need(r->input.record, 'b'));
    assert_false(deferrals_need(NULL, 'a'));
    check_str(catch_up(r, 0), S("Ab"));
    assert_int_equal(r->plan.reason, NOTIFY_SOME_RESOLVED);
    assert_int_equal(catch_up_recipients(r), BOB | CAROL);

    deferrals_update(r->input.record, &r->plan, recipients_of(r, CAROL));
    check_str(catch_up(r, 0), S("Ab"));
    assert_int_equal(catch_up_recipients(r), CAROL);

    deferrals_update(r->input.record, &r->plan, recipients_of(r, 0));
    assert_false(deferrals_exist(r->input.record));
    check_str(catch_up(r, 0), S(""));
}

static void a_later_notification_serves_as_the_catch_up(void **state)
{
    struct rig *r = *state;
    change_and_flush(r, 'a', BOB);
    assert_true(deferrals_exist(r->input.record));
    change_and_flush(r, 'b', 0);
    assert_false(deferrals_exist(r->input.record));
}

static void recipients_with_different_times_alternate(void **state)
{
    struct rig *r = *state;
    change_and_flush(r, 'a', BOB);
    change_and_flush(r, 'A', BOB);
    change_and_flush(r, 'b', BOB | CAROL);
    check_str(catch_up(r, 0), S("Ab"));
    assert_int_equal(catch_up_recipients(r), BOB);
    check_str(catch_up(r, 1), S("b"));
    assert_int_equal(catch_up_recipients(r), CAROL);

    r->posted[1].mute = MUTE_SILENCED; // Carol needs nothing now, so her attempt serves Bob
    check_str(catch_up(r, 1), S("A"));
    assert_int_equal(catch_up_recipients(r), BOB);
}

static void a_peer_whose_clock_is_behind_lists_the_missed_resolution(void **state)
{
    struct rig *r = *state;
    change_and_flush(r, 'a', 0);
    change_and_flush(r, 'A', BOB);
    r->input.record->episodes[0].at -= DUR_MS(500); // as that peer has merged the log entry
    check_str(catch_up(r, 0), S("A"));
}

static void a_catch_up_does_not_repeat_a_resolution_from_just_before_the_deferral(void **state)
{
    struct rig *r = *state;
    change_and_flush(r, 'a', 0);
    change_and_flush(r, 'A', 0);
    change_and_flush_after(r, DUR_MS(500), 'b', BOB);
    check_str(catch_up(r, 0), S("b"));
}

static void a_deferred_catch_up_is_not_retried_once_a_peer_has_delivered_its_own(void **state)
{
    struct rig *r = *state;
    change_and_flush(r, 'a', BOB);
    check_str(catch_up(r, 0), S("a"));
    deferrals_update(r->input.record, &r->plan, recipients_of(r, 0));   // the other peer's mail
    deferrals_update(r->input.record, &r->plan, recipients_of(r, BOB)); // this peer's mail
    assert_false(deferrals_exist(r->input.record));
}

static void a_muted_resolution_needs_send_resolved_when_muted(void **state)
{
    struct rig *r = *state;
    change_and_flush(r, 'a', BOB);
    change_and_flush(r, 'A', BOB);
    r->posted[0].mute = MUTE_INHIBITED;
    check_str(catch_up(r, 0), S(""));
    r->integration.send_resolved_when_muted = true;
    check_str(catch_up(r, 0), S("A"));
    fake_env_advance(&r->fake, DUR_DAYS(6));
    check_str(catch_up(r, 0), S(""));
}

static void without_send_resolved_a_closed_alert_is_listed_as_firing_for_an_hour(void **state)
{
    struct rig *r = *state;
    r->integration.send_resolved = r->input.record->sends_resolved = false;
    change_and_flush(r, 'a', BOB);
    change_and_flush(r, 'A', BOB);
    check_str(catch_up(r, 0), S("a"));
    fake_env_advance(&r->fake, DUR_MINUTES(61));
    check_str(catch_up(r, 0), S(""));
}

static void an_alert_that_is_kept_for_another_destination_is_not_listed(void **state)
{
    static const struct ledger_record OTHER;
    struct rig *r = *state;
    change_and_flush(r, 'a', BOB);
    check_str(catch_up(r, 0), S("a"));
    r->posted[0].only_for = &OTHER;
    check_str(catch_up(r, 0), S(""));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int test_deferrals(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_catch_up_lists_what_fires_and_what_has_closed_since),
        TEST(a_later_notification_serves_as_the_catch_up),
        TEST(recipients_with_different_times_alternate),
        TEST(a_peer_whose_clock_is_behind_lists_the_missed_resolution),
        TEST(a_catch_up_does_not_repeat_a_resolution_from_just_before_the_deferral),
        TEST(a_deferred_catch_up_is_not_retried_once_a_peer_has_delivered_its_own),
        TEST(a_muted_resolution_needs_send_resolved_when_muted),
        TEST(without_send_resolved_a_closed_alert_is_listed_as_firing_for_an_hour),
        TEST(an_alert_that_is_kept_for_another_destination_is_not_listed),
    };
    return run_group("deferrals", tests);
}
