// SPDX-License-Identifier: Apache-2.0
// Finds the resolved alerts that only wait for their muting to end, and gives up their "resolved"
// when firing alerts need the memory (alerts/alerts_eviction.c).
#include "alertmanager/dispatch/owed/owed.h"

// ---- the records that may have an alert --------------------------------------------------------

struct record_visit {
    void (*visit)(struct ledger_record *r, const struct ledger_episode *e, void *arg);
    void *arg;
    uint64_t hash;
};

static void visit_record(const struct record_visit *v, struct ledger_record *r)
{
    if (r)
        v->visit(r, ledger_episode(r, v->hash), v->arg);
}

static void visit_incident(void *visit, const struct rerouted_incident *o)
{
    visit_record(visit, o->record);
}

// Visits the records of the alert's groups, and those under its former group keys.
static void visit_records(const struct dispatcher *d, const struct alert *a, struct record_visit v)
{
    v.hash = labels_xxh64(a->labels);
    each_group_entry (m, alert_entries_find(d, a->labels)) {
        for (size_t i = 0; i < m->group->notify.integration_count; i++)
            visit_record(&v, group_record(m->group, i));
    }
    rerouted_visit(d, a->labels, visit_incident, &v);
}

// ---- postponed resolutions ---------------------------------------------------------------------

struct open_episodes {
    size_t count, postponed_count;
};

static void count_episode(UNUSED struct ledger_record *r, const struct ledger_episode *e, void *arg)
{
    struct open_episodes *open = arg;
    open->count += episode_is_open(e);
    open->postponed_count += episode_is_postponed(e);
}

bool postponed_has_alert(void *dispatcher, const struct alert *a)
{
    const struct dispatcher *d = dispatcher;
    if (d->state < DISPATCHER_DELAYED) // some of the alert's records may not have been found yet
        return false;
    // If another destination is owed a page, or an unmuted "resolved", the alert must stay whole.
    struct open_episodes open = {0};
    visit_records(d, a, (struct record_visit){.visit = count_episode, .arg = &open});
    return open.count > 0 && open.postponed_count == open.count;
}

static void give_up_episode(struct ledger_record *r, const struct ledger_episode *e,
                            UNUSED void *arg)
{
    if (!episode_is_postponed(e))
        return;
    struct ledger_episode given_up = *e;
    episode_mark_unreported(&given_up);
    ledger_set_episode(r, &given_up);
    r->is_log_stale = true; // a peer would take the alert's next firing for notified
    r->ledger->given_up++;
    ledger_changed(r);
}

void postponed_give_up(const struct dispatcher *d, const struct alert *a)
{
    visit_records(d, a, (struct record_visit){.visit = give_up_episode});
}
