// SPDX-License-Identifier: Apache-2.0
// Sends a page to a fallback receiver if the primary receiver has not accepted it in time.
//
// Upstream only keeps retrying a receiver that fails. In Tocsin, a receiver may have
// `fallback: {receiver: sms, after: 5m}`. If a page is due at 10:00 and one of the primary
// receiver's integrations has not accepted it by 10:05, `sms` gets that alert. The primary receiver
// is still retried. All examples use these times, and a group_interval of 5m.
//
// A fallback is a route of its own, with the same groups as its primary route. Below, `g` is the
// fallback's group. It counts no time itself, but asks the ledger since when the primary group owes
// a page. The ledger is stored, replicated, and kept over edits, so none of these restarts `after`.
// groups/groups.h explains the words.
#include "alertmanager/dispatch/owed/owed.h"
#include "notify/delivery/delivery.h"

struct undelivered_page { // what the destinations of the primary receiver are owed about one alert
    const struct group *fallback;
    uint64_t hash;
    bool exists;        // a page is owed, although perhaps only after group_wait or an inhibition
    bool owes_firing;   // and not only a reminder
    mono_ns since;      // the earliest flush that has found it due; MONO_NEVER: none yet
    time_ns changed_at; // when an episode began that the fallback has not got; 0: none
};

struct group *fallback_primary(const struct group *g)
{
    return dispatcher_find(g->dispatcher, g->route->primary, g->notify.group_labels);
}

// Returns whether every destination of the fallback has got the page that the primary is owed.
static bool has_fallback_accepted(const struct group *g, const struct ledger_episode *owed)
{
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct ledger_episode *e = ledger_episode(group_record(g, i), owed->hash);
        if (e->at < owed->at) // what this destination has got is older than the owed page
            return false;
        if (!episode_is_delivered(e)) // this destination does not show the alert as firing
            return false;

        // The fallback still shows an earlier outage, whose "resolved" was muted. The end of the
        // next outage makes "resolved" owed, which moves e->at. Only a page moves the startsAt.
        // Without this test, the next outage would count as accepted, and its page would be lost.
        bool shows_earlier_outage = e->state == EPISODE_RESOLVING && e->starts_at < owed->starts_at;
        if (shows_earlier_outage)
            return false;
    }
    return true;
}

// Adds what one destination of the primary receiver is owed. If the fallback has got that page,
// this also marks the primary's episode as fallen back.
static void add_record_and_mark_fallen_back(struct undelivered_page *page, struct ledger_record *r)
{
    struct ledger_episode e = *ledger_episode(r, page->hash);
    if (!episode_owes_firing(&e) && !episode_owed_since(&e)) // neither "firing" nor a reminder
        return;
    page->exists = true;
    page->since = MIN(page->since, episode_owed_since(&e) ?: MONO_NEVER);

    // Only a reminder is owed. It falls back while the alert fires, but not once it has resolved.
    if (!episode_owes_firing(&e))
        return;
    page->owes_firing = true;
    if (e.stage == STAGE_FALLEN_BACK) // the fallback has got this page, and must not get it again
        return;

    if (!has_fallback_accepted(page->fallback, &e)) {
        page->changed_at = MAX(page->changed_at, e.at);
        return;
    }
    // The mark is in the primary's episode, since an edit of group_by gives the fallback's group a
    // new key and empty records. The fallback would then get the same page a second time.
    episode_fall_back(&e);
    ledger_set_episode(r, &e);
    ledger_changed(r);
}

// After an edit of the routes, the page may still be owed under the alert's former group key. It
// must fall back all the same.
static void add_rerouted_incident(void *owner, const struct rerouted_incident *o)
{
    struct undelivered_page *page = owner;
    const struct route *primary = page->fallback->route->primary;
    bool is_owed_to_primary = o->integration && integration_in(primary->receiver, o->record);
    if (is_owed_to_primary)
        add_record_and_mark_fallen_back(page, o->record);
}

// This may mark the primary's episodes as fallen back.
static struct undelivered_page undelivered_page_of(const struct group *g,
                                                   const struct labels *labels, uint64_t hash)
{
    const struct group *primary = fallback_primary(g);
    struct undelivered_page page = {.fallback = g, .hash = hash, .since = MONO_NEVER};
    struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(primary, &i)) != NULL;)
        add_record_and_mark_fallen_back(&page, r);
    rerouted_visit(g->dispatcher, labels, add_rerouted_incident, &page);
    return page;
}

static mono_ns fallback_due_at(const struct group *g, const struct labels *labels)
{
    return add_saturated(undelivered_page_of(g, labels, labels_xxh64(labels)).since,
                         g->route->wait);
}

// Returns whether every destination of the fallback has the alert, or is being retried with it.
static bool has_fallen_back(const struct group *g, const struct alert *a, uint64_t hash)
{
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct ledger_episode *e = ledger_episode(group_record(g, i), hash);
        if (!outage_is_sent(g->dispatcher->opt.acks, a, e) && !episode_owes_firing(e))
            return false;
    }
    return true;
}

// Returns by when each destination that is owed a page has decided again what to send.
static mono_ns next_plan_at(const struct group *primary, uint64_t hash)
{
    mono_ns last_retry_at = TIME_MIN;
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(primary, &i)) != NULL;) {
        if (episode_owed_since(ledger_episode(r, hash)))
            last_retry_at = MAX(last_retry_at, delivery_retry_at(r));
    }
    return primary ? MIN(last_retry_at, group_next_tick(primary)) : MONO_NEVER;
}

// Returns the flush that follows a wait that ends at `due_at`. If one alert falls back at 10:05,
// and the wait of a second one ends at 10:06, the second one is notified at 10:10.
static mono_ns flush_for_wait(const struct group *g, mono_ns due_at)
{
    mono_ns now = group_mono_now(g), other_at = g->next_fallback_at;
    dur_ns interval = g->notify.group_interval;
    if (due_at <= now)
        return due_at;
    if (wait_over_delay(g, due_at, TIME_MIN) > 0) // the fallback has got another alert
        return group_first_flush_from(g, next_regular_tick(g), due_at);
    bool will_another_fall_back = other_at > now && other_at < due_at;
    if (will_another_fall_back && due_at - other_at < interval)
        return group_first_flush_from(g, other_at, due_at);
    return due_at;
}

static bool has_cause_for_reminder(const struct group *g, const struct alert *a, uint64_t hash)
{
    const struct dispatcher *d = g->dispatcher;
    const struct notify_alert shown = {
        .labels = a->labels, .hash = hash, .starts_at = a->starts_at};
    const struct ack *ack = acks_find(d->opt.acks, a->labels);
    return escalation_reminder_at(d, ack, &shown, env_now(d->opt.env)) != 0;
}

// The API and the web UI show this time. No notification depends on it.
mono_ns fallback_page_at(const struct group *g, const struct labels *labels)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    const struct group_entry *m = group_find_entry(g, labels);
    const struct undelivered_page page = undelivered_page_of(g, labels, labels_xxh64(labels));
    mono_ns due_at = add_saturated(page.since, g->route->wait);
    time_ns now = env_now(opt->env);
    if (due_at == MONO_NEVER || !m || alert_is_resolved(m->alert, now))
        return due_at;

    // A fallback that has the alert gets its reminders like an ordinary route, without a wait.
    if (has_fallen_back(g, m->alert, page.hash))
        return TIME_MIN;
    // The primary has been owed a page since an earlier outage, so the wait was over before the
    // alert returned. The page then goes with the fallback's next flush.
    bool was_wait_over = m->mark.is_fallback_due && due_at <= group_mono_now(g);
    mono_ns page_at = was_wait_over ? group_next_tick(g) : flush_for_wait(g, due_at);
    if (page.owes_firing)
        return page_at;

    // A reminder fails at 10:00, and the alert is acknowledged again at 10:01. The primary's next
    // retry or flush drops the reminder. If that comes before 10:05, nothing falls back.
    if (next_plan_at(fallback_primary(g), page.hash) >= page_at)
        return page_at;
    if (acks_covering(opt->acks, m->alert, now))
        return MONO_NEVER;
    // A reminder fails at 21:59, and the route is muted from 22:00 to 08:00. If the alert has been
    // acknowledged and that was undone during the night, the flush at 08:00 drops the reminder.
    if (was_wait_over && !has_cause_for_reminder(g, m->alert, page.hash))
        return MONO_NEVER;
    return page_at;
}

// Records in the primary's episodes that the alert has resolved. A primary group that waits for its
// next retry may miss a short recovery. It would then take the next outage for the one that the
// fallback has got, and that next outage would reach no person.
static void resolve_fallen_back_episodes(const struct group *g, uint64_t hash)
{
    const struct group *primary = fallback_primary(g);
    struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(primary, &i)) != NULL;) {
        struct ledger_episode e = *ledger_episode(r, hash);
        if (e.state != EPISODE_OWED) // nothing is owed, or the primary has seen the resolution
            continue;
        if (e.stage != STAGE_FALLEN_BACK) // the fallback has yet to get this outage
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
    // Once the primary has accepted the page, the retries to a failing fallback stop too.
    a->is_withdrawn = !page.exists;
    if (!is_due)
        return;

    // The page of 10:00 fails, and the alert resolves at 10:01. No person has heard of that outage,
    // so the fallback still gets "firing" at 10:05, and "resolved" at 10:10.
    if (a->is_resolved) {
        a->due_at = page.changed_at;
        resolve_fallen_back_episodes(g, a->hash);
        return;
    }

    // After a restart, an alert from the disk may cause no notification until a sender resends it.
    // A page that is already owed must not wait for that, since the sender may be gone.
    bool fallback_lacks_page = page.changed_at != 0;
    if (fallback_lacks_page && a->evidence == EVIDENCE_UNCONFIRMED) {
        a->evidence = EVIDENCE_RESTORED;
        a->is_overdue = false;
    }
}

// A resolved alert stays in the fallback's group for as long as its page may still fall back.
bool fallback_keeps_resolved(const struct group *g, const struct labels *labels)
{
    const struct group *primary = fallback_primary(g);
    if (undelivered_page_of(g, labels, labels_xxh64(labels)).exists)
        return true;

    // In a chain from pager to sms to phone, sms is owed nothing before 10:05. If the alert
    // resolves at 10:01, the phone's group must keep it all the same, in case sms fails too.
    bool is_primary_a_fallback = primary && primary->route->primary;
    return is_primary_a_fallback && fallback_keeps_resolved(primary, labels);
}

static bool owes_page(const struct ledger_episode *e)
{
    return episode_owed_since(e) != 0;
}

// This test spares a healthy receiver one lookup per alert and check.
static bool may_have_owed_pages(const struct group *g, const struct group *primary)
{
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(primary, &i)) != NULL;) {
        if (ledger_any_episode(r, owes_page))
            return true;
    }
    return g->dispatcher->rerouted.by_alert.count > 0; // pages may be owed under former group keys
}

struct fallback_status fallback_check(struct group *g)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    const struct group *primary = fallback_primary(g);
    bool may_owe = may_have_owed_pages(g, primary), is_any_newly_due = false;
    mono_ns now = env_mono(opt->env), next = MONO_NEVER;
    uint32_t waiting_count = 0;
    for (size_t i = 0; i < g->entry_count; i++) {
        struct group_entry *m = g->entries[i];
        mono_ns due_at = may_owe ? fallback_due_at(g, m->alert->labels) : MONO_NEVER;
        is_any_newly_due |= due_at <= now && !m->mark.is_fallback_due;
        m->mark.is_fallback_due = due_at <= now;
        if (due_at > now && due_at != MONO_NEVER) { // a page is owed, and `after` still runs
            next = MIN(next, due_at);
            waiting_count++;
        }
    }

    // Each retry of a flush that is under way may pick up a new alert, and make its page owed. No
    // event reports that, so the checks go on.
    bool is_primary_flushing = primary && !list_is_empty(&primary->flushes);
    dur_ns delay = MIN(waits_check_interval(g->route->wait), next - now);
    return (struct fallback_status){.check_in = may_owe || is_primary_flushing ? delay : DUR_MAX,
                                    .next_due_at = next,
                                    .waiting_count = waiting_count,
                                    .is_any_newly_due = is_any_newly_due};
}

// Writes the text that says in the fallback notification which integrations have failed, and why.
void group_put_fallback_reason(struct notify_group *n, struct buf *out)
{
    const struct group *g = group_from_notify(n), *primary = fallback_primary(g);
    buf_printf(out, "receiver %.*s did not accept the notification within ",
               STR(g->route->primary->receiver->name));
    buf_put_dur_prometheus(out, g->route->wait);
    for (size_t i = 0; primary && i < primary->notify.integration_count; i++) {
        const struct integration *in = primary->notify.integrations[i];
        if (!ledger_any_episode(group_record(primary, i), owes_page)) // this integration works
            continue;
        const char *error = pipeline_last_error(g->dispatcher->opt.pipeline, in);
        buf_printf(out, "; %.*s[%u]: %s", STR(in->ops->name), in->idx,
                   error ? error : "no response yet");
    }
}
