// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/warnings/warnings.h"

#include "alertmanager/config/warnings/warnings_internal.h"

#define QUOTED_MATCHERS_MAX 4
#define QUOTED_BYTES_MAX    100 // of one matcher

str warning_check_name(enum warning_check check)
{
    static const char *const NAMES[WARNING_CHECK_COUNT] = {
        [WARNING_SHADOWED_ROUTE] = "shadowed-route",
        [WARNING_IMPOSSIBLE_MATCHERS] = "impossible-matchers",
        [WARNING_LONE_ESCALATION] = "lone-escalation",
        [WARNING_ALWAYS_MUTED] = "always-muted",
        [WARNING_NEVER_ACTIVE] = "never-active",
        [WARNING_BROAD_INHIBITION] = "broad-inhibition",
        [WARNING_UNEXPANDED_VARIABLE] = "unexpanded-variable",
        [WARNING_EMPTY_INCLUDE] = "empty-include",
        [WARNING_UNUSED_RECEIVER] = "unused-receiver",
        [WARNING_MISTYPED_MATCHER] = "mistyped-matcher",
        [WARNING_MISTYPED_LABEL] = "mistyped-label",
        [WARNING_EARLY_ESCALATION] = "early-escalation",
        [WARNING_INEFFECTIVE_INHIBITION] = "ineffective-inhibition",
        [WARNING_REVERSED_INHIBITION] = "reversed-inhibition",
        [WARNING_UNCONFINED_INHIBITION] = "unconfined-inhibition",
        [WARNING_EMPTY_RECEIVER] = "empty-receiver",
        [WARNING_INVALID_SETTING] = "invalid-setting",
        [WARNING_STRAY_DASH] = "stray-dash",
        [WARNING_DOUBTFUL_MATCHER] = "doubtful-matcher",
        [WARNING_DOUBTFUL_ROUTE] = "doubtful-route",
        [WARNING_DOUBTFUL_INHIBITION] = "doubtful-inhibition",
        [WARNING_DOUBTFUL_RECEIVER] = "doubtful-receiver",
        [WARNING_DOUBTFUL_INTERVAL] = "doubtful-interval",
        [WARNING_PARSED_TEXT] = "parsed-text",
        [WARNING_UNMUTED_ESCALATION] = "unmuted-escalation",
    };
    return str_c(NAMES[check]);
}

bool warning_check_find(str name, enum warning_check *ret, struct err *err)
{
    defer(buf_done) struct buf known = {0};
    for (enum warning_check check = 0; check < WARNING_CHECK_COUNT; check++) {
        if (str_eq(name, warning_check_name(check))) {
            *ret = check;
            return true;
        }
        buf_printf(&known, "%s%.*s", known.n ? ", " : "", STR(warning_check_name(check)));
    }
    return err_set(err, ERR_INVALID, "unknown check \"%.*s\"; the checks are %.*s", STR(name),
                   STR(buf_str(&known)));
}

// ---- reporting ---------------------------------------------------------------------------------

bool warner_wants(const struct warner *w, enum warning_check check)
{
    return !w->opt->is_disabled[check] && w->counts[check] <= WARNINGS_PER_CHECK_MAX &&
           w->steps[check].left > 0;
}

bool warner_has_shape(struct warner *w, enum warning_check check, str text, const char *shape)
{
    if (!warner_wants(w, check) || !steps_take(&w->steps[check], 10 + text.n / 4))
        return false;
    uint64_t hash = hash_mix(0, (uintptr_t)shape);
    struct matcher *m = map_find(&w->shapes, hash, map_eq_any, NULL);
    if (!m) {
        m = arena_new(&w->mem, struct matcher);
        if (!matcher_init(m, MATCH_RE, S(""), str_c(shape), &w->mem, NULL))
            panic("a shape is not a regular expression");
        map_insert(&w->shapes, hash, m);
    }
    return matcher_matches_value(m, text);
}

static void add_finding(struct warner *w, enum warning_check check, const struct yaml_node *node,
                        const struct route *route, struct diagnostic d)
{
    d.file = w->config->path;
    d.check = warning_check_name(check);
    config_findings_add(w->findings, node, d);
    if (w->opt->routes)
        vec_push(w->opt->routes, route);
}

void warner_add(struct warner *w, enum warning_check check, const struct yaml_node *node,
                const struct route *route, str message, str advice)
{
    struct diagnostic d = {.message = message, .advice = advice};
    d.level = check >= WARNING_FIRST_INFO ? DIAGNOSTIC_INFO : DIAGNOSTIC_WARNING;
    if (warner_wants(w, check) && ++w->counts[check] <= WARNINGS_PER_CHECK_MAX)
        add_finding(w, check, node, route, d);
}

static void report_limit(struct warner *w, enum warning_check check)
{
    if (w->opt->is_disabled[check] || warner_wants(w, check))
        return;
    str message = w->counts[check] > WARNINGS_PER_CHECK_MAX
                      ? arena_printf(&w->mem, "only the first %d warnings of this check are shown",
                                     WARNINGS_PER_CHECK_MAX)
                      : S("this check stopped early, because the configuration is too large");
    add_finding(w, check, NULL, NULL,
                (struct diagnostic){.level = DIAGNOSTIC_INFO, .message = message});
}

void warning_put_matcher(struct buf *out, const struct matcher *m)
{
    defer(buf_done) struct buf text = {0};
    buf_put_matcher(&text, m);
    str all = buf_str(&text);
    size_t n = MIN(all.n, (size_t)QUOTED_BYTES_MAX);
    while (n < all.n && (all.p[n] & 0xc0) == 0x80) // inside of a character
        n++;
    buf_put(out, str_slice(all, 0, n));
    buf_put(out, n < all.n ? S("...") : S(""));
}

void warner_add_impossible(struct warner *w, enum warning_check check, const struct condition *c,
                           const char *subject, const struct route *route)
{
    struct steps *steps = &w->steps[check];
    const struct term *last = c->term;
    if (!warner_wants(w, check))
        return;
    struct buf message = {.mem = &w->mem};
    bool is_inherited = false;
    size_t count = 0;
    buf_printf(&message, "no alert can match %s: no label value satisfies ", subject);
    for (; (c = condition_find(c, last->matcher->name, steps)); c = c->rest) {
        buf_put(&message, count ? S(" and ") : S(""));
        if (++count > QUOTED_MATCHERS_MAX) {
            buf_put(&message, S("the other matchers"));
            break;
        }
        warning_put_matcher(&message, c->term->matcher);
        if (c->term->owner != last->owner) {
            buf_printf(&message, " (from the route at %.*s)",
                       STR(config_place_text(c->term->owner, &w->mem)));
            is_inherited = true;
        }
    }
    str advice = is_inherited ? S("a route gets only the alerts that match its parents; move it "
                                  "out of that route, or change its matchers")
                              : S("all matchers must match; to accept one of several values, "
                                  "write one matcher such as name=~\"a|b\"");
    warner_add(w, check, last->owner, route, buf_str(&message), advice);
}

// ---- all checks ---------------------------------------------------------------------------------

void config_warnings(const struct config *config, const struct warning_options *opt,
                     struct config_findings *findings)
{
    struct warner w = {.config = config, .opt = opt, .findings = findings};
    for (enum warning_check check = 0; check < WARNING_CHECK_COUNT; check++)
        w.steps[check].left = WARNING_STEPS_MAX;
    warn_of_routes(&w);
    warn_of_inhibitions(&w);
    warn_of_silences(&w);
    warn_of_written_intervals(&w);
    warn_of_variables(&w);
    for (size_t i = 0; i < config->sources.empty_patterns.count; i++)
        warner_add(&w, WARNING_EMPTY_INCLUDE, config->sources.empty_patterns.items[i], NULL,
                   S("the pattern adds no file"), S(CONFIG_PATTERN_ADVICE));
    for (size_t i = 0; i < config->receiver_count; i++) {
        warn_of_receiver(&w, &config->receivers[i]);
        warn_of_payloads(&w, &config->receivers[i]);
    }
    warn_of_settings(&w);
    for (enum warning_check check = 0; check < WARNING_CHECK_COUNT; check++)
        report_limit(&w, check);
    map_each (struct matcher, m, &w.shapes)
        matcher_done(m);
    map_done(&w.shapes);
    map_done(&w.intervals);
    arena_done(&w.mem);
}
