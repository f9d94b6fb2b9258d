// SPDX-License-Identifier: Apache-2.0
// Some receivers name an incident by the listed alerts, so a minimal notification opens one of its
// own. When the group resolves, the same alerts are therefore listed once more, before the whole
// notification.
//
// A memo has the hashes of the first and the last alert of each such notification. Memos are
// stored and gossiped with the log entry, and the group's next incident starts without them.
#include "notify/delivery/delivery_internal.h"
#include "notify/ledger/ledger_wire.h"

#define MEMO_PREFIX S("tocsin_minimal.")
// More follow only if the destination keeps rejecting the whole notification. It then gets the
// resolutions in minimal notifications anyway.
#define MEMOS_MAX 4

static struct notify_memo *edit_memos(struct notify_message *m)
{
    struct notify_memo *copy = arena_array(m->mem, struct notify_memo, m->memo_count + 1);
    for (size_t i = 0; i < m->memo_count; i++)
        copy[i] = m->memos[i];
    m->memos = copy;
    return copy;
}

void delivery_minimal_remember(struct notify_message *m)
{
    unsigned long long first = m->alerts[0].hash, last = m->alerts[m->alert_count - 1].hash;
    struct notify_memo memo = {arena_printf(m->mem, "%.*s%llu", STR(MEMO_PREFIX), first),
                               arena_printf(m->mem, "%llu", last)};
    size_t at = 0;
    while (at < m->memo_count && !str_eq(m->memos[at].key, memo.key))
        at++;
    if (at >= MEMOS_MAX)
        return;
    edit_memos(m)[at] = memo;
    m->memo_count = MAX(m->memo_count, at + 1);
}

void delivery_minimal_inherit(struct ledger_record *to, const struct ledger_record *from)
{
    if (to->memos.n > 0 || !from->is_firing || !ledger_has_open_episode(to))
        return;
    defer(arena_done) struct arena mem = {0};
    const struct notify_memo *memos;
    size_t count = ledger_memos(from, &mem, &memos);
    if (count == 0 || !str_starts(memos[0].key, MEMO_PREFIX))
        return; // with Slack's memos, the new receiver would edit a message instead of sending one
    ledger_memos_set(to, memos, count);
    to->is_firing = true; // a first notification drops all memos
}

static bool find_alert(const struct notify_message *m, str hash_text, size_t *ret_index)
{
    uint64_t hash;
    if (!str_to_u64(hash_text, &hash))
        return false;
    for (size_t i = 0; i < m->alert_count; i++) {
        if (m->alerts[i].hash == hash) {
            *ret_index = i;
            return true;
        }
    }
    return false;
}

bool delivery_minimal_resolve(struct notify_message *m)
{
    for (size_t i = 0, first, last; i < m->memo_count; i++) {
        const struct notify_memo *memo = &m->memos[i];
        if (!str_starts(memo->key, MEMO_PREFIX) ||
            !find_alert(m, str_skip(memo->key, MEMO_PREFIX.n), &first) ||
            !find_alert(m, memo->value, &last) || m->alert_count == (first == last ? 1 : 2))
            continue;
        struct notify_memo *memos = edit_memos(m);
        memos[i] = memos[--m->memo_count];
        notify_message_keep(m, first, last);
        return true;
    }
    return false;
}
