// SPDX-License-Identifier: Apache-2.0
// files.h: reading, replacing and appending to files.
#pragma once
#include "base/core/utf8.h"
#include "base/env/env.h"

// Reads a whole file at once, as its bytes are: for start-up and reload. Errors: ERR_NOT_FOUND,
// ERR_LIMIT, ERR_IO.
static inline bool env_file_read_bytes(struct env *e, str path, size_t bytes_max, struct buf *out,
                                       struct err *err)
{
    return e->ops->file_read(e, path, bytes_max, out, err);
}

// The same for a text, in whatever form an editor saved it (buf_make_utf8). `out` is empty before.
static inline bool env_file_read(struct env *e, str path, size_t bytes_max, struct buf *out,
                                 struct err *err)
{
    if (!env_file_read_bytes(e, path, bytes_max, out, err))
        return false;
    buf_make_utf8(out);
    return true;
}

// For start-up: appends to `out` so many bytes from that offset, and fewer only where the file
// ends. Errors: ERR_NOT_FOUND, ERR_IO.
static inline bool env_file_read_at(struct env *e, str path, uint64_t offset, size_t bytes,
                                    struct buf *out, struct err *err)
{
    return e->ops->file_read_at(e, path, offset, bytes, out, err);
}

// Replaces a file atomically: a temporary file beside it, fsync, rename, fsync of the directory;
// off the core thread. After a crash either the old or the new file is there. Never NULL.
static inline struct replacement *env_replacement_open(struct env *e, str path)
{
    return e->ops->replacement_open(e, path);
}

// One piece at a time; takes the bytes of the buffer. The replacement is freed before on_done
// reports the last piece or an error, and an error leaves no temporary file.
static inline void env_replacement_write(struct env *e, struct replacement *r, struct buf *takes,
                                         bool is_last, file_done_fn *on_done, void *owner)
{
    e->ops->replacement_write(r, takes, is_last, on_done, owner);
}

// A replacement in one piece.
static inline void env_file_replace(struct env *e, str path, struct buf *takes,
                                    file_done_fn *on_done, void *owner)
{
    env_replacement_write(e, env_replacement_open(e, path), takes, true, on_done, owner);
}

// Replaces `to` with the content of `from`, in constant memory. The temporary file is one of
// `from`. Errors: ERR_NOT_FOUND, ERR_IO.
static inline void env_file_copy(struct env *e, str from, str to, file_done_fn *on_done,
                                 void *owner)
{
    e->ops->file_copy(e, from, to, on_done, owner);
}

// Reads a whole file off the core thread. `out`, whose maximum is the file's, is not the caller's
// until on_done. Errors: those of env_file_read_bytes.
static inline void env_file_load(struct env *e, str path, struct buf *out, file_done_fn *on_done,
                                 void *owner)
{
    e->ops->file_load(e, path, out, on_done, owner);
}

// Off the core thread; after a loss of power it may be back. One that is not there is no error.
static inline void env_file_remove(struct env *e, str path, file_done_fn *on_done, void *owner)
{
    e->ops->file_remove(e, path, on_done, owner);
}

// For start-up: removes what is left of replacements of that file which the process did not live to
// finish.
static inline void env_file_tidy(struct env *e, str path)
{
    e->ops->file_tidy(e, path);
}

// Is that the name of a replacement's temporary file, "<path>.<16 hexadecimal digits>"? One that
// ends in decimal digits is somebody's copy with a date.
bool env_is_temporary(str name, str path);

static inline bool env_file_rename(struct env *e, str from, str to, struct err *err)
{
    return e->ops->file_rename(e, from, to, err);
}

static inline bool env_dir_make(struct env *e, str path, struct err *err) // with its parents
{
    return e->ops->dir_make(e, path, err);
}

// Go's filepath.Glob; sorted. No match is not an error.
static inline bool env_glob(struct env *e, str pattern, struct arena *mem, str **ret,
                            size_t *ret_count, struct err *err)
{
    return e->ops->glob(e, pattern, mem, ret, ret_count, err);
}

// Opens (creates) a file for appending and cuts it to its first bytes_kept bytes. Never NULL, and
// like the calls below it never waits for the disk: this is done before the first append is, or the
// close calls back, and an error in it is theirs.
static inline struct appender *env_append_open(struct env *e, str path, uint64_t bytes_kept)
{
    return e->ops->append_open(e, path, bytes_kept);
}

// Appends and syncs; on_done comes when the bytes are on the disk (or with the error, and then
// they may be there in part). Appends are done in order; those waiting share one sync. One without
// bytes only waits for what is before it.
//
// A disk may hang: then no on_done comes, perhaps for hours, perhaps never, and neither does that
// of the close. Who must answer somebody sets himself a deadline. Behind it he holds the bytes for
// neither written nor lost, appends no more (what waits stays in memory), and keeps what `owner`
// points to: the callback may still come, and that is how he learns that the disk is back. The same
// goes for replacements.
static inline void env_append(struct env *e, struct appender *a, struct buf *takes,
                              file_done_fn *on_done, void *owner)
{
    e->ops->append(a, takes, on_done, owner);
}

// After all appends; on_done may be NULL.
static inline void env_append_close(struct env *e, struct appender *a, file_done_fn *on_done,
                                    void *owner)
{
    if (a)
        e->ops->append_close(a, on_done, owner);
}
