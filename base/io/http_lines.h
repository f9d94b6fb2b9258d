// SPDX-License-Identifier: Apache-2.0
// http_lines.h: which call of the HTTP client may begin next (http_client.h has the rules).
#pragma once
#include "base/core/map.h"
#include "base/io/http_client.h"

struct http_lines {
    struct map by_key; // struct http_line
    // Lines with a call that may begin: paced ones, and the others by whether a call of theirs is
    // under way. Of the idle ones, those whose call has a body go first: an alert does not wait
    // behind 10,000 queries.
    struct list paced, telling, idle, busy;
    struct env *env;
    uint32_t in_flight, in_flight_max, per_line_max;
    uint64_t seed;
};

void http_lines_init(struct http_lines *all, struct env_uv *e);
void http_lines_join(struct http_lines *all, struct http_call *call, str scheme); // it waits
bool http_lines_have_next(struct http_lines *all);
// It is under way. NULL: the memory budget has no room until another call has ended.
struct http_call *http_lines_take_next(struct http_lines *all);
// After its `link` is free, whether it waits or is under way. In no line: nothing.
void http_lines_leave(struct http_lines *all, struct http_call *call);
