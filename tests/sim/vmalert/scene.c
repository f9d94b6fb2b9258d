// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/vmalert/scene.h"

#include "base/text/json/json.h"
#include "tests/sim/tokens.h"

// ---- the world around --------------------------------------------------------------------------

static void answer_query(void *owner, const struct http_exchange *request,
                         struct sim_http_answer *answer)
{
    check_token(request, "datasource");
    struct scene *s = owner;
    struct arena mem = {0};
    struct url_params params;
    url_params_parse(request->query, &mem, &params);
    str expr = url_param_first(&params, S("query"), NULL);
    if (str_starts(expr, S("temp > 5")))
        s->asked_at[expr.p[expr.n - 1] - '0'] = sim_now(s->world);
    bool has_series = s->is_hot && str_starts(expr, S("temp"));
    answer->body = has_series
                       ? S("{\"status\":\"success\",\"data\":{\"resultType\":\"vector\",\"result\":"
                           "[{\"metric\":{\"__name__\":\"temp\",\"room\":\"attic\"},"
                           "\"value\":[1767571200,\"77\"]}]}}")
                       : S("{\"status\":\"success\",\"data\":{\"resultType\":\"vector\","
                           "\"result\":[]}}");
    arena_done(&mem);
    if (s->is_ds_well)
        return;
    switch (sim_random_below(s->world, 6)) {
    case 0:
        answer->status = 503;
        return;
    case 1:
        answer->fate = SIM_HTTP_RESETS;
        return;
    case 2:
        answer->body = S("{\"status\":\"success\",\"data\":");
        return;
    case 3:
        answer->body = S("{\"status\":\"success\",\"isPartial\":true,\"data\":{\"resultType\":"
                         "\"vector\",\"result\":[]}}");
        return;
    case 4:
        answer->fate = SIM_HTTP_NEVER;
        return;
    default:
        answer->delay = DUR_SECONDS(4);
        answer->status = 422;
        return;
    }
}

static int64_t number_of(str name)
{
    int64_t number;
    assert_true(str_starts(name, S("Hot")) && str_to_i64(str_skip(name, 3), &number));
    assert_in_range(number, 0, ALERTS - 1);
    return number;
}

static void take_alerts(void *owner, const struct http_exchange *request,
                        struct sim_http_answer *answer)
{
    check_token(request, "notifier");
    struct manager *m = owner;
    struct arena mem = {0};
    struct err err = ERR_INIT;
    if (m->is_silent) {
        answer->fate = SIM_HTTP_NEVER;
        return;
    }
    check_str(request->path, S("/api/v2/alerts"));
    if (!str_eq(request->method, S("POST"))) {
        answer->status = 405;
        return;
    }
    const json *list = json_parse(request->body, false, &mem, &err);
    check_err(&err, "");
    json_each (alert, list) {
        struct zoned_time start, end;
        str name = json_str(json_get(json_get(alert, S("labels")), S("alertname")));
        // The second query may meet a datasource that has changed its mind since the first.
        str summary = json_str(json_get(json_get(alert, S("annotations")), S("summary")));
        if (summary.n && !str_starts(summary, S("error evaluating template: ")))
            check_str(summary, S("77 77"));
        assert_true(time_parse_rfc3339(json_str(json_get(alert, S("endsAt"))), &end));
        assert_true(time_parse_rfc3339(json_str(json_get(alert, S("startsAt"))), &start));
        m->starts_at[number_of(name)] = start.t;
        m->ends_at[number_of(name)] = end.t;
    }
    arena_done(&mem);
}

// ---- checks ------------------------------------------------------------------------------------

bool scene_is_settled(const struct scene *s)
{
    mono_ns well_since = s->is_hot ? s->well_since : MAX(s->well_since, s->recovered_at);
    return sim_now(s->world) - MAX(s->changed_at, well_since) >= SETTLING_TIME;
}

static void check_manager(const struct scene *s, size_t i)
{
    bool is_hot = s->is_ds_well ? s->is_hot : s->was_hot;
    const struct manager *m = &s->managers[i];
    for (size_t j = 0; j < ALERTS; j++) {
        bool is_firing = m->ends_at[j] != TIME_UNSET && m->ends_at[j] > sim_true_time(s->world);
        if (is_firing != is_hot)
            sim_note(s->world, "manager %zu knows alert %zu as %s", i, j,
                     is_firing ? "firing" : "over");
        assert_int_equal(is_firing, is_hot);
    }
}

void scene_check(struct sim_world *w, void *ctx)
{
    const struct scene *s = ctx;
    (void)w;
    if (!scene_is_settled(s) || (!s->is_ds_well && !s->was_settled))
        return;
    for (size_t i = 0; i < ARRAY_LEN(s->managers); i++) {
        if (!s->managers[i].is_silent)
            check_manager(s, i);
    }
}

// ---- what happens ------------------------------------------------------------------------------

void scene_flip_metric(struct scene *s)
{
    s->is_hot = !s->is_hot;
    s->changed_at = sim_now(s->world);
}

void scene_flip_datasource(struct scene *s)
{
    s->was_hot = s->is_hot;
    s->was_settled = s->is_ds_well && scene_is_settled(s);
    s->is_ds_well = !s->is_ds_well;
    mono_ns now = sim_now(s->world);
    if (s->is_ds_well) // a query that hangs ends later than the outage
        s->recovered_at =
            MAX(s->recovered_at, now + MIN(now - s->ill_since + TIMEOUT, DATASOURCE_RECOVERY_MAX));
    else if (now > s->well_since + TIMEOUT + INTERVAL)
        s->ill_since = now;
    s->well_since = now;
}

void scene_flip_manager(struct scene *s)
{
    struct manager *m = &s->managers[sim_random_below(s->world, 2)];
    m->is_silent = !m->is_silent;
    s->changed_at = sim_now(s->world);
}

struct vmalert *scene_start(struct scene *s, struct sim_node *node, const char *more)
{
    struct err err = ERR_INIT;
    struct vmalert_options *opt = arena_new(&s->mem, struct vmalert_options);
    struct flags flags = vmalert_flags(opt, &s->mem);
    char *argv[20] = {"vmalert",
                      "-rule=/rules/*.yml",
                      "-datasource.url=http://10.0.0.10:8428",
                      "-notifier.url=http://10.0.0.20:9093,http://10.0.0.21:9093/",
                      TOKEN_FLAG("datasource"),
                      TOKEN_FLAG("notifier"),
                      "-httpListenAddr=:8880",
                      "-rule.evalDelay=0s",
                      "-rule.keepFiringOnPartialResponse=1h",
                      "-datasource.queryTimeout=20s"};
    int argc = 10;
    for (str left = str_c(more), one; left.n; argc++) {
        str_cut(left, ' ', &one, &left);
        argv[argc] = arena_c(&s->mem, one);
    }
    assert_true(flags_parse(&flags, argc, argv, &s->mem, NULL, &err));
    opt->hostname = S("vm");
    opt->mem = &s->mem;
    struct vmalert *app = vmalert_new(sim_node_env(node), opt, &err);
    check_err(&err, "");
    assert_non_null(app);
    return app;
}

static void set(void *flag)
{
    *(bool *)flag = true;
}

static bool is_set(void *flag)
{
    return *(bool *)flag;
}

void scene_stop(struct scene *s, struct vmalert *app)
{
    bool has_stopped = false;
    vmalert_stop(app, set, &has_stopped);
    assert_true(sim_run_until(s->world, is_set, &has_stopped, DUR_SECONDS(40)));
    vmalert_free(app);
}

void scene_init(struct scene *s, uint64_t seed)
{
    *s = (struct scene){.is_ds_well = true};
    s->world = sim_world_new(
        &(struct sim_options){.seed = seed, .loss_percent = 2, .log_level = seeds_log_level()});
    sim_http_service(s->world, "ds", "10.0.0.10", 8428, answer_query, s);
    for (size_t i = 0; i < ARRAY_LEN(s->managers); i++) {
        for (size_t j = 0; j < ALERTS; j++)
            s->managers[i].ends_at[j] = TIME_UNSET;
        sim_http_service(s->world, i ? "am1" : "am0", i ? "10.0.0.21" : "10.0.0.20", 9093,
                         take_alerts, &s->managers[i]);
    }
}

void scene_done(struct scene *s)
{
    sim_run(s->world, DUR_SECONDS(40));
    sim_world_free(s->world);
    arena_done(&s->mem);
}
