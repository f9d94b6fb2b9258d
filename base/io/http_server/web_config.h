// SPDX-License-Identifier: Apache-2.0
// web_config.h: applies a web configuration (base/model/webconf.h) to an HTTP server: TLS, basic
// authentication, response headers and the rate limit.
//
// web_settings.h reloads the file, and decides which settings apply after a mistake in it.
// Passwords are verified on a worker, one at a time. The results are cached under a keyed hash, so
// no password stays in memory. An unknown user takes as long to reject as a known one.
#pragma once

#include "base/io/loop/io.h"
#include "base/io/tls/tls.h"
#include "base/model/webconf.h"

#define WEB_VERDICTS_MAX     100  // cached password checks
#define WEB_LOGINS_MAX       1024 // pending password checks; more get a 503
#define WEB_SECRET_BYTES_MAX 1024 // name and password together; bcrypt uses 72 password bytes

struct exchange;
struct web_access;

// Returns NULL if the configuration is invalid.
struct web_access *web_access_new(struct env *env, const struct web_config *config,
                                  struct err *err);
// Stops reloading the file, and stops updating web_config.mistakes. NULL is fine.
void web_access_stop(struct web_access *a);
// Responds with 401 to requests that still await a password check. Their server must be gone.
void web_access_free(struct web_access *a);
bool web_access_has_tls(const struct web_access *a);

// Checks a request whose headers have arrived. It either calls on_allowed or sends an error
// response, possibly later.
void web_access_check(struct web_access *a, struct exchange *x,
                      void (*on_allowed)(struct exchange *x));

struct tls *web_access_tls(struct web_access *a); // the current TLS settings, borrowed
