// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/vmalert_states/scene.h"

#include <stdlib.h>

#include "base/core/alloc.h"
#include "base/text/json.h"

// ---- the world around --------------------------------------------------------------------------

static void answer_query(void *owner, const struct http_exchange *request,
                         struct sim_http_answer *answer)
{
    struct scene *s = owner;
    struct buf body = {0};
    (void)request;
    buf_printf(&body,
               "{\"status\":\"success\",\"isPartial\":%s,\"data\":{\"resultType\":\"vector\",",
               s->is_partial ? "true" : "false");
    buf_put(&body, S("\"result\":["));
    for (const char *room = s->hot; *room; room++)
        buf_printf(&body, "%s{\"metric\":{\"room\":\"%c\"},\"value\":[1767571200,\"77\"]}",
                   room == s->hot ? "" : ",", *room);
    buf_put(&body, S("]}}"));
    answer->fate = s->fate;
    answer->status = s->status;
    answer->body = arena_str(&s->mem, buf_str(&body));
    buf_done(&body);
}

// A life before this one wrote ALERTS_FOR_STATE; since the start it is this one's own.
static void answer_state(void *owner, const struct http_exchange *request,
                         struct sim_http_answer *answer)
{
    struct scene *s = owner;
    struct url_params params;
    struct zoned_time at;
    s->remote_queries++;
    url_params_parse(request->query, &s->mem, &params);
    assert_true(str_starts(url_param_first(&params, S("query"), NULL),
                           S("default_rollup(ALERTS_FOR_STATE{alertgroup=\"g\"")));
    assert_true(time_parse_rfc3339(url_param_first(&params, S("time"), NULL), &at));
    time_ns since = at.t <= s->started + INTERVAL ? s->started - s->was_pending : at.t;
    answer->fate = s->remote_fate;
    answer->body = arena_printf(
        &s->mem,
        "{\"status\":\"success\",\"data\":{\"resultType\":\"vector\",\"result\":[{\"metric\":{"
        "\"alertgroup\":\"g\",\"alertname\":\"Hot\",\"room\":\"a\"},\"value\":[%lld,\"%lld\"]}]}}",
        (long long)(at.t / DUR_SECONDS(1)), (long long)(since / DUR_SECONDS(1)));
}

static void take_alerts(void *owner, const struct http_exchange *request,
                        struct sim_http_answer *answer)
{
    struct scene *s = owner;
    struct arena mem = {0};
    struct err err = ERR_INIT;
    if (!str_eq(request->method, S("POST"))) {
        answer->status = 405;
        return;
    }
    const json *list = json_parse(request->body, false, &mem, &err);
    check_err(&err, "");
    json_each (alert, list) {
        struct zoned_time end;
        str room = json_str(json_get(json_get(alert, S("labels")), S("room")));
        assert_true(time_parse_rfc3339(json_str(json_get(alert, S("endsAt"))), &end));
        assert_true(room.n == 1 && room.p[0] >= 'a' && room.p[0] <= 'z');
        s->ends_at[room.p[0] - 'a'] = end.t;
        s->ends += end.t <= sim_true_time(s->world);
    }
    arena_done(&mem);
}

// ---- life --------------------------------------------------------------------------------------

void scene_init(struct scene *s)
{
    *s = (struct scene){
        .world = sim_world_new(&(struct sim_options){.seed = 1, .log_level = "info"}), .hot = ""};
    s->node = sim_node_new(s->world, "vm", "10.0.0.1");
    s->client = sim_node_new(s->world, "client", "10.0.0.2");
    sim_http_service(s->world, "ds", "10.0.0.10", 8428, answer_query, s);
    sim_http_service(s->world, "rr", "10.0.0.11", 8428, answer_state, s);
    sim_http_service(s->world, "am", "10.0.0.20", 9093, take_alerts, s);
}

void scene_start(struct scene *s, const char *more)
{
    struct err err = ERR_INIT;
    struct vmalert_options *opt = arena_new(&s->mem, struct vmalert_options);
    struct flags flags = vmalert_flags(opt, &s->mem);
    char *argv[16] = {"vmalert",
                      "-rule=/rules/*.yml",
                      "-datasource.url=http://10.0.0.10:8428",
                      "-remoteRead.url=http://10.0.0.11:8428",
                      "-notifier.url=http://10.0.0.20:9093",
                      "-httpListenAddr=:8880",
                      "-rule.evalDelay=0s"};
    int argc = 7;
    for (str left = str_c(more), one; left.n; argc++) {
        str_cut(left, ' ', &one, &left);
        argv[argc] = arena_c(&s->mem, one);
    }
    s->started = sim_true_time(s->world);
    assert_true(flags_parse(&flags, argc, argv, &s->mem, NULL, &err));
    opt->hostname = S("vm");
    opt->mem = &s->mem;
    s->app = vmalert_new(sim_node_env(s->node), opt, &err);
    check_err(&err, "");
    assert_non_null(s->app);
}

static void on_stopped(void *owner)
{
    *(bool *)owner = true;
}

void scene_done(struct scene *s)
{
    bool is_stopped = false;
    vmalert_stop(s->app, on_stopped, &is_stopped);
    sim_run(s->world, DUR_SECONDS(15));
    assert_true(is_stopped);
    vmalert_free(s->app);
    sim_world_free(s->world);
    arena_done(&s->mem);
}

// ---- what it says ------------------------------------------------------------------------------

static void put_alerts(const struct alerting_rule *r, struct buf *out)
{
    map_each (const struct rule_alert, a, &r->alerts) {
        if (a->state != ALERT_INACTIVE)
            buf_printf(out, "%s%.*s%c", out->n ? " " : "",
                       STR(labels_value(a->labels, S("room"), NULL)),
                       a->state == ALERT_FIRING ? '+' : '?');
    }
}

str scene_alerts(struct scene *s)
{
    struct buf text = {0};
    for (size_t i = 0; i < s->app->group_count; i++) {
        const struct group *g = s->app->groups[i];
        for (size_t j = 0; j < g->rule_count; j++) {
            if (g->rules[j].alerting)
                put_alerts(g->rules[j].alerting, &text);
        }
    }
    str ret = arena_str(&s->mem, buf_str(&text));
    buf_done(&text);
    return ret;
}

const char *scene_told(struct scene *s)
{
    struct buf rooms = {0};
    for (size_t i = 0; i < ARRAY_LEN(s->ends_at); i++) {
        if (s->ends_at[i] > sim_true_time(s->world))
            buf_printf(&rooms, "%c", (char)('a' + i));
    }
    const char *ret = arena_c(&s->mem, buf_str(&rooms));
    buf_done(&rooms);
    return ret;
}

struct reading {
    struct scene *scene;
    str body;
    bool is_done;
};

static void on_response(void *owner, const struct http_response *response, const struct err *err)
{
    struct reading *r = owner;
    check_err(err, "");
    assert_int_equal(response->status, 200);
    r->body = arena_str(&r->scene->mem, response->body);
    r->is_done = true;
}

static bool is_done(void *ctx)
{
    return ((const struct reading *)ctx)->is_done;
}

str scene_get(struct scene *s, const char *path)
{
    struct reading r = {.scene = s};
    struct http_request request = {
        .method = S("GET"),
        .url = arena_printf(&s->mem, "http://10.0.0.1:8880%s", path),
        .timeout = DUR_SECONDS(1),
    };
    env_http(sim_node_env(s->client), &request, on_response, &r);
    assert_true(sim_run_until(s->world, is_done, &r, DUR_SECONDS(1)));
    return r.body;
}

size_t scene_logged(struct scene *s, const char *text)
{
    char *log = NULL;
    size_t bytes = 0, count = 0;
    FILE *to = open_memstream(&log, &bytes);
    assert_non_null(to);
    sim_dump_log(s->world, to);
    fclose(to);
    for (const char *at = log; (at = strstr(at, text)) != NULL; at++)
        count++;
    free(log);
    return count;
}
