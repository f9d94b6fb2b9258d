// SPDX-License-Identifier: Apache-2.0
// The de-duplication decision: what the log says was told, against what is true now.
#include <inttypes.h>

#include "base/core/sort.h"
#include "base/text/digest.h"
#include "notify/stages.h"

uint64_t *sort_hashes(const uint64_t *hashes, size_t count, struct arena *mem)
{
    uint64_t *sorted = arena_array(mem, uint64_t, count + 1);
    if (count)
        memcpy(sorted, hashes, count * sizeof(*sorted));
    sort_by_hash(sorted, count, sizeof(*sorted));
    return sorted;
}

bool has_hash(const uint64_t *sorted, size_t count, uint64_t hash)
{
    size_t from = 0, to = count;
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        if (sorted[middle] == hash)
            return true;
        if (sorted[middle] < hash)
            from = middle + 1;
        else
            to = middle;
    }
    return false;
}

bool hashes_are_subset(const uint64_t *part, size_t part_count, const uint64_t *whole,
                       size_t whole_count, struct arena *scratch)
{
    if (part_count == 0)
        return true;
    if (whole_count == 0)
        return false;
    struct arena_mark mark = arena_mark(scratch);
    const uint64_t *sorted = sort_hashes(whole, whole_count, scratch);
    bool is_subset = true;
    for (size_t i = 0; i < part_count && is_subset; i++)
        is_subset = has_hash(sorted, whole_count, part[i]);
    arena_rewind(scratch, mark);
    return is_subset;
}

// What an entry has as firing, for the quiet ones among many alerts.
struct known {
    const uint64_t *sorted; // NULL: nothing, or nobody asks
    size_t count;
};

static struct known known_to(const struct notify_log_entry *entry,
                             const struct notify_alerts *alerts, struct arena *mem)
{
    bool is_asked = false;
    for (size_t i = 0; i < alerts->count && !is_asked; i++)
        is_asked = alerts->items[i].is_unconfirmed || alerts->items[i].is_end_told;
    if (!is_asked || !entry)
        return (struct known){0};
    return (struct known){sort_hashes(entry->firing, entry->firing_count, mem),
                          entry->firing_count};
}

static bool is_left_out(const struct notify_alert *a, const struct known *known)
{
    return (a->is_unconfirmed || a->is_end_told) && !has_hash(known->sorted, known->count, a->hash);
}

void stage_leave_out(struct notify_alerts *alerts, const struct notify_log_entry *entry,
                     struct arena *scratch)
{
    struct arena_mark mark = arena_mark(scratch);
    struct known known = known_to(entry, alerts, scratch);
    size_t kept = 0;
    for (size_t i = 0; i < alerts->count; i++) {
        if (is_left_out(&alerts->items[i], &known))
            continue;
        if (kept < i) {
            struct notify_alert left_out = alerts->items[kept];
            alerts->items[kept] = alerts->items[i];
            alerts->items[i] = left_out;
        }
        kept++;
    }
    alerts->left_out = alerts->items + kept;
    alerts->left_out_count = alerts->count - kept;
    alerts->count = kept;
    arena_rewind(scratch, mark);
}

static void put_resolved(struct news *t, const struct notify_alerts *alerts,
                         const struct known *known, bool is_end_owed)
{
    for (size_t i = 0; i < alerts->count; i++) {
        const struct notify_alert *a = &alerts->items[i];
        if (!a->is_resolved || a->is_end_owed != is_end_owed || is_left_out(a, known))
            continue;
        t->resolved[t->resolved_count++] = a->hash;
        if (is_end_owed)
            t->end_owed_since = MAX(t->end_owed_since, a->starts_at.t);
    }
}

struct news news_from(const struct notify_alerts *alerts, const struct notify_log_entry *entry,
                      uint64_t *hashes, struct arena *scratch)
{
    struct news t = {.firing = hashes};
    struct arena_mark mark = arena_mark(scratch);
    struct known known = known_to(entry, alerts, scratch);
    for (size_t i = 0; i < alerts->count; i++) {
        const struct notify_alert *a = &alerts->items[i];
        if (a->is_resolved || is_left_out(a, &known))
            continue;
        t.firing[t.firing_count++] = a->hash;
        t.unconfirmed_count += a->is_unconfirmed;
        if (a->is_start_owed)
            t.start_owed_since = MAX(t.start_owed_since, a->starts_at.t);
    }
    t.resolved = t.firing + t.firing_count;
    put_resolved(&t, alerts, &known, true);
    t.owed_end_count = t.resolved_count;
    put_resolved(&t, alerts, &known, false);
    arena_rewind(scratch, mark);
    return t;
}

void news_keep_ends(struct news *news, const struct notify_alerts *alerts,
                    const struct notify_log_entry *before, struct arena *mem)
{
    size_t firing = news->firing_count, resolved = news->resolved_count;
    size_t mentioned_count = firing + resolved;
    uint64_t *mentioned = arena_array(mem, uint64_t, mentioned_count + alerts->left_out_count + 1);
    memcpy(mentioned, news->firing, firing * sizeof(*mentioned));
    memcpy(mentioned + firing, news->resolved, resolved * sizeof(*mentioned));
    for (size_t i = 0; i < alerts->left_out_count; i++) {
        const struct notify_alert *a = &alerts->left_out[i];
        if (a->is_unconfirmed && before->timestamp < a->starts_at.t)
            mentioned[mentioned_count++] = a->hash;
    }
    sort_by_hash(mentioned, mentioned_count, sizeof(*mentioned));

    uint64_t *all = arena_array(mem, uint64_t, resolved + NEWS_ENDS_KEPT_MAX);
    size_t count = resolved;
    memcpy(all, news->resolved, resolved * sizeof(*all));
    for (size_t i = 0; i < before->resolved_count && count < resolved + NEWS_ENDS_KEPT_MAX; i++) {
        if (!has_hash(mentioned, mentioned_count, before->resolved[i]))
            all[count++] = before->resolved[i];
    }
    news->resolved = all;
    news->resolved_count = count;
}

// An end that may be owed, and that the log does not have as told.
static bool owes_end(const struct dedup_input *in, const struct news *t, struct arena *scratch)
{
    const struct notify_log_entry *e = in->entry;
    if (!in->send_resolved || t->owed_end_count == 0)
        return false;
    return !e || e->timestamp < t->end_owed_since ||
           !hashes_are_subset(t->resolved, t->owed_end_count, e->resolved, e->resolved_count,
                              scratch);
}

// Upstream's table (DedupStage.needsUpdate), first match wins. A group without firing alerts is
// announced even with send_resolved off: the log must learn that nothing fires any more.
static enum notify_reason compare_with_entry(const struct dedup_input *in, const struct news *t,
                                             struct arena *scratch)
{
    const struct notify_log_entry *e = in->entry;
    if ((t->start_owed_since && e->timestamp < t->start_owed_since) ||
        !hashes_are_subset(t->firing, t->firing_count, e->firing, e->firing_count, scratch))
        return e->firing_count == 0 ? NOTIFY_FIRST : NOTIFY_NEW_ALERTS;
    if (t->firing_count == 0)
        return e->firing_count > 0 || owes_end(in, t, scratch) ? NOTIFY_ALL_RESOLVED : NOTIFY_NONE;
    if (in->send_resolved &&
        !hashes_are_subset(t->resolved, t->resolved_count, e->resolved, e->resolved_count, scratch))
        return NOTIFY_SOME_RESOLVED;
    if (in->send_resolved && t->owed_end_count > 0 && e->timestamp < t->end_owed_since)
        return NOTIFY_SOME_RESOLVED; // the entry has all of the ends, but one of an earlier time
    bool is_known_to_fire = t->unconfirmed_count < t->firing_count;
    if (is_known_to_fire && e->timestamp < sub_saturated(in->now, in->repeat_interval))
        return NOTIFY_REPEAT;
    return NOTIFY_NONE;
}

enum notify_reason stage_dedup_news(const struct dedup_input *in, const struct news *news,
                                    struct arena *scratch)
{
    if (in->entry)
        return compare_with_entry(in, news, scratch);
    if (news->firing_count > 0)
        return NOTIFY_FIRST;
    return owes_end(in, news, scratch) ? NOTIFY_ALL_RESOLVED : NOTIFY_NONE;
}

enum notify_reason stage_dedup(const struct dedup_input *in, struct arena *scratch)
{
    struct arena_mark mark = arena_mark(scratch);
    const struct notify_alerts alerts = {.items = (struct notify_alert *)in->alerts,
                                         .count = in->count};
    uint64_t *hashes = arena_array(scratch, uint64_t, in->count + 1);
    struct news news = news_from(&alerts, in->entry, hashes, scratch);
    enum notify_reason reason = stage_dedup_news(in, &news, scratch);
    arena_rewind(scratch, mark);
    return reason;
}

// ---- the key of a message ----------------------------------------------------------------------

#define KEY_BYTES 16

struct fact {
    uint64_t hash;
    time_ns since;
    bool is_resolved;
};

static void put_text(struct buf *out, str s) // so that no two lists of texts look the same
{
    buf_put_u64(out, s.n);
    buf_put_c(out, ':');
    buf_put(out, s);
}

static void put_facts(struct buf *out, const struct notify_log_entry *entry,
                      const struct notify_alert *alerts, size_t count)
{
    struct arena *mem = out->mem;
    struct fact *facts = arena_array(mem, struct fact, count + 1);
    size_t known_count = entry ? entry->resolved_count : 0, n = 0;
    const uint64_t *known = sort_hashes(entry ? entry->resolved : NULL, known_count, mem);
    for (size_t i = 0; i < count; i++) {
        const struct notify_alert *a = &alerts[i];
        if (!a->is_resolved || !has_hash(known, known_count, a->hash))
            facts[n++] = (struct fact){a->hash, a->starts_at.t, a->is_resolved};
    }
    sort_by_hash(facts, n, sizeof(*facts));
    for (size_t i = 0; i < n; i++) {
        buf_put_c(out, facts[i].is_resolved ? '-' : '+');
        buf_put_hex64(out, facts[i].hash);
        buf_put_i64(out, facts[i].since);
    }
}

str message_key(const struct notify_log_key *key, const struct notify_log_entry *entry,
                const struct notify_alert *alerts, size_t count, struct arena *mem)
{
    uint8_t digest[SHA256_BYTES];
    defer(arena_done) struct arena scratch = {0};
    struct buf facts = {.mem = &scratch}, hex = {.mem = mem};
    put_text(&facts, key->group_key);
    put_text(&facts, key->receiver);
    put_text(&facts, key->integration);
    buf_printf(&facts, "%" PRIu32 " %" PRId64, key->idx, entry ? entry->version : 0);
    put_facts(&facts, entry, alerts, count);
    sha256(buf_str(&facts), digest);
    buf_put_hex(&hex, str_from(digest, KEY_BYTES));
    return buf_str(&hex);
}
