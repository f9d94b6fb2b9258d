// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/amtool/routing/dry_run.h"

// ---- the stopped clock -------------------------------------------------------------------------

static time_ns stopped_now(struct env *env)
{
    return container_of(env, struct dry_run, env)->opt.time;
}

static mono_ns stopped_mono(UNUSED struct env *env)
{
    return 0;
}

static uint64_t fixed_random(UNUSED struct env *env)
{
    return 1;
}

static void ignore_timer(UNUSED struct env *env, UNUSED struct timer *timer)
{
}

static void ignore_deadline(UNUSED struct env *env, UNUSED struct timer *timer, UNUSED mono_ns at)
{
}

static const struct env_ops STOPPED_OPS = {.now = stopped_now,
                                           .mono = stopped_mono,
                                           .random = fixed_random,
                                           .timer_set = ignore_deadline,
                                           .timer_cancel = ignore_timer};

// ---- lifecycle ---------------------------------------------------------------------------------

void dry_run_init(struct dry_run *run, const struct dry_run_options *opt)
{
    *run = (struct dry_run){.opt = *opt, .env = {.ops = &STOPPED_OPS}};
    label_store_init(&run->labels, env_random(&run->env));
    run->store = alerts_new(
        &(struct alerts_options){.env = &run->env, .labels = &run->labels, .gc_interval = DUR_MAX});
    run->inhibitor =
        inhibitor_new(&(struct inhibitor_options){.env = &run->env,
                                                  .labels = &run->labels,
                                                  .alerts = run->store,
                                                  .rules = opt->config->rules,
                                                  .rule_count = opt->config->rule_count});
}

void dry_run_done(struct dry_run *run)
{
    map_each (struct dry_group, g, &run->groups)
        labels_unref(g->labels);
    map_done(&run->groups);
    for (size_t i = 0; i < run->alerts.count; i++)
        route_list_done(&run->alerts.items[i].routes);
    inhibitor_free(run->inhibitor);
    alerts_free(run->store);
    label_store_done(&run->labels);
    arena_done(&run->mem);
}

// ---- alerts ------------------------------------------------------------------------------------

static struct label *labels_of_map(const struct yaml_str_map *map, struct arena *mem)
{
    struct label *labels = arena_array(mem, struct label, map->count + 1);
    for (size_t i = 0; i < map->count; i++)
        labels[i] = (struct label){map->items[i].key, map->items[i].value};
    return labels;
}

bool dry_run_add(struct dry_run *run, const struct yaml_str_map *labels,
                 const struct yaml_str_map *annotations, struct err *err)
{
    struct alert_draft draft = {.labels = labels_of_map(labels, &run->mem),
                                .label_count = labels->count,
                                .annotations = labels_of_map(annotations, &run->mem),
                                .annotation_count = annotations->count,
                                .starts_at = {.t = TIME_UNSET},
                                .ends_at = {.t = TIME_UNSET}};
    const struct zoned_time now = {.t = run->opt.time};
    if (!alert_draft_complete(&draft, now, DUR_HOURS(1), run->opt.names, err))
        return false;
    defer(labels_unref_p) struct labels *set = alert_draft_labels(&run->labels, &draft);
    if (alerts_find(run->store, set))
        return err_set(err, ERR_EXISTS, "an earlier alert has the same labels");
    size_t stored;
    if (!alerts_put(run->store, &draft, 1, now.t, &stored, err))
        return false;
    struct dry_alert added = {.alert = alerts_find(run->store, set)};
    route_match_with_fallbacks(run->opt.config->route, set, &added.routes);
    vec_push_in(&run->alerts, &run->mem, added);
    return true;
}

// ---- groups ------------------------------------------------------------------------------------

static bool is_same_group(const void *item, const void *key)
{
    const struct dry_group *a = item, *b = key;
    return a->route == b->route && a->labels == b->labels;
}

static void add_to_group(struct dry_run *run, const struct route *r, const struct alert *a)
{
    defer(labels_unref_p) struct labels *labels = route_group_labels(r, &run->labels, a->labels);
    uint64_t hash = hash_mix(labels_hash(labels), r->index);
    const struct dry_group key = {.route = r, .labels = labels};
    struct dry_group *g = map_find(&run->groups, hash, is_same_group, &key);
    if (!g) {
        g = arena_new(&run->mem, struct dry_group);
        *g = (struct dry_group){.route = r, .labels = labels_ref(labels)};
        map_insert(&run->groups, hash, g);
    }
    vec_push_in(&g->alerts, &run->mem, a);
}

static int compare_ranks(const void *left, const void *right)
{
    struct alert_rank a = alert_rank((*(const struct alert *const *)left)->labels);
    struct alert_rank b = alert_rank((*(const struct alert *const *)right)->labels);
    return alert_rank_cmp(&a, &b);
}

void dry_run_flush(struct dry_run *run)
{
    for (size_t i = 0; i < run->alerts.count; i++) {
        struct dry_alert *a = &run->alerts.items[i];
        if (inhibitor_mutes(run->inhibitor, a->alert->labels, run->opt.time, &a->inhibition) ||
            a->silence)
            continue;
        for (size_t k = 0; k < a->routes.count; k++) {
            if (!a->routes.items[k]->primary)
                add_to_group(run, a->routes.items[k], a->alert);
        }
    }
    map_each (struct dry_group, g, &run->groups)
        qsort((void *)g->alerts.items, g->alerts.count, vec_item_bytes(&g->alerts), compare_ranks);
}
