// SPDX-License-Identifier: Apache-2.0
#include "rules/lint/shape.h"

#include "base/text/regex/regex.h"

static bool is_tracked(str name)
{
    return !str_starts(name, S("__"));
}

static size_t find_fact(const struct shape *s, str name)
{
    size_t i = 0;
    while (i < s->count && !str_eq(s->facts[i].name, name))
        i++;
    return i;
}

struct label_fact shape_get(const struct shape *s, str name)
{
    size_t i = find_fact(s, name);
    if (i < s->count)
        return s->facts[i];
    if (s->closed_by && is_tracked(name))
        return (struct label_fact){.name = name, .presence = LABEL_ABSENT, .cause = s->closed_by};
    return (struct label_fact){.name = name, .presence = LABEL_POSSIBLE};
}

enum presence shape_presence_max(const struct shape *s)
{
    enum presence max = s->closed_by ? LABEL_ABSENT : LABEL_POSSIBLE;
    for (size_t i = 0; i < s->count; i++)
        max = MAX(max, s->facts[i].presence);
    return max;
}

static bool passes(const struct mql_filter *f, str value)
{
    if (!f->is_regexp)
        return str_eq(f->value, value) != f->is_negative;
    // Prometheus and VictoriaMetrics differ on whether "." matches a newline, and on !~ for a
    // missing label. In these cases the value is assumed to pass.
    if (str_find(value, '\n') != STR_NONE || (f->is_negative && value.n == 0))
        return true;
    struct regex *r = regex_new(f->value, REGEX_WHOLE, NULL);
    bool ok = !r || regex_matches(r, value) != f->is_negative;
    regex_free(r);
    return ok;
}

bool label_fact_admits(const struct label_fact *fact, str value)
{
    if (fact->presence == LABEL_ABSENT || fact->value.n)
        return str_eq(fact->value, value);
    if (fact->presence == LABEL_PRESENT && value.n == 0)
        return false;
    return !fact->filter || passes(fact->filter, value);
}

// ---- changes -----------------------------------------------------------------------------------

void shape_put(struct shape *s, struct arena *mem, struct label_fact fact)
{
    if (!is_tracked(fact.name))
        return;
    size_t at = find_fact(s, fact.name);
    if (at == SHAPE_FACTS_MAX) {
        s->closed_by = NULL;
        return;
    }
    size_t count = MAX(s->count, at + 1);
    struct label_fact *facts = arena_alloc_raw(mem, count * sizeof(*facts));
    for (size_t i = 0; i < s->count; i++)
        facts[i] = s->facts[i];
    facts[at] = fact;
    s->facts = facts;
    s->count = count;
}

void shape_set(struct shape *s, struct arena *mem, str name, str value,
               const struct mql_expr *cause)
{
    if (value.n)
        shape_put(s, mem, (struct label_fact){name, LABEL_PRESENT, .value = value});
    else if (shape_get(s, name).presence != LABEL_ABSENT)
        shape_put(s, mem, (struct label_fact){name, LABEL_ABSENT, .cause = cause});
}

void shape_forget(struct shape *s, struct arena *mem, str name)
{
    shape_put(s, mem, (struct label_fact){.name = name, .presence = LABEL_POSSIBLE});
}

void shape_remove(struct shape *s, struct arena *mem, const str *names, size_t count,
                  const struct mql_expr *cause)
{
    for (size_t i = 0; i < count; i++)
        shape_set(s, mem, names[i], S(""), cause);
}

void shape_keep_only(struct shape *s, struct arena *mem, const str *names, size_t count,
                     const struct mql_expr *cause)
{
    struct shape kept = {.closed_by = cause, .is_assumed = s->is_assumed};
    for (size_t i = 0; i < count && kept.closed_by; i++) {
        struct label_fact fact = shape_get(s, names[i]);
        if (fact.presence == LABEL_POSSIBLE)
            fact.presence = LABEL_EXPECTED;
        shape_put(&kept, mem, fact);
    }
    *s = kept;
}

static struct label_fact merge_facts(struct label_fact a, struct label_fact b)
{
    if (a.presence != b.presence)
        a.presence = MAX(MIN(a.presence, b.presence), (enum presence)LABEL_POSSIBLE);
    if (!str_eq(a.value, b.value))
        a.value = S("");
    if (a.filter != b.filter)
        a.filter = NULL;
    return a;
}

struct shape shape_merge(const struct shape *a, const struct shape *b, struct arena *mem)
{
    struct label_fact *facts = arena_array(mem, struct label_fact, a->count + b->count + 1);
    size_t count = 0;
    for (size_t i = 0; i < a->count; i++)
        facts[count++] = merge_facts(a->facts[i], shape_get(b, a->facts[i].name));
    for (size_t i = 0; i < b->count; i++) {
        if (find_fact(a, b->facts[i].name) == a->count)
            facts[count++] = merge_facts(b->facts[i], shape_get(a, b->facts[i].name));
    }
    return (struct shape){
        .facts = facts,
        .count = MIN(count, (size_t)SHAPE_FACTS_MAX),
        .closed_by = b->closed_by && count <= SHAPE_FACTS_MAX ? a->closed_by : NULL,
        .is_scraped = a->is_scraped && b->is_scraped,
        .is_assumed = a->is_assumed || b->is_assumed,
    };
}

struct shape shape_detach(const struct shape *s, struct arena *mem, const struct mql_expr *cause)
{
    struct label_fact *facts = arena_array(mem, struct label_fact, s->count + 1);
    for (size_t i = 0; i < s->count; i++) {
        facts[i] = (struct label_fact){.name = arena_str(mem, s->facts[i].name),
                                       .presence = s->facts[i].presence,
                                       .value = arena_str(mem, s->facts[i].value),
                                       .cause = cause};
    }
    struct shape copy = *s;
    copy.facts = facts;
    copy.closed_by = s->closed_by ? cause : NULL;
    return copy;
}

// ---- lists -------------------------------------------------------------------------------------

void shapes_add(struct shapes *list, struct arena *mem, struct shape s)
{
    if (list->count == 0)
        list->items = arena_alloc_raw(mem, SHAPES_MAX * sizeof(*list->items));
    if (list->count < SHAPES_MAX)
        list->items[list->count++] = s;
    else
        list->items[SHAPES_MAX - 1] = shape_merge(&list->items[SHAPES_MAX - 1], &s, mem);
}

void shapes_add_all(struct shapes *list, struct arena *mem, struct shapes more)
{
    for (size_t i = 0; i < more.count; i++)
        shapes_add(list, mem, more.items[i]);
}

struct shapes shapes_of(struct arena *mem, struct shape s)
{
    struct shapes list = {0};
    shapes_add(&list, mem, s);
    return list;
}

struct shape shapes_merge(struct shapes list, struct arena *mem)
{
    struct shape merged = list.count ? list.items[0] : SHAPE_UNKNOWN;
    for (size_t i = 1; i < list.count; i++)
        merged = shape_merge(&merged, &list.items[i], mem);
    return merged;
}

bool shapes_lack(struct shapes list, str label)
{
    for (size_t i = 0; i < list.count; i++) {
        if (shape_get(&list.items[i], label).presence != LABEL_ABSENT)
            return false;
    }
    return list.count > 0;
}
