// SPDX-License-Identifier: Apache-2.0
// The timed examples in the comments of dispatch_levels.c and dispatch_rerouted_search.c that say
// when a page is due, and who gets it. Second 0 is the examples' 10:00. `r` is the person on call,
// `q` the lead and `z` the manager.
#include "tests/unit/alertmanager/dispatch_world.h"

#define CONFIG(receiver, levels)                                                                   \
    "route: {receiver: " receiver ", group_wait: 0s, group_interval: 5m, repeat_interval: 4h, "    \
    "routes: [{continue: true}, " levels "]}\n"                                                    \
    "receivers: [{name: " receiver "}, {name: q}, {name: z}]\n"
#define LEVEL(receiver, wait)                                                                      \
    "{receiver: " receiver ", escalation: true, continue: true, group_wait: " wait "}, "

// The destinations in `failing` accept nothing.
static void begin(struct world *w, const char *config, const char *failing)
{
    world_init_with(w, config, 0);
    w->failing = failing;
    w->fails_until = TIME_MAX;
}

static void fire(struct world *w, const char *labels, double at)
{
    run_until(w, at);
    put(w, labels, at, 1e6);
}

static void resolve(struct world *w, const char *labels, double starts, double at)
{
    run_until(w, at);
    put(w, labels, starts, at);
}

static void end_with(struct world *w, const char *want)
{
    run_until(w, 1800);
    check_told(w, want);
    world_done(w);
}

// Returns whether the integration at `index` of the person on call is owed a page for alert 2.
static bool is_second_alert_owed(struct world *w, size_t index)
{
    defer(labels_unref_p) struct labels *labels =
        labels_get(&w->labels, &(struct label){S("n"), S("2")}, 1);
    each_group_entry (m, alert_entries_find(w->dispatcher, labels)) {
        if (m->group->route->is_escalation)
            continue;
        const struct ledger_record *record = group_record(m->group, index);
        return episode_owes_firing(ledger_episode(record, labels_xxh64(labels)));
    }
    fail();
    return false;
}

// The first integration of "pair" is the webhook, and the second is the pager. Only alert 2 can
// escalate. The reposts of its sender make the lead's group look at it again.
static void a_retry_of_one_integration_does_not_start_the_wait(UNUSED void **state)
{
    struct world w;
    begin(&w, CONFIG("pair", "{receiver: q, escalation: true, group_wait: 1m, matchers: [n=2]}"),
          "p");
    fire(&w, "n=1", 0);
    fire(&w, "n=2", 120);
    run_until(&w, 180);
    assert_true(is_second_alert_owed(&w, 0));
    assert_false(is_second_alert_owed(&w, 1));
    put(&w, "n=2", 120, 1e6);
    end_with(&w, "0.0: pair 1; 300.0: pair 1 2; 360.0: q 2; ");
}

// The alert has recovered from 10:03 to 10:12, so the lead is paged two minutes late.
static void the_manager_follows_five_minutes_after_a_late_lead(UNUSED void **state)
{
    struct world w;
    begin(&w, CONFIG("r", LEVEL("q", "10m") LEVEL("z", "15m")), "");
    fire(&w, "n=1", 0);
    resolve(&w, "n=1", 0, 180);
    fire(&w, "n=1", 720);
    end_with(&w, "0.0: r 1; 300.0: r -1; 720.0: r 1; 720.0: q 1; 1020.0: z 1; ");
}

// Reloads with another destination, `s`, for the receiver `r`.
static void correct_url(struct world *w)
{
    struct config *config = load_config(w, CONFIG("r", ""));
    for (size_t i = 0; i < config->receiver_count; i++) {
        const struct config_receiver *r = &config->receivers[i];
        if (!str_eq(r->name, S("r")))
            continue;
        for (size_t k = 0; k < r->integration_count; k++)
            ((struct integration *)r->integrations[k])->destination += (uint64_t)1 << 32 | 1;
    }
    w->options.config = config;
    reload(w);
    config_unref(config);
}

static void a_corrected_url_gets_the_page_of_a_resolved_alert(UNUSED void **state)
{
    struct world w;
    begin(&w, CONFIG("r", ""), "r");
    fire(&w, "n=1", 0);
    resolve(&w, "n=1", 0, 120);
    run_until(&w, 300);
    correct_url(&w);
    end_with(&w, "300.0: r 1; 600.0: r -1; ");
}

// Here second 0 is 09:55, when the old URL still accepts the page for alert 2.
static void a_corrected_url_gets_the_owed_resolutions(UNUSED void **state)
{
    struct world w;
    begin(&w, CONFIG("r", ""), "");
    fire(&w, "n=2", 0);
    resolve(&w, "n=2", 0, 240);
    w.failing = "r";
    fire(&w, "n=1", 240);
    run_until(&w, 600);
    correct_url(&w);
    end_with(&w, "0.0: r 2; 600.0: r 1 -2; ");
}

int test_dispatch_page_examples(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_retry_of_one_integration_does_not_start_the_wait),
        cmocka_unit_test(the_manager_follows_five_minutes_after_a_late_lead),
        cmocka_unit_test(a_corrected_url_gets_the_page_of_a_resolved_alert),
        cmocka_unit_test(a_corrected_url_gets_the_owed_resolutions),
    };
    return run_group("dispatch_page_examples", tests);
}
