// SPDX-License-Identifier: Apache-2.0
// gzip.h: gzip (RFC 1952) over zlib, at its fastest level: what is compressed here is sent once.
#pragma once
#include "base/core/buf.h"

void buf_put_gzip(struct buf *b, str data);
// Decompresses a small message. False, and b is unchanged: it is damaged or longer than bytes_max.
bool buf_put_gunzipped(struct buf *b, str data, size_t bytes_max);

// The same in pieces; each appends all that it has given. Memory: 270 KB.
struct gzip;
struct gzip *gzip_new(void);
void gzip_free(struct gzip *g); // NULL is fine
void gzip_put(struct gzip *g, str piece, bool is_last, struct buf *out);
