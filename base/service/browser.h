// SPDX-License-Identifier: Apache-2.0
// browser.h: limits what the pages of other sites can do with a server through a visitor's browser,
// which has the visitor's credentials and network access.
#pragma once
#include "base/env/http_server.h"
#include "base/flags/flags.h"

// ---- frames ------------------------------------------------------------------------------------

// Checks the sites that may frame the web UI, which are sources of the directive frame-ancestors
// (CSP Level 3). Error: ERR_INVALID if one is empty, or would end the directive.
bool browser_check_ancestors(const struct flag_strs *sites, struct err *err);

// Returns the header that lets only the own origin and these sites frame a page. It is in `mem`.
struct http_header browser_frame_policy(const struct flag_strs *sites, struct arena *mem);

// ---- requests ----------------------------------------------------------------------------------

#define BROWSER_CROSS_SITE_TEXT                                                                    \
    "a browser may send this request only from the web UI; use that, or a client such as curl"

// Returns whether a browser may have sent the request for a page of another origin. The first of
// these headers that is present decides:
//
//   Sec-Fetch-Site     Browsers send it only to HTTPS and to loopback.
//   X-Requested-With   The web UI sends it, and so works behind a proxy that rewrites Host.
//   Origin, Referer    Its host must be Host, X-Forwarded-Host or that of `external_url`.
//
// A page can suppress them all in a GET, so a browser's request without any counts as cross-site.
// The route must not grant CORS preflights, which would let other pages set the X- headers.
bool browser_is_cross_site(const struct http_exchange *x, str external_url);

#define BROWSER_REBOUND_TEXT                                                                       \
    "this server listens on loopback, and does not know this host name; open it as localhost, "    \
    "or put the name into its external URL"

// Returns whether a browser has reached `listener` on loopback under a foreign name. That is how
// DNS rebinding looks: another site lets its name resolve to 127.0.0.1, and the browser then takes
// this server for that site's own origin. Call it for each address that the server listens on.
//
// A listener on any other address is not checked, because people use names for it that the server
// cannot know.
bool browser_is_rebound(const struct http_exchange *x, struct addr listener, str external_url);
