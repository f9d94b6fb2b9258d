// SPDX-License-Identifier: Apache-2.0
#include "notify/templates/notify_data.h"

#include "notify/templates/ack_link.h"
#include "notify/templates/tplcache.h"
#include "notify/templates/tplfuncs.h"

// Sending a rendered text needs this many times its size in memory: its buffer grows by copying,
// and the text is then parsed, escaped or encoded, and copied for sending.
#define TEXT_EXPANSION    16
#define SCRATCH_EXPANSION 8 // a template may use this many times its output limit as working memory
// A text that grows by more than this with further alerts lists them.
#define COUNTS_BYTES_MAX 24

static struct gotime alert_time(struct zoned_time t)
{
    return t.t == TIME_UNSET ? gotime_zero() : gotime_from_zoned(t);
}

static str fingerprint_text(uint64_t fingerprint, struct arena *mem)
{
    char digits[16];
    struct buf b = {.p = digits, .cap = sizeof(digits), .max = sizeof(digits)};
    buf_put_hex64(&b, fingerprint);
    return arena_str(mem, buf_str(&b));
}

// The alerts' strings are scattered in memory. Short prefetch loops let the cache misses overlap.
static inline __attribute__((always_inline)) void prefetch(const struct notify_alert *alerts,
                                                           size_t count)
{
    for (size_t i = 0; i < count; i++) {
        __builtin_prefetch(alerts[i].labels);
        __builtin_prefetch(alerts[i].annotations);
        __builtin_prefetch(alerts[i].generator_url.p);
    }
    for (size_t i = 0; i < 2 * count; i++) {
        const struct labels *l = i % 2 ? alerts[i / 2].annotations : alerts[i / 2].labels;
        for (size_t k = 0; l && k < l->count; k++)
            __builtin_prefetch(l->values[k]);
    }
}

struct tpldata *notify_data(const struct integration *integration, const struct notify_message *m,
                            size_t alert_count)
{
    struct arena *mem = m->mem;
    struct tpldata *d = arena_new(mem, struct tpldata);
    struct tpldata_alert *alerts = arena_array(mem, struct tpldata_alert, alert_count + 1);
    prefetch(m->alerts, alert_count);
    for (size_t i = 0; i < alert_count; i++) {
        const struct notify_alert *a = &m->alerts[i];
        alerts[i] = (struct tpldata_alert){
            .status = a->is_resolved ? S("resolved") : S("firing"),
            .labels = tplkv_from_labels(a->labels, mem),
            .annotations = tplkv_from_labels(a->annotations, mem),
            .starts_at = alert_time(a->starts_at),
            .ends_at = alert_time(a->ends_at),
            .generator_url = a->generator_url,
            .fingerprint = fingerprint_text(a->labels->fingerprint, mem),
            .acknowledged_by = a->acknowledged_by,
            .is_over = a->role == ROLE_LATE_FIRING,
            .is_known = !role_is_change(a->role),
        };
    }
    struct ack_link *link = arena_new(mem, struct ack_link);
    *link = (struct ack_link){
        .context = integration->context, .alerts = m->alerts, .alert_count = m->alert_count};
    *d = (struct tpldata){
        .receiver = tpldata_quote_receiver(integration->receiver, mem),
        .alerts = alerts,
        .alert_count = alert_count,
        .group_key = m->group->group_key,
        .idempotency_key = m->key,
        .notification_reason = notify_reason_str(m->reason),
        .fallback_reason = m->fallback_reason,
        .escalation_wait = m->group->escalation_wait,
        .group_labels = tplkv_from_labels(m->group->group_labels, mem),
        .route_labels = tplkv_from_labels(m->route_labels, mem),
        .external_url = integration->context->external_url,
        .ack_link = link,
        .are_route_labels_rendered = true,
    };
    notify_data_summarize(d, m);
    d->rest_count = m->rest == REST_IGNORED ? 0 : m->truncated_count;
    if (d->rest_count > 0) { // the link covers the alerts that are only counted
        link->alerts = m->all_alerts;
        link->alert_count += d->rest_count;
    }
    if (d->rest_count > 0 && m->rest == REST_RENDERED) {
        struct notify_message whole = *m;
        whole.alerts = link->alerts;
        whole.alert_count = link->alert_count;
        whole.truncated_count = 0;
        d->whole = notify_data(integration, &whole, whole.alert_count);
    }
    return d;
}

// Removes the pairs that `l` (NULL: empty) lacks.
static void keep_shared(struct tplkv *common, const struct labels *l)
{
    struct label *items = (struct label *)common->items;
    size_t kept = 0;
    for (size_t i = 0; l && i < common->count; i++) {
        bool is_found = false;
        if (str_eq(labels_value(l, items[i].name, &is_found), items[i].value) && is_found)
            items[kept++] = items[i];
    }
    common->count = kept;
}

void notify_data_summarize(struct tpldata *d, const struct notify_message *m)
{
    tpldata_summarize(d, m->mem);
    if (m->is_firing)
        d->status = S("firing");
    for (size_t i = 0; m->truncated_count > 0 && i < m->alert_count + m->truncated_count; i++) {
        keep_shared(&d->common_labels, m->all_alerts[i].labels);
        keep_shared(&d->common_annotations, m->all_alerts[i].annotations);
    }
}

size_t notify_data_alert_bytes(size_t label_count)
{
    const size_t fingerprint_bytes = 32;
    return sizeof(struct tpldata_alert) + fingerprint_bytes + label_count * sizeof(struct label);
}

size_t notify_mean_label_count(const struct notify_message *m)
{
    size_t sum = 0;
    for (const struct notify_alert *a = m->alerts; a < m->alerts + m->alert_count; a++)
        sum += a->labels->count + (a->annotations ? a->annotations->count : 0);
    return sum ? (sum - 1) / m->alert_count + 1 : 0;
}

// ---- rendering ---------------------------------------------------------------------------------

struct rendering {
    const struct notify_context *context;
    struct tplcache *cache;
    const struct tpl_set *templates;
    const struct tpldata *data;
    struct arena *mem;
    str text;
    bool *ret_is_long; // may be NULL; set if the output has passed its limit
};

// Renders with an output limit of bytes_max. A failure leaves nothing allocated in the arena.
static bool render_within(const struct rendering *r, size_t bytes_max, str *ret, struct err *err)
{
    const struct notify_context *c = r->context;
    struct tplfuncs_context context = {
        .now = env_now(c->env),
        .since_start = env_mono(c->env) - c->started_at,
        .local = c->local,
        .find_zone = c->find_zone,
        .owner = c->zones,
    };
    const struct tpl_limits limits = {.output_bytes = bytes_max,
                                      .memory_bytes =
                                          MIN(bytes_max * SCRATCH_EXPANSION, TPL_MEMORY_BYTES_MAX)};
    struct tpl_run run = {tpldata_value(r->data), r->mem, &context, &limits, c->local,
                          r->data->escape};
    struct arena_mark mark = arena_mark(r->mem);
    struct buf out = {.mem = r->mem};
    bool ok = r->cache ? tplcache_render(r->cache, r->text, &run, &out, err)
                       : tpl_render(r->templates, r->text, &run, &out, err);
    *ret = ok && out.n ? buf_str(&out) : S("");
    if (r->ret_is_long)
        *r->ret_is_long = out.n > bytes_max;
    if (!ok)
        arena_rewind(r->mem, mark);
    return ok;
}

static size_t affordable_text_bytes(struct budget *budget)
{
    size_t bytes = TPL_OUTPUT_BYTES_MAX;
    while (bytes > NOTIFY_TEXT_SMALL_BYTES &&
           !budget_take_leaving(budget, BUDGET_WORK, BUDGET_STEP_BYTES, bytes * TEXT_EXPANSION))
        bytes /= 2;
    return bytes;
}

// Renders with a limit of NOTIFY_TEXT_SMALL_BYTES, which nearly all texts fit. Only a text that
// exceeds it is rendered again, with as high a limit as the memory budget allows.
static bool render(const struct rendering *r, str *ret, struct err *err)
{
    struct budget *budget = r->context->env->budget;
    if (!budget)
        return render_within(r, TPL_OUTPUT_BYTES_MAX, ret, err);
    if (render_within(r, NOTIFY_TEXT_SMALL_BYTES, ret, err))
        return true;
    if (err->code != ERR_LIMIT)
        return false;
    size_t bytes_max = affordable_text_bytes(budget);
    if (bytes_max > NOTIFY_TEXT_SMALL_BYTES) {
        err_clear(err);
        if (render_within(r, bytes_max, ret, err))
            return true;
    }
    if (err->code == ERR_LIMIT && bytes_max < TPL_OUTPUT_BYTES_MAX)
        err_wrap(err, "the memory budget has room for a text of %zu bytes", bytes_max);
    return false;
}

// In a shortened notification, a text that lists no alerts is rendered with all of them, so that
// its counts and conditions are the whole group's.
static bool render_for_group(struct rendering r, str *ret, struct err *err)
{
    str whole;
    struct err too_long = ERR_INIT;
    if (!render(&r, ret, err))
        return false;
    if (!r.data->whole)
        return true;
    struct tpldata data = *r.data->whole;
    data.escape = r.data->escape;
    r.data = &data;
    if (render_within(&r, NOTIFY_TEXT_SMALL_BYTES, &whole, &too_long) &&
        whole.n <= ret->n + COUNTS_BYTES_MAX)
        *ret = whole;
    return true;
}

static struct rendering rendering_of(const struct integration *integration,
                                     const struct notify_message *m, const struct tpldata *data,
                                     str text, bool is_html)
{
    const struct notify_context *c = integration->context;
    return (struct rendering){.context = c,
                              .cache = is_html ? c->html_texts : c->texts,
                              .templates = is_html ? c->html_templates : c->templates,
                              .data = data,
                              .mem = m->mem,
                              .text = text};
}

bool notify_render(const struct integration *integration, const struct notify_message *m,
                   const struct tpldata *data, str text, str *ret, struct err *err)
{
    *ret = text;
    return !str_contains(text, S("{{")) ||
           render_for_group(rendering_of(integration, m, data, text, false), ret, err);
}

bool notify_render_html(const struct integration *integration, const struct notify_message *m,
                        const struct tpldata *data, str text, str *ret, struct err *err)
{
    *ret = text; // any but an empty text goes through the HTML engine, even without actions
    return text.n == 0 ||
           render_for_group(rendering_of(integration, m, data, text, true), ret, err);
}

bool notify_text_is_long(const struct integration *integration, const struct notify_message *m,
                         const struct tpldata *data, str text, bool is_html)
{
    bool is_long = false;
    struct err ignored = ERR_INIT;
    struct rendering r = rendering_of(integration, m, data, text, is_html);
    r.ret_is_long = &is_long;
    render_within(&r, NOTIFY_TEXT_SMALL_BYTES, &text, &ignored);
    return is_long;
}
