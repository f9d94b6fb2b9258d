// SPDX-License-Identifier: Apache-2.0
// The check missing-le: a function of buckets gets series without the buckets' bounds.
//
// Native histograms need no `le`, and look like any other metric. The check therefore needs a name
// that shows a classic histogram.
#include "base/model/name_words.h"
#include "base/text/metricsql/metricsql.h"
#include "base/text/metricsql/node.h"
#include "rules/lint/subject.h"

#define CALLS_MAX 16 // the most calls that are checked per rule

struct search {
    const struct subject *subject;
    size_t call_count;
};

// What the argument of a call reads.
struct inputs {
    bool has_buckets; // a metric such as x_bucket or job:x_bucket:rate5m
    bool has_others;  // something that may be a native histogram, or may create buckets
    str total;        // a metric such as x_sum or x_count
};

static void note_input(void *owner, const struct mql_expr *e, UNUSED const struct mql_modifier *m)
{
    struct inputs *in = owner;
    if (e && (e->kind == MQL_CALL || e->kind == MQL_AGGREGATE))
        in->has_others |= name_has_word(e->call.func->name, "histogram label");
    if (!e || e->kind != MQL_SELECTOR)
        return;
    str name = mql_selector_name(&e->selector);
    if (str_ends(name, S("_bucket")) || str_contains(name, S("_bucket:")))
        in->has_buckets = true;
    else if (str_ends(name, S("_sum")) || str_ends(name, S("_count")))
        in->total = name;
    else
        in->has_others = true;
}

// Returns the argument that must hold buckets, or NULL.
static const struct mql_expr *buckets_of(const struct mql_expr *e)
{
    bool takes_buckets = flow_is_one_of(
        e, "histogram_quantile histogram_quantiles histogram_share histogram_fraction");
    for (size_t i = takes_buckets ? e->call.count : 0; i-- > 0;) {
        const struct mql_expr *arg = e->call.args[i];
        if (arg->kind != MQL_NUMBER && arg->kind != MQL_STRING)
            return arg;
    }
    return NULL;
}

// Returns the node that removes `le`, or NULL if some series may have `le` or `vmrange`.
static const struct mql_expr *find_removal(const struct subject *s, const struct mql_expr *buckets)
{
    struct flow flow = {
        .mem = s->mem, .find_recorded = s->flow.find_recorded, .owner = s->flow.owner};
    struct shapes result = flow_follow(&flow, buckets);
    const struct mql_expr *cause = NULL;
    for (size_t i = 0; i < result.count; i++) {
        struct label_fact le = shape_get(&result.items[i], S("le"));
        if (le.presence != LABEL_ABSENT ||
            shape_get(&result.items[i], S("vmrange")).presence > LABEL_POSSIBLE)
            return NULL;
        cause = le.cause;
    }
    return cause;
}

static str advice_for(const struct mql_expr *cause)
{
    if (cause->kind == MQL_SELECTOR)
        return S("keep le in the selector, and in the rule that records this metric");
    if (cause->kind != MQL_AGGREGATE)
        return S("keep le in the expression");
    return cause->call.modifier.kind == MQL_MODIFIER_WITHOUT
               ? S("remove le from without(...)")
               : S("add le to by(...), or vmrange for a VictoriaMetrics histogram");
}

static void report(const struct subject *s, const struct mql_expr *call, str source, str advice)
{
    subject_warn_at(s, LINT_MISSING_LE, call,
                    arena_printf(s->mem, "%.*s() returns nothing: %.*s does not have label \"le\"",
                                 STR(call->call.func->name), STR(source)),
                    advice);
}

static void check_node(void *owner, const struct mql_expr *e, UNUSED const struct mql_modifier *m)
{
    struct search *search = owner;
    const struct subject *s = search->subject;
    const struct mql_expr *buckets = e ? buckets_of(e) : NULL;
    if (!buckets || search->call_count++ >= CALLS_MAX)
        return;
    struct inputs in = {0};
    mql_visit(buckets, note_input, &in);
    const struct mql_expr *cause = in.has_buckets ? find_removal(s, buckets) : NULL;
    if (cause)
        report(s, e, subject_describe(s, cause), advice_for(cause));
    else if (!in.has_buckets && !in.has_others && in.total.n)
        report(s, e, subject_quote(s, in.total),
               S("use the histogram's metric that ends in _bucket"));
}

void lint_histograms(const struct subject *s)
{
    mql_visit(s->expr, check_node, &(struct search){.subject = s});
}
