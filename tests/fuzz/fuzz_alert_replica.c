// SPDX-License-Identifier: Apache-2.0
// A peer's records of alerts: whatever is merged can be sent on and written to the disk, and a
// second merge of a record takes nothing.
#include "alertmanager/alerts/alert_replica.h"
#include "alertmanager/states/alert_wire.h"
#include "base/text/codec/pb.h"
#include "tests/support/fake_env.h"

struct peer {
    struct fake_env fake;
    struct label_store labels;
    struct alerts *alerts;
    struct arena scratch;
};

static void check(bool claim)
{
    if (!claim)
        abort();
}

// False: the record is malformed.
static bool merge(struct peer *p, str record, enum replica_effect *ret)
{
    const struct alert_replica_reader reader = {&p->labels, p->alerts, &p->scratch, p->fake.now,
                                                env_epoch(&p->fake.env)};
    struct alert_replica r;
    struct err err = ERR_INIT;
    bool is_valid = alert_replica_decode(&reader, record, &r, &err);
    check(is_valid == (err.code == ERR_NONE));
    check(!is_valid || alerts_merge(p->alerts, r.alert, &r.merge_state, !r.is_only_compared, ret));
    return is_valid;
}

static void post(struct peer *p, dur_ns lifetime)
{
    struct label name = {S("alertname"), S("A")};
    struct alert_draft d = {.labels = &name,
                            .label_count = 1,
                            .starts_at.t = p->fake.now - DUR_MINUTES(1),
                            .ends_at.t = p->fake.now + lifetime};
    size_t done;
    check(alerts_put(p->alerts, &d, 1, p->fake.now, &done, NULL));
}

static void check_stored(struct peer *p)
{
    struct alert *a;
    for (size_t i = 0; (a = alerts_next(p->alerts, &i)) != NULL;) {
        defer(buf_done) struct buf out = {0};
        struct alert_record stored;
        enum replica_effect effect;
        alert_record_encode(a, 1, &out);
        check(alert_record_decode(buf_str(&out), &p->scratch, &stored, NULL));
        buf_clear(&out);
        alert_replica_encode(
            &(struct alert_replica){.alert = a, .merge_state = alerts_merge_state_of(p->alerts, a)},
            env_epoch(&p->fake.env), &out);
        check(merge(p, buf_str(&out), &effect));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    struct peer p = {0};
    fake_env_init(&p.fake);
    label_store_init(&p.labels, 1);
    p.alerts = alerts_new(&(struct alerts_options){
        .env = &p.fake.env, .labels = &p.labels, .gc_interval = DUR_MINUTES(30)});
    post(&p, DUR_MINUTES(4));
    str records = str_from(bytes, n), record;
    for (size_t i = 0; pb_take_record(&records, n, &record, NULL) == PB_RECORD; i++) {
        enum replica_effect effect;
        if (!merge(&p, record, &effect))
            continue;
        check(merge(&p, record, &effect) && effect != REPLICA_TAKEN);
        check_stored(&p);
        post(&p, i % 2 ? DUR_MINUTES(4) : 0);
    }
    fake_env_advance(&p.fake, DUR_HOURS(1));
    alerts_free(p.alerts);
    arena_done(&p.scratch);
    label_store_done(&p.labels);
    fake_env_done(&p.fake);
    return 0;
}
