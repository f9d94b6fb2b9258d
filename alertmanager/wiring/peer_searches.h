// SPDX-License-Identifier: Apache-2.0
// peer_searches.h: the values of --cluster.peer that discovery has to answer.
//
//   srv+NAME              host and port of each SRV record
//   k8s+SELECTOR[:PORT]   each pod of our namespace with these labels. PORT is a number or a port's
//                         name, by default mesh-tcp; pods without that name have our own port.
//
// Pods that are not ready count, or members that start together would never meet.
#pragma once
#include "base/service/discovery/sd.h"
#include "gossip/cluster.h"

#define PEER_SEARCH_SRV_INTERVAL DUR_SECONDS(5)

struct peer_searches;

// Moves them from options->peers to options->searches; the new arrays are the result's.
struct peer_searches *peer_searches_new(struct cluster_options *options,
                                        const struct sd_environment *from, struct metrics *metrics);
void peer_searches_free(struct peer_searches *s); // NULL is fine

// For the cluster that was made of these options, which has to join within this turn. Errors: a bad
// port, those of sd_finder_new.
bool peer_searches_start(struct peer_searches *s, struct cluster *cluster, struct err *err);
