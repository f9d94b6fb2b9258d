// SPDX-License-Identifier: Apache-2.0
// The peers, a sender and the receivers.
#include "alertmanager/app.h"
#include "base/env/http_client.h"
#include "base/text/json/json.h"
#include "tests/sim/escalations/night.h"
#include "tests/support/am_options.h"
#include "tests/support/check.h"

struct run {
    struct night *night;
    struct sim_world *world;
    struct arena mem;
    time_ns epoch;
    struct sim_node *client, *machines[PEERS_MAX];
    struct am *peers[PEERS_MAX];
};

static size_t number_at(const json *object, const char *key)
{
    uint64_t number = 0;
    assert_true(str_to_u64(json_str(json_get(object, str_c(key))), &number));
    return number;
}

static void on_notification(void *owner, const struct http_exchange *x,
                            UNUSED struct sim_http_answer *answer)
{
    struct run *r = owner;
    const json *body = json_parse(x->body, false, &r->mem, NULL);
    struct message m = {.level = number_at(body, "receiver"), .at = sim_now(r->world)};
    json_each (alert, json_get(body, S("alerts"))) {
        if (str_eq(json_str(json_get(alert, S("status"))), S("firing")))
            m.firing |= 1U << number_at(json_get(alert, S("labels")), "n");
    }
    vec_push(&r->night->messages, m);
}

static str config_text(struct run *r)
{
    const struct night *n = r->night;
    struct buf text = {.mem = &r->mem};
    buf_put(&text, S("route:\n  receiver: '0'\n  repeat_interval: 1d\n  routes:\n"));
    for (size_t i = 0; i < LEVEL_COUNT; i++)
        buf_printf(&text,
                   "  - {receiver: '%zu', continue: true, escalation: %s, group_wait: %.0fs,\n"
                   "     group_interval: %.0fs, mute_time_intervals: [%s]}\n",
                   i, i ? "true" : "false", dur_to_seconds(n->waits[i]),
                   dur_to_seconds(n->intervals[i]), n->muted_levels >> i & 1 ? "window" : "");
    buf_put(&text, S("receivers:\n"));
    for (size_t i = 0; i < LEVEL_COUNT; i++)
        buf_printf(&text, "- {name: '%zu', webhook_configs: [url: 'http://10.0.1.1/%zu']}\n", i, i);
    buf_put(&text, S("time_intervals:\n- name: window\n  time_intervals:\n  - times:\n"));
    for (mono_ns at = n->mute_interval.from; at < n->mute_interval.until; at += DUR_MINUTES(1)) {
        int minute = (int)((r->epoch + at) % DUR_DAYS(1) / DUR_MINUTES(1));
        buf_printf(&text, "    - {start_time: '%02d:%02d', end_time: '%02d:%02d'}\n", minute / 60,
                   minute % 60, (minute + 1) / 60, (minute + 1) % 60);
    }
    return buf_str(&text);
}

static void start_peer(struct run *r, size_t i)
{
    str ip = arena_printf(&r->mem, "10.0.0.%zu", i + 1);
    r->machines[i] = sim_node_new(r->world, ip.p, ip.p);
    sim_disk_put(r->machines[i], "/config.yml", config_text(r));
    struct am_options opt = am_options_default(&r->mem);
    opt.config_file = S("/config.yml");
    opt.storage_path = S("/data");
    opt.hostname = opt.cluster_name = ip;
    opt.cluster_listen = r->night->peer_count > 1 ? arena_printf(&r->mem, "%s:9094", ip.p) : S("");
    opt.cluster_peers.items = arena_new(&r->mem, str);
    opt.cluster_peers.items[0] = S("10.0.0.1:9094");
    opt.cluster_peers.count = i > 0;
    struct err err = ERR_INIT;
    r->peers[i] = am_new(sim_node_env(r->machines[i]), &opt, &err);
    check_err(&err, "");
}

static void on_response(UNUSED void *owner, const struct http_response *response,
                        UNUSED const struct err *err)
{
    assert_true(response && response->status == 200);
}

static void post_at(struct run *r, mono_ns at, size_t peer, const char *path, str body)
{
    sim_run(r->world, MAX(at - sim_now(r->world), 0));
    const struct http_request request = {
        .method = S("POST"),
        .url = arena_printf(&r->mem, "http://10.0.0.%zu:9093%s", peer + 1, path),
        .headers = &(struct http_header){S("Content-Type"), S("application/json")},
        .header_count = 1,
        .body = body,
        .timeout = DUR_SECONDS(10),
    };
    env_http(sim_node_env(r->client), &request, on_response, NULL);
}

static str alerts_json(struct run *r, const struct episode *o, mono_ns ends_at)
{
    struct buf body = {.mem = &r->mem};
    buf_printf(&body, "[{\"labels\":{\"n\":\"%zu\"},\"startsAt\":\"", o->alert);
    buf_put_time(&body, r->epoch + o->fires.from, 0, 9);
    buf_put(&body, S("\",\"endsAt\":\""));
    buf_put_time(&body, r->epoch + ends_at, 0, 9);
    buf_put(&body, S("\"}]"));
    return buf_str(&body);
}

static void run_episode(struct run *r, const struct episode *o)
{
    const struct night *n = r->night;
    str firing = alerts_json(r, o, o->fires.until + DUR_HOURS(1));
    for (size_t i = 0; i < n->peer_count; i++)
        post_at(r, o->fires.from, i, "/api/v2/alerts", firing);
    for (const struct burst *b = n->bursts.items; b < n->bursts.items + n->bursts.count; b++) {
        if (b->is_acknowledged && b->lasts.until == o->fires.until)
            post_at(r, o->fires.until - DUR_SECONDS(1), 0, "/api/v2/acknowledgements",
                    arena_printf(&r->mem, "{\"createdBy\":\"me\",\"alerts\":%.*s}", STR(firing)));
    }
    for (size_t i = 0; i < n->peer_count; i++)
        post_at(r, o->fires.until, i, "/api/v2/alerts", alerts_json(r, o, o->fires.until));
}

void night_run(struct night *n, struct sim_world *world)
{
    struct run r = {n, world, .epoch = sim_true_time(world),
                    .client = sim_node_new(world, "client", "10.0.2.1")};
    sim_http_service(world, "receivers", "10.0.1.1", 80, on_notification, &r);
    for (size_t i = 0; i < n->peer_count; i++)
        start_peer(&r, i);
    for (size_t i = 0; i < n->episodes.count; i++)
        run_episode(&r, &n->episodes.items[i]);
    sim_run(world, DUR_MINUTES(5));
    sim_node_crash(r.client);
    for (size_t i = 0; i < n->peer_count; i++) {
        sim_node_crash(r.machines[i]);
        am_free(r.peers[i]);
    }
    arena_done(&r.mem);
}
