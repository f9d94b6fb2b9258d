// SPDX-License-Identifier: Apache-2.0
#include "vmalert/notifiers/notifier_restore.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"
#include "rules/group/stored_check.h"
#include "rules/group/takeover.h"
#include "rules/rule/rule_identity.h"
#include "vmalert/notifiers/notifier_listing.h"
#include "vmalert/notifiers/notifier_tenant.h"
#include "vmalert/notifiers/notifier_withheld.h"

#define STEPS_PER_SLICE 1024
#define BUSY_RETRY      DUR_MS(100)
#define NOT_ASKED       DUR_MINUTES(1) // longer than any pause; a reader that is idle so long is freed

struct notifier_restore {
    struct env *env;
    struct notifiers *notifiers;
    struct group *const *groups;
    size_t group_count;
    struct map readers;
    uint8_t read_counts[64]; // in flight, by the index of notifier.bit
    mono_ns next_warning_at;
};

struct cursor {
    size_t group, rule, alert, candidate;
};

// A rule whose alerts are unknown: it has not been evaluated, or another shard member has it.
struct unknown_rule {
    struct cursor at;
    struct unknown_rule *namesake;
};

enum reader_state { READER_PAUSED, READER_READING, READER_CLAIMING, READER_FIRING };

struct reader {
    struct notifier_restore *all;
    struct notifier *notifier;      // one reference
    struct rule_files *files;       // one reference, which keeps `asker` alive
    const struct group_conf *asker; // supplies notifier_headers
    uint64_t tenant, hash;

    enum reader_state state;
    struct timer timer;
    mono_ns paused_at;
    dur_ns pause; // the shortest that a group has asked for since the last read began
    struct http_call *call;
    struct err err;

    struct listing listing;
    struct map unknown_rules; // by name; allocated in the listing
    struct cursor at;
    size_t fired_count;
};

static uint8_t *read_count(const struct reader *r)
{
    return &r->all->read_counts[__builtin_ctzll(r->notifier->bit)];
}

static void reader_free(struct reader *r)
{
    map_remove_item(&r->all->readers, r->hash, r);
    env_timer_cancel(r->all->env, &r->timer);
    env_http_cancel(r->all->env, r->call);
    map_done(&r->unknown_rules);
    listing_done(&r->listing);
    rule_files_unref(r->files);
    notifier_unref(r->notifier);
    mem_free(r);
}

static void report_read(const struct reader *r)
{
    const struct notifier_restore *all = r->all;
    struct stored_check_read read = {r->notifier->bit,
                                     .is_complete = r->listing.state == LISTING_COMPLETE};
    for (size_t i = 0; i < notifiers_count(all->notifiers); i++)
        read.all_notifiers |= notifiers_at(all->notifiers, i)->bit;
    for (size_t i = 0; i < all->group_count; i++) {
        if (all->groups[i]->stored_check && rule_identity_tenant(all->groups[i]->conf) == r->tenant)
            stored_check_note_read(all->groups[i], &read);
    }
}

static void begin_pause(struct reader *r)
{
    report_read(r);
    if (r->fired_count)
        log_printf(&r->all->env->log, LOG_INFO, LOG_WHERE,
                   "restored %zu firing alerts from addr \"%.*s\"", r->fired_count,
                   STR(r->notifier->shown));
    r->fired_count = 0;
    map_clear(&r->unknown_rules);
    listing_done(&r->listing);
    r->state = READER_PAUSED;
    r->paused_at = env_mono(r->all->env);
    env_timer_after(r->all->env, &r->timer, r->pause);
}

// ---- comparing ---------------------------------------------------------------------------------

// Looks the alert up by the labels with which it would be sent. Returns NULL unless it is active.
static struct listed_alert *find_listed(const struct reader *r, struct rule_alert *a)
{
    defer(alert_batch_done) struct alert_batch batch = {0};
    alert_batch_init(&batch, &(struct alert_due){.alert = a}, 1,
                     notifiers_relabel(r->all->notifiers));
    struct label_list *labels = batch.labels;
    if (labels->count && r->notifier->opt.relabel)
        relabel_apply(r->notifier->opt.relabel, labels);
    struct listed_alert *listed =
        listing_find(&r->listing, listing_key(&r->listing, labels->items, labels->count));
    return labels->count && listed && listed->end > env_now(r->all->env) ? listed : NULL;
}

static void note_unknown_rule(struct reader *r, str name)
{
    uint64_t hash = xxh64(name);
    struct unknown_rule *u = arena_new(&r->listing.mem, struct unknown_rule);
    *u = (struct unknown_rule){r->at, map_remove(&r->unknown_rules, hash, map_eq_any, NULL)};
    map_insert(&r->unknown_rules, hash, u);
}

// Returns whether a rule with a shorter `for` might claim the alert if its alerts were known.
// Relabeling can make any labels equal, so with it a namesake's first evaluation is awaited.
static bool may_be_claimed(const struct reader *r, const struct rule_conf *own,
                           const struct rule_alert *a)
{
    bool is_relabeled = r->notifier->opt.relabel || notifiers_relabel(r->all->notifiers);
    const struct unknown_rule *u = map_find(&r->unknown_rules, xxh64(own->name), map_eq_any, NULL);
    for (; u; u = u->namesake) {
        const struct group *g = r->all->groups[u->at.group];
        if (u->at.rule >= g->conf->rule_count) // a reload is under way
            return true;
        const struct rule_conf *conf = &g->conf->rules[u->at.rule];
        bool is_starting = !g->is_resting && g->stats.iterations <= (g->iteration ? 1U : 0U);
        if (conf->for_ns < own->for_ns && ((is_relabeled && is_starting) ||
                                           rule_identity_fits(g->shared, g->conf, conf, a->labels)))
            return true;
    }
    return false;
}

static void compare_alert(struct reader *r, struct group *g, const struct alerting_rule *rule,
                          struct rule_alert *a)
{
    const struct rule_conf *conf = rule->rule.conf;
    bool is_claiming = r->state == READER_CLAIMING;
    bool counts = is_claiming || takeover_is_in_question(g, rule, a);
    struct listed_alert *listed = counts ? find_listed(r, a) : NULL;
    if (listed && is_claiming) {
        listed->for_min = MIN(listed->for_min, conf->for_ns);
        stored_check_note_listed(a);
    } else if (listed && listed->for_min == conf->for_ns && !may_be_claimed(r, conf, a)) {
        takeover_fire(g, rule, a, listed->start);
        r->fired_count++;
    }
}

// A candidate claims nothing, so that it takes no alert from a rule that has it.
static void compare_candidate(struct reader *r, const struct group *g, const struct rule_conf *conf,
                              struct rule_alert *candidate)
{
    const struct listed_alert *listed = find_listed(r, candidate);
    if (listed && listed->for_min >= conf->for_ns && !may_be_claimed(r, conf, candidate))
        takeover_confirm(g, candidate, listed->start);
}

static void compare_next(struct reader *r)
{
    struct cursor *at = &r->at;
    struct group *g = r->all->groups[at->group];
    if (at->rule >= g->conf->rule_count || rule_identity_tenant(g->conf) != r->tenant) {
        *at = (struct cursor){.group = at->group + 1};
        return;
    }
    const struct rule_conf *conf = &g->conf->rules[at->rule];
    const struct alerting_rule *rule = g->is_resting ? NULL : g->rules[at->rule].alerting;
    struct rule_alert *a = rule ? map_next(&rule->alerts, &at->alert) : NULL;
    if (a) {
        compare_alert(r, g, rule, a);
        return;
    }
    if (r->state == READER_FIRING && rule && rule->hysteresis &&
        (a = map_next(&rule->hysteresis->candidates, &at->candidate)) != NULL) {
        compare_candidate(r, g, conf, a);
        return;
    }
    if (r->state == READER_CLAIMING && !conf->is_recording &&
        (!rule || rule->complete_at == TIME_UNSET))
        note_unknown_rule(r, conf->name);
    *at = (struct cursor){.group = at->group, .rule = at->rule + 1};
}

static void begin_pass(struct reader *r, enum reader_state state)
{
    r->state = state;
    r->at = (struct cursor){0};
    env_timer_after(r->all->env, &r->timer, 0);
}

static void compare_slice(struct reader *r)
{
    struct slice slice = slice_begin(r->all->env, STEPS_PER_SLICE);
    while (r->at.group < r->all->group_count && slice_has_time(&slice))
        compare_next(r);
    if (r->at.group < r->all->group_count)
        env_timer_after(r->all->env, &r->timer, 0);
    else if (r->state == READER_CLAIMING)
        begin_pass(r, READER_FIRING);
    else
        begin_pause(r);
}

// ---- reading -----------------------------------------------------------------------------------

static void note_failure(struct reader *r, const struct http_response *response,
                         const struct err *why)
{
    struct env *env = r->all->env;
    r->notifier->stats.read_errors++;
    if (env_mono(env) < r->all->next_warning_at)
        return;
    r->all->next_warning_at = env_mono(env) + TENANT_LOG_INTERVAL;
    if (r->err.code == ERR_NONE && response)
        err_set(&r->err, ERR_INVALID, "status %d without a list of alerts", response->status);
    log_printf(&env->log, LOG_WARN, LOG_WHERE,
               "cannot restore firing alerts from addr \"%.*s\": %.*s; allow GET there, or set "
               "-notifier.restoreAlerts=false",
               STR(r->notifier->shown), STR(err_str(r->err.code != ERR_NONE ? &r->err : why)));
}

// A list that was cut short still shows the presence of the alerts that it has.
static void on_response(void *owner, const struct http_response *response, const struct err *why)
{
    struct reader *r = owner;
    r->call = NULL;
    --*read_count(r);
    if (r->listing.state != LISTING_COMPLETE)
        note_failure(r, response, why);
    if (r->listing.alerts.count > 0)
        begin_pass(r, READER_CLAIMING);
    else
        begin_pause(r);
}

static bool on_piece(void *owner, str piece)
{
    struct reader *r = owner;
    return listing_parse_piece(&r->listing, piece, &r->err);
}

static void begin_read(struct reader *r)
{
    struct notifier *n = r->notifier;
    size_t count;
    struct http_header *headers = notifier_headers(
        n, r->asker, (struct http_header){S("Accept"), S("application/json")}, &count);
    const struct http_request request = {
        .method = S("GET"),
        .url = n->url,
        .headers = headers,
        .header_count = count,
        .timeout = n->opt.timeout > 0 ? n->opt.timeout : r->asker->interval,
        .conf = n->opt.conf,
        .requester = r,
        .on_piece = on_piece,
    };
    n->stats.reads++;
    ++*read_count(r);
    err_clear(&r->err);
    r->state = READER_READING;
    r->pause = NOT_ASKED;
    r->call = env_http(r->all->env, &request, on_response, r);
    mem_free(headers);
}

static void on_timer(void *owner)
{
    struct reader *r = owner;
    if (r->state != READER_PAUSED)
        compare_slice(r);
    else if (r->pause == NOT_ASKED || !r->notifier->queue)
        reader_free(r);
    else if (*read_count(r) == RESTORE_READS_MAX)
        env_timer_after(r->all->env, &r->timer, BUSY_RETRY);
    else
        begin_read(r);
}

// ---- all readers -------------------------------------------------------------------------------

static bool has_notifier(const void *reader, const void *notifier)
{
    return ((const struct reader *)reader)->notifier == notifier;
}

static struct reader *reader_for(struct notifier_restore *all, struct notifier *n,
                                 const struct group *g)
{
    uint64_t tenant = rule_identity_tenant(g->conf), hash = hash_mix(n->bit, tenant);
    struct reader *r = map_find(&all->readers, hash, has_notifier, n);
    if (r)
        return r;
    r = mem_new(struct reader);
    *r = (struct reader){
        .all = all,
        .notifier = notifier_ref(n),
        .files = rule_files_ref(g->files),
        .asker = g->conf,
        .tenant = tenant,
        .hash = hash,
        .paused_at = env_mono(all->env) - NOT_ASKED,
        .pause = NOT_ASKED,
        .listing = {.seed = env_random(all->env), .quota.budget = all->env->budget},
    };
    timer_init(&r->timer, on_timer, r);
    map_insert(&all->readers, hash, r);
    return r;
}

void notifier_restore_ask(struct notifier_restore *all, const struct group *g)
{
    dur_ns lifetime = MAX(group_alert_lifetime(g), WITHHELD_LIFETIME_MIN);
    dur_ns pause = WITHHELD_READ_GAP(lifetime);
    for (size_t i = 0; i < notifiers_count(all->notifiers); i++) {
        struct notifier *n = notifiers_at(all->notifiers, i);
        if (!n->queue) // notifiers_replace has yet to announce it
            continue;
        struct reader *r = reader_for(all, n, g);
        r->pause = MIN(r->pause, pause);
        if (r->state == READER_PAUSED)
            env_timer_set(all->env, &r->timer, MAX(r->paused_at + r->pause, env_mono(all->env)));
    }
}

void notifier_restore_set_groups(struct notifier_restore *all, struct group *const *groups,
                                 size_t count)
{
    all->groups = groups;
    all->group_count = count;
    map_each (struct reader, r, &all->readers) {
        map_clear(&r->unknown_rules);
        if (r->state == READER_CLAIMING || r->state == READER_FIRING)
            begin_pass(r, READER_CLAIMING);
    }
}

struct notifier_restore *notifier_restore_new(struct env *env, struct notifiers *notifiers)
{
    struct notifier_restore *all = mem_new(struct notifier_restore);
    all->env = env;
    all->notifiers = notifiers;
    return all;
}

void notifier_restore_free(struct notifier_restore *all)
{
    if (!all)
        return;
    map_each (struct reader, r, &all->readers)
        reader_free(r);
    map_done(&all->readers);
    mem_free(all);
}
