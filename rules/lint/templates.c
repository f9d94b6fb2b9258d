// SPDX-License-Identifier: Apache-2.0
// The checks of an alerting rule's labels and annotations.
#include "base/text/metricsql/metricsql.h"
#include "rules/file/tenant.h"
#include "rules/lint/subject.h"
#include "rules/lint/template_walk.h"

#define TEXT_FINDINGS_MAX 16
// The most queries in one label or annotation whose result labels are analyzed.
#define TEXT_QUERIES_MAX 8

struct query_labels {
    str query;
    struct shapes result;
};

// A label or an annotation.
struct text {
    const struct subject *subject;
    enum lint_field field;
    str key;
    struct template_event reported[TEXT_FINDINGS_MAX];
    size_t reported_count;
    struct query_labels queries[TEXT_QUERIES_MAX];
    size_t query_count;
};

// Parses the query of a template. Returns NULL if it cannot be analyzed. That includes a printf
// format that calls a label_… function, since a verb such as %s could stand for a label's name or
// value.
static const struct mql_expr *parse_query(const struct subject *s, str query)
{
    bool is_unclear = str_find(query, '%') != STR_NONE && str_contains(query, S("label_"));
    return is_unclear || s->group->type != RULE_PROMETHEUS ? NULL : mql_parse(query, s->mem, NULL);
}

// Returns the possible label sets of a template's query, or of the rule's expression if `query` is
// empty. An empty list means unknown.
static struct shapes result_of(struct text *t, str query)
{
    if (query.n == 0)
        return t->subject->result;
    for (size_t i = 0; i < t->query_count; i++) {
        if (str_eq(t->queries[i].query, query))
            return t->queries[i].result;
    }
    if (t->query_count == TEXT_QUERIES_MAX)
        return (struct shapes){0};
    const struct mql_expr *e = parse_query(t->subject, query);
    struct flow flow = {.mem = t->subject->mem};
    t->queries[t->query_count] =
        (struct query_labels){query, e ? flow_follow(&flow, e) : (struct shapes){0}};
    return t->queries[t->query_count++].result;
}

static bool is_missing(void *owner, str query, str label)
{
    struct text *t = owner;
    const struct subject *s = t->subject;
    if (s->group->tenant.n && tenant_is_label(label)) // added to every series that is read
        return false;
    // Annotations also see the labels that vmalert adds; labels see only those of the series.
    if (query.n == 0 && t->field == LINT_IN_ANNOTATION && subject_adds_label(s, label))
        return false;
    return (query.n == 0 && lint_logs_lack(s, label)) || shapes_lack(result_of(t, query), label);
}

// ---- findings ----------------------------------------------------------------------------------

static str advice_for_missing(const struct shape *shape, const struct mql_expr *cause)
{
    if (cause->kind == MQL_AGGREGATE && cause->call.modifier.kind == MQL_MODIFIER_WITHOUT)
        return S("remove the label from without(...), or from the template");
    if (cause->kind == MQL_AGGREGATE)
        return S("add the label to by(...), or remove it from the template");
    if (cause->kind == MQL_BINARY)
        return S("add group_left to keep the labels of the left side, or remove the label from "
                 "the template");
    if (cause->kind == MQL_SELECTOR && shape->is_assumed)
        return S("keep the label in the rule that records this metric, or remove it from the "
                 "template");
    if (flow_is_absent(cause))
        return S("only the label=\"value\" filters of a plain selector become labels here; remove "
                 "the label from the template");
    return S("keep the label in the expression, or remove it from the template");
}

static void report_missing(struct text *t, struct lint_span span,
                           const struct template_event *event)
{
    const struct subject *s = t->subject;
    str source = S("the result of the query");
    str advice = S("add the field to stats by (...), or remove it from the template; a number that "
                   "stats computes is in $value");
    if (s->group->type != RULE_VLOGS) {
        struct shapes result = result_of(t, event->query);
        assert(result.count > 0 && result.items);
        const struct shape *shape = &result.items[0];
        const struct mql_expr *cause = shape_get(shape, event->label).cause;
        source = subject_describe(s, cause);
        advice = advice_for_missing(shape, cause);
    }
    if (event->query.n == 0 && subject_adds_label(s, event->label) && !str_eq(event->label, t->key))
        advice = S("templates in labels see only the labels of the series; write the value itself, "
                   "or use $externalLabels");
    subject_warn(s, LINT_TEMPLATE_LABEL, span,
                 arena_printf(s->mem, "label %.*s is always empty here: %.*s does not have it",
                              STR(subject_quote(s, event->label)), STR(source)),
                 advice);
}

// Returns whether every result has the same value, as with `up == 0`.
static bool has_constant_value(const struct mql_expr *e)
{
    if (e->kind != MQL_BINARY)
        return flow_is_absent(e);
    const struct mql_binary *b = &e->binary;
    if (b->op == MQL_OP_AND || b->op == MQL_OP_UNLESS)
        return has_constant_value(b->left);
    return b->op == MQL_OP_EQ && !b->is_bool && b->right->kind == MQL_NUMBER;
}

static void report_changing(const struct subject *s, struct lint_span span, const char *what)
{
    const char *effect = s->rule->for_ns ? "starts `for` again, so the alert may never fire"
                                         : "resolves the alert and fires a new one";
    subject_warn(s, LINT_VALUE_IN_LABEL, span,
                 arena_printf(s->mem, "label %.*s contains %s: each change %s",
                              STR(subject_quote(s, span.key)), what, effect),
                 S("move it to an annotation"));
}

static bool may_be_empty(const struct subject *s, str query)
{
    struct buf text = {.mem = s->mem};
    for (size_t at; (at = str_find_str(query, S("%q"))) != STR_NONE;
         query = str_skip(query, at + 2))
        buf_printf(&text, "%.*s\"%%s\"", STR(str_slice(query, 0, at)));
    buf_put(&text, query);
    query = buf_str(&text);
    const struct mql_expr *e = mql_parse(query, s->mem, NULL);
    // A printf format may not parse as an expression. It then counts as possibly empty unless it
    // has vector().
    return e ? !flow_has_result(e, s->expr) : !str_contains(query, S("vector("));
}

// Each label, query and kind of changing value is reported only once per text.
static bool is_new(struct text *t, const struct template_event *event)
{
    for (size_t i = 0; i < t->reported_count; i++) {
        const struct template_event *old = &t->reported[i];
        if (old->kind == event->kind && str_eq(old->label, event->label) &&
            str_eq(old->query, event->query))
            return false;
    }
    if (t->reported_count == TEXT_FINDINGS_MAX)
        return false;
    t->reported[t->reported_count++] = *event;
    return true;
}

static void on_event(void *owner, const struct template_event *event)
{
    struct text *t = owner;
    const struct subject *s = t->subject;
    struct lint_span span = {t->field, t->key, event->begin, event->end};
    bool is_label = t->field == LINT_IN_LABEL;
    if (!is_new(t, event))
        return;
    switch (event->kind) {
    case TEMPLATE_USES_MISSING_LABEL:
        report_missing(t, span, event);
        break;
    case TEMPLATE_PRINTS_VALUE:
        if (is_label && !(s->expr && has_constant_value(s->expr)))
            report_changing(s, span, "the alert's value");
        break;
    case TEMPLATE_PRINTS_TIME:
    case TEMPLATE_PRINTS_SAMPLE:
        if (is_label)
            report_changing(s, span,
                            event->kind == TEMPLATE_PRINTS_TIME ? "the current time"
                                                                : "the value of a query");
        break;
    case TEMPLATE_NEEDS_RESULT:
        if (may_be_empty(s, event->query))
            subject_warn(s, LINT_EMPTY_QUERY, span,
                         S("the template fails when its query returns no series"),
                         S("test the result first: {{ with query \"...\" }}{{ . | first | value "
                           "}}{{ end }}"));
        break;
    }
}

// Runs the template on sample data. Errors of functions are ignored, because a function may reject
// the sample data and accept real data.
static void check_execution(const struct subject *s, enum lint_field field,
                            const struct yaml_str_pair *text)
{
    struct err err = ERR_INIT;
    if (rule_template_try(s->templates, text->value, s->mem, &err) || err.code == ERR_LIMIT ||
        err.detail == ERR_DETAIL_FUNCTION)
        return;
    str why = err_str(&err);
    size_t at = str_find_str(why, S("at <"));
    subject_warn(s, LINT_TEMPLATE_ERROR, (struct lint_span){field, .key = text->key},
                 arena_printf(s->mem, "the template fails %s%.*s", at == STR_NONE ? "with " : "",
                              STR(at == STR_NONE ? why : str_skip(why, at))),
                 S("correct it; the alert would carry the error's text instead"));
}

static void check_texts(const struct subject *s, enum lint_field field,
                        const struct yaml_str_map *texts)
{
    for (size_t i = 0; i < texts->count; i++) {
        if (!rule_text_is_template(texts->items[i].value))
            continue;
        struct text t = {.subject = s, .field = field, .key = texts->items[i].key};
        template_walk(s->templates->base, texts->items[i].value,
                      &(struct template_visitor){is_missing, on_event, &t});
        check_execution(s, field, &texts->items[i]);
    }
}

void lint_templates(const struct subject *s)
{
    check_texts(s, LINT_IN_LABEL, &s->labels);
    check_texts(s, LINT_IN_ANNOTATION, &s->rule->annotations);
}
