// SPDX-License-Identifier: Apache-2.0
// episode_internal.h: what episode.c, episode_request.c, episode_merge.c and episode_query.c share.
#pragma once
#include "notify/ledger/episode.h"

// Two peers may date the same event this far apart, for example because a sender's post reaches
// one peer before the other.
#define PEER_TIME_MARGIN DUR_SECONDS(1)

// ---- episode.c ---------------------------------------------------------------------------------

// Sets the state, and drops a caveat or a stage that the new state cannot have.
void episode_set_state(struct ledger_episode *e, enum episode_state state);
// Sets the caveat if it applies and the state can have it. Otherwise the episode has no caveat.
void episode_set_caveat(struct ledger_episode *e, enum episode_caveat caveat, bool applies);
// Returns the origin of an episode that has this startsAt and follows `previous`.
enum episode_origin episode_origin_after(const struct ledger_episode *previous, time_ns starts_at);

// ---- episode_query.c ---------------------------------------------------------------------------

// These return whether the firing or resolved alert is a copy from before what `e` has recorded.
bool episode_outdates_firing(const struct ledger_episode *e, const struct notify_alert *a);
bool episode_outdates_resolution(const struct ledger_episode *e, const struct notify_alert *a);

// Returns whether a page has just been delivered for an alert that was already over. That is also
// true if the alert has fired and resolved once more since the page.
bool episode_follows_late_firing(const struct ledger_episode *e, const struct notify_alert *a,
                                 const struct episode_policy *policy);
// Returns whether the destination may show an alert that no sender has confirmed, as after a
// restart. The alert causes no notification, but is listed as firing to keep its incident open.
bool episode_awaits_resend(const struct ledger_episode *e, const struct notify_alert *a);

// Returns whether `logged` has a later time `at` or a later startsAt than `e`.
bool episode_is_later(const struct ledger_episode *logged, const struct ledger_episode *e);
// Returns whether the state from a log entry replaces the state of `e` (E19), or not (E20).
bool episode_replaces(const struct ledger_episode *logged, const struct ledger_episode *e);
