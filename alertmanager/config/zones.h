// SPDX-License-Identifier: Apache-2.0
// zones.h: a cache of the time zones that templates use, read from the system's database.
//
// Unknown names are cached too, since a template looks them up at every notification.
#pragma once
#include "base/core/arena.h"
#include "base/core/map.h"

struct env;
struct tzone;

// The most cached names, which is more than the database has. Further names count as unknown.
#define ZONES_MAX 4096

struct zones {
    struct env *env;
    struct arena mem;
    struct map by_name;
};

void zones_done(struct zones *z);

// Returns the zone with a name such as "Europe/Berlin", or NULL.
const struct tzone *zones_find(void *zones, str name);

// Calls zoneinfo_load_local. The zone lives as long as `z`.
const struct tzone *zones_find_local(struct zones *z, const char *tz);
