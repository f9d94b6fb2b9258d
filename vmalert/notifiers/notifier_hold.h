// SPDX-License-Identifier: Apache-2.0
// notifier_hold.h: holds back remembered alerts from a notifier that cannot distinguish them from
// observed ones.
//
// At such a notifier, a remembered copy would undo what another replica has observed. The copies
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
// A resolution is also dropped if partial responses caused it and another sender refreshes the
// alert. The same goes for the resolution of a removed rule's alert (rule_alert.withdrawn_below),
// which is held for every notifier.
//
// A failed read must not make alerts resolve, so the copies are then sent. The exceptions are
// firing alerts that an earlier read has shown to be resolved or refreshed by another sender.
// Unless the notifier rejects reads altogether, a firing copy is also held once the last delivered
// one has expired.
//
// Each notifier tenant has its own hold, which exists only while something is held. Reads use their
// own connections. An alert leaves the hold when it is observed again, or when its copy expires.
#pragma once
#include "base/core/time.h"

// These are fractions of an alert's lifetime, the time from sending it to its endsAt. A healthy
// sender resends before half of it has passed.
#define HOLD_EXTEND_WITHIN(lifetime) ((lifetime) / 16 * 7) // before the listed endsAt
#define HOLD_READ_GAP(lifetime)      MIN((lifetime) / 8, DUR_SECONDS(30)) // between reads
#define HOLD_READ_TIMEOUT(lifetime)  ((lifetime) / 5) // or the notifier's timeout, if less
// Shorter lifetimes count as this one, which limits the frequency of reads.
#define HOLD_LIFETIME_MIN DUR_SECONDS(1)

struct notifier_tenant;
struct notice;
struct notifier_hold;

// Holds a remembered notice in tenant->hold, replacing an older one for the same alert. Returns
// false if the alert is new to the hold, and the hold is full or has no memory.
bool notifier_hold_put(struct notifier_tenant *tenant, struct notice *notice, bool has_memory);
// Removes the held copy when a newer notice of the alert goes directly to the notifier.
void notifier_hold_remove(struct notifier_hold *h, const struct notice *newer);
void notifier_hold_on_delivered(struct notifier_hold *h, const struct notice *notice);

size_t notifier_hold_count(const struct notifier_hold *h); // the number of alerts; 0 for NULL
void notifier_hold_free(struct notifier_hold *h);          // NULL is fine
