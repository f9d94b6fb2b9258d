// SPDX-License-Identifier: Apache-2.0
// Compares the minutes of the coming year in which a receiver is notified, or an alert silenced.
//
// Only the effect counts, so an interval may be renamed, or a route split into day and night.
#include "alertmanager/config/diff/route_diff_internal.h"
#include "alertmanager/config/overlay.h"
#include "base/text/yaml/yaml_print.h"

#define MINUTES ((size_t)366 * 24 * 60)
#define WORDS   (MINUTES / 64)

struct calendar {      // of a named interval
    uint64_t digest;   // of its definition, without the name
    uint64_t *minutes; // one bit for each, from route_diff.start; NULL until they are needed
};

static struct calendar *calendar_of(struct route_diff *d, const struct named_interval *n)
{
    uint64_t hash = hash_mix(0, (uintptr_t)n);
    struct calendar *c = map_find(&d->calendars, hash, map_eq_any, NULL);
    if (c)
        return c;
    defer(buf_done) struct buf text = {0};
    yaml_print(&text, &NAMED_INTERVAL_YAML, &(struct named_interval){.intervals = n->intervals});
    c = arena_new(&d->mem, struct calendar);
    c->digest = xxh64(buf_str(&text));
    map_insert(&d->calendars, hash, c);
    return c;
}

// Returns true if the interval begins and ends only at quarters of an hour, as days do in all
// zones.
static bool is_in_quarters(const struct named_interval *n)
{
    for (size_t i = 0; i < n->intervals.count; i++) {
        struct int_ranges times = YAML_LIST_AT(&n->intervals, struct time_interval, i)->times;
        for (size_t k = 0; k < times.count; k++) {
            if (times.items[k].begin % 15 || times.items[k].end % 15)
                return false;
        }
    }
    return true;
}

static const uint64_t *minutes_of(struct route_diff *d, const struct named_interval *n)
{
    struct calendar *c = calendar_of(d, n);
    if (c->minutes)
        return c->minutes;
    c->minutes = arena_array(&d->mem, uint64_t, WORDS);
    size_t step = is_in_quarters(n) ? 15 : 1;
    for (size_t i = 0; i < MINUTES; i += step) {
        bool is_in = named_interval_contains(n, d->env, d->start + DUR_MINUTES(i));
        for (size_t k = i; is_in && k < i + step; k++)
            c->minutes[k / 64] |= 1ULL << (k % 64);
    }
    return c->minutes;
}

static const uint64_t *union_of(struct route_diff *d, const struct named_interval *const *list,
                                size_t count, struct arena *mem)
{
    uint64_t *all = arena_array(mem, uint64_t, WORDS);
    for (size_t i = 0; i < count; i++) {
        const uint64_t *minutes = minutes_of(d, list[i]);
        for (size_t k = 0; k < WORDS; k++)
            all[k] |= minutes[k];
    }
    return all;
}

static const uint64_t *open_minutes(struct route_diff *d, struct route_list routes,
                                    struct arena *mem)
{
    uint64_t *open = arena_array(mem, uint64_t, WORDS);
    for (size_t i = 0; i < routes.count; i++) {
        defer(arena_done) struct arena scratch = {0};
        const struct route *r = routes.items[i];
        const uint64_t *active = union_of(d, r->active_intervals, r->active_names.count, &scratch);
        const uint64_t *muted = union_of(d, r->mute_intervals, r->mute_names.count, &scratch);
        for (size_t k = 0; k < WORDS; k++)
            open[k] |= (r->active_names.count ? active[k] : UINT64_MAX) & ~muted[k];
    }
    return open;
}

static uint64_t digest_of(struct route_diff *d, struct route_list routes)
{
    uint64_t hash = 1;
    for (size_t i = 0; i < routes.count; i++) {
        const struct route *r = routes.items[i];
        hash = hash_mix(hash, r->active_names.count);
        for (size_t k = 0; k < r->active_names.count; k++)
            hash = hash_mix(hash, calendar_of(d, r->active_intervals[k])->digest);
        for (size_t k = 0; k < r->mute_names.count; k++)
            hash = hash_mix(hash, calendar_of(d, r->mute_intervals[k])->digest);
    }
    return hash;
}

static struct route_list routes_to(const struct change_side *side, str receiver,
                                   enum route_role role, struct arena *mem)
{
    struct route_list found = {0};
    for (size_t i = 0; i < side->routes.count; i++) {
        const struct route *r = side->routes.items[i];
        if (route_can_notify(r) && route_role(r) <= role && str_eq(r->receiver->name, receiver))
            vec_push_in(&found, mem, r);
    }
    return found;
}

// Reports the minutes that `one` has and `other` lacks.
static void report(struct route_diff *d, enum change_kind kind, str subject, const uint64_t *one,
                   const uint64_t *other)
{
    size_t count = 0, first = MINUTES;
    for (size_t k = 0; k < WORDS; k++) {
        uint64_t only = one[k] & ~other[k];
        count += (size_t)__builtin_popcountll(only);
        if (only)
            first = MIN(first, k * 64 + (size_t)__builtin_ctzll(only));
    }
    if (count == 0)
        return;
    struct buf text = {.mem = &d->mem};
    buf_printf(&text, "%.*s is %s muted for ", STR(subject),
               kind == CHANGE_MUTED ? "newly" : "no longer");
    buf_put_dur_prometheus(&text, DUR_MINUTES(count));
    buf_put(&text, S(" of the coming year, first at "));
    buf_put_time(&text, d->start + DUR_MINUTES(first), 0, FRACTION_SHORTEST);
    diff_add_detail(d, kind, buf_str(&text), NULL);
}

void diff_times(struct route_diff *d, str receiver, enum route_role role)
{
    defer(arena_done) struct arena mem = {0};
    struct route_list before = routes_to(&d->current.before, receiver, role, &mem);
    struct route_list after = routes_to(&d->current.after, receiver, role, &mem);
    if (after.count == 0 || digest_of(d, before) == digest_of(d, after))
        return;
    const uint64_t *was_open = open_minutes(d, before, &mem),
                   *is_open = open_minutes(d, after, &mem);
    report(d, CHANGE_MUTED, receiver, was_open, is_open);
    report(d, CHANGE_ADDED, receiver, is_open, was_open);
}

// ---- the overlay's silences --------------------------------------------------------------------

static uint64_t digest_of_entry(const struct silence_entry *e)
{
    defer(buf_done) struct buf text = {0};
    yaml_print(&text, &OVERLAY_SILENCE_YAML, container_of(e, const struct overlay_silence, entry));
    return xxh64(buf_str(&text));
}

static void add_changed_silences(struct route_diff *d, const struct overlay *one,
                                 const struct overlay *other)
{
    defer(map_done) struct map digests = {0};
    for (size_t i = 0; other && i < other->silences.count; i++)
        map_insert(&digests, digest_of_entry(other->silences.items[i]), d);
    for (size_t i = 0; one && i < one->silences.count; i++) {
        if (!map_find(&digests, digest_of_entry(one->silences.items[i]), map_eq_any, NULL))
            vec_push_in(&d->changed_silences, &d->mem, one->silences.items[i]);
    }
}

void diff_index_silences(struct route_diff *d)
{
    add_changed_silences(d, d->after.config->overlay, d->before.config->overlay);
    add_changed_silences(d, d->before.config->overlay, d->after.config->overlay);
}

static uint64_t hash_matching(uint64_t hash, const struct overlay *o, const struct labels *labels)
{
    for (size_t i = 0; o && i < o->silences.count; i++) {
        if (matchers_match(o->silences.items[i]->matchers, labels))
            hash = hash_mix(hash, (uintptr_t)o->silences.items[i]);
    }
    return hash;
}

static const uint64_t *silenced_minutes(struct route_diff *d, const struct overlay *o,
                                        const struct labels *labels, time_ns now, struct arena *mem)
{
    uint64_t *minutes = arena_array(mem, uint64_t, WORDS);
    for (size_t i = 0; o && i < o->silences.count; i++) {
        const struct silence_entry *e = o->silences.items[i];
        if (!matchers_match(e->matchers, labels))
            continue;
        struct silence_occurrence next = {0};
        for (size_t k = (size_t)((now - d->start) / DUR_MINUTES(1)); k < MINUTES; k++) {
            time_ns t = MAX(now, d->start + DUR_MINUTES(k));
            if (t >= next.valid_until)
                next = e->occurrence(e, d->env, t);
            minutes[k / 64] |= (uint64_t)(next.starts_at <= t && t < next.ends_at) << (k % 64);
        }
    }
    return minutes;
}

// The details are found once for all alerts that match the same entries.
void diff_silences(struct route_diff *d, const struct labels *labels)
{
    defer(arena_done) struct arena mem = {0};
    struct buf subject = {.mem = &mem};
    for (size_t i = 0; i < d->changed_silences.count; i++) {
        const struct silence_entry *e = d->changed_silences.items[i];
        if (!matchers_match(e->matchers, labels))
            continue;
        str name = arena_printf(&mem, "\"%.*s\"", STR(e->name));
        if (subject.n == 0 || str_find_str(buf_str(&subject), name) == STR_NONE)
            buf_printf(&subject, "%s%.*s", subject.n ? ", " : "silence ", STR(name));
    }
    if (subject.n == 0)
        return;
    const struct overlay *before = d->before.config->overlay, *after = d->after.config->overlay;
    uint64_t hash = hash_matching(hash_matching(1, before, labels), after, labels);
    struct change_details *known = map_find(&d->details_by_silences, hash, map_eq_any, NULL);
    for (size_t i = 0; known && i < known->count; i++)
        vec_push(&d->current.details, known->items[i]);
    if (known)
        return;
    size_t first = d->current.details.count;
    time_ns now = env_now(d->env);
    const uint64_t *was_muted = silenced_minutes(d, before, labels, now, &mem),
                   *is_muted = silenced_minutes(d, after, labels, now, &mem);
    buf_put(&subject, S(": the alert"));
    report(d, CHANGE_MUTED, buf_str(&subject), is_muted, was_muted);
    report(d, CHANGE_ADDED, buf_str(&subject), was_muted, is_muted);
    known = arena_new(&d->mem, struct change_details);
    for (size_t i = first; i < d->current.details.count; i++)
        vec_push_in(known, &d->mem, d->current.details.items[i]);
    map_insert(&d->details_by_silences, hash, known);
}
