// SPDX-License-Identifier: Apache-2.0
// The check for-exceeds-window: the expression shows an event, such as a restart, for a shorter
// time than `for` requires.
//
// `increase(errors_total[5m]) > 0` with `for: 15m` is the usual way to alert on errors that go on.
// The check therefore reports only metrics of events that matter even if they happen once.
#include "base/model/name_words.h"
#include "base/text/metricsql/node.h"
#include "rules/lint/subject.h"

#define START_TIMES "start_time boot_time"
#define EVENTS      START_TIMES " reboot oom panic segfault"
// An alert with one of these words in its name is meant for an event that repeats.
#define REPETITIONS                                                                                \
    "loop flap frequent often repeat many much multiple constant continu keep persist rate"

// Kubernetes restarts a crashing container at least this often. With a longer window, a rule on a
// counter of restarts is the usual way to find a crash loop.
#define CRASH_LOOP_PERIOD DUR_MINUTES(5)

// The time for which one event makes an expression true.
struct window {
    dur_ns length;               // 0: unknown or unlimited
    const struct mql_expr *part; // the comparison
};

static str metric_of(const struct mql_expr *e)
{
    return e->kind == MQL_SELECTOR ? mql_selector_name(&e->selector) : S("");
}

static const struct mql_expr *without_aggregates(const struct mql_expr *e)
{
    while (flow_is_one_of(e, "sum min max avg") && e->call.count == 1)
        e = e->call.args[0];
    return e;
}

// For increase(oom_kills_total[5m]) > 0, returns 5m.
static dur_ns window_of_change(const struct subject *s, const struct flow_threshold *t)
{
    const struct mql_expr *call = without_aggregates(t->operand);
    bool is_any = t->op == MQL_OP_GE || t->op == MQL_OP_EQ
                      ? t->number == 1
                      : (t->op == MQL_OP_GT || t->op == MQL_OP_NE) && t->number == 0;
    if (!is_any || !flow_is_one_of(call, "changes resets increase delta idelta rate irate") ||
        call->call.count != 1 || call->call.args[0]->kind != MQL_ROLLUP)
        return 0;
    const struct mql_rollup *range = &call->call.args[0]->rollup;
    str metric = metric_of(range->expr);
    dur_ns window = flow_duration_of(range->window, s->group->interval);
    bool is_event = flow_is_one_of(call, "resets") || name_has_word(metric, EVENTS) ||
                    (name_has_word(metric, "restart") &&
                     (window <= CRASH_LOOP_PERIOD || name_has_word(s->rule->name, "restarted")));
    return is_event ? window : 0;
}

// For time() - process_start_time_seconds < 300, returns 5m.
static dur_ns window_of_age(const struct flow_threshold *t)
{
    const struct mql_expr *age = without_aggregates(t->operand);
    bool is_age =
        name_has_word(metric_of(age), "uptime") && str_ends(metric_of(age), S("_seconds"));
    if (age->kind == MQL_BINARY && age->binary.op == MQL_OP_SUB)
        is_age = (flow_is_call_of(age->binary.left, S("time")) ||
                  str_eq(metric_of(age->binary.left), S("node_time_seconds"))) &&
                 name_has_word(metric_of(without_aggregates(age->binary.right)), START_TIMES);
    bool is_limited = (t->op == MQL_OP_LT || t->op == MQL_OP_LE) && t->number >= 1 &&
                      t->number <= dur_to_seconds(DUR_DAYS(365));
    return is_age && is_limited ? DUR_SECONDS((int64_t)t->number) : 0;
}

static struct window window_of(const struct subject *s, const struct mql_expr *e)
{
    struct flow_threshold t;
    if (flow_threshold_of(e, &t))
        return (struct window){MAX(window_of_change(s, &t), window_of_age(&t)), e};
    enum mql_op op = e->kind == MQL_BINARY ? e->binary.op : MQL_OP_NONE;
    if (op == MQL_OP_UNLESS || (op == MQL_OP_MUL && e->binary.join.kind == MQL_MODIFIER_GROUP_LEFT))
        return window_of(s, e->binary.left);
    if (op != MQL_OP_AND && op != MQL_OP_OR)
        return (struct window){0};
    struct window a = window_of(s, e->binary.left), b = window_of(s, e->binary.right);
    if (a.length == 0 || b.length == 0)
        return op == MQL_OP_OR ? (struct window){0} : a.length ? a : b;
    return (a.length < b.length) == (op == MQL_OP_AND) ? a : b;
}

void lint_event_window(const struct subject *s)
{
    struct window w = window_of(s, s->expr);
    if (w.length == 0 || s->rule->for_ns < w.length || name_has_word(s->rule->name, REPETITIONS))
        return;
    struct buf message = {.mem = s->mem};
    buf_put(&message, S("one event makes this true for only "));
    buf_put_dur_prometheus(&message, w.length);
    buf_put(&message, S(", so with `for: "));
    buf_put_dur_prometheus(&message, s->rule->for_ns);
    buf_put(&message, S("` the alert fires only if the event repeats"));
    subject_warn_at(s, LINT_FOR_EXCEEDS_WINDOW, w.part, buf_str(&message),
                    S("remove `for`, or make the window longer than `for`"));
}
