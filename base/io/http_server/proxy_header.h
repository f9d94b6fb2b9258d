// SPDX-License-Identifier: Apache-2.0
// proxy_header.h: the header in which a load balancer passes on the client's address: the binary
// PROXY protocol, version 2 (HAProxy: proxy-protocol.txt §2.2).
//
//   0  0D 0A 0D 0A 00 0D 0A 51 55 49 54 0A   signature
//  12  version 2 << 4 | command              0: LOCAL, the balancer itself; 1: PROXY
//  13  family << 4 | protocol                family 1: IPv4, 2: IPv6; protocol 1: stream
//  14  length of the rest, big-endian
//  16  source address, destination address, source port, destination port, more (skipped)
#pragma once
#include "base/env/addr.h"
#include "base/env/env.h"

#define PROXY_HEADER_FIXED_BYTES 16
#define PROXY_HEADER_REST_MAX    2048
#define PROXY_HEADER_BYTES_MAX   (PROXY_HEADER_FIXED_BYTES + PROXY_HEADER_REST_MAX)

// Returns the total length of a header, given its first PROXY_HEADER_FIXED_BYTES, or 0 on error.
// Errors: ERR_SYNTAX, ERR_UNSUPPORTED, ERR_LIMIT.
size_t proxy_header_bytes(str begin, struct err *err);

// Parses a complete header, and sets *peer to its source address. A LOCAL header leaves *peer
// unchanged. Errors: ERR_SYNTAX, ERR_UNSUPPORTED.
bool proxy_header_parse(str header, struct addr *peer, struct err *err);
