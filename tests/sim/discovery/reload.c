// SPDX-License-Identifier: Apache-2.0
// Reloads of -notifier.config while a source of discovery fails.
#include "tests/sim/discovery/scene.h"

#define LISTER "http_sd_configs: [{url: 'http://10.0.0.2/'}]\n"

static void serve(void *owner, const struct http_exchange *x, struct sim_http_answer *answer)
{
    (void)x;
    *answer = *(struct sim_http_answer *)owner;
}

static void reload(struct scene *s, const char *text)
{
    put_file(s, text);
    assert_true(notifier_watch_reload(s->watch, &s->err));
    sim_run(s->world, DUR_MINUTES(1));
}

static void start_with_lister(struct scene *s, const char *text, struct sim_http_answer *response)
{
    scene_init(s, text);
    s->opt.intervals[SD_HTTP] = DUR_SECONDS(10);
    sim_http_service(s->world, "lister", "10.0.0.2", 80, serve, response);
    start(s);
    sim_run(s->world, DUR_MINUTES(1));
}

static void targets_stay_until_their_url_responds(void **state)
{
    (void)state;
    const struct sim_http_answer failures[] = {{.status = 503}, {.fate = SIM_HTTP_NEVER}};
    for (size_t i = 0; i < ARRAY_LEN(failures); i++) {
        struct scene s;
        struct sim_http_answer response = {.body = S("[{\"targets\": [\"a:1\"]}]")};
        start_with_lister(&s, LISTER, &response);
        response = failures[i];
        reload(&s, LISTER "timeout: 15s");
        check_set(&s, URL("a:1"));
        reload(&s, LISTER "path_prefix: /p"); // the new settings apply to them
        check_set(&s, URL("a:1/p"));
        reload(&s, "http_sd_configs: [{url: 'http://10.0.0.2/edited'}]");
        check_set(&s, URL("a:1"));
        response = (struct sim_http_answer){.body = S("[]")};
        sim_run(s.world, DUR_MINUTES(1));
        check_set(&s, "");
        response = failures[i];
        reload(&s, LISTER);
        check_set(&s, "");
        scene_done(&s);
    }
}

static void a_removed_section_leaves_no_targets(void **state)
{
    (void)state;
    struct scene s;
    struct sim_http_answer response = {.body = S("[{\"targets\": [\"a:1\"]}]")};
    start_with_lister(&s, "http_sd_configs: [{url: 'http://10.0.0.2/'}, {url: 'http://10.0.0.3/'}]",
                      &response);
    check_set(&s, URL("a:1"));
    reload(&s, "http_sd_configs: [{url: 'http://10.0.0.3/'}]");
    check_set(&s, "");
    scene_done(&s);
}

static void static_targets_stay_until_their_replacement_responds(UNUSED void **state)
{
    struct scene s;
    struct sim_http_answer response = {.status = 503};
    start_with_lister(&s, "static_configs: [{targets: ['a:1', 'b:1']}]", &response);
    reload(&s, LISTER "static_configs: [{targets: ['b:1']}]");
    check_set(&s, URL("a:1") " " URL("b:1"));
    reload(&s, LISTER); // this one only removes an entry
    check_set(&s, URL("a:1"));
    response = (struct sim_http_answer){.body = S("[{\"targets\": [\"c:1\"]}]")};
    sim_run(s.world, DUR_MINUTES(1));
    check_set(&s, URL("c:1"));
    reload(&s, "consul_sd_configs: [{server: '10.0.0.3:8500'}]");
    check_set(&s, URL("c:1"));
    reload(&s, "static_configs: [{targets: ['d:1']}]");
    check_set(&s, URL("d:1"));
    scene_done(&s);
}

static void a_mistyped_source_leaves_the_former_notifiers(UNUSED void **state)
{
    struct scene s;
    struct sim_http_answer response = {.body = S("[]")};
    start_with_lister(&s, "static_configs: [{targets: ['a:1']}]", &response);
    reload(&s, "file_sd_configs: [{files: [/missing.yml]}]");
    check_set(&s, URL("a:1"));
    reload(&s, "dns_sd_configs: [{names: [missing.example], type: SRV}]");
    check_set(&s, URL("a:1"));
    reload(&s, LISTER);
    check_set(&s, URL("a:1"));
    response.body = S("[{\"targets\": [\"c:1\"]}]");
    sim_run(s.world, DUR_MINUTES(1));
    check_set(&s, URL("c:1"));
    response.body = S("[]");
    sim_run(s.world, DUR_MINUTES(1));
    check_set(&s, "");
    scene_done(&s);
}

static void set_srv(struct scene *s, const char *name, const char *target, enum sim_dns_fate fate)
{
    const struct dns_record record = {.target = str_c(target), .port = 1};
    sim_dns_set(s->world, name, DNS_SRV,
                &(struct sim_dns_answer){.records = &record, .count = 1, .fate = fate});
}

static void only_the_failing_name_keeps_its_records(void **state)
{
    (void)state;
    struct scene s;
    scene_init(&s, "dns_sd_configs: [{names: [x, y, z]}]");
    set_srv(&s, "x", "a", SIM_DNS_ANSWERS);
    set_srv(&s, "y", "b", SIM_DNS_ANSWERS);
    set_srv(&s, "z", "c", SIM_DNS_ANSWERS);
    start(&s);
    sim_run(s.world, DUR_SECONDS(1));
    set_srv(&s, "x", "a", SIM_DNS_FAILS);
    set_srv(&s, "y", "d", SIM_DNS_ANSWERS);
    reload(&s, "dns_sd_configs: [{names: [x, y]}]");
    check_set(&s, URL("a:1") " " URL("d:1"));
    set_srv(&s, "x", "e", SIM_DNS_ANSWERS);
    sim_run(s.world, DUR_MINUTES(1));
    check_set(&s, URL("d:1") " " URL("e:1"));
    scene_done(&s);
}

static void a_broken_file_keeps_its_targets(void **state)
{
    (void)state;
    struct scene s;
    scene_init(&s, "file_sd_configs: [{files: ['/sd/*']}]");
    s.opt.intervals[SD_FILE] = DUR_SECONDS(10);
    sim_disk_put(s.node, "/sd/a", S("- targets: ['a:1']"));
    sim_disk_put(s.node, "/sd/b", S("- targets: ['b:1']"));
    start(&s);
    sim_run(s.world, DUR_SECONDS(1));
    sim_disk_put(s.node, "/sd/a", S("- targets: ["));
    sim_disk_put(s.node, "/sd/b", S("- targets: ['c:1']"));
    reload(&s, "file_sd_configs: [{files: ['/sd/*']}] # edited");
    check_set(&s, URL("a:1") " " URL("c:1"));
    sim_disk_remove(s.node, "/sd/a");
    sim_run(s.world, DUR_MINUTES(1));
    check_set(&s, URL("c:1"));
    scene_done(&s);
}

static void pods_stay_while_a_new_token_is_rejected(void **state)
{
    (void)state;
    struct scene s;
    struct sim_http_answer response = {
        .delay = DUR_MS(500),
        .body = S("{\"metadata\":{\"resourceVersion\":\"1\"},\"items\":[{\"metadata\":{\"name\":"
                  "\"p\"},\"spec\":{\"containers\":[{}]},\"status\":{\"podIP\":\"10.1.0.1\"}}]}")};
    start_with_lister(&s, "kubernetes_sd_configs: [{role: pod, api_server: '10.0.0.2:80'}]",
                      &response);
    response.status = 401;
    reload(&s, "kubernetes_sd_configs: [{role: pod, api_server: '10.0.0.2:80', bearer_token: t}]");
    check_set(&s, URL("10.1.0.1:80"));
    response = (struct sim_http_answer){
        .delay = DUR_MS(500), .body = S("{\"metadata\":{\"resourceVersion\":\"2\"},\"items\":[]}")};
    sim_run(s.world, DUR_MINUTES(1));
    check_set(&s, "");
    scene_done(&s);
}

int test_reload(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(targets_stay_until_their_url_responds),
        cmocka_unit_test(a_removed_section_leaves_no_targets),
        cmocka_unit_test(static_targets_stay_until_their_replacement_responds),
        cmocka_unit_test(a_mistyped_source_leaves_the_former_notifiers),
        cmocka_unit_test(only_the_failing_name_keeps_its_records),
        cmocka_unit_test(a_broken_file_keeps_its_targets),
        cmocka_unit_test(pods_stay_while_a_new_token_is_rejected),
    };
    return run_group("reload", tests);
}
