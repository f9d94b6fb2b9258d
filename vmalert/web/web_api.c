// SPDX-License-Identifier: Apache-2.0
// The handlers of /api/v1 for rules, alerts, groups and notifiers.
#include "vmalert/web/web_api.h"

#include "base/core/containers/vec.h"
#include "base/core/errors/invariant.h"
#include "base/text/unicode.h"
#include "vmalert/notifiers/notifier_probe.h"
#include "vmalert/web/web_cluster.h"
#include "vmalert/web/web_json.h"

static void api_begin(struct api *a, struct vmalert *v, struct http_exchange *x)
{
    *a = (struct api){.v = v, .x = x, .w = {.escape = JSON_ESCAPE_HTML}};
    a->w.out = &a->body;
    web_read_params(x, &a->params);
}

static void api_free(struct api *a)
{
    web_filter_done(&a->filter);
    buf_done(&a->body);
}

static void api_end(struct api *a)
{
    web_respond_json(a->v, a->x, buf_str(&a->body));
    api_free(a);
}

void web_api_reject_err(struct vmalert *v, struct http_exchange *x, int status,
                        const struct err *err)
{
    defer(buf_done) struct buf body = {0};
    buf_put(&body, S("{\"error\":"));
    buf_put_quoted(&body, err_str(err));
    buf_printf(&body, ",\"errorType\":%d}", status);
    web_respond_error(v, x, status, buf_str(&body));
}

void web_api_reject(struct vmalert *v, struct http_exchange *x, int status, str why)
{
    struct err err = ERR_INIT;
    err_set(&err, ERR_INVALID, "%.*s", STR(why));
    web_api_reject_err(v, x, status, &err);
}

static void api_reject(struct api *a, int status, const struct err *err)
{
    web_api_reject_err(a->v, a->x, status, err);
    api_free(a);
}

static void api_end_listing(struct api *a, const struct web_listing *wanted)
{
    web_listing_end(&a->w);
    if (web_cluster_wants_all(a->v, &a->params))
        web_cluster_gather(a->v, a->x, wanted, buf_str(&a->body));
    else
        web_respond_json(a->v, a->x, buf_str(&a->body));
    api_free(a);
}

// The states that a rule can have, sorted. A recording rule has none unless states are extended.
static const str STATES[] = {S_INIT(""),   S_INIT("firing"),  S_INIT("inactive"), S_INIT("nomatch"),
                             S_INIT("ok"), S_INIT("pending"), S_INIT("unhealthy")};

static size_t selected_rules(const struct web_filter *f, const struct group *g)
{
    size_t count = 0;
    for (size_t i = 0; i < g->rule_count; i++)
        count += web_filter_takes_rule(f, g, &g->rules[i]);
    return count;
}

static void put_group(struct api *a, const struct group *g, bool is_listed)
{
    const struct web_filter *f = &a->filter;
    uint64_t counts[ARRAY_LEN(STATES)] = {0};
    json_object_begin(&a->w);
    json_member_str(&a->w, "name", g->conf->name);
    json_member_array(&a->w, "rules");
    for (size_t i = 0; i < g->rule_count; i++) {
        if (is_listed && !web_filter_takes_rule(f, g, &g->rules[i]))
            continue;
        str state = web_filter_state(f, g, &g->rules[i]);
        for (size_t k = 0; k < ARRAY_LEN(STATES); k++)
            counts[k] += is_listed && str_eq(state, STATES[k]);
        api_put_rule(a, g, &g->rules[i], state, !f->exclude_alerts, false);
    }
    json_array_end(&a->w);
    api_put_group_head(a, g);
    json_member_object(&a->w, "states");
    for (size_t k = 0; k < ARRAY_LEN(STATES); k++) {
        if (counts[k])
            json_member_u64(&a->w, STATES[k].p, counts[k]);
    }
    json_object_end(&a->w);
    json_object_end(&a->w);
}

static int compare_groups(const void *a, const void *b)
{
    const struct group *x = *(const struct group *const *)a;
    const struct group *y = *(const struct group *const *)b;
    int order = str_cmp(x->conf->name, y->conf->name);
    return order ? order : str_cmp(x->file, y->file);
}

void web_api_rules(struct vmalert *v, struct http_exchange *x)
{
    struct api a;
    struct err err = ERR_INIT;
    api_begin(&a, v, x);
    if (!web_filter_read(&a.filter, &a.params, x->mem, &err)) {
        api_reject(&a, 400, &err);
        return;
    }
    const struct web_filter *f = &a.filter;
    struct group **groups = arena_array(x->mem, struct group *, v->group_count + 1);
    size_t count = 0, rule_total = 0;
    for (size_t i = 0; i < v->group_count; i++) {
        struct group *g = v->groups[i];
        if (g->is_resting || !web_filter_takes_group(f, g))
            continue;
        size_t rules = selected_rules(f, g);
        if (rules == 0 && g->rule_count > 0)
            continue;
        rule_total += rules;
        groups[count++] = g;
    }
    qsort(groups, count, sizeof(*groups), compare_groups);

    const struct web_listing wanted = {.name = S("groups"),
                                       .count = count,
                                       .rule_count = rule_total,
                                       .limit = (size_t)f->group_limit,
                                       .page = (size_t)f->page};
    struct web_listing own = wanted;
    if (web_cluster_wants_all(v, &a.params))
        own.limit = own.page = 0;
    if (!web_listing_begin(&own, &a.w, &err)) {
        api_reject(&a, 400, &err);
        return;
    }
    for (size_t i = own.from; i < own.to; i++)
        put_group(&a, groups[i], true);
    api_end_listing(&a, &wanted);
}

// ---- alerts ------------------------------------------------------------------------------------

struct listed_alert {
    const struct group *group;
    const struct alerting_rule *rule;
    const struct rule_alert *alert;
    char id[24];
};

struct listed_alerts {
    VEC_MEMBERS(struct listed_alert); // on the heap
};

static int compare_alerts(const void *a, const void *b)
{
    return strcmp(((const struct listed_alert *)a)->id, ((const struct listed_alert *)b)->id);
}

static struct listed_alerts list_alerts(const struct api *a)
{
    struct listed_alerts list = {0};
    for (size_t i = 0; i < a->v->group_count; i++) {
        const struct group *g = a->v->groups[i];
        for (size_t j = 0; j < g->rule_count && web_filter_takes_group(&a->filter, g); j++) {
            if (!g->rules[j].alerting)
                continue;
            map_each (const struct rule_alert, alert, &g->rules[j].alerting->alerts) {
                if (!rule_alert_is_active(alert) || !web_filter_takes_alert(&a->filter, alert))
                    continue;
                struct listed_alert item = {g, g->rules[j].alerting, alert, ""};
                buf_put_u64(&(struct buf){.p = item.id, .cap = sizeof(item.id)}, alert->id);
                vec_push(&list, item);
            }
        }
    }
    if (list.count > 0)
        qsort(list.items, list.count, sizeof(*list.items), compare_alerts);
    return list;
}

void web_api_alerts(struct vmalert *v, struct http_exchange *x)
{
    struct api a;
    struct err err = ERR_INIT;
    api_begin(&a, v, x);
    if (!web_filter_read_common(&a.filter, &a.params, x->mem, &err)) {
        api_reject(&a, 400, &err);
        return;
    }
    struct listed_alerts list = list_alerts(&a);
    struct web_listing all = {.name = S("alerts"), .count = list.count};
    web_listing_begin(&all, &a.w, NULL);
    struct quota quota = {.budget = v->env->budget};
    for (size_t i = 0; i < list.count && !quota.is_exceeded; i++) {
        api_put_alert(&a, list.items[i].group, list.items[i].rule, list.items[i].alert);
        quota_take(&quota, a.body.n - quota.bytes);
    }
    vec_done(&list);
    if (quota.is_exceeded) {
        quota_explain(&quota, "the list of alerts", &err);
        api_reject(&a, 503, &err);
        return;
    }
    api_end_listing(&a, &all);
}

// ---- single objects ----------------------------------------------------------------------------

static bool read_id(struct api *a, const char *name, uint64_t *ret)
{
    str text = url_param_first(&a->params, str_c(name), NULL);
    if (str_to_u64(text, ret))
        return true;
    struct err err = ERR_INIT;
    err_set(&err, ERR_SYNTAX,
            "failed to read \"%s\" param: strconv.ParseUint: parsing \"%.*s\": invalid syntax",
            name, STR(text));
    api_reject(a, 400, &err);
    return false;
}

// Returns NULL if the request was rejected or forwarded. `a` has then been freed.
static struct group *read_group(struct api *a)
{
    uint64_t id;
    if (!read_id(a, "group_id", &id))
        return NULL;
    struct group *g = vmalert_find_group(a->v, id);
    struct err err = ERR_INIT;
    if (!g) {
        err_set(&err, ERR_NOT_FOUND, "can't find group with id %llu", (unsigned long long)id);
        api_reject(a, 404, &err);
    } else if (!g->is_resting) {
        return g;
    } else if (web_cluster_pass_on(a->v, a->x, g)) {
        api_free(a);
    } else {
        err_set(&err, ERR_NOT_FOUND,
                "group \"%.*s\" belongs to another member, which is not in reach",
                STR(g->conf->name));
        api_reject(a, 503, &err);
    }
    return NULL;
}

static void reject_unknown(struct api *a, const char *what, uint64_t id, const struct group *g)
{
    struct err err = ERR_INIT;
    err_set(&err, ERR_NOT_FOUND, "can't find %s with id %llu in group \"%.*s\"", what,
            (unsigned long long)id, STR(g->conf->name));
    api_reject(a, 404, &err);
}

void web_api_group(struct vmalert *v, struct http_exchange *x)
{
    struct api a;
    api_begin(&a, v, x);
    const struct group *g = read_group(&a);
    if (!g)
        return;
    put_group(&a, g, false);
    api_end(&a);
}

void web_api_rule(struct vmalert *v, struct http_exchange *x)
{
    struct api a;
    uint64_t id;
    api_begin(&a, v, x);
    const struct group *g = read_group(&a);
    if (!g || !read_id(&a, "rule_id", &id))
        return;
    for (size_t i = 0; i < g->rule_count; i++) {
        if (any_rule_base(&g->rules[i])->conf->id != id)
            continue;
        a.filter.extended_states = web_read_bool(&a.params, "extended_states");
        api_put_rule(&a, g, &g->rules[i], web_filter_state(&a.filter, g, &g->rules[i]), true, true);
        api_end(&a);
        return;
    }
    reject_unknown(&a, "rule", id, g);
}

void web_api_alert(struct vmalert *v, struct http_exchange *x)
{
    struct api a;
    uint64_t id;
    api_begin(&a, v, x);
    const struct group *g = read_group(&a);
    if (!g || !read_id(&a, "alert_id", &id))
        return;
    for (size_t i = 0; i < g->rule_count; i++) {
        const struct alerting_rule *r = g->rules[i].alerting;
        const struct rule_alert *alert = r ? alerting_find(r, id) : NULL;
        if (!alert || !rule_alert_is_active(alert))
            continue;
        api_put_alert(&a, g, r, alert);
        api_end(&a);
        return;
    }
    reject_unknown(&a, "alert", id, g);
}

// ---- links -------------------------------------------------------------------------------------

static str end_name(enum rule_episode_end end)
{
    switch (end) {
    case RULE_EPISODE_ACTIVE:
        break;
    case RULE_EPISODE_RESOLVED:
        return S("resolved");
    case RULE_EPISODE_EDITED:
        return S("edited");
    case RULE_EPISODE_DROPPED:
        return S("dropped");
    }
    return S("");
}

static void put_episode(struct api *a, const struct rule_episode *e)
{
    if (e->end == RULE_EPISODE_ACTIVE) {
        json_member_str(&a->w, "state", e->start == TIME_UNSET ? S("pending") : S("firing"));
        return;
    }
    json_member_str(&a->w, "state", S("inactive"));
    json_member_object(&a->w, "episode");
    json_member_str(&a->w, "end", end_name(e->end));
    json_put_key(&a->w, S("labels"));
    json_put_labels(&a->w, e->labels);
    api_put_time(a, "activeAt", e->active_at);
    api_put_time(a, "firedAt", e->start);
    api_put_time(a, "endedAt", e->ended_at);
    if (e->is_restored)
        json_member_bool(&a->w, "restored", true);
    json_object_end(&a->w);
}

void web_api_lookup(struct vmalert *v, struct http_exchange *x)
{
    struct api a;
    bool is_of_alert;
    uint64_t id;
    api_begin(&a, v, x);
    str alert_id = url_param_first(&a.params, S("alert_id"), &is_of_alert);
    bool has_id =
        str_to_u64(is_of_alert ? alert_id : url_param_first(&a.params, S("rule_id"), NULL), &id);
    struct web_listing all = {.name = S("matches")};
    web_listing_begin(&all, &a.w, NULL);
    for (size_t i = 0; has_id && i < v->group_count; i++) {
        const struct group *g = v->groups[i];
        for (size_t j = 0; j < g->rule_count; j++) {
            const struct rule_conf *rule = any_rule_base(&g->rules[j])->conf;
            const struct alerting_rule *r = g->rules[j].alerting;
            struct rule_episode episode;
            bool is_match = is_of_alert ? r && rule_episode_find(r, id, &episode) : rule->id == id;
            if (!is_match)
                continue;
            json_object_begin(&a.w);
            json_member_id(&a.w, "group_id", g->conf->id);
            json_member_id(&a.w, "rule_id", rule->id);
            json_member_str(&a.w, "group_name", g->conf->name);
            json_member_str(&a.w, "file", g->file);
            json_member_nonempty(&a.w, "tenant", g->conf->tenant);
            if (is_of_alert)
                put_episode(&a, &episode);
            json_object_end(&a.w);
        }
    }
    api_end_listing(&a, &all);
}

// ---- notifiers ---------------------------------------------------------------------------------

static void put_health(struct api *a, struct notifier *n)
{
    const struct group_conf *group = vmalert_pick_alerting_group(a->v, 0);
    if (group)
        notifier_check(a->v->env, n, group);
    str problem;
    json_member_str(&a->w, "health", notifier_health(a->v->env, n, &problem));
    json_member_nonempty(&a->w, "problem", problem);
}

static void put_notifier(struct api *a, struct notifier *n)
{
    json_object_begin(&a->w);
    json_member_str(&a->w, "address", n->shown);
    json_put_key(&a->w, S("labels"));
    json_put_label_array(&a->w, n->opt.labels, n->opt.label_count);
    json_member_str(&a->w, "lastError", str_c(n->last_error));
    if (env_mono(a->v->env) < n->shedding.shown_until)
        json_member_str(&a->w, "lastRejection", str_c(n->shedding.cause));
    if (web_read_bool(&a->params, "check"))
        put_health(a, n);
    json_object_end(&a->w);
}

static void put_notifiers(struct api *a, const struct vmalert *v, enum sd_kind_id kind)
{
    bool is_first = true;
    for (size_t i = 0; i < notifiers_count(v->notifiers); i++) {
        struct notifier *n = notifiers_at(v->notifiers, i);
        if (n->opt.kind != kind)
            continue;
        if (is_first) {
            json_object_begin(&a->w);
            json_member_str(&a->w, "kind", str_c(SD_KIND_TABLE[kind]->name));
            json_member_array(&a->w, "targets");
        }
        is_first = false;
        put_notifier(a, n);
    }
    if (!is_first) {
        json_array_end(&a->w);
        json_object_end(&a->w);
    }
}

void web_api_notifiers(struct vmalert *v, struct http_exchange *x)
{
    struct api a;
    api_begin(&a, v, x);
    web_listing_begin(&(struct web_listing){.name = S("notifiers")}, &a.w, NULL);
    for (size_t i = 0; v->notifiers && i < SD_KIND_COUNT; i++)
        put_notifiers(&a, v, (enum sd_kind_id)i);
    web_listing_end(&a.w);
    api_end(&a);
}
