// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/condition.h"

#include "base/text/regex/regex_fast.h"

// The cost of testing a value, besides one step for every BYTES_PER_STEP of the texts.
#define LISTED_STEPS   2
#define PATTERN_STEPS  10
#define BYTES_PER_STEP 4

// ---- terms -------------------------------------------------------------------------------------

// Removes the anchors and groups around a pattern. It turns "(a)|(b)" into "a)|(b", which does no
// harm: that is no list of literals, and values are tested with the original expression.
static str unwrapped(str pattern)
{
    for (;;) {
        bool is_closed = str_ends(pattern, S(")")) && !str_ends(pattern, S("\\)"));
        if (str_starts(pattern, S("^")))
            pattern = str_skip(pattern, 1);
        else if (str_ends(pattern, S("$")) && !str_ends(pattern, S("\\$")))
            pattern.n--;
        else if (is_closed && str_starts(pattern, S("(?:")))
            pattern = str_slice(pattern, 3, pattern.n - 1);
        else if (is_closed && str_starts(pattern, S("(")) && !str_starts(pattern, S("(?")))
            pattern = str_slice(pattern, 1, pattern.n - 1);
        else
            return pattern;
    }
}

static struct str_list list_of(str value, struct arena *mem)
{
    str *item = arena_new(mem, str);
    *item = value;
    return (struct str_list){item, 1};
}

// Sets the values of a term with a regular expression, and returns its kind as if it were =~.
static enum term_kind list_pattern(struct term *t, struct arena *mem)
{
    if (str_eq(t->pattern, S(".*")))
        return TERM_NONE_OF;
    if (str_eq(t->pattern, S(".+"))) {
        t->values = list_of(S(""), mem);
        return TERM_NONE_OF;
    }
    defer(regex_fast_done) struct regex_fast fast;
    regex_fast_init(&fast, t->pattern, REGEX_WHOLE);
    if (fast.count == 0 || !fast.is_literals)
        return TERM_PATTERN;
    t->values = (struct str_list){arena_array(mem, str, fast.count), fast.count};
    for (size_t i = 0; i < fast.count; i++)
        t->values.items[i] = arena_str(mem, fast.branches[i].literal);
    return TERM_ONE_OF;
}

struct terms terms_of(const struct matchers *matchers, const struct yaml_node *owner,
                      struct arena *mem)
{
    struct terms terms = {arena_array(mem, struct term, matchers->count), matchers->count};
    for (size_t i = 0; i < terms.count; i++) {
        const struct matcher *m = &matchers->items[i];
        struct term *t = &terms.items[i];
        *t = (struct term){.matcher = m, .owner = owner, .kind = TERM_ONE_OF};
        if (m->regex) {
            t->pattern = unwrapped(m->value);
            t->kind = list_pattern(t, mem);
        } else {
            t->values = list_of(m->value, mem);
        }
        if (t->kind != TERM_PATTERN && (m->op == MATCH_NE || m->op == MATCH_NRE))
            t->kind = t->kind == TERM_ONE_OF ? TERM_NONE_OF : TERM_ONE_OF;
    }
    return terms;
}

static bool accepts(const struct term *t, str value, struct steps *steps)
{
    size_t bytes = value.n + (t->kind == TERM_PATTERN ? t->pattern.n : 0);
    steps_take(steps,
               (t->kind == TERM_PATTERN ? PATTERN_STEPS : LISTED_STEPS) + bytes / BYTES_PER_STEP);
    return matcher_matches_value(t->matcher, value);
}

// ---- conditions --------------------------------------------------------------------------------

const struct condition *condition_find(const struct condition *c, str name, struct steps *steps)
{
    for (; c && steps_take(steps, 1); c = c->rest) {
        if (str_eq(c->term->matcher->name, name))
            return c;
    }
    return NULL;
}

static bool rejects(const struct condition *c, str name, str value, struct steps *steps)
{
    for (; (c = condition_find(c, name, steps)); c = c->rest) {
        if (!accepts(c->term, value, steps))
            return true;
    }
    return false;
}

// Returns true if the condition has the pattern of `t` with the operator `op`.
static bool has_pattern(const struct condition *c, const struct term *t, enum matcher_op op,
                        struct steps *steps)
{
    for (; (c = condition_find(c, t->matcher->name, steps)); c = c->rest) {
        if (c->term->matcher->op == op && str_eq(c->term->pattern, t->pattern))
            return true;
    }
    return false;
}

static struct condition and_term(const struct condition *rest, const struct term *t,
                                 struct steps *steps, struct arena *mem)
{
    str name = t->matcher->name;
    struct condition c = {.rest = rest, .term = t};
    const struct condition *known = condition_find(rest, name, steps);
    bool was_listed = known && known->is_listed;
    if (!was_listed && t->kind != TERM_ONE_OF) {
        enum matcher_op opposite = t->matcher->op == MATCH_RE ? MATCH_NRE : MATCH_RE;
        c.is_listed = t->kind == TERM_PATTERN && has_pattern(known, t, opposite, steps);
        return c;
    }
    // The shorter list is filtered, so a long one is not read again for each child of its route.
    bool is_own = t->kind == TERM_ONE_OF && (!was_listed || t->values.count < known->values.count);
    struct str_list from = is_own ? t->values : known->values;
    c.values.items = arena_array(mem, str, from.count);
    for (size_t i = 0; i < from.count && steps_take(steps, 1); i++) {
        if (is_own ? !rejects(known, name, from.items[i], steps) : accepts(t, from.items[i], steps))
            c.values.items[c.values.count++] = from.items[i];
    }
    c.is_listed = steps->left > 0;
    return c;
}

const struct condition *condition_and(const struct condition *c, struct terms terms,
                                      struct steps *steps, struct arena *mem)
{
    for (size_t i = 0; i < terms.count && steps->left && !condition_is_impossible(c); i++) {
        struct condition *more = arena_new(mem, struct condition);
        *more = and_term(c, &terms.items[i], steps, mem);
        c = more;
    }
    return c;
}

static bool implies_term(const struct condition *c, const struct term *t, struct steps *steps)
{
    c = condition_find(c, t->matcher->name, steps);
    if (c && c->is_listed) {
        for (size_t i = 0; i < c->values.count; i++) {
            if (!steps->left || !accepts(t, c->values.items[i], steps))
                return false;
        }
        return true;
    }
    if (t->kind == TERM_PATTERN)
        return has_pattern(c, t, t->matcher->op, steps);
    for (size_t i = 0; t->kind == TERM_NONE_OF && i < t->values.count; i++) {
        if (!rejects(c, t->matcher->name, t->values.items[i], steps))
            return false;
    }
    return t->kind == TERM_NONE_OF;
}

bool condition_implies(const struct condition *c, struct terms terms, struct steps *steps)
{
    for (size_t i = 0; i < terms.count; i++) {
        if (!steps_take(steps, 1) || !implies_term(c, &terms.items[i], steps))
            return false;
    }
    return true;
}
