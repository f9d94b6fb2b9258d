// SPDX-License-Identifier: Apache-2.0
// overlay_silence.h: an entry of the overlay's `silences`, and when it mutes.
//
// Its ID and its occurrences follow from the file and the clock alone, so all peers agree on them
// without exchanging anything. docs/reference/overlay.md describes the fields.
#pragma once
#include "alertmanager/config/config.h"
#include "alertmanager/states/silence.h"

// The API needs both times. An entry without them has the first instants of 2000 and 2200.
#define OVERLAY_SILENCE_NO_START   DUR_SECONDS(946684800)
#define OVERLAY_SILENCE_NO_END     DUR_SECONDS(7258118400)
#define OVERLAY_SILENCE_RANGES_MAX 100 // its intervals and their `times` together

struct overlay_silence {
    struct silence_entry entry;
    struct matchers_conf matchers;
    str starts_text, ends_text; // as written
    time_ns starts_at, ends_at;
    struct time_zone zone; // of those texts, and of the intervals that have none
    struct named_interval recurrence;
};

extern const struct yaml_struct OVERLAY_SILENCE_YAML; // needs a config_loader; sets no entry.file

// Returns the current occurrence, or else the next one. Intervals that adjoin or overlap are one
// occurrence. If none is to come within four years, the result has ended.
struct silence_occurrence overlay_silence_occurrence(const struct silence_entry *entry,
                                                     struct env *env, time_ns now);
