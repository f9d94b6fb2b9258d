// SPDX-License-Identifier: Apache-2.0
#include "rules/group/unrecorded.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"
#include "base/model/matcher.h"
#include "rules/metricsql/metricsql.h"
#include "rules/metricsql/node.h"

#define ANALYZED_BYTES_MAX 4096 // mql_common_filters takes quadratic time

struct unrecorded_metric {
    struct map items; // struct item, by its labels
};

struct item {
    struct labels *labels; // the fixed ones; an empty value says that the label is absent
    struct recording_gap gap;
};

static void item_remove(struct unrecorded_metric *metric, struct item *item)
{
    map_remove_item(&metric->items, labels_hash(item->labels), item);
    labels_unref(item->labels);
    mem_free(item);
}

void unrecorded_done(struct unrecorded *all)
{
    map_each (struct unrecorded_metric, metric, &all->metrics) {
        map_each (struct item, item, &metric->items)
            item_remove(metric, item);
        map_done(&metric->items);
        mem_free(metric);
    }
    map_done(&all->metrics);
    *all = (struct unrecorded){0};
}

// ---- writers -----------------------------------------------------------------------------------

static struct mql_filters filters_of_result(const struct rule *r, struct arena *mem)
{
    if (r->group->type != RULE_PROMETHEUS || r->conf->expr.n > ANALYZED_BYTES_MAX)
        return (struct mql_filters){0};
    const struct mql_expr *tree = mql_parse(r->conf->expr, mem, &(struct err){0});
    return tree ? mql_common_filters(tree, mem) : (struct mql_filters){0};
}

static struct labels *find_fixed_labels(const struct rule *r)
{
    if (!r->conf->is_recording) // its other labels are templates
        return labels_get(r->shared->labels, &(struct label){S("alertname"), r->conf->name}, 1);
    defer(arena_done) struct arena mem = {0};
    struct mql_filters filters = filters_of_result(r, &mem);
    struct label *labels = arena_array(&mem, struct label, r->labels.count + filters.count + 1);
    size_t count = 0;
    for (size_t i = 0; i < r->labels.count; i++)
        labels[count++] = (struct label){r->labels.items[i].key, r->labels.items[i].value};
    for (size_t i = 0; i < filters.count; i++) {
        const struct mql_filter *f = &filters.items[i];
        if (!f->is_negative && !f->is_regexp && !label_find(labels, count, f->label))
            labels[count++] = (struct label){f->label, f->value};
    }
    return labels_get(r->shared->labels, labels, count);
}

static bool has_labels(const void *item, const void *labels)
{
    return ((const struct item *)item)->labels == labels;
}

void unrecorded_put(struct unrecorded *all, struct rule *writer, struct recording_gap gap)
{
    uint64_t name = xxh64(writer->conf->is_recording ? writer->conf->name : S("ALERTS"));
    struct unrecorded_metric *metric = map_find(&all->metrics, name, map_eq_any, NULL);
    if (!metric) {
        metric = mem_new(struct unrecorded_metric);
        map_insert(&all->metrics, name, metric);
    }
    struct labels *labels = writer->fixed_labels =
        writer->fixed_labels ?: find_fixed_labels(writer);
    struct item *item = map_find(&metric->items, labels_hash(labels), has_labels, labels);
    if (!item) {
        item = mem_new(struct item);
        item->labels = labels_ref(labels);
        map_insert(&metric->items, labels_hash(labels), item);
    }
    item->gap = (struct recording_gap){MAX(gap.until, item->gap.until), gap.distance};
    all->until = MAX(all->until, gap.until);
}

// ---- readers -----------------------------------------------------------------------------------

struct search {
    struct unrecorded *all;
    mono_ns now;
    struct arena mem;
    struct recording_gap found;
};

// A filter that does not compile is left out, and so excludes nothing.
static struct matchers matchers_of(const struct mql_filters *filters, struct arena *mem)
{
    static const enum matcher_op OPS[2][2] = {{MATCH_EQ, MATCH_NE}, {MATCH_RE, MATCH_NRE}};
    struct matchers all = {.items = arena_array(mem, struct matcher, filters->count + 1)};
    for (size_t i = 0; i < filters->count; i++) {
        const struct mql_filter *f = &filters->items[i];
        all.count += matcher_init(&all.items[all.count], OPS[f->is_regexp][f->is_negative],
                                  f->label, f->value, mem, &(struct err){0});
    }
    return all;
}

static bool can_match(const struct matchers *matchers, const struct labels *fixed)
{
    for (size_t i = 0; i < matchers->count; i++) {
        bool is_fixed;
        str value = labels_value(fixed, matchers->items[i].name, &is_fixed);
        if (is_fixed && !matcher_matches_value(&matchers->items[i], value))
            return false;
    }
    return true;
}

static void search_metric(struct search *s, struct unrecorded_metric *metric,
                          const struct mql_filters *filters)
{
    defer(matchers_done) struct matchers matchers = matchers_of(filters, &s->mem);
    map_each (struct item, item, &metric->items) {
        if (item->gap.until <= s->now)
            item_remove(metric, item);
        else if (can_match(&matchers, item->labels))
            s->found = (struct recording_gap){MAX(s->found.until, item->gap.until),
                                              MIN(s->found.distance, item->gap.distance)};
    }
}

static void search_selector(void *search, const struct mql_expr *e,
                            UNUSED const struct mql_modifier *m)
{
    struct search *s = search;
    if (!e || e->kind != MQL_SELECTOR)
        return;
    struct unrecorded_metric *metric =
        map_find(&s->all->metrics, xxh64(mql_selector_name(&e->selector)), map_eq_any, NULL);
    for (size_t i = 0; metric && i < e->selector.count; i++)
        search_metric(s, metric, &e->selector.alternatives[i]);
}

static bool names_any(const struct unrecorded *all, struct rule *reader)
{
    for (const uint64_t *name = rule_read_metrics(reader); *name; name++) {
        const struct unrecorded_metric *metric = map_find(&all->metrics, *name, map_eq_any, NULL);
        if (metric && metric->items.count > 0)
            return true;
    }
    return false;
}

struct recording_gap unrecorded_find(struct unrecorded *all, struct rule *reader)
{
    if (all->metrics.count == 0 || reader->group->type != RULE_PROMETHEUS)
        return (struct recording_gap){0};
    struct search s = {all, env_mono(reader->shared->env), .found.distance = INT64_MAX};
    if (s.now >= all->until)
        unrecorded_done(all);
    else if (names_any(all, reader)) // so it parses
        mql_visit(mql_parse(reader->conf->expr, &s.mem, &(struct err){0}), search_selector, &s);
    arena_done(&s.mem);
    return s.found;
}
