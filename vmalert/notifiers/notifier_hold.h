// SPDX-License-Identifier: Apache-2.0
// notifier_hold.h: remembered alerts for a notifier that would believe them like observed ones.
//
// Such a notifier would let a remembered copy undo what another replica has observed. The copies
// are therefore held, and the notifier's active alerts are read. After each read:
//
//   held copy                        the notifier has                the copy is
//   firing                           the episode, close to endsAt    sent
//                                    the episode, far from endsAt    held: a sender refreshes it
//                                    no or a later episode           held
//   start, never delivered           no episode                      sent
//   resolution, never delivered      the episode                     sent
//                                    no or a later episode           dropped
//   resolution, delivered            (not read)                      dropped
//
// A resolution is also dropped if partial answers caused it and another sender refreshes the alert.
// So is that of a removed rule (rule_alert.withdrawn_below), which is held for every notifier.
//
// A read that fails must not resolve alerts, so the copies are sent, except firing ones that an
// earlier read has shown to be resolved or refreshed by another sender. Unless the notifier
// rejects reads altogether, a firing copy is also held once the last delivered one has expired.
//
// Each destination (notifier_tenant.h) has its own hold, and only while something is held. Reads
// have connections of their own. An alert leaves the hold when it is observed again, or when its
// copy expires.
#pragma once
#include "base/core/time.h"

// All are parts of the lifetime of an alert, the time from sending it to its endsAt. A healthy
// sender resends before half of it has passed.
#define HOLD_EXTEND_WITHIN(lifetime) ((lifetime) / 16 * 7)                // of the listed endsAt
#define HOLD_READ_GAP(lifetime)      MIN((lifetime) / 8, DUR_SECONDS(30)) // after a response
#define HOLD_READ_TIMEOUT(lifetime)  ((lifetime) / 5) // and the notifier's own timeout
// A shorter one counts as this: the bound on the frequency of reads.
#define HOLD_LIFETIME_MIN DUR_SECONDS(1)

struct notifier_tenant;
struct notice;
struct notifier_hold;

// Holds a remembered notice in d->hold, in the place of an older one. False: there is none, and
// the hold is full or has no memory.
bool notifier_hold_put(struct notifier_tenant *tenant, struct notice *notice, bool has_memory);
// A newer notice of the alert goes to the notifier directly.
void notifier_hold_remove(struct notifier_hold *h, const struct notice *newer);
void notifier_hold_on_delivered(struct notifier_hold *h, const struct notice *notice);

size_t notifier_hold_count(const struct notifier_hold *h); // alerts; NULL: 0
void notifier_hold_free(struct notifier_hold *h);          // NULL is fine
