// SPDX-License-Identifier: Apache-2.0
// rule_urls.h: fetches the http:// and https:// items of -rule, with one GET each whenever rules
// are read.
//
// They are fetched concurrently before the loader runs, which then treats them like files. Memory:
// at most RULE_FILE_BYTES_MAX each. Thread: core.
#pragma once
#include "base/env/env.h"
#include "vmalert/flags/rule_flag.h"

#define RULE_URL_TIMEOUT         DUR_SECONDS(60) // for a whole request
#define RULE_URL_ERROR_BYTES_MAX 4096            // how much of an error response is quoted

struct rule_urls;

// Starts the requests, and calls on_done when all have ended. Returns NULL, and never calls back,
// if -rule has no URL.
struct rule_urls *rule_urls_new(struct env *env, const struct flag_strs *rule,
                                void (*on_done)(void *owner), void *owner);
void rule_urls_free(struct rule_urls *u); // without a callback; NULL is fine

// Returns the fetched text, borrowed from `u`. Errors: `failed to read from "U": …`, `unexpected
// status code when fetching "U": 404, expecting 200; response: "…"`.
bool rule_urls_text(const struct rule_urls *u, str url, str *ret, struct err *err);
