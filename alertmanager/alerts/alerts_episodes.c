// SPDX-License-Identifier: Apache-2.0
// Reports when a stored alert begins and ends a period of firing.
#include "alertmanager/alerts/alerts_internal.h"

void alerts_on_episode(struct alerts *s, alerts_episode_fn *on_episode, void *owner)
{
    s->on_episode = on_episode;
    s->episode_owner = owner;
}

void alerts_on_return(struct alerts *s, alerts_return_fn *on_return, void *owner)
{
    s->on_return = on_return;
    s->return_owner = owner;
}

static void report_episode(struct alerts *s, struct alert *a, enum alert_outcome outcome,
                           time_ns began_at, time_ns ended_at)
{
    if (s->on_episode)
        s->on_episode(
            s->episode_owner, a,
            (struct alert_episode){outcome, began_at, ended_at ? MAX(began_at, ended_at) : 0});
}

// Reports the expiry of an alert that is over, unless alerts_record_expiry has already marked it.
void alerts_report_expiry(struct alerts *s, struct alert *a)
{
    if (a->ends_at.t > a->updated_at)
        report_episode(s, a, OUTCOME_EXPIRED, alert_changed_at(a, TIME_MIN), alert_promised_end(a));
}

// Calls on_episode if the update starts or ends a period of firing. The reported end is at most
// ALERT_EVALUATION_DELAY_MAX after endsAt, so that a peer that gets the resolution late reports
// about the same time as the others.
void alerts_report_change(struct alerts *s, const struct alert_update *u)
{
    struct alert *a = u->next, *known = (struct alert *)u->known;
    bool was_firing = alert_update_is_firing(u, known), is_firing = alert_update_is_firing(u, a);
    bool has_returned =
        known && (a->starts_at.t > known->starts_at.t || (is_firing && !was_firing));
    if (has_returned && s->on_return && !a->is_restored)
        s->on_return(s->return_owner, known, a);
    if (was_firing && is_firing)
        return;
    if (known && !was_firing)
        alerts_report_expiry(s, known);
    if (is_firing) {
        report_episode(s, a, OUTCOME_FIRING, alert_changed_at(a, TIME_MIN), 0);
        return;
    }
    time_ns changed_at = alert_changed_at(a, u->now);
    time_ns ended_at = MIN(changed_at, add_saturated(a->ends_at.t, ALERT_EVALUATION_DELAY_MAX));
    enum alert_outcome outcome = alert_is_resolution(a) ? OUTCOME_RESOLVED : OUTCOME_EXPIRED;
    if (was_firing)
        report_episode(s, a, outcome, alert_changed_at(known, TIME_MIN), ended_at);
    else if (!known || a->starts_at.t > known->ends_at.t)
        report_episode(s, a, outcome, ended_at, ended_at);
}

void alerts_record_expiry(struct alerts *s, struct alert *a)
{
    if (a->ends_at.t <= a->updated_at || alerts_find(s, a->labels) != a)
        return;
    alerts_report_expiry(s, a);
    a->updated_at = a->ends_at.t; // as if a sender had resolved it then
    a->age_ms = 0;
    a->has_expired = true;
    if (a->is_restored)
        container_of(a, struct alert_restored, alert)->promised_end = a->ends_at.t;
    if (s->opt.log)
        alert_log_put(s->opt.log, a);
}
