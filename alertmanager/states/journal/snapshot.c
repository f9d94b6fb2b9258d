// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/states/journal/snapshot.h"

#include "base/text/codec/cursor.h"
#include "base/text/codec/pb.h"

// Only the first damage is reported, since later errors may be its consequence.
static void snapshot_note_damage(struct snapshot_report *r, const struct err *err)
{
    if (!snapshot_is_damaged(r))
        r->damage = *err;
}

// Returns at least the next record with its length prefix, unless the file ends before that.
static str peek_record(struct file_reader *file)
{
    struct cursor c = cursor_from(file_reader_peek(file, VARINT_BYTES_MAX));
    uint64_t bytes = cursor_uvarint(&c);
    return file_reader_peek(file, VARINT_BYTES_MAX + MIN(bytes, SNAPSHOT_RECORD_BYTES_MAX));
}

void snapshot_read(struct file_reader *file, frames_record_fn *on_record, void *owner,
                   struct snapshot_report *ret)
{
    *ret = (struct snapshot_report){0};
    for (;;) {
        str ahead = peek_record(file), rest = ahead, record;
        struct err err;
        err_clear(&err);
        switch (pb_take_record(&rest, SNAPSHOT_RECORD_BYTES_MAX, &record, &err)) {
        case PB_END:
            return;
        case PB_MALFORMED:
            ret->skipped_bytes += file_reader_skip_all(file);
            snapshot_note_damage(ret, &err);
            return;
        case PB_RECORD:
            break;
        }
        file_reader_skip(file, ahead.n - rest.n);
        if (on_record(owner, record, &err)) {
            ret->records++;
            continue;
        }
        ret->bad_records++;
        ret->skipped_bytes += record.n;
        snapshot_note_damage(ret, &err);
    }
}
