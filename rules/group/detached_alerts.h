// SPDX-License-Identifier: Apache-2.0
// detached_alerts.h: alerts between rules. Their rule was edited, moved or removed by a reload, or
// they come from the state file.
//
// An alert is its labels and its tenant, whichever rule produced it. After each reload every orphan
// goes to the loaded rules that could produce it (detached_adopt.c), whose next evaluation decides.
// What no rule can produce stays here:
//
//       an invalid file may have its rule         a later reload: none may
//     NEW ───────────────────────► HELD ─────────────────────────────────────┐
//      │                           resent like the alerts of a failing rule  ▼
//      └────────────────────────────────────────────────────────────────► EXPIRING ──► WITHDRAWN
//                                                                     DETACHED_GRACE
//
// EXPIRING alerts are kept firing until the grace is over, since the rule may come back in another
// file. Most then expire at the notifier, where another replica's resends simply overrule that.
// Only those that were sent with a later endsAt are WITHDRAWN: resolved at each notifier that shows
// no other sender.
//
// Thread: core. Memory: the alerts, and the configuration of their old groups.
#pragma once
#include "rules/group/group.h"
#include "rules/rule/rule_identity.h"

#define DETACHED_GRACE DUR_MINUTES(1)

struct detached_alerts;

struct detached_alerts *detached_alerts_new(const struct rules_shared *shared,
                                            const struct group_hooks *hooks);
void detached_alerts_free(struct detached_alerts *o); // silently; NULL is fine

// Takes the alerts of a rule that is about to change or to be freed.
void detached_alerts_take(struct detached_alerts *o, struct alerting_rule *r);

// Takes a rule of the state file. Its configuration has only names, IDs and the interval.
void detached_alerts_add_stored(struct detached_alerts *o, struct alerting_rule *r /* takes */,
                                const struct rule_identity *identity);

// The end of a start or reload. Wakes the resting groups that adopt alerts. files: for its invalid
// ones.
void detached_alerts_settle(struct detached_alerts *o, struct group *const *groups,
                            size_t group_count, const struct rule_files *files);

typedef void detached_alerts_visit_fn(void *owner, const struct alerting_rule *r,
                                      const struct rule_identity *identity);
void detached_alerts_visit(const struct detached_alerts *o, detached_alerts_visit_fn *visit,
                           void *owner);
size_t detached_alerts_count(const struct detached_alerts *o); // pending and firing alerts
