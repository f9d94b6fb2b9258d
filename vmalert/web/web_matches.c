// SPDX-License-Identifier: Apache-2.0
#include "vmalert/web/web_matches.h"

#include "base/text/metricsql/metricsql.h"
#include "vmalert/web/web_json.h"

struct matches { // allocated in the exchange's arena
    struct list link;
    struct vmalert *v;
    struct http_exchange *x;
    struct rule_files *files; // keeps the group's settings alive
    struct query *query;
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

// Writes a query that has a result if the selectors that `e` needs for a result find series. If it
// needs none, this writes nothing and returns false.
static bool put_need(struct buf *out, const struct mql_expr *e)
{
    if (e->kind == MQL_SELECTOR)
        return put_count(out, "", e);
    if (e->kind == MQL_ROLLUP && e->rollup.expr->kind == MQL_SELECTOR)
        return put_count(out, e->rollup.window ? "last_over_time" : "", e);
    if (e->kind == MQL_ROLLUP)
        return put_need(out, e->rollup.expr);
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

// Extends the query by a series with the rule's ID, which exists if the rule lacks series.
static void put_rule(struct buf *out, const struct rule_conf *rule)
{
    defer(arena_done) struct arena mem = {0};
    struct buf need = {.mem = &mem};
    const struct mql_expr *root = mql_parse(rule->expr, &mem, &(struct err)ERR_INIT);
    if (root && put_need(&need, root))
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

static void on_result(void *owner, const struct query_outcome *outcome, const struct err *err)
{
    struct matches *m = owner;
    const struct query_result *result = outcome->result;
    m->query = NULL;
    if (!result || result->is_partial) {
        fail(m, 502, result ? S("the datasource's response is partial") : err_str(err));
        return;
    }
    defer(buf_done) struct buf body = {0};
    struct json_writer w = {.out = &body};
    json_object_begin(&w);
    json_member_array(&w, "unmatched");
    for (size_t i = 0; i < result->count; i++) {
        const struct series *s = &result->series[i];
        const struct label *id = label_find(s->labels, s->label_count, S("rule"));
        if (id)
            json_put_str(&w, id->value);
    }
    json_array_end(&w);
    json_object_end(&w);
    matches_done(m);
    web_respond_json(m->v, m->x, buf_str(&body));
}

static void start(struct vmalert *v, struct http_exchange *x, const struct group *g)
{
    struct buf expr = {.mem = x->mem};
    buf_put(&expr, S("vector(0)"));
    for (size_t i = 0; i < g->conf->rule_count; i++)
        put_rule(&expr, &g->conf->rules[i]);
    time_ns ts = group_query_ts(g->conf, v->shared.eval_delay, env_now(v->env));
    struct query_request request = rule_group_request(g->conf, buf_str(&expr), ts);
    request.requester = &v->web.matches;
    struct matches *m = arena_new(x->mem, struct matches);
    *m = (struct matches){.v = v, .x = x, .files = rule_files_ref(g->files)};
    list_append(&v->web.matches, &m->link);
    env_timer_start(v->env, &m->timeout, WEB_MATCHES_TIMEOUT, on_timeout, m);
    m->query = v->hooks.datasource.start(v->hooks.datasource.owner, &request, on_result, m);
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
