// SPDX-License-Identifier: Apache-2.0
// The ledger's bytes, from the disk and from a peer: whatever is accepted leaves a record that is
// stored and loaded again without a change.
#include "notify/ledger/ledger_log.h"
#include "notify/ledger/ledger_wire.h"
#include "tests/support/fake_env.h"

static void check_round_trip(const struct ledger_record *r)
{
    defer(buf_done) struct buf first = {0};
    defer(buf_done) struct buf second = {0};
    struct ledger copy;
    ledger_init(&copy, &r->ledger->opt);
    ledger_record_put(&first, r);
    if (!ledger_record_load(&copy, buf_str(&first), NULL))
        abort();
    uint32_t count;
    const struct ledger_record *loaded = ledger_find(&copy, &r->key, r->destination);
    if (ledger_record_peek(&copy, buf_str(&first), &count) != loaded || count < loaded->count)
        abort();
    ledger_record_put(&second, loaded);
    if (!str_eq(buf_str(&first), buf_str(&second)))
        abort();
    ledger_done(&copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    defer(arena_done) struct arena mem = {0};
    const struct notify_log_key key = {S("{}:{}"), S(""), S("team"), S("webhook"), 0};
    struct fake_env fake;
    struct ledger ledger;
    fake_env_init(&fake);
    ledger_init(&ledger, &(struct ledger_options){.env = &fake.env});
    ledger_add(&ledger, &key, 0);
    ledger_record_peek(&ledger, str_from(bytes, n), &(uint32_t){0});
    ledger_record_load(&ledger, str_from(bytes, n), NULL);
    struct notify_log_entry entry = {.timestamp = fake.now, .version = 1};
    for (str rest = str_from(bytes, n); rest.n > 0; entry.version++) {
        str_cut(rest, '\n', &entry.ledger, &rest);
        ledger_merge(&ledger, &key, &entry);
    }
    map_each (struct ledger_record, r, &ledger.records) {
        const struct notify_memo *memos;
        if (ledger_memos(r, &mem, &memos) > 0 &&
            !str_eq(ledger_memo(r, memos[0].key), memos[0].value))
            abort();
        check_round_trip(r);
    }
    ledger_done(&ledger);
    fake_env_done(&fake);
    return 0;
}
