// SPDX-License-Identifier: Apache-2.0
// Alerts handed over to notifiers that are slow, silent or particular.
#include "base/core/memory/alloc.h"
#include "base/text/json/json.h"
#include "tests/sim/sim_env.h"
#include "tests/sim/vmalert_senders/senders.h"
#include "tests/support/check.h"
#include "vmalert/notifiers/notifier.h"

struct manager { // an Alertmanager
    struct scene *scene;
    struct buf told; // "a=1 b=2|a=3|": requests with alerts and their ends, in s
    dur_ns delay;    // of its answers
    bool is_silent, is_tocsin;
};

struct scene {
    struct sim_world *world;
    struct env *env;
    struct label_store labels;
    struct rule_files files;
    struct group_conf conf;
    struct rule_alert *alerts[4]; // a b c d
    struct notifiers *notifiers;
    struct manager managers[2];
    dur_ns lifetime; // of the alerts that evaluate() hands over
    int drained;
};

static void put_link(void *owner, const struct group *g, const struct alerting_rule *rule,
                     const struct rule_alert *a, struct buf *out)
{
    (void)owner;
    (void)g;
    (void)rule;
    (void)a;
    buf_put(out, S("http://link"));
}

static void take_alerts(void *owner, const struct http_exchange *request,
                        struct sim_http_answer *answer)
{
    struct manager *m = owner;
    struct arena mem = {0};
    struct err err = ERR_INIT;
    const json *list = json_parse(request->body, false, &mem, &err);
    check_err(&err, "");
    json_each (alert, list) {
        struct zoned_time end;
        str name = json_str(json_get(json_get(alert, S("labels")), S("alertname")));
        assert_true(time_parse_rfc3339(json_str(json_get(alert, S("endsAt"))), &end));
        buf_printf(&m->told, "%.*s=%lld ", STR(name), (long long)(end.t / DUR_SECONDS(1)));
    }
    buf_put_c(&m->told, '|');
    answer->fate = m->is_silent ? SIM_HTTP_NEVER : SIM_HTTP_REPLIES;
    answer->delay = m->delay;
    if (m->is_tocsin)
        answer->header = (struct http_header){S("Tocsin-Accepts"), S("remembered")};
    arena_done(&mem);
}

static struct rule_alert *new_alert(struct scene *s, const char *name)
{
    struct label label = {S("alertname"), str_c(name)};
    struct rule_alert *a = mem_new(struct rule_alert);
    *a = (struct rule_alert){
        .refs = 1, .life.state = ALERT_FIRING, .labels = labels_get(&s->labels, &label, 1)};
    return a;
}

static void scene_init(struct scene *s)
{
    static const char *const NAMES[] = {"a", "b", "c", "d"};
    *s = (struct scene){.world = sim_world_new(&(struct sim_options){.seed = 1}), .files.refs = 1};
    s->env = sim_node_env(sim_node_new(s->world, "vmalert", "10.0.0.1"));
    label_store_init(&s->labels, 1);
    s->notifiers = notifiers_new(s->env, put_link, NULL);
    for (size_t i = 0; i < ARRAY_LEN(s->alerts); i++)
        s->alerts[i] = new_alert(s, NAMES[i]);
    for (size_t i = 0; i < ARRAY_LEN(s->managers); i++) {
        struct err err = ERR_INIT;
        const char *ip = i ? "10.0.0.11" : "10.0.0.10";
        const struct notifier_options options = {.url = i ? S("http://10.0.0.11:9093")
                                                          : S("http://10.0.0.10:9093"),
                                                 .timeout = DUR_SECONDS(10)};
        s->managers[i].scene = s;
        sim_http_service(s->world, ip, ip, 9093, take_alerts, &s->managers[i]);
        assert_true(notifiers_add(s->notifiers, &options, &err));
    }
}

static void scene_done(struct scene *s)
{
    notifiers_free(s->notifiers);
    for (size_t i = 0; i < ARRAY_LEN(s->alerts); i++) {
        assert_int_equal(s->alerts[i]->refs, 1);
        rule_alert_unref(s->alerts[i]);
    }
    assert_int_equal(s->files.refs, 1);
    for (size_t i = 0; i < ARRAY_LEN(s->managers); i++)
        buf_done(&s->managers[i].told);
    label_store_done(&s->labels);
    sim_world_free(s->world);
}

static void hand_over(struct scene *s, const struct alert_due *due, size_t count)
{
    const struct group group = {.files = &s->files, .conf = &s->conf};
    const struct alerting_rule rule = {
        .rule = {.conf = &(struct rule_conf){0}, .good_at = env_now(s->env)}};
    notifiers_send(s->notifiers, &group, &rule, due, count);
}

// Of one evaluation: "a=1 b=2".
static void tell(struct scene *s, const char *text)
{
    struct alert_due due[ARRAY_LEN(s->alerts)];
    size_t count = 0;
    for (; *text; text += text[3] ? 4 : 3) {
        struct rule_alert *a = s->alerts[text[0] - 'a'];
        a->end = DUR_SECONDS(text[2] - '0');
        due[count++] = (struct alert_due){a, ALERT_TO_ALL};
    }
    hand_over(s, due, count);
}

static void check_told(struct scene *s, size_t manager, const char *want)
{
    check_str(buf_str(&s->managers[manager].told), str_c(want));
}

static uint64_t bit(const struct scene *s, size_t manager)
{
    return notifiers_at(s->notifiers, manager)->bit;
}

// ---- one that does not answer ------------------------------------------------------------------

static void a_silent_notifier_delays_nobody_and_learns_what_is_new(void **state)
{
    (void)state;
    struct scene s;
    scene_init(&s);
    s.managers[0].is_silent = true;
    tell(&s, "a=1");
    sim_run(s.world, DUR_SECONDS(1));
    tell(&s, "a=2 b=2");
    sim_run(s.world, DUR_SECONDS(1));
    tell(&s, "c=3");
    tell(&s, "a=4");
    sim_run(s.world, DUR_SECONDS(1));
    check_told(&s, 0, "a=1 |b=2 |c=3 |"); // a waits for its own request
    check_told(&s, 1, "a=1 |a=2 b=2 |c=3 |a=4 |");
    s.managers[0].is_silent = false;
    sim_run(s.world, DUR_SECONDS(10));
    check_told(&s, 0, "a=1 |b=2 |c=3 |a=4 |"); // of a only the newest
    assert_int_equal(s.alerts[0]->missed_by, 0);
    assert_int_equal(s.alerts[1]->missed_by, bit(&s, 0));
    scene_done(&s);
}

static void what_a_notifier_missed_is_noted_for_it_alone(void **state)
{
    (void)state;
    struct scene s;
    scene_init(&s);
    s.managers[0].is_silent = true;
    tell(&s, "a=1 b=1");
    sim_run(s.world, DUR_SECONDS(5));
    tell(&s, "b=2");
    sim_run(s.world, DUR_SECONDS(6));
    assert_int_equal(s.alerts[0]->missed_by, bit(&s, 0));
    assert_int_equal(s.alerts[1]->missed_by, 0); // something newer is on its way
    sim_run(s.world, DUR_SECONDS(10));
    assert_int_equal(s.alerts[1]->missed_by, bit(&s, 0));
    const struct notifier *n = notifiers_at(s.notifiers, 0);
    assert_int_equal(n->stats.sent, 3);
    assert_int_equal(n->stats.errors, 3);
    assert_non_null(n->last_error);
    s.managers[0].is_silent = false;
    tell(&s, "b=3");
    sim_run(s.world, DUR_SECONDS(1));
    assert_null(n->last_error);
    assert_int_equal(n->stats.errors, 3);
    scene_done(&s);
}

static void too_many_are_put_off_until_their_next_evaluation(void **state)
{
    (void)state;
    struct scene s;
    scene_init(&s);
    s.managers[0].is_silent = true;
    struct notifier *n = notifiers_at(s.notifiers, 0);
    n->queue->all->waiting_max = 2;
    tell(&s, "a=1");
    tell(&s, "b=1 c=1 d=1");
    tell(&s, "c=2");
    assert_int_equal(notifier_queue_stats(n->queue).waiting, 2);
    assert_int_equal(n->stats.put_off, 1);
    assert_int_equal(s.alerts[3]->missed_by & bit(&s, 0), bit(&s, 0));
    s.managers[0].is_silent = false;
    sim_run(s.world, DUR_SECONDS(11));
    check_told(&s, 0, "a=1 |b=1 c=2 |");
    scene_done(&s);
}

// ---- the end -----------------------------------------------------------------------------------

static void a_notifier_that_leaves_is_told_no_more(void **state)
{
    (void)state;
    struct scene s;
    scene_init(&s);
    s.managers[0].delay = DUR_SECONDS(1);
    tell(&s, "a=1");
    tell(&s, "b=1");
    notifiers_replace(s.notifiers, NULL, 0);
    sim_run(s.world, DUR_SECONDS(5));
    check_told(&s, 0, "a=1 |");
    tell(&s, "c=1"); // to nobody
    scene_done(&s);
}

static void on_drained(void *owner)
{
    struct scene *s = owner;
    s->drained++;
}

static void what_waits_at_the_end_is_sent(void **state)
{
    (void)state;
    struct scene s;
    scene_init(&s);
    s.managers[0].delay = DUR_SECONDS(1);
    s.managers[1].is_silent = true;
    tell(&s, "a=1");
    tell(&s, "a=2");
    notifiers_drain(s.notifiers, on_drained, &s);
    assert_int_equal(s.drained, 0);
    sim_run(s.world, DUR_SECONDS(5));
    check_told(&s, 0, "a=1 |a=2 |");
    assert_int_equal(s.drained, 0);
    sim_run(s.world, NOTIFIERS_DRAIN_MAX); // for one that is silent it ends
    assert_int_equal(s.drained, 1);
    notifiers_drain(s.notifiers, on_drained, &s);
    assert_int_equal(s.drained, 1); // never inside the call
    sim_run(s.world, DUR_SECONDS(1));
    assert_int_equal(s.drained, 2);
    scene_done(&s);
}

// ---- collecting alerts into requests -----------------------------------------------------------

static void scene_init_near(struct scene *s)
{
    scene_init(s);
    s->lifetime = DUR_MINUTES(4);
    const struct sim_link_options near = {.latency_min = DUR_US(10), .latency_max = DUR_US(20)};
    struct sim_node *from = sim_node_find(s->world, "vmalert"),
                    *to = sim_node_find(s->world, "10.0.0.10");
    sim_link_set(from, to, &near);
    sim_link_set(to, from, &near);
}

static void rules_in_a_row_share_a_request(void **state)
{
    (void)state;
    struct scene s;
    scene_init_near(&s);
    static const char *const RULES[] = {"a=1", "b=1", "c=1"};
    for (size_t i = 0; i < ARRAY_LEN(RULES); i++) {
        tell(&s, RULES[i]);
        sim_run(s.world, NOTIFIER_REQUEST_GAP_URGENT / 4);
        check_told(&s, 0, "a=1 |");
    }
    sim_run(s.world, NOTIFIER_REQUEST_GAP_URGENT / 2);
    check_told(&s, 0, "a=1 |b=1 c=1 |");
    scene_done(&s);
}

// Hands over one alert, and waits until an urgent one would have arrived.
static void evaluate(struct scene *s, char name)
{
    struct rule_alert *a = s->alerts[name - 'a'];
    a->end = env_now(s->env) + s->lifetime;
    hand_over(s, &(struct alert_due){a, ALERT_TO_ALL}, 1);
    sim_run(s->world, NOTIFIER_REQUEST_GAP_URGENT + DUR_MS(1));
}

// Like check_told for the first manager, without the ends: "a|bc|".
static void check_names(const struct scene *s, const char *want)
{
    defer(buf_done) struct buf names = {0};
    str told = buf_str(&s->managers[0].told);
    for (size_t i = 0; i < told.n; i++) {
        if (told.p[i] >= 'a')
            buf_put_c(&names, told.p[i]);
    }
    check_str(buf_str(&names), str_c(want));
}

static void resends_wait_for_each_other(void **state)
{
    (void)state;
    struct scene s;
    scene_init_near(&s);
    s.alerts[0]->owed_to = ALERT_TO_ALL;
    s.alerts[2]->life.state = ALERT_INACTIVE;
    evaluate(&s, 'a');
    evaluate(&s, 'b');
    evaluate(&s, 'c');
    check_names(&s, "a|");
    sim_run(s.world, NOTIFIER_REQUEST_GAP);
    check_names(&s, "a|bc|");
    sim_run(s.world, NOTIFIER_REQUEST_GAP);
    evaluate(&s, 'd'); // no request has started recently
    check_names(&s, "a|bc|d|");
    scene_done(&s);
}

static void upstream_gets_a_start_or_resolution_without_waiting(void **state)
{
    (void)state;
    struct scene s;
    scene_init_near(&s);
    s.alerts[0]->owed_to = s.alerts[2]->owed_to = ALERT_TO_ALL;
    evaluate(&s, 'a');
    evaluate(&s, 'b');
    evaluate(&s, 'c');
    check_names(&s, "a|bc|");
    evaluate(&s, 'd');
    check_names(&s, "a|bc|");
    s.alerts[3]->life.state = ALERT_INACTIVE; // replaces its waiting resend
    s.alerts[3]->owed_to = ALERT_TO_ALL;
    evaluate(&s, 'd');
    check_names(&s, "a|bc|d|");
    scene_done(&s);
}

static void tocsin_gets_starts_and_resolutions_together(void **state)
{
    (void)state;
    struct scene s;
    scene_init_near(&s);
    s.managers[0].is_tocsin = true;
    s.alerts[0]->owed_to = s.alerts[1]->owed_to = s.alerts[2]->owed_to = ALERT_TO_ALL;
    s.alerts[2]->life.state = ALERT_INACTIVE;
    evaluate(&s, 'a');
    evaluate(&s, 'b');
    evaluate(&s, 'c');
    check_names(&s, "a|");
    sim_run(s.world, NOTIFIER_REQUEST_GAP);
    check_names(&s, "a|bc|");
    scene_done(&s);
}

static void a_resend_that_expires_soon_does_not_wait(void **state)
{
    (void)state;
    struct scene s;
    scene_init_near(&s);
    s.alerts[0]->owed_to = ALERT_TO_ALL;
    evaluate(&s, 'a');
    s.lifetime = NOTIFIER_URGENT_LIFETIME / 2;
    evaluate(&s, 'b');
    check_names(&s, "a|b|");
    scene_done(&s);
}

int test_notifiers(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rules_in_a_row_share_a_request),
        cmocka_unit_test(resends_wait_for_each_other),
        cmocka_unit_test(upstream_gets_a_start_or_resolution_without_waiting),
        cmocka_unit_test(tocsin_gets_starts_and_resolutions_together),
        cmocka_unit_test(a_resend_that_expires_soon_does_not_wait),
        cmocka_unit_test(a_silent_notifier_delays_nobody_and_learns_what_is_new),
        cmocka_unit_test(what_a_notifier_missed_is_noted_for_it_alone),
        cmocka_unit_test(too_many_are_put_off_until_their_next_evaluation),
        cmocka_unit_test(a_notifier_that_leaves_is_told_no_more),
        cmocka_unit_test(what_waits_at_the_end_is_sent),
    };
    return run_group("notifiers", tests);
}
