// SPDX-License-Identifier: Apache-2.0
#include "notify/ledger/ledger_wire.h"

#include "base/core/memory/alloc.h"
#include "base/text/codec/pb_wire.h"

#define RECORD_VERSION    1
#define SUMMARY_VERSION   2 // version 1 lacks ledger_summary.follows
#define EPISODE_BYTES_MIN 12
#define OWED_MEMO         S("tocsin.owed")

enum { HAS_INTENT = 1, IS_FIRING = 2, IS_ESCALATION = 4 }; // 0.3.0 also writes 8
enum {
    STATE_BITS = 0x0f,
    ORIGIN_SHIFT = 4,
    ORIGIN_BITS = 0x03,
    MAY_BE_OPEN_OR_CUT = 0x40,   // 0.3.0 may also set it in states that have neither caveat
    IS_EARLY_OR_UNLISTED = 0x80, // the first while "firing" is owed, and otherwise the second

};

static void put_text(struct buf *out, str text)
{
    buf_put_uvarint(out, text.n);
    buf_put(out, text);
}

// The difference is taken modulo 2⁶⁴, so that it cannot overflow, and is zigzag encoded.
static void put_difference(struct buf *out, int64_t value, int64_t base)
{
    uint64_t difference = (uint64_t)value - (uint64_t)base;
    buf_put_uvarint(out, difference << 1 ^ (0 - (difference >> 63)));
}

static int64_t read_difference(struct cursor *c, int64_t base)
{
    uint64_t coded = cursor_uvarint(c);
    return (int64_t)((uint64_t)base + (coded >> 1 ^ (0 - (coded & 1))));
}

static void put_u64(struct buf *out, uint64_t x) // in the host's byte order, little-endian
{
    buf_put(out, str_from(&x, sizeof(x)));
}

static void put_notification(struct buf *out, const struct ledger_notification *n)
{
    put_u64(out, (uint64_t)n->sent_at);
    put_difference(out, n->flush_phase, n->sent_at);
    buf_put_uvarint(out, (uint64_t)n->version);
}

static struct ledger_notification read_notification(struct cursor *c)
{
    struct ledger_notification n = {.sent_at = (time_ns)cursor_u64le(c)};
    n.flush_phase = read_difference(c, n.sent_at);
    n.version = (time_ns)cursor_uvarint(c);
    return n;
}

// ---- episodes ----------------------------------------------------------------------------------

struct ledger_episode ledger_episode_first(const struct ledger_notification *last)
{
    return (struct ledger_episode){
        .starts_at = last->sent_at, .at = last->sent_at, .seen_s = ledger_seconds(last->sent_at)};
}

void ledger_episode_put(struct buf *out, struct ledger_episode *previous,
                        const struct ledger_episode *e)
{
    bool has_last_bit = episode_owes_firing(e) ? e->stage == STAGE_EARLY : e->is_unlisted;
    bool has_caveat = episode_may_be_open(e) || e->caveat == CAVEAT_CUT;
    put_u64(out, e->hash);
    buf_put_c(out,
              (char)(e->state | e->origin << ORIGIN_SHIFT | (has_caveat ? MAY_BE_OPEN_OR_CUT : 0) |
                     (has_last_bit ? IS_EARLY_OR_UNLISTED : 0)));
    put_difference(out, e->starts_at, previous->starts_at);
    put_difference(out, e->at, previous->at);
    put_difference(out, e->seen_s, previous->seen_s);
    *previous = *e;
}

bool ledger_episode_read(struct cursor *c, struct ledger_episode *previous)
{
    struct ledger_episode *e = previous;
    if (cursor_left(c) == 0)
        return false;
    e->hash = cursor_u64le(c);
    unsigned bits = cursor_u8(c), state = bits & STATE_BITS;
    unsigned origin = bits >> ORIGIN_SHIFT & ORIGIN_BITS;
    e->starts_at = read_difference(c, e->starts_at);
    e->at = read_difference(c, e->at);
    e->seen_s = (uint32_t)read_difference(c, e->seen_s);
    if (state == EPISODE_NONE || state > EPISODE_UNSENT || e->at == TIME_MAX)
        cursor_fail(c);
    e->state = (enum episode_state)state;
    e->origin = (enum episode_origin)origin;
    if (episode_owes_firing(e)) {
        e->caveat = bits & MAY_BE_OPEN_OR_CUT ? CAVEAT_MAY_BE_OPEN : CAVEAT_NONE;
        e->stage = bits & IS_EARLY_OR_UNLISTED ? STAGE_EARLY : STAGE_DUE;
        e->is_unlisted = !episode_may_be_open(e);
    } else {
        e->caveat = state == EPISODE_CLOSED && bits & MAY_BE_OPEN_OR_CUT ? CAVEAT_CUT : CAVEAT_NONE;
        e->stage = STAGE_DUE;
        e->is_unlisted = bits & IS_EARLY_OR_UNLISTED;
    }
    return !c->failed;
}

static bool has_owed_since(const struct ledger_episode *e)
{
    return episode_owed_since(e) || episode_failing_since(e);
}

void ledger_owed_since_put(struct buf *out, const struct ledger_episode *e, dur_ns shift)
{
    put_difference(out, has_owed_since(e) ? add_saturated(e->owed_since, shift) : 0, 0);
    buf_put_c(out, (char)(e->stage == STAGE_FALLEN_BACK));
}

bool ledger_owed_since_read(struct cursor *c, struct ledger_episode *e, dur_ns shift)
{
    int64_t since = read_difference(c, 0);
    e->owed_since = since ? add_saturated(since, shift) : 0;
    if (cursor_u8(c))
        episode_fall_back(e);
    return !c->failed;
}

// ---- summaries ---------------------------------------------------------------------------------

void ledger_summary_put(struct buf *out, const struct ledger_summary *s)
{
    buf_put_c(out, SUMMARY_VERSION);
    buf_put_be(out, s->tag, sizeof(s->tag));
    buf_put_uvarint(out, s->kind_count);
    put_notification(out, &s->last);
    buf_put_uvarint(out, (uint64_t)s->follows);
}

bool ledger_summary_read(struct cursor *c, struct ledger_summary *ret)
{
    uint8_t version = cursor_u8(c);
    if (version == 0 || version > SUMMARY_VERSION)
        cursor_fail(c);
    ret->tag = cursor_u16be(c);
    ret->kind_count = (uint32_t)cursor_uvarint(c);
    ret->last = read_notification(c);
    ret->follows = version > 1 ? (time_ns)cursor_uvarint(c) : 0;
    return !c->failed;
}

// ---- memos -------------------------------------------------------------------------------------

static void replace_memos(struct ledger_record *r, str encoded)
{
    mem_free((char *)r->memos.p);
    r->memos = encoded.n ? str_from(mem_dup(encoded), encoded.n) : (str){0};
}

void ledger_memos_set(struct ledger_record *r, const struct notify_memo *memos, size_t count)
{
    defer(buf_done) struct buf encoded = {0};
    for (size_t i = 0; i < count; i++) {
        put_text(&encoded, memos[i].key);
        put_text(&encoded, memos[i].value);
    }
    replace_memos(r, buf_str(&encoded));
}

str ledger_memo(const struct ledger_record *r, str key)
{
    for (struct cursor c = cursor_from(r->memos); cursor_left(&c) > 0;) {
        bool is_found = str_eq(pb_read_bytes(&c), key);
        str value = pb_read_bytes(&c);
        if (is_found)
            return value;
    }
    return S("");
}

size_t ledger_memos(const struct ledger_record *r, struct arena *mem,
                    const struct notify_memo **ret)
{
    struct buf memos = {0};
    for (struct cursor c = cursor_from(r->memos); cursor_left(&c) > 0;) {
        struct notify_memo memo = {.key = arena_str(mem, pb_read_bytes(&c))};
        memo.value = arena_str(mem, pb_read_bytes(&c));
        buf_put(&memos, str_from(&memo, sizeof(memo)));
    }
    size_t bytes = memos.n;
    *ret = bytes ? memcpy(arena_alloc_raw(mem, bytes), memos.p, bytes) : NULL;
    buf_done(&memos);
    return bytes / sizeof(**ret);
}

// ---- stored records ----------------------------------------------------------------------------

// The episodes' owed_since is stored as a first memo, so that earlier releases can read the record.
// They store that memo again under a later number, which makes it invalid. The record's
// failing_since follows the last episode's entry, where those releases stop reading.
static void put_memos(struct buf *out, const struct ledger_record *r)
{
    defer(buf_done) struct buf times = {0}, memos = {0};
    size_t count = r->count;
    while (count > 0 && !has_owed_since(&r->episodes[count - 1]))
        count--;
    if (count == 0 && !r->failing_since) {
        put_text(out, r->memos);
        return;
    }
    time_ns epoch = env_epoch(r->ledger->opt.env);
    buf_put_uvarint(&times, r->number);
    for (size_t i = 0; i < count; i++)
        ledger_owed_since_put(&times, &r->episodes[i], epoch);
    if (r->failing_since) {
        for (size_t i = count; i < r->count; i++)
            ledger_owed_since_put(&times, &(struct ledger_episode){0}, 0);
        put_difference(&times, r->failing_since, 0);
    }
    put_text(&memos, OWED_MEMO);
    put_text(&memos, buf_str(&times));
    buf_put(&memos, r->memos);
    put_text(out, buf_str(&memos));
}

static void take_owed_memo(const struct ledger *l, struct ledger_record *r)
{
    struct cursor memos = cursor_from(r->memos);
    if (!str_eq(pb_read_bytes(&memos), OWED_MEMO))
        return;
    struct cursor times = cursor_from(pb_read_bytes(&memos));
    r->memos = cursor_rest(&memos);
    if (cursor_uvarint(&times) != r->number)
        return;
    time_ns epoch = env_epoch(l->opt.env);
    for (size_t i = 0; i < r->count && cursor_left(&times) > 0; i++)
        ledger_owed_since_read(&times, &r->episodes[i], -epoch);
    if (cursor_left(&times) > 0)
        r->failing_since = read_difference(&times, 0);
}

void ledger_record_put(struct buf *out, const struct ledger_record *r)
{
    buf_put_c(out, RECORD_VERSION);
    buf_put_uvarint(out, r->number);
    put_text(out, r->key.group_key);
    put_text(out, r->key.receiver);
    put_text(out, r->key.integration);
    buf_put_uvarint(out, r->key.idx);
    buf_put_uvarint(out, (uint32_t)(r->merged_idx + 1));
    buf_put_uvarint(out, r->kind_count);
    put_u64(out, r->destination);
    buf_put_uvarint(out, (uint64_t)r->group_interval);
    int flags = (r->has_intent ? HAS_INTENT : 0) | (r->is_firing ? IS_FIRING : 0) |
                (r->is_escalation ? IS_ESCALATION : 0);
    buf_put_c(out, (char)flags);
    put_notification(out, &r->last);
    put_difference(out, r->log_version, r->last.version);
    put_memos(out, r);
    buf_put_uvarint(out, r->count);
    struct ledger_episode previous = ledger_episode_first(&r->last);
    for (size_t i = 0; i < r->count; i++)
        ledger_episode_put(out, &previous, &r->episodes[i]);
}

static void read_head(struct cursor *c, struct ledger_record *r)
{
    r->number = cursor_uvarint(c);
    r->key.group_key = pb_read_bytes(c);
    r->key.receiver = pb_read_bytes(c);
    r->key.integration = pb_read_bytes(c);
    r->key.idx = (uint32_t)cursor_uvarint(c);
    r->merged_idx = (uint32_t)cursor_uvarint(c) - 1;
    r->kind_count = (uint32_t)cursor_uvarint(c);
    r->destination = cursor_u64le(c);
    r->group_interval = (dur_ns)cursor_uvarint(c);
    uint8_t flags = cursor_u8(c);
    r->has_intent = flags & HAS_INTENT;
    r->is_firing = flags & IS_FIRING;
    r->is_escalation = flags & IS_ESCALATION;
    r->last = read_notification(c);
    r->log_version = read_difference(c, r->last.version);
    r->memos = pb_read_bytes(c);
}

static void read_episodes(struct cursor *c, struct ledger_record *r)
{
    uint64_t count = cursor_uvarint(c);
    if (count > cursor_left(c) / EPISODE_BYTES_MIN) {
        cursor_fail(c);
        return;
    }
    struct ledger_episode e = ledger_episode_first(&r->last);
    r->episodes = mem_array(struct ledger_episode, count);
    while (r->count < count && ledger_episode_read(c, &e)) {
        if (r->count > 0 && e.hash <= r->episodes[r->count - 1].hash)
            break;
        if (r->has_intent)
            episode_note_crash(&e);
        r->episodes[r->count++] = e;
    }
    if (r->count < count || cursor_left(c) > 0)
        cursor_fail(c);
}

const struct ledger_record *ledger_record_peek(struct ledger *l, str bytes, uint32_t *ret_count)
{
    struct cursor c = cursor_from(str_skip(bytes, 1));
    struct ledger_record stored = {0};
    read_head(&c, &stored);
    uint64_t count = cursor_uvarint(&c);
    *ret_count = (uint32_t)MIN(count, bytes.n / EPISODE_BYTES_MIN);
    if (c.failed)
        return NULL;
    l->number = MAX(l->number, stored.number);
    return ledger_find(l, &stored.key, stored.destination);
}

bool ledger_record_load(struct ledger *l, str bytes, struct err *err)
{
    struct cursor c = cursor_from(bytes);
    struct ledger_record stored = {0};
    if (cursor_u8(&c) != RECORD_VERSION)
        return err_set(err, ERR_UNSUPPORTED, "ledger record of an unknown version");
    read_head(&c, &stored);
    read_episodes(&c, &stored);
    take_owed_memo(l, &stored);
    if (c.failed) {
        mem_free(stored.episodes);
        return err_set(err, ERR_SYNTAX, "malformed ledger record");
    }
    struct ledger_record *r = ledger_find(l, &stored.key, stored.destination);
    if (r && r->number >= stored.number) {
        mem_free(stored.episodes);
        return true;
    }
    r = r ? r : ledger_add(l, &stored.key, stored.destination);
    mem_free(r->episodes);
    r->episodes = stored.episodes;
    r->count = stored.count;
    r->destination = stored.destination;
    r->key.idx = stored.key.idx;
    r->merged_idx = stored.merged_idx;
    r->kind_count = stored.kind_count;
    r->group_interval = stored.group_interval;
    r->is_firing = stored.is_firing;
    r->is_escalation = stored.is_escalation;
    r->last = stored.last;
    r->failing_since = stored.failing_since;
    r->log_version = stored.log_version;
    r->number = stored.number;
    bool may_have_paged = ledger_any_episode(r, episode_may_be_open);
    r->no_response_at = may_have_paged ? MONO_NEVER : 0; // the next attempt dates it
    replace_memos(r, stored.memos);
    l->number = MAX(l->number, r->number);
    return true;
}
