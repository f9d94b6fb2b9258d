// SPDX-License-Identifier: Apache-2.0
// rule_episode.h: the latest episode of an alert: which series it came from, when it began and
// fired, and how it ended.
//
// Links in notifications outlive their alerts. A rule therefore keeps an episode that has fired
// when its alert is deleted or becomes pending again. It keeps the last RULE_EPISODES_KEPT_MAX.
// They are not stored, and do not survive an edit of the rule.
#pragma once
#include "base/core/containers/vec.h"
#include "rules/rule/alert.h"

#define RULE_EPISODES_KEPT_MAX 63

enum rule_episode_end {
    RULE_EPISODE_ACTIVE,   // The alert is pending or firing.
    RULE_EPISODE_RESOLVED, // Its series has left the rule's result.
    RULE_EPISODE_EDITED,   // The edited rule has never returned it (row T11 in alert_life.h).
    RULE_EPISODE_DROPPED,  // It was deleted unresolved, for example because another rule has it.
};

struct rule_episode {
    uint64_t alert_id;
    struct labels *labels, *covered; // as in struct rule_alert
    enum rule_episode_end end;
    // Queried times. `start` is TIME_UNSET while the alert is pending, and `ended_at` while it is
    // active. For an alert that has not resolved, `ended_at` is when it was last known to fire.
    time_ns active_at, start, ended_at;
    bool is_restored; // it may have fired before `start`, in another process
};

struct kept_episodes { // a ring; each entry holds references to its labels
    VEC_MEMBERS(struct rule_episode);
    size_t next;
};

// The result borrows the alert's labels.
struct rule_episode rule_episode_of(const struct rule_alert *a);
// Finds the episode of a present or a deleted alert. Its labels are valid until the rule's alerts
// next change.
bool rule_episode_find(const struct alerting_rule *r, uint64_t alert_id, struct rule_episode *ret);

// Returns the labels that the alert's series has in the rule's result, without __name__.
struct label_view rule_episode_series_labels(const struct alerting_rule *r,
                                             const struct rule_episode *e, struct arena *mem);

// Call it just before an alert is deleted, or becomes pending again.
void rule_episode_keep(struct alerting_rule *r, const struct rule_alert *a);
void kept_episodes_done(struct kept_episodes *k);
