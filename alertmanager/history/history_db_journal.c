// SPDX-License-Identifier: Apache-2.0
// The history's transaction, which stays open for hours on a quiet day, and its journal.
//
// A commit writes several pages for an event of a few hundred bytes. The event is therefore only
// appended to history.db.journal, without a sync. When the journal is full, the transaction commits
// and the journal is deleted. After a crash or an error, SQLite rolls the transaction back, and the
// journal's events are merged again. Merging an event twice changes nothing.
#include <fcntl.h>
#include <unistd.h>

#include "alertmanager/history/history_db_internal.h"
#include "base/env/files.h"
#include "base/service/disk/frames.h"

#define JOURNAL_KIND     S("history")
#define READ_BYTES_MAX   ((size_t)4 << 20) // far more than history_db_transaction_bytes
#define READ_PIECE_BYTES ((size_t)64 << 10)

static bool replay(void *db, str events, UNUSED struct err *err)
{
    history_db_replay(db, events);
    return true;
}

static void read_journal(const struct history_db *db, struct buf *out)
{
    int fd = db->journal_path ? open(db->journal_path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return;
    for (ssize_t bytes = 1; bytes > 0 && out->n < READ_BYTES_MAX;) {
        bytes = read(fd, buf_reserve(out, READ_PIECE_BYTES), READ_PIECE_BYTES);
        out->n += (size_t)MAX(bytes, 0);
    }
    close(fd);
}

bool history_db_resume(struct history_db *db)
{
    if (db->error_code != SQLITE_OK || !sqlite3_get_autocommit(db->sqlite))
        return true;
    defer(buf_done) struct buf journal = {0};
    struct frames_scan scan;
    history_sql_run(db, history_sql(db, "BEGIN"));
    read_journal(db, &journal);
    frames_scan(buf_str(&journal), JOURNAL_KIND, replay, db, &scan);
    history_db_replay(db, buf_str(&db->gaps));
    history_db_publish(db);
    return scan.skipped_bytes == 0;
}

// Fails if the journal was left by an earlier process or an append to it has failed, because it may
// then end in the middle of a frame.
static bool append(struct history_db *db, str events)
{
    defer(buf_done) struct buf frames = {0};
    int flags = O_WRONLY | O_APPEND | O_CLOEXEC;
    if (db->journal_bytes == 0) {
        flags |= O_CREAT | O_EXCL;
        frames_put_header(&frames, JOURNAL_KIND, 1);
    }
    frames_put(&frames, events);
    int fd = open(db->journal_path, flags, FILE_MODE_PRIVATE);
    bool is_written = fd >= 0 && write(fd, frames.p, frames.n) == (ssize_t)frames.n;
    bool is_closed = fd >= 0 && close(fd) == 0;
    db->journal_bytes = is_written && is_closed ? db->journal_bytes + frames.n : 0;
    return db->journal_bytes > 0;
}

void history_db_save(struct history_db *db, str events)
{
    if (events.n == 0 || db->error_code != SQLITE_OK)
        return;
    bool fits = db->journal_path && db->gaps.n == 0 &&
                db->journal_bytes + events.n <= history_db_transaction_bytes(db);
    if (fits && append(db, events))
        return;
    history_db_commit(db);
    history_db_resume(db);
}

void history_db_commit(struct history_db *db)
{
    history_db_flush(db);
    history_sql_run(db, history_sql(db, "COMMIT"));
    if (db->error_code != SQLITE_OK)
        return;
    if (db->journal_path)
        unlink(db->journal_path);
    buf_clear(&db->gaps);
    db->journal_bytes = 0;
}
