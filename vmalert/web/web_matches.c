// SPDX-License-Identifier: Apache-2.0
#include "vmalert/web/web_matches.h"

#include "base/text/metricsql/metricsql.h"
#include "rules/syntax/graph_query.h"
#include "vmalert/web/web_json.h"

struct rule_range {
    size_t from, to;
};

struct failure {
    uint64_t rule_id;
    str error;
};

struct matches { // allocated in the exchange's arena
    struct list link;
    struct vmalert *v;
    struct http_exchange *x;
    struct rule_files *files; // keeps `group` alive
    const struct group_conf *group;
    bool *has_fetched_series; // for each rule: the datasource has reported that with its result
    struct query *query;
    struct rule_range asked;          // the rules of `query`
    VEC(struct rule_range) remaining; // the next one is last
    VEC(str) unmatched;
    VEC(struct failure) failures;
    struct timer timeout;
};

static bool put_need(struct buf *out, const struct mql_expr *e);

// Like put_need, for operands of which all are needed, or with `is_one_enough` any one.
static bool put_needs(struct buf *out, struct mql_expr *const *operands, size_t count,
                      bool is_one_enough)
{
    size_t begin = out->n, written = 0;
    for (size_t i = 0; i < count; i++) {
        size_t before = out->n;
        buf_put(out, written == 0 ? S("(") : is_one_enough ? S(" or ") : S(" and "));
        if (put_need(out, operands[i])) {
            written++;
        } else if (is_one_enough) { // as in `x or vector(0)`
            out->n = begin;
            return false;
        } else {
            out->n = before;
        }
    }
    buf_put(out, written ? S(")") : S(""));
    return written > 0;
}

static bool put_count(struct buf *out, const char *function, const struct mql_expr *selector)
{
    buf_printf(out, "count(%s(", function);
    buf_put_mql(out, selector);
    buf_put(out, S("))"));
    return true;
}

// Like put_need, for a subquery. max_over_time(sum(x)[1h:1m]) has a result if x had a sample at any
// time in the last hour, so x is sought in that whole hour.
static bool put_need_of_subquery(struct buf *out, const struct mql_expr *e)
{
    defer(arena_done) struct arena mem = {0};
    struct buf inner = {.mem = &mem};
    if (!put_need(&inner, e->rollup.expr))
        return false;
    const struct mql_expr *parsed = mql_parse(buf_str(&inner), &mem, &(struct err)ERR_INIT);
    if (!parsed) // it is nested too deeply now
        return false;
    struct mql_expr need = *parsed, subquery = *e;
    subquery.rollup.expr = &need;
    return put_count(out, e->rollup.window ? "last_over_time" : "", &subquery);
}

// Writes a query that has a result if the selectors that `e` needs for a result find series. If it
// needs none, this writes nothing and returns false.
static bool put_need(struct buf *out, const struct mql_expr *e)
{
    if (e->kind == MQL_SELECTOR)
        return put_count(out, "", e);
    if (e->kind == MQL_ROLLUP && e->rollup.expr->kind == MQL_SELECTOR)
        return put_count(out, e->rollup.window ? "last_over_time" : "", e);
    if (e->kind == MQL_ROLLUP)
        return put_need_of_subquery(out, e);
    if (e->kind == MQL_BINARY) {
        enum mql_op op = e->binary.op;
        struct mql_expr *const sides[] = {e->binary.left, e->binary.right};
        size_t count = op == MQL_OP_UNLESS || op == MQL_OP_IFNOT ? 1 : 2;
        return put_needs(out, sides, count, op == MQL_OP_OR || op == MQL_OP_DEFAULT);
    }
    if (e->kind != MQL_CALL && e->kind != MQL_AGGREGATE)
        return false;
    bool is_union = e->call.name.n == 0 || str_eq(e->call.name, S("union"));
    return !str_starts(e->call.name, S("absent")) &&
           put_needs(out, e->call.args, e->call.count, is_union);
}

static void count_selector(void *count, const struct mql_expr *e,
                           UNUSED const struct mql_modifier *m)
{
    *(size_t *)count += e && e->kind == MQL_SELECTOR;
}

static bool has_several_selectors(const struct mql_expr *root)
{
    size_t count = 0;
    mql_visit(root, count_selector, &count);
    return count > 1;
}

// Extends the query by a series with the rule's ID, which exists if the rule lacks series.
static void put_rule(struct buf *out, const struct rule_conf *rule, bool has_fetched_series)
{
    defer(arena_done) struct arena mem = {0};
    struct buf need = {.mem = &mem};
    const struct mql_expr *root = mql_parse(rule->expr, &mem, &(struct err)ERR_INIT);
    if (!root)
        return;
    if (has_fetched_series && !has_several_selectors(root)) // its only selector has found them
        return;
    if (put_need(&need, root))
        buf_printf(out, " or label_replace(vector(1) unless %.*s, \"rule\", \"%llu\", \"\", \"\")",
                   STR(buf_str(&need)), (unsigned long long)rule->id);
}

// Call it before responding, which may free `m`.
static void matches_done(struct matches *m)
{
    if (m->query)
        m->v->hooks.datasource.cancel(m->query);
    list_remove(&m->link);
    env_timer_cancel(m->v->env, &m->timeout);
    rule_files_unref(m->files);
}

static void fail(struct matches *m, int status, str why)
{
    matches_done(m);
    web_api_reject(m->v, m->x, status, why);
}

static void on_timeout(void *owner)
{
    fail(owner, 504, S("the datasource is too slow"));
}

static void respond(struct matches *m)
{
    defer(buf_done) struct buf body = {0};
    struct json_writer w = {.out = &body};
    json_object_begin(&w);
    json_member_array(&w, "unmatched");
    for (size_t i = 0; i < m->unmatched.count; i++)
        json_put_str(&w, m->unmatched.items[i]);
    json_array_end(&w);
    json_member_object(&w, "errors");
    for (size_t i = 0; i < m->failures.count; i++) {
        const struct failure *f = &m->failures.items[i];
        json_put_key(&w, arena_printf(m->x->mem, "%llu", (unsigned long long)f->rule_id));
        json_put_str(&w, f->error);
    }
    json_object_end(&w);
    json_object_end(&w);
    matches_done(m);
    web_respond_json(m->v, m->x, buf_str(&body));
}

static void add_unmatched(struct matches *m, const struct query_result *result)
{
    for (size_t i = 0; i < result->count; i++) {
        const struct series *s = &result->series[i];
        const struct label *id = label_find(s->labels, s->label_count, S("rule"));
        if (id)
            vec_push_in(&m->unmatched, m->x->mem, arena_str(m->x->mem, id->value));
    }
}

// One rule may select more series than the datasource allows. Halving finds that rule, so that it
// does not hide the others.
static void narrow_down(struct matches *m, str why)
{
    struct arena *mem = m->x->mem;
    size_t from = m->asked.from, to = m->asked.to, middle = from + (to - from) / 2;
    if (to - from == 1) {
        vec_push_in(&m->failures, mem,
                    (struct failure){m->group->rules[from].id, arena_str(mem, why)});
        return;
    }
    vec_push_in(&m->remaining, mem, (struct rule_range){middle, to});
    vec_push_in(&m->remaining, mem, (struct rule_range){from, middle});
}

static void ask_next(struct matches *m);

static void on_result(void *owner, const struct query_outcome *outcome, const struct err *err)
{
    struct matches *m = owner;
    const struct query_result *result = outcome->result;
    m->query = NULL;
    if (result && result->is_partial) {
        fail(m, 502, S("the datasource's response is partial"));
    } else if (result) {
        add_unmatched(m, result);
        ask_next(m);
    } else if (outcome->status == 400 || outcome->status == 422) { // the query itself is rejected
        narrow_down(m, query_failure_cause(outcome, err));
        ask_next(m);
    } else {
        fail(m, 502, query_failure_cause(outcome, err));
    }
}

// Writes the query for as many rules of the range as fit, and returns the end of those.
static size_t put_query(struct buf *out, const struct matches *m, struct rule_range range)
{
    buf_put(out, S("vector(0)"));
    for (size_t i = range.from; i < range.to; i++) {
        size_t before = out->n;
        put_rule(out, &m->group->rules[i], m->has_fetched_series[i]);
        if (out->n > GRAPH_QUERY_BYTES_MAX && i > range.from) {
            out->n = before;
            return i;
        }
    }
    return range.to;
}

static void ask_next(struct matches *m)
{
    if (m->remaining.count == 0) {
        respond(m);
        return;
    }
    struct vmalert *v = m->v;
    struct buf expr = {.mem = m->x->mem};
    struct rule_range *next = &m->remaining.items[m->remaining.count - 1];
    m->asked = (struct rule_range){next->from, put_query(&expr, m, *next)};
    next->from = m->asked.to;
    m->remaining.count -= next->from == next->to;
    time_ns ts = group_query_ts(m->group, v->shared.eval_delay, env_now(v->env));
    struct query_request request = rule_group_request(m->group, buf_str(&expr), ts);
    request.requester = &v->web.matches;
    m->query = v->hooks.datasource.start(v->hooks.datasource.owner, &request, on_result, m);
}

static void start(struct vmalert *v, struct http_exchange *x, const struct group *g)
{
    struct matches *m = arena_new(x->mem, struct matches);
    *m = (struct matches){.v = v, .x = x, .files = rule_files_ref(g->files), .group = g->conf};
    const struct rule_range all = {0, g->conf->rule_count};
    m->has_fetched_series = arena_array(x->mem, bool, all.to);
    for (size_t i = 0; i < MIN(all.to, g->rule_count); i++) // a resting group has no rules
        m->has_fetched_series[i] = any_rule_base(&g->rules[i])->last_series_fetched > 0;
    if (all.to > 0)
        vec_push_in(&m->remaining, x->mem, all);
    list_append(&v->web.matches, &m->link);
    env_timer_start(v->env, &m->timeout, WEB_MATCHES_TIMEOUT, on_timeout, m);
    ask_next(m);
}

void web_matches(struct vmalert *v, struct http_exchange *x)
{
    struct url_params params;
    uint64_t id;
    web_read_params(x, &params);
    bool has_id = str_to_u64(url_param_first(&params, S("group_id"), NULL), &id);
    const struct group *g = has_id ? vmalert_find_group(v, id) : NULL;
    if (!g || g->conf->type != RULE_PROMETHEUS)
        web_api_reject(v, x, 404, S("no such group of type prometheus is loaded"));
    else if (v->stop.phase >= STOP_CLOSING)
        web_api_reject(v, x, 503, S(WEB_STOPPING));
    else if (list_length(&v->web.matches) == WEB_MATCHES_MAX)
        web_api_reject(v, x, 429, S("other groups are being queried; retry in a moment"));
    else
        start(v, x, g);
}

void web_matches_stop(struct vmalert *v)
{
    list_each_safe (link, &v->web.matches)
        fail(list_item(link, struct matches, link), 503, S(WEB_STOPPING));
}
