// SPDX-License-Identifier: Apache-2.0
// Finds inhibition rules that mute too much, or nothing.
#include "alertmanager/config/warnings/warnings_internal.h"

static bool is_possible(struct warner *w, struct terms terms, const char *subject)
{
    const struct condition *c =
        condition_and(NULL, terms, &w->steps[WARNING_IMPOSSIBLE_MATCHERS], &w->mem);
    if (condition_is_impossible(c))
        warner_add_impossible(w, WARNING_IMPOSSIBLE_MATCHERS, c, subject, NULL);
    return !condition_is_impossible(c);
}

// Alerts from rules always have a name, so alertname=~".+" is a way to write "all alerts".
static bool matches_all_alerts(struct warner *w, struct terms terms)
{
    static const struct matcher HAS_NAME = {.op = MATCH_NE, .name = S_INIT("alertname")};
    const struct condition named = {.term = &(struct term){.matcher = &HAS_NAME}};
    return condition_implies(&named, terms, &w->steps[WARNING_BROAD_INHIBITION]);
}

// A rule without a source is the usual way to hide a helper alert, such as InfoInhibitor.
static bool hides_named_alerts(struct terms source, struct terms target)
{
    for (size_t i = 0; source.count == 0 && i < target.count; i++) {
        const struct term *t = &target.items[i];
        if (t->kind == TERM_ONE_OF && str_eq(t->matcher->name, S("alertname")))
            return true;
    }
    return false;
}

static void warn_if_broad(struct warner *w, const struct config_rule *rule, struct terms source,
                          struct terms target)
{
    // Alerts that match both sides do not inhibit each other, so a rule whose sides both match all
    // alerts has no effect.
    bool targets_all = matches_all_alerts(w, target);
    if (targets_all == matches_all_alerts(w, source) || hides_named_alerts(source, target))
        return;
    const char *effect = targets_all ? "one source alert inhibits all other alerts"
                                     : "any other alert inhibits all targets";
    const char *side = targets_all ? "target" : "source";
    warner_add(
        w, WARNING_BROAD_INHIBITION, rule->node, NULL,
        arena_printf(&w->mem, "%s: the %s matches every alert, and there is no \"equal\"", effect,
                     side),
        arena_printf(&w->mem,
                     "add %s_matchers, or list the labels that both alerts must share in \"equal\"",
                     side));
}

// Returns true if the terms accept only severities that are among `words`.
static bool has_severity(struct terms terms, const char *words)
{
    for (size_t i = 0; i < terms.count; i++) {
        const struct term *t = &terms.items[i];
        bool has = t->kind == TERM_ONE_OF && str_eq(t->matcher->name, S("severity"));
        for (size_t k = 0; has && k < t->values.count; k++)
            has = str_is_one_of(t->values.items[k], words);
        if (has)
            return true;
    }
    return false;
}

static void warn_of_severities(struct warner *w, const struct config_rule *rule,
                               struct terms source, struct terms target)
{
    if (source.count != 1)
        return;
    if (target.count == 1 && has_severity(source, "warning warn info") &&
        has_severity(target, "critical page"))
        warner_add(w, WARNING_REVERSED_INHIBITION, rule->node, NULL,
                   S("the less severe alert inhibits the more severe one"),
                   S("swap the sides: the source mutes the target"));
    else if (rule->equal.count == 0 && has_severity(source, "critical page") &&
             has_severity(target, "warning warn info"))
        warner_add(w, WARNING_DOUBTFUL_INHIBITION, rule->node, NULL,
                   S("any alert of this severity inhibits all targets, however unrelated"),
                   S("list the labels that both alerts must share in \"equal\""));
}

// An inhibited alert matches the target, and also the source's matchers of the equal labels.
static const struct condition *inhibited_by(const struct config_rule *rule, struct terms source,
                                            struct terms target, struct steps *steps,
                                            struct arena *mem)
{
    const struct condition *c = condition_and(NULL, target, steps, mem);
    for (size_t i = 0; i < source.count && steps_take(steps, rule->equal.count); i++) {
        if (str_list_has(rule->equal, source.items[i].matcher->name))
            c = condition_and(c, (struct terms){&source.items[i], 1}, steps, mem);
    }
    return c;
}

static bool warn_if_ineffective(struct warner *w, const struct config_rule *rule,
                                struct terms source, struct terms target)
{
    struct steps *steps = &w->steps[WARNING_INEFFECTIVE_INHIBITION];
    str message, advice;
    const struct condition *c = inhibited_by(rule, source, target, steps, &w->mem);
    if (condition_is_impossible(c)) {
        message = arena_printf(
            &w->mem, "this rule inhibits nothing: source and target never have the same \"%.*s\"",
            STR(c->term->matcher->name));
        advice = S("remove that label from \"equal\"");
    } else if (source.count + rule->equal.count > 0 && condition_implies(c, source, steps) &&
               condition_implies(condition_and(NULL, source, steps, &w->mem), target, steps)) {
        message = S("this rule inhibits nothing: source and target match the same alerts");
        advice = source.count ? S("give the sides different matchers")
                              : S("if this belongs to the rule before it, remove the dash");
    } else {
        return false;
    }
    warner_add(w, WARNING_INEFFECTIVE_INHIBITION, rule->node, NULL, message, advice);
    return true;
}

// ---- included files ----------------------------------------------------------------------------

struct file_routes { // the matchers of the top routes of one included file
    const struct yaml_source *file;
    VEC_MEMBERS(struct terms);
};

static void find_routes(struct warner *w, const struct yaml_source *file, struct file_routes *ret)
{
    const struct route *root = w->config->route;
    *ret = (struct file_routes){.file = file};
    steps_take(&w->steps[WARNING_UNCONFINED_INHIBITION], root->written_count);
    for (size_t i = 0; file != root->node->source && i < root->written_count; i++) {
        if (root->children[i]->node->source == file)
            vec_push_in(ret, &w->mem, terms_of(&root->children[i]->matchers, NULL, &w->mem));
    }
}

static bool is_within_one(const struct condition *c, const struct file_routes *routes,
                          struct steps *steps)
{
    for (size_t i = 0; i < routes->count; i++) {
        if (!steps->left || condition_implies(c, routes->items[i], steps))
            return true;
    }
    return false;
}

// Several routes can share the alerts, each for some values of a label.
static bool is_within(const struct condition *c, const struct file_routes *routes,
                      struct steps *steps)
{
    for (const struct condition *part = c; part; part = part->rest) {
        bool are_all = part->is_listed;
        for (size_t i = 0; are_all && i < part->values.count; i++) {
            struct condition one = {c, part->term, true, {&part->values.items[i], 1}};
            are_all = is_within_one(&one, routes, steps);
        }
        if (are_all)
            return true;
    }
    return is_within_one(c, routes, steps);
}

// A file without routes is no team's: its rules are meant for all.
static void warn_if_unconfined(struct warner *w, const struct config_rule *rule,
                               struct terms source, struct terms target, struct file_routes *routes)
{
    struct steps *steps = &w->steps[WARNING_UNCONFINED_INHIBITION];
    if (rule->is_confined || !warner_wants(w, WARNING_UNCONFINED_INHIBITION))
        return;
    if (routes->file != rule->node->source)
        find_routes(w, rule->node->source, routes);
    if (routes->count &&
        !is_within(inhibited_by(rule, source, target, steps, &w->mem), routes, steps))
        warner_add(w, WARNING_UNCONFINED_INHIBITION, rule->node, NULL,
                   S("this rule can inhibit alerts that no route of its file matches"),
                   S("repeat the route's matchers in target_matchers, or give the include "
                     "matchers; a rule for all teams belongs in the main file"));
}

void warn_of_inhibitions(struct warner *w)
{
    struct file_routes routes = {0};
    for (size_t i = 0; i < w->config->written_rules.count; i++) {
        const struct config_rule *rule =
            YAML_LIST_AT(&w->config->written_rules, struct config_rule, i);
        struct terms source = terms_of(&rule->source, rule->node, &w->mem),
                     target = terms_of(&rule->target, rule->node, &w->mem);
        if (!rule->node || !is_possible(w, source, "the source of this rule") ||
            !is_possible(w, target, "the target of this rule") ||
            warn_if_ineffective(w, rule, source, target))
            continue;
        warn_of_matchers(w, WARNING_MISTYPED_MATCHER, source, NULL);
        warn_of_matchers(w, WARNING_MISTYPED_MATCHER, target, NULL);
        warn_of_label_names(w, yaml_get(rule->node, S("equal")), NULL);
        if (rule->equal.count == 0)
            warn_if_broad(w, rule, source, target);
        warn_of_severities(w, rule, source, target);
        warn_if_unconfined(w, rule, source, target, &routes);
    }
}
