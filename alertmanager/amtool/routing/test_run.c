// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/amtool/routing/test_run_internal.h"
#include "alertmanager/config/diff/route_report.h"
#include "alertmanager/config/overlay.h"
#include "alertmanager/dispatch/muting.h"

#define TIME_DEFAULT DUR_SECONDS(946684800) // 2000-01-01T00:00:00Z; only templates see it

// ---- failures and errors -----------------------------------------------------------------------

bool test_run_error(struct test_run *run, const struct yaml_node *node, str why)
{
    run->result.has_failed = true;
    return test_file_error(&run->report->errors, run->report->path, node->line, why);
}

const struct config_receiver *test_run_receiver(struct test_run *run, const struct yaml_node *node,
                                                str name)
{
    const struct config *config = run->dry.opt.config;
    const struct config_receiver *receiver = config_find_receiver(config, name);
    if (!receiver)
        test_run_error(run, node,
                       arena_printf(&run->dry.mem, "%.*s has no receiver \"%.*s\"",
                                    STR(config->path), STR(name)));
    return receiver;
}

void test_run_fail(struct test_run *run, const struct test_failure *failure)
{
    run->result.has_failed = true;
    if (run->result.failures.count < TEST_FAILURES_MAX)
        vec_push_in(&run->result.failures, &run->report->mem, *failure);
}

// Returns "[a, b]". The names are sorted in place, and each is shown once.
static str set_text(struct str_list *names, struct arena *mem)
{
    struct buf text = {.mem = mem};
    if (names->count)
        qsort(names->items, names->count, sizeof(str), str_cmp_items);
    buf_put_c(&text, '[');
    for (size_t i = 0; i < names->count; i++) {
        if (i == 0 || !str_eq(names->items[i - 1], names->items[i]))
            buf_printf(&text, "%s%.*s", i ? ", " : "", STR(names->items[i]));
    }
    buf_put_c(&text, ']');
    return buf_str(&text);
}

static str inhibition_text(const struct config *config, const struct inhibit_hit *hit,
                           struct arena *mem)
{
    const struct config_rule *written =
        YAML_LIST_AT(&config->written_rules, struct config_rule, hit->rule - config->rules);
    str place = config_place_text(written->node, mem);
    struct buf text = {.mem = mem};
    buf_printf(&text, "%.*s: inhibited by ", STR(place));
    buf_put_labels(&text, hit->source->labels);
    return buf_str(&text);
}

static str muting_text(struct test_run *run, const struct route *r, struct arena *mem)
{
    time_ns time = run->dry.opt.time;
    bool is_inactive = muting_is_inactive(r, run->env, time);
    struct str_list names = muting_intervals(r, run->env, time, mem);
    names.count = is_inactive ? r->active_names.count : names.count;
    return arena_printf(mem, "%s: %.*s is muted %s %.*s", config_place_text(r->node, mem).p,
                        STR(r->receiver->name), is_inactive ? "outside" : "during",
                        STR(set_text(&names, mem)));
}

void test_run_explain(struct test_run *run, const struct dry_alert *a, struct test_failure *f)
{
    struct arena *mem = &run->report->mem;
    if (a->silence)
        vec_push_in(&f->notes, mem,
                    arena_printf(mem, "%s: silenced by \"%.*s\"",
                                 config_place_text(a->silence->recurrence.node, mem).p,
                                 STR(a->silence->entry.name)));
    if (a->inhibition.rule)
        vec_push_in(&f->notes, mem, inhibition_text(run->dry.opt.config, &a->inhibition, mem));
    for (size_t i = 0; i < a->routes.count; i++) {
        const struct route *r = a->routes.items[i];
        vec_push_in(&f->routes, mem, r);
        if (run->has_time && !r->primary && muting_is_on(r, run->env, run->dry.opt.time))
            vec_push_in(&f->notes, mem, muting_text(run, r, mem));
    }
}

// ---- expectations about one alert --------------------------------------------------------------

// Returns whether the route's receiver belongs in the list, as far as the time does not matter.
static bool may_be_listed(enum test_list list, const struct dry_alert *a, const struct route *r)
{
    bool notifies = route_can_notify(r) && !a->inhibition.rule && !a->silence;
    switch (list) {
    case TEST_RECEIVERS:
        return route_role(r) == ROUTE_DIRECT;
    case TEST_NOTIFIED:
        return notifies && route_role(r) == ROUTE_DIRECT;
    case TEST_ESCALATIONS:
        return notifies && route_role(r) == ROUTE_ESCALATION;
    case TEST_FALLBACKS:
        return notifies && route_role(r) == ROUTE_FALLBACK;
    case TEST_MUTED:
        return route_role(r) != ROUTE_FALLBACK;
    case TEST_LIST_COUNT:
        break;
    }
    return false;
}

// Errors: ERR_INVALID if the list depends on the time, and the test gives none.
static bool find_list(struct test_run *run, enum test_list list, const struct dry_alert *a,
                      struct str_list *ret, struct err *err)
{
    *ret = (struct str_list){.items = arena_array(&run->dry.mem, str, a->routes.count)};
    for (size_t i = 0; i < a->routes.count; i++) {
        const struct route *r = a->routes.items[i];
        if (!may_be_listed(list, a, r))
            continue;
        bool is_timed = list != TEST_RECEIVERS && r->mute_names.count + r->active_names.count > 0;
        if (is_timed && !run->has_time)
            return err_set(err, ERR_INVALID,
                           "%s depends on the time intervals of the route at %s: give the test a "
                           "time",
                           test_list_key(list), config_place_text(r->node, &run->dry.mem).p);
        bool is_muted = is_timed && muting_is_on(r, run->env, run->dry.opt.time);
        if (is_muted == (list == TEST_MUTED))
            ret->items[ret->count++] = r->receiver->name;
    }
    return true;
}

static void fail_alert(struct test_run *run, const struct case_alert *expected,
                       const struct dry_alert *a, struct test_failure f)
{
    struct buf subject = {.mem = &run->report->mem};
    buf_put(&subject, S("alert "));
    buf_put_labels(&subject, a->alert->labels);
    f.subject = buf_str(&subject);
    f.line = config_key_node(expected->node, f.key)->line;
    test_run_explain(run, a, &f);
    test_run_fail(run, &f);
}

// Returns whether each name of `some` is in `all`.
static bool has_all(struct str_list all, struct str_list some)
{
    for (size_t i = 0; i < some.count; i++) {
        if (!str_list_has(all, some.items[i]))
            return false;
    }
    return true;
}

static void check_list(struct test_run *run, enum test_list list, const struct case_alert *expected,
                       const struct dry_alert *a)
{
    const struct yaml_node *key = config_key_node(expected->node, test_list_key(list));
    struct str_list wanted = expected->lists[list], found;
    struct err why = ERR_INIT;
    bool are_known = true;
    for (size_t i = 0; i < wanted.count; i++)
        are_known &= test_run_receiver(run, key, wanted.items[i]) != NULL;
    if (!are_known)
        return;
    if (!find_list(run, list, a, &found, &why)) {
        test_run_error(run, key, err_str(&why));
        return;
    }
    struct test_failure f = {.key = test_list_key(list),
                             .expected = set_text(&wanted, &run->report->mem),
                             .actual = set_text(&found, &run->report->mem)};
    if (!has_all(wanted, found) || !has_all(found, wanted))
        fail_alert(run, expected, a, f);
}

static struct test_failure opposite_of(const char *key, bool expected)
{
    return (struct test_failure){.key = key,
                                 .expected = expected ? S("true") : S("false"),
                                 .actual = expected ? S("false") : S("true")};
}

static void check_alert(struct test_run *run, const struct case_alert *expected,
                        const struct dry_alert *a)
{
    for (enum test_list list = 0; list < TEST_LIST_COUNT; list++) {
        if (expected->has_list[list])
            check_list(run, list, expected, a);
    }
    if (expected->has_inhibited && expected->is_inhibited != (a->inhibition.rule != NULL))
        fail_alert(run, expected, a, opposite_of("inhibited", expected->is_inhibited));
    if (expected->has_silenced && expected->is_silenced != (a->silence != NULL))
        fail_alert(run, expected, a, opposite_of("silenced", expected->is_silenced));
}

// ---- tests -------------------------------------------------------------------------------------

// Errors: ERR_INVALID if an expectation depends on a silence's times, and the test gives none.
static bool find_silence(struct test_run *run, const struct case_alert *expected,
                         struct dry_alert *a, struct err *err)
{
    const struct overlay *o = run->dry.opt.config->overlay;
    const struct silence_entry *undecided = NULL;
    time_ns time = run->dry.opt.time;
    for (size_t i = 0; o && i < o->silences.count && !a->silence; i++) {
        const struct silence_entry *e = o->silences.items[i];
        const struct overlay_silence *s = container_of(e, const struct overlay_silence, entry);
        if (!matchers_match(e->matchers, a->alert->labels))
            continue;
        struct silence_occurrence next = e->occurrence(e, run->env, time);
        if (!run->has_time && (e->recurs || s->starts_text.n || s->ends_text.n))
            undecided = e;
        else if (next.starts_at <= time && time < next.ends_at)
            a->silence = s;
    }
    bool matters = expected->has_silenced || expected->has_list[TEST_NOTIFIED] ||
                   expected->has_list[TEST_ESCALATIONS] || expected->has_list[TEST_FALLBACKS] ||
                   run->test->groups.count > 0;
    return a->silence || !undecided || !matters ||
           err_set(err, ERR_INVALID,
                   "the result depends on the times of the silence \"%.*s\": give the test a time",
                   STR(undecided->name));
}

static void run_test(struct test_run *run)
{
    const struct case_alert *alerts = run->test->alerts.items;
    struct err why = ERR_INIT;
    for (size_t i = 0; i < run->test->alerts.count; i++) {
        if (!dry_run_add(&run->dry, &alerts[i].labels, &alerts[i].annotations, &why) ||
            !find_silence(run, &alerts[i], &run->dry.alerts.items[i], &why)) {
            test_run_error(run, alerts[i].node, err_str(&why));
            return;
        }
    }
    dry_run_flush(&run->dry);
    for (size_t i = 0; i < run->test->alerts.count; i++)
        check_alert(run, &alerts[i], &run->dry.alerts.items[i]);
    test_run_groups(run);
}

void test_run_file(const struct test_file *file, const struct test_run_options *opt,
                   struct test_report *report)
{
    defer(zones_done) struct zones zones = {.env = opt->env};
    struct dry_run_options dry = {.config = opt->config,
                                  .names = opt->names,
                                  .templates = opt->templates,
                                  .zones = &zones,
                                  .external_url = file->external_url};
    for (size_t i = 0; i < file->tests.count; i++) {
        const struct test_case *test = YAML_LIST_AT(&file->tests, struct test_case, i);
        const struct test_time *time = test->time.is_given ? &test->time : &file->time;
        struct test_run run = {.test = test,
                               .env = opt->env,
                               .has_time = time->is_given,
                               .report = report,
                               .result = {.test = test}};
        dry.time = time->is_now ? env_now(opt->env) : time->is_given ? time->value : TIME_DEFAULT;
        dry_run_init(&run.dry, &dry);
        run_test(&run);
        dry_run_done(&run.dry);
        report->failed_count += run.result.has_failed;
        vec_push_in(&report->results, &report->mem, run.result);
    }
}

void test_report_done(struct test_report *report)
{
    config_findings_done(&report->errors);
    arena_done(&report->mem);
}
