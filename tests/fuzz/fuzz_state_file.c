// SPDX-License-Identifier: Apache-2.0
// Whatever vmalert's state file holds, its alerts can be adopted or sent, and are written again
// without damage.
#include "base/service/disk/frames.h"
#include "tests/support/fake_env.h"
#include "vmalert/state/state_codec.h"

static void add_detached(void *encoder, const struct alerting_rule *r,
                         const struct rule_identity *identity)
{
    state_encoder_add(encoder, r, identity);
}

static void send_nowhere(void *owner, const struct group *g, const struct alerting_rule *rule,
                         const struct alert_due *due, size_t count)
{
    (void)owner, (void)g, (void)rule, (void)due, (void)count;
}

// Returns how many pending and firing alerts the file has. `again`: gets them, encoded anew.
static size_t restore(str file, bool is_ours, struct buf *again)
{
    struct fake_env fake;
    struct label_store labels;
    fake_env_init(&fake);
    label_store_init(&labels, 1);
    const struct rules_shared shared = {.env = &fake.env, .labels = &labels};
    const struct group_hooks hooks = {.send = send_nowhere};
    const struct rule_conf rules[] = {{.name = S("Firing"), .id = 1}, // as in the corpus
                                      {.name = S("Firing"), .id = 2}};
    const struct group_conf conf = {.name = S("g"),
                                    .file = S("f"),
                                    .interval = DUR_MINUTES(1),
                                    .rules = rules,
                                    .rule_count = ARRAY_LEN(rules)};
    struct rule_files files = {.refs = 1};
    struct group *g = group_new_resting(&shared, &hooks, &files, &conf, false);
    struct detached_alerts *detached = detached_alerts_new(&shared, &hooks);
    struct state_report report;
    struct state_encoder encoder;

    struct file_reader reader = file_reader_of(file), changes = reader;
    state_decode(&reader, is_ours ? NULL : &changes, &shared, INT64_MAX, detached, &report);
    assert(!is_ours || report.damage.code == ERR_NONE);
    size_t count = detached_alerts_count(detached);
    state_encoder_init(&encoder, fake.now);
    detached_alerts_visit(detached, add_detached, &encoder);
    detached_alerts_settle(detached, &g, 1, &files);
    for (bool is_complete = false; !is_complete; buf_clear(&encoder.piece)) {
        is_complete = state_encoder_run(&encoder, NULL) == STATE_COMPLETE;
        buf_put(again, buf_str(&encoder.piece));
    }
    for (int i = 0; i < 20; i++)
        fake_env_step(&fake);

    state_encoder_done(&encoder);
    detached_alerts_free(detached);
    group_free(g);
    label_store_done(&labels);
    fake_env_done(&fake);
    return count;
}

static void check_file(str file)
{
    defer(buf_done) struct buf second = {0}, third = {0};
    size_t count = restore(file, false, &second);
    if (restore(buf_str(&second), true, &third) != count)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    defer(buf_done) struct buf framed = {0};
    check_file(str_from(data, size));
    frames_put_header(&framed, S("rules 1"), 1); // and behind the checksums: as one record
    frames_put(&framed, str_from(data, MIN(size, FRAMES_RECORD_BYTES_MAX)));
    check_file(buf_str(&framed));
    return 0;
}
