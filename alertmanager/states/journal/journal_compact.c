// SPDX-License-Identifier: Apache-2.0
// Compaction replaces the journals by a new snapshot. It is also the recovery from any disk error,
// because the owner's state holds every record.
#include "alertmanager/states/journal/journal_internal.h"
#include "base/env/files.h"
#include "base/service/disk/frames.h"

// Journals that reach this size are compacted, however large the snapshot is.
#define BYTES_MAX ((uint64_t)256 << 20)

// ---- scheduling ---------------------------------------------------------------------------------

// Journals are compacted early once they are much larger than the snapshot. Their size includes the
// records of earlier processes, since frequent restarts also make them long.
static bool is_long(const struct journal *j)
{
    return journal_bytes(j) >=
           CLAMP(4 * j->stats.snapshot_bytes, JOURNAL_COMPACT_BYTES_MIN, BYTES_MAX);
}

// Returns whether this process has accepted records but written no snapshot in upstream's format
// yet. That snapshot is written early, because upstream reads no journals and a user who tries
// Tocsin may switch back within minutes.
static bool lacks_first_snapshot(const struct journal *j)
{
    return !j->is_framed && j->stats.compactions == 0 &&
           (j->files[0].is_live || j->files[1].is_live);
}

static bool has_aside_steps(const struct journal *j)
{
    return !list_is_empty(&j->asides.before) || !list_is_empty(&j->asides.after);
}

void journal_schedule_compaction(struct journal *j)
{
    if (j->step != COMPACTION_NONE || j->closing > 0 || j->is_closing)
        return; // this is called again when the running step ends
    mono_ns at = env_mono(j->env);
    if (list_is_empty(&j->next_compaction)) {
        bool is_urgent = j->has_gap || has_aside_steps(j) || is_long(j);
        if (!is_urgent && !lacks_first_snapshot(j))
            return;
        at = MAX(is_urgent ? at : at + JOURNAL_FIRST_COMPACTION, j->retry_at);
    }
    if (!timer_is_set(&j->kick) || timer_deadline(&j->kick) > at)
        env_timer_set(j->env, &j->kick, at);
}

void journal_compact(struct journal *j, file_done_fn *on_done, void *owner)
{
    journal_wait_add(j, &j->next_compaction, on_done, owner);
    journal_schedule_compaction(j);
}

// ---- finishing ----------------------------------------------------------------------------------

static void close_end(struct journal *j) // the callback may free j
{
    if (j->closing == 0 && j->on_closed)
        j->on_closed(j->close_owner, &j->close_err);
}

// Empties the journals whose records are all in the new snapshot. A journal that failed after the
// encoding began may hold more, and is left to the next compaction.
static void empty_files(struct journal *j)
{
    for (unsigned i = 0; i < JOURNAL_FILES; i++) {
        struct journal_file *f = &j->files[i];
        if (i != j->current && f->is_compacted && f->is_live)
            journal_empty_file(j, f);
    }
    struct journal_file *f = &j->files[j->current];
    if (f->is_compacted && !f->appender)
        journal_begin_file(j, j->current, 0);
}

static void compaction_succeeded(struct journal *j)
{
    empty_files(j);
    j->stats.compactions++;
    j->stats.compaction_ns += env_mono(j->env) - j->compaction_start;
    j->stats.snapshot_bytes = j->compaction_bytes;
    // If records failed to be written during this compaction, the next one may start at once,
    // unless the journal is still not writable.
    j->retry_at = env_mono(j->env) + (j->files[j->current].appender ? 0 : JOURNAL_RETRY);
    journal_check_health(j);
}

static void compaction_failed(struct journal *j)
{
    j->stats.compaction_errors++;
    j->has_gap |= j->fills_gap;
    j->retry_at = env_mono(j->env) + JOURNAL_RETRY;
    journal_check_health(j);
}

static void compaction_end(struct journal *j)
{
    struct err err = j->compaction_err;
    j->step = COMPACTION_NONE;
    if (err.code != ERR_NONE)
        compaction_failed(j);
    else if (j->path)
        compaction_succeeded(j);
    j->stats.journal_bytes = journal_bytes(j);
    if (!j->has_gap || err.code != ERR_NONE)
        journal_complete_rejected(j);
    journal_complete_waits(j, &j->compacting, &err);
    if (j->is_closing) {
        journal_close_file(j, &j->files[j->current]);
        close_end(j);
    } else {
        journal_schedule_compaction(j);
    }
}

// ---- the snapshot -------------------------------------------------------------------------------

static void written(struct journal *j)
{
    j->step = COMPACTION_WRITTEN;
    if (j->closing == 0)
        compaction_end(j);
}

// A copy that cannot be removed is merged again at the next start, which changes nothing.
static void on_removed(void *owner, UNUSED const struct err *err)
{
    struct journal *j = owner;
    list_init(&j->asides.after);
    written(j);
}

static void write_part(struct journal *j, bool is_first);

static void on_part_written(void *owner, const struct err *err)
{
    struct journal *j = owner;
    j->compaction_err = *err;
    if (err->code != ERR_NONE) {
        j->snapshot = NULL;
        written(j);
    } else if (j->snapshot) {
        write_part(j, false);
    } else {
        j->step = COMPACTION_REMOVING;
        journal_asides_run(j, on_removed);
    }
}

static void write_part(struct journal *j, bool is_first)
{
    struct buf part = {0};
    if (is_first && j->is_framed)
        frames_put_header(&part, str_c(j->kind), 1);
    bool is_last = !j->hooks.marshal(j->hooks.owner, is_first, &part);
    j->compaction_bytes += part.n;
    env_replacement_write(j->env, is_last ? take(&j->snapshot) : j->snapshot, &part, is_last,
                          on_part_written, j);
}

static void write_snapshot(struct journal *j)
{
    j->step = COMPACTION_WRITING;
    j->fills_gap = j->has_gap;
    j->has_gap = false;
    for (unsigned i = 0; i < JOURNAL_FILES; i++)
        j->files[i].is_compacted = !j->files[i].appender;
    j->compaction_bytes = 0;
    j->snapshot = env_replacement_open(j->env, str_c(j->path));
    write_part(j, true);
}

// ---- starting -----------------------------------------------------------------------------------

// Switches appends to the other journal. If that still has records because an earlier compaction
// failed, appends stay in the current one. If the current one has failed too, nothing is appended
// until this compaction ends.
static void leave_file(struct journal *j)
{
    struct journal_file *now = &j->files[j->current], *other = &j->files[1 - j->current];
    bool is_worn = now->is_live || !now->appender;
    j->step = COMPACTION_LEAVING;
    if (is_worn && !other->is_live) {
        journal_begin_file(j, 1 - j->current, 0);
        journal_close_file(j, now);
    } else if (!now->appender && !now->is_live) {
        journal_begin_file(j, j->current, 0);
    }
    if (j->closing == 0)
        write_snapshot(j);
}

static void on_set_aside(void *owner, const struct err *err)
{
    struct journal *j = owner;
    if (err->code == ERR_NONE) {
        leave_file(j);
        return;
    }
    if (j->stats.compaction_errors == 0)
        log_error(&j->log,
                  "Cannot copy state files; no snapshot replaces them until a retry succeeds",
                  LOG_ERR(err));
    j->compaction_err = *err;
    compaction_end(j);
}

static void on_kick(void *owner)
{
    struct journal *j = owner;
    if (j->closing > 0)
        return; // the disk has not responded; journal_file_closed schedules this again
    for (struct list *node; (node = list_take_first(&j->next_compaction)) != NULL;)
        list_append(&j->compacting, node);
    j->compaction_err = (struct err)ERR_INIT;
    j->compaction_start = env_mono(j->env);
    j->fills_gap = false;
    if (!j->path) {
        compaction_end(j);
        return;
    }
    j->step = COMPACTION_SETTING_ASIDE;
    journal_asides_run(j, on_set_aside);
}

void journal_file_closed(struct journal *j)
{
    if (--j->closing > 0)
        return;
    j->stats.is_silent = false;
    switch (j->step) {
    case COMPACTION_NONE:
        if (j->is_closing)
            close_end(j);
        else
            journal_schedule_compaction(j);
        return;
    case COMPACTION_LEAVING:
        write_snapshot(j);
        return;
    case COMPACTION_WRITTEN:
        compaction_end(j);
        return;
    case COMPACTION_SETTING_ASIDE:
    case COMPACTION_WRITING:
    case COMPACTION_REMOVING:
        return; // these steps continue from their own callbacks
    }
}

// ---- lifecycle ----------------------------------------------------------------------------------

static void on_last_compaction(void *owner, const struct err *err)
{
    struct journal *j = owner;
    j->close_err = *err;
    j->is_closing = true;
    err_set(&j->why, ERR_CANCELED, "the journal is closed");
}

void journal_close(struct journal *j, file_done_fn *on_done, void *owner)
{
    j->on_closed = on_done;
    j->close_owner = owner;
    removal_watch_free(take(&j->removals));
    // An empty append, to detect a hanging disk.
    if (j->files[j->current].appender)
        journal_append(j, &(struct buf){0}, NULL, NULL);
    journal_compact(j, on_last_compaction, j);
}

void journal_compaction_init(struct journal *j)
{
    list_init(&j->compacting);
    list_init(&j->next_compaction);
    timer_init(&j->kick, on_kick, j);
    list_init(&j->asides.before);
    list_init(&j->asides.after);
}

void journal_compaction_done(struct journal *j)
{
    env_timer_cancel(j->env, &j->kick);
    arena_done(&j->asides.mem);
}
