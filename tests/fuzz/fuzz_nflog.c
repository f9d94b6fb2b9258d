// SPDX-License-Identifier: Apache-2.0
// Records of the notification log from a peer: whatever is accepted is written as it came, and a
// replica that reads what we write holds the same. protobuf-c reads each record as we do.
#include "alertmanager/states/nflog.h"
#include "alertmanager/states/nflog.pb-c.h"
#include "alertmanager/states/nflog_wire.h"
#include "base/text/codec/pb.h"
#include "tests/support/fake_env.h"
#include "tests/support/state_records.h"

static void check(bool claim)
{
    if (!claim)
        abort();
}

static struct nflog *log_new(struct fake_env *fake)
{
    struct nflog *log =
        nflog_new(&fake->env, &(struct nflog_options){.retention = DUR_HOURS(120)}, NULL, NULL);
    check(log != NULL);
    return log;
}

static void use_entries(struct nflog *log)
{
    struct arena mem = {0};
    const struct nflog_entry *e;
    for (struct map_walk walk = {0}; (e = nflog_walk(log, &walk)) != NULL;) {
        struct nflog_receiver r = nflog_entry_receiver(e);
        check(nflog_find(log, nflog_entry_group_key(e), &r) == e);
        check(nflog_entry_has_firing(e, nflog_entry_firing(e), e->firing_count));
        check(nflog_entry_has_resolved(e, nflog_entry_resolved(e), e->resolved_count));
        struct label *data;
        nflog_entry_data(e, &mem, &data);
        check(e->notified_at <= e->timestamp);
    }
    arena_done(&mem);
}

static bool is_time(time_ns ours, const Nflogpb__Timestamp *t)
{
    return ours == (t ? pb_time(t->seconds, t->nanos) : 0);
}

static bool is_muted(const Nflogpb__Entry *in, uint64_t hash)
{
    for (size_t i = 0; i < in->n_muted_alerts; i++) {
        if (in->muted_alerts[i] == hash)
            return true;
    }
    return false;
}

static void compare_with_library(str record)
{
    defer(arena_done) struct arena mem = {0};
    struct err err = ERR_INIT;
    const Nflogpb__MeshEntry *m = pb_unpack(&nflogpb__mesh_entry__descriptor, record, &mem, NULL);
    struct nflog_entry *e = nflog_entry_decode(record, 0, &mem, &err);
    check(!m == str_starts(err_str(&err), S("malformed")));
    if (!e)
        return;
    const Nflogpb__Entry *in = m->entry;
    struct nflog_receiver r = nflog_entry_receiver(e);
    check(str_eq(nflog_entry_group_key(e), pb_str(in->group_key)));
    check(str_eq(r.name, pb_str(in->receiver->group_name)) && r.idx == in->receiver->idx);
    check(str_eq(r.integration, pb_str(in->receiver->integration)));
    check(is_time(e->timestamp, in->timestamp) && is_time(e->expires_at, m->expires_at));
    check(e->firing_count <= in->n_firing_alerts && e->resolved_count <= in->n_resolved_alerts);
    for (size_t i = 0; i < in->n_firing_alerts; i++)
        check(nflog_entry_has_firing(e, &in->firing_alerts[i], 1) !=
              is_muted(in, in->firing_alerts[i]));
    for (size_t i = 0; i < in->n_resolved_alerts; i++)
        check(nflog_entry_has_resolved(e, &in->resolved_alerts[i], 1) !=
              is_muted(in, in->resolved_alerts[i]));
    check(str_eq(nflog_entry_ledger(e), pb_str(in->ledger)));
    check(e->has_data == (in->n_receiver_data > 0));
    free(e);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    str rest = str_from(bytes, n), record;
    while (pb_take_record(&rest, STORE_RECORD_BYTES_MAX, &record, NULL) == PB_RECORD)
        compare_with_library(record);
    struct fake_env fake;
    fake_env_init(&fake);
    fake.now = DUR_DAYS(1); // little is expired
    struct nflog *log = log_new(&fake), *replica = log_new(&fake);
    size_t changed;
    struct err err = ERR_INIT;
    bool is_merged = nflog_merge(log, str_from(bytes, n), &changed, &err);
    check(is_merged == (err.code == ERR_NONE));
    check(changed == nflog_stats(log)->store.count);
    use_entries(log);
    struct buf ours = {0}, theirs = {0};
    nflog_put_records(log, &ours);
    size_t copied;
    check(nflog_merge(replica, buf_str(&ours), &copied, NULL));
    check(copied == changed);
    nflog_put_records(replica, &theirs);
    check(str_eq(buf_str(&ours), buf_str(&theirs)));
    buf_done(&ours);
    buf_done(&theirs);
    nflog_free(log);
    nflog_free(replica);
    fake_env_done(&fake);
    return 0;
}
