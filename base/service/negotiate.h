// SPDX-License-Identifier: Apache-2.0
// negotiate.h: HTTP content negotiation (RFC 9110 §12).
#pragma once
#include "base/env/http_server.h"

#define NEGOTIATE_GZIP_BYTES_MIN 1024 // a smaller body is not worth compressing

// Turns `reply` into a gzip reply if the client accepts that. A large body is copied, and
// compressed while it is sent. The caller must send the reply, because the copy is freed only
// afterwards.
void negotiate_gzip(const struct http_exchange *x, struct http_reply *reply);

// Returns true if Accept ranks OpenMetrics at least as high as Prometheus' text format.
bool negotiate_openmetrics(const struct http_exchange *x);
extern const struct http_header OPENMETRICS_TYPE;
