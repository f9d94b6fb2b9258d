// SPDX-License-Identifier: Apache-2.0
#define BANNED_ALLOW_IMPURE // recorded.h reads files
#include "rules/lint/lint_live.h"

#include "rules/lint/lint_live_internal.h"
#include "tests/unit/rules/expected.h"
#include "tests/unit/rules/live_source.h"

#define ALL_CHECKS LINT_CHECK_COUNT

struct scene {
    struct source source;
    struct arena mem;
    struct rule_files *files;
    struct lint_findings findings;
    struct rule_template_env templates;
    struct lint_live *run;
    double progress;
};

struct expectation {
    const char *expr;
    const char *findings; // a line for each: "severity [span] message; advice"
};

// ---- data --------------------------------------------------------------------------------------

enum curve { ZERO, ONE, RISING, WAVY, RESTARTING };

static double value_at(enum curve curve, size_t i)
{
    const double values[] = {
        [ONE] = 1, [RISING] = (double)i, [WAVY] = (double)(i % 3), [RESTARTING] = (double)(i % 10)};
    return values[curve];
}

// From so long ago to so long ago.
static void add(struct scene *s, const char *selector, enum curve curve, dur_ns from, dur_ns to,
                dur_ns step)
{
    const struct mql_filters *f = mql_parse(str_c(selector), &s->mem, NULL)->selector.alternatives;
    struct label *labels = arena_array(&s->mem, struct label, f->count);
    for (size_t i = 0; i < f->count; i++)
        labels[i] = (struct label){f->items[i].label, f->items[i].value};
    size_t count = (size_t)((from - to) / step) + 1;
    struct sample *samples = arena_array(&s->mem, struct sample, count);
    for (size_t i = 0; i < count; i++)
        samples[i] = (struct sample){value_at(curve, i),
                                     (s->source.fake.now - from + (dur_ns)i * step) / DUR_MS(1)};
    assert_true(memstore_add(s->source.store, labels, f->count, samples, count, NULL));
}

static void add_recent(struct scene *s, const char *selector, enum curve curve)
{
    add(s, selector, curve, DUR_HOURS(2), 0, DUR_SECONDS(30));
}

static int set_up(void **state)
{
    struct scene *s = *state = mem_new(struct scene);
    fake_env_init(&s->source.fake);
    s->source.store = memstore_new(NULL);
    s->templates.base = rule_template_set_new();
    add_recent(s, "up{job='node',instance='a'}", ONE);
    add_recent(s, "up{job='api',instance='b'}", ONE);
    add_recent(s, "http_requests_total{job='api',code='200'}", RISING);
    return 0;
}

static void clear_run(struct scene *s)
{
    lint_live_free(take(&s->run));
    lint_findings_done(&s->findings);
    rule_files_unref(take(&s->files));
    assert_int_equal(s->source.open_count, 0);
}

static int tear_down(void **state)
{
    struct scene *s = *state;
    clear_run(s);
    memstore_free(s->source.store);
    tpl_set_free(s->templates.base);
    buf_done(&s->source.log);
    fake_env_done(&s->source.fake);
    arena_done(&s->mem);
    mem_free(s);
    return 0;
}

// ---- runs --------------------------------------------------------------------------------------

static void on_progress(void *owner, double share)
{
    struct scene *s = owner;
    assert_true(share > s->progress);
    s->progress = share;
}

static void on_done(void *owner)
{
    struct scene *s = owner;
    lint_live_free(take(&s->run));
}

static void start(struct scene *s, str yaml, enum lint_check only)
{
    struct err err = ERR_INIT;
    clear_run(s);
    s->files =
        rule_files_parse(&(struct rule_file_text){.name = S("f"), .text = yaml}, 1,
                         &(struct rule_file_options){.default_interval = DUR_MINUTES(1)}, &err);
    check_err(&err, "");
    const struct group_conf **groups =
        arena_array(&s->mem, const struct group_conf *, s->files->group_count + 1);
    for (size_t i = 0; i < s->files->group_count; i++)
        groups[i] = &s->files->groups[i];
    for (enum lint_check check = 0; check < LINT_CHECK_COUNT; check++)
        s->findings.is_disabled[check] =
            only != ALL_CHECKS && check != only && check != LINT_DATASOURCE;
    buf_clear(&s->source.log);
    s->source.query_count = 0;
    s->progress = 0;
    s->run = lint_live_start(&(struct lint_live_options){
        .env = &s->source.fake.env,
        .datasource = {.owner = &s->source, .start = source_start, .cancel = source_cancel},
        .groups = groups,
        .group_count = s->files->group_count,
        .concurrency = 3,
        .findings = &s->findings,
        .templates = &s->templates,
        .on_progress = on_progress,
        .on_done = on_done,
        .owner = s,
    });
}

// Only the monotonic clock moves, so the samples stay as old as they are.
static str lint(struct scene *s, str yaml, enum lint_check only)
{
    struct fake_env *fake = &s->source.fake;
    struct buf text = {.mem = &s->mem};
    start(s, yaml, only);
    while (s->run) {
        assert_true(timer_queue_next(&fake->timers) != MONO_NEVER);
        fake->mono = MAX(fake->mono, timer_queue_next(&fake->timers));
        fake_env_settle(fake);
    }
    for (size_t i = 0; i < s->findings.count; i++) {
        const struct lint_finding *f = &s->findings.items[i];
        buf_printf(&text, "%s%.*s [%.*s] %.*s%s%.*s", i ? "\n" : "",
                   STR(diagnostic_level_name(f->severity)),
                   STR(f->span.field == LINT_IN_EXPR
                           ? str_slice(f->rule->expr, f->span.begin, f->span.end)
                           : S("")),
                   STR(f->message), f->advice.n ? "; " : "", STR(f->advice));
    }
    return buf_str(&text);
}

static str lint_alert(struct scene *s, const char *expr, const char *more, enum lint_check only)
{
    return lint(s,
                arena_printf(&s->mem, "groups: [{name: g, rules: [{alert: A, expr: '%s', %s}]}]",
                             expr, more),
                only);
}

#define EXPECT(s, check, ...)                                                                      \
    do {                                                                                           \
        const struct expectation cases[] = {__VA_ARGS__};                                          \
        for (size_t i = 0; i < ARRAY_LEN(cases); i++)                                              \
            check_str(lint_alert((s), cases[i].expr, "", (check)), str_c(cases[i].findings));      \
    } while (0)

// text: "FAULT AFTER COUNT", or nothing
static void set_fault(struct source *s, str text)
{
    uint64_t status;
    if (!str_to_u64(expected_split(&text, S(" AFTER ")), &s->spared))
        s->spared = 0;
    s->status = str_to_u64(text, &status) ? (int)status : 0;
    s->error = str_eq(text, S("unreachable")) ? ERR_NETWORK
               : str_eq(text, S("timeout"))   ? ERR_TIMEOUT
               : str_eq(text, S("large"))     ? ERR_LIMIT
                                              : ERR_NONE;
    s->is_partial = str_eq(text, S("partial"));
    s->delay = str_eq(text, S("slow"))     ? DUR_SECONDS(20)
               : str_eq(text, S("silent")) ? DUR_HOURS(1)
                                           : 0;
}

static void lint_case(const void *scene, str input, struct arena *mem, struct buf *out)
{
    struct scene *s = *(struct scene *const *)scene;
    enum lint_check check = ALL_CHECKS;
    set_fault(&s->source, expected_split(&input, S(" FAULT ")));
    s->source.affected = expected_split(&input, S(" REJECTING "));
    if (s->source.affected.n)
        s->source.status = 422;
    str keys = expected_split(&input, S(" KEYS ")), expr = expected_split(&input, S(": "));
    assert_true(lint_check_find(input, &check));
    expected_put(out, lint_alert(s, arena_c(mem, expr), arena_c(mem, keys), check));
    buf_printf(out, "  queries: %zu\n", s->source.query_count);
    clear_run(s);
    arena_clear(&s->mem);
}

static void findings_and_their_cost(void **state)
{
    struct scene *s = *state;
    add_recent(s, "temp{job='node',room='attic'}", WAVY);
    add_recent(s, "temp{job='node',room='hall'}", WAVY);
    add_recent(s, "heater{job='node',room='shed'}", ONE);
    add_recent(s, "queue_count{job='api'}", WAVY);
    add_recent(s, "bare", ONE);
    add(s, "heater{job='node',room='cellar'}", ONE, DUR_HOURS(5), DUR_HOURS(4), DUR_MINUTES(5));
    add(s, "retired{job='node'}", ONE, DUR_HOURS(5), DUR_HOURS(4), DUR_MINUTES(5));
    add(s, "errors{job='node'}", ONE, DUR_HOURS(5), DUR_HOURS(4), DUR_MINUTES(5));
    s->source.gauges = S("|heater|queue_count|");
    s->source.counters = S("|bare|");
    recorded_check(RULES_EXPECTED "lint_live.cases", lint_case, &s);
}

static str many_rules(struct scene *s, const char *group, size_t count)
{
    struct buf yaml = {.mem = &s->mem};
    buf_printf(&yaml, "groups: [{name: g, %s rules: [", group);
    for (size_t i = 0; i < count; i++)
        buf_printf(&yaml, "{alert: A%zu, expr: up > %zu},", i, i);
    buf_put(&yaml, S("]}]"));
    return buf_str(&yaml);
}

// ---- no-series ---------------------------------------------------------------------------------

static void the_part_of_a_selector_that_is_at_fault(void **state)
{
    EXPECT(
        *state, LINT_NO_SERIES,
        {"rate(http_request_total[5m]) / http_request_total",
         "warning [http_request_total] metric \"http_request_total\" had no series in the last "
         "week; did you mean \"http_requests_total\"?"},
        {"http_requests", "warning [http_requests] metric \"http_requests\" had no series in the "
                          "last week; did you mean \"http_requests_total\"?"},
        {"queue_depth > 1",
         "warning [queue_depth] metric \"queue_depth\" had no series in the last week; check "
         "that its exporter is scraped, and that the metric was not renamed"},
        {"up{instnace=\"a\"}", "warning [up{instnace=\"a\"}] no series of up had the label "
                               "\"instnace\" in the last week; did you mean \"instance\"?"},
        {"up{pod=~\".+\"}", "warning [up{pod=~\".+\"}] no series of up had the label \"pod\" in "
                            "the last week; its labels are \"instance\", \"job\""},
        {"up{job=\"Node\"}", "warning [up{job=\"Node\"}] no series of up had job=\"Node\" in the "
                             "last week; did you mean \"node\"?"},
        {"up{job=~\"db.*\"}", "warning [up{job=~\"db.*\"}] no series of up had job=~\"db.*\" in "
                              "the last week; its values are \"node\", \"api\""},
        {"up{job=\"api\",instance=\"a\"}",
         "warning [up{job=\"api\",instance=\"a\"}] up{job=\"api\",instance=\"a\"} matched no "
         "series in the last week; each filter matches some series of the metric, but none "
         "matches all of them"},
        {"{job=\"db\"}", "warning [{job=\"db\"}] {job=\"db\"} matched no series in the last week"},
        {"up{job=\"node\",pod=\"\",zone!=\"x\"} and {__name__=~\"http.*\"}", ""});
}

static void never_is_told_from_not_now(void **state)
{
    struct scene *s = *state;
    add(s, "renamed", ONE, DUR_DAYS(3), DUR_DAYS(2), DUR_HOURS(1));
    add(s, "up{job='batch'}", ONE, DUR_HOURS(5), DUR_HOURS(4), DUR_MINUTES(1));
    add(s, "ancient", ONE, DUR_DAYS(9), DUR_DAYS(8), DUR_HOURS(1));
    EXPECT(
        s, LINT_NO_SERIES,
        {"renamed", "warning [renamed] metric \"renamed\" has no series now, but had in the last "
                    "week; check whether its exporter is down, or an upgrade has renamed the "
                    "metric"},
        {"up{job=\"batch\"}", "info [up{job=\"batch\"}] up{job=\"batch\"} matches no series now, "
                              "but did in the last week"},
        {"ancient", "warning [ancient] metric \"ancient\" had no series in the last week; check "
                    "that its exporter is scraped, and that the metric was not renamed"},
        {"max_over_time(up{job=\"batch\"}[6h])", ""}, {"renamed offset 2d", ""},
        {"max_over_time(sum(renamed)[3d:1h])", ""});
}

static void selectors_that_may_be_empty(void **state)
{
    struct scene *s = *state;
    EXPECT(s, LINT_NO_SERIES, {"absent(up{job=\"db\"})", ""},
           {"absent_over_time(gone[1h]) and on() up", ""}, {"up unless on() maintenance", ""},
           {"up or upp", ""}, {"up ifnot gone", ""}, {"ALERTS{alertname=\"X\"}", ""},
           {"sum(gone) or vector(0)", ""}, {"gone == 0 or absent(gone)", ""},
           {"http_requests or http_requests_total", ""}, {"gone or lost or up", ""},
           {"http_requests_total{code=~\"5..\"}", ""}, {"http_requests_total{code=\"500\"}", ""},
           {"http_requests_total{code!=\"200\"}", ""},
           {"jobs_failed_total",
            "info [jobs_failed_total] metric \"jobs_failed_total\" had no series in the last week; "
            "that is normal for a metric that appears with the first error"});
    check_str(lint(s,
                   S("groups: [{name: a, rules: [{alert: A, expr: 'job:up:sum < 1'}]},"
                     "         {name: b, rules: [{record: 'job:up:sum', expr: sum(up)}]}]"),
                   LINT_NO_SERIES),
              S(""));
}

static void typos_are_found_beside_those(void **state)
{
    struct scene *s = *state;
    add_recent(s, "syncs_total{result='error'}", RISING);
    EXPECT(
        s, LINT_NO_SERIES,
        {"sum(upp) or vector(0)",
         "warning [upp] metric \"upp\" had no series in the last week; did you mean \"up\"?"},
        {"gone or lost", "warning [gone] metric \"gone\" had no series in the last week; check "
                         "that its exporter is scraped, and that the metric was not renamed"},
        {"syncs_total{result=\"eror\"}",
         "warning [syncs_total{result=\"eror\"}] no series of syncs_total had result=\"eror\" in "
         "the last week; did you mean \"error\"?"},
        {"http_requests_total{code=\"500\",job=\"apu\"}",
         "warning [http_requests_total{code=\"500\",job=\"apu\"}] no series of "
         "http_requests_total had job=\"apu\" in the last week; did you mean \"api\"?"});
    check_str(
        lint(s,
             S("groups: [{name: a, rules: [{record: 'job:up:sum', expr: sum(up)},"
               "                           {alert: A, expr: 'job:up:sun'}]}]"),
             LINT_NO_SERIES),
        S("warning [job:up:sun] metric \"job:up:sun\" had no series in the last week; did you "
          "mean \"job:up:sum\"?"));
}

static void a_recording_counts_for_its_tenant_only(void **state)
{
    assert_true(str_starts(lint(*state,
                                S("groups: [{name: a, tenant: '1', rules: [{record: r, expr: up}]},"
                                  "         {name: b, tenant: '2', rules: [{alert: A, expr: r}]}]"),
                                LINT_NO_SERIES),
                           S("warning [r] metric \"r\" had no series")));
}

static void a_datasource_without_listings(void **state)
{
    struct scene *s = *state;
    s->source.listing_status = 403;
    EXPECT(s, LINT_NO_SERIES, {"up", ""},
           {"upp", "warning [upp] upp matches no series now; the last week could not be looked up "
                   "(HTTP 403: error: no)"});
}

static void near_names(UNUSED void **state)
{
    static const char *const CASES[][4] = {
        {"node_memroy", "node_memory", "node_memo", "node_memory"},
        {"node_load", "node_load15", "node_load1", "node_load1"},
        {"cpu_seconds", "cpu", "gpu_second_s", "cpu"},
        {"DB", "db", "dc", "db"},
        {"503", "500", "200", ""},
        {"node-10", "node-2", "node-11", ""},
        {"disk", "desks", "risky", ""},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct nearest n = {.wanted = str_c(CASES[i][0])};
        nearest_consider(&n, str_c(CASES[i][1]));
        nearest_consider(&n, str_c(CASES[i][2]));
        check_str(n.name, str_c(CASES[i][3]));
    }
}

// ---- many-to-many ------------------------------------------------------------------------------

static void joins(void **state)
{
    struct scene *s = *state;
    add_recent(s, "owner{job='api',team='x'}", ONE);
    add_recent(s, "owner{job='api',team='y'}", ONE);
    add_recent(s, "twin{job='other',team='x'}", ONE);
    add_recent(s, "twin{job='other',team='y'}", ONE);
    EXPECT(
        s, LINT_MANY_TO_MANY,
        {"(up * on(job) group_left() http_requests_total) * on(job) group_left() owner",
         "error [owner] the right side of * on(job) has 2 series for {job=\"api\"}, so the query "
         "fails; aggregate this side: max by(job) (...)"},
        {"owner / ignoring(team, code) http_requests_total",
         "error [owner] the left side of / ignoring(team,code) has 2 series for {job=\"api\"}, so "
         "the query fails; add group_left, or aggregate this side: max without(team,code) (...)"},
        {"(up == 0) * on(job) group_left() owner",
         "warning [owner] the right side of * on(job) has 2 series for {job=\"api\"}, so the "
         "query will fail when the other side matches them; aggregate this side: max by(job) "
         "(...)"},
        {"owner * on(job) group_right() errors_total",
         "warning [owner] the left side of * on(job) has 2 series for {job=\"api\"}, so the query "
         "will fail when the other side matches them; aggregate this side: max by(job) (...)"},
        {"owner * on(job) group_left() up", ""}, {"up and on(job) owner", ""},
        {"(up == 0) * on(job) group_left(team) owner", ""},
        {"(up == 0) * on(job) group_left() twin", ""},
        {"(up == 0) * on(job) group_left() max by(job) (owner)", ""});
    assert_true(
        str_starts(lint_alert(s, "label_del(owner, \"team\") + sum by(job) (up)", "", ALL_CHECKS),
                   S("error [] an operator matches several series with several: HTTP 422")));
}

static void duplicates_below_a_threshold(void **state)
{
    struct scene *s = *state;
    add_recent(s, "disk{job='api',mount='x'}", ONE);
    add_recent(s, "disk{job='api',mount='y'}", ONE);
    EXPECT(s, LINT_MANY_TO_MANY,
           {"(disk > 90) * on(job) up",
            "warning [disk > 90] the left side of * on(job) has 2 series for {job=\"api\"}, so the "
            "query will fail when two of them pass the threshold; add group_left, or aggregate "
            "this side: max by(job) (...)"},
           {"(disk > 90) * on(job) group_left() up", ""}, {"(disk == 7) * on(job) up", ""},
           {"(disk > 90) * on(job) up{job=\"node\"}", ""});
}

// ---- no-match, no-label ------------------------------------------------------------------------

static void sides_without_a_match(void **state)
{
    struct scene *s = *state;
    add_recent(s, "limit{job='api'}", ONE);
    add_recent(s, "load{job='node',instance='a:9100'}", ONE);
    EXPECT(
        s, LINT_NO_MATCH,
        {"rate(http_requests_total{code=\"500\"}[5m]) / limit > 9",
         "warning [rate(http_requests_total{code=\"500\"}[5m]) / limit] both sides of \"/\" have "
         "series, but none match: only the left side has label \"code\"; aggregate that side, or "
         "add ignoring(code) group_left"},
        {"load > 9 and on(instance) up{job=\"node\"} == 0",
         "warning [load > 9 and on(instance) up{job=\"node\"} == 0] both sides of \"and\" have "
         "series, but none match: label \"instance\" has values such as \"a:9100\" on the left "
         "and \"a\" on the right; match on another label, or give both sides the same one with "
         "label_replace()"},
        {"limit > 9 and load", "warning [limit > 9 and load] both sides of \"and\" have series, "
                               "but none match: label \"job\" has values such as \"api\" on the "
                               "left and \"node\" on the right; name the labels to match with "
                               "on(...) or ignoring(...)"});
}

static void sides_that_only_do_not_match_now(void **state)
{
    struct scene *s = *state;
    add_recent(s, "limit{job='api'}", ONE);
    add_recent(s, "state{job='api',state='ok'}", ONE);
    add_recent(s, "state{job='node',state='bad'}", ONE);
    add_recent(s, "waiting{job='node'}", ONE);
    add(s, "waiting{job='api'}", ONE, DUR_DAYS(2), DUR_DAYS(1), DUR_HOURS(1));
    EXPECT(s, LINT_NO_MATCH, {"limit and on(job) waiting", ""});
    EXPECT(s, LINT_NO_MATCH, {"http_requests_total / ignoring(code) limit < 0", ""},
           {"limit > 9 and on(job) up == 0", ""}, {"limit and on(job) state{state=\"bad\"}", ""},
           {"limit and on(job) (up and on(job) state{state=\"bad\"})", ""},
           {"limit / gone > 9", ""}, {"limit / sum(up) > 9", ""}, {"limit > scalar(up)", ""},
           {"time() - limit < 0", ""}, {"(limit > 9) unless up", ""},
           {"limit / up or limit > 9", ""},
           {"up{job=\"api\"} / up{job=\"node\"}", ""}); // never-matches reports it
}

static void a_failing_query_of_a_warning_is_no_error(void **state)
{
    struct scene *s = *state;
    s->source.affected = S(" and ");
    s->source.status = 503;
    check_str(lint_alert(s, "up / http_requests_total", "", LINT_NO_MATCH),
              S("warning [] a check was skipped, because its query failed: HTTP 503: error: no; "
                "the query was count((up) and  (http_requests_total))"));
    s->source.listing_status = 503;
    check_str(lint_alert(s, "up", "annotations: {a: '{{ $labels.pod }}'}", LINT_NO_LABEL), S(""));
}

static void labels_that_the_data_lacks(void **state)
{
    struct scene *s = *state;
    static const char *const CASES[][3] = {
        {"up == 0", "{{ $labels.instnace }}",
         "label \"instnace\" is empty here: no series of up had it in the last week; did you mean "
         "\"instance\"?"},
        {"sum by (job, pod) (up) == 0", "{{ $labels.pod }}",
         "label \"pod\" is empty here: no series of up had it in the last week; the result can "
         "have "
         "\"job\""},
        {"up * on(job) group_left() http_requests_total", "{{ $labels.code }}",
         "label \"code\" is empty here: no series of up had it in the last week; the result can "
         "have \"instance\", \"job\""},
        {"up * on(job) group_left(code) http_requests_total", "{{ $labels.code }}", ""},
        {"up == 0", "{{ $labels.instance }} {{ $labels.team }} {{ $labels.alertname }}", ""},
        {"up == 0", "{{ if $labels.pod }}{{ $labels.pod }}{{ end }}", ""},
        {"up or http_requests_total", "{{ $labels.code }}", ""},
        {"up{job=\"db\"}", "{{ $labels.pod }}", ""},
        {"up or gone", "{{ $labels.pod }}", ""},
        {"label_replace(up, \"pod\", \"$1\", \"job\", \"(.*)\")", "{{ $labels.pod }}", ""},
        {"absent(up{pod=\"a\"})", "{{ $labels.pod }}", ""},
        {"sum(up)", "{{ $labels.pod }}", ""}, // template-label reports it
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        str more = arena_printf(&s->mem, "labels: {team: x}, annotations: {a: '%s'}", CASES[i][1]);
        check_str(lint_alert(s, CASES[i][0], more.p, LINT_NO_LABEL),
                  *CASES[i][2] ? arena_printf(&s->mem, "warning [] %s", CASES[i][2]) : S(""));
    }
}

// ---- rate-of-gauge, short-range ----------------------------------------------------------------

static void rates_of_gauges(void **state)
{
    struct scene *s = *state;
    s->source.gauges = S("|up|queued_total|http_requests_total|");
    s->source.counters = S("|odd|");
    add_recent(s, "temperature", WAVY);
    add_recent(s, "queued_total", WAVY);
    add_recent(s, "odd", WAVY);
    add_recent(s, "crashing_total", WAVY);
    add_recent(s, "requests", RESTARTING);
    EXPECT(
        s, LINT_RATE_OF_GAUGE,
        {"rate(up[5m]) > 1", "warning [rate(up[5m])] rate() needs a counter, but \"up\" is a "
                             "gauge: its metadata says so; use deriv(); rate() takes every drop "
                             "for a counter reset"},
        {"increase(temperature[5m])",
         "warning [increase(temperature[5m])] increase() needs a counter, but \"temperature\" is "
         "a gauge: a series dropped 40 times in the last hour; use delta(); increase() takes "
         "every drop for a counter reset"},
        {"irate(queued_total[5m])",
         "warning [irate(queued_total[5m])] irate() needs a counter, but \"queued_total\" is a "
         "gauge: a series dropped 40 times in the last hour; use deriv(); irate() takes every "
         "drop for a counter reset"},
        {"deriv(temperature[5m])", ""}, {"rate(odd[5m])", ""}, {"rate(crashing_total[5m])", ""},
        {"rate(requests[5m])", ""}, {"rate(http_requests_total[5m])", ""});
}

static void short_ranges(void **state)
{
    struct scene *s = *state;
    add(s, "rare_total", RISING, DUR_HOURS(3), 0, DUR_MINUTES(5));
    add(s, "young_total", RISING, DUR_MINUTES(5), 0, DUR_SECONDS(30));
    EXPECT(s, LINT_SHORT_RANGE,
           {"rate(http_requests_total[45s])",
            "warning [rate(http_requests_total[45s])] the range 45s is shorter than two scrapes of "
            "http_requests_total, which has a sample about every 30s; use at least [2m]; in "
            "Prometheus, rate() needs two samples within the range"},
           {"changes(rare_total[5m])",
            "warning [changes(rare_total[5m])] the range 5m is shorter than two scrapes of "
            "rare_total, which has a sample about every 5m; use at least [20m]; in Prometheus, "
            "changes() needs two samples within the range"},
           {"rate(http_requests_total[1m])", ""}, {"rate(rare_total[10m])", ""},
           {"rate(young_total[1m])", ""}, {"max_over_time(up[30s])", ""}, {"rate(up[30s:5s])", ""},
           {"rate(gone[10s])", ""});
}

// ---- slow-rule ---------------------------------------------------------------------------------

static void slow_rules(void **state)
{
    struct scene *s = *state;
    s->source.affected = S("up >");
    s->source.delay = DUR_SECONDS(12);
    check_str(lint(s, many_rules(s, "interval: 10s,", 1), LINT_SLOW_RULE),
              S("warning [] the query took 12.0s, and its group runs every 10s; raise the group's "
                "interval, or move the costly part into a recording rule"));
    check_str(
        lint(s, many_rules(s, "interval: 30s,", 3), LINT_SLOW_RULE),
        S("warning [] the 3 queries of the group took 36.0s together, and it runs every 30s; "
          "this one is the slowest, with 12.0s; raise the group's interval or concurrency, or "
          "split the group"));
    check_str(lint(s, many_rules(s, "interval: 30s,", 2), LINT_SLOW_RULE), S(""));
    check_str(lint(s, many_rules(s, "interval: 30s, concurrency: 2,", 3), LINT_SLOW_RULE), S(""));
    s->source.delay = DUR_HOURS(1);
    assert_true(str_starts(lint(s, many_rules(s, "", 1), LINT_SLOW_RULE),
                           S("warning [] the query took more than 60.0s")));
    check_str(lint(s, many_rules(s, "interval: 1h,", 1), LINT_SLOW_RULE),
              S("error [] the query could not be completed: no response within 2m"));
}

// ---- firing-count ------------------------------------------------------------------------------

static void add_outage(struct scene *s, const char *selector, dur_ns ago, dur_ns length)
{
    const dur_ns step = DUR_MINUTES(1);
    add(s, selector, ZERO, ago + 30 * step, ago + step, step);
    add(s, selector, ONE, ago, ago - length, step);
    add(s, selector, ZERO, ago - length - step, ago - length - 5 * step, step);
}

static void firing_counts(void **state)
{
    struct scene *s = *state;
    add_outage(s, "down{n='1'}", DUR_MINUTES(65), DUR_MINUTES(10)); // in two pieces
    add_outage(s, "down{n='2'}", DUR_DAYS(6), DUR_MINUTES(30));
    add_outage(s, "down{n='3'}", DUR_DAYS(8), DUR_MINUTES(30));
    add(s, "down{n='2'}", ONE, DUR_DAYS(6) - DUR_MINUTES(36), DUR_DAYS(6) - DUR_MINUTES(38),
        DUR_MINUTES(1));
    add(s, "down{n='2'}", ZERO, DUR_DAYS(6) - DUR_MINUTES(39), DUR_DAYS(6) - DUR_MINUTES(45),
        DUR_MINUTES(1));
    add(s, "down{n='0'}", ZERO, DUR_DAYS(8), 0, DUR_MINUTES(5));
    static const char *const CASES[][2] = {
        {"", "would have fired 3 times in the last week, for up to 31m"},
        {"for: 10m", "would have fired 2 times in the last week, for up to 21m"},
        {"for: 11m", "would have fired once in the last week, for up to 20m"},
        {"keep_firing_for: 5m", "would have fired 2 times in the last week, for up to 39m"},
        {"for: 35m, keep_firing_for: 5m", "would not have fired in the last week: it was pending 3 "
                                          "times, for up to 30m of the required 35m"},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++)
        check_str(lint_alert(s, "down > 0", CASES[i][0], LINT_FIRING_COUNT),
                  arena_printf(&s->mem, "info [] the alert %s", CASES[i][1]));
    check_str(lint(s, S("groups: [{name: g, interval: 5s, rules: [{alert: A, expr: down > 0}]}]"),
                   LINT_FIRING_COUNT),
              S("info [] the alert would have fired 3 times in the last week, for up to 31m; this "
                "is sampled every 1m, and may miss shorter alerts and gaps"));
    check_str(lint_alert(s, "down > 1", "", LINT_FIRING_COUNT),
              S("info [] the alert would not have fired in the last week"));
    check_str(lint(s, S("groups: [{name: g, rules: [{record: r, expr: up}]}]"), ALL_CHECKS), S(""));
}

static void only_the_time_with_data_counts(void **state)
{
    struct scene *s = *state;
    add(s, "young", ONE, DUR_MINUTES(30), 0, DUR_SECONDS(30));
    EXPECT(s, LINT_FIRING_COUNT,
           {"up == 0", "info [] the alert would not have fired in the last 2h5m with data"},
           {"up < young", "info [] the alert would not have fired in the last 35m with data"},
           {"young < 0 or up < 0",
            "info [] the alert would not have fired in the last 2h5m with data"},
           {"absent(up)", "info [] the alert would not have fired in the last 2h5m with data"},
           {"absent(up{instance=\"c\"})",
            "info [] the alert would have fired once in the last 2h5m with data, for up to 2h6m"},
           {"gone > 0", "info [] the alert would not have fired in the last week: one of its "
                        "selectors matched nothing"});
}

static void history_is_bounded(void **state)
{
    struct scene *s = *state;
    add(s, "up{job='old'}", ONE, DUR_DAYS(8), 0, DUR_MINUTES(5));
    s->source.affected = S("up > 5");
    s->source.delay = DUR_SECONDS(4);
    check_str(lint_alert(s, "up > 5", "", LINT_FIRING_COUNT),
              S("info [] the alert would not have fired in the last 1h; older alerts were not "
                "counted: the query is too slow"));
    for (size_t i = 0; i <= LIVE_SERIES_MAX; i++)
        add(s, arena_printf(&s->mem, "wide{n='%zu'}", i).p, ONE, 0, 0, 1);
    check_str(lint_alert(s, "wide", "", LINT_FIRING_COUNT),
              S("info [] past alerts were not counted: the query returns too many series"));
    assert_int_equal(s->source.query_count, 2); // the probe, and the rule
}

// ---- the run -----------------------------------------------------------------------------------

static void no_query_is_sent_twice(void **state)
{
    struct scene *s = *state;
    lint(s,
         S("groups:\n"
           "- {name: a, rules: &r [{record: x, expr: upp}, {record: y, expr: upp + upp}, "
           "                       {record: z, expr: upp}, {record: w, expr: 'rate(up[5m])'}]}\n"
           "- {name: b, rules: *r}\n"
           "- {name: c, rules: *r, tenant: '7', params: {a: [b]}, headers: ['A: b']}\n"),
         ALL_CHECKS);
    assert_int_equal(s->findings.count, 9);
    assert_true(s->progress == 1);
    size_t of_tenant = 0;
    for (str line, rest = buf_str(&s->source.log); str_cut(rest, '\n', &line, &rest);) {
        assert_int_equal(str_find_str(rest, str_from(line.p, line.n + 1)), STR_NONE);
        of_tenant += str_starts(line, S("tenant=7 params=1 headers=1 "));
    }
    assert_int_equal(2 * of_tenant, s->source.query_count);
}

static void a_failing_datasource_is_one_error(void **state)
{
    struct scene *s = *state;
    static const struct {
        const char *affected;
        int status;
        enum err_code error;
        dur_ns delay;
        bool is_partial;
        const char *cause;
        size_t queries_max;
    } CASES[] = {
        {"", .error = ERR_NETWORK, .cause = "no", .queries_max = 1},
        {"", .status = 401, .cause = "HTTP 401: error: no", .queries_max = 1},
        {"", .status = 400, .cause = "HTTP 400: error: no", .queries_max = 1},
        {"", .delay = DUR_HOURS(1), .cause = "no response within 10s", .queries_max = 1},
        {"", .is_partial = true, .cause = "its response is partial", .queries_max = 1},
        {"up", .status = 503, .cause = "HTTP 503: error: no", .queries_max = 6},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        s->source.affected = str_c(CASES[i].affected);
        s->source.status = CASES[i].status;
        s->source.error = CASES[i].error;
        s->source.delay = CASES[i].delay;
        s->source.is_partial = CASES[i].is_partial;
        check_str(lint(s, many_rules(s, "", 50), ALL_CHECKS),
                  arena_printf(&s->mem,
                               "error [] the datasource failed, so this rule and 49 more could not "
                               "be checked: %s; check -datasource.url, its credentials, and the "
                               "group's tenant, params and headers",
                               CASES[i].cause));
        assert_in_range(s->source.query_count, 1, CASES[i].queries_max);
    }
}

static void a_datasource_that_hangs_later_is_one_error(void **state)
{
    struct scene *s = *state;
    mono_ns began = s->source.fake.mono;
    s->source.affected = S("up");
    s->source.delay = DUR_HOURS(1);
    lint(s, many_rules(s, "", 50), LINT_FIRING_COUNT);
    assert_int_equal(s->findings.count, 1);
    assert_int_equal(s->findings.items[0].check, LINT_DATASOURCE);
    assert_int_equal(s->source.open_count_max, 3);
    assert_true(s->source.fake.mono - began <= DUR_MINUTES(3));
}

static void a_rejected_query_is_an_error_of_its_rule(void **state)
{
    struct scene *s = *state;
    s->source.affected = S("up > 1");
    s->source.status = 422;
    check_str(lint(s, many_rules(s, "", 5), LINT_NO_SERIES),
              S("error [] the datasource rejects the query: HTTP 422: error: no"));
    check_str(s->findings.items[0].rule->name, S("A1"));
    s->source.affected = S("count(up)");
    check_str(
        lint(s, many_rules(s, "", 1), LINT_NO_SERIES),
        S("warning [] a check was skipped, because its query failed: HTTP 422: error: no; the "
          "query was count(up)"));
}

static void a_run_can_be_freed_at_any_time(void **state)
{
    struct scene *s = *state;
    for (size_t steps = 0; steps == 0 || s->run; steps++) {
        start(s, S("groups: [{name: g, rules: [{record: a, expr: upp}, {record: b, expr: upp}]}]"),
              ALL_CHECKS);
        for (size_t i = 0; i < steps && s->run; i++)
            fake_env_step(&s->source.fake);
    }
    assert_int_equal(s->findings.count, 2);
    check_str(lint(s, S("groups: [{name: empty}]"), ALL_CHECKS), S(""));
    assert_true(timer_queue_next(&s->source.fake.timers) == MONO_NEVER);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int test_lint_live(void);
int test_lint_live(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_part_of_a_selector_that_is_at_fault),
        TEST(never_is_told_from_not_now),
        TEST(selectors_that_may_be_empty),
        TEST(typos_are_found_beside_those),
        TEST(a_recording_counts_for_its_tenant_only),
        TEST(a_datasource_without_listings),
        cmocka_unit_test(near_names),
        TEST(joins),
        TEST(findings_and_their_cost),
        TEST(duplicates_below_a_threshold),
        TEST(sides_without_a_match),
        TEST(sides_that_only_do_not_match_now),
        TEST(a_failing_query_of_a_warning_is_no_error),
        TEST(labels_that_the_data_lacks),
        TEST(rates_of_gauges),
        TEST(short_ranges),
        TEST(slow_rules),
        TEST(firing_counts),
        TEST(only_the_time_with_data_counts),
        TEST(history_is_bounded),
        TEST(no_query_is_sent_twice),
        TEST(a_failing_datasource_is_one_error),
        TEST(a_datasource_that_hangs_later_is_one_error),
        TEST(a_rejected_query_is_an_error_of_its_rule),
        TEST(a_run_can_be_freed_at_any_time),
    };
    return run_group("lint_live", tests);
}
