// SPDX-License-Identifier: Apache-2.0
// GET /api/v2/pages/failures: the notifications that are failing, as each peer reports them. The
// notification log has only successes, and the attempts may be any peer's.
//
// A peer lists its failing integrations, and then as many of the groups as fit, the latest first.
// It has three sources: its failed attempts, its requests that hang, and the failures that the
// ledger has kept over a restart. A reader merges the items about one integration or group.
#include "alertmanager/api/pages/pages.h"
#include "notify/delivery/delivery.h"

#define ITEM_ROOM_BYTES 4096 // enough for one more fully escaped item, and the response's end
#define TIME_MS_MAX     9e12 // fits in time_ns
#define NAME_BYTES_MAX  256
// This long after the start, every group has been flushed, and the ledger needs no more searching.
#define RESTORED_SOUGHT_FOR DUR_MINUTES(10)

#define HANGING_ERROR "the request hangs: it has had no result for 10s or more"
#define RESTORED_ERROR                                                                             \
    "the last attempt before the restart failed, and the next one has no result yet"
static_assert(DELIVERY_HANGS_AFTER == DUR_SECONDS(10));

struct group_failure {
    str group_key, receiver, kind;
    uint32_t idx;
    time_ns since, at;
    str error;
};

struct open_failures { // the failures of groups whose present attempt has no result yet
    struct arena mem;
    VEC(struct group_failure) groups;
    struct map integrations; // for each, the struct group_failure that has begun first
};

// ---- hanging requests and restarts -------------------------------------------------------------

static void add_open_failure(struct open_failures *all, const struct integration *in,
                             struct group_failure failure)
{
    failure.receiver = in->receiver;
    failure.kind = in->ops->name;
    failure.idx = in->idx;
    vec_push_in(&all->groups, &all->mem, failure);
    uint64_t key = hash_mix(pages_subject_id(failure.kind, failure.receiver), failure.idx);
    struct group_failure *first = map_find(&all->integrations, key, map_eq_any, NULL);
    if (!first) {
        first = arena_new(&all->mem, struct group_failure);
        first->since = TIME_MAX;
        map_insert(&all->integrations, key, first);
    }
    if (failure.since < first->since)
        *first = failure;
}

static void add_hanging(void *owner, const struct hanging_request *request)
{
    add_open_failure(owner, request->integration,
                     (struct group_failure){.group_key = request->group_key,
                                            .since = request->failing_since,
                                            .at = request->hangs_from,
                                            .error = S(HANGING_ERROR)});
}

// A record that no group uses any more is left out, such as the record of a URL that was repaired.
static void add_restored(struct open_failures *all, struct am *am, const struct ledger_record *r)
{
    const struct group *g = dispatcher_find_by_key(am->runtime->dispatcher, &r->key);
    for (size_t i = 0; g && i < group_notify(g)->integration_count; i++) {
        if (group_record(g, i) == r)
            add_open_failure(all, group_notify(g)->integrations[i],
                             (struct group_failure){.group_key = r->key.group_key,
                                                    .since = r->failing_since,
                                                    .at = r->failing_since,
                                                    .error = S(RESTORED_ERROR)});
    }
}

static void find_open_failures(struct open_failures *all, struct am *am)
{
    if (!am->runtime) // the process is stopping
        return;
    delivery_visit_hanging(am->runtime->pipeline, add_hanging, all);
    list_each (node, &am->reload.retired)
        delivery_visit_hanging(list_item(node, struct am_runtime, node)->pipeline, add_hanging,
                               all);

    if (env_mono(am->env) - am->ledger.started_at > RESTORED_SOUGHT_FOR)
        return;
    map_each (const struct ledger_record, r, &am->ledger.records) {
        bool has_failed_before_start = r->failing_since && r->failing_since <= am->started_at;
        if (has_failed_before_start && r->failure_count == 0)
            add_restored(all, am, r);
    }
}

// ---- this peer's response ----------------------------------------------------------------------

static bool has_room(const struct json_writer *w, size_t bytes_max)
{
    return w->out->n + ITEM_ROOM_BYTES <= bytes_max;
}

static void put_integration(struct json_writer *w, str receiver, str integration, time_ns since,
                            str error)
{
    if (!has_room(w, PEER_RESPONSE_BYTES_MAX / 2))
        return;
    json_object_begin(w);
    json_member_str(w, "receiver", str_slice(receiver, 0, NAME_BYTES_MAX));
    json_member_str(w, "integration", integration);
    pages_put_time(w, "since", since);
    json_member_str(w, "error", str_slice(error, 0, DECISION_ERROR_BYTES_MAX));
    json_object_end(w);
}

// Of two items about one integration, a reader shows the error of the later one.
static void put_integrations(struct json_writer *w, const struct receiver_failures *failures,
                             struct open_failures *open)
{
    json_member_array(w, "integrations");
    map_each (const struct group_failure, f, &open->integrations)
        put_integration(w, f->receiver, arena_printf(&open->mem, "%.*s[%u]", STR(f->kind), f->idx),
                        f->since, f->error);
    map_each (const struct receiver_failure, f, &failures->items) {
        if (f->waiting.count > 0)
            put_integration(w, str_c(f->receiver), str_c(f->integration), f->shown_since,
                            str_c(f->error));
    }
    json_array_end(w);
}

// A fallback fails for one alert at 10:05, and the primary receiver accepts that alert at 10:06. If
// the fallback then waits for a second alert, it retries nothing, and is no longer failing. The
// same holds for an escalation. Any other wait, as for a rate limit, only delays the next attempt.
static bool is_outcome(enum decision_kind kind)
{
    return kind < DECISION_WAITS_FOR_CLUSTER || kind == DECISION_WAITS_TO_ESCALATE ||
           kind == DECISION_WAITS_TO_FALL_BACK;
}

// Returns the latest outcome if it is a failure, or else NULL.
static const struct decision *current_failure(const struct decided *d)
{
    uint32_t count = d->count;
    while (count > 0 && !is_outcome(d->items[count - 1].kind))
        count--;
    return count > 0 && d->items[count - 1].kind == DECISION_FAILED ? &d->items[count - 1] : NULL;
}

// Returns false if the group does not fit.
static bool put_group(struct json_writer *w, const struct group_failure *f)
{
    if (!has_room(w, PEER_RESPONSE_BYTES_MAX))
        return false;
    json_object_begin(w);
    json_member_fingerprint(w, "subject", pages_subject_id(f->group_key, f->receiver));
    pages_put_integration(w, f->kind, f->idx);
    pages_put_time(w, "since", f->since);
    pages_put_time(w, "at", f->at);
    json_member_str(w, "error", f->error);
    json_object_end(w);
    return true;
}

// Returns false if some groups did not fit.
static bool put_groups(struct json_writer *w, const struct am_delivery *delivery,
                       const struct open_failures *open)
{
    for (size_t i = 0; i < open->groups.count; i++) {
        if (!put_group(w, &open->groups.items[i]))
            return false;
    }
    if (delivery->failures.items.count == 0)
        return true;
    const struct list *all = &delivery->decisions.by_change;
    for (const struct list *node = all->prev; node != all; node = node->prev) {
        const struct decided *d = list_item(node, const struct decided, node);
        const struct decision *failure = current_failure(d);
        if (!failure)
            continue;
        const struct group_failure f = {.group_key = d->key.group_key,
                                        .receiver = d->key.receiver,
                                        .kind = d->key.integration,
                                        .idx = d->key.idx,
                                        .since = MIN(failure->since, failure->failing_since),
                                        .at = failure->at,
                                        .error = str_c(failure->error)};
        if (!put_group(w, &f))
            return false;
    }
    return true;
}

void pages_put_failures(struct json_writer *w, struct am *am)
{
    struct open_failures open = {0};
    find_open_failures(&open, am);
    json_object_begin(w);
    put_integrations(w, &am->delivery.failures, &open);
    json_member_array(w, "groups");
    bool is_complete = put_groups(w, &am->delivery, &open);
    json_array_end(w);
    json_member_flag(w, "lacksGroups", !is_complete);
    json_object_end(w);
    map_done(&open.integrations);
    arena_done(&open.mem);
}

// ---- all peers' responses ----------------------------------------------------------------------

static time_ns read_time(const json *item, str name)
{
    return DUR_MS((int64_t)CLAMP(json_number(json_get(item, name)), 0, TIME_MS_MAX));
}

static void read_failure(struct peer_failures *all, uint64_t subject, const json *item,
                         struct arena *mem)
{
    uint64_t key = hash_mix(subject, xxh64(json_str(json_get(item, S("integration")))));
    struct peer_failure *known = map_find(&all->by_key, key, map_eq_any, NULL);
    if (!known) {
        known = arena_new(mem, struct peer_failure);
        known->since = TIME_MAX;
        map_insert(&all->by_key, key, known);
    }
    known->since = MIN(known->since, read_time(item, S("since")));
    if (read_time(item, S("at")) >= known->at) {
        known->at = read_time(item, S("at"));
        known->error = arena_str(mem, json_str(json_get(item, S("error"))));
    }
}

void peer_failures_read(struct peer_failures *all, const struct peer_query *q, struct arena *mem)
{
    for (size_t i = 0; i < q->response_count; i++) {
        defer(arena_done) struct arena tree = {0};
        const json *says = json_parse(q->responses[i].text, false, &tree, NULL);
        json_each (item, json_get(says, S("groups")))
            read_failure(all, pages_hash_read(json_str(json_get(item, S("subject")))), item, mem);
        if (!json_get(says, S("lacksGroups")))
            continue;
        json_each (item, json_get(says, S("integrations")))
            read_failure(all, pages_subject_id(S(""), json_str(json_get(item, S("receiver")))),
                         item, mem);
    }
}

const struct peer_failure *peer_failures_find(const struct peer_failures *all, str group_key,
                                              const struct integration *in)
{
    defer(buf_done) struct buf name = {0};
    buf_printf(&name, "%.*s[%u]", STR(in->ops->name), in->idx);
    uint64_t key = hash_mix(pages_subject_id(group_key, in->receiver), xxh64(buf_str(&name)));
    return map_find(&all->by_key, key, map_eq_any, NULL);
}

void pages_get_failures(struct web_request *r, UNUSED str id)
{
    struct json_writer w = pages_response_begin(r);
    pages_query_peers(r, &w, str_from(&(char){PAGES_QUERY_FAILURES}, 1));
}
