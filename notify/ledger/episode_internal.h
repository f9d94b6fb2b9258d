// SPDX-License-Identifier: Apache-2.0
// episode_internal.h: the comparisons in episode_query.c that the transitions in episode.c need.
#pragma once
#include "notify/ledger/episode.h"

// The conditions of E2 and E8: the alert is a copy from before what the episode has recorded.
bool episode_outdates_firing(const struct ledger_episode *e, const struct notify_alert *a);
bool episode_outdates_resolution(const struct ledger_episode *e, const struct notify_alert *a);

// Returns whether "firing" has just been delivered for an alert that was over, also if another
// episode has come and gone since.
bool episode_follows_late_firing(const struct ledger_episode *e, const struct notify_alert *a,
                                 const struct episode_policy *policy);
// Returns whether the alert is restored and past its endsAt, or is otherwise unconfirmed. It then
// causes no notification, but keeps its incident open.
bool episode_awaits_resend(const struct ledger_episode *e, const struct notify_alert *a);

bool episode_is_later(const struct ledger_episode *logged, const struct ledger_episode *e);
// Decides between E19 and E20.
bool episode_replaces(const struct ledger_episode *logged, const struct ledger_episode *e);
