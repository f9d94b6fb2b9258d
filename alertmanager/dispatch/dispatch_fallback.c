// SPDX-License-Identifier: Apache-2.0
// An unmuted "firing" that is still not accepted `after` its flush goes to the fallback.
//
// A fallback's group counts nothing itself. It asks the ledger since when its primary group owes an
// alert, and that debt is stored, replicated, and kept over edits.
#include "alertmanager/dispatch/dispatch_rerouted.h"

struct undelivered_page { // what the destinations of the primary receiver are owed about one alert
    const struct group *fallback;
    uint64_t hash;
    bool exists;        // perhaps only after group_wait or an inhibition
    mono_ns since;      // the earliest flush; MONO_NEVER: none yet
    time_ns changed_at; // when an episode began that the fallback has not got; 0: none
};

static struct group *primary_of(const struct group *g)
{
    return dispatcher_find(g->dispatcher, g->route->primary, g->notify.group_labels);
}

// Returns whether every destination of the fallback has got the episode that `debt` owes.
static bool has_accepted(const struct group *g, const struct ledger_episode *page)
{
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct ledger_record *r = group_record(g, i);
        const struct ledger_episode *e = ledger_episode(r, page->hash);
        // A later outage's resolution also moves `at`, but only a page moves the start.
        bool is_former = e->state == EPISODE_RESOLVING && e->starts_at < page->starts_at;
        if (e->at < page->at || !episode_is_delivered(e) || is_former)
            return false;
    }
    return true;
}

// The debt remembers that the fallback has got it, since an edit may give the fallback's group
// another key.
static void add_record(struct undelivered_page *page, struct ledger_record *r)
{
    struct ledger_episode e = *ledger_episode(r, page->hash);
    if (!episode_owes_firing(&e) && !episode_owed_since(&e))
        return;
    page->exists = true;
    page->since = MIN(page->since, episode_owed_since(&e) ?: MONO_NEVER);
    if (!episode_owes_firing(&e) || e.stage == STAGE_FALLEN_BACK)
        return;
    if (has_accepted(page->fallback, &e)) {
        episode_fall_back(&e);
        ledger_set_episode(r, &e);
        ledger_changed(r);
    } else {
        page->changed_at = MAX(page->changed_at, e.at);
    }
}

static bool add_rerouted(const void *incident, const void *page)
{
    const struct rerouted_incident *o = incident;
    const struct route *primary = ((const struct undelivered_page *)page)->fallback->route->primary;
    if (o->integration && integration_in(primary->receiver, o->record))
        add_record((struct undelivered_page *)page, o->record);
    return false;
}

static struct undelivered_page undelivered_page_of(const struct group *g,
                                                   const struct labels *labels, uint64_t hash)
{
    const struct group *primary = primary_of(g);
    struct undelivered_page page = {.fallback = g, .hash = hash, .since = MONO_NEVER};
    struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(primary, &i)) != NULL;)
        add_record(&page, r);
    map_find(&g->dispatcher->rerouted.by_alert, labels_hash(labels), add_rerouted, &page);
    return page;
}

mono_ns fallback_due_at(const struct group *g, const struct labels *labels)
{
    return add_saturated(undelivered_page_of(g, labels, labels_xxh64(labels)).since,
                         g->route->wait);
}

// A primary group that waits for its next retry may not see the resolution. It would then take the
// next episode for the one that the fallback has got.
static void end_primary_episode(const struct group *g, uint64_t hash)
{
    const struct group *primary = primary_of(g);
    struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(primary, &i)) != NULL;) {
        struct ledger_episode e = *ledger_episode(r, hash);
        if (e.state != EPISODE_OWED || e.stage != STAGE_FALLEN_BACK)
            continue;
        episode_resolve_owed(&e);
        ledger_set_episode(r, &e);
        ledger_changed(r);
    }
}

void fallback_apply(const struct group *g, struct notify_alert *a)
{
    struct undelivered_page page = undelivered_page_of(g, a->labels, a->hash);
    bool is_due = add_saturated(page.since, g->route->wait) <= env_mono(g->dispatcher->opt.env);
    a->is_waiting = !is_due && !a->is_resolved;
    a->is_withdrawn = !page.exists;
    if (!is_due)
        return;
    if (a->is_resolved) {
        a->due_at = page.changed_at;
        end_primary_episode(g, a->hash);
    } else if (page.changed_at && a->evidence == EVIDENCE_UNCONFIRMED) {
        a->evidence = EVIDENCE_RESTORED; // what is owed does not wait for a sender
        a->is_overdue = false;
    }
}

// A primary group that is a fallback itself may still come to owe the alert.
bool fallback_needs(const struct group *g, const struct labels *labels)
{
    const struct group *primary = primary_of(g);
    return undelivered_page_of(g, labels, labels_xxh64(labels)).exists ||
           (primary && primary->route->primary && fallback_needs(primary, labels));
}

static bool owes_page(const struct ledger_episode *e)
{
    return episode_owed_since(e) != 0;
}

static bool may_have_owed_pages(const struct group *g, const struct group *primary)
{
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(primary, &i)) != NULL;) {
        if (ledger_any_episode(r, owes_page))
            return true;
    }
    return g->dispatcher->rerouted.by_alert.count > 0;
}

void fallback_check(struct group *g)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    const struct group *primary = primary_of(g);
    bool may_owe = may_have_owed_pages(g, primary), is_any_newly_due = false;
    mono_ns now = env_mono(opt->env), next = MONO_NEVER;
    uint32_t waiting_count = 0;
    for (size_t i = 0; i < g->entry_count; i++) {
        struct group_entry *m = g->entries[i];
        mono_ns due_at = may_owe ? fallback_due_at(g, m->alert->labels) : MONO_NEVER;
        is_any_newly_due |= due_at <= now && !m->mark.is_fallback_due;
        m->mark.is_fallback_due = due_at <= now;
        if (due_at > now && due_at != MONO_NEVER) {
            next = MIN(next, due_at);
            waiting_count++;
        }
    }
    if (may_owe || (primary && !list_is_empty(&primary->flushes))) // each retry may add a debt
        schedule_waits_check(g, MIN(waits_check_interval(g->route->wait), next - now));
    if (is_any_newly_due)
        schedule_wait_over(g, TIME_MIN);
    pipeline_report_waits(opt->pipeline, &g->notify, waiting_count,
                          add_saturated(next, env_epoch(opt->env)));
}

void fallback_import(struct group *g, const struct alert *a, mono_ns since)
{
    const struct group *primary = primary_of(g);
    struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(primary, &i)) != NULL;) {
        struct ledger_episode e = *ledger_episode(r, labels_xxh64(a->labels));
        if (!episode_owes_firing(&e))
            continue;
        episode_date_page(&e, since);
        ledger_set_episode(r, &e);
        ledger_changed(r);
    }
}

void group_put_fallback_reason(struct notify_group *n, struct buf *out)
{
    const struct group *g = group_from_notify(n), *primary = primary_of(g);
    buf_printf(out, "receiver %.*s did not accept the notification within ",
               STR(g->route->primary->receiver->name));
    buf_put_dur_prometheus(out, g->route->wait);
    for (size_t i = 0; primary && i < primary->notify.integration_count; i++) {
        const struct integration *in = primary->notify.integrations[i];
        if (!ledger_any_episode(group_record(primary, i), owes_page))
            continue;
        const char *error = pipeline_last_error(g->dispatcher->opt.pipeline, in);
        buf_printf(out, "; %.*s[%u]: %s", STR(in->ops->name), in->idx,
                   error ? error : "no response yet");
    }
}
