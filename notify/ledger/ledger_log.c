// SPDX-License-Identifier: Apache-2.0
// Writes this peer's notifications to the notification log, and learns from the other peers'
// entries.
//
// As in upstream, the peers gossip one log entry per group, receiver and position of an integration
// in that receiver. The entry lists the hashes of the firing and the resolved alerts of the last
// notification. Upstream decides from that entry alone. Tocsin merges each entry into a "record",
// which belongs to a group and a destination and has one "episode" per alert. An episode has the
// alert's startsAt, the time `at` of its last change or notification, and a state such as:
//
//   SENT       The destination shows the alert as firing.
//   OPEN       The destination may show it. The next flush sends "firing" or "resolved" again.
//   RESOLVING  The destination has got "firing", and is owed "resolved".
//   CLOSED     The alert has resolved, and the destination needs nothing more.
//
// Tocsin's own entries also have a summary and the writer's episodes, in a field that upstream
// passes on unread. The summary has a "tag", which is a short hash of the destination. An
// "amendment" is an entry that is rewritten without a notification.
//
// This file solves two problems. An edit may move an integration to another position, so an entry
// has to find its record. And in a partition both sides notify, so this peer has to work out
// whether the destination got "firing" or "resolved" last. Two requests that may have arrived in
// either order have "raced".
#include "notify/ledger/ledger_log.h"

#include "notify/ledger/ledger_wire.h"

// A memo is a key and a value that a log entry carries. Only releases without a ledger write this
// memo. Its value lists the hexadecimal hashes of alerts that were notified and are now muted.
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
    if (!in.has_summary) // upstream's entry has only its timestamp, from which repeats then count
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
    if (entry->firing_count > 0) // the entry must be kept, or a peer would page these alerts again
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
    if (r->key.idx != in->idx)
        return false;

    // While an edit is rolled out, the writer's receiver may have more or fewer integrations of
    // this kind. The same position may then be another destination, which would lose its
    // notification.
    return !in->has_summary || in->summary.kind_count == r->kind_count;
}

// Returns whether the record has already merged this entry, at a time when its integration had the
// entry's position. An edit of the receiver has moved the integration since.
static bool had_position(const struct ledger_record *r, const void *incoming)
{
    const struct incoming *in = incoming;
    bool has_left_position = r->merged_idx == in->idx && r->key.idx != in->idx;
    return has_left_position && r->log_version >= in->entry->version;
}

// Returns whether the episodes of `from` were moved to `to` because a token in the destination's
// URL changed. That has left `from` empty and without a position.
static bool is_rotated(const struct ledger_record *from, const struct ledger_record *to)
{
    if (!to || !ledger_differ_only_in_secrets(from->destination, to->destination))
        return false;
    return from->key.idx == LEDGER_IDX_NONE && from->count == 0;
}

// Returns the record of the destination that the entry's notification went to, or NULL.
static struct ledger_record *find_owner(struct ledger *l, const struct notify_log_key *key,
                                        const struct incoming *in)
{
    // This is the usual case. It comes first because two destinations may have the same tag.
    struct ledger_record *at_position = ledger_search(l, key, has_position, in);
    if (at_position && has_tag(at_position, in))
        return at_position;

    // The writer has the destination at another position, or still has the URL's former token. In
    // the latter case its notification counts for the new URL, which would otherwise repeat it.
    struct ledger_record *tagged = ledger_search(l, key, has_tag, in);
    if (tagged)
        return is_rotated(tagged, at_position) ? at_position : tagged;

    // Upstream notified the first webhook at 10:00, and at 10:05 an edit inserts a new webhook
    // before it. The old entry must not count for the new webhook, which has got nothing yet.
    if (ledger_search(l, key, had_position, in))
        return NULL;

    return at_position; // the writer is upstream, or reaches the same service by another URL
}

// ---- merging -----------------------------------------------------------------------------------

struct merge {
    struct ledger_edit edit;
    time_ns now;
    time_ns sent_at, accepted_at; // the entry's notification, by the writer's clock
    bool knows_local;     // the peer that wrote the entry knew of the record's last notification
    bool has_episodes;    // the entry has episodes, and not only upstream's lists of hashes
    time_ns listed_since; // the entry's notification has listed the episodes from this time on
    bool *is_mentioned;   // for each episode that the record had: whether the entry mentions it
};

// In a partition, the other peer sends "resolved" at 10:00. This peer sends "firing" at 10:01. The
// other peer's next notification is accepted at 10:05, and its entry still has the alert as closed.
// The destination got "firing" last, so taking that entry would leave the alert firing there for
// ever. The startsAt does not matter: a peer that has missed a resolution lists the next episode
// with the former startsAt.
static bool has_fired_after_peers_resolved(const struct merge *m,
                                           const struct ledger_episode *logged,
                                           const struct ledger_episode *e)
{
    if (logged->state != EPISODE_CLOSED || !episode_is_delivered(e))
        return false;
    if (logged->at >= e->at) // "resolved" came last
        return false;

    // The notification at 10:05 is required. Without it, the other peer's clock might merely be
    // behind, and a second "resolved" would be a duplicate.
    bool is_further_notification = sub_saturated(m->sent_at, logged->at) > PLAN_TO_REQUEST_MAX;
    return is_further_notification && e->at < m->accepted_at;
}

// Both sides of a partition flush at 10:05:00. One side sends "resolved", and the other "firing".
// Returns whether these may have arrived in either order. This peer has sent one of the two.
static bool have_raced(const struct merge *m, const struct ledger_episode *resolved,
                       const struct ledger_episode *firing)
{
    if (resolved->state != EPISODE_CLOSED || firing->state != EPISODE_SENT)
        return false;

    // Only a peer that took part sends the correction, or every peer would send one.
    if (!m->edit.record->is_last_own)
        return false;

    // The writer knew of this peer's notification, so its own came later. Clocks that differ by a
    // second only make them look simultaneous, and a correction would be a duplicate.
    if (m->knows_local)
        return false;

    dur_ns gap = sub_saturated(resolved->at, firing->at);
    return gap > -PLAN_TO_REQUEST_MAX && gap < PLAN_TO_REQUEST_MAX;
}

// This peer sends "resolved" at 10:00:10. Another peer knows that, and sends "firing" 5 s later.
// Its clock is 10 s behind, so it logs 10:00:05. By the times alone the episode would stay closed
// here, and the reopened incident would get no "resolved".
static bool has_peer_reopened(const struct merge *m, const struct ledger_episode *logged,
                              const struct ledger_episode *e)
{
    // The episode may also owe a new "firing" after its incident has closed.
    bool is_closed = episode_owes_firing(e) ? !episode_may_be_open(e) : e->state == EPISODE_CLOSED;
    if (!is_closed || logged->state != EPISODE_SENT)
        return false;
    if (!m->has_episodes || !m->knows_local) // the entry does not show the order
        return false;
    if (!m->edit.record->sends_resolved) // the episode has closed without any notification
        return false;
    if (logged->starts_at != e->starts_at) // the startsAt gives the order without this rule
        return false;

    // The entry also repeats episodes of earlier notifications. Those have reopened nothing.
    return logged->at >= m->listed_since;
}

// This peer has listed an alert as firing. Another peer does not know that, so its max_alerts cuts
// the alert's resolution. The receiver would show the alert for ever, unless this peer sends it.
static bool has_peer_cut_needed_resolution(const struct merge *m,
                                           const struct ledger_episode *logged,
                                           const struct ledger_episode *e)
{
    const struct ledger_record *r = m->edit.record;
    if (logged->caveat != CAVEAT_CUT)
        return false;
    if (!r->sends_resolved)
        return false;
    if (!r->has_max_alerts) // a text that is shortened for its size has counted the resolution
        return false;
    bool is_listed_as_firing = episode_awaits_resolution(e) && !e->is_unlisted;
    if (!is_listed_as_firing)
        return false;

    return logged->starts_at >= e->starts_at; // otherwise it was an earlier episode's resolution
}

// Returns the episode as the destination last heard of it. A flush may have seen the alert resolved
// since, but the last notification, which may have raced with a peer's, still listed it as firing.
static struct ledger_episode as_last_notified(const struct ledger_record *r,
                                              const struct ledger_episode *e)
{
    if (e->state != EPISODE_RESOLVING)
        return *e;
    return (struct ledger_episode){.state = EPISODE_SENT,
                                   .starts_at = e->starts_at,
                                   .at = r->last.sent_at,
                                   .is_unlisted = e->is_unlisted};
}

static void merge_episode(struct merge *m, struct ledger_episode logged)
{
    const struct ledger_record *r = m->edit.record;
    struct ledger_episode *e = ledger_edit(&m->edit, logged.hash);
    if (e->state != EPISODE_NONE) // only a known episode is in r->episodes
        m->is_mentioned[e - r->episodes] = true;
    bool is_reopened = has_peer_reopened(m, &logged, e);

    // The writer's clock may be ahead. A time in the future would overrule later changes.
    logged.at = MIN(logged.at, m->now);
    logged.seen_s = MIN(logged.seen_s, ledger_seconds(m->now));

    // The peer's "firing" has, or may have, arrived after this peer's "resolved". It is dated after
    // that "resolved", so that it wins the merge. After a race, "resolved" is also owed again.
    if (is_reopened)
        episode_date_after(&logged, e);
    else if (have_raced(m, e, &logged))
        episode_note_race(&logged, e);

    const struct ledger_episode shown = as_last_notified(r, e);
    if (has_peer_cut_needed_resolution(m, &logged, &shown)) {
        episode_owe_cut_resolution(e, &logged);
        return;
    }

    // This peer's "firing" has, or may have, arrived after the peer's "resolved". The episode is
    // not closed, and the next flush sends the alert's true state.
    if (have_raced(m, &logged, &shown) || has_fired_after_peers_resolved(m, &logged, e)) {
        episode_note_race(e, &logged);
        return;
    }

    // No peer logs a state such as OWED. A damaged entry that has one must not cause a page.
    if (episode_logged_state(&logged) == logged.state)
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

// This peer pages alert A at 10:00. Another peer does not know A, and notifies the group without it
// at 10:05. A receiver that takes each notification for the whole group has now lost A. The episode
// becomes OPEN, so that A is notified again, whether it fires or has resolved.
static void mark_unmentioned_open(struct merge *m)
{
    struct ledger_record *r = m->edit.record;
    for (size_t i = 0; i < r->count; i++) {
        struct ledger_episode *e = &r->episodes[i];
        if (m->is_mentioned[i] || e->state != EPISODE_SENT)
            continue;
        if (e->at > m->sent_at) // the alert has been listed again since that notification
            continue;
        episode_mark_open(e);

        // The peer's entry has replaced this peer's own, so the log no longer has the alert. It is
        // logged again, or no other peer could close its incident.
        r->is_log_stale |= r->is_last_own && m->has_episodes;
    }
}

// Makes the entry's notification the record's last one, from which repeat_interval counts.
static void take_notification(const struct merge *m, const struct incoming *in, time_ns version)
{
    struct ledger_record *r = m->edit.record;
    const struct ledger_notification *last = &in->summary.last;
    dur_ns clock_ahead = sub_saturated(last->sent_at, m->sent_at);
    r->last = (struct ledger_notification){version, m->sent_at,
                                           sub_saturated(last->flush_phase, clock_ahead)};
    r->is_firing = in->entry->firing_count > 0;
    r->is_last_own = false;
    r->no_response_at = 0;
    r->rejections = (struct ledger_rejections){0};
    if (m->sent_at >= r->failing_since)
        ledger_end_failure(r);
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

    if (!m.has_episodes) // the writer is upstream, or the group is too large to log its episodes
        merge_lists(&m, in->entry);
    struct ledger_episode logged = ledger_episode_first(&last);
    while (ledger_episode_read(&in->episodes, &logged))
        merge_episode(&m, logged);
    merge_memos(&m, in->entry, &mem);

    // An amendment names the version of its notification, which the record may know already. The
    // destination has then got nothing new. If such an entry lacks an alert, for example because
    // its writer still owes that alert, notifying the alert again would be a duplicate.
    time_ns version = last.version ? last.version : in->entry->version;
    bool is_new_notification = version > r->last.version;
    if (is_new_notification)
        mark_unmentioned_open(&m);
    ledger_edit_end(&m.edit);
    if (is_new_notification)
        take_notification(&m, in, version);
}

struct ledger_record *ledger_merge(struct ledger *l, const struct notify_log_key *key,
                                   const struct notify_log_entry *entry)
{
    struct incoming in = incoming_from(entry, key->idx);
    struct ledger_record *r = find_owner(l, key, &in);
    if (!r)
        return NULL;
    if (entry->version <= r->log_version) // merging it twice could undo what has happened since
        return NULL;
    merge_entry(r, &in);
    r->log_version = entry->version;
    if (!has_tag(r, &in)) // only its position ties the entry to this record; see had_position
        r->merged_idx = key->idx;
    ledger_changed(r);
    return r;
}

bool ledger_sync(struct ledger_record *r, const struct notify_group *group)
{
    const struct notify_log *log = &r->ledger->opt.log;
    struct notify_log_key key = r->key;
    struct notify_log_entry entry;
    // Upstream up to 0.27 writes some group keys differently, and its entries must be found too.
    // That other spelling does not apply to a record that still has the group key from before an
    // edit.
    if (group && group->group_key_alt.n > 0 && str_eq(key.group_key, group->group_key))
        key.group_key_alt = group->group_key_alt;
    if (!log->find(log->owner, &key, &entry))
        return false;
    if (entry.version > r->log_version)
        ledger_merge(r->ledger, &key, &entry);
    return true;
}

// ---- writing -----------------------------------------------------------------------------------

// A peer that was down learns from the finished episodes in a log entry that its stored alerts have
// resolved. Without them it would page those alerts again. But a busy group has too many to gossip.
//
// Returns a Unix time, and the entry includes the finished episodes that were last seen since then.
// The period is halved until at most LEDGER_LOGGED_FINISHED_MAX of their alerts have left the
// group.
static uint32_t finished_since_s(const struct ledger_record *r)
{
    uint32_t sent_s = ledger_seconds(r->last.sent_at);
    for (uint32_t age_s = ledger_seconds(ledger_finished_kept(r->ledger)); age_s > 0; age_s /= 2) {
        uint32_t since_s = sent_s - MIN(age_s, sent_s);
        size_t count = 0;
        for (size_t i = 0; i < r->count; i++) {
            const struct ledger_episode *e = &r->episodes[i];
            bool has_left_group = e->seen_s < sent_s && !episode_is_open(e);
            count += has_left_group && e->seen_s >= since_s;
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
    // A new notification gets its version from this entry. It names the notification before it, so
    // that a reader can see whether the two have raced.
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
        if (e.state == EPISODE_NONE) // the destination has not heard of the alert
            continue;
        if (!episode_is_open(&e) && e.seen_s < since_s) // it has finished too long ago
            continue;

        // Upstream's peers read only these two lists. They must show what the destination has got,
        // so an alert stays among the firing ones until its "resolved" has been accepted.
        if (episode_is_delivered(&e))
            firing[entry.firing_count++] = e.hash;
        else if (e.state == EPISODE_CLOSED)
            resolved[entry.resolved_count++] = e.hash;

        if (r->count <= LEDGER_LOGGED_MAX) // this limits the size of an entry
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
    if (!r->is_log_stale)
        return;
    if (r->last.version == 0) // there is nothing to amend, and the entry would claim a notification
        return;
    r->ledger->opt.log.forget(
        write_entry(r, group, &(struct notify_log_update){.is_amendment = true}));
}
