// SPDX-License-Identifier: Apache-2.0
// Finds the pairs of alerts of which one inhibits the other in only one of the configurations.
//
// Any two of the compared alerts count as a pair: those that missed each other last week may fire
// together in the next. Pairs matter because a target that one source inhibits now and then loses
// further notifications to a second source.
#include "alertmanager/config/diff/route_diff_internal.h"

struct sources { // the alerts that inhibit the same targets by one own rule
    VEC_MEMBERS(const struct labels *);
    // A rule of the other side by which all of them inhibit the targets with this key. It spares an
    // edited rule from being tried for every pair.
    const struct inhibit_rule *cover;
    uint64_t cover_key;
};

// Alerts that match both sides do not inhibit each other, so such targets have sources of their
// own.
static uint64_t key_of(const struct inhibit_rule *r, const struct labels *l, bool is_two_sided)
{
    uint64_t hash = hash_mix(0, (uintptr_t)r + is_two_sided);
    for (size_t i = 0; i < r->equal.count; i++)
        hash = hash_seeded(hash, labels_value(l, r->equal.items[i], NULL));
    return hash;
}

static uint64_t target_key(const struct inhibit_rule *r, const struct labels *l) // 0: no target
{
    return matchers_match(&r->target, l) ? key_of(r, l, matchers_match(&r->source, l)) : 0;
}

static bool inhibits(const struct inhibit_rule *r, const struct labels *source,
                     const struct labels *target)
{
    uint64_t key = matchers_match(&r->source, source) ? target_key(r, target) : 0;
    return key && (key == key_of(r, source, false) ||
                   (key == key_of(r, source, true) && !matchers_match(&r->target, source)));
}

// ---- the index ---------------------------------------------------------------------------------

static uint64_t digest_of(const struct inhibit_rule *r)
{
    defer(buf_done) struct buf text = {0};
    buf_put_matchers(&text, &r->source);
    buf_put_matchers(&text, &r->target);
    uint64_t hash = xxh64(buf_str(&text));
    for (size_t i = 0; i < r->equal.count; i++)
        hash = hash_seeded(hash, r->equal.items[i]);
    return hash;
}

static uint64_t digest_of_all(const struct config *c)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < c->rule_count; i++)
        sum += digest_of(&c->rules[i]);
    return sum;
}

bool route_diff_has_same_inhibitions(const struct config *a, const struct config *b)
{
    return digest_of_all(a) == digest_of_all(b);
}

static str describe(const char *effect, const struct config_rule *r, struct arena *mem)
{
    struct buf text = {.mem = mem};
    buf_printf(&text, "%s by the rule ", effect);
    if (r->node && r->node->source->path.n)
        buf_printf(&text, "at %s ", config_place_text(r->node, mem).p);
    buf_put(&text, S("with the target "));
    buf_put_matchers(&text, &r->target);
    return buf_str(&text);
}

static void add_source(struct route_diff *d, uint64_t key, const struct labels *source)
{
    struct sources *s = map_find(&d->sources, key, map_eq_any, NULL);
    if (!s) {
        s = arena_new(&d->mem, struct sources);
        map_insert(&d->sources, key, s);
    }
    vec_push_in(s, &d->mem, source);
}

static void add_sources(struct route_diff *d, const struct inhibit_rule *r,
                        const struct map *alerts)
{
    map_each (const struct labels, l, alerts) {
        if (!matchers_match(&r->source, l))
            continue;
        add_source(d, key_of(r, l, false), l);
        if (!matchers_match(&r->target, l))
            add_source(d, key_of(r, l, true), l);
    }
}

static void index_side(struct route_diff *d, struct diff_config *side, const struct config *other,
                       const char *effect, const struct map *alerts)
{
    const struct config *c = side->config;
    defer(map_done) struct map shared = {0};
    for (size_t i = 0; i < other->rule_count; i++)
        map_insert(&shared, digest_of(&other->rules[i]), &other->rules[i]);
    for (size_t i = 0; i < c->rule_count; i++) {
        if (map_find(&shared, digest_of(&c->rules[i]), map_eq_any, NULL))
            continue;
        struct own_rule *own = arena_new(&d->mem, struct own_rule);
        own->rule = &c->rules[i];
        own->detail =
            describe(effect, YAML_LIST_AT(&c->written_rules, struct config_rule, i), &d->mem);
        vec_push_in(&side->own_rules, &d->mem, own);
        add_sources(d, own->rule, alerts);
    }
}

void diff_index_sources(struct route_diff *d, const struct map *alerts)
{
    index_side(d, &d->after, d->before.config, "newly inhibited", alerts);
    index_side(d, &d->before, d->after.config, "no longer inhibited", alerts);
}

// ---- one target --------------------------------------------------------------------------------

static const struct inhibit_rule *find_rule(const struct config *c, const struct labels *source,
                                            const struct labels *target)
{
    for (size_t i = 0; i < c->rule_count; i++) {
        if (inhibits(&c->rules[i], source, target))
            return &c->rules[i];
    }
    return NULL;
}

// Returns one of the sources that does not inhibit the target on the other side, or NULL.
static const struct labels *find_own_source(struct sources *s, const struct config *other,
                                            const struct labels *target)
{
    if (s->cover && target_key(s->cover, target) == s->cover_key)
        return NULL;
    const struct inhibit_rule *rule = NULL;
    size_t rule_count = 0;
    for (size_t i = 0; i < s->count; i++) {
        const struct labels *source = s->items[i];
        if (rule && inhibits(rule, source, target))
            continue;
        rule = find_rule(other, source, target);
        rule_count++;
        if (!rule) {
            s->items[i] = s->items[0]; // the next target tries it first
            return s->items[0] = source;
        }
    }
    if (rule_count == 1) {
        s->cover = rule;
        s->cover_key = target_key(rule, target);
    }
    return NULL;
}

static void compare(struct route_diff *d, const struct diff_config *side,
                    const struct config *other, enum change_kind kind, const struct labels *target)
{
    for (size_t i = 0; i < side->own_rules.count; i++) {
        const struct own_rule *own = side->own_rules.items[i];
        struct sources *s = map_find(&d->sources, target_key(own->rule, target), map_eq_any, NULL);
        const struct labels *source = s ? find_own_source(s, other, target) : NULL;
        if (source)
            diff_add_detail(d, kind, own->detail, source);
    }
}

void diff_inhibitions(struct route_diff *d, const struct labels *target)
{
    compare(d, &d->after, d->before.config, CHANGE_INHIBITED, target);
    compare(d, &d->before, d->after.config, CHANGE_ADDED, target);
}
