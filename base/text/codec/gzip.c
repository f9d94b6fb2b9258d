// SPDX-License-Identifier: Apache-2.0
#include "base/text/codec/gzip.h"

#define ZLIB_CONST
#include <libdeflate.h>
#include <zlib.h>

#include "base/core/memory/alloc.h"

#define WITH_GZIP_HEADER 16 // added to windowBits to select the gzip format
#define FASTEST_LEVEL    1
// zlib walks its whole hash table after every 32 KiB. A quarter of the default size saves a sixth
// of the time, and compresses metrics as well.
#define MEMORY_LEVEL 6

struct gzip {
    z_stream z;
};

void buf_put_gzip(struct buf *b, str data)
{
    struct libdeflate_compressor *c = libdeflate_alloc_compressor(FASTEST_LEVEL);
    if (!c)
        panic("out of memory: gzip");
    size_t room = libdeflate_gzip_compress_bound(c, data.n);
    char *packed = mem_alloc(room);
    buf_put(b, str_from(packed, libdeflate_gzip_compress(c, data.p, data.n, packed, room)));
    mem_free(packed);
    libdeflate_free_compressor(c);
}

bool buf_put_gunzipped(struct buf *b, str data, size_t bytes_max)
{
    assert(data.n <= BUF_BYTES_MAX && bytes_max <= BUF_BYTES_MAX);
    Bytef *plain = mem_alloc(bytes_max);
    z_stream z = {.next_in = (const Bytef *)data.p,
                  .avail_in = (uInt)data.n,
                  .next_out = plain,
                  .avail_out = (uInt)bytes_max};
    if (inflateInit2(&z, MAX_WBITS + WITH_GZIP_HEADER) != Z_OK)
        panic("out of memory: gzip");
    bool ok = inflate(&z, Z_FINISH) == Z_STREAM_END;
    if (ok)
        buf_put(b, str_from(plain, z.total_out));
    inflateEnd(&z);
    mem_free(plain);
    return ok;
}

struct gzip *gzip_new(void)
{
    struct gzip *g = mem_new(struct gzip);
    if (deflateInit2(&g->z, FASTEST_LEVEL, Z_DEFLATED, MAX_WBITS + WITH_GZIP_HEADER, MEMORY_LEVEL,
                     Z_DEFAULT_STRATEGY) != Z_OK)
        panic("out of memory: gzip");
    return g;
}

void gzip_free(struct gzip *g)
{
    if (g)
        deflateEnd(&g->z);
    mem_free(g);
}

void gzip_put(struct gzip *g, str piece, bool is_last, struct buf *out)
{
    UNZEROED Bytef room[8192];
    assert(piece.n <= BUF_BYTES_MAX);
    g->z.next_in = (const Bytef *)piece.p;
    g->z.avail_in = (uInt)piece.n;
    do {
        g->z.next_out = room;
        g->z.avail_out = sizeof(room);
        deflate(&g->z, is_last ? Z_FINISH : Z_SYNC_FLUSH);
        buf_put(out, str_from(room, sizeof(room) - g->z.avail_out));
    } while (g->z.avail_out == 0);
    g->z.next_out = NULL;
}
