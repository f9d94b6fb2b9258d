// SPDX-License-Identifier: Apache-2.0
#include "base/model/selector.h"

#include "base/text/metricsql/metricsql.h"

#define NAME_LABEL S("__name__")

static bool selector_init(struct selector *s, const struct mql_selector *tree, struct arena *mem,
                          struct err *err)
{
    *s = (struct selector){arena_array(mem, struct selector_conditions, tree->count + 1),
                           tree->count};
    for (size_t i = 0; i < tree->count; i++) {
        const struct mql_filters *filters = &tree->alternatives[i];
        struct selector_conditions *list = &s->alternatives[i];
        list->items = arena_array(mem, struct selector_condition, filters->count + 1);
        for (; list->count < filters->count; list->count++) {
            struct selector_condition *c = &list->items[list->count];
            c->filter = filters->items[list->count];
            if (c->filter.is_regexp && !vm_regex_init(&c->regex, c->filter.value, err)) {
                selector_done(s);
                return err_wrap(err, "invalid regexp in %.*s", STR(c->filter.label));
            }
        }
    }
    return true;
}

bool selector_parse(str text, struct arena *mem, struct selector *ret, struct err *err)
{
    *ret = (struct selector){0};
    const struct mql_expr *e = mql_parse(arena_str(mem, text), mem, err);
    if (e && e->kind != MQL_SELECTOR)
        return err_set(err, ERR_SYNTAX, "expecting metricSelector, such as up{job=\"a\"}");
    return e && selector_init(ret, &e->selector, mem, err);
}

void selector_done(struct selector *s)
{
    for (size_t i = 0; i < s->count; i++) {
        for (size_t j = 0; j < s->alternatives[i].count; j++)
            vm_regex_done(&s->alternatives[i].items[j].regex);
    }
    s->count = 0;
}

// ---- matching ----------------------------------------------------------------------------------

// Tests the value as if the operator were = or =~. The caller applies any negation.
static bool fits(const struct selector_condition *c, str value)
{
    return c->filter.is_regexp ? vm_regex_matches(&c->regex, value)
                               : str_eq(c->filter.value, value);
}

static bool selector_condition_holds(const struct selector_condition *c, str value)
{
    return fits(c, value) != c->filter.is_negative;
}

bool selector_matches(const struct selector *s, selector_value_fn *value, const void *labels)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct selector_conditions *list = &s->alternatives[i];
        size_t at = 0;
        while (
            at < list->count &&
            selector_condition_holds(&list->items[at], value(labels, list->items[at].filter.label)))
            at++;
        if (at == list->count)
            return true;
    }
    return false;
}

static bool fits_labels(const struct selector_condition *c, const struct label *labels,
                        size_t count)
{
    bool is_there = false;
    bool is_metric = !c->filter.is_regexp && str_eq(c->filter.label, NAME_LABEL);
    for (size_t i = 0; i < count; i++) {
        if (!str_eq(labels[i].name, c->filter.label))
            continue;
        if (fits(c, labels[i].value))
            return true;
        if (is_metric)
            return false; // only the first __name__ counts
        is_there = true;
    }
    return !is_there && !is_metric && fits(c, (str){0});
}

bool selector_matches_labels(const struct selector *s, const struct label *labels, size_t count)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct selector_conditions *list = &s->alternatives[i];
        size_t at = 0;
        while (at < list->count &&
               fits_labels(&list->items[at], labels, count) != list->items[at].filter.is_negative)
            at++;
        if (at == list->count)
            return true;
    }
    return false;
}
