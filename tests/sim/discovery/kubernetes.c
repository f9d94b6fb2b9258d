// SPDX-License-Identifier: Apache-2.0
// Kubernetes' API as a script of answers: what is asked next, and when, after each mishap.
#include "base/service/discovery/k8s/k8s_watch.h"
#include "tests/sim/discovery/scene.h"

#define ITEM   "{role: pod, api_server: '10.0.0.2:80'}"
#define CONFIG "kubernetes_sd_configs: [" ITEM "]\n"

#define POD(n, version)                                                                            \
    "{\"metadata\":{\"name\":\"p" #n "\",\"resourceVersion\":\"" #version "\","                    \
    "\"annotations\":{\"a\":\"}\\\"{\\\\\"}},\"spec\":{\"containers\":[{}]},"                      \
    "\"status\":{\"podIP\":\"10.1.0." #n "\"}}"
#define PAGE(version, next, items)                                                                 \
    "{\"metadata\":{\"resourceVersion\":\"" #version "\",\"continue\":\"" next                     \
    "\"},\"items\":[" items "]}"
#define EVENT(type, object) "{\"type\":\"" #type "\",\"object\":" object "}"
#define AT(n)               URL("10.1.0." #n ":80")

struct api {
    struct scene scene;
    struct sim_http_answer next; // given once; then silence
    struct buf query;            // the newest
    size_t asked;
    bool was_asked;
};

static void serve(void *owner, const struct http_exchange *x, struct sim_http_answer *answer)
{
    struct api *a = owner;
    *answer = a->next;
    a->next = (struct sim_http_answer){.fate = SIM_HTTP_NEVER};
    buf_clear(&a->query);
    buf_put(&a->query, x->query);
    a->asked++;
    a->was_asked = true;
}

static bool was_asked(void *owner)
{
    return ((struct api *)owner)->was_asked;
}

// The next request begins so, and gets that. Returns how long it took to come.
static dur_ns exchange(struct api *a, const char *query, struct sim_http_answer answer)
{
    mono_ns began = sim_now(a->scene.world);
    a->next = answer;
    a->was_asked = false;
    assert_true(sim_run_until(a->scene.world, was_asked, a, DUR_MINUTES(10)));
    check_str(str_slice(buf_str(&a->query), 0, strlen(query)), str_c(query));
    return sim_now(a->scene.world) - began;
}
#define EXCHANGE(a, query, ...) exchange((a), (query), (struct sim_http_answer){__VA_ARGS__})

static void api_init(struct api *a, const char *config)
{
    *a = (struct api){0};
    scene_init(&a->scene, config);
    sim_http_service(a->scene.world, "api", "10.0.0.2", 80, serve, a);
    start(&a->scene);
    EXCHANGE(a, "limit=", .body = S(PAGE(5, "", POD(1, 4))));
}

static void api_done(struct api *a, const char *within_a_second)
{
    sim_run(a->scene.world, DUR_SECONDS(1));
    check_set(&a->scene, within_a_second);
    scene_done(&a->scene);
    buf_done(&a->query);
}

static void a_stream_may_be_cut_at_every_byte(void **state)
{
    (void)state;
#define FIRST  EVENT(ADDED, POD(2, 6))
#define SECOND "\r\n" EVENT(DELETED, POD(1, 7))
#define THIRD  EVENT(BOOKMARK, "{\"metadata\":{\"resourceVersion\":\"8\"}}")
    const str all = S(FIRST SECOND THIRD);
    const size_t ends[] = {0, strlen(FIRST), strlen(FIRST SECOND), all.n};
    const char *const queries[] = {"resourceVersion=5&", "resourceVersion=6&", "resourceVersion=7&",
                                   "resourceVersion=8&"};
    for (size_t cut = 0, whole = 0; cut <= all.n; cut++) {
        struct api a;
        whole += cut == ends[whole + 1];
        api_init(&a, CONFIG);
        EXCHANGE(&a, queries[0], .body = str_slice(all, 0, cut));
        EXCHANGE(&a, queries[whole], .body = str_skip(all, ends[whole]));
        EXCHANGE(&a, queries[3], .fate = SIM_HTTP_NEVER);
        api_done(&a, AT(2));
    }
}

static void only_a_whole_list_replaces_what_is_known(void **state)
{
    (void)state;
    const struct sim_http_answer causes[] = {
        {.status = 410},
        {.status = 504},
        {.body = S(EVENT(ERROR, "{\"code\":410}"))},
        {.body = S(EVENT(STRANGE, "{}"))},
        {.body = S("<html>")},
    };
    for (size_t i = 0; i < ARRAY_LEN(causes); i++) {
        struct api a;
        api_init(&a, CONFIG);
        exchange(&a, "resourceVersion=5&", causes[i]);
        EXCHANGE(&a, "limit=", .body = S("{}"));
        EXCHANGE(&a, "limit=", .body = S(PAGE(8, "a+b", POD(2, 6))));
        EXCHANGE(&a, "continue=a%2Bb&", .status = 410);
        EXCHANGE(&a, "limit=", .body = S(PAGE(9, "c", POD(3, 6))));
        EXCHANGE(&a, "continue=c&", .status = 500);
        EXCHANGE(&a, "continue=c&", .body = S(PAGE(9, "", POD(4, 6))));
        check_set(&a.scene, AT(1));
        api_done(&a, AT(3) " " AT(4));
    }
}

static void an_ill_api_is_spared_and_costs_no_notifier(void **state)
{
    (void)state;
    struct api a;
    const char *watch = "resourceVersion=5&watch=1&allowWatchBookmarks=true&timeoutSeconds=";
    api_init(&a, CONFIG);
    EXCHANGE(&a, watch, .status = 429, .header = {S("Retry-After"), S("20")});
    assert_in_range(EXCHANGE(&a, watch, .fate = SIM_HTTP_NEVER), DUR_SECONDS(20), DUR_SECONDS(21));
    assert_in_range(EXCHANGE(&a, watch, .fate = SIM_HTTP_NEVER), DUR_SECONDS(89), DUR_SECONDS(91));
    EXCHANGE(&a, "limit=", .body = S(PAGE(5, "", POD(1, 4))));
    EXCHANGE(&a, watch, .fate = SIM_HTTP_RESETS);
    for (int i = 0; i < 10; i++)
        EXCHANGE(&a, watch, .status = i % 2 ? 403 : 200);
    assert_in_range(EXCHANGE(&a, watch, .body = S(FIRST)), K8S_PAUSE_MAX / 2,
                    K8S_PAUSE_MAX + DUR_SECONDS(1));
    assert_int_equal(a.scene.gone_count, 0);
    api_done(&a, AT(1) " " AT(2));
}

// The restored API is at version 3, and has nothing to say to a watch from version 5.
static void a_restored_api_is_listed_again(void **state)
{
    (void)state;
    const struct sim_http_answer interruptions[] = {
        {.fate = SIM_HTTP_RESETS}, {.status = 503}, {.status = 200}};
    for (size_t i = 0; i < ARRAY_LEN(interruptions); i++) {
        struct api a;
        api_init(&a, CONFIG);
        mono_ns listed_at = sim_now(a.scene.world);
        exchange(&a, "resourceVersion=5&", interruptions[i]);
        EXCHANGE(&a, "resourceVersion=5&", .fate = SIM_HTTP_NEVER);
        EXCHANGE(&a, "resourceVersion=5&", .fate = SIM_HTTP_NEVER);
        EXCHANGE(&a, "limit=", .body = S(PAGE(3, "", POD(2, 3))));
        assert_in_range(sim_now(a.scene.world) - listed_at, K8S_LIST_INTERVAL_MIN,
                        K8S_LIST_INTERVAL_MIN + DUR_SECONDS(1));
        EXCHANGE(&a, "resourceVersion=3&", .fate = SIM_HTTP_NEVER);
        api_done(&a, AT(2));
    }
}

static void equal_requests_share_a_watch_even_over_a_reload(void **state)
{
    (void)state;
    struct api a;
    api_init(&a, "kubernetes_sd_configs: [" ITEM ", " ITEM "]");
    sim_run(a.scene.world, DUR_SECONDS(5));
    assert_int_equal(a.asked, 2);
    put_file(&a.scene, CONFIG "path_prefix: /x");
    assert_true(notifier_watch_reload(a.scene.watch, &a.scene.err));
    EXCHANGE(&a, "resourceVersion=5&", .fate = SIM_HTTP_NEVER);
    check_set(&a.scene, URL("10.1.0.1:80/x"));
    put_file(
        &a.scene,
        "kubernetes_sd_configs: [{role: pod, api_server: '10.0.0.2:80', bearer_token: other}]");
    assert_true(notifier_watch_reload(a.scene.watch, &a.scene.err));
    EXCHANGE(&a, "limit=", .body = S(PAGE(6, "", POD(2, 6))));
    api_done(&a, AT(2));
}

static void wrong_items_are_refused(void **state)
{
    (void)state;
    static const char *const CASES[][2] = {
        {"role: node", "\"node\"; supported values: pod, service, endpoints, endpointslice"},
        {"role: pod", "KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set"},
        {"role: pod, api_server: a, kubeconfig_file: b", "only one of"},
        {"role: pod, api_server: a, selectors: [{role: pods, label: a}]",
         "\"pods\" selects nothing"},
        {"role: pod, api_server: a, selectors: [{role: pod, labels: a}]", "neither `label` nor"},
        {"role: pod, api_server: a, namespaces: {own_namespace: true}", "no service account"},
        {"role: pod, api_server: a, namespaces: {names: ['']}", "a namespace is empty"},
        {"role: pod, kubeconfig_file: " FILE_PATH, "there is no context \"\""},
        {"role: pod, kubeconfig_file: /exec", "`exec` is not supported"},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        defer(arena_done) struct arena mem = {0};
        struct scene s;
        scene_init(&s, arena_printf(&mem, "kubernetes_sd_configs: [{%s}]", CASES[i][0]).p);
        sim_disk_put(s.node, "/exec",
                     S("contexts: [{context: {user: u}}]\n"
                       "clusters: [{cluster: {server: a}}]\n"
                       "users: [{name: u, user: {exec: {}}}]\n"));
        assert_null(notifier_watch_new(&s.opt, s.notifiers, NULL, NULL, &s.err));
        if (str_find_str(err_str(&s.err), str_c(CASES[i][1])) == STR_NONE)
            check_err(&s.err, CASES[i][1]);
        scene_done(&s);
    }
}

int test_kubernetes(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_may_be_cut_at_every_byte),
        cmocka_unit_test(only_a_whole_list_replaces_what_is_known),
        cmocka_unit_test(an_ill_api_is_spared_and_costs_no_notifier),
        cmocka_unit_test(a_restored_api_is_listed_again),
        cmocka_unit_test(equal_requests_share_a_watch_even_over_a_reload),
        cmocka_unit_test(wrong_items_are_refused),
    };
    return run_group("kubernetes", tests);
}
