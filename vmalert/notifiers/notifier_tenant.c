// SPDX-License-Identifier: Apache-2.0
#include "vmalert/notifiers/notifier_tenant.h"

#include "base/core/containers/hash.h"
#include "base/core/memory/alloc.h"
#include "base/service/client_auth.h"
#include "vmalert/notifiers/notifier_withheld.h"

#define EMPTY_SET_SLOTS_MAX 1024 // an empty set keeps at most this capacity

// ---- headers -----------------------------------------------------------------------------------

// A group's effective notifier_headers, with each name once.
struct header_set {
    struct http_header *items; // heap; the strings are borrowed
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

static bool has_header(const struct notifier_tenant *tenant, const struct http_header *h)
{
    for (size_t i = 0; i < tenant->header_count; i++) {
        if (str_eq_nocase(tenant->headers[i].name, h->name))
            return str_eq(tenant->headers[i].value, h->value);
    }
    return false;
}

static bool has_headers(const void *item, const void *key)
{
    const struct notifier_tenant *tenant = item;
    const struct header_set *s = key;
    for (size_t i = 0; i < s->count; i++) {
        if (!has_header(tenant, &s->items[i]))
            return false;
    }
    return tenant->header_count == s->count;
}

static str copy_text(char **to, str text)
{
    str copy = str_from(*to, text.n);
    if (text.n)
        *to = mempcpy(*to, text.p, text.n);
    return copy;
}

// The headers are copied because a tenant outlives the rule files that define them.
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

struct notifier_tenant *notifier_tenant_new(struct notifier_queue *q,
                                            const struct group_conf *group)
{
    defer(header_set_done) struct header_set set = header_set_of(group);
    struct notifier_tenant *tenant = mem_new(struct notifier_tenant);
    tenant->queue = q;
    tenant->headers = copy_headers(&set);
    tenant->header_count = set.count;
    tenant->hash = set.hash;
    tenant->emptied_at = env_mono(q->all->env) - NOTIFIER_REQUEST_GAP;
    list_init(&tenant->parts);
    send_order_init(&tenant->order);
    return tenant;
}

void notifier_tenant_free(struct notifier_tenant *tenant)
{
    assert(notifier_tenant_is_idle(tenant) && !tenant->withheld && !timer_is_set(&tenant->gap));
    send_order_done(&tenant->order);
    map_done(&tenant->waiting);
    map_done(&tenant->in_flight);
    map_done(&tenant->blocked);
    mem_free(tenant->headers);
    mem_free(tenant);
}

struct notifier_tenant *notifier_tenant_find(const struct map *by_hash,
                                             const struct group_conf *group)
{
    defer(header_set_done) struct header_set set = header_set_of(group);
    return map_find(by_hash, set.hash, has_headers, &set);
}

struct http_header *notifier_tenant_headers(const struct notifier_tenant *tenant,
                                            struct http_header first, size_t *ret_count)
{
    const struct group_conf group = {.notifier_headers = tenant->headers,
                                     .notifier_header_count = tenant->header_count};
    return notifier_headers(tenant->queue->notifier, &group, first, ret_count);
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

static void mark_missed(const struct notifier_tenant *tenant, struct notice *notice)
{
    notice->alert->missed_by |= tenant->queue->notifier->bit;
}

// Returns whether a queued notice must be kept instead of a newer one with the same labels. A
// resolution does not replace another rule's firing alert. A notice without a fresh evaluation
// (remembered) does not replace one that had one. Neither applies if the older notice is firing and
// its endsAt has passed.
static bool outranks(const struct notice *older, const struct notice *newer, struct env *env)
{
    bool is_weaker = (newer->is_remembered && !older->is_remembered) ||
                     (older->alert != newer->alert && older->is_firing && !newer->is_firing);
    return is_weaker && (!older->is_firing || older->end > env_now(env));
}

static bool is_urgent(const struct notifier_tenant *tenant, const struct notice *notice)
{
    dur_ns lifetime = sub_saturated(notice->end, notice->all->evaluated_at);
    if (notice->is_firing && lifetime < NOTIFIER_URGENT_LIFETIME) // it might expire while it waits
        return true;
    if (tenant->accepts_remembered) // this is Tocsin's Alertmanager
        return false;
    // One rule fires NodeDown, and the next one fires an alert that NodeDown inhibits. If both come
    // in one request, upstream's Alertmanager may notify the second before it knows the inhibitor.
    return notice_is_owed(notice, tenant->queue->notifier) || notice->is_remembered;
}

static void add_to_order(struct notifier_tenant *tenant, const struct notice *waiting)
{
    tenant->has_urgent |= is_urgent(tenant, waiting);
    send_order_add(&tenant->order, waiting->all->rule_key, waiting->alert->labels);
}

bool notifier_tenant_has_memory(const struct notifier_tenant *tenant, const struct notices *notices,
                                size_t queued_count)
{
    uint64_t each = notices->bytes / MAX(notices->count, 1) + MAP_ITEM_BYTES;
    return quota_take_queued(tenant->queue->all->env->budget, queued_count * each,
                             notices->count * each);
}

void notifier_tenant_put(struct notifier_tenant *tenant, struct notice *notice, bool has_memory)
{
    const struct notifier_queues *all = tenant->queue->all;
    struct map *set =
        find_same_alert(&tenant->in_flight, notice) ? &tenant->blocked : &tenant->waiting;
    struct notice *older = find_same_alert(set, notice);
    if (!older && (!has_memory || notifier_tenant_waiting_count(tenant) >= all->waiting_max)) {
        notifier_tenant_postpone(tenant, notice);
    } else if (!older) {
        notices_ref(notice->all);
        map_insert(set, hash_of(notice), notice);
        if (set == &tenant->waiting)
            add_to_order(tenant, notice);
    } else if (outranks(older, notice, all->env)) {
        mark_missed(tenant, notice);
    } else {
        tenant->has_urgent |= set == &tenant->waiting && is_urgent(tenant, notice);
        notices_ref(notice->all);
        map_replace_item(set, hash_of(notice), older, notice);
        notices_unref(older->all);
    }
}

void notifier_tenant_postpone(struct notifier_tenant *tenant, struct notice *notice)
{
    struct notifier *n = tenant->queue->notifier;
    mark_missed(tenant, notice);
    n->stats.put_off++;
    if (complaint_raise(&tenant->full_complaint))
        log_errorf(&tenant->queue->all->env->log,
                   "%zu alerts wait for addr \"%.*s\"; others are sent at their next evaluation",
                   notifier_tenant_waiting_count(tenant) +
                       notifier_withheld_count(tenant->withheld),
                   STR(n->shown));
}

struct notice *notifier_tenant_first(const struct notifier_tenant *tenant)
{
    const struct labels *labels = send_order_first(&tenant->order);
    return labels ? map_find(&tenant->waiting, labels_hash(labels), has_labels, labels) : NULL;
}

void notifier_tenant_take_first(struct notifier_tenant *tenant, struct notice *first)
{
    send_order_remove_first(&tenant->order);
    move(first, &tenant->waiting, &tenant->in_flight);
    if (tenant->waiting.count == 0)
        complaint_withdraw(&tenant->full_complaint);
    tenant->has_urgent &= tenant->waiting.count > 0;
}

void notifier_tenant_note_missed(struct notifier_tenant *tenant, struct notice *in_flight)
{
    const struct notice *newer = find_same_alert(&tenant->blocked, in_flight);
    if (!newer || newer->alert != in_flight->alert)
        mark_missed(tenant, in_flight);
}

void notifier_tenant_release(struct notifier_tenant *tenant, struct notice *in_flight)
{
    struct notice *newer = find_same_alert(&tenant->blocked, in_flight);
    if (newer) {
        move(newer, &tenant->blocked, &tenant->waiting);
        add_to_order(tenant, newer);
    }
    drop(&tenant->in_flight, in_flight);
}

void notifier_tenant_drop_waiting(struct notifier_tenant *tenant)
{
    send_order_done(&tenant->order);
    map_each (struct notice, notice, &tenant->waiting)
        drop(&tenant->waiting, notice);
    map_each (struct notice, notice, &tenant->blocked)
        drop(&tenant->blocked, notice);
}

static void drop_remembered_in(struct notifier_tenant *tenant, struct map *set)
{
    map_each (struct notice, notice, set) {
        if (!notice->is_remembered)
            continue;
        mark_missed(tenant, notice);
        drop(set, notice);
    }
}

void notifier_tenant_drop_remembered(struct notifier_tenant *tenant)
{
    drop_remembered_in(tenant, &tenant->waiting);
    drop_remembered_in(tenant, &tenant->blocked);
    send_order_done(&tenant->order);
    map_each (const struct notice, notice, &tenant->waiting)
        add_to_order(tenant, notice);
}

size_t notifier_tenant_waiting_count(const struct notifier_tenant *tenant)
{
    return (size_t)tenant->waiting.count + tenant->blocked.count;
}

bool notifier_tenant_is_idle(const struct notifier_tenant *tenant)
{
    return tenant->waiting.count == 0 && tenant->in_flight.count == 0;
}

// ---- health ------------------------------------------------------------------------------------

static void describe(const struct notifier_tenant *tenant, const struct group_conf *group,
                     struct buf *text)
{
    buf_printf(text, "addr \"%.*s\"", STR(tenant->queue->notifier->shown));
    if (tenant->header_count)
        buf_printf(text, " with the headers of group \"%.*s\"", STR(group->name));
}

void notifier_tenant_note_success(struct notifier_tenant *tenant, const struct group_conf *group)
{
    defer(buf_done) struct buf name = {0}, since = {0};
    struct notifier *n = tenant->queue->notifier;
    mem_free(take(&n->last_error));
    notifier_note_contact(n, env_mono(tenant->queue->all->env), true);
    if (n->contact.failed_tenant == tenant)
        mem_free(take(&n->contact.send_error));
    tenant->health = TENANT_HEALTHY;
    if (!complaint_withdraw(&tenant->failure_complaint))
        return;
    describe(tenant, group, &name);
    buf_put_time(&since, tenant->failing_since, 0, 0);
    log_infof(&tenant->queue->all->env->log, "%.*s accepts alerts again; it had failed since %.*s",
              STR(buf_str(&name)), STR(buf_str(&since)));
}

void notifier_tenant_note_failure(struct notifier_tenant *tenant, const struct group_conf *group,
                                  enum notifier_tenant_health health, const struct err *err)
{
    defer(buf_done) struct buf name = {0}, since = {0};
    struct notifier *n = tenant->queue->notifier;
    struct env *env = tenant->queue->all->env;
    bool is_first = tenant->health == TENANT_HEALTHY;
    tenant->health = health;
    mem_free(n->last_error);
    n->last_error = mem_dup(err_str(err));
    notifier_note_contact(n, env_mono(env), false);
    mem_free(n->contact.send_error);
    n->contact.send_error = mem_dup(err_str(err));
    n->contact.failed_tenant = tenant;
    dur_ns retry_ends_in = add_saturated(mul_saturated(group->interval, 2), n->opt.timeout);
    n->contact.retried_by = MAX(n->contact.retried_by, add_saturated(env_mono(env), retry_ends_in));
    if (is_first)
        tenant->failing_since = env_now(env);
    if (!complaint_raise_every(&tenant->failure_complaint, env_mono(env), TENANT_LOG_INTERVAL))
        return;
    describe(tenant, group, &name);
    buf_put_time(&since, tenant->failing_since, 0, 0);
    log_errorf(&env->log,
               "notifier failure: failed to send alerts to %.*s: %.*s; since %.*s, sent again at "
               "each evaluation",
               STR(buf_str(&name)), STR(err_str(err)), STR(buf_str(&since)));
}

void notifier_tenant_note_shedding(struct notifier_tenant *tenant, const struct group_conf *group,
                                   uint64_t count, str cause)
{
    defer(buf_done) struct buf name = {0};
    struct notifier *n = tenant->queue->notifier;
    struct notifier_shedding *s = &n->shedding;
    struct env *env = tenant->queue->all->env;
    n->stats.rejected += count;
    mem_free(s->cause);
    s->cause = mem_dup(cause);
    s->shown_until = env_mono(env) + NOTIFIER_SHEDDING_SHOWN;
    if (!complaint_raise_every(&s->complaint, env_mono(env), TENANT_LOG_INTERVAL))
        return;
    describe(tenant, group, &name);
    log_warnf(&env->log,
              "%.*s has rejected %llu new alerts and accepted the others; they are sent again at "
              "each evaluation: %.*s",
              STR(buf_str(&name)), (unsigned long long)count, STR(cause));
}
