// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/app.h"
#include "base/env/http_client.h"
#include "tests/bench/paths.h"
#include "tests/support/am_options.h"

#define ALERTS      2048
#define PER_REQUEST 64
#define GROUPS      4
#define SILENCES    512
#define RULES       100 // of inhibition, and as many routes

static void on_answer(void *owner, const struct http_response *r, const struct err *err)
{
    struct scene *s = owner;
    if (!r || r->status != 200)
        panic("%.*s", STR(r ? r->body : err_str(err)));
    s->answer_bytes = r->body.n;
    s->is_answered = true;
}

static void ask(struct scene *s, const char *path, str body)
{
    const struct http_header type = {S("Content-Type"), S("application/json")};
    const struct http_request r = {
        .method = body.n ? S("POST") : S("GET"),
        .url = arena_printf(&s->mem, "http://10.0.0.1:9093/api/v2/%s", path),
        .headers = &type,
        .header_count = 1,
        .body = body};
    env_http(sim_node_env(s->client), &r, on_answer, s);
    for (s->is_answered = false; !s->is_answered;)
        sim_step(s->world);
}

#define TIMES "\"startsAt\":\"2026-01-04T23:59:59.123Z\",\"endsAt\":\"2026-01-05T01:00:00.456Z\""

static void post_alerts(struct scene *s, const char *name)
{
    struct buf bodies[ALERTS / PER_REQUEST] = {0};
    for (int i = 0; i < ALERTS; i++)
        buf_printf(&bodies[i / PER_REQUEST],
                   "%c{\"labels\":{\"alertname\":\"HighErrorRate%d\",\"cluster\":\"eu-west-1\","
                   "\"instance\":\"10.0.%d.%d:9100\",\"job\":\"node\",\"severity\":\"critical\","
                   "\"team\":\"storage-%d\"},\"annotations\":{\"summary\":\"error rate of %d is "
                   "above 5%%\",\"runbook\":\"https://runbooks.example/error-rate\"}," TIMES
                   ",\"generatorURL\":\"http://vmalert.example/alert?id=%d\"}%s",
                   i % PER_REQUEST ? ',' : '[', i % GROUPS, i / 256, i % 256, i % GROUPS, i, i,
                   (i + 1) % PER_REQUEST ? "" : "]");
    begin();
    for (size_t i = 0; i < ARRAY_LEN(bodies); i++) {
        ask(s, "alerts", buf_str(&bodies[i]));
        buf_done(&bodies[i]);
    }
    end(name, ALERTS);
}

static void list_alerts(struct scene *s, const char *path, size_t found, const char *name)
{
    begin();
    ask(s, path, S(""));
    end(name, ALERTS);
    assert(s->answer_bytes > found * 500 && s->answer_bytes < found * 700);
}

static struct am *start_alertmanager(struct scene *s, const char *group_by, int rules)
{
    struct buf text = {.mem = &s->mem};
    buf_printf(&text,
               "receivers: [{name: r, webhook_configs: [{url: 'http://10.0.0.3/'}]}]\n"
               "route:\n  receiver: r\n  group_by: [%s]\n  routes:\n",
               group_by);
    for (int i = rules; i-- > 0;)
        buf_printf(&text, "  - matchers: ['team=~\"(storage|disks)-%d\"']\n", i);
    buf_put(&text, S("inhibit_rules:\n"));
    for (int i = 0; i < rules; i++)
        buf_printf(&text,
                   "- {source_matchers: [instance=10.0.0.%d:9100], target_matchers: "
                   "[team=storage-%d], equal: [instance]}\n",
                   i, i);
    sim_disk_put(s->node, "/am.yml", buf_str(&text));
    struct am_options opt = am_options_default(&s->mem);
    opt.config_file = S("/am.yml");
    opt.storage_path = S("/data");
    opt.hostname = S("am");
    opt.cluster_listen = S("");
    struct err err = ERR_INIT;
    struct am *am = am_new(sim_node_env(s->node), &opt, &err);
    if (!am)
        panic("%.*s", STR(err_str(&err)));
    return am;
}

static void kill_alertmanager(struct scene *s, struct am *am)
{
    sim_node_crash(s->node);
    am_free(am);
    sim_node_restart(s->node);
}

static void flush(struct scene *s, dur_ns time, size_t messages, const char *name)
{
    begin();
    sim_run(s->world, time);
    end(name, ALERTS);
    assert(s->messages == messages);
}

static void large_groups(void)
{
    defer(scene_done) struct scene s;
    scene_init(&s);
    struct am *am = start_alertmanager(&s, "alertname", 0);
    post_alerts(&s, "alert: first arrival");
    post_alerts(&s, "alert: posted again");
    list_alerts(&s, "alerts", ALERTS, "alert: listed");
    list_alerts(&s, "alerts?filter=instance=10.0.3.7:9100", 1, "alert: passed over by a filter");
    flush(&s, DUR_MINUTES(1), GROUPS, "alert: told in a large message");
    flush(&s, DUR_MINUTES(5), GROUPS, "alert: flushed without news");
    for (int i = 0; i < SILENCES; i++)
        ask(&s, "silences",
            arena_printf(&s.mem,
                         "{\"matchers\":[{\"name\":\"instance\",\"value\":\"10[.]9[.]%d[.].*\","
                         "\"isRegex\":true}],\"createdBy\":\"a\",\"comment\":\"b\"," TIMES "}",
                         i));
    list_alerts(&s, "alerts", ALERTS, "alert: listed after new silences");
    kill_alertmanager(&s, am);
}

static void small_groups(void)
{
    defer(scene_done) struct scene s;
    scene_init(&s);
    struct am *am = start_alertmanager(&s, "instance", RULES);
    post_alerts(&s, "group: made among routes and inhibition rules");
    flush(&s, DUR_MINUTES(1), ALERTS, "group: told");
    kill_alertmanager(&s, am);
    begin();
    am = start_alertmanager(&s, "instance", 0);
    end("group: read at a restart", ALERTS);
    assert(alerts_stats(am->alerts).count == ALERTS);
    kill_alertmanager(&s, am);
}

int main(void)
{
    large_groups();
    small_groups();
    return 0;
}
