// SPDX-License-Identifier: Apache-2.0
#include "vmalert/web/web_json.h"

#include "base/core/numbers/f64_chars.h"
#include "base/text/go/gofmt.h"
#include "base/text/web/secrets.h"
#include "base/text/web/shown_url.h"

// ---- values ------------------------------------------------------------------------------------

void api_put_time(struct api *a, const char *key, time_ns t)
{
    char text[64];
    struct buf b = {.p = text, .cap = sizeof(text), .max = sizeof(text)};
    buf_put_time(&b, t, t == TIME_UNSET ? 0 : env_utc_offset_s(a->v->env, t), FRACTION_SHORTEST);
    json_member_str(&a->w, key, buf_str(&b));
}

static void put_map(struct json_writer *w, const char *key, const struct yaml_str_map *m)
{
    if (m->count == 0)
        return;
    json_member_object(w, key);
    for (size_t i = 0; i < m->count; i++) {
        json_put_key(w, m->items[i].key);
        json_put_str(w, m->items[i].value);
    }
    json_object_end(w);
}

static void put_headers(struct api *a, const char *key, const struct http_header *h, size_t count)
{
    if (count == 0)
        return;
    json_member_array(&a->w, key);
    for (size_t i = 0; i < count; i++) {
        str value = is_secret_name(h[i].name) ? S(SECRETS_MASK) : h[i].value;
        json_put_str(&a->w, arena_printf(a->x->mem, "%.*s: %.*s", STR(h[i].name), STR(value)));
    }
    json_array_end(&a->w);
}

// ---- alerts ------------------------------------------------------------------------------------

// Writes the value rounded to float32, with the fewest digits that round-trip and no exponent. For
// example, 12345678.9 becomes 12345679.
static void put_value(struct api *a, double value)
{
    char text[64];
    struct buf b = {.p = text, .cap = sizeof(text), .max = sizeof(text)};
    buf_put_f64(&b, f64_shortest_as_float(value), 'f', -1);
    json_member_str(&a->w, "value", buf_str(&b));
}

void api_put_alert(struct api *a, const struct group *g, const struct alerting_rule *r,
                   const struct rule_alert *alert)
{
    struct json_writer *w = &a->w;
    defer(buf_done) struct buf source = {0};
    json_object_begin(w);
    json_member_str(w, "state", rule_alert_state_str(alert->life.state));
    json_member_str(w, "name", r->rule.conf->name);
    put_value(a, alert->value);
    if (alert->labels->count) {
        json_put_key(w, S("labels"));
        json_put_labels(w, alert->labels);
    }
    json_put_key(w, S("annotations"));
    json_put_label_array(w, alert->annotations, alert->annotation_count);
    api_put_time(a, "activeAt", alert->life.active_at);
    json_member_id(w, "id", alert->id);
    json_member_id(w, "rule_id", r->rule.conf->id);
    json_member_id(w, "group_id", g->conf->id);
    json_member_str(w, "expression", r->rule.conf->expr);
    vmalert_alert_link(a->v, g, r, alert, &source);
    json_member_str(w, "source", buf_str(&source));
    json_member_bool(w, "restored", alert->life.is_restored);
    json_member_bool(w, "stabilizing", alert->life.keep_firing_since != TIME_UNSET);
    struct hold hold = hold_of(r, group_hold_reason(g, r), alert);
    if (hold.reason) {
        api_put_time(a, "heldSince", hold.since);
        json_member_str(w, "heldReason", hold_reason_str(hold.reason));
    }
    json_object_end(w);
}

// ---- rules -------------------------------------------------------------------------------------

// Writes the rule's pending and firing alerts. Alerts beyond the memory quota are omitted, so that
// one large rule cannot hide the other rules or its own error. The HTTP server copies the whole
// body; the memory that the quota leaves free covers that copy.
static void put_alerts_of(struct api *a, const struct group *g, const struct alerting_rule *r)
{
    size_t left = r->alerts.count - alerting_count(r, ALERT_INACTIVE), start = a->body.n;
    if (left == 0)
        return;
    struct quota quota = {.budget = a->v->env->budget};
    json_member_array(&a->w, "alerts");
    map_each (const struct rule_alert, alert, &r->alerts) {
        if (!rule_alert_is_active(alert) || quota.is_exceeded)
            continue;
        size_t before = a->body.n;
        api_put_alert(a, g, r, alert);
        left--;
        quota.bytes = before - start > QUOTA_SMALL_BYTES ? before : before - start;
        quota_take(&quota, a->body.n - before);
    }
    json_array_end(&a->w);
    if (left)
        json_member_i64(&a->w, "alertsOmitted", (int64_t)left);
}

static void put_curl(struct api *a, const struct datasource *from, const struct rule *r,
                     const struct rule_update *u)
{
    defer(buf_done) struct buf line = {0};
    struct query_request request = rule_request(r, r->conf->expr, u->at);
    if (u->has_response && from->put_curl)
        from->put_curl(from->owner, &request, &line);
    json_member_str(&a->w, "curl", buf_str(&line));
}

static void put_updates(struct api *a, const struct group *g, const struct rule *r)
{
    const struct rule_update *u = rule_updates_at(&r->updates, 0);
    if (!u)
        return;
    json_member_array(&a->w, "updates");
    for (size_t i = 0; (u = rule_updates_at(&r->updates, i)) != NULL; i++) {
        json_object_begin(&a->w);
        api_put_time(a, "time", u->time);
        api_put_time(a, "at", u->at);
        json_member_i64(&a->w, "duration", u->duration);
        json_put_key(&a->w, S("error"));
        if (u->failure)
            json_put_str(&a->w, u->failure->error);
        else
            json_put_null(&a->w);
        if (u->failure && u->failure->cause.n)
            json_member_str(&a->w, "error_cause", u->failure->cause);
        json_member_i64(&a->w, "samples", u->samples);
        json_put_key(&a->w, S("series_fetched"));
        if (u->series_fetched >= 0)
            json_put_i64(&a->w, u->series_fetched);
        else
            json_put_null(&a->w);
        put_curl(a, &g->hooks->datasource, r, u);
        json_object_end(&a->w);
    }
    json_array_end(&a->w);
}

static void put_local_time(struct buf *b, const struct api *a, time_ns t)
{
    buf_put_time(b, t, env_utc_offset_s(a->v->env, t), 0);
}

// Returns the text for lastError: the `error` of the last evaluation, or a note that the evaluation
// is overdue. It also says if firing alerts are being resent from an older result.
static str rule_problem(struct api *a, const struct group *g, const struct any_rule *any, str error)
{
    const struct rule *r = any_rule_base(any);
    const struct rule_update *last = rule_last_outcome(r);
    time_ns late_since = group_rule_late_since(g, r);
    bool is_old = late_since != TIME_UNSET || (last && last->time != r->good_at);
    struct buf text = {.mem = a->x->mem};
    if (error.n) {
        buf_put(&text, error);
    } else if (late_since != TIME_UNSET) {
        buf_put(&text, S("no evaluation since "));
        put_local_time(&text, a, late_since);
        buf_put(&text, S(": the group still waits for the datasource's responses"));
    }
    if (is_old && any->alerting && alerting_may_repeat(any->alerting) &&
        alerting_count(any->alerting, ALERT_FIRING) > 0) {
        buf_put(&text, S("; its alerts are resent as of "));
        put_local_time(&text, a, r->good_at);
    }
    return buf_str(&text);
}

// Writes the warnings or infos of the datasource's last response.
static void put_notes(struct json_writer *w, const char *key, const str *notes, size_t count)
{
    if (count == 0)
        return;
    json_member_array(w, key);
    for (size_t i = 0; i < count; i++)
        json_put_str(w, notes[i]);
    json_array_end(w);
}

static void put_changes(struct json_writer *w, const struct rule_conf *conf)
{
    json_member_array(w, "overlay");
    for (size_t i = 0; i < conf->change_count; i++) {
        json_object_begin(w);
        json_member_str(w, "key", conf->changes[i].key);
        json_member_str(w, "before", conf->changes[i].before);
        json_member_str(w, "after", conf->changes[i].after);
        json_member_u64(w, "line", conf->changes[i].line);
        json_object_end(w);
    }
    json_array_end(w);
}

// Writes nothing while all targets work. Each target gets the samples of every recording rule.
static void put_write_failure(struct json_writer *w, const struct write_targets *targets)
{
    size_t failing = 0;
    for (size_t i = 0; i < targets->count; i++)
        failing += remote_write_stats(targets->items[i].writer).is_failing;
    if (failing == 0)
        return;
    json_member_object(w, "remoteWrite");
    json_member_u64(w, "failing", failing);
    json_member_u64(w, "targets", targets->count);
    json_object_end(w);
}

void api_put_rule(struct api *a, const struct group *g, const struct any_rule *any, str state,
                  bool with_alerts, bool with_updates)
{
    struct json_writer *w = &a->w;
    const struct rule *r = any_rule_base(any);
    const struct rule_update *last = rule_last_outcome(r);
    str problem = rule_problem(a, g, any, r->last_error);
    json_object_begin(w);
    json_member_str(w, "state", state);
    json_member_str(w, "name", r->conf->name);
    json_member_str(w, "query", r->conf->expr);
    json_member_seconds(w, "duration", any->alerting ? r->conf->for_ns : 0);
    json_member_seconds(w, "keep_firing_for", any->alerting ? r->conf->keep_firing_for_ns : 0);
    put_map(w, "labels", &r->labels);
    if (any->alerting)
        put_map(w, "annotations", &r->conf->annotations);
    json_member_str(w, "lastError", problem);
    if (last && last->failure && last->failure->cause.n)
        json_member_str(w, "lastErrorCause", rule_problem(a, g, any, last->failure->cause));
    json_member_seconds(w, "evaluationTime", last ? last->duration : 0);
    api_put_time(a, "lastEvaluation", last ? last->time : TIME_UNSET);
    if (any->alerting && with_alerts)
        put_alerts_of(a, g, any->alerting);
    json_member_str(w, "health", problem.n ? S("err") : S("ok"));
    json_member_str(w, "type", any->alerting ? S("alerting") : S("recording"));
    json_member_str(w, "datasourceType", rule_type_str(g->conf->type));
    json_member_nonempty(w, "datasource", g->conf->datasource);
    json_member_i64(w, "lastSamples", r->last_samples);
    if (r->last_series_fetched >= 0)
        json_member_i64(w, "lastSeriesFetched", r->last_series_fetched);
    if (r->partial_since != TIME_UNSET)
        api_put_time(a, "partialSince", r->partial_since);
    if (r->stale_since != TIME_UNSET)
        api_put_time(a, "staleSince", r->stale_since);
    if (any->recording)
        put_write_failure(w, &a->v->write);
    if (r->notes) {
        put_notes(w, "warnings", r->notes->items, r->notes->warning_count);
        put_notes(w, "infos", r->notes->items + r->notes->warning_count,
                  r->notes->count - r->notes->warning_count);
    }
    json_member_id(w, "id", r->conf->id);
    json_member_id(w, "group_id", g->conf->id);
    json_member_str(w, "group_name", g->conf->name);
    json_member_str(w, "file", g->file);
    if (r->conf->change_count)
        put_changes(w, r->conf);
    json_member_bool(w, "debug", any->alerting && r->conf->debug);
    json_member_i64(w, "max_updates_entries", (int64_t)r->updates.cap);
    if (with_updates)
        put_updates(a, g, r);
    json_object_end(w);
}

// ---- groups ------------------------------------------------------------------------------------

static void put_disabled_rules(struct json_writer *w, const struct group_conf *conf)
{
    json_member_array(w, "disabledRules");
    for (size_t i = 0; i < conf->disabled_count; i++) {
        json_object_begin(w);
        json_member_str(w, "name", conf->disabled[i].name);
        json_member_u64(w, "line", conf->disabled[i].line);
        json_object_end(w);
    }
    json_array_end(w);
}

void api_put_group_head(struct api *a, const struct group *g)
{
    struct json_writer *w = &a->w;
    json_member_seconds(w, "interval", g->conf->interval);
    api_put_time(a, "lastEvaluation", g->stats.last_evaluation);
    json_member_str(w, "type", rule_type_str(g->conf->type));
    json_member_id(w, "id", g->conf->id);
    json_member_str(w, "file", g->file);
    json_member_nonempty(w, "datasource", g->conf->datasource);
    json_member_nonempty(w, "tenant", g->conf->tenant);
    json_member_i64(w, "concurrency", g->conf->concurrency);
    if (g->conf->params.count) {
        json_member_array(w, "params");
        for (size_t i = 0; i < g->conf->params.count; i++) {
            const struct url_param *p = &g->conf->params.items[i];
            str value = is_secret_name(p->name) ? S("secret") : p->value;
            json_put_str(w, arena_printf(a->x->mem, "%.*s=%.*s", STR(p->name), STR(value)));
        }
        json_array_end(w);
    }
    put_headers(a, "headers", g->conf->headers, g->conf->header_count);
    put_headers(a, "notifier_headers", g->conf->notifier_headers, g->conf->notifier_header_count);
    put_map(w, "labels", &g->conf->labels);
    if (g->conf->disabled_count)
        put_disabled_rules(w, g->conf);
    if (g->conf->eval_offset)
        json_member_seconds(w, "eval_offset", g->conf->eval_offset);
    if (g->conf->eval_delay)
        json_member_seconds(w, "eval_delay", g->conf->eval_delay);
}
