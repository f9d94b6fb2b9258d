// SPDX-License-Identifier: Apache-2.0
// zoneinfo.h: finds a time zone by its name.
//
// The host's database comes first, because it is updated more often than the program. The static
// programs also have a built-in database, for hosts that have none.
#pragma once
#include "base/env/env.h"
#include "base/text/go/tzone.h"

#define ZONEINFO_DIR "/usr/share/zoneinfo"

// The built-in database: for each zone, a line "<name> <size>" and that many bytes of its TZif
// file. A NUL byte follows the last zone. Only the static programs define this symbol.
extern const char ZONEINFO_BUILT_IN[] __attribute__((weak));

// Loads a zone such as "Europe/Paris" into `mem`. Errors: ERR_NOT_FOUND, and as for tzone_parse.
const struct tzone *zoneinfo_load(struct env *env, str name, struct arena *mem, struct err *err);

// The same for a TZif file at any path, such as /etc/localtime. `name` becomes the zone's name.
const struct tzone *zoneinfo_load_file(struct env *env, str path, str name, struct arena *mem,
                                       struct err *err);
