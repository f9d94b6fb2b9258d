// SPDX-License-Identifier: Apache-2.0
#include "rules/lint/ratio.h"

#include "base/model/name_words.h"
#include "base/text/metricsql/node.h"
#include "rules/lint/flow.h"

// A metric with a word of `part`, divided by one with a word of `whole`.
static const struct {
    const char *part, *whole;
} NAMES[] = {
    {"used usage free avail working_set open active current connected",
     "total size limit capacity max quota"},
    {"err fail success hit miss", "request call attempt"},
};

// These words change the unit or the meaning of a metric.
#define OTHER_UNITS "percent pct ratio kb mb gb kilo mega giga milli micro nano"

static bool is_op(const struct mql_expr *e, enum mql_op op)
{
    return e->kind == MQL_BINARY && e->binary.op == op;
}

// Returns whether `e` gives a larger result for more series or samples, in a fixed unit.
static bool adds_up(const struct mql_expr *e)
{
    return e->kind == MQL_ROLLUP ||
           flow_is_one_of(e, "sum count rate irate increase sum_over_time count_over_time");
}

// Removes what only prevents a division by 0: `> 0`, `!= 0` and clamp_min().
static const struct mql_expr *without_guard(const struct mql_expr *e)
{
    struct flow_threshold t;
    if (flow_threshold_of(e, &t) && t.number == 0 && (t.op == MQL_OP_GT || t.op == MQL_OP_NE))
        return t.operand;
    return flow_is_one_of(e, "clamp_min") && e->call.count ? e->call.args[0] : e;
}

// ---- by form -----------------------------------------------------------------------------------

static bool is_subset(const struct mql_expr *part, const struct mql_expr *whole)
{
    if (flow_is_threshold(part) && !flow_is_threshold(whole))
        return is_subset(part->binary.left, whole);
    if (part->kind == MQL_SELECTOR && whole->kind == MQL_SELECTOR)
        return flow_selects_within(part, whole);
    return adds_up(part) && flow_is_same_step(part, whole) && flow_input_of(part) &&
           is_subset(flow_input_of(part), flow_input_of(whole));
}

static bool is_term_of(const struct mql_expr *part, const struct mql_expr *sum)
{
    sum = without_guard(sum);
    if (!is_op(sum, MQL_OP_ADD))
        return is_subset(part, sum);
    return is_term_of(part, sum->binary.left) || is_term_of(part, sum->binary.right);
}

// ---- by name -----------------------------------------------------------------------------------

// Returns the metric whose unit `e` has, or an empty string. Counts the rates on the way.
static str metric_of(const struct mql_expr *e, int *rate_count)
{
    while (e && (e->kind == MQL_ROLLUP ||
                 flow_is_one_of(e, "sum avg min max rate irate increase avg_over_time "
                                   "min_over_time max_over_time last_over_time"))) {
        *rate_count += flow_is_one_of(e, "rate irate");
        e = flow_input_of(e);
    }
    return e && e->kind == MQL_SELECTOR ? mql_selector_name(&e->selector) : S("");
}

static str first_word(str name)
{
    return str_slice(name, 0, str_find(name, '_'));
}

static bool is_named_as_part(const struct mql_expr *part, const struct mql_expr *whole)
{
    int part_rates = 0, whole_rates = 0;
    str a = metric_of(part, &part_rates), b = metric_of(whole, &whole_rates);
    if (part_rates != whole_rates || name_has_word(a, OTHER_UNITS) ||
        name_has_word(b, OTHER_UNITS) || str_ends(a, S("_sum")) ||
        name_has_word(a, "bytes") != name_has_word(b, "bytes") ||
        name_has_word(a, "seconds") != name_has_word(b, "seconds"))
        return false;
    // The suffix of a counter says nothing about a whole: x_used_total / x_requests_total.
    if (whole_rates && str_ends(b, S("_total")))
        b.n -= strlen("_total");
    for (size_t i = 0; i < ARRAY_LEN(NAMES); i++) {
        if (name_has_word(a, NAMES[i].part) && name_has_word(b, NAMES[i].whole) &&
            (str_eq(first_word(a), first_word(b)) || name_has_word(first_word(a), NAMES[i].part)))
            return true;
    }
    return false;
}

enum ratio ratio_of(const struct mql_expr *part, const struct mql_expr *whole)
{
    while (is_op(part, MQL_OP_SUB)) // what remains of a part is also a part
        part = part->binary.left;
    if (is_term_of(part, whole))
        return RATIO_BY_FORM;
    return is_named_as_part(part, without_guard(whole)) ? RATIO_BY_NAME : RATIO_NONE;
}
