// SPDX-License-Identifier: Apache-2.0
// Queries on the silence store.
#include "alertmanager/states/silence_internal.h"

#define CHAINED_SILENCES_MAX 20

const struct silence *silences_find(struct silences *s, str id)
{
    silences_follow_occurrences(s, env_now(s->env));
    struct silence_slot *slot = silences_any_slot(s, id);
    return slot ? &slot->stored->pub : NULL;
}

const struct silence *silences_next(struct silences *s, struct silences_cursor *at)
{
    if (at->stored + at->configured == 0)
        silences_follow_occurrences(s, env_now(s->env));
    const struct silence_slot *slot =
        map_next(&s->store.items, &at->stored) ?: map_next(&s->configured.slots, &at->configured);
    return slot ? &slot->stored->pub : NULL;
}

// Returns the pending and active silences that match. The array is valid until the next call.
static struct silence_slot *const *find_matching(struct silences *s, struct labels *l, time_ns now,
                                                 size_t *ret_count)
{
    silence_index_advance(&s->index, &s->store.items, now);
    if (s->configured.slots.count > 0) // this runs for each alert of each flush
        silences_follow_occurrences(s, now);
    return silence_index_match(&s->index, l, ret_count);
}

bool silences_mutes(struct silences *s, struct labels *l, struct silence_ids *ret)
{
    time_ns now = env_now(s->env), ends_at = now;
    size_t matched;
    struct silence_slot *const *slots = find_matching(s, l, now, &matched);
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

time_ns silences_first_gap(struct silences *s, struct labels *l, time_ns t)
{
    size_t matched;
    struct silence_slot *const *slots = find_matching(s, l, env_now(s->env), &matched);
    for (size_t round = 0; round < CHAINED_SILENCES_MAX; round++) {
        time_ns end = t;
        for (size_t i = 0; i < matched; i++) {
            const struct silence *silence = &slots[i]->stored->pub;
            if (silence->starts_at <= t)
                end = MAX(end, silence->ends_at);
        }
        if (end == t)
            return t;
        t = end;
    }
    return TIME_MAX;
}

time_ns silences_next_start(struct silences *s, struct labels *l)
{
    time_ns now = env_now(s->env), first = TIME_MAX;
    size_t matched;
    struct silence_slot *const *slots = find_matching(s, l, now, &matched);
    for (size_t i = 0; i < matched; i++) {
        const struct silence *silence = &slots[i]->stored->pub;
        if (silence_state(silence, now) == SILENCE_PENDING)
            first = MIN(first, silence->starts_at);
    }
    return first;
}

const struct silence **silences_list(struct silences *s, struct arena *mem, size_t *ret_count)
{
    s->stats.queries++;
    silences_follow_occurrences(s, env_now(s->env));
    *ret_count = s->store.items.count + s->configured.slots.count;
    const struct silence **items = arena_array(mem, const struct silence *, *ret_count);
    struct silences_cursor at = {0};
    for (size_t i = 0; i < *ret_count; i++)
        items[i] = silences_next(s, &at);
    return items;
}

void silences_count(struct silences *s, size_t ret[3])
{
    time_ns now = env_now(s->env);
    ret[SILENCE_ACTIVE] = ret[SILENCE_PENDING] = ret[SILENCE_EXPIRED] = 0;
    const struct silence *silence;
    for (struct silences_cursor at = {0}; (silence = silences_next(s, &at)) != NULL;)
        ret[silence_state(silence, now)]++;
}
