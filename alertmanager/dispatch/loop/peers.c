// SPDX-License-Identifier: Apache-2.0
// Takes in the peers' notification log entries and owed pages, and schedules what follows from
// them.
#include "alertmanager/dispatch/loop/loop.h"
#include "notify/delivery/delivery.h"
#include "notify/delivery/throttle.h"

// Peers report notifications under unknown group keys while new routes are being rolled out, and
// after this process has started with an empty disk. Such a record starts a search for its alerts.
static struct group *find_host_or_search(struct dispatcher *d, const struct ledger_record *r)
{
    const struct rerouted_incident *o = rerouted_find(d, r);
    struct group *host = o ? rerouted_find_host(o) : NULL;
    if (!host && ledger_is_open(r)) // no regular group would send this incident's "resolved"
        schedule_search(d);
    return host;
}

struct group *dispatcher_merge_entry(struct dispatcher *d, const struct notify_log_key *key,
                                     const struct notify_log_entry *entry)
{
    const struct integration *in;
    struct ledger_record *r = records_merge_entry(d, key, entry, &in);
    struct group *g = dispatcher_find_by_key(d, key);
    if (!r || d->state == DISPATCHER_DRAINING)
        return g;
    bool is_notification = r->last.version == entry->version; // and not an amendment
    if (in && is_notification)
        throttle_charge_peer(d->opt.pipeline, in, g ? &g->notify : NULL, entry->timestamp);
    delivery_record_changed(r);
    g = g ? g : find_host_or_search(d, r);
    if (!g)
        return NULL;
    g->has_merged_entry = true;
    if (is_notification)
        schedule_follow_peer(g, r);
    return g;
}

// ---- owed pages --------------------------------------------------------------------------------

static void adopt(struct group *g, size_t i, const struct alert *a,
                  const struct ledger_episode *owed_page)
{
    enum adoption adoption = owed_page_adopt(g, i, owed_page);
    if (adoption != PAGE_WAS_DELIVERED_UNDER_FORMER_KEY)
        waits_check_fallback_of(g);
    if (adoption != PAGE_IS_NEW)
        return;
    if (g->schedule.state == GROUP_WAITING) // an owed page does not shorten group_wait
        return;
    // A firing alert waits for the group's next flush. A flush at once could list only a part of
    // the group, while its other alerts are still arriving. A resolved alert would cause no flush
    // by itself.
    const struct ledger_record *r = group_record(g, i);
    if (alert_is_resolved(a, env_now(g->dispatcher->opt.env)))
        schedule_resume(g, a, r, ledger_episode(r, owed_page->hash));
}

// Adopts the page for each of the alert's groups and destinations that it is for. Returns whether
// there was any.
static bool adopt_where_it_belongs(struct dispatcher *d, const struct alert *a,
                                   const struct received_page *page, bool has_other_routes)
{
    bool is_found = false;
    for (struct group_entry *m = alert_entries_find(d, a->labels); m; m = entry_next(m)) {
        for (size_t i = 0; i < m->group->notify.integration_count; i++) {
            if (!owed_page_is_for(page, m->group, i, has_other_routes))
                continue;
            adopt(m->group, i, a, &page->episode);
            is_found = true;
        }
    }
    return is_found;
}

bool dispatcher_merge_owed_pages(struct dispatcher *d, struct alert *a, str owed_pages,
                                 time_ns epoch)
{
    // A page is given up --dispatch.give-up-after (1h) after its alert has resolved.
    time_ns now = env_now(d->opt.env);
    bool is_too_old = alert_is_resolved(a, now) && sub_saturated(now, alert_changed_at(a, now)) >
                                                       d->opt.ledger->opt.firing_owed_max;
    if (is_too_old)
        return true;
    if (d->state == DISPATCHER_DRAINING) // this dispatcher starts no more flushes
        return true;

    dispatcher_put_into_groups(d, a); // a resolved alert may have left its groups
    dur_ns skew = sub_saturated(epoch, env_epoch(d->opt.env));
    for (struct cursor c = cursor_from(owed_pages); cursor_left(&c) > 0;) {
        struct received_page page;
        if (!owed_page_read(&c, skew, &page) || page.episode.hash != labels_xxh64(a->labels))
            return false;
        page.episode.at = MIN(add_saturated(page.episode.at, epoch), now);
        episode_see(&page.episode, now);
        if (adopt_where_it_belongs(d, a, &page, false))
            continue;

        // This peer has other routes. If a rerouted incident has the alert, this peer has its own
        // copy of the page under the former key. Adopting it under the new key too would page
        // twice.
        if (!rerouted_has_alert(d, a->labels))
            adopt_where_it_belongs(d, a, &page, true);
    }
    return true;
}
