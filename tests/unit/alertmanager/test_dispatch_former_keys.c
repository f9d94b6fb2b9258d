// SPDX-License-Identifier: Apache-2.0
// Owed pages that pass to a peer or to another destination, and rare edits of the routes.
#include "tests/unit/alertmanager/dispatch_world.h"

#define ROUTES(routes)                                                                             \
    "route: {receiver: q, group_wait: 2s, group_interval: 4s, routes: [" routes "]}\n" RECEIVERS
#define FIRST  ROUTES("{receiver: r, matchers: [a=1]}")
#define EDITED ROUTES("{receiver: r, matchers: [a!=2]}")

static struct alert *first_alert(const struct world *w)
{
    return alerts_next(w->alerts, &(size_t){0});
}

static struct group *group_of_first_alert(const struct world *w)
{
    return alert_entries_find(w->dispatcher, first_alert(w)->labels)->group;
}

// The receiver fails, and alert 1 resolves at second 3. Its page is still owed at second 8.
static void begin_with_owed_page(struct world *w)
{
    world_init_with(w, FIRST, 0);
    w->failing = "r";
    w->fails_until = TIME_MAX;
    put(w, "n=1 a=1", 0, 3);
    run_until(w, 8);
}

static void merged_routes_continue_the_incident_with_the_latest_alert(UNUSED void **state)
{
    for (int second_starts = -1; second_starts <= 1; second_starts++) {
        struct world w;
        world_init_with(
            &w, ROUTES("{receiver: r, matchers: [n=1]}, {receiver: r, matchers: [n=2]}"), 0);
        put(&w, "n=1", 0, 100);
        put(&w, "n=2", second_starts, 100);
        run_until(&w, 5);
        edit(&w, EDITED);
        run_until(&w, 6);
        check_str(group_record(group_of_first_alert(&w), 0)->key.group_key,
                  second_starts > 0 ? S("{}/{n=\"2\"}:{}") : S("{}/{n=\"1\"}:{}"));
        world_done(&w);
    }
}

static void only_alerts_that_fire_in_other_groups_count_as_sent_elsewhere(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 100);
    put(&w, "n=2 a=1", 0, 9);
    run_until(&w, 3);
    edit(&w, ROUTES("{matchers: [n=2]}, {receiver: r, matchers: [a=1]}"));
    run_until(&w, 4);
    const struct group *g = group_of_first_alert(&w);
    assert_int_equal(group_count_sent_elsewhere(&g->notify, group_record(g, 0)), 1);
    run_until(&w, 9.5);
    assert_int_equal(group_count_sent_elsewhere(&g->notify, group_record(g, 0)), 0);
    world_done(&w);
}

static void only_a_later_page_under_a_former_key_delivers_an_owed_page(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 100);
    run_until(&w, 3);
    edit(&w, EDITED);
    run_until(&w, 4);
    const struct group *g = group_of_first_alert(&w);
    const struct ledger_record *own =
        ledger_open(&w.rig.ledger, g->notify.group_key, g->notify.integrations[0]);
    struct ledger_episode owed = {.hash = labels_xxh64(first_alert(&w)->labels),
                                  .starts_at = w.epoch,
                                  .at = w.epoch - 1,
                                  .state = EPISODE_OWED};
    assert_true(rerouted_has_delivered(g, own, &owed));
    owed.at = w.fake.now;
    assert_false(rerouted_has_delivered(g, own, &owed));
    world_done(&w);
}

static void a_page_of_a_route_that_still_exists_delivers_no_other_routes_page(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 100);
    run_until(&w, 3);
    edit(&w, ROUTES("{receiver: r, matchers: [a!=2]}, {receiver: r, matchers: [a=1]}"));
    run_until(&w, 4);
    const struct group *g = group_of_first_alert(&w);
    const struct ledger_record *own =
        ledger_open(&w.rig.ledger, g->notify.group_key, g->notify.integrations[0]);
    const struct ledger_episode owed = {.hash = labels_xxh64(first_alert(&w)->labels),
                                        .starts_at = w.epoch,
                                        .at = w.epoch - 1,
                                        .state = EPISODE_OWED};
    assert_false(rerouted_has_delivered(g, own, &owed));
    run_until(&w, 10);
    check_told(&w, "2.0: 1; 3.0: 1; ");
    world_done(&w);
}

// The second route's incident closes at second 6. Alert 1 is paged by the first route before or
// after that, and an edit then removes the first route.
static void a_group_keeps_its_own_key_if_that_was_notified_last(UNUSED void **state)
{
#define OWN_KEY    "r {}/{a!=\"2\"}:{}; "
#define FORMER_KEY "r {}/{a=\"1\"}:{}; "
    for (int starts = 1; starts <= 8; starts += 7) {
        struct world w;
        world_init_with(
            &w, ROUTES("{receiver: r, matchers: [a=1]}, {receiver: r, matchers: [a!=2]}"), 0);
        put(&w, "n=2", 0, 3);
        run_until(&w, starts);
        put(&w, "n=1 a=1", starts, 20);
        run_until(&w, 12);
        buf_clear(&w.keys);
        edit(&w, EDITED);
        run_until(&w, 30);
        // Under its own key, the group sends a page and "resolved". The former key gets "resolved".
        check_str(buf_str(&w.keys), starts == 1 ? S(OWN_KEY OWN_KEY FORMER_KEY) : S(FORMER_KEY));
        world_done(&w);
    }
}

static void a_corrected_url_gets_the_page_of_a_resolved_alert(UNUSED void **state)
{
    struct world w;
    begin_with_owed_page(&w);
    struct config *c = load_config(&w, FIRST);
    const struct config_receiver *r = config_find_receiver(c, S("r"));
    for (size_t i = 0; i < r->integration_count; i++)
        ((struct integration *)r->integrations[i])->destination += (uint64_t)1 << 32 | 1;
    w.options.config = c;
    reload(&w);
    config_unref(c);
    run_until(&w, 30);
    check_told(&w, "8.0: r 1; 12.0: r -1; ");
    world_done(&w);
}

static void a_peer_delivers_an_owed_page_unless_it_is_malformed(UNUSED void **state)
{
    struct world w;
    defer(buf_done) struct buf pages = {0};
    begin_with_owed_page(&w);
    assert_true(dispatcher_put_owed_pages(w.dispatcher, first_alert(&w), &pages));
    world_done(&w);

    world_init_with(&w, FIRST, 0);
    run_until(&w, 8);
    put(&w, "n=1 a=1", 0, 3);
    put(&w, "n=2", 0, 3);
    run_until(&w, 12);
    time_ns epoch = env_epoch(&w.fake.env);
    size_t cursor = 0;
    assert_ptr_equal(alerts_next(w.alerts, &cursor), first_alert(&w));
    struct alert *other = alerts_next(w.alerts, &cursor);
    assert_false(dispatcher_merge_owed_pages(w.dispatcher, other, buf_str(&pages), epoch));
    str truncated = str_slice(buf_str(&pages), 0, 17);
    assert_false(dispatcher_merge_owed_pages(w.dispatcher, first_alert(&w), truncated, epoch));
    assert_true(dispatcher_merge_owed_pages(w.dispatcher, first_alert(&w), buf_str(&pages), epoch));
    run_until(&w, 30);
    check_told(&w, "12.0: 1; 16.0: -1; ");
    world_done(&w);
}

static void note_shared(void *owner, UNUSED const struct alert *a, UNUSED str pages)
{
    buf_put(&((struct world *)owner)->events, S("shared "));
}

static void ignore_drained(UNUSED void *owner)
{
}

static void a_peer_that_leaves_shares_the_pages_owed_under_a_former_key(UNUSED void **state)
{
    struct world w;
    begin_with_owed_page(&w);
    w.has_peers = true;
    w.options.share_owed_pages = note_shared;
    edit(&w, ROUTES(""));
    run_until(&w, 20);
    buf_clear(&w.events);
    dispatcher_share_owed_pages(w.dispatcher);
    check_str(buf_str(&w.events), S(""));
    dispatcher_drain(w.dispatcher, ignore_drained, NULL);
    dispatcher_share_owed_pages(w.dispatcher);
    check_str(buf_str(&w.events), S("shared shared ")); // once for each integration
    world_done(&w);
}

int test_dispatch_former_keys(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(merged_routes_continue_the_incident_with_the_latest_alert),
        cmocka_unit_test(only_alerts_that_fire_in_other_groups_count_as_sent_elsewhere),
        cmocka_unit_test(only_a_later_page_under_a_former_key_delivers_an_owed_page),
        cmocka_unit_test(a_page_of_a_route_that_still_exists_delivers_no_other_routes_page),
        cmocka_unit_test(a_group_keeps_its_own_key_if_that_was_notified_last),
        cmocka_unit_test(a_corrected_url_gets_the_page_of_a_resolved_alert),
        cmocka_unit_test(a_peer_delivers_an_owed_page_unless_it_is_malformed),
        cmocka_unit_test(a_peer_that_leaves_shares_the_pages_owed_under_a_former_key),
    };
    return run_group("dispatch_former_keys", tests);
}
