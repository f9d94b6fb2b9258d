// SPDX-License-Identifier: Apache-2.0
#include "notify/ledger/ledger_log.h"

#include "notify/ledger/ledger_wire.h"

// The key of a memo in log entries that have no episodes. Its value lists the hashes, in
// hexadecimal, of alerts that were notified and are now muted.
#define MUTED_MEMO  S("tocsin_muted")
#define HASH_DIGITS 16

// The longest time from a notification's plan to its request, unless it waits for a connection.
#define PLAN_TO_REQUEST_MAX DUR_SECONDS(1)

struct incoming {
    const struct notify_log_entry *entry;
    uint32_t idx;
    bool has_summary;
    struct ledger_summary summary;
    struct cursor episodes;
};

static struct incoming incoming_from(const struct notify_log_entry *entry, uint32_t idx)
{
    struct incoming in = {.entry = entry, .idx = idx, .episodes = cursor_from(entry->ledger)};
    in.has_summary = ledger_summary_read(&in.episodes, &in.summary);
    if (!in.has_summary)
        in.summary.last = (struct ledger_notification){0, entry->timestamp, entry->timestamp};
    return in;
}

bool ledger_entry_is_for(const struct notify_log_entry *entry, const struct integration *in)
{
    struct incoming read = incoming_from(entry, 0);
    return read.has_summary && read.summary.tag == ledger_tag(in->destination);
}

bool ledger_entry_is_amendment(const struct notify_log_entry *entry)
{
    return incoming_from(entry, 0).summary.last.version != 0;
}

// The result is the latest of the entry's timestamp and its episodes' times. The timestamp alone is
// too early for an amendment, which keeps the timestamp of the last notification.
time_ns ledger_entry_finished_at(const struct notify_log_entry *entry)
{
    if (entry->firing_count > 0)
        return TIME_MAX;
    struct incoming in = incoming_from(entry, 0);
    struct ledger_episode e = ledger_episode_first(&in.summary.last);
    time_ns at = entry->timestamp;
    while (ledger_episode_read(&in.episodes, &e))
        at = MAX(at, episode_is_open(&e) ? TIME_MAX : e.at);
    return at;
}

// ---- finding an entry's record ------------------------------------------------------------------

static bool has_tag(const struct ledger_record *r, const void *incoming)
{
    const struct incoming *in = incoming;
    return in->has_summary && ledger_tag(r->destination) == in->summary.tag;
}

static bool has_position(const struct ledger_record *r, const void *incoming)
{
    const struct incoming *in = incoming;
    return r->key.idx == in->idx && (!in->has_summary || in->summary.kind_count == r->kind_count);
}

// Returns whether the record has already merged this entry, at a time when its integration had the
// entry's position. An edit of the receiver has moved the integration since.
static bool had_position(const struct ledger_record *r, const void *incoming)
{
    const struct incoming *in = incoming;
    return r->merged_idx == in->idx && r->key.idx != in->idx &&
           r->log_version >= in->entry->version;
}

// Returns whether the episodes of `from` were moved to `to` because a token in the destination's
// URL changed. A peer may still write log entries for the former token.
static bool is_rotated(const struct ledger_record *from, const struct ledger_record *to)
{
    return to && ledger_differ_only_in_secrets(from->destination, to->destination) &&
           from->key.idx == LEDGER_IDX_NONE && from->count == 0;
}

static struct ledger_record *find_owner(struct ledger *l, const struct notify_log_key *key,
                                        const struct incoming *in)
{
    struct ledger_record *at_position = ledger_search(l, key, has_position, in);
    if (at_position && has_tag(at_position, in))
        return at_position;
    struct ledger_record *tagged = ledger_search(l, key, has_tag, in);
    if (tagged)
        return is_rotated(tagged, at_position) ? at_position : tagged;
    return ledger_search(l, key, had_position, in) ? NULL : at_position;
}

// ---- merging -----------------------------------------------------------------------------------

struct merge {
    struct ledger_edit edit;
    time_ns now;
    time_ns sent_at, accepted_at; // the entry's notification, by the writer's clock
    bool knows_local;     // the peer that wrote the entry knew of the record's last notification
    bool has_episodes;    // and not only upstream's lists of hashes
    time_ns listed_since; // by the writer's clock; its notification has listed the later episodes
    bool *is_mentioned;   // for each episode that the record had: whether the entry mentions it
};

// Returns whether a logged "resolved" closes nothing, as this peer sent "firing" after it. During a
// partition the order can be: the other peer sends "resolved" (logged->at), this peer sends
// "firing" (e->at), and a further notification of the other peer is accepted. The third step is
// required, because without it the other peer's clock might merely be behind. The startsAt does not
// matter: a peer that has missed a resolution lists the next episode with the former one.
static bool is_closed_too_early(const struct merge *m, const struct ledger_episode *logged,
                                const struct ledger_episode *e)
{
    return logged->state == EPISODE_CLOSED && episode_is_delivered(e) && logged->at < e->at &&
           e->at < m->accepted_at && sub_saturated(m->sent_at, logged->at) > PLAN_TO_REQUEST_MAX;
}

// Returns whether "resolved" and "firing", of which this peer sent one and another peer the other,
// may have arrived in either order. That happens in a partition, whose sides flush at the same
// moments.
static bool have_crossed(const struct merge *m, const struct ledger_episode *resolved,
                         const struct ledger_episode *firing)
{
    return resolved->state == EPISODE_CLOSED && firing->state == EPISODE_SENT &&
           m->edit.record->is_last_own && !m->knows_local &&
           sub_saturated(resolved->at, firing->at) / PLAN_TO_REQUEST_MAX == 0;
}

// Returns whether the peer has sent "firing" although it knew of the last "resolved". That gives
// their order, whatever the clocks say.
static bool has_reopened(const struct merge *m, const struct ledger_episode *logged,
                         const struct ledger_episode *e)
{
    const struct ledger_record *r = m->edit.record;
    bool is_closed = episode_owes_firing(e) ? !episode_may_be_open(e) : e->state == EPISODE_CLOSED;
    return is_closed && logged->state == EPISODE_SENT && m->has_episodes && m->knows_local &&
           r->sends_resolved && logged->starts_at == e->starts_at && logged->at >= m->listed_since;
}

// Returns whether the peer has left out a resolution, not knowing that this one has listed the
// alert as firing.
static bool was_cut(const struct merge *m, const struct ledger_episode *logged,
                    const struct ledger_episode *e)
{
    const struct ledger_record *r = m->edit.record;
    return logged->caveat == CAVEAT_CUT && r->sends_resolved && r->has_max_alerts &&
           episode_awaits_resolution(e) && !e->is_unlisted && logged->starts_at >= e->starts_at;
}

static void merge_episode(struct merge *m, struct ledger_episode logged)
{
    const struct ledger_record *r = m->edit.record;
    struct ledger_episode *e = ledger_edit(&m->edit, logged.hash);
    if (e->state != EPISODE_NONE)
        m->is_mentioned[e - r->episodes] = true;
    bool is_reopened = has_reopened(m, &logged, e);
    logged.at = MIN(logged.at, m->now);
    logged.seen_s = MIN(logged.seen_s, ledger_seconds(m->now));
    // If the "firing" may have arrived last, the episode is open. Its time is moved past the
    // "resolved", so that later entries that repeat the "resolved" do not close it either.
    if (is_reopened)
        episode_date_after(&logged, e);
    else if (have_crossed(m, e, &logged))
        episode_cross(&logged, e);
    struct ledger_episode shown = *e;
    if (e->state == EPISODE_RESOLVING) // the last notification may have listed it as firing
        shown = (struct ledger_episode){.state = EPISODE_SENT,
                                        .starts_at = e->starts_at,
                                        .at = r->last.sent_at,
                                        .is_unlisted = e->is_unlisted};
    if (was_cut(m, &logged, &shown))
        episode_owe_cut_resolution(e, &logged);
    else if (have_crossed(m, &logged, &shown) || is_closed_too_early(m, &logged, e))
        episode_cross(e, &logged);
    else if (episode_logged_state(&logged) == logged.state)
        episode_merge(e, logged);
}

static void merge_hash(struct merge *m, uint64_t hash, enum episode_state state)
{
    merge_episode(m, (struct ledger_episode){.hash = hash,
                                             .starts_at = TIME_UNSET,
                                             .at = m->sent_at,
                                             .seen_s = ledger_seconds(m->sent_at),
                                             .state = state});
}

static void merge_lists(struct merge *m, const struct notify_log_entry *entry)
{
    for (size_t i = 0; i < entry->firing_count; i++)
        merge_hash(m, entry->firing[i], EPISODE_SENT);
    for (size_t i = 0; i < entry->resolved_count; i++)
        merge_hash(m, entry->resolved[i], EPISODE_CLOSED);
}

static void merge_muted_memo(struct merge *m, str text)
{
    for (; text.n >= HASH_DIGITS; text = str_skip(text, HASH_DIGITS)) {
        uint64_t hash = 0;
        for (size_t i = 0; i < HASH_DIGITS; i++)
            hash = hash << 4 | ((uint64_t)char_hex(text.p[i]) & 15);
        merge_hash(m, hash, EPISODE_OPEN);
    }
}

static void merge_memos(struct merge *m, const struct notify_log_entry *entry, struct arena *mem)
{
    struct notify_memo *memos = arena_array(mem, struct notify_memo, entry->memo_count + 1);
    size_t count = 0;
    for (size_t i = 0; i < entry->memo_count; i++) {
        if (str_eq(entry->memos[i].key, MUTED_MEMO))
            merge_muted_memo(m, entry->memos[i].value);
        else
            memos[count++] = entry->memos[i];
    }
    ledger_memos_set(m->edit.record, memos, count);
}

// Marks sent episodes that the log entry does not mention as EPISODE_OPEN. The peer that wrote the
// entry has forgotten them or never knew them, so its notification left them out. Each of these
// alerts must be notified again, whether it fires or has resolved.
static void doubt_unmentioned(struct merge *m)
{
    struct ledger_record *r = m->edit.record;
    for (size_t i = 0; i < r->count; i++) {
        struct ledger_episode *e = &r->episodes[i];
        if (m->is_mentioned[i] || e->state != EPISODE_SENT || e->at > m->sent_at)
            continue;
        episode_mark_open(e);
        r->is_log_stale |= r->is_last_own && m->has_episodes; // no other entry has it now
    }
}

static void merge_entry(struct ledger_record *r, struct incoming *in)
{
    defer(arena_done) struct arena mem = {0};
    struct ledger_notification last = in->summary.last;
    struct merge m = {.edit.record = r, .now = env_now(r->ledger->opt.env)};
    m.accepted_at = in->entry->timestamp;
    m.sent_at = MIN(last.sent_at, m.accepted_at);
    m.knows_local = in->summary.follows == r->last.version;
    m.is_mentioned = arena_array(&mem, bool, r->count + 1);
    m.has_episodes = cursor_left(&in->episodes) > 0;
    m.listed_since = sub_saturated(last.sent_at, PLAN_TO_REQUEST_MAX);
    if (!m.has_episodes)
        merge_lists(&m, in->entry);
    struct ledger_episode logged = ledger_episode_first(&last);
    while (ledger_episode_read(&in->episodes, &logged))
        merge_episode(&m, logged);
    merge_memos(&m, in->entry, &mem);
    time_ns version = last.version ? last.version : in->entry->version;
    // This is false if the entry only amends the entry of a notification that the record already
    // knows.
    bool is_new_notification = version > r->last.version;
    if (is_new_notification)
        doubt_unmentioned(&m);
    ledger_edit_end(&m.edit);
    if (!is_new_notification)
        return;

    dur_ns clock_ahead = sub_saturated(last.sent_at, m.sent_at);
    r->last = (struct ledger_notification){version, m.sent_at,
                                           sub_saturated(last.flush_phase, clock_ahead)};
    r->is_firing = in->entry->firing_count > 0;
    r->is_last_own = false;
    r->no_response_at = 0;
    r->rejections = (struct ledger_rejections){0};
}

struct ledger_record *ledger_merge(struct ledger *l, const struct notify_log_key *key,
                                   const struct notify_log_entry *entry)
{
    struct incoming in = incoming_from(entry, key->idx);
    struct ledger_record *r = find_owner(l, key, &in);
    if (!r || entry->version <= r->log_version)
        return NULL;
    merge_entry(r, &in);
    r->log_version = entry->version;
    if (!has_tag(r, &in))
        r->merged_idx = key->idx;
    ledger_changed(r);
    return r;
}

bool ledger_sync(struct ledger_record *r, const struct notify_group *group)
{
    const struct notify_log *log = &r->ledger->opt.log;
    struct notify_log_key key = r->key;
    struct notify_log_entry entry;
    if (group && group->group_key_alt.n > 0 && str_eq(key.group_key, group->group_key))
        key.group_key_alt = group->group_key_alt;
    if (!log->find(log->owner, &key, &entry))
        return false;
    if (entry.version > r->log_version)
        ledger_merge(r->ledger, &key, &entry);
    return true;
}

// ---- writing -----------------------------------------------------------------------------------

// Returns a Unix time: the log entry includes the finished episodes whose alerts a flush has seen
// since then. The time is chosen so that at most LEDGER_LOGGED_FINISHED_MAX of them have left the
// group. A peer that was down learns from these episodes that its stored alerts have resolved.
static uint32_t finished_since_s(const struct ledger_record *r)
{
    uint32_t sent_s = ledger_seconds(r->last.sent_at);
    for (uint32_t age_s = ledger_seconds(ledger_finished_kept(r->ledger)); age_s > 0; age_s /= 2) {
        uint32_t since_s = sent_s - MIN(age_s, sent_s);
        size_t count = 0;
        for (size_t i = 0; i < r->count; i++) {
            const struct ledger_episode *e = &r->episodes[i];
            count += e->seen_s >= since_s && e->seen_s < sent_s && !episode_is_open(e);
        }
        if (count <= LEDGER_LOGGED_FINISHED_MAX)
            return since_s;
    }
    return sent_s;
}

static struct notify_log_entry make_entry(const struct ledger_record *r, bool is_amendment,
                                          struct arena *mem)
{
    uint64_t *firing = arena_alloc_raw(mem, (r->count + 1) * sizeof(*firing));
    uint64_t *resolved = arena_alloc_raw(mem, (r->count + 1) * sizeof(*resolved));
    struct notify_log_entry entry = {.firing = firing, .resolved = resolved};
    entry.memo_count = ledger_memos(r, mem, &entry.memos);
    struct ledger_summary summary = {ledger_tag(r->destination), r->kind_count, r->last, 0};
    if (!is_amendment) {
        summary.follows = r->last.version;
        summary.last.version = 0;
    }
    struct buf bytes = {.mem = mem};
    ledger_summary_put(&bytes, &summary);

    uint32_t since_s = finished_since_s(r);
    struct ledger_episode previous = ledger_episode_first(&r->last);
    for (size_t i = 0; i < r->count; i++) {
        struct ledger_episode e = episode_as_logged(r->episodes[i]);
        if (e.state == EPISODE_NONE || (!episode_is_open(&e) && e.seen_s < since_s))
            continue;
        if (episode_is_delivered(&e))
            firing[entry.firing_count++] = e.hash;
        else if (e.state == EPISODE_CLOSED)
            resolved[entry.resolved_count++] = e.hash;
        if (r->count <= LEDGER_LOGGED_MAX)
            ledger_episode_put(&bytes, &previous, &e);
    }
    entry.ledger = buf_str(&bytes);
    return entry;
}

static struct notify_log_write *write_entry(struct ledger_record *r,
                                            const struct notify_group *group,
                                            struct notify_log_update *update)
{
    const struct notify_log *log = &r->ledger->opt.log;
    defer(arena_done) struct arena mem = {0};
    update->entry = make_entry(r, update->is_amendment, &mem);
    update->expiry = MAX(mul_saturated(group->repeat_interval, 2), ledger_finished_kept(r->ledger));
    r->is_log_stale = false;
    r->logged_at = env_now(r->ledger->opt.env);
    ledger_changed(r);
    return log->write(log->owner, &r->key, update, &r->log_version);
}

struct notify_log_write *ledger_log_notification(struct ledger_record *r,
                                                 const struct notify_group *group,
                                                 notify_logged_fn *on_logged, void *owner)
{
    struct notify_log_write *write =
        write_entry(r, group, &(struct notify_log_update){.on_logged = on_logged, .owner = owner});
    r->last.version = r->log_version;
    return write;
}

void ledger_log_amendment(struct ledger_record *r, const struct notify_group *group)
{
    if (r->is_log_stale && r->last.version != 0)
        r->ledger->opt.log.forget(
            write_entry(r, group, &(struct notify_log_update){.is_amendment = true}));
}
