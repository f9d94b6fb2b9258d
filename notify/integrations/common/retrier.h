// SPDX-License-Identifier: Apache-2.0
// retrier.h: what a receiver's answer means: delivered, try again, or given up (upstream:
// notify.Retrier).
//
// A busy service (429, 5xx) is always tried again, and not before it wishes.
#pragma once
#include "base/env/http_client.h"
#include "notify/notify.h"

struct retrier {
    const int *retry_codes; // beside 429 and 5xx
    size_t retry_code_count;
    // Text to show from the answer; NULL: its whole body.
    str (*details)(int status, str body, struct arena *mem);
};

// 2xx: delivered. Otherwise "unexpected status code 503: <details>" and a reason label.
void retrier_judge(const struct retrier *r, int status, str body, struct arena *mem,
                   struct notify_result *ret);

enum notify_failure notify_failure_of_status(int status);

// How long a service wishes not to be asked: its Retry-After, in seconds or as a date (RFC 9110
// §10.2.3), at most RETRY_AFTER_MAX. 0: it says nothing.
#define RETRY_AFTER_MAX DUR_HOURS(1)
dur_ns notify_retry_after(const struct http_response *response, time_ns now);
// The same of a number that a service has in its answer's body.
dur_ns notify_retry_after_seconds(double seconds);
