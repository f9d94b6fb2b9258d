// SPDX-License-Identifier: Apache-2.0
// GET /api/v2/pages/failures: the notifications that are failing, as each peer reports them. The
// notification log has only successes, and the attempts may be any peer's.
//
// A peer lists its failing integrations, and then as many of the groups as fit, the latest first.
#include "alertmanager/api/pages/pages.h"

#define ITEM_ROOM_BYTES 4096 // enough for one more fully escaped item, and the response's end
#define TIME_MS_MAX     9e12 // fits in time_ns
#define NAME_BYTES_MAX  256

static bool has_room(const struct json_writer *w, size_t bytes_max)
{
    return w->out->n + ITEM_ROOM_BYTES <= bytes_max;
}

static void put_integrations(struct json_writer *w, const struct receiver_failures *failures)
{
    json_member_array(w, "integrations");
    map_each (const struct receiver_failure, failure, &failures->items) {
        if (failure->waiting.count == 0 || !has_room(w, PEER_RESPONSE_BYTES_MAX / 2))
            continue;
        json_object_begin(w);
        json_member_str(w, "receiver", str_slice(str_c(failure->receiver), 0, NAME_BYTES_MAX));
        json_member_str(w, "integration", str_c(failure->integration));
        pages_put_time(w, "since", failure->since);
        json_member_str(w, "error", str_slice(str_c(failure->error), 0, DECISION_ERROR_BYTES_MAX));
        json_object_end(w);
    }
    json_array_end(w);
}

// Returns the latest outcome if it is a failure, or else NULL. Waiting does not count as an
// outcome.
static const struct decision *current_failure(const struct decided *d)
{
    uint32_t count = d->count;
    while (count > 0 && d->items[count - 1].kind >= DECISION_WAITS_FOR_CLUSTER)
        count--;
    return count > 0 && d->items[count - 1].kind == DECISION_FAILED ? &d->items[count - 1] : NULL;
}

static void put_group(struct json_writer *w, const struct decided *d,
                      const struct decision *failure)
{
    json_object_begin(w);
    json_member_fingerprint(w, "subject", pages_subject_id(d->key.group_key, d->key.receiver));
    pages_put_integration(w, d->key.integration, d->key.idx);
    pages_put_time(w, "since", failure->since);
    pages_put_time(w, "at", failure->at);
    json_member_str(w, "error", str_c(failure->error));
    json_object_end(w);
}

// Returns false if some groups did not fit.
static bool put_groups(struct json_writer *w, const struct decisions *decisions)
{
    const struct list *all = &decisions->by_change;
    for (const struct list *node = all->prev; node != all; node = node->prev) {
        const struct decided *d = list_item(node, const struct decided, node);
        const struct decision *failure = current_failure(d);
        if (failure && !has_room(w, PEER_RESPONSE_BYTES_MAX))
            return false;
        if (failure)
            put_group(w, d, failure);
    }
    return true;
}

void pages_put_failures(struct json_writer *w, const struct am_delivery *delivery)
{
    json_object_begin(w);
    put_integrations(w, &delivery->failures);
    json_member_array(w, "groups");
    bool is_complete = delivery->failures.items.count == 0 || put_groups(w, &delivery->decisions);
    json_array_end(w);
    json_member_flag(w, "lacksGroups", !is_complete);
    json_object_end(w);
}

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
