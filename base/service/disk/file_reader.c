// SPDX-License-Identifier: Apache-2.0
#include "base/service/disk/file_reader.h"

#include "base/env/files.h"

void file_reader_done(struct file_reader *r)
{
    buf_done(&r->home);
}

static void read_more(struct file_reader *r, size_t bytes)
{
    struct err err = ERR_INIT;
    size_t kept = r->rest.n;
    if (kept < r->home.n)
        buf_remove_front(&r->home, r->home.n - kept);
    bool ok = env_file_read_at(r->env, r->path, r->offset + kept, bytes, &r->home, &err);
    if (!ok && err.code != ERR_NOT_FOUND)
        r->err = err;
    r->rest = buf_str(&r->home);
    r->is_at_end = !ok || r->rest.n < kept + bytes;
}

str file_reader_peek(struct file_reader *r, size_t bytes)
{
    while (r->rest.n < bytes && !r->is_at_end)
        read_more(r, FILE_READER_PIECE_BYTES);
    return r->rest;
}

void file_reader_skip(struct file_reader *r, size_t bytes)
{
    assert(bytes <= r->rest.n);
    r->rest = str_skip(r->rest, bytes);
    r->offset += bytes;
}

uint64_t file_reader_skip_all(struct file_reader *r)
{
    uint64_t from = r->offset;
    while (file_reader_peek(r, 1).n > 0)
        file_reader_skip(r, r->rest.n);
    return r->offset - from;
}
