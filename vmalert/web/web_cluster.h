// SPDX-License-Identifier: Apache-2.0
// web_cluster.h: the API of a vmalert that shards its groups across a cluster.
//
// A list contains this member's groups, or those of all members with cluster=1; members that are
// missing from it are named in "warnings". A single group, rule or alert is fetched from the member
// that evaluates it, so that links work on any member. Requests between members carry cluster=0 and
// are never forwarded again.
#pragma once
#include "vmalert/web/web_listing.h"
#include "vmalert/wiring/vmalert.h"

#define WEB_GATHERINGS_MAX     16 // the most concurrent API requests that wait for other members
#define WEB_GATHERING_TIMEOUT  DUR_SECONDS(14)     // Envoy ends a request after 15 s by default.
#define WEB_GATHERED_BYTES_MAX ((size_t)256 << 20) // the size limit of each member's response

// The endpoints that members call on each other.
void web_cluster_report(struct vmalert *v, struct http_exchange *x);
void web_cluster_states(struct vmalert *v, struct http_exchange *x);

bool web_cluster_wants_all(const struct vmalert *v, const struct url_params *params);
// Merges the lists of all members, and responds with the page that `wanted` describes. `own` is
// this member's complete list.
void web_cluster_gather(struct vmalert *v, struct http_exchange *x,
                        const struct web_listing *wanted, str own);

// Forwards a request about a group that this member does not evaluate. Returns false, without
// responding, if there is no member to forward it to or it was already forwarded.
bool web_cluster_pass_on(struct vmalert *v, struct http_exchange *x, const struct group *g);

void web_cluster_stop(struct vmalert *v); // rejects the waiting requests
