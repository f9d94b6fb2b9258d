// SPDX-License-Identifier: Apache-2.0
// Derives the labels of a rule's alerts from the rule, its expression and the flags.
#include "alertmanager/amtool/reach/reach_internal.h"
#include "base/text/metricsql/metricsql.h"
#include "rules/lint/flow.h"

static struct reach_value known(str text)
{
    return (struct reach_value){.kind = VALUE_KNOWN, .text = text};
}

struct reach_value reach_value_of(str written)
{
    return str_contains(written, S("{{")) ? (struct reach_value){.kind = VALUE_ANY}
                                          : known(written);
}

static struct reach_value any_that_matches(struct reach *r, str pattern)
{
    struct regex *compiled = regex_new(pattern, REGEX_WHOLE, NULL);
    vec_push(&r->patterns, compiled);
    return (struct reach_value){.kind = VALUE_ANY, .pattern = compiled};
}

// The two assumptions at the end matter. If every label of a series could have any value, one route
// for test hosts would make nearly every rule look as if it might notify a receiver.
static struct reach_value series_value(struct reach *r, const struct reach_name *name,
                                       const struct shape *shape)
{
    struct label_fact fact = shape_get(shape, name->text);
    bool is_named = false;
    for (size_t i = 0; i < shape->count; i++)
        is_named |= str_eq(shape->facts[i].name, name->text);
    bool has_pattern = fact.filter && fact.filter->is_regexp && !fact.filter->is_negative;
    if (fact.presence == LABEL_ABSENT)
        return known(S(""));
    if (has_pattern)
        return any_that_matches(r, fact.filter->value);
    if (name->is_from_series || (is_named && name->is_set_by_rule))
        return (struct reach_value){.kind = VALUE_ANY};
    return (struct reach_value){.kind = is_named ? VALUE_UNLISTED : VALUE_KNOWN,
                                .is_assumed = true};
}

static struct reach_value value_of(struct reach *r, const struct reach_rule *rule,
                                   const struct reach_name *name, const struct shape *shape)
{
    if (str_eq(name->text, S("alertname")))
        return known(rule->conf->name);
    const str *own = yaml_str_map_find(&rule->labels, name->text);
    if (own)
        return reach_value_of(*own);
    const str *external = yaml_str_map_find(&r->opt->labels, name->text);
    if (str_eq(name->text, S("alertgroup")))
        return known(external ? *external : rule->group->name);
    str selected = shape_get(shape, name->text).value;
    if (selected.n)
        return known(selected);
    return external ? known(*external) : series_value(r, name, shape);
}

struct reach_alerts reach_alerts_of(struct reach *r, const struct reach_rule *rule)
{
    struct arena *mem = &r->scratch;
    struct flow flow = {.mem = mem};
    const struct mql_expr *expr =
        rule->group->type == RULE_PROMETHEUS ? mql_parse(rule->conf->expr, mem, NULL) : NULL;
    struct shapes shapes = expr ? flow_follow(&flow, expr) : (struct shapes){0};
    if (shapes.count == 0)
        shapes = shapes_of(mem, SHAPE_UNKNOWN);
    struct reach_alerts alerts = {arena_array(mem, struct reach_alert, shapes.count), shapes.count};
    for (size_t i = 0; i < shapes.count; i++) {
        struct reach_value *values = arena_array(mem, struct reach_value, r->names.count);
        for (size_t k = 0; k < r->names.count; k++)
            values[k] = value_of(r, rule, r->names.items[k], &shapes.items[i]);
        alerts.items[i] = reach_walk(r, values);
    }
    return alerts;
}

void reach_forget_alerts(struct reach *r)
{
    for (size_t i = 0; i < r->patterns.count; i++)
        regex_free(r->patterns.items[i]);
    vec_done(&r->patterns);
    arena_clear(&r->scratch);
}
