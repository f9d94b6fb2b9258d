// SPDX-License-Identifier: Apache-2.0
// site.h: one peer, three people who are paged one after the other, a fallback for the first of
// them, and a client of the API.
#pragma once
#include "base/core/containers/vec.h"
#include "base/text/json/json.h"
#include "tests/sim/lone_peer.h"

#define ALERT_COUNT 2 // each is in a group of its own, and has its number as the label `n`

// BACKUP is the fallback of ON_CALL, and has neither a route nor a chat that fails.
enum person { ON_CALL, LEAD, MANAGER, BACKUP, PERSON_COUNT };

enum interval_use { INTERVAL_UNUSED, INTERVAL_MUTES, INTERVAL_IS_ACTIVE };

struct hourly_interval { // a time interval that recurs each hour
    enum interval_use use;
    size_t from_minute, to_minute;
};

struct site_plan {
    uint64_t seed;
    dur_ns waits[PERSON_COUNT], intervals[PERSON_COUNT]; // group_wait and group_interval
    struct hourly_interval time_intervals[PERSON_COUNT];
    dur_ns repeat_interval;
    bool has_fallback; // after waits[BACKUP]
    bool sends_resolved;
};

// A person has two webhooks. The chat may fail, and then gets its pages later than the pager.
enum webhook { PAGER, CHAT, WEBHOOK_COUNT };

struct ring {
    time_ns at;
    enum webhook by;
};

struct tally {       // the first pages, or the repeats, that a person has got about one outage
    uint64_t outage; // a hash of the alert's number and its startsAt
    bool is_repeat;
    VEC(struct ring) rings; // oldest first
};

struct phone {
    VEC(struct tally) tallies;
    // The pager's latest notification, and the latest one that had the alert as firing.
    time_ns notified_at[ALERT_COUNT], paged_at[ALERT_COUNT];
    bool was_repeat[ALERT_COUNT];
    time_ns chat_paged_at[ALERT_COUNT]; // the latest page that the chat has accepted
    VEC(time_ns)
    chat_tries[ALERT_COUNT]; // the chat's requests for a page, even if they have failed
};

struct site {
    struct site_plan plan;
    struct arena mem; // for responses and request bodies; the caller clears it
    struct sim_world *world;
    struct lone_peer peer;
    struct phone phones[PERSON_COUNT];
    bool is_chat_down; // the chats respond with 503
};

void site_begin(struct site *s, const struct site_plan *plan);
void site_end(struct site *s);

const char *person_name(enum person p); // also the name of the receiver

// Calls /api/v2/`path`, and runs the world until the response has come. Returns the body, or NULL
// if that is no JSON.
const json *site_call(struct site *s, const char *method, str path, str body);
