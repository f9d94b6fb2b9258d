// SPDX-License-Identifier: Apache-2.0
// census.h: the alerts and silences of this moment in a few numbers: for telling whether anything
// has changed, and whether two members see the same.
//
// Counted when somebody asks, in slices, and good for a while after it: so watching costs an
// alert's arrival nothing, and a thousand who watch cost as much as one. Thread: core. Memory: 50
// bytes and the name for each of CENSUS_NAMES_MAX alert names.
#pragma once
#include "alertmanager/wiring/am.h"

#define CENSUS_NAMES_MAX      400 // further ones are in the total only
#define CENSUS_NAME_BYTES_MAX 100
#define CENSUS_GOOD_FOR       DUR_MS(400) // and so much longer for each alert and silence:
#define CENSUS_GOOD_PER_ITEM  ((dur_ns)10000)

struct tally {
    size_t count;
    uint64_t digest; // the same wherever the same were counted, in any order
};

struct census_name {
    str name;
    struct tally alerts;
};

struct census_figures {
    struct tally alerts;   // that fire, by their labels
    struct tally silences; // that have not expired
    struct tally acks;     // firing alerts that are acknowledged
    uint64_t details;      // a digest of what else pages show of them
    struct map names;      // struct census_name
    bool lacks_names;      // there were too many
};

struct census {
    struct am *am;
    struct census_figures figures; // complete for those who have waited, until they return
    struct arena mem;
    size_t cursor;        // among the alerts
    struct map_walk walk; // over the silences
    bool is_at_silences;
    mono_ns good_until;
    struct timer timer;
    struct list waiters;
};

void census_init(struct census *c, struct am *am);
void census_done(struct census *c); // nobody waits any more

// w is told when the figures are fresh, never inside this call.
void census_wait(struct census *c, struct waiter *w);
