// SPDX-License-Identifier: Apache-2.0
// Walks the expression tree, and derives the labels of selectors.
#include "rules/lint/flow.h"

#include "base/text/metricsql/node.h"

struct shapes flow_follow(struct flow *f, const struct mql_expr *e)
{
    f->bytes_max = f->mem->used_bytes + FLOW_BYTES_MAX;
    return flow_expr(f, e);
}

bool flow_is_full(const struct flow *f)
{
    return f->mem->used_bytes > f->bytes_max;
}

// ---- selectors ---------------------------------------------------------------------------------

static void apply_filter(struct flow *f, const struct mql_expr *e, const struct mql_filter *filter,
                         struct shape *s)
{
    if (!filter->is_negative && !filter->is_regexp) {
        shape_set(s, f->mem, filter->label, filter->value, e);
        return;
    }
    struct label_fact fact = shape_get(s, filter->label);
    if (fact.presence == LABEL_ABSENT || fact.value.n)
        return;
    fact.filter = filter;
    if (!label_fact_admits(&fact, S("")))
        fact.presence = LABEL_PRESENT;
    shape_put(s, f->mem, fact);
}

// Returns whether a filter uses a label that the metric's recording rules do not write. That
// suggests that the metric also has another source.
static bool filters_other_labels(const struct shape *recorded, const struct mql_filters *filters)
{
    for (size_t i = 0; i < filters->count; i++) {
        if (shape_get(recorded, filters->items[i].label).presence == LABEL_ABSENT)
            return true;
    }
    return false;
}

static struct shape shape_of_metric(struct flow *f, const struct mql_expr *e,
                                    const struct mql_filters *filters)
{
    if (filters->count == 0 || !mql_filter_is_name(&filters->items[0]))
        return SHAPE_UNKNOWN;
    str metric = filters->items[0].value;
    const struct shape *recorded = f->find_recorded ? f->find_recorded(f->owner, metric) : NULL;
    if (!recorded)
        return (struct shape){.is_scraped = str_find(metric, ':') == STR_NONE};
    if (filters_other_labels(recorded, filters))
        return SHAPE_UNKNOWN;
    struct shape s = shape_detach(recorded, f->mem, e);
    s.is_assumed = true;
    return s;
}

static struct shapes flow_selector(struct flow *f, const struct mql_expr *e)
{
    struct shapes result = {0};
    for (size_t i = 0; i < e->selector.count; i++) {
        if (flow_is_full(f))
            return shapes_of(f->mem, SHAPE_UNKNOWN);
        const struct mql_filters *filters = &e->selector.alternatives[i];
        struct shape s = shape_of_metric(f, e, filters);
        for (size_t j = 0; j < filters->count && !flow_is_full(f); j++)
            apply_filter(f, e, &filters->items[j], &s);
        shapes_add(&result, f->mem, s);
    }
    return result.count ? result : shapes_of(f->mem, SHAPE_UNKNOWN);
}

// ---- nodes -------------------------------------------------------------------------------------

struct shapes flow_expr(struct flow *f, const struct mql_expr *e)
{
    if (flow_is_full(f))
        return shapes_of(f->mem, SHAPE_UNKNOWN);
    switch (e->kind) {
    case MQL_NUMBER:
    case MQL_STRING:
    case MQL_DURATION:
        return shapes_of(f->mem, (struct shape){.closed_by = e});
    case MQL_SELECTOR:
        return flow_selector(f, e);
    case MQL_ROLLUP:
        return flow_expr(f, e->rollup.expr);
    case MQL_CALL:
    case MQL_AGGREGATE:
        return flow_call(f, e);
    case MQL_BINARY:
        return flow_binary(f, e);
    case MQL_PARENS:
    case MQL_WITH:
        break; // mql_parse has removed these nodes
    }
    return shapes_of(f->mem, SHAPE_UNKNOWN);
}
