// SPDX-License-Identifier: Apache-2.0
#include "vmalert/web/web_graph.h"

#include "base/core/memory/alloc.h"
#include "base/text/json/json_writer.h"
#include "base/text/metricsql/words.h"
#include "rules/syntax/graph_query.h"
#include "rules/syntax/threshold.h"
#include "vmalert/web/web_api.h"
#include "vmalert/web/web_cluster.h"
#include "vmalert/web/web_periods.h"
#include "vmalert/web/web_points.h"

#define RANGE_DEFAULT DUR_HOURS(1)
// How often an expression is evaluated within a step to find its peak. For a week, that is every
// 28 s, and stays below the 30,000 points that VictoriaMetrics allows a series.
#define PEAK_PROBES_MAX 60

struct subject {
    const struct group *group;
    const struct rule_conf *rule;
    const struct alerting_rule *alerting; // NULL for a recording rule, or in a resting group
    bool is_of_alert;                     // otherwise all series of the rule are plotted
    struct rule_episode episode;          // of that alert
};

// The queries of a graph, in their order. question_of() says which of them are sent. Those with NOW
// in their name are instant queries, since the last step of a long range is many minutes old.
enum stage {
    STAGE_TOP_CONDITION,
    STAGE_TOP_VALUES,
    STAGE_CONDITION_NOW,
    STAGE_WHOLE_VALUES,
    STAGE_OTHER_VALUES,
    STAGE_WHOLE_CONDITION,
    STAGE_OPTIONAL, // From here on, the graph is also sent if a query fails.
    STAGE_VALUES_NOW = STAGE_OPTIONAL,
    STAGE_PEAK_NOW, // since the last step
    STAGE_LIMITS,
    STAGE_LIMITS_NOW,
    STAGE_PERIODS,
    STAGE_TOTAL_NOW,
    STAGE_MATCHING_NOW,
    STAGE_MATCHING,
    STAGE_COUNT,
};

struct graph {
    struct list link;
    struct vmalert *v;
    struct http_exchange *x;
    struct rule_files *files; // keeps the group settings in `request` alive
    const struct group_conf *conf;
    const struct rule_conf *rule;
    bool is_of_alert;
    struct label_view series_labels; // of that alert; valid only until start() returns
    struct graph_query queries;
    struct graph_expressions subject; // restricted to the alert's series, if there is one
    struct graph_choice choice;       // empty unless the rule is wide
    enum stage stage;
    struct {
        bool is_known;
        struct query_result result; // empty until it is known
        struct arena mem;
    } answers[STAGE_COUNT];
    struct query_request request;
    dur_ns lookback;        // for graph_with_lookback; 0 if the datasource rejects such queries
    dur_ns peak_resolution; // for graph_with_peaks; 0: the values are those at the steps
    bool is_widened;        // the query in progress is from graph_with_lookback
    struct web_periods periods;
    struct query *query;             // the query in progress, or NULL
    const struct datasource *source; // of `query`
    struct timer timeout, peaks_timeout;
    struct buf body;
    struct json_writer w;
};

// ---- request parameters -------------------------------------------------------------------------

static bool read_id(const struct url_params *params, const char *name, uint64_t *ret)
{
    return str_to_u64(url_param_first(params, str_c(name), NULL), ret);
}

static void find_alert(struct subject *s, uint64_t id)
{
    for (size_t i = 0; i < s->group->rule_count; i++) {
        const struct alerting_rule *r = s->group->rules[i].alerting;
        struct rule_episode episode;
        if (!r || !rule_episode_find(r, id, &episode))
            continue;
        *s = (struct subject){s->group, r->rule.conf, r, true, episode};
        if (episode.end == RULE_EPISODE_ACTIVE) // another rule may only remember the alert
            return;
    }
}

static void find_rule(struct subject *s, uint64_t id)
{
    s->rule = group_conf_find_rule(s->group->conf, id);
    for (size_t i = 0; i < s->group->rule_count; i++) {
        if (any_rule_base(&s->group->rules[i])->conf->id == id)
            s->alerting = s->group->rules[i].alerting;
    }
}

static bool read_range(const struct url_params *params, dur_ns *ret, struct err *err)
{
    str text = url_param_first(params, S("range"), NULL);
    *ret = RANGE_DEFAULT;
    return text.n == 0 ||
           (dur_parse_prometheus(text, ret, NULL) && *ret >= DUR_MINUTES(1) &&
            *ret <= WEB_GRAPH_RANGE_MAX) ||
           err_set(err, ERR_INVALID, "range must be a duration from 1m to 7d");
}

// *ret is the present time beforehand, and stays so unless the request names an earlier one.
static bool read_end(const struct url_params *params, time_ns *ret, struct err *err)
{
    str text = url_param_first(params, S("end"), NULL);
    int64_t seconds;
    if (text.n == 0)
        return true;
    if (!str_to_i64(text, &seconds) || seconds < WEB_GRAPH_RANGE_MAX / DUR_SECONDS(1))
        return err_set(err, ERR_INVALID, "end must be a time in Unix seconds");
    *ret = MIN(*ret, mul_saturated(seconds, DUR_SECONDS(1)));
    return true;
}

// ---- the response ------------------------------------------------------------------------------

static void put_head(struct graph *g, const struct subject *s, const struct threshold *t)
{
    struct json_writer *w = &g->w;
    json_object_begin(w);
    json_member_str(w, "rule_id", arena_printf(g->x->mem, "%llu", (unsigned long long)s->rule->id));
    json_member_str(w, "name", s->rule->name);
    json_member_str(w, "type", s->rule->is_recording ? S("recording") : S("alerting"));
    json_member_str(w, "plotted", g->queries.all.values);
    json_member_seconds(w, "for", s->rule->for_ns);
    json_member_seconds(w, "keep_firing_for", s->rule->keep_firing_for_ns);
    json_member_seconds(w, "start", g->request.start);
    json_member_seconds(w, "end", g->request.end);
    json_member_seconds(w, "now", g->request.ts);
    json_member_bool(w, "of_one_alert", g->is_of_alert);
    if (g->is_of_alert) {
        json_put_key(w, S("series_labels"));
        json_put_label_array(w, g->series_labels.items, g->series_labels.count);
    }
    json_member_seconds(w, "step", g->request.step);
    if (t->looser.n)
        json_member_f64(w, "recovery_threshold", t->recovers_at);
    bool is_firing =
        s->is_of_alert && s->episode.end == RULE_EPISODE_ACTIVE && s->episode.start != TIME_UNSET;
    if (t->looser.n && is_firing)
        json_member_seconds(w, "firing_since", s->episode.start);
    const struct condition *c = &g->queries.condition;
    if (c->is_incomplete)
        json_member_bool(w, "has_other_conditions", true);
    if (g->queries.depends_on_range)
        json_member_bool(w, "depends_on_range", true);
    if (g->queries.has_filter)
        json_member_bool(w, "has_filter", true);
    if (c->with_series.node) {
        json_member_object(w, "limit");
        json_member_str(w, "op", mql_op_text(c->with_series.op));
        json_member_str(w, "expression", g->queries.limit);
        json_object_end(w);
    }
    json_member_array(w, "thresholds");
    for (size_t i = 0; i < c->threshold_count; i++) {
        json_object_begin(w);
        json_member_str(w, "op", mql_op_text(c->thresholds[i].op));
        json_member_f64(w, "value", c->thresholds[i].value);
        json_object_end(w);
    }
    json_array_end(w);
}

static void put_series(struct json_writer *w, const struct series *s)
{
    json_object_begin(w);
    json_put_key(w, S("labels"));
    json_put_label_array(w, s->labels, s->label_count);
    web_points_put(w, s);
    json_object_end(w);
}

static const struct query_result *result_of(const struct graph *g, enum stage stage)
{
    return &g->answers[stage].result;
}

// Whether topk() or bottomk() may have dropped samples.
static bool is_cut(const struct query_result *result)
{
    return result->count + result->skipped_count >= GRAPH_SERIES_MAX;
}

static bool is_wide(const struct graph *g)
{
    return is_cut(result_of(g, STAGE_TOP_CONDITION)) || is_cut(result_of(g, STAGE_TOP_VALUES));
}

// Writes the series of the result in the order of `choice`, or in their own order if it is NULL.
static void put_result(struct json_writer *w, const char *key, const struct query_result *result,
                       const struct graph_choice *choice, bool is_limited)
{
    size_t count = 0;
    json_member_object(w, key);
    json_member_array(w, "series");
    for (size_t k = 0; k < (choice ? choice->count : 1); k++) {
        for (size_t i = 0; i < result->count && count < GRAPH_SERIES_MAX; i++) {
            if (choice && !graph_series_match(choice->series[k], &result->series[i]))
                continue;
            put_series(w, &result->series[i]);
            count++;
        }
    }
    json_array_end(w);
    json_member_bool(w, "limited", is_limited);
    json_member_bool(w, "partial", result->is_partial);
    json_object_end(w);
}

static void put_stage(struct graph *g, const char *key, enum stage stage)
{
    bool is_chosen = stage == STAGE_WHOLE_VALUES || stage == STAGE_WHOLE_CONDITION;
    const struct query_result *result = result_of(g, stage);
    put_result(&g->w, key, result, is_chosen ? &g->choice : NULL, is_chosen || is_cut(result));
}

static void put_count(struct graph *g, const char *key, enum stage stage)
{
    const struct query_result *result = result_of(g, stage);
    if (g->answers[stage].is_known)
        json_member_f64(&g->w, key, result->count ? result->series->samples->value : 0);
}

static void put_counts(struct graph *g)
{
    const struct query_result *matching = result_of(g, STAGE_MATCHING);
    put_count(g, "total", STAGE_TOTAL_NOW);
    put_count(g, "matching_now", STAGE_MATCHING_NOW);
    if (g->answers[STAGE_MATCHING].is_known) {
        json_put_key(&g->w, S("matching"));
        put_series(&g->w, matching->count ? matching->series : &(struct series){0});
    }
}

static bool plots_whole_expression(const struct graph *g)
{
    return str_eq(g->queries.all.values, g->queries.all.condition);
}

// Returns the stage whose result is plotted. A later query improves on the earlier ones.
static enum stage plotted_stage(const struct graph *g)
{
    static const enum stage STAGES[] = {STAGE_OTHER_VALUES, STAGE_WHOLE_VALUES, STAGE_TOP_VALUES};
    for (size_t i = 0; i < ARRAY_LEN(STAGES); i++) {
        if (g->answers[STAGES[i]].is_known)
            return STAGES[i];
    }
    return STAGE_TOP_CONDITION;
}

static void put_if_known(struct graph *g, const char *key, enum stage stage)
{
    if (g->answers[stage].is_known)
        put_stage(g, key, stage);
}

// Says what a plotted value stands for if the rule is also evaluated between two steps.
static str peaks_name(const struct graph *g)
{
    if (g->request.step <= MAX(g->conf->interval, DUR_SECONDS(1)))
        return S("");
    if (g->peak_resolution == 0)
        return g->queries.limit.n ? S("sampled") : S("missing");
    if (g->queries.other_side.node)
        return S("extreme");
    return g->queries.is_low_bad ? S("lowest") : S("highest");
}

static void put_tail(struct graph *g)
{
    enum stage values = plotted_stage(g), condition = STAGE_WHOLE_CONDITION;
    if (!g->answers[condition].is_known)
        condition = plots_whole_expression(g) ? values : STAGE_TOP_CONDITION;
    put_stage(g, "values", values);
    put_stage(g, "condition", condition);
    put_if_known(g, "latest", STAGE_VALUES_NOW);
    put_if_known(g, "latest_peak", STAGE_PEAK_NOW);
    put_if_known(g, "limits", STAGE_LIMITS);
    put_if_known(g, "latest_limits", STAGE_LIMITS_NOW);
    json_member_nonempty(&g->w, "peaks", peaks_name(g));
    put_counts(g);
    web_periods_add_result(&g->periods, result_of(g, STAGE_PERIODS));
    web_periods_put(&g->periods, &g->w);
    if (g->answers[STAGE_PERIODS].is_known)
        json_member_bool(&g->w, "has_alerts_series", result_of(g, STAGE_PERIODS)->count > 0);
    json_object_end(&g->w);
}

// ---- the queries -------------------------------------------------------------------------------

static void graph_free(struct graph *g)
{
    if (g->query)
        g->source->cancel(g->query);
    list_remove(&g->link);
    env_timer_cancel(g->v->env, &g->timeout);
    env_timer_cancel(g->v->env, &g->peaks_timeout);
    rule_files_unref(g->files);
    web_periods_done(&g->periods);
    for (enum stage stage = 0; stage < STAGE_COUNT; stage++)
        arena_done(&g->answers[stage].mem);
    buf_done(&g->body);
    mem_free(g);
}

static void fail(struct graph *g, int status, str why)
{
    web_api_reject(g->v, g->x, status, why);
    graph_free(g);
}

static void respond(struct graph *g)
{
    put_tail(g);
    web_respond_json(g->v, g->x, buf_str(&g->body));
    graph_free(g);
}

static void on_timeout(void *owner)
{
    struct graph *g = owner;
    if (g->stage >= STAGE_OPTIONAL)
        respond(g);
    else
        fail(g, 504, S("the datasource is too slow for this range"));
}

// Returns the expressions of the series that are plotted.
static const struct graph_expressions *plotted(const struct graph *g)
{
    return plotted_stage(g) == STAGE_WHOLE_VALUES ? &g->choice.expressions : &g->subject;
}

// Returns how long before `now` the last step is, in whole seconds.
static dur_ns since_last_step(const struct graph *g)
{
    return time_truncate(g->request.ts - g->request.end, DUR_SECONDS(1));
}

// One query. An empty `expr` says that the graph does not need it.
struct question {
    str expr;
    bool is_range;
    int series_max;     // for graph_extremes; 0 for a count
    dur_ns peak_window; // for graph_with_peaks, or 0
};

static struct question over_range(const struct graph *g, str expr, int series_max)
{
    return (struct question){expr, true, series_max, g->peak_resolution ? g->request.step : 0};
}

static struct question at_present(str expr, int series_max)
{
    return (struct question){expr, .series_max = series_max};
}

static struct question ask_if(bool is_needed, struct question q)
{
    return is_needed ? q : (struct question){0};
}

static struct question question_of(const struct graph *g)
{
    const struct graph_expressions *own = &g->subject, *chosen = &g->choice.expressions;
    bool has_operand = !plots_whole_expression(g), is_counted = is_wide(g) && !g->is_of_alert;
    bool do_many_match = is_cut(result_of(g, STAGE_TOP_CONDITION));
    int plotted_max = plotted(g) == chosen ? GRAPH_CHOSEN_SERIES_MAX : GRAPH_SERIES_MAX;
    switch (g->stage) {
    case STAGE_TOP_CONDITION:
        return over_range(g, own->condition, GRAPH_SERIES_MAX);
    case STAGE_TOP_VALUES:
        return ask_if(has_operand && !do_many_match, over_range(g, own->values, GRAPH_SERIES_MAX));
    case STAGE_CONDITION_NOW:
        return ask_if(is_wide(g), at_present(own->condition, GRAPH_SERIES_MAX));
    case STAGE_WHOLE_VALUES:
        return over_range(g, chosen->values, GRAPH_CHOSEN_SERIES_MAX);
    case STAGE_OTHER_VALUES: // In MetricsQL's `sum(x) > y`, the operand lacks the chosen labels.
        return ask_if(do_many_match && result_of(g, STAGE_WHOLE_VALUES)->count == 0,
                      over_range(g, own->values, GRAPH_SERIES_MAX));
    case STAGE_WHOLE_CONDITION:
        return ask_if(has_operand && do_many_match,
                      over_range(g, chosen->condition, GRAPH_CHOSEN_SERIES_MAX));
    case STAGE_VALUES_NOW:
        return at_present(plotted(g)->values, plotted_max);
    case STAGE_PEAK_NOW:
        return ask_if(
            g->peak_resolution > 0 && since_last_step(g) > g->peak_resolution,
            (struct question){plotted(g)->values, false, plotted_max, since_last_step(g)});
    case STAGE_LIMITS:
        return (struct question){plotted(g)->limits, .is_range = true, .series_max = plotted_max};
    case STAGE_LIMITS_NOW:
        return at_present(plotted(g)->limits, plotted_max);
    case STAGE_PERIODS:
        return (struct question){
            web_periods_query(&g->periods, result_of(g, plotted_stage(g)), g->x->mem),
            .is_range = true};
    case STAGE_TOTAL_NOW:
        return ask_if(is_counted, at_present(graph_count_query(own->values, g->x->mem), 0));
    case STAGE_MATCHING_NOW:
    case STAGE_MATCHING: // the graph's own condition would have the recovery threshold
        return ask_if(is_counted && !g->rule->is_recording,
                      (struct question){graph_count_query(g->rule->expr, g->x->mem),
                                        .is_range = g->stage == STAGE_MATCHING});
    case STAGE_COUNT:
        break;
    }
    return (struct question){0};
}

static void on_result(void *owner, const struct query_outcome *outcome, const struct err *err);

// ALERTS is read from where a restore would read it (rules/group/restore.c).
static void use_remote_read(struct graph *g, struct query_request *request)
{
    g->source = g->v->hooks.remote_read;
    if (request->datasource.n) { // the group's parameters and headers are meant for that server
        request->datasource = S("");
        request->params = NULL;
        request->header_count = 0;
    } else {
        request->header_count -= g->conf->has_source_tenants;
    }
}

static void send_query(struct graph *g, struct question q)
{
    struct arena *mem = g->x->mem;
    struct query_request request = g->request;
    request.is_range = q.is_range;
    bool has_steps = q.is_range || q.peak_window > 0;
    str widened = has_steps && g->lookback >= DUR_SECONDS(1)
                      ? graph_with_lookback(q.expr, g->lookback, mem)
                      : S("");
    g->is_widened = widened.n > 0;
    request.expr = g->is_widened ? widened : q.expr;
    if (q.peak_window > 0)
        request.expr =
            graph_with_peaks(&g->queries, request.expr, q.peak_window, g->peak_resolution, mem);
    if (q.series_max > 0)
        request.expr = graph_extremes(&g->queries, request.expr, q.series_max, mem);
    g->source = &g->v->hooks.datasource;
    if (g->stage == STAGE_PERIODS && g->v->hooks.remote_read)
        use_remote_read(g, &request);
    g->query = g->source->start(g->source->owner, &request, on_result, g);
}

// Sends the next query that the graph needs, or else the response.
static void proceed(struct graph *g)
{
    for (; g->stage < STAGE_COUNT; g->stage++) {
        if (g->stage == STAGE_WHOLE_VALUES && is_wide(g))
            g->choice = graph_choose(&g->queries, result_of(g, STAGE_CONDITION_NOW),
                                     result_of(g, STAGE_TOP_CONDITION),
                                     result_of(g, STAGE_TOP_VALUES), g->x->mem);
        struct question q = question_of(g);
        if (q.expr.n) {
            send_query(g, q);
            return;
        }
    }
    respond(g);
}

static bool awaits_peaks(const struct graph *g)
{
    return g->peak_resolution > 0 && g->stage < STAGE_OPTIONAL;
}

// Peaks cost the datasource up to PEAK_PROBES_MAX times as much, which may exceed its limits.
static void start_over_without_peaks(struct graph *g)
{
    for (enum stage stage = 0; stage < STAGE_COUNT; stage++)
        arena_done(&g->answers[stage].mem);
    memset(g->answers, 0, sizeof(g->answers));
    g->choice = (struct graph_choice){0};
    g->peak_resolution = 0;
    g->stage = STAGE_TOP_CONDITION;
    proceed(g);
}

static void on_peaks_timeout(void *owner)
{
    struct graph *g = owner;
    if (!awaits_peaks(g))
        return;
    g->source->cancel(take(&g->query));
    start_over_without_peaks(g);
}

static void on_failure(struct graph *g, const struct query_outcome *outcome, const struct err *err)
{
    bool may_be_metricsql = g->is_widened && err->detail == ERR_DETAIL_QUERY;
    bool is_syntax_error = outcome->status == 400; // VictoriaMetrics reports its limits with 422
    if (may_be_metricsql && (is_syntax_error || !awaits_peaks(g))) {
        struct group *group = vmalert_find_group(g->v, g->conf->id);
        if (group && is_syntax_error)
            group->has_only_promql = true;
        g->lookback = 0; // a server that reads only PromQL has the same lookback in all queries
        proceed(g);
    } else if (awaits_peaks(g)) {
        start_over_without_peaks(g);
    } else if (g->stage < STAGE_OPTIONAL) {
        fail(g, 502, query_failure_cause(outcome, err));
    } else {
        g->stage++;
        proceed(g);
    }
}

static void on_result(void *owner, const struct query_outcome *outcome, const struct err *err)
{
    struct graph *g = owner;
    g->query = NULL;
    if (!outcome->result) {
        on_failure(g, outcome, err);
        return;
    }
    g->answers[g->stage].is_known = true;
    g->answers[g->stage].result = *outcome->result;
    g->answers[g->stage].mem = take(outcome->mem);
    g->stage++;
    proceed(g);
}

static dur_ns in_whole_seconds(dur_ns d)
{
    return time_truncate(add_saturated(d, DUR_SECONDS(1) - 1), DUR_SECONDS(1));
}

// Returns 0 if the rule is not evaluated between two steps.
static dur_ns peak_resolution(const struct group_conf *conf, dur_ns step)
{
    dur_ns resolution = in_whole_seconds(MAX(conf->interval, step / PEAK_PROBES_MAX));
    return resolution < step ? resolution : 0;
}

// Steps are aligned to a fixed grid, so that a plot keeps its shape when it is refreshed.
static struct query_request range_request(const struct group_conf *conf, dur_ns range, time_ns now)
{
    struct query_request request = rule_group_request(conf, S(""), now);
    dur_ns step = MAX(MIN(conf->interval, DUR_MINUTES(1)), range / WEB_GRAPH_STEPS_MAX);
    request.step = in_whole_seconds(step);
    request.end = now - now % request.step;
    request.start = request.end - range / request.step * request.step;
    request.series_max = (uint64_t)GRAPH_SERIES_MAX * (WEB_GRAPH_STEPS_MAX + 1);
    return request;
}

static void start_periods(struct graph *g, const struct subject *s)
{
    g->periods.start = g->request.start;
    g->periods.now = g->request.ts;
    g->periods.step = g->request.step;
    if (!s->alerting)
        return;
    g->periods.interval = s->alerting->rule.group->interval;
    struct labels *labels = s->is_of_alert ? s->episode.labels : NULL;
    web_periods_select(&g->periods, g->v, s->alerting, labels, g->x->mem);
    map_each (const struct rule_alert, a, &s->alerting->alerts) {
        if (!labels || a->labels == labels)
            web_periods_add_alert(&g->periods, s->alerting, a);
    }
    const struct kept_episodes *kept = &s->alerting->kept_episodes;
    for (size_t i = 0; i < kept->count; i++) {
        if (!labels || kept->items[i].labels == labels)
            web_periods_add_ended(&g->periods, s->alerting, &kept->items[i]);
    }
}

// Also reads the recovery threshold. The series between the two thresholds are plotted too.
static bool read_rule(const struct rule_conf *rule, struct arena *mem, struct threshold *ret_t,
                      struct graph_query *ret, struct err *err)
{
    *ret_t = (struct threshold){0};
    if (rule->is_recording)
        return graph_query_of_record(rule->expr, mem, ret, err);
    threshold_read(RULE_PROMETHEUS, rule, mem, ret_t, NULL);
    if (ret_t->looser.n == 0)
        return graph_query_of_alert(rule->expr, mem, ret, err);
    if (!graph_query_of_alert(ret_t->looser, mem, ret, err))
        return false;
    ret->condition.thresholds[0].value = ret_t->fires_at;
    return true;
}

static bool start(struct vmalert *v, struct http_exchange *x, const struct subject *s,
                  const struct url_params *params, struct err *err)
{
    struct graph_query queries;
    struct threshold t;
    dur_ns range;
    time_ns end = env_now(v->env);
    if (s->group->conf->type != RULE_PROMETHEUS)
        return err_set(err, ERR_UNSUPPORTED, "only rules of type prometheus have a graph");
    if (!read_range(params, &range, err) || !read_end(params, &end, err) ||
        !read_rule(s->rule, x->mem, &t, &queries, err))
        return false;
    struct graph *g = mem_new(struct graph);
    *g = (struct graph){.v = v,
                        .x = x,
                        .files = rule_files_ref(s->group->files),
                        .conf = s->group->conf,
                        .rule = s->rule,
                        .is_of_alert = s->is_of_alert,
                        .queries = queries,
                        .subject = queries.all,
                        .request = range_request(s->group->conf, range, end),
                        .w = {.out = &g->body}};
    if (s->is_of_alert) {
        g->series_labels = rule_episode_series_labels(s->alerting, &s->episode, x->mem);
        g->subject = graph_restrict(&queries, g->series_labels, x->mem);
    }
    // A peak beside the limit of another moment could show a crossing that has never happened.
    g->peak_resolution = queries.limit.n ? 0 : peak_resolution(g->conf, g->request.step);
    struct query_request instant = rule_group_request(g->conf, S(""), g->request.ts);
    if (g->conf->dialect != DIALECT_PROMETHEUS && !s->group->has_only_promql)
        g->lookback = datasource_settings(&v->hooks.datasource, &instant).vm_lookback;
    start_periods(g, s);
    g->request.is_exact = t.looser.n > 0;
    g->request.requester = &v->web.graphs;
    list_append(&v->web.graphs, &g->link);
    env_timer_start(v->env, &g->timeout, WEB_GRAPH_TIMEOUT, on_timeout, g);
    env_timer_start(v->env, &g->peaks_timeout, WEB_GRAPH_PEAKS_TIMEOUT, on_peaks_timeout, g);
    put_head(g, s, &t);
    proceed(g);
    return true;
}

static size_t count_graphs(const struct vmalert *v, str datasource)
{
    size_t count = 0;
    list_each (link, &v->web.graphs)
        count += str_eq(list_item(link, struct graph, link)->request.datasource, datasource);
    return count;
}

void web_graph(struct vmalert *v, struct http_exchange *x)
{
    struct url_params params;
    struct err err = ERR_INIT;
    uint64_t group_id, id;
    web_read_params(x, &params);
    bool is_of_alert = read_id(&params, "alert_id", &id);
    if (!read_id(&params, "group_id", &group_id) ||
        (!is_of_alert && !read_id(&params, "rule_id", &id))) {
        web_api_reject(v, x, 400, S("group_id and either rule_id or alert_id are required"));
        return;
    }
    struct subject s = {.group = vmalert_find_group(v, group_id)};
    if (s.group && s.group->is_resting && web_cluster_pass_on(v, x, s.group))
        return;
    if (s.group && is_of_alert)
        find_alert(&s, id);
    else if (s.group)
        find_rule(&s, id);
    if (!s.rule)
        web_api_reject(v, x, 404, S("no such rule or alert is known"));
    else if (v->stop.phase >= STOP_CLOSING)
        web_api_reject(v, x, 503, S(WEB_STOPPING));
    else if (count_graphs(v, s.group->conf->datasource) == WEB_GRAPHS_MAX)
        web_api_reject(v, x, 429, S("other graphs are being queried; retry in a moment"));
    else if (!start(v, x, &s, &params, &err))
        web_api_reject_err(v, x, 400, &err);
}

void web_graph_stop(struct vmalert *v)
{
    list_each_safe (link, &v->web.graphs)
        fail(list_item(link, struct graph, link), 503, S(WEB_STOPPING));
}
