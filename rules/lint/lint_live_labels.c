// SPDX-License-Identifier: Apache-2.0
// The check no-label: a template uses a label that the rule's metrics do not have.
//
// The labels are followed through the expression as offline, but each metric begins with the label
// names that the datasource lists for it.
#include "base/text/metricsql/node.h"
#include "base/text/unicode.h"
#include "rules/file/tenant.h"
#include "rules/lint/lint_live_internal.h"
#include "rules/lint/records.h"
#include "rules/lint/template_walk.h"

#define LABELS_MAX 16 // the most uses of missing labels that are reported per rule

struct search {
    struct live_worker *w;
    struct subject subject; // its result is what the expression alone shows
    struct shapes result;   // the same with the labels of the data
    bool has_result;
    struct lint_span text; // the label or annotation that is being read
    size_t reported_count;
};

// The other filters may match only during an outage, but each job has its own target labels.
static str metric_and_job(const struct mql_expr *selector, struct arena *mem)
{
    return live_selector_text(live_widen(selector, mem), mem);
}

// Returns the labels that the rule's selectors of this metric had in the last week; NULL if they
// are unknown.
static const struct shape *find_listed(const void *owner, str metric)
{
    const struct search *s = owner;
    struct live_worker *w = s->w;
    struct arena *mem = s->subject.mem;
    if (live_is_stopped(w) || live_is_written_by_rules(w, metric))
        return NULL;
    struct shape *shape = arena_new(mem, struct shape);
    shape->closed_by = s->subject.expr; // the flow replaces it by the selector
    for (const struct site *site = w->selectors.items;
         site < w->selectors.items + w->selectors.count; site++) {
        if (!str_eq(live_metric_name(site->expr), metric))
            continue;
        const struct live_response *r =
            live_fetch(w, &(struct live_request){PURPOSE_OPTIONAL, QUERY_LABEL_NAMES,
                                                 .expr = metric_and_job(site->expr, mem)});
        // VictoriaMetrics lists __name__ even for a metric without series.
        if (!r || r->name_count <= 1 || r->name_count > SHAPE_FACTS_MAX)
            return NULL;
        for (size_t i = 0; i < r->name_count; i++) {
            if (shape_get(shape, r->names[i]).presence == LABEL_ABSENT)
                shape_forget(shape, mem, r->names[i]);
        }
    }
    return shape->count ? shape : NULL;
}

static bool is_missing(void *owner, str query, str label)
{
    struct search *s = owner;
    const struct subject *subject = &s->subject;
    if (query.n || tenant_is_label(label) || shapes_lack(subject->result, label) ||
        (s->text.field == LINT_IN_ANNOTATION && subject_adds_label(subject, label)))
        return false;
    if (!s->has_result) {
        struct flow flow = {.mem = subject->mem, .find_recorded = find_listed, .owner = s};
        s->result = flow_follow(&flow, subject->expr);
        s->has_result = true;
    }
    return !live_is_stopped(s->w) && shapes_lack(s->result, label);
}

static str advise(const struct search *s, str label)
{
    const struct shape *shape = s->result.items;
    struct nearest nearest = {.wanted = label};
    struct buf names = {.mem = s->subject.mem};
    for (const struct label_fact *f = shape->facts; f < shape->facts + shape->count; f++) {
        if (f->presence == LABEL_ABSENT)
            continue;
        nearest_consider(&nearest, f->name);
        buf_put(&names, names.n ? S(", ") : S("the result can have "));
        buf_put_quoted(&names, f->name);
    }
    return nearest.name.n
               ? arena_printf(s->subject.mem, "did you mean \"%.*s\"?", STR(nearest.name))
               : buf_str(&names);
}

static void on_event(void *owner, const struct template_event *event)
{
    struct search *s = owner;
    const struct subject *subject = &s->subject;
    if (event->kind != TEMPLATE_USES_MISSING_LABEL || s->reported_count++ >= LABELS_MAX)
        return;
    const struct mql_expr *cause = shape_get(s->result.items, event->label).cause;
    str source =
        cause->kind == MQL_SELECTOR ? metric_and_job(cause, subject->mem) : S("the rule's metrics");
    str message = arena_printf(
        subject->mem, "label %.*s is empty here: no series of %.*s had it in the last week",
        STR(subject_quote(subject, event->label)), STR(source));
    live_report(
        s->w->run, s->w->rule,
        (struct lint_finding){LINT_NO_LABEL, DIAGNOSTIC_WARNING,
                              .span = {s->text.field, s->text.key, event->begin, event->end},
                              .message = message, .advice = advise(s, event->label)});
}

static void check_texts(struct search *s, enum lint_field field, const struct yaml_str_map *texts)
{
    for (size_t i = 0; i < texts->count && !live_is_stopped(s->w); i++) {
        s->text = (struct lint_span){field, .key = texts->items[i].key};
        if (rule_text_is_template(texts->items[i].value))
            template_walk(s->subject.templates->base, texts->items[i].value,
                          &(struct template_visitor){is_missing, on_event, s});
    }
}

void live_check_labels(struct live_worker *w, UNUSED const struct site *none)
{
    const struct live_rule *rule = w->rule;
    if (rule->conf->is_recording || w->selectors.count == 0 || w->selectors.count == LIVE_SITES_MAX)
        return;
    defer(arena_done) struct arena mem = {0};
    struct records no_records = {0};
    struct search s = {.w = w,
                       .subject = {.templates = w->run->opt.templates,
                                   .records = &no_records,
                                   .mem = &mem,
                                   .group = rule->group,
                                   .rule = rule->conf}};
    subject_analyse(&s.subject);
    check_texts(&s, LINT_IN_LABEL, &s.subject.labels);
    check_texts(&s, LINT_IN_ANNOTATION, &rule->conf->annotations);
}
