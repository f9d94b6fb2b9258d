// SPDX-License-Identifier: Apache-2.0
// The expectations about groups and their texts.
//
// A test lists all groups of each receiver that it names. Expected and actual groups are paired in
// passes, the most specific expectations first, so that a vague one cannot take another's group.
#include "alertmanager/amtool/routing/test_run_internal.h"
#include "alertmanager/config/diff/route_report.h"
#include "base/text/unicode.h"

#define SPECIFICITY_MAX 3

struct expected_group {
    const struct case_group *written;
    const struct config_receiver *receiver;
    VEC(const struct alert *) members; // empty if the test names none
    const struct dry_group *pair;      // NULL: none
};

struct expected_groups {
    struct expected_group *items;
    size_t count;
};

// ---- reading the expectations ------------------------------------------------------------------

static bool has_labels(const struct labels *labels, const struct yaml_str_map *some)
{
    for (size_t i = 0; i < some->count; i++) {
        if (!str_eq(labels_value(labels, some->items[i].key, NULL), some->items[i].value))
            return false;
    }
    return true;
}

static bool is_member(const struct expected_group *e, const struct alert *a)
{
    for (size_t i = 0; i < e->members.count; i++) {
        if (e->members.items[i] == a)
            return true;
    }
    return false;
}

// Returns the alert with exactly these labels, or else the only one that has them among others.
static const struct alert *select_alert(const struct dry_run *dry, const struct yaml_str_map *some)
{
    const struct alert *found = NULL;
    size_t count = 0;
    for (size_t i = 0; i < dry->alerts.count; i++) {
        const struct alert *a = dry->alerts.items[i].alert;
        if (!has_labels(a->labels, some))
            continue;
        if (a->labels->count == some->count)
            return a;
        found = a;
        count++;
    }
    return count == 1 ? found : NULL;
}

static bool read_group(struct test_run *run, const struct case_group *g, struct expected_group *ret)
{
    *ret = (struct expected_group){.written = g,
                                   .receiver = test_run_receiver(run, g->node, g->receiver)};
    for (size_t i = 0; i < g->members.count; i++) {
        const struct alert *a =
            select_alert(&run->dry, YAML_LIST_AT(&g->members, struct yaml_str_map, i));
        if (!a || is_member(ret, a))
            return test_run_error(
                run, yaml_get(g->node, S("alerts"))->items[i],
                a ? S("these labels must select exactly one further alert of the test")
                  : S("these labels must select exactly one alert of the test"));
        vec_push_in(&ret->members, &run->dry.mem, a);
    }
    return ret->receiver != NULL;
}

// ---- pairing -----------------------------------------------------------------------------------

static bool fits(const struct expected_group *e, const struct dry_group *g)
{
    const struct yaml_str_map *labels = &e->written->labels;
    if (g->route->receiver != e->receiver)
        return false;
    if (e->written->has_labels &&
        (g->labels->count != labels->count || !has_labels(g->labels, labels)))
        return false;
    bool has_members = g->alerts.count == e->members.count;
    for (size_t i = 0; has_members && i < g->alerts.count; i++)
        has_members = is_member(e, g->alerts.items[i]);
    return has_members || e->members.count == 0;
}

static bool is_paired(const struct expected_groups *all, const struct dry_group *g)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->items[i].pair == g)
            return true;
    }
    return false;
}

static int specificity(const struct expected_group *e)
{
    return 2 * (e->members.count > 0) + e->written->has_labels;
}

static void pair_groups(const struct dry_run *dry, struct expected_groups *all)
{
    for (int pass = SPECIFICITY_MAX; pass >= 0; pass--) {
        for (struct expected_group *e = all->items; e < all->items + all->count; e++) {
            const struct dry_group *g;
            for (size_t at = 0;
                 specificity(e) == pass && !e->pair && (g = map_next(&dry->groups, &at));)
                e->pair = fits(e, g) && !is_paired(all, g) ? g : NULL;
        }
    }
}

// ---- failures ----------------------------------------------------------------------------------

static void put_members(struct buf *out, const struct alert *const *alerts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        buf_put(out, i ? S(", ") : S(" with "));
        buf_put_labels(out, alerts[i]->labels);
    }
}

static void put_expected(struct buf *out, const struct expected_group *e)
{
    const struct yaml_str_map *labels = &e->written->labels;
    buf_put(out, out->n ? S("\n") : S(""));
    buf_put(out, e->written->has_labels ? S("{") : S("a group"));
    for (size_t i = 0; i < labels->count; i++) {
        buf_printf(out, "%s%.*s=", i ? ", " : "", STR(labels->items[i].key));
        buf_put_quoted(out, labels->items[i].value);
    }
    buf_put(out, e->written->has_labels ? S("}") : S(""));
    put_members(out, e->members.items, e->members.count);
}

static void add_route(struct test_failure *f, const struct route *r, struct arena *mem)
{
    if (!route_list_has(&f->routes, r))
        vec_push_in(&f->routes, mem, r);
}

// Adds the routes and inhibitions of all alerts, since any of them may be missing from a group.
static void explain_all(struct test_run *run, struct test_failure *f)
{
    struct arena *mem = &run->report->mem;
    for (size_t i = 0; i < run->dry.alerts.count; i++) {
        const struct dry_alert *a = &run->dry.alerts.items[i];
        struct test_failure own = {0};
        test_run_explain(run, a, &own);
        for (size_t k = 0; k < own.routes.count; k++)
            add_route(f, own.routes.items[k], mem);
        if (a->inhibition.rule)
            vec_push_in(&f->notes, mem, own.notes.items[0]);
    }
}

// Compares all groups of the receiver of `first`, which is the first expected group to name it.
static void check_receiver(struct test_run *run, const struct expected_groups *all,
                           const struct expected_group *first)
{
    struct arena *mem = &run->report->mem;
    defer(buf_done) struct buf expected = {0}, actual = {0};
    bool is_same = true;
    for (const struct expected_group *e = first; e < all->items + all->count; e++) {
        if (e->receiver != first->receiver)
            continue;
        is_same &= e->pair != NULL;
        put_expected(&expected, e);
    }
    map_each (const struct dry_group, g, &run->dry.groups) {
        if (g->route->receiver != first->receiver)
            continue;
        is_same &= is_paired(all, g);
        buf_put(&actual, actual.n ? S("\n") : S(""));
        buf_put_labels(&actual, g->labels);
        put_members(&actual, g->alerts.items, g->alerts.count);
    }
    if (is_same)
        return;
    struct test_failure f = {.line = first->written->node->line,
                             .subject =
                                 arena_printf(mem, "receiver %.*s", STR(first->receiver->name)),
                             .key = "groups",
                             .expected = arena_str(mem, buf_str(&expected)),
                             .actual = actual.n ? arena_str(mem, buf_str(&actual)) : S("no group")};
    if (run->result.failures.count < TEST_FAILURES_MAX)
        explain_all(run, &f);
    test_run_fail(run, &f);
}

// ---- texts -------------------------------------------------------------------------------------

static str quoted_text(str text, struct arena *mem)
{
    struct buf out = {.mem = mem};
    buf_put_quoted(&out, text);
    return buf_str(&out);
}

// The expected and the actual text are quoted here.
static void fail_text(struct test_run *run, const struct expected_group *e,
                      const struct case_text *t, struct test_failure f)
{
    struct arena *mem = &run->report->mem;
    if (run->result.failures.count == TEST_FAILURES_MAX)
        return;
    f.line = config_key_node(t->node, f.key)->line;
    f.subject = arena_printf(mem, "%.*s of receiver %.*s",
                             STR(t->field.n ? t->field : S("template")), STR(e->receiver->name));
    f.expected = quoted_text(f.expected, mem);
    f.actual = quoted_text(f.actual, mem);
    add_route(&f, e->pair->route, mem);
    test_run_fail(run, &f);
}

static void check_text(struct test_run *run, const struct expected_group *e,
                       const struct case_text *t)
{
    struct dry_text source = {.template = t->template};
    struct err why = ERR_INIT;
    str text;
    if ((t->field.n && !dry_run_find_field(e->receiver, t->field, &run->dry.mem, &source, &why)) ||
        !dry_run_render(&run->dry, e->pair, source, &text, &why)) {
        test_run_error(run, t->node, err_str(&why));
        return;
    }
    if (t->has_equals && !str_eq(text, t->equals))
        fail_text(run, e, t,
                  (struct test_failure){.key = "equals", .expected = t->equals, .actual = text});
    for (size_t i = 0; i < t->contains.count; i++) {
        if (!str_contains(text, t->contains.items[i]))
            fail_text(run, e, t,
                      (struct test_failure){
                          .key = "contains", .expected = t->contains.items[i], .actual = text});
    }
}

// ---- all groups --------------------------------------------------------------------------------

static bool is_first_of_receiver(const struct expected_groups *all, const struct expected_group *e)
{
    const struct expected_group *first = all->items;
    while (first->receiver != e->receiver)
        first++;
    return first == e;
}

void test_run_groups(struct test_run *run)
{
    const struct case_group *written = run->test->groups.items;
    struct expected_groups all = {.count = run->test->groups.count};
    all.items = arena_array(&run->dry.mem, struct expected_group, all.count);
    bool are_valid = true;
    for (size_t i = 0; i < all.count; i++)
        are_valid &= read_group(run, &written[i], &all.items[i]);
    if (!are_valid)
        return;
    pair_groups(&run->dry, &all);
    for (const struct expected_group *e = all.items; e < all.items + all.count; e++) {
        if (is_first_of_receiver(&all, e))
            check_receiver(run, &all, e);
        for (size_t i = 0; e->pair && i < e->written->texts.count; i++)
            check_text(run, e, YAML_LIST_AT(&e->written->texts, struct case_text, i));
    }
}
