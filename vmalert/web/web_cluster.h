// SPDX-License-Identifier: Apache-2.0
// web_cluster.h: the API of a vmalert that shares its groups with others.
//
// Lists have this member's groups, or with cluster=1 everybody's; members that are missing from
// them are named in "warnings". A single group, rule or alert is fetched from who has it, so that
// links work at any member. Members ask each other with cluster=0, which is never passed on.
#pragma once
#include "vmalert/web/web_listing.h"
#include "vmalert/wiring/vmalert.h"

#define WEB_GATHERINGS_MAX     16 // requests at once that wait for other members
#define WEB_GATHERING_TIMEOUT  DUR_SECONDS(20)
#define WEB_GATHERED_BYTES_MAX ((size_t)256 << 20) // of one member's answer

// What members ask of each other.
void web_cluster_report(struct vmalert *v, struct http_exchange *x);
void web_cluster_states(struct vmalert *v, struct http_exchange *x);

bool web_cluster_wants_all(const struct vmalert *v, const struct url_params *params);
// Answers with the page that `wanted` describes. own: this member's list, all on one page.
void web_cluster_gather(struct vmalert *v, struct http_exchange *x,
                        const struct web_listing *wanted, str own);

// For a request about a group that rests here. False: there is nobody to ask; it is not answered.
bool web_cluster_pass_on(struct vmalert *v, struct http_exchange *x, const struct group *g);

void web_cluster_stop(struct vmalert *v); // refuses those that wait
