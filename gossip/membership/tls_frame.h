// SPDX-License-Identifier: Apache-2.0
// tls_frame.h: the framing of TLS connections between members.
//
//   frame    length32 (little-endian) message
//   message  0a "v0.1.0"  10 kind  1a from-address  22 packet        protobuf
//
// A STREAM frame (kind 0, not written) is followed by the raw stream; PACKET frames (kind 1) follow
// each other. Each frame must be sent in TLS records of its own, because upstream drops the rest of
// a record after a frame.
#pragma once
#include "base/env/env.h"
#include "gossip/membership/packet.h"

#define TLS_FRAME_BYTES_MAX (PACKET_BYTES_READ_MAX + 512) // without the length prefix

enum tls_frame_kind { TLS_FRAME_STREAM = 0, TLS_FRAME_PACKET = 1 };

struct tls_frame {
    enum tls_frame_kind kind;
    str from;   // the sender's listen address: "10.0.0.1:9094", or even "0.0.0.0:9094"
    str packet; // like `from`, this points into the input
};

void tls_frame_put_stream(struct buf *out);
void tls_frame_put_packet(struct buf *out, str from, str packet);

// Scans the first frame of input that arrives in pieces. SCAN_COMPLETE sets *ret and the frame's
// size. Errors with SCAN_BAD: ERR_LIMIT, ERR_SYNTAX, ERR_UNSUPPORTED (another version or kind).
enum scan_result tls_frame_scan(str bytes, struct tls_frame *ret, size_t *ret_bytes,
                                struct err *err);
