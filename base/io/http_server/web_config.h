// SPDX-License-Identifier: Apache-2.0
// web_config.h: access to an HTTP server: what a web configuration file says about TLS, users,
// headers and rate (base/model/webconf.h), or TLS alone.
//
// The file is looked at before each request and each TLS connection, and read again when it has
// changed. One that is no good answers every request with 500 until it is mended; the TLS settings
// in force stay. Passwords are compared on a worker, one at a time; verdicts are remembered under a
// keyed hash, so that no password stays in memory. Who is unknown costs as much time as who is.
#pragma once
#include <gnutls/gnutls.h>

#include "base/io/loop/io.h"
#include "base/model/webconf.h"

#define WEB_VERDICTS_MAX     100  // remembered
#define WEB_LOGINS_MAX       1024 // waiting for their verdict; then 503
#define WEB_SECRET_BYTES_MAX 1024 // of name and password; bcrypt looks at 72 bytes of the latter

struct exchange;
struct web_access;

// NULL: the file is bad.
struct web_access *web_access_new(struct env *env, const struct web_config *config,
                                  struct err *err);
// Requests that wait for their verdict are answered: they must be orphans by then.
void web_access_free(struct web_access *a);
bool web_access_has_tls(const struct web_access *a);

// A request's headers have come: hands it to on_allowed, or answers it, now or later.
void web_access_check(struct web_access *a, struct exchange *x,
                      void (*on_allowed)(struct exchange *x));

// Certificate and demands for one TLS connection, as they are now. It must outlive the session.
struct web_tls *web_tls_new(struct web_access *a);
void web_tls_free(struct web_tls *t);                            // NULL is fine
void web_tls_apply(struct web_tls *t, gnutls_session_t session); // on the session's thread
str web_tls_client_name(const struct web_tls *t); // the same; of a verified certificate, or empty
