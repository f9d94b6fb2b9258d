// SPDX-License-Identifier: Apache-2.0
#include "vmalert/replay/replay_note.h"

#include "base/env/files.h"
#include "base/service/disk/frames.h"
#include "base/text/codec/cursor.h"

#define NAME           "replay"
#define VERSION        1
#define FILE_BYTES_MAX 1024

static bool on_record(void *owner, str record, struct err *err)
{
    struct replay_note *note = owner;
    struct cursor c = cursor_from(record);
    note->task = cursor_u64le(&c);
    note->to = (time_ns)cursor_u64le(&c);
    note->place.group = cursor_u64le(&c);
    note->place.rule = cursor_u64le(&c);
    note->place.done = (dur_ns)cursor_u64le(&c);
    return (!c.failed && note->place.done >= 0) || err_set(err, ERR_SYNTAX, "no note of a replay");
}

bool replay_note_read(struct env *env, str directory, struct replay_note *ret)
{
    defer(buf_done) struct buf path = {0}, file = {0};
    struct frames_scan scan;
    buf_printf(&path, "%.*s/" NAME, STR(directory));
    env_file_tidy(env, buf_str(&path));
    if (!env_file_read_bytes(env, buf_str(&path), FILE_BYTES_MAX, &file, NULL))
        return false;
    frames_scan(buf_str(&file), S(NAME), on_record, ret, &scan);
    return scan.generation == VERSION && scan.records == 1 && scan.damage.code == ERR_NONE;
}

static void on_written(void *owner, const struct err *err)
{
    const struct env *env = owner;
    if (err->code != ERR_NONE)
        log_printf(&env->log, LOG_WARN, LOG_WHERE, "cannot note how far the replay has come: %.*s",
                   STR(err_str(err)));
}

void replay_note_write(struct env *env, str directory, const struct replay_note *note)
{
    defer(buf_done) struct buf path = {0}, file = {0}, record = {0};
    buf_printf(&path, "%.*s/" NAME, STR(directory));
    if (note) {
        buf_put_u64le(&record, note->task);
        buf_put_u64le(&record, (uint64_t)note->to);
        buf_put_u64le(&record, note->place.group);
        buf_put_u64le(&record, note->place.rule);
        buf_put_u64le(&record, (uint64_t)note->place.done);
        frames_put_header(&file, S(NAME), VERSION);
        frames_put(&file, buf_str(&record));
    }
    env_file_replace(env, buf_str(&path), &file, on_written, env);
}
