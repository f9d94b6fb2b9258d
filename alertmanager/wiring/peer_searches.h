// SPDX-License-Identifier: Apache-2.0
// peer_searches.h: resolves the values of --cluster.peer that need service discovery.
//
//   srv+NAME              host and port of each SRV record
//   k8s+SELECTOR[:PORT]   each pod in this namespace with these labels. PORT is a number or a name,
//                         by default mesh-tcp; pods without that name get this peer's port.
//
// Pods that are not ready are included, or peers that start together would never find each other.
#pragma once
#include "base/service/discovery/sd.h"
#include "gossip/cluster.h"

#define PEER_SEARCH_SRV_INTERVAL DUR_SECONDS(5)

struct peer_searches;

// Moves the srv+ and k8s+ values from options->peers to options->searches. The result owns the new
// arrays.
struct peer_searches *peer_searches_new(struct cluster_options *options,
                                        const struct sd_environment *from, struct metrics *metrics);
void peer_searches_free(struct peer_searches *s); // NULL is fine

// Starts the searches. `cluster` must have been created from the options that were passed to
// peer_searches_new, and must join in the same event loop iteration. Errors: an invalid port, and
// those of sd_finder_new.
bool peer_searches_start(struct peer_searches *s, struct cluster *cluster, struct err *err);
