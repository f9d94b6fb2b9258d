// SPDX-License-Identifier: Apache-2.0
// outages.h: integrations that do not take what they are sent: since when, why, who waits for them.
//
// An outage begins with a failed attempt. It is over when an attempt has succeeded since the last
// failure and no group waits any more: a receiver that refuses one group's messages is in trouble,
// however many others it takes. The log has a line for the begin and one for the end; attempts have
// lines of their own.
//
// Integrations are known by their names: a reload changes nothing about a receiver that is down.
//
// Thread: core. Memory: nothing while all is well; in an outage the keys of the groups that wait.
#pragma once
#include "base/core/map.h"
#include "notify/notify.h"

struct outage {
    char *receiver, *integration; // "team-x", "webhook[0]"
    time_ns since;                // when the first attempt that failed began
    char *error;                  // the last one
    bool is_taking;               // the last attempt, of whichever group, succeeded
    struct map waiting;           // keys of groups (char *) with a failed attempt and news to tell
};

struct outages {
    struct env *env;
    uint64_t seed;
    struct map items; // struct outage, oldest first
};

void outages_init(struct outages *o, struct env *env);
void outages_done(struct outages *o);

// Told by the pipeline. `o` may be NULL: nobody wants to know.
void outages_failed(struct outages *o, const struct integration *in, str group_key,
                    time_ns started_at, const struct err *why);
void outages_delivered(struct outages *o, const struct integration *in, str group_key);
// Nothing is left to tell the group: a peer did, or it is over, or muted.
void outages_settled(struct outages *o, const struct integration *in, str group_key);

// After a reload: groups are new, and say anew what they wait for. Outages of integrations that
// `is_there` does not know are forgotten.
void outages_reloaded(struct outages *o, bool (*is_there)(void *owner, const struct outage *),
                      void *owner);

// Is it this integration's?
bool outage_is_of(const struct outage *x, const struct integration *in);
