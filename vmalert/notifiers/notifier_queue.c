// SPDX-License-Identifier: Apache-2.0
#include "vmalert/notifiers/notifier_queue.h"

#include "base/core/alloc.h"
#include "vmalert/notifiers/notifier_body.h"
#include "vmalert/notifiers/notifier_hold.h"

#define REMEMBERED_TAIL S(",\"remembered\":true}") // in the place of the closing brace

struct notifier_request {
    struct list link; // in `all`
    struct notifier_requests *all;
    struct notifier *to;  // one reference
    struct notice **told; // one reference to the notices of each
    size_t count;
    bool is_mixed; // of more than one evaluation
    mono_ns started;
    struct span *span;
    struct http_call *call; // NULL: it is answered
    struct timer gap;
};

// ---- waiting -----------------------------------------------------------------------------------

// Equal labels are one alert to the notifier, whichever rule they are from.
static bool is_about(const void *item, const void *labels)
{
    return ((const struct notice *)item)->alert->labels == labels;
}

static struct notice *find_waiting(const struct notifier_queue *q, const struct labels *labels)
{
    return map_find(&q->waiting, labels_hash(labels), is_about, labels);
}

static void put_off(struct notifier *n, struct notice *notice)
{
    notice->alert->missed_by |= n->bit;
    n->stats.put_off++;
    if (!n->queue.is_full)
        log_printf(&n->queue.requests->env->log, LOG_ERROR, LOG_WHERE,
                   "%u alerts wait for addr \"%.*s\"; it is told about others at their next "
                   "evaluation",
                   n->queue.waiting.count, STR(n->shown));
    n->queue.is_full = true;
}

// An observed notice is replaced by a remembered one only when it has waited beyond its endsAt.
static bool outranks(const struct notice *older, const struct notice *newer, struct env *env)
{
    return newer->is_remembered && !older->is_remembered &&
           (!older->is_firing || older->end > env_now(env));
}

static void put(struct notifier *n, struct notice *notice)
{
    struct notifier_queue *q = &n->queue;
    const struct labels *labels = notice->alert->labels;
    struct notice *older = find_waiting(q, labels);
    if (!older && q->waiting.count >= q->requests->waiting_max) {
        put_off(n, notice);
        return;
    }
    if (older && outranks(older, notice, q->requests->env)) {
        notice->alert->missed_by |= n->bit;
        return;
    }
    notices_ref(notice->all);
    if (older) {
        map_replace_item(&q->waiting, labels_hash(labels), older, notice);
        notices_unref(older->all);
    } else {
        map_insert(&q->waiting, labels_hash(labels), notice);
    }
}

// They come back with their next evaluation.
static void drop_remembered(struct notifier *n)
{
    map_each (struct notice, notice, &n->queue.waiting) {
        if (!notice->is_remembered)
            continue;
        notice->alert->missed_by |= n->bit;
        map_remove_item(&n->queue.waiting, labels_hash(notice->alert->labels), notice);
        notices_unref(notice->all);
    }
}

static void drop_waiting(struct notifier_queue *q)
{
    map_each (struct notice, notice, &q->waiting)
        notices_unref(notice->all);
    map_done(&q->waiting);
}

// ---- a request ---------------------------------------------------------------------------------

static bool may_travel_together(const struct notifier_queue *q, const struct notices *a,
                                const struct notices *b)
{
    if (a == b)
        return true;
    if (a->trace.id != b->trace.id) // a request can be part of one trace
        return false;
    bool has_headers = a->group->notifier_header_count || b->group->notifier_header_count;
    return !q->is_apart && (a->group == b->group || !has_headers);
}

static size_t body_bytes(const struct notice *notice)
{
    return notice->json.n + 1 + (notice->is_remembered ? REMEMBERED_TAIL.n : 0);
}

// From the front, as many as fit into one request.
static void take_waiting(struct notifier_queue *q, struct notifier_request *r)
{
    struct notice *notice;
    size_t bytes = 2;
    size_t cap = 0;
    for (size_t at = 0; (notice = map_next(&q->waiting, &at)) != NULL;) {
        const struct notices *first = r->count ? r->told[0]->all : notice->all;
        bytes += body_bytes(notice);
        if (!may_travel_together(q, first, notice->all) ||
            (r->count && bytes > NOTIFIER_BODY_BYTES_MAX))
            return;
        r->is_mixed |= notice->all != first;
        if (r->count == cap) {
            cap = MAX(2 * cap, 16);
            r->told = mem_resize(r->told, cap, sizeof(struct notice *));
        }
        r->told[r->count++] = notice;
        map_remove_item(&q->waiting, labels_hash(notice->alert->labels), notice);
    }
}

static void put_body(struct buf *b, const struct notifier_request *r)
{
    size_t bytes = 2;
    for (size_t i = 0; i < r->count; i++)
        bytes += body_bytes(r->told[i]);
    buf_reserve(b, bytes);
    buf_put_c(b, '[');
    for (size_t i = 0; i < r->count; i++) {
        str json = r->told[i]->json;
        if (json.n && b->n > 1)
            buf_put_c(b, ',');
        buf_put(b, json);
        if (json.n && r->told[i]->is_remembered) {
            b->n--;
            buf_put(b, REMEMBERED_TAIL);
        }
    }
    buf_put_c(b, ']');
}

static void on_response(void *owner, const struct http_response *response, const struct err *why);

static void request_start(struct notifier_request *r)
{
    const struct notifier_options *opt = &r->to->opt;
    const struct group_conf *group = r->told[0]->all->group;
    struct buf body = {0};
    size_t count;
    struct http_header *headers = notifier_headers(
        r->to, group, (struct http_header){S("Content-Type"), S("application/json")}, &count);
    r->span = span_http_begin(r->told[0]->all->trace, S("POST"), headers, &count);
    put_body(&body, r);
    const struct http_request request = {
        .method = S("POST"),
        .url = r->to->url,
        .headers = headers,
        .header_count = count,
        .body = buf_str(&body),
        .timeout = opt->timeout,
        .conf = opt->conf,
        .requester = r->to,
        .new_connection = r->to->last_error != NULL,
    };
    r->started = env_mono(r->all->env);
    r->to->stats.sent += r->count;
    r->call = env_http(r->all->env, &request, on_response, r);
    buf_done(&body);
    mem_free(headers);
}

static void request_free(struct notifier_request *r)
{
    for (size_t i = 0; i < r->count; i++)
        notices_unref(r->told[i]->all);
    env_timer_cancel(r->all->env, &r->gap);
    list_remove(&r->link);
    span_end(r->span);
    notifier_unref(r->to);
    mem_free(r->told);
    mem_free(r);
}

static void send_waiting(struct notifier *n)
{
    struct notifier_queue *q = &n->queue;
    if (q->waiting.count == 0) {
        map_done(&q->waiting);
        q->is_apart = q->is_full = false;
        return;
    }
    struct notifier_request *r = mem_new(struct notifier_request);
    r->all = q->requests;
    r->to = notifier_ref(n);
    q->request = r;
    list_append(&q->requests->list, &r->link);
    take_waiting(q, r);
    request_start(r);
}

// ---- how it ended ------------------------------------------------------------------------------

static void note_success(struct notifier *n, const struct env *env)
{
    struct buf since = {0};
    if (!n->last_error)
        return;
    buf_put_time(&since, n->failing_since, 0, 0);
    log_printf(&env->log, LOG_INFO, LOG_WHERE,
               "addr \"%.*s\" takes alerts again; it failed since %.*s", STR(n->shown),
               STR(buf_str(&since)));
    buf_done(&since);
    mem_free(take(&n->last_error));
}

static bool accepts_remembered(const struct http_response *response)
{
    str rest = http_header_find(response->headers, response->header_count, S("Tocsin-Accepts"));
    for (str word; rest.n;) {
        str_cut(rest, ',', &word, &rest);
        if (str_eq(str_trim(word), S("remembered")))
            return true;
    }
    return false;
}

// Only a success says what the notifier accepts: an error may come from a proxy.
static void request_succeeded(struct notifier_request *r, const struct http_response *response)
{
    struct notifier *n = r->to;
    bool did_accept = n->accepts_remembered;
    n->accepts_remembered = accepts_remembered(response);
    if (did_accept && !n->accepts_remembered)
        drop_remembered(n);
    time_ns now = env_now(r->all->env);
    struct notifier_hold *hold = notifier_hold_find(n, r->told[0]->all);
    for (size_t i = 0; i < r->count; i++) {
        const struct notice *notice = r->told[i];
        if (!notice->is_firing || notice->end > now) // an expired copy starts nothing
            notice_settle(notice, n);
        if (hold)
            notifier_hold_on_delivered(hold, notice);
    }
    note_success(n, r->all->env);
}

static void note_failure(struct notifier *n, struct env *env, const struct err *err)
{
    mono_ns now = env_mono(env);
    struct buf since = {0};
    bool is_first = !n->last_error;
    mem_free(n->last_error);
    n->last_error = mem_dup(err_str(err));
    if (!is_first && now - n->complained_at < NOTIFIER_COMPLAINT_INTERVAL)
        return;
    if (is_first)
        n->failing_since = env_now(env);
    n->complained_at = now;
    buf_put_time(&since, n->failing_since, 0, 0);
    log_printf(&env->log, LOG_ERROR, LOG_WHERE,
               "notifier failure: failed to send alerts to addr \"%.*s\": %.*s; since %.*s, sent "
               "again at each evaluation",
               STR(n->shown), STR(err_str(err)), STR(buf_str(&since)));
    buf_done(&since);
}

// Each comes back: at once, or with its next evaluation; unless something newer waits already.
static void tell_again(struct notifier_request *r, bool is_at_once)
{
    struct notifier *n = r->to;
    for (size_t i = 0; i < r->count; i++) {
        struct notice *notice = r->told[i];
        if (find_waiting(&n->queue, notice->alert->labels))
            continue;
        if (is_at_once && !notice->is_remembered)
            put(n, notice);
        else
            notice->alert->missed_by |= n->bit;
    }
}

// Of what was sent, not of the sender or the place.
static bool is_refusal(int status)
{
    return status == 400 || status == 413 || status == 422;
}

static void request_failed(struct notifier_request *r, const struct err *err, bool is_refused)
{
    struct notifier *n = r->to;
    bool may_be_one_rules_fault = is_refused && r->is_mixed && n->queue.requests;
    n->stats.errors += r->count;
    if (may_be_one_rules_fault)
        n->queue.is_apart = true;
    else
        note_failure(n, r->all->env, err);
    tell_again(r, may_be_one_rules_fault);
}

static void request_end(void *owner)
{
    struct notifier_request *r = owner;
    struct notifier_requests *all = r->all;
    r->to->queue.request = NULL;
    if (r->to->queue.requests)
        send_waiting(r->to);
    request_free(r);
    if (all->on_idle && list_is_empty(&all->list))
        all->on_idle(all->owner);
}

static void on_response(void *owner, const struct http_response *response, const struct err *why)
{
    struct notifier_request *r = owner;
    struct notifier_requests *all = r->all;
    struct notifier *n = r->to;
    struct err err = ERR_INIT;
    dur_ns took = env_mono(all->env) - r->started;
    r->call = NULL;
    span_http_end(take(&r->span), response, why);
    if (n->stats.duration)
        vmrange_observe(n->stats.duration, dur_to_seconds(took));
    if (response && response->status / 100 == 2) {
        request_succeeded(r, response);
    } else if (response) {
        err_set(&err, ERR_INVALID, "invalid SC %d from \"%.*s\"; response body: %.*s",
                response->status, STR(n->shown), STR(response->body));
        request_failed(r, &err, is_refusal(response->status));
    } else {
        err = *why;
        err_wrap(&err, "Post \"%.*s\"", STR(n->shown));
        request_failed(r, &err, false);
    }
    timer_init(&r->gap, request_end, r);
    if (took < NOTIFIER_REQUEST_GAP && n->queue.waiting.count < NOTIFIER_PLENTY)
        env_timer_after(all->env, &r->gap, NOTIFIER_REQUEST_GAP - took);
    else
        request_end(r);
}

// ---- for the set -------------------------------------------------------------------------------

void notifier_queue_put(struct notifier *n, struct notices *notices)
{
    struct notifier_hold *hold = notifier_hold_find(n, notices);
    for (size_t i = 0; i < notices->count; i++) {
        struct notice *notice = &notices->items[i];
        if (!(notice->to & n->bit))
            continue;
        bool is_direct =
            !notice->is_remembered || (n->accepts_remembered && !notice->alert->withdrawn_below);
        if (!is_direct && (notice->is_firing || notice_is_owed(notice, n))) {
            hold = hold ? hold : notifier_hold_new(n, notices);
            if (!notifier_hold_put(hold, notice))
                put_off(n, notice);
            continue;
        }
        if (hold)
            notifier_hold_remove(hold, notice);
        if (is_direct)
            put(n, notice);
    }
    notifier_queue_send(n);
}

void notifier_queue_release(struct notifier *n, struct notice *notice)
{
    put(n, notice);
}

void notifier_queue_send(struct notifier *n)
{
    if (!n->queue.request)
        send_waiting(n);
}

void notifier_queue_leave(struct notifier *n)
{
    notifier_holds_free(n);
    drop_waiting(&n->queue);
    n->queue.requests = NULL;
}

void notifier_requests_cancel(struct notifier_requests *r)
{
    list_each_safe (link, &r->list) {
        struct notifier_request *request = list_item(link, struct notifier_request, link);
        request->to->queue.request = NULL;
        env_http_cancel(r->env, request->call);
        request_free(request);
    }
}
