// SPDX-License-Identifier: Apache-2.0
// Decides how far a notification may rely on an alert that was loaded from the disk. Upstream keeps
// no alerts over a restart. Tocsin does, but such an alert may have changed during the downtime.
#include "alertmanager/dispatch/rules/rules.h"

// Returns whether a restored alert has expired while this process runs in safe mode, in which the
// peers cannot be asked about it. The alert's sender may post only to those peers, so "resolved"
// could close a live incident.
static bool has_expired_in_safe_mode(const struct group *g, const struct alert *a, time_ns now)
{
    if (!g->dispatcher->opt.is_safe_mode)
        return false;
    bool has_expired = alert_is_resolved(a, now) && !alert_is_resolution(a);
    return has_expired && group_may_have_peers(g);
}

// Returns whether a restored alert must be resent before it may cause a notification.
static bool needs_resend(const struct group *g, const struct alert *a,
                         const struct alert_restored *r, time_ns now)
{
    // A firing alert is believed until the endsAt that its sender gave it, so that a restart during
    // group_wait does not delay the page. After that, it may have resolved during the downtime.
    if (!alert_is_resolved(a, now))
        return now >= r->promised_end;

    // A resolved alert may have fired again during the downtime. If some peer cannot be asked,
    // "resolved" waits until confirm_by, when a running sender would have resent the alert.
    return now < r->confirm_by && alerts_reach(g->dispatcher->opt.alerts) != REACH_ALL;
}

// Returns how far a notification may rely on the alert's state. An unconfirmed alert causes none.
enum notify_evidence restored_evidence(const struct group *g, const struct alert *a, time_ns now)
{
    const struct alert_restored *r = alert_restored(a);
    if (!r) // a sender has posted this version
        return EVIDENCE_OBSERVED;
    if (has_expired_in_safe_mode(g, a, now))
        return EVIDENCE_LOCAL;
    if (needs_resend(g, a, r, now))
        return EVIDENCE_UNCONFIRMED;
    // The peers may know that the alert has resolved or returned while this peer was down.
    if (!pipeline_is_settled(g->dispatcher->opt.pipeline))
        return EVIDENCE_UNCONFIRMED;
    return EVIDENCE_RESTORED;
}
