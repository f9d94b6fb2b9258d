// SPDX-License-Identifier: Apache-2.0
// password.h: a password from a flag, given literally or as a reference: "file:///path",
// "file://./path" or an http(s) URL.
//
// A reference is read again when it is used and two seconds have passed. Until the first successful
// read, the password is a random one. A failed read is logged and keeps the previous password. URLs
// are fetched in the background, and requests meanwhile are checked against the last known value.
//
// An empty value counts as a failed read, so a reference never yields an empty password.
// Thread: core.
#pragma once
#include "base/env/env.h"

#define PASSWORD_BYTES_MAX     ((size_t)64 << 10)
#define PASSWORD_REREAD_AFTER  DUR_SECONDS(2)
#define PASSWORD_START_WAIT    DUR_SECONDS(2) // for a file on a volume that hangs
#define PASSWORD_FETCH_TIMEOUT DUR_SECONDS(10)
#define PASSWORD_UNKNOWN_WORDS 8 // the length of the random password, in 64-bit words

struct password {
    struct env *env;
    const char *flag; // the flag's name, for logs
    str source;       // the flag's value; empty: no password is required
    struct buf value; // the last value read from a reference
    uint64_t unknown[PASSWORD_UNKNOWN_WORDS];
    mono_ns tried_at;
    bool was_tried;
    bool is_empty;          // the reference has been read, and has always been empty
    struct http_call *call; // the running fetch, or NULL
};

// Borrows `source` until password_done. Reads a file, or starts to fetch a URL.
void password_init(struct password *p, struct env *env, const char *flag, str source);
void password_done(struct password *p); // accepts a zeroed struct

static inline bool password_is_required(const struct password *p)
{
    return p->source.n > 0;
}

// Returns whether the reference has been read, and has never had a value.
bool password_is_empty(struct password *p);

bool password_matches(struct password *p, str given);

// Compares in constant time, so that the timing does not reveal where the two differ.
bool secret_matches(str wanted, str given);
