// SPDX-License-Identifier: Apache-2.0
// negotiate.h: an answer in the form that its client asks for (RFC 9110 §12).
#pragma once
#include "base/env/http_server.h"

#define NEGOTIATE_GZIP_BYTES_MIN 1024 // less gains nothing

// Makes a reply a compressed one, if the client takes that. A long body, which is copied, and one
// in pieces are compressed as they are taken; so the reply must be sent.
void negotiate_gzip(const struct http_exchange *x, struct http_reply *reply);

// Does the client want OpenMetrics at least as much as Prometheus' text?
bool negotiate_openmetrics(const struct http_exchange *x);
extern const struct http_header OPENMETRICS_TYPE;
