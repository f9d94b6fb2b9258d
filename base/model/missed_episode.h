// SPDX-License-Identifier: Apache-2.0
// missed_episode.h: an alert that has begun and ended without reaching any Alertmanager, as vmalert
// posts it to /api/v2/alerts/missed. The body is an array of these:
//
//   {"labels": {"alertname": "BackupFailed"}, "beganAt": <RFC 3339>, "endedAt": <RFC 3339>}
//
// The episode is not posted as a resolution, because it may be a day old, and must not end a later
// episode of the same alert.
#pragma once
#include "base/core/containers/vec.h"
#include "base/model/label_list.h"
#include "base/text/json/json_reader.h"
#include "base/text/json/json_writer.h"

#define MISSED_EPISODES_MAX   10000 // that either server keeps at once
#define MISSED_BODY_BYTES_MAX ((size_t)64 << 10)

struct missed_episode {
    struct label_list labels;
    // By vmalert's clock. The alert's startsAt and endsAt are the queried times, which lie 30 s
    // earlier, and so cannot be compared with a silence.
    time_ns began_at, ended_at;
};

struct missed_episodes {
    VEC_MEMBERS(struct missed_episode);
};

void missed_episode_put(struct json_writer *w, const struct missed_episode *e);
// Reads an array of episodes into `mem`. Errors: ERR_SYNTAX, ERR_INVALID.
bool missed_episodes_read(str text, struct arena *mem, struct missed_episodes *out,
                          struct err *err);
