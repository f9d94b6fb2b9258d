// SPDX-License-Identifier: Apache-2.0
// The checks of a selector's filters: pattern-as-text and conflicting-filters.
#include "base/model/name_words.h"
#include "base/text/metricsql/metricsql.h"
#include "rules/lint/subject.h"

#define FILTERS_MAX 32  // the most filters of one selector that are compared with each other
#define PAIRS_MAX   256 // the most pairs that are compared per rule; each may compile a pattern

// The values of these labels are often patterns themselves, such as route="/api/.*".
#define PATTERN_LABELS "route handler pattern regex match rule filter query expr __graphite"

struct search {
    const struct subject *subject;
    size_t pair_count;
};

static str filter_text(const struct subject *s, const struct mql_filter *f)
{
    static const char *const SIGNS[2][2] = {{"=", "=~"}, {"!=", "!~"}};
    return arena_printf(s->mem, "%.*s%s%.*s", STR(f->label), SIGNS[f->is_negative][f->is_regexp],
                        STR(subject_quote(s, f->value)));
}

// ---- pattern-as-text ---------------------------------------------------------------------------

// Envoy's cluster names, such as "outbound|80||shop", are no alternatives; nor is "Shop | Cart".
static bool has_alternatives(str value)
{
    return str_contains(value, S("|")) && !str_contains(value, S("||")) &&
           !str_contains(value, S(" |")) && !str_starts(value, S("inbound|")) &&
           !str_starts(value, S("outbound|"));
}

static bool is_regexp(str value)
{
    if (str_test_words(value, str_contains, ".* .+ \\d+ [0-9] [a-z] ].. (?i)"))
        return true;
    bool is_status_class = // 5.. or 50.
        value.n == 3 && char_is_digit(value.p[0]) && value.p[2] == '.';
    bool is_anchored = str_starts(value, S("^")) && str_ends(value, S("$"));
    return is_status_class || is_anchored || has_alternatives(value);
}

// Values such as "*", "/api/*" and "*.example.org" do occur in labels.
static bool is_glob(str value)
{
    return str_ends(value, S("-*")) && !str_contains(value, S("/"));
}

static void check_pattern(const struct subject *s, const struct mql_expr *selector,
                          const struct mql_filter *f)
{
    if (f->is_regexp || !(is_regexp(f->value) || is_glob(f->value)) ||
        name_has_word(f->label, PATTERN_LABELS))
        return;
    struct mql_filter meant = *f;
    meant.is_regexp = true;
    if (!is_regexp(f->value))
        meant.value = arena_printf(s->mem, "%.*s.*", STR(str_trim_right(f->value, '*')));
    subject_warn_at(s, LINT_PATTERN_AS_TEXT, selector,
                    arena_printf(s->mem, "%.*s %s only this exact text, not the pattern",
                                 STR(filter_text(s, f)), f->is_negative ? "excludes" : "matches"),
                    arena_printf(s->mem, "write %.*s", STR(filter_text(s, &meant))));
}

// ---- conflicting-filters -----------------------------------------------------------------------

static bool allows_one_value(const struct mql_filter *f)
{
    return !f->is_negative &&
           (!f->is_regexp || str_find_any(f->value, 0, "\\.+*?()|[]{}^$") == STR_NONE);
}

static bool excludes(struct search *search, const struct mql_filter *other,
                     const struct mql_filter *f)
{
    struct label_fact fact = {.presence = LABEL_POSSIBLE, .filter = other};
    return other != f && str_eq(other->label, f->label) && search->pair_count++ < PAIRS_MAX &&
           !label_fact_admits(&fact, f->value);
}

static void report_conflict(const struct subject *s, const struct mql_expr *selector,
                            const struct mql_filter *a, const struct mql_filter *b)
{
    str advice = S("remove one of the filters");
    if (allows_one_value(a) && allows_one_value(b)) {
        struct mql_filter either = {a->label,
                                    arena_printf(s->mem, "%.*s|%.*s", STR(a->value), STR(b->value)),
                                    .is_regexp = true};
        advice = arena_printf(s->mem, "for either value, write %.*s", STR(filter_text(s, &either)));
    }
    subject_warn_at(s, LINT_CONFLICTING_FILTERS, selector,
                    arena_printf(s->mem, "no series has both %.*s and %.*s", STR(filter_text(s, a)),
                                 STR(filter_text(s, b))),
                    advice);
}

static void check_conflicts(struct search *search, const struct mql_expr *selector,
                            const struct mql_filters *filters)
{
    const struct mql_filter *end = filters->items + MIN(filters->count, (size_t)FILTERS_MAX);
    for (const struct mql_filter *f = filters->items; f < end; f++) {
        if (!allows_one_value(f) || str_eq(f->label, S("__graphite__")))
            continue;
        for (const struct mql_filter *other = filters->items; other < end; other++) {
            if (excludes(search, other, f)) {
                report_conflict(search->subject, selector, MIN(f, other), MAX(f, other));
                return;
            }
        }
    }
}

// ---- the checks --------------------------------------------------------------------------------

static void check_node(void *owner, const struct mql_expr *e, UNUSED const struct mql_modifier *m)
{
    struct search *search = owner;
    for (size_t i = 0; e && e->kind == MQL_SELECTOR && i < e->selector.count; i++) {
        const struct mql_filters *filters = &e->selector.alternatives[i];
        for (size_t j = 0; j < filters->count && !subject_is_full(search->subject); j++)
            check_pattern(search->subject, e, &filters->items[j]);
        if (filters->count && !subject_is_full(search->subject))
            check_conflicts(search, e, filters);
    }
}

void lint_filters(const struct subject *s)
{
    mql_visit(s->expr, check_node, &(struct search){.subject = s});
}
