// SPDX-License-Identifier: Apache-2.0
#include "vmalert/notifiers/destination.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"
#include "base/service/client_auth.h"
#include "vmalert/notifiers/notifier_hold.h"

#define EMPTY_SET_SLOTS_MAX 1024 // an empty set keeps that much room for the next evaluation

// ---- headers -----------------------------------------------------------------------------------

// Those of a group that have an effect: each name once.
struct header_set {
    struct http_header *items; // heap; the texts are borrowed
    size_t count;
    uint64_t hash;
};

static void header_set_done(struct header_set *s)
{
    mem_free(s->items);
}

static struct header_set header_set_of(const struct group_conf *group)
{
    struct header_set s = {0};
    if (group->notifier_header_count == 0)
        return s;
    s.items = mem_array(struct http_header, group->notifier_header_count);
    for (size_t i = 0; i < group->notifier_header_count; i++) {
        const struct http_header *h = &group->notifier_headers[i];
        if (h->name.n)
            headers_set(s.items, &s.count, h->name, h->value);
    }
    for (size_t i = 0; i < s.count; i++)
        s.hash += xxh64(s.items[i].value);
    return s;
}

static bool has_header(const struct destination *d, const struct http_header *h)
{
    for (size_t i = 0; i < d->header_count; i++) {
        if (str_eq_nocase(d->headers[i].name, h->name))
            return str_eq(d->headers[i].value, h->value);
    }
    return false;
}

static bool has_headers(const void *item, const void *key)
{
    const struct destination *d = item;
    const struct header_set *s = key;
    for (size_t i = 0; i < s->count; i++) {
        if (!has_header(d, &s->items[i]))
            return false;
    }
    return d->header_count == s->count;
}

static str copy_text(char **to, str text)
{
    str copy = str_from(*to, text.n);
    if (text.n)
        *to = mempcpy(*to, text.p, text.n);
    return copy;
}

// A destination outlives the rule files that named it.
static struct http_header *copy_headers(const struct header_set *s)
{
    size_t bytes = s->count * sizeof(*s->items);
    for (size_t i = 0; i < s->count; i++)
        bytes += s->items[i].name.n + s->items[i].value.n;
    struct http_header *copies = mem_alloc(MAX(bytes, 1));
    char *texts = (char *)(copies + s->count);
    for (size_t i = 0; i < s->count; i++) {
        copies[i].name = copy_text(&texts, s->items[i].name);
        copies[i].value = copy_text(&texts, s->items[i].value);
    }
    return copies;
}

struct destination *destination_new(struct notifier_queue *q, const struct group_conf *group)
{
    defer(header_set_done) struct header_set set = header_set_of(group);
    struct destination *d = mem_new(struct destination);
    d->queue = q;
    d->headers = copy_headers(&set);
    d->header_count = set.count;
    d->hash = set.hash;
    d->emptied_at = env_mono(q->all->env) - NOTIFIER_REQUEST_GAP;
    list_init(&d->parts);
    send_order_init(&d->order);
    return d;
}

void destination_free(struct destination *d)
{
    assert(destination_is_idle(d) && !d->hold && !timer_is_set(&d->gap));
    send_order_done(&d->order);
    map_done(&d->waiting);
    map_done(&d->in_flight);
    map_done(&d->blocked);
    mem_free(d->headers);
    mem_free(d);
}

struct destination *destination_find(const struct map *by_hash, const struct group_conf *group)
{
    defer(header_set_done) struct header_set set = header_set_of(group);
    return map_find(by_hash, set.hash, has_headers, &set);
}

struct http_header *destination_headers(const struct destination *d, struct http_header first,
                                        size_t *ret_count)
{
    const struct group_conf group = {.notifier_headers = d->headers,
                                     .notifier_header_count = d->header_count};
    return notifier_headers(d->queue->notifier, &group, first, ret_count);
}

// ---- sets of notices ---------------------------------------------------------------------------

static uint64_t hash_of(const struct notice *notice)
{
    return labels_hash(notice->alert->labels);
}

static bool has_labels(const void *item, const void *labels)
{
    return ((const struct notice *)item)->alert->labels == labels;
}

static struct notice *find_same_alert(const struct map *set, const struct notice *notice)
{
    return map_find(set, hash_of(notice), has_labels, notice->alert->labels);
}

static void remove_from(struct map *set, struct notice *notice)
{
    map_remove_item(set, hash_of(notice), notice);
    if (set->count == 0 && set->slot_cap > EMPTY_SET_SLOTS_MAX)
        map_done(set);
}

static void move(struct notice *notice, struct map *from, struct map *to)
{
    remove_from(from, notice);
    map_insert(to, hash_of(notice), notice);
}

static void drop(struct map *set, struct notice *notice)
{
    remove_from(set, notice);
    notices_unref(notice->all);
}

// ---- alerts ------------------------------------------------------------------------------------

static void mark_missed(const struct destination *d, struct notice *notice)
{
    notice->alert->missed_by |= d->queue->notifier->bit;
}

// A resolution does not replace another rule's firing alert, nor a remembered notice an observed
// one, unless that has waited beyond its endsAt.
static bool outranks(const struct notice *older, const struct notice *newer, struct env *env)
{
    bool is_weaker = (newer->is_remembered && !older->is_remembered) ||
                     (older->alert != newer->alert && older->is_firing && !newer->is_firing);
    return is_weaker && (!older->is_firing || older->end > env_now(env));
}

static void add_to_order(struct destination *d, const struct notice *waiting)
{
    send_order_add(&d->order, waiting->all->rule_key, waiting->alert->labels);
}

bool destination_has_memory(const struct destination *d, const struct notices *notices,
                            size_t queued_count)
{
    uint64_t each = notices->bytes / MAX(notices->count, 1) + MAP_ITEM_BYTES;
    return quota_take_queued(d->queue->all->env->budget, queued_count * each,
                             notices->count * each);
}

void destination_put(struct destination *d, struct notice *notice, bool has_memory)
{
    const struct notifier_queues *all = d->queue->all;
    struct map *set = find_same_alert(&d->in_flight, notice) ? &d->blocked : &d->waiting;
    struct notice *older = find_same_alert(set, notice);
    if (!older && (!has_memory || destination_waiting_count(d) >= all->waiting_max)) {
        destination_postpone(d, notice);
    } else if (!older) {
        notices_ref(notice->all);
        map_insert(set, hash_of(notice), notice);
        if (set == &d->waiting)
            add_to_order(d, notice);
    } else if (outranks(older, notice, all->env)) {
        mark_missed(d, notice);
    } else {
        notices_ref(notice->all);
        map_replace_item(set, hash_of(notice), older, notice);
        notices_unref(older->all);
    }
}

void destination_postpone(struct destination *d, struct notice *notice)
{
    struct notifier *n = d->queue->notifier;
    mark_missed(d, notice);
    n->stats.put_off++;
    if (!d->is_full)
        log_printf(&d->queue->all->env->log, LOG_ERROR, LOG_WHERE,
                   "%zu alerts wait for addr \"%.*s\"; others are sent at their next evaluation",
                   destination_waiting_count(d) + notifier_hold_count(d->hold), STR(n->shown));
    d->is_full = true;
}

struct notice *destination_first(const struct destination *d)
{
    const struct labels *labels = send_order_first(&d->order);
    return labels ? map_find(&d->waiting, labels_hash(labels), has_labels, labels) : NULL;
}

void destination_take_first(struct destination *d, struct notice *first)
{
    send_order_remove_first(&d->order);
    move(first, &d->waiting, &d->in_flight);
    d->is_full &= d->waiting.count > 0;
}

void destination_note_missed(struct destination *d, struct notice *in_flight)
{
    const struct notice *newer = find_same_alert(&d->blocked, in_flight);
    if (!newer || newer->alert != in_flight->alert)
        mark_missed(d, in_flight);
}

void destination_release(struct destination *d, struct notice *in_flight)
{
    struct notice *newer = find_same_alert(&d->blocked, in_flight);
    if (newer) {
        move(newer, &d->blocked, &d->waiting);
        add_to_order(d, newer);
    }
    drop(&d->in_flight, in_flight);
}

void destination_drop_waiting(struct destination *d)
{
    send_order_done(&d->order);
    map_each (struct notice, notice, &d->waiting)
        drop(&d->waiting, notice);
    map_each (struct notice, notice, &d->blocked)
        drop(&d->blocked, notice);
}

static void drop_remembered_in(struct destination *d, struct map *set)
{
    map_each (struct notice, notice, set) {
        if (!notice->is_remembered)
            continue;
        mark_missed(d, notice);
        drop(set, notice);
    }
}

void destination_drop_remembered(struct destination *d)
{
    drop_remembered_in(d, &d->waiting);
    drop_remembered_in(d, &d->blocked);
    send_order_done(&d->order);
    map_each (const struct notice, notice, &d->waiting)
        add_to_order(d, notice);
}

size_t destination_waiting_count(const struct destination *d)
{
    return (size_t)d->waiting.count + d->blocked.count;
}

bool destination_is_idle(const struct destination *d)
{
    return d->waiting.count == 0 && d->in_flight.count == 0;
}

// ---- health ------------------------------------------------------------------------------------

static void describe(const struct destination *d, const struct group_conf *group, struct buf *text)
{
    buf_printf(text, "addr \"%.*s\"", STR(d->queue->notifier->shown));
    if (d->header_count)
        buf_printf(text, " with the headers of group \"%.*s\"", STR(group->name));
}

void destination_note_success(struct destination *d, const struct group_conf *group)
{
    defer(buf_done) struct buf name = {0}, since = {0};
    mem_free(take(&d->queue->notifier->last_error));
    if (d->health == DESTINATION_HEALTHY)
        return;
    d->health = DESTINATION_HEALTHY;
    describe(d, group, &name);
    buf_put_time(&since, d->failing_since, 0, 0);
    log_printf(&d->queue->all->env->log, LOG_INFO, LOG_WHERE,
               "%.*s accepts alerts again; it had failed since %.*s", STR(buf_str(&name)),
               STR(buf_str(&since)));
}

void destination_note_failure(struct destination *d, const struct group_conf *group,
                              enum destination_health health, const struct err *err)
{
    defer(buf_done) struct buf name = {0}, since = {0};
    struct notifier *n = d->queue->notifier;
    struct env *env = d->queue->all->env;
    bool is_first = d->health == DESTINATION_HEALTHY;
    d->health = health;
    mem_free(n->last_error);
    n->last_error = mem_dup(err_str(err));
    if (is_first)
        d->failing_since = env_now(env);
    else if (env_mono(env) - d->logged_at < DESTINATION_LOG_INTERVAL)
        return;
    d->logged_at = env_mono(env);
    describe(d, group, &name);
    buf_put_time(&since, d->failing_since, 0, 0);
    log_printf(&env->log, LOG_ERROR, LOG_WHERE,
               "notifier failure: failed to send alerts to %.*s: %.*s; since %.*s, sent again at "
               "each evaluation",
               STR(buf_str(&name)), STR(err_str(err)), STR(buf_str(&since)));
}

void destination_note_shedding(struct destination *d, const struct group_conf *group,
                               uint64_t count, str cause)
{
    defer(buf_done) struct buf name = {0};
    struct notifier *n = d->queue->notifier;
    struct notifier_shedding *s = &n->shedding;
    struct env *env = d->queue->all->env;
    n->stats.rejected += count;
    mem_free(s->cause);
    s->cause = mem_dup(cause);
    s->shown_until = env_mono(env) + NOTIFIER_SHEDDING_SHOWN;
    if (env_mono(env) < s->next_log_at)
        return;
    s->next_log_at = env_mono(env) + DESTINATION_LOG_INTERVAL;
    describe(d, group, &name);
    log_printf(&env->log, LOG_WARN, LOG_WHERE,
               "%.*s has rejected %llu new alerts and accepted the others; they are sent again at "
               "each evaluation: %.*s",
               STR(buf_str(&name)), (unsigned long long)count, STR(cause));
}
