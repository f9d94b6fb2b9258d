// SPDX-License-Identifier: Apache-2.0
// What is synced before a write counts as done, and that a failed sync fails the write. A killed
// process loses no unsynced data, so the tests of restarts cannot show this.
#include "base/io/files/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/env/files.h"
#include "tests/support/permissions.h"
#include "tests/unit/base/io/loop.h"

// One write to `path`. The worker thread owns the counts and `synced` until it is done.
struct watch {
    char path[128];
    size_t sync_count;
    size_t failing_sync; // counts from 1; 0: none
    struct buf synced;
    int done_count;
    struct err result;
};

static struct watch *watch; // NULL during other tests

static int sync_watched(long call, int fd)
{
    struct stat st;
    if (!watch || fstat(fd, &st) != 0)
        return (int)syscall(call, fd);
    if (S_ISDIR(st.st_mode))
        buf_put(&watch->synced, S("directory"));
    else
        buf_printf(&watch->synced, "%lld bytes", (long long)st.st_size);
    bool is_in_place = stat(watch->path, &st) == 0 && (st.st_mode & S_IWUSR);
    buf_put(&watch->synced, is_in_place ? S("; ") : S(" before the rename; "));
    errno = EIO;
    return ++watch->sync_count == watch->failing_sync ? -1 : 0;
}

// These two replace libc's functions in the whole test program.
// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): libc's names are reserved
int fsync(int fd)
{
    return sync_watched(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    return sync_watched(SYS_fdatasync, fd);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)

static void on_done(void *owner, const struct err *err)
{
    struct watch *w = owner;
    w->done_count++;
    w->result = *err;
}

typedef void write_fn(struct env *env, struct watch *w, struct buf *takes);

static void run_write(write_fn *start, struct watch *w)
{
    defer(folder_done) struct folder f;
    struct loop l;
    struct buf text = {0};
    folder_init(&f);
    snprintf(w->path, sizeof(w->path), "%s/file", f.path);
    buf_put(&text, S("data"));
    loop_init(&l);
    watch = w;
    start(l.env, w, &text);
    loop_wait(&l, &w->done_count, 1);
    loop_done(&l);
    watch = NULL;
}

// Runs the write without a fault, and returns the number of its syncs.
static size_t check_order(write_fn *start, str want)
{
    struct watch good = {0};
    run_write(start, &good);
    check_err(&good.result, "");
    check_str(buf_str(&good.synced), want);
    buf_done(&good.synced);
    return good.sync_count;
}

// Also runs the write once for each of its syncs, which then fails.
static void check_syncs(write_fn *start, str want)
{
    size_t sync_count = check_order(start, want);
    for (size_t i = 1; i <= sync_count; i++) {
        struct watch bad = {.failing_sync = i};
        run_write(start, &bad);
        buf_done(&bad.synced);
        assert_int_equal(bad.result.code, ERR_IO);
        assert_int_equal(bad.sync_count, i);
    }
}

static void append(struct env *env, struct watch *w, struct buf *takes)
{
    struct appender *a = env_append_open(env, str_c(w->path), 0);
    env_append(env, a, takes, on_done, w);
    env_append_close(env, a, NULL, NULL);
}

static void replace(struct env *env, struct watch *w, struct buf *takes)
{
    env_file_replace(env, str_c(w->path), takes, on_done, w);
}

static void create(const char *path, mode_t mode, off_t bytes)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    assert_true(fd >= 0);
    assert_int_equal(ftruncate(fd, bytes), 0);
    close(fd);
}

static void append_to_read_only(struct env *env, struct watch *w, struct buf *takes)
{
    create(w->path, 0444, 3);
    struct appender *a = env_append_open(env, str_c(w->path), 3);
    env_append(env, a, takes, on_done, w);
    env_append_close(env, a, NULL, NULL);
}

static void copy_large(struct env *env, struct watch *w, struct buf *takes)
{
    defer(arena_done) struct arena mem = {0};
    str from = arena_printf(&mem, "%s.old", w->path);
    buf_done(takes);
    create(from.p, 0644, 5000000);
    env_file_copy(env, from, str_c(w->path), on_done, w);
}

static void rename_file(struct env *env, struct watch *w, struct buf *takes)
{
    defer(arena_done) struct arena mem = {0};
    str from = arena_printf(&mem, "%s.old", w->path);
    buf_done(takes);
    create(from.p, 0644, 0);
    env_file_rename(env, from, str_c(w->path), &w->result);
    w->done_count++;
}

static void make_two_directories(struct env *env, struct watch *w, struct buf *takes)
{
    defer(arena_done) struct arena mem = {0};
    buf_done(takes);
    env_dir_make(env, arena_printf(&mem, "%s/below", w->path), &w->result);
    w->done_count++;
}

static void an_append_syncs_the_new_file_and_then_the_data(UNUSED void **state)
{
    check_syncs(append, S("0 bytes; directory; 4 bytes; "));
}

static void a_replacement_syncs_the_data_and_then_the_rename(UNUSED void **state)
{
    check_syncs(replace, S("4 bytes before the rename; directory; "));
}

static void the_copy_of_a_read_only_file_is_synced_before_the_rename(UNUSED void **state)
{
    check_syncs(append_to_read_only, S("3 bytes before the rename; 3 bytes; directory; 7 bytes; "));
}

static void a_large_replacement_is_synced_in_parts(UNUSED void **state)
{
    check_syncs(copy_large,
                S("4194304 bytes before the rename; 5000000 bytes before the rename; directory; "));
}

// The name is in effect even if its sync fails, so these two report no such failure.
static void a_rename_and_each_new_directory_are_synced(UNUSED void **state)
{
    check_order(rename_file, S("directory; "));
    check_order(make_two_directories, S("directory; directory; "));
}

int test_syncs(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_append_syncs_the_new_file_and_then_the_data),
        cmocka_unit_test(a_replacement_syncs_the_data_and_then_the_rename),
        cmocka_unit_test_setup_teardown(the_copy_of_a_read_only_file_is_synced_before_the_rename,
                                        permissions_obey, permissions_restore),
        cmocka_unit_test(a_large_replacement_is_synced_in_parts),
        cmocka_unit_test(a_rename_and_each_new_directory_are_synced),
    };
    return run_group("base/io/syncs", tests);
}
