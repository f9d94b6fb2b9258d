// SPDX-License-Identifier: Apache-2.0
// state_records.h: all records of the notification log or the silences, each with its length.
#pragma once
#include "alertmanager/states/nflog.h"
#include "alertmanager/states/silence.h"
#include "base/text/codec/pb.h"

static inline void nflog_put_records(struct nflog *log, struct buf *out)
{
    struct map_walk walk = {0};
    for (const struct nflog_entry *e; (e = nflog_walk(log, &walk)) != NULL;)
        pb_put_record(out, nflog_entry_record(e));
}

static inline void silences_put_records(struct silences *s, struct buf *out)
{
    struct map_walk walk = {0};
    for (str record; silences_walk(s, &walk, &record);)
        pb_put_record(out, record);
}
