// SPDX-License-Identifier: Apache-2.0
// Gives the hints whose cause may lie in another rule than the tested one: a subquery without a
// step, and labels that vmalert has kept as exported_<name>.
#include "base/text/metricsql/metricsql.h"
#include "base/text/metricsql/node.h"
#include "vmalert/tool/unittest_internal.h"

#define EXPORTED           S("exported_")
#define EXPORTS_MAX        1000 // that one test remembers
#define EXPORTED_HINTS_MAX 5    // for one failed case

// ---- noting exported labels --------------------------------------------------------------------

void test_note_input_labels(struct test_run *t, const struct label_list *labels)
{
    for (size_t i = 0; i < labels->count; i++) {
        if (str_starts(labels->items[i].name, EXPORTED))
            vec_push_in(&t->input_exports, t->mem, labels->items[i]);
    }
}

static bool has_label(const struct label *labels, size_t count, struct label wanted)
{
    for (size_t i = 0; i < count; i++) {
        if (str_eq(labels[i].name, wanted.name) && str_eq(labels[i].value, wanted.value))
            return true;
    }
    return false;
}

static bool sets_label(const struct rule *r, str name)
{
    for (size_t i = 0; i < r->labels.count; i++) {
        if (str_eq(r->labels.items[i].key, name))
            return true;
    }
    return !r->conf->is_recording &&
           (str_eq(name, S("alertname")) ||
            (str_eq(name, S("alertgroup")) && !r->shared->no_alertgroup_label));
}

static bool is_noted(const struct test_run *t, const struct rule *r, str name)
{
    for (size_t i = 0; i < t->exports.count; i++) {
        if (t->exports.items[i].rule == r && str_eq(t->exports.items[i].name, name))
            return true;
    }
    return false;
}

void test_note_output_labels(struct test_run *t, const struct rule *r, const struct series *s)
{
    for (size_t i = 0; i < s->label_count && t->exports.count < EXPORTS_MAX; i++) {
        struct label l = s->labels[i];
        if (!str_starts(l.name, EXPORTED) || !sets_label(r, str_skip(l.name, EXPORTED.n)))
            continue;
        // A scrape makes such labels too, so an input series may have brought the label along.
        if (is_noted(t, r, l.name) || has_label(t->input_exports.items, t->input_exports.count, l))
            continue;
        vec_push_in(&t->exports, t->mem, (struct exported_label){r, arena_str(t->mem, l.name)});
    }
}

// ---- the rules that a case depends on ----------------------------------------------------------

struct dependencies {
    const struct test_run *t;
    struct arena mem;
    VEC(const struct rule *) rules;  // whose series the case reads, directly or through other rules
    enum datasource_dialect dialect; // of the expression that is being searched
    bool has_five_minute_subquery;
};

static bool depends_on(const struct dependencies *d, const struct rule *r)
{
    for (size_t i = 0; i < d->rules.count; i++) {
        if (d->rules.items[i] == r)
            return true;
    }
    return false;
}

// `metric` is empty for a selector that names no single metric.
static bool may_write(const struct rule *r, str metric)
{
    if (metric.n == 0)
        return true;
    return r->conf->is_recording ? str_eq(metric, r->conf->name) : str_starts(metric, S("ALERTS"));
}

static void add_writers(struct dependencies *d, str metric)
{
    for (const struct group_run *g = d->t->groups; g < d->t->groups + d->t->group_count; g++) {
        for (size_t i = 0; i < g->rule_count; i++) {
            const struct rule *r = any_rule_base(&g->rules[i]);
            if (may_write(r, metric) && !depends_on(d, r))
                vec_push_in(&d->rules, &d->mem, r);
        }
    }
}

static void visit_node(void *owner, const struct mql_expr *e, UNUSED const struct mql_modifier *m)
{
    struct dependencies *d = owner;
    if (e && e->kind == MQL_SELECTOR)
        add_writers(d, mql_selector_name(&e->selector));
    if (e && e->kind == MQL_ROLLUP && e->rollup.inherits_step && d->dialect != DIALECT_PROMETHEUS)
        d->has_five_minute_subquery = true;
}

static void search_expr(struct dependencies *d, str expr, enum datasource_dialect dialect)
{
    const struct mql_expr *e = mql_parse(expr, &d->mem, NULL);
    d->dialect = dialect;
    if (e)
        mql_visit(e, visit_node, d);
}

// ---- hints -------------------------------------------------------------------------------------

// Returns how many of the alerts or samples have a label with this name.
static size_t count_with_name(const struct labelled_list *list, str name)
{
    size_t count = 0;
    for (size_t i = 0; i < list->count; i++) {
        const struct label_list *labels = &list->items[i].labels;
        for (size_t k = 0; k < labels->count; k++)
            count += str_eq(labels->items[k].name, name);
    }
    return count;
}

static bool have_same_values(const struct labelled_list *a, const struct labelled_list *b)
{
    size_t i = 0;
    while (i < MIN(a->count, b->count) && a->items[i].value == b->items[i].value)
        i++;
    return i == a->count && i == b->count;
}

static bool may_be_cause(const struct dependencies *d, const struct test_failure *f,
                         const struct exported_label *label)
{
    bool is_read = depends_on(d, label->rule);
    if (!is_read && label->rule != f->rule)
        return false;
    size_t wanted = count_with_name(f->want, label->name);
    if (count_with_name(f->got, label->name) > wanted)
        return true;

    // If a recorded series has the label, `recorded and ignoring(team) up` matches nothing. The
    // result then differs from promtool's result, and does not show the label.
    return is_read && wanted == 0 && d->t->file->dialect == UNITTEST_PROMTOOL &&
           !have_same_values(f->want, f->got);
}

static void put_exported_hints(struct dependencies *d, const struct test_failure *f,
                               struct buf *out)
{
    struct mql_names hinted = {0};
    for (size_t i = 0; i < d->t->exports.count && hinted.count < EXPORTED_HINTS_MAX; i++) {
        const struct exported_label *label = &d->t->exports.items[i];
        if (mql_names_has(hinted.items, hinted.count, label->name) || !may_be_cause(d, f, label))
            continue;
        mql_names_add(&hinted, &d->mem, label->name);
        buf_printf(out,
                   "\n    hint: the rule at %.*s:%u sets the label %.*s, which its series has "
                   "already. vmalert keeps the old value as %.*s, and Prometheus drops the old "
                   "value. Expect that label, or remove %.*s in the rule's expression; "
                   "see reference/rule-files.md#exported-labels in the manual.",
                   STR(label->rule->group->file), label->rule->conf->lines.first,
                   STR(str_skip(label->name, EXPORTED.n)), STR(label->name),
                   STR(str_skip(label->name, EXPORTED.n)));
    }
}

void test_explain_causes(const struct test_run *t, const struct test_failure *f, struct buf *out)
{
    struct dependencies d = {.t = t};
    search_expr(&d, f->expr, t->source.dialect);
    for (size_t i = 0; i < d.rules.count; i++) // The search adds further rules to the list.
        search_expr(&d, d.rules.items[i]->conf->expr, d.rules.items[i]->group->dialect);
    if (d.has_five_minute_subquery && t->file->dialect == UNITTEST_PROMTOOL)
        buf_put(out, S("\n    hint: a subquery without a step has one point every five minutes. "
                       "With --datasource.dialect=prometheus, the subquery has one point for each "
                       "evaluation_interval, as in promtool."));
    put_exported_hints(&d, f, out);
    arena_done(&d.mem);
}
