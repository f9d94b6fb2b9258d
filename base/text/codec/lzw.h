// SPDX-License-Identifier: Apache-2.0
// lzw.h: LZW as in GIF: 8-bit literals, and codes of 9 to 12 bits packed from the low bit up. Code
// 256 clears the table and 257 ends the stream. The output is identical to Go's compress/lzw,
// including its leading clear code, which the decoder does not require.
//
// The encoder clears the table when code 4095 would be next. "ABABABABAB" becomes the codes 256 65
// 66 258 260 259 66 257, which are the bytes 00 83 08 11 48 70 a0 90 80.
#pragma once
#include "base/core/errors/err.h"
#include "base/core/strings/buf.h"

// The output has at most 12 bits per input byte, plus the clear and end codes.
void lzw_encode(str data, struct buf *out);

// Appends the decoded bytes, limited by out->max so that a small input cannot exhaust memory. Bytes
// after the end code are ignored. Errors: ERR_SYNTAX ("lzw: invalid code", "unexpected EOF"),
// ERR_LIMIT (out->max).
bool lzw_decode(str lzw, struct buf *out, struct err *err);
