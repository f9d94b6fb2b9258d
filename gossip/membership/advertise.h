// SPDX-License-Identifier: Apache-2.0
// advertise.h: host:port texts, and the address at which the other peers can reach this one.
#pragma once
#include "gossip/cluster.h"

// Splits "host:port" as Go's net.SplitHostPort does, removes the brackets around an IPv6 address,
// and parses the port. Errors (ERR_INVALID): "address x: missing port in address", "address x: too
// many colons in address", "address x: invalid port: …" (with ERR_DETAIL_PORT).
bool hostport_split(str text, str *ret_host, uint16_t *ret_port, struct err *err);

// Finds the first private address, or with `is_public` the first public one, among the interfaces
// that are up. The interface with the default route comes first, then IPv4 before IPv6, then
// shorter prefixes. Returns false if there is none.
bool advertise_discover(const struct cluster_interface *interfaces, size_t count, bool is_public,
                        struct addr *ret);
