// SPDX-License-Identifier: Apache-2.0
// advertise.h: host:port texts, and the address at which the other peers can reach this one.
#pragma once
#include "gossip/cluster.h"

// Like hostport_split, but also parses the port. The error for an invalid port has ERR_DETAIL_PORT.
bool advertise_split(str text, str *ret_host, uint16_t *ret_port, struct err *err);

// Finds the first private address, or with `is_public` the first public one, among the interfaces
// that are up. The interface with the default route comes first, then IPv4 before IPv6, then
// shorter prefixes. Returns false if there is none.
bool advertise_discover(const struct cluster_interface *interfaces, size_t count, bool is_public,
                        struct addr *ret);
