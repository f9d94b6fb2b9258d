// SPDX-License-Identifier: Apache-2.0
// Rare situations, each of which is the reason for one condition of the dispatcher. `r` is the
// person on call, `q` and `y` are leads, and `z` is the manager. The steps have their times in
// minutes, and the expected notifications have their times in seconds.
#include "tests/unit/alertmanager/dispatch_world.h"

#define ROOT "route: {receiver: r, group_wait: 0s, group_interval: 5m, repeat_interval: 4h"
#define LEVELS(routes) ROOT ", routes: [{continue: true}, " routes "]}\n" PEOPLE INTERVALS
#define PEOPLE         "receivers: [{name: r}, {name: q}, {name: y}, {name: z}]\n"
#define INTERVALS                                                                                  \
    "time_intervals:\n"                                                                            \
    "- {name: to12, time_intervals: [{times: [{start_time: '00:00', end_time: '00:12'}]}]}\n"      \
    "- {name: from6, time_intervals: [{times: [{start_time: '00:06', end_time: '01:00'}]}]}\n"
#define LEVEL(receiver, wait, more)                                                                \
    "{receiver: " receiver ", escalation: true, continue: true, group_wait: " wait more "}, "
#define MUTED(interval) ", mute_time_intervals: [" interval "]"

static time_ns silenced_until; // only alert 1 is ever silenced

static dur_ns silenced_for(void *owner, const struct labels *labels)
{
    if (!str_eq(labels_value(labels, S("n"), NULL), S("1")))
        return 0;
    return MAX(silenced_until - ((struct world *)owner)->fake.now, 0);
}

static struct alert *first_alert(struct world *w)
{
    return (struct alert *)alerts_next(w->alerts, &(size_t){0});
}

static void run_to(struct world *w, int minute)
{
    run_until(w, minute * 60.0);
}

static void fire(struct world *w, const char *labels, int minute)
{
    run_to(w, minute);
    put(w, labels, minute * 60.0, 1e6);
}

static void resolve(struct world *w, const char *labels, int minute)
{
    run_to(w, minute);
    put(w, labels, 0, minute * 60.0);
}

static void silence(struct world *w, int minute, int until_minute)
{
    run_to(w, minute);
    silenced_until = w->epoch + DUR_MINUTES(until_minute);
    dispatcher_muting_changed(w->dispatcher);
}

// The destinations in `failing` accept nothing.
static void begin(struct world *w, const char *config, const char *failing)
{
    world_init_with(w, config, 0);
    w->failing = failing;
    w->fails_until = TIME_MAX;
    w->muting.silenced_for = silenced_for;
    w->muting.owner = w;
    silenced_until = 0;
}

static void end_with(struct world *w, const char *want)
{
    run_to(w, 40);
    check_str(buf_str(&w->told), str_c(want));
    world_done(w);
}

// ---- escalations -------------------------------------------------------------------------------

// Leaves what a restart at minute 20 finds on the disk. The wait began at minute 0, and still has
// its first expiry, minute 10. A resolution with its endsAt at minute 9 has arrived at minute 12.
static void restore_wait_and_resolution(struct world *w)
{
    mono_ns began_at = w->fake.mono;
    run_to(w, 20);
    struct label label = {S("n"), S("1")};
    struct alert_draft d = {.labels = &label,
                            .label_count = 1,
                            .starts_at = {w->epoch, 0},
                            .ends_at = {w->epoch + DUR_MINUTES(9), 0}};
    struct labels *labels = alert_draft_labels(&w->labels, &d);
    struct wait wait = wait_none(labels_xxh64(labels), 1, DUR_MINUTES(10));
    wait.since = wait.joined_at = began_at;
    wait.expires_at = began_at + DUR_MINUTES(10);
    waits_put(w->options.waits, &wait);
    struct alert_restored *restored =
        alert_restored_new(NULL, labels, &d, w->epoch + DUR_MINUTES(12));
    assert_true(alerts_restore(w->alerts, &restored->alert, NULL));
    reload(w);
}

// The wait expires at minute 22, as it would without the restart, and not at minute 19.
static void a_restored_resolution_counts_from_its_arrival(UNUSED void **state)
{
    struct world w;
    begin(&w, LEVELS(LEVEL("q", "10m", "")), "");
    restore_wait_and_resolution(&w);
    fire(&w, "n=1", 21);
    end_with(&w, "1260.0: r 1; 1260.0: q 1; ");
}

// The lead's wait cannot begin before minute 12. The stored end of the wait is already "muted",
// from the first outage. The second outage needs its own end, or it would get no reminder.
static void a_second_silence_before_the_wait_causes_a_reminder(UNUSED void **state)
{
    struct world w;
    begin(&w, LEVELS(LEVEL("q", "1h", MUTED("to12"))), "");
    fire(&w, "n=1", 0);
    silence(&w, 1, 2);
    resolve(&w, "n=1", 3);
    fire(&w, "n=1", 6);
    silence(&w, 7, 8);
    end_with(&w, "0.0: r 1; 300.0: r -1; 360.0: r 1; 660.0: r 1; ");
}

// Both leads are muted at minute 6, when only the wait of `q` has begun. The manager takes over
// that start, in whichever order the levels are listed.
static void a_skipped_level_without_a_wait_hides_no_other_level(UNUSED void **state)
{
#define FIRST_LEAD  LEVEL("q", "10m", MUTED("from6"))
#define SECOND_LEAD LEVEL("y", "12m", MUTED("from6"))
#define MANAGER     LEVEL("z", "15m", "")
    static const char *const CONFIGS[] = {
        LEVELS(MANAGER FIRST_LEAD SECOND_LEAD),
        LEVELS(MANAGER SECOND_LEAD FIRST_LEAD),
        LEVELS(FIRST_LEAD SECOND_LEAD MANAGER),
        LEVELS(SECOND_LEAD FIRST_LEAD MANAGER),
    };
    for (size_t i = 0; i < ARRAY_LEN(CONFIGS); i++) {
        struct world w;
        begin(&w, CONFIGS[i], "");
        fire(&w, "n=1", 0);
        end_with(&w, "0.0: r 1; 900.0: z 1; ");
    }
}

// Alert 2 keeps the lead's wait of minute 0 running. The manager has a group per alert, and the
// wait for alert 1 begins again with the reminder at minute 7.
static void a_skipped_level_brings_no_ended_wait_back(UNUSED void **state)
{
    struct world w;
    begin(&w, LEVELS(LEVEL("q", "10m", MUTED("from6")) LEVEL("z", "15m", ", group_by: [n]")), "");
    put(&w, "n=1", 0, 1e6);
    put(&w, "n=2", 0, 1e6);
    silence(&w, 1, 7);
    end_with(&w, "0.0: r 1 2; 420.0: r 1 2; 900.0: z 2; 1320.0: z 1; ");
}

// ---- edits of a receiver -----------------------------------------------------------------------

// Reloads with `text`, whose first receiver gets one integration for each letter of `destinations`.
static void edit_destinations(struct world *w, const char *text, str destinations)
{
    struct config *c = load_config(w, text);
    struct config_receiver *r = &c->receivers[0];
    const struct integration **list =
        arena_array(&c->mem, const struct integration *, destinations.n);
    for (uint32_t i = 0; i < destinations.n; i++) {
        uint64_t letter = (uint8_t)destinations.p[i];
        struct integration *in = arena_new(&c->mem, struct integration);
        *in = *r->integrations[0];
        in->idx = i;
        in->destination = letter << 32 | letter;
        list[i] = in;
    }
    r->integrations = list;
    r->integration_count = destinations.n;
    w->options.config = c;
    reload(w);
    config_unref(c);
}

// Destination `a` is paged under the first group key. Destination `b` is added together with a new
// group_by, and is paged under the new key. The removal of `a` then moves `b` to the first
// position. `b` has no incident under the first key, and must not be notified under that key.
static void an_integration_that_moves_up_inherits_no_incident(UNUSED void **state)
{
    struct world w;
    begin(&w, ROOT "}\n" RECEIVERS, "");
    edit_destinations(&w, ROOT "}\n" RECEIVERS, S("a"));
    fire(&w, "n=1", 0);
    run_to(&w, 1);
    edit_destinations(&w, ROOT ", group_by: [n]}\n" RECEIVERS, S("ab"));
    run_to(&w, 2);
    clear_told(&w);
    edit_destinations(&w, ROOT ", group_by: [n]}\n" RECEIVERS, S("b"));
    resolve(&w, "n=1", 8);
    end_with(&w, "720.0: r -1; ");
}

// ---- owed pages of a peer ----------------------------------------------------------------------

// Returns the peer's epoch. Its page of minute 0 has failed, and the alert resolves at minute 1.
static time_ns put_pages_of_failing_peer(struct buf *pages)
{
    struct world w;
    begin(&w, ROOT "}\n" RECEIVERS, "r");
    fire(&w, "n=1", 0);
    resolve(&w, "n=1", 1);
    run_to(&w, 6);
    assert_true(dispatcher_put_owed_pages(w.dispatcher, first_alert(&w), pages));
    time_ns epoch = env_epoch(&w.fake.env);
    world_done(&w);
    return epoch;
}

// The page is given up at minute 11. It arrives 30 s before that time, or 30 s after it.
static void a_page_that_is_too_old_is_not_adopted(UNUSED void **state)
{
    defer(buf_done) struct buf pages = {0};
    time_ns epoch = put_pages_of_failing_peer(&pages);
    for (int arrives = 11; arrives <= 12; arrives++) {
        struct world w;
        begin(&w, ROOT "}\n" RECEIVERS, "");
        w.rig.ledger.opt.firing_owed_max = DUR_MINUTES(10);
        resolve(&w, "n=1", 1);
        run_until(&w, arrives * 60.0 - 30);
        assert_true(
            dispatcher_merge_owed_pages(w.dispatcher, first_alert(&w), buf_str(&pages), epoch));
        bool has_group = dispatcher_next(w.dispatcher, &(size_t){0}) != NULL;
        assert_int_equal(has_group, arrives == 11);
        end_with(&w, arrives == 11 ? "630.0: r 1; 930.0: r -1; " : "");
    }
}

int test_dispatch_conditions(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restored_resolution_counts_from_its_arrival),
        cmocka_unit_test(a_second_silence_before_the_wait_causes_a_reminder),
        cmocka_unit_test(a_skipped_level_without_a_wait_hides_no_other_level),
        cmocka_unit_test(a_skipped_level_brings_no_ended_wait_back),
        cmocka_unit_test(an_integration_that_moves_up_inherits_no_incident),
        cmocka_unit_test(a_page_that_is_too_old_is_not_adopted),
    };
    return run_group("dispatch_conditions", tests);
}
