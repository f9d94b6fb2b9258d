// SPDX-License-Identifier: Apache-2.0
// web_settings.h: keeps the settings of an HTTP server up to date with its web configuration file.
//
// All peers usually share that file, so a mistake in it must neither lock out the senders of alerts
// nor let a stranger in. At the start, an invalid file is an error. In a running server:
//
//   a user's hash is unusable   The rest of the file takes effect. That user keeps the previous
//                               hash, or is rejected. A password stays required in any case.
//   any other mistake           The last good settings stay. The file is tried again every
//                               WEB_SETTINGS_POLL, since a certificate that it names may come late.
//
// Two kinds of valid file are mistakes too, because they are what a failed write leaves. One has
// lost its users and fails webconf_check_after_users. The other has no TLS, although the server has
// started with TLS.
//
// Each mistake is logged once, and is listed in web_config.mistakes while it lasts.
// Thread: core.
#pragma once
#include "base/io/tls/tls.h"
#include "base/model/webconf.h"

// How often the file and its certificates are checked while no request arrives.
#define WEB_SETTINGS_POLL DUR_SECONDS(1)

struct web_settings;

// Returns NULL if the configuration is invalid.
struct web_settings *web_settings_new(struct env *env, const struct web_config *config,
                                      struct err *err);
// Freezes the settings. The owner of web_config.mistakes may free that list from here on.
void web_settings_stop(struct web_settings *s);
void web_settings_free(struct web_settings *s); // NULL is fine

// Reloads the file if it has changed. Call it before each request and each TLS connection.
void web_settings_refresh(struct web_settings *s);

// These return the active settings, which are valid until the next refresh or loop iteration.
// Every user in the result has a usable hash.
const struct webconf *web_settings_conf(const struct web_settings *s);
// NULL if the server has started without TLS.
struct tls *web_settings_tls(const struct web_settings *s);
