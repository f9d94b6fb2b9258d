// SPDX-License-Identifier: Apache-2.0
// Start-up: the snapshot, then both journals. Their order doesn't matter: each record is merged.
#include "alertmanager/states/journal_internal.h"
#include "alertmanager/states/snapshot.h"
#include "base/service/frames.h"

static bool load_snapshot_record(void *owner, str record, struct err *err)
{
    struct journal *j = owner;
    return j->hooks.load(j->hooks.owner, FROM_SNAPSHOT, record, err);
}

static bool load_journal_record(void *owner, str record, struct err *err)
{
    struct journal *j = owner;
    return j->hooks.load(j->hooks.owner, FROM_JOURNAL, record, err);
}

// Keeps the bytes for a copy beside the file. The file itself stays until a fold has made it
// superfluous, so a crash before that loses nothing of what is still good in it.
static void set_aside(struct journal *j, const char *path, struct buf *takes)
{
    assert(j->aside_count < ARRAY_LEN(j->asides));
    struct journal_aside *a = &j->asides[j->aside_count++];
    snapshot_corrupt_path(str_c(path), env_now(j->env), &a->path);
    a->bytes = *takes;
    *takes = (struct buf){0};
}

// A missing file is empty.
static bool read_file(struct journal *j, const char *path, size_t bytes_max, struct buf *out,
                      struct err *err)
{
    struct err why = ERR_INIT;
    if (env_file_read_bytes(j->env, str_c(path), bytes_max, out, &why))
        return true;
    if (why.code == ERR_NOT_FOUND)
        return true;
    return err_set(err, why.code, "%.*s", STR(err_str(&why)));
}

static void report_damage(struct journal_report *report, const char *path, const struct err *damage)
{
    if (report->damage.code == ERR_NONE)
        err_set(&report->damage, damage->code, "%s: %.*s", path, STR(err_str(damage)));
}

// A snapshot replaces its predecessor whole, so one that ends early is damaged.
static void scan_framed(struct journal *j, str file, struct snapshot_report *ret)
{
    struct frames_scan scan;
    frames_scan(file, str_c(j->kind), load_snapshot_record, j, &scan);
    *ret = (struct snapshot_report){
        .records = scan.records,
        .bad_records = scan.bad_records,
        .skipped_bytes = scan.skipped_bytes + scan.torn_bytes,
        .damage = scan.damage,
    };
    if (scan.torn_bytes > 0 && !snapshot_is_damaged(ret))
        err_set(&ret->damage, ERR_SYNTAX, "unexpected end");
}

static bool load_snapshot(struct journal *j, struct journal_report *report, struct err *err)
{
    defer(buf_done) struct buf file = {.max = SNAPSHOT_BYTES_MAX};
    if (!read_file(j, j->path, SNAPSHOT_BYTES_MAX, &file, err))
        return false;
    struct snapshot_report r;
    if (j->is_framed)
        scan_framed(j, buf_str(&file), &r);
    else
        snapshot_load(buf_str(&file), load_snapshot_record, j, &r);
    j->stats.snapshot_bytes = file.n;
    report->snapshot_records = r.records;
    report->bad_records += r.bad_records;
    report->skipped_bytes += r.skipped_bytes;
    report->is_snapshot_damaged = snapshot_is_damaged(&r);
    if (report->is_snapshot_damaged) {
        report_damage(report, j->path, &r.damage);
        set_aside(j, j->path, &file);
    }
    return true;
}

// ret_cut: where it can be appended to; 0: it has to be begun anew, which its is_live may forbid.
static void load_journal(struct journal *j, struct journal_file *f, struct buf *file,
                         uint64_t *ret_cut, struct journal_report *report)
{
    struct frames_scan scan;
    frames_scan(buf_str(file), str_c(j->kind), load_journal_record, j, &scan);
    bool is_damaged = scan.damage.code != ERR_NONE;
    f->generation = scan.generation;
    f->bytes = file->n;
    f->is_live = scan.records > 0 || is_damaged;
    *ret_cut = is_damaged ? 0 : scan.good_bytes;
    report->journal_records += scan.records;
    report->bad_records += scan.bad_records;
    report->skipped_bytes += scan.skipped_bytes;
    report->torn_bytes += scan.torn_bytes;
    if (is_damaged) {
        report->is_journal_damaged = true;
        report_damage(report, f->path, &scan.damage);
        set_aside(j, f->path, file);
    }
}

// Appends go on in the younger journal; where that is damaged, in the other one if it is empty.
// Neither: there are none before the fold that follows at once has made both superfluous.
static void choose_file(struct journal *j, const uint64_t cut[JOURNAL_FILES],
                        const struct err *damage)
{
    unsigned younger = j->files[1].generation > j->files[0].generation;
    j->current = younger;
    if (cut[younger] > 0 || !j->files[younger].is_live)
        journal_begin_file(j, younger, cut[younger]);
    else if (!j->files[1 - younger].is_live)
        journal_begin_file(j, 1 - younger, 0);
    else
        journal_note_gap(j, damage);
}

struct loading {
    struct journal *journal;
    struct journal_report *report;
    struct err *err;
    uint64_t cut[JOURNAL_FILES];
    bool is_read;
};

static void load_files(void *job)
{
    struct loading *l = job;
    struct journal *j = l->journal;
    struct buf files[JOURNAL_FILES] = {{.max = JOURNAL_BYTES_MAX}, {.max = JOURNAL_BYTES_MAX}};
    l->is_read = load_snapshot(j, l->report, l->err);
    for (unsigned i = 0; i < JOURNAL_FILES && l->is_read; i++)
        l->is_read = read_file(j, j->files[i].path, JOURNAL_BYTES_MAX, &files[i], l->err);
    for (unsigned i = 0; i < JOURNAL_FILES; i++) {
        if (l->is_read)
            load_journal(j, &j->files[i], &files[i], &l->cut[i], l->report);
        buf_done(&files[i]);
    }
}

bool journal_load(struct journal *j, struct task beside, struct journal_report *report,
                  struct err *err)
{
    struct loading l = {.journal = j, .report = report, .err = err};
    env_file_tidy(j->env, str_c(j->path));
    if (beside.run)
        env_work_beside(j->env, (struct task){load_files, &l}, beside);
    else
        load_files(&l);
    if (!l.is_read)
        return false;
    choose_file(j, l.cut, &report->damage);
    journal_schedule_fold(j);
    return true;
}
