// SPDX-License-Identifier: Apache-2.0
// spool_internal.h: between the queue (spool.c) and what makes the disk follow it (spool_disk.c).
#pragma once
#include "base/service/disk/spool_segment.h"

struct spool {
    struct env *env;
    struct spool_options opt;
    struct arena mem;
    struct list segments; // oldest first; the last is loaded, and stays
    struct list trash;    // segments whose files are to be removed
    uint64_t confirmed, taken, dropped_rows;
    uint64_t bytes, unwritten_bytes; // of the segments
    time_ns damaged_at;
    mono_ns complain_at; // of dropping, at the earliest

    // The disk is asked one thing at a time, so that files grow and go in their order.
    struct segment *subject;  // of what it is asked; NULL: nothing
    struct timer silence;     // of that
    struct appender *file;    // NULL: none is open
    uint64_t file_first_byte; // of its segment
    size_t writing_bytes;
    uint64_t writing_row, written_row; // the end of what it will have then, and has
    struct buf loaded;
    bool wants_load; // of the segment that is taken from next
    uint32_t load_failures;
    struct timer write_pause, load_pause;
    bool is_failing, is_stopped;
};

static inline struct segment *spool_first(const struct spool *s)
{
    return list_item(s->segments.next, struct segment, link);
}

static inline struct segment *spool_last(const struct spool *s)
{
    return list_item(s->segments.prev, struct segment, link);
}

struct segment *spool_front(const struct spool *s); // that is taken from next
struct segment *spool_add_segment(struct spool *s);
void spool_drop_first(struct spool *s, const char *why); // which is not the last
void spool_unload_if_idle(struct spool *s, struct segment *g);

bool spool_disk_open(struct spool *s, struct err *err);
void spool_disk_go_on(struct spool *s);
