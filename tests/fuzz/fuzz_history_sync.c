// SPDX-License-Identifier: Apache-2.0
// Each part of the script is a peer's message to the history; an empty part lets time pass.
// Whatever the peer sends, the database reports no error, and every message to the peer fits into a
// channel.
#include "alertmanager/history/history_sync.h"
#include "base/text/codec/cursor.h"
#include "base/text/codec/pb.h"
#include "gossip/channel.h"
#include "tests/fuzz/rig.h"

#define MESSAGES_MAX 32
#define OWN_ID       S("OWN-DBID") // stands for the ID of the receiving database, which is random

static void broadcast(UNUSED void *owner, str records)
{
    assert(records.n <= CHANNEL_MESSAGE_BYTES_MAX);
}

static void send_to(void *owner, UNUSED str peer, str records)
{
    broadcast(owner, records);
}

static void on_closed(void *flag, const struct err *err)
{
    assert(err->code == ERR_NONE);
    rig_set(flag);
}

static void receive(struct history_sync *sync, uint64_t own_id, str part)
{
    defer(buf_done) struct buf record = {0}, framed = {0};
    buf_put(&record, str_slice(part, 0, 1));
    part = str_skip(part, 1);
    if (str_starts(part, OWN_ID)) {
        buf_put_be(&record, own_id, 8);
        part = str_skip(part, OWN_ID.n);
    }
    buf_put(&record, part);
    pb_put_record(&framed, buf_str(&record));
    history_sync_receive(sync, S("peer"), buf_str(&framed), NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    str script = str_from(bytes, n);
    struct rig r;
    rig_init(&r, script);
    struct history *h = history_new(&(struct history_options){
        .env = r.env,
        .db = {.peer = S("am"), .retention = DUR_DAYS(30), .bytes_max = HISTORY_DB_BYTES_MIN}});
    struct history_sync *sync =
        history_sync_new(&(struct history_sync_options){r.env, h, broadcast, send_to, NULL});
    sim_run(r.world, DUR_SECONDS(1));
    history_sync_announce(sync);
    for (size_t i = 0; i < MESSAGES_MAX && script.n; i++) {
        str part = script_take_part(&script);
        if (part.n)
            receive(sync, history_stats(h)->db.id, part);
        sim_run(r.world, part.n ? DUR_SECONDS(1) : DUR_MINUTES(1));
    }
    assert(history_stats(h)->errors == 0 && history_stats(h)->db.damaged_count == 0);
    bool is_closed = false;
    history_close(h, on_closed, &is_closed);
    rig_wait(&r, &is_closed);
    history_sync_free(sync);
    history_free(h);
    rig_done(&r);
    return 0;
}
