// SPDX-License-Identifier: Apache-2.0
// Queries on the silence store.
#include "alertmanager/states/silence_internal.h"
#include "base/core/alloc.h"

const struct silence *silences_find(struct silences *s, str id)
{
    silences_follow_occurrences(s, env_now(s->env));
    struct silence_slot *slot = silences_any_slot(s, id);
    return slot ? &slot->stored->pub : NULL;
}

static struct silence_slot *next_slot(const struct silences *s, struct silences_cursor *at)
{
    return map_next(&s->store.items, &at->stored)
               ?: map_next(&s->configured.slots, &at->configured);
}

const struct silence *silences_next(struct silences *s, struct silences_cursor *at)
{
    if (at->stored + at->configured == 0)
        silences_follow_occurrences(s, env_now(s->env));
    const struct silence_slot *slot = next_slot(s, at);
    return slot ? &slot->stored->pub : NULL;
}

bool silences_mutes(struct silences *s, struct labels *l, struct silence_ids *ret)
{
    time_ns now = env_now(s->env);
    silence_index_advance(&s->index, &s->store.items, now);
    if (s->configured.slots.count > 0) // this runs for each alert of each flush
        silences_follow_occurrences(s, now);
    time_ns ends_at = now;
    size_t matched;
    struct silence_slot *const *slots = silence_index_match(&s->index, l, &matched);
    s->muting.count = 0;
    for (size_t i = 0; i < matched; i++) {
        const struct silence *silence = &slots[i]->stored->pub;
        if (silence_state(silence, now) == SILENCE_ACTIVE) {
            vec_push(&s->muting, silence->id);
            ends_at = MAX(ends_at, silence->ends_at);
        }
    }
    if (ret)
        *ret = (struct silence_ids){s->muting.items, s->muting.count, ends_at};
    return s->muting.count > 0;
}

static bool query_wants(const struct silences_query *q, const struct silence_slot *slot,
                        time_ns now)
{
    const struct silence *silence = &slot->stored->pub;
    unsigned states = q->states ? q->states : SILENCE_STATES_ALL;
    return (states & SILENCE_STATE_BIT(silence_state(silence, now))) &&
           (!q->has_since || slot->version > q->since) &&
           (!q->matching || silence_matches(silence, q->matching));
}

static int slot_cmp(const void *a, const void *b)
{
    const struct silence_slot *x = *(struct silence_slot *const *)a;
    const struct silence_slot *y = *(struct silence_slot *const *)b;
    return (x->serial > y->serial) - (x->serial < y->serial);
}

// Returns the candidate slots for a query, in insertion order.
static struct silence_slot **query_slots(const struct silences *s, const struct silences_query *q,
                                         struct arena *mem, size_t *ret_count)
{
    size_t count = 0, total = s->store.items.count + s->configured.slots.count;
    struct silence_slot **slots =
        arena_array(mem, struct silence_slot *, q->has_ids ? q->id_count : total);
    if (!q->has_ids) {
        for (struct silences_cursor at = {0}; count < total; count++)
            slots[count] = next_slot(s, &at);
        *ret_count = count;
        return slots;
    }
    for (size_t i = 0; i < q->id_count; i++) {
        struct silence_slot *slot = silences_any_slot(s, q->ids[i]);
        if (slot)
            slots[count++] = slot;
    }
    if (count > 1)
        qsort(slots, count, sizeof(struct silence_slot *), slot_cmp);
    *ret_count = count;
    return slots;
}

bool silences_query(struct silences *s, const struct silences_query *q, struct arena *mem,
                    const struct silence ***ret, size_t *ret_count, uint64_t *ret_version,
                    struct err *err)
{
    s->stats.queries++;
    if (q->has_ids && (q->id_count == 0 || q->has_since)) {
        s->stats.query_errors++;
        return err_set(err, ERR_INVALID,
                       q->has_since ? "cannot query ids and since together" : "empty list of ids");
    }
    time_ns now = env_now(s->env);
    silences_follow_occurrences(s, now);
    size_t count, found = 0;
    struct silence_slot **slots = query_slots(s, q, mem, &count);
    const struct silence **items = arena_array(mem, const struct silence *, count);
    for (size_t i = 0; i < count; i++) {
        bool is_double = i > 0 && slots[i] == slots[i - 1]; // an id was given twice
        if (!is_double && query_wants(q, slots[i], now))
            items[found++] = &slots[i]->stored->pub;
    }
    *ret = items;
    *ret_count = found;
    if (ret_version)
        *ret_version = s->index.version;
    return true;
}

void silences_count(struct silences *s, size_t ret[3])
{
    time_ns now = env_now(s->env);
    ret[SILENCE_ACTIVE] = ret[SILENCE_PENDING] = ret[SILENCE_EXPIRED] = 0;
    const struct silence *silence;
    for (struct silences_cursor at = {0}; (silence = silences_next(s, &at)) != NULL;)
        ret[silence_state(silence, now)]++;
}
