// SPDX-License-Identifier: Apache-2.0
// The history gives up a file only when its successor is synced. A killed process loses no unsynced
// data, so the tests of crashes cannot show this.
#include <errno.h>
#include <sys/stat.h>

#include "alertmanager/history/history_db.h"
#include "base/text/codec/pb.h"
#include "tests/support/permissions.h"

#define NOW DUR_DAYS(20000)

// The syncs of this file fail once it has more than `bytes`.
static struct {
    const char *path; // NULL during other tests
    off_t bytes;
} failing;

static int sync_or_fail(long call, int fd)
{
    struct stat synced, named;
    if (!failing.path || fstat(fd, &synced) != 0 || stat(failing.path, &named) != 0 ||
        synced.st_ino != named.st_ino || synced.st_size <= failing.bytes)
        return (int)syscall(call, fd);
    errno = EIO;
    return -1;
}

// These two replace libc's functions in the whole test program, and in SQLite.
// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): libc's names are reserved
int fsync(int fd)
{
    return sync_or_fail(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    return sync_or_fail(SYS_fdatasync, fd);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)

struct store {
    char directory[32];
    struct arena mem;
    struct history_db *db;
};

static const char *path_of(struct store *s, const char *suffix)
{
    return arena_printf(&s->mem, "%s/history.db%s", s->directory, suffix).p;
}

static off_t bytes_of(struct store *s, const char *suffix)
{
    struct stat st;
    assert_int_equal(stat(path_of(s, suffix), &st), 0);
    return st.st_size;
}

static void store_open(struct store *s)
{
    s->db = history_db_new(&(struct history_db_options){
        .directory = s->directory, .retention = DUR_DAYS(30), .bytes_max = 64 << 20, .seed = 1});
    history_db_begin(s->db, NOW);
}

static bool store_close(struct store *s) // returns whether its use has succeeded
{
    bool ok = history_db_end(s->db, &(struct history_db_status){0}, &(struct err)ERR_INIT);
    history_db_close(s->db);
    history_db_free(s->db);
    return ok;
}

// Opens a new database, and writes one event without a commit.
static void store_init(struct store *s)
{
    *s = (struct store){.directory = "/tmp/tocsin-history-XXXXXX"};
    assert_non_null(mkdtemp(s->directory));
    store_open(s);
    struct buf record = {.mem = &s->mem}, events = {.mem = &s->mem};
    const struct history_event e = {
        .kind = HISTORY_FIRING, .subject = 1, .time = NOW - DUR_HOURS(1), .labels = S("\1n\1v")};
    history_event_encode(&e, &record);
    pb_put_record(&events, buf_str(&record));
    assert_int_equal(history_db_write(s->db, buf_str(&events), 0), 0);
}

// Checks that the next start finds the event, and that it leaves only the database.
static void store_done(struct store *s)
{
    store_open(s);
    check_str(history_db_labels(s->db, 1, &s->mem), S("\1n\1v"));
    assert_true(store_close(s));
    assert_int_equal(unlink(path_of(s, "")), 0);
    assert_int_equal(rmdir(s->directory), 0);
    arena_done(&s->mem);
}

static void the_journal_stays_until_the_commit_is_synced(UNUSED void **state)
{
    struct store s;
    store_init(&s);
    failing.bytes = bytes_of(&s, "-wal");
    failing.path = path_of(&s, "-wal");
    store_close(&s);
    failing.path = NULL;
    assert_true(bytes_of(&s, ".journal") > 0);
    assert_int_equal(truncate(path_of(&s, "-wal"), failing.bytes), 0); // a power cut
    store_done(&s);
}

static void a_read_only_file_stays_until_its_whole_copy_is_synced(UNUSED void **state)
{
    struct store s;
    store_init(&s);
    assert_true(store_close(&s));
    assert_int_equal(chmod(path_of(&s, ""), 0444), 0);
    failing.bytes = bytes_of(&s, "") - 1;
    failing.path = path_of(&s, ".copy");
    store_open(&s);
    failing.path = NULL;
    assert_false(store_close(&s));
    store_done(&s);
}

int test_history_durability(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_journal_stays_until_the_commit_is_synced),
        cmocka_unit_test_setup_teardown(a_read_only_file_stays_until_its_whole_copy_is_synced,
                                        permissions_obey, permissions_restore),
    };
    return run_group("history_durability", tests);
}
