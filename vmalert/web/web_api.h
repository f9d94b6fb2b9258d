// SPDX-License-Identifier: Apache-2.0
// web_api.h: vmalert's JSON API and response helpers; private to vmalert/web.
#pragma once
#include "base/text/web/url.h"
#include "vmalert/wiring/vmalert.h"

// Sends a response, adding the headers that all responses carry.
void web_respond(struct vmalert *v, struct http_exchange *x, struct http_reply *r);
void web_respond_text(struct vmalert *v, struct http_exchange *x, int status, str body);
void web_respond_json(struct vmalert *v, struct http_exchange *x, str body);
void web_respond_error(struct vmalert *v, struct http_exchange *x, int status, str text);
// Responds with 401, and asks for Basic authentication.
void web_respond_unauthorized(struct vmalert *v, struct http_exchange *x);

// Reads the parameters of a form body and of the query string, in that order.
void web_read_params(const struct http_exchange *x, struct url_params *ret); // allocates in x->mem

void web_api_reject_err(struct vmalert *v, struct http_exchange *x, int status,
                        const struct err *err);
void web_api_reject(struct vmalert *v, struct http_exchange *x, int status, str why);
#define WEB_STOPPING "the server is stopping"

void web_api_rules(struct vmalert *v, struct http_exchange *x);
void web_api_alerts(struct vmalert *v, struct http_exchange *x);
void web_api_rule(struct vmalert *v, struct http_exchange *x);
void web_api_alert(struct vmalert *v, struct http_exchange *x);
void web_api_group(struct vmalert *v, struct http_exchange *x);
// Lists the rules that have an alert or an ID, in any group. A link's group_id is no longer valid
// once the group's interval or file has changed, but its alert_id and rule_id are.
void web_api_lookup(struct vmalert *v, struct http_exchange *x);
void web_api_notifiers(struct vmalert *v, struct http_exchange *x);

// Serves the web UI's pages, scripts and styles (web_pages.c). `path` excludes -http.pathPrefix.
// Returns false, without responding, if nothing exists at that path.
bool web_serve_ui(struct vmalert *v, struct http_exchange *x, str path);
void web_serve_favicon(struct vmalert *v, struct http_exchange *x);
