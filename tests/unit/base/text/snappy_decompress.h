// SPDX-License-Identifier: Apache-2.0
// snappy_decompress.h: reads what buf_put_snappy wrote. The programs only compress.
#pragma once
#include <snappy-c.h>

#include "base/text/codec/compress.h"

static inline bool snappy_decompress(str data, size_t bytes_max, struct buf *out, struct err *err)
{
    size_t n;
    if (snappy_uncompressed_length(data.p, data.n, &n) != SNAPPY_OK)
        return err_set(err, ERR_SYNTAX, "snappy: malformed length");
    if (n > bytes_max)
        return err_set(err, ERR_LIMIT, "snappy: more than %zu bytes", bytes_max);
    char *to = buf_reserve(out, n);
    if (!to || snappy_uncompress(data.p, data.n, to, &n) != SNAPPY_OK)
        return err_set(err, ERR_SYNTAX, "snappy: malformed block");
    out->n += n;
    return true;
}
