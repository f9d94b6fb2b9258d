// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/wiring/am_history.h"

#include "base/core/memory/alloc.h"

// A notification's event lists its unchanged alerts only until it has this many alerts in all.
#define UNCHANGED_MEMBERS_MAX 100
// A notification with more alerts than this gets a signature (a Bloom filter of their labels) with
// all bits set. It would have nearly all set anyway.
#define SIGNED_MEMBERS_MAX 32

// ---- lifecycle and peers ------------------------------------------------------------------------

static void on_changed(void *owner)
{
    struct am_history *h = owner;
    if (h->sync)
        history_sync_announce(h->sync);
}

static bool has_peers(void *owner)
{
    const struct am_history *h = owner;
    return h->sync && channel_peer_count(h->channel) > 0;
}

void am_history_start(struct am *am)
{
    const struct am_options *o = &am->opt;
    if (!(o->has_real_files || o->has_history_in_memory) || o->history_retention <= 0)
        return;
    struct am_history *h = am->history = mem_new(struct am_history);
    h->peer = o->cluster_name.n ? o->cluster_name : o->hostname;
    h->store = history_new(&(struct history_options){
        .env = am->env,
        .db = {.directory = o->has_real_files ? arena_c(&am->mem, o->storage_path) : NULL,
               .peer = h->peer,
               .retention = o->history_retention,
               .bytes_max = (uint64_t)o->history_bytes_max,
               .seed = env_random(am->env)},
        .on_changed = on_changed,
        .has_peers = has_peers,
        .owner = h,
    });
}

void am_history_loaded_state(struct am *am, const struct journal_report *report)
{
    if (am->history && am->opt.has_real_files &&
        report->snapshot_records + report->journal_records > 0)
        history_expect_file(am->history->store);
}

static void broadcast(void *owner, str records)
{
    channel_broadcast(((struct am_history *)owner)->channel, records);
}

static void send_to(void *owner, str peer, str records)
{
    channel_send_message(((struct am_history *)owner)->channel, peer, records);
}

static bool next_record(void *owner, struct map_walk *walk, struct channel_record *ret)
{
    *ret = (struct channel_record){.bytes = history_sync_have(((struct am_history *)owner)->sync)};
    return walk->at++ == 0;
}

static bool receive(void *owner, const struct channel_source *from, str records,
                    size_t *ret_changed, struct err *err)
{
    *ret_changed = 0;
    return history_sync_receive(((struct am_history *)owner)->sync, from->peer, records, err);
}

void am_history_join(struct am *am)
{
    static const struct channel_ops OPS = {.next = next_record, .merge = receive};
    struct am_history *h = am->history;
    if (!h || am->gossip.withholds_alerts)
        return;
    h->channel = cluster_channel(am->cluster, &(struct channel_options){
                                                  .key = S("his"),
                                                  .priority = CHANNEL_LOW,
                                                  .capability = CHANNEL_HISTORY,
                                                  .is_private = true,
                                                  .ops = &OPS,
                                                  .owner = h,
                                              });
    h->sync =
        history_sync_new(&(struct history_sync_options){am->env, h->store, broadcast, send_to, h});
}

void am_history_free(struct am *am)
{
    if (!am->history)
        return;
    history_sync_free(am->history->sync);
    history_free(am->history->store);
    arena_done(&am->history->scratch);
    mem_free(take(&am->history));
}

// ---- events ------------------------------------------------------------------------------------

// Returns the arena for a new event, or NULL if the history does not accept one of this kind.
static struct arena *begin_event(struct am *am, enum history_kind kind)
{
    if (!am->history || !history_admits(am->history->store, kind))
        return NULL;
    arena_clear(&am->history->scratch);
    return &am->history->scratch;
}

// Records that an alert has begun to fire or has ended. The start of an alert that was loaded from
// disk is skipped: it was recorded before the restart, or will be recorded together with its end.
void am_history_episode(struct am *am, struct alert *a, struct alert_episode episode)
{
    if (am->history && !(a->is_restored && episode.outcome == OUTCOME_FIRING))
        history_put_episode(am->history->store, a, episode, alerts_numbers_end(am->alerts));
}

void am_history_peer_episode(void *owner, struct alert *copy, time_ns began_at)
{
    const struct am *am = owner;
    if (am->history)
        history_merge_start(am->history->store, copy, began_at);
}

void am_history_ack(struct am *am, const struct ack *ack)
{
    bool is_by_user = ack->state != ACK_RESOLVED || ack->author.name.n > 0;
    struct arena *mem = is_by_user ? begin_event(am, HISTORY_ACK) : NULL;
    if (!mem)
        return;
    history_put(am->history->store,
                &(struct history_event){
                    .kind = HISTORY_ACK,
                    .subject = ack->labels->fingerprint,
                    .time = ack->version,
                    .labels = history_labels_of(ack->labels, mem),
                    .outcome = ack->state == ACK_UNDONE ? S("undone") : S("acknowledged"),
                    .id = ack->id,
                    .ends_at = ack->state == ACK_UNDONE ? 0 : MAX(ack->ends_at, ack->version),
                    .created_by = ack->author.name,
                    .user = ack->author.user,
                    .comment = ack->comment,
                });
}

// Changes from before this process started are skipped, since a peer's full state has many of them.
void am_history_silence(struct am *am, const struct silence *s, str expired_by)
{
    struct arena *mem = s->updated_at < am->started_at ? NULL : begin_event(am, HISTORY_SILENCE);
    if (!mem)
        return;
    struct history_labels_writer labels = {.mem = mem};
    struct buf matchers = {.mem = mem, .max = (size_t)2 * HISTORY_TEXT_BYTES_MAX};
    for (size_t i = 0; s->set_count > 0 && i < s->sets[0].count; i++) {
        const struct matcher *m = &s->sets[0].items[i];
        if (m->op == MATCH_EQ)
            history_labels_add(&labels, m->name, m->value);
    }
    if (s->set_count > 0)
        buf_put_matchers(&matchers, &s->sets[0]);
    bool is_expired = s->ends_at <= s->updated_at;
    history_put(am->history->store, &(struct history_event){
                                        .kind = HISTORY_SILENCE,
                                        .subject = xxh64(s->id),
                                        .time = s->updated_at,
                                        .labels = buf_str(&labels.out),
                                        .outcome = is_expired ? S("expired") : S("saved"),
                                        .id = s->id,
                                        .starts_at = s->starts_at,
                                        .ends_at = s->ends_at,
                                        .matchers = buf_str(&matchers),
                                        .created_by = s->created_by,
                                        .user = is_expired ? expired_by : s->user,
                                        .comment = s->comment,
                                    });
}

// ---- mutings -----------------------------------------------------------------------------------

// If several silences match, the lowest ID is used, so that all peers name the same one.
static void describe_silence(struct am *am, const struct labels *labels, struct history_event *e)
{
    struct silence_ids ids;
    silences_mutes(am->silences, (struct labels *)labels, &ids);
    for (size_t i = 0; i < ids.count; i++) {
        if (i == 0 || str_cmp(ids.items[i], e->id) < 0)
            e->id = ids.items[i];
    }
    const struct silence *s = silences_find(am->silences, e->id);
    e->cause = S("silence");
    if (!s)
        return;
    e->ends_at = s->ends_at;
    e->created_by = s->created_by;
    e->user = s->user;
    e->comment = s->comment;
}

static void describe_inhibition(struct am *am, const struct labels *labels, struct arena *mem,
                                struct history_event *e)
{
    struct inhibit_hit hit;
    e->cause = S("inhibition");
    if (am->runtime && inhibitor_mutes(am->runtime->inhibitor, labels, e->time, &hit))
        e->inhibited_by = history_labels_of(hit.source->labels, mem);
}

static void describe_intervals(struct am *am, const struct route *route, struct arena *mem,
                               struct history_event *e)
{
    struct str_list names = muting_intervals(route, am->env, e->time, mem);
    struct buf text = {.mem = mem};
    for (size_t i = 0; i < names.count; i++)
        buf_printf(&text, "%s%.*s", i ? ", " : "", STR(names.items[i]));
    e->cause = S("time interval");
    e->intervals = buf_str(&text);
    e->receiver = route->receiver->name;
}

void am_history_muted(void *owner, const struct route *route, const struct labels *labels,
                      enum notify_suppression how)
{
    struct am *am = owner;
    time_ns now = env_now(am->env);
    const struct alert *a = alerts_find(am->alerts, labels);
    struct arena *mem = a && !alert_is_resolved(a, now) ? begin_event(am, HISTORY_MUTED) : NULL;
    if (!mem)
        return;
    struct history_event e = {.kind = HISTORY_MUTED,
                              .subject = labels->fingerprint,
                              .time = now,
                              .other_time = alert_changed_at(a, now),
                              .labels = history_labels_of(labels, mem),
                              .starts_at = a->starts_at.t};
    if (how == SUPPRESSED_SILENCE)
        describe_silence(am, labels, &e);
    else if (how == SUPPRESSED_INHIBITION)
        describe_inhibition(am, labels, mem, &e);
    else
        describe_intervals(am, route, mem, &e);
    history_put(am->history->store, &e);
}

// ---- notifications -----------------------------------------------------------------------------

static bool have_all(const struct notify_alerts *alerts, str name, str value)
{
    for (size_t i = 0; i < alerts->count; i++) {
        const struct notify_alert *a = &alerts->items[i];
        if (role_is_fact(a->role) && !str_eq(labels_value(a->labels, name, NULL), value))
            return false;
    }
    return true;
}

static str shared_labels(const struct notify_alerts *alerts, struct arena *mem)
{
    struct history_labels_writer shared = {.mem = mem};
    const struct labels *first = alerts->items[0].labels;
    for (size_t i = 0; i < first->count; i++) {
        if (have_all(alerts, labels_name_at(first, i), labels_value_at(first, i)))
            history_labels_add(&shared, labels_name_at(first, i), labels_value_at(first, i));
    }
    return buf_str(&shared.out);
}

static uint64_t signature_of(const struct labels *labels)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < labels->count; i++)
        bits |= history_label_signature(labels_name_at(labels, i), labels_value_at(labels, i));
    return bits;
}

static bool has_mixed_names(const struct history_event *e)
{
    return history_labels_value(e->labels, S("alertname")).n == 0;
}

// Returns false if the set has the alert's name already.
static bool add_name(const struct am *am, struct map *names, const struct labels *labels)
{
    uint64_t hash =
        hash_seeded(am->labels.symbols.seed, labels_value(labels, S("alertname"), NULL));
    if (map_find(names, hash, map_eq_any, NULL))
        return false;
    map_insert(names, hash, names);
    return true;
}

// Counts the notification's alerts whose role is from `first` to `last`, and appends them to
// `members` until that lists count_max alerts. Beyond that it appends one alert of each further
// name, for the summary.
static void add_members(const struct am *am, struct history_event *e, struct buf *members,
                        const struct notify_alerts *alerts, enum notify_role first,
                        enum notify_role last, size_t count_max)
{
    defer(map_done) struct map names = {0};
    bool is_mixed = has_mixed_names(e);
    for (size_t i = 0; i < alerts->count; i++) {
        const struct notify_alert *a = &alerts->items[i];
        size_t count = members->n / HISTORY_MEMBER_BYTES;
        if (a->role < first || a->role > last)
            continue;
        ++*(a->is_resolved ? &e->resolved_count : &e->firing_count);
        e->unlisted_count += a->is_cut && e->kind == HISTORY_DELIVERED;
        bool is_new_name =
            is_mixed && count < HISTORY_MEMBERS_MAX && add_name(am, &names, a->labels);
        if (count >= count_max && !is_new_name)
            continue;
        history_members_add(members,
                            (struct history_member){a->labels->fingerprint, a->is_resolved});
        e->signature |= count < SIGNED_MEMBERS_MAX ? signature_of(a->labels) : UINT64_MAX;
    }
}

static str integration_name(str kind, uint32_t idx, struct arena *mem)
{
    return arena_printf(mem, "%.*s[%u]", STR(kind), idx);
}

static str role_of(const struct notify_group *group)
{
    if (group->is_test)
        return S(HISTORY_ROLE_TEST);
    if (!group->is_escalation_or_fallback)
        return S("direct");
    return group->put_fallback_reason ? S("fallback") : S("escalation");
}

static time_ns newest_start_of(const struct notify_alerts *alerts)
{
    time_ns newest = TIME_MIN;
    for (size_t i = 0; i < alerts->count; i++) {
        if (alerts->items[i].role == ROLE_NEW_FIRING)
            newest = MAX(newest, alerts->items[i].changed_at);
    }
    return newest;
}

// A page is identified by the newest of the alerts that it is the first to list. Suppose that the
// pager gets alert A at 10:00 and alert B at 10:05. The chat is down, and gets both at 10:14. That
// delivery belongs to the page of B. A repeat has no new alert, so its newest alert identifies it.
static uint64_t page_of(const struct attempt_report *report)
{
    bool is_repeat = notify_reason_as_upstream(report->reason) == NOTIFY_REPEAT;
    enum notify_role last = is_repeat ? ROLE_FIRING : ROLE_LATE_FIRING;
    const struct notify_alert *newest = NULL;
    for (size_t i = 0; i < report->alerts->count; i++) {
        const struct notify_alert *a = &report->alerts->items[i];
        if (a->role > last)
            continue;
        if (!newest || a->starts_at.t > newest->starts_at.t)
            newest = a;
    }
    return newest ? hash_mix(newest->hash, (uint64_t)newest->starts_at.t) : 0;
}

void am_history_attempt(struct am *am, const struct attempt_report *report)
{
    const struct notify_result *result = report->result;
    enum history_kind kind = result->is_delivered ? HISTORY_DELIVERED : HISTORY_FAILED;
    struct arena *mem = begin_event(am, kind);
    if (!mem)
        return;
    struct history_event e = {
        .kind = kind,
        .subject = report->notification_id,
        .time = env_now(am->env),
        .labels = shared_labels(report->alerts, mem),
        .cause = notify_reason_str(report->reason),
        .route = xxh64(report->group->route_id),
        .role = role_of(report->group),
        .id = report->key,
        .peer = am->history->peer,
        .receiver = report->group->receiver,
        .integration =
            integration_name(report->integration->ops->name, report->integration->idx, mem),
        .group_labels = history_labels_of(report->group->group_labels, mem),
    };
    if (result->is_delivered) {
        e.attempts = report->number;
        e.page = page_of(report);
        e.integration_count = report->group->integration_count;
        e.outcome = am->shadow ? S("not sent") : S("");
    } else {
        // If a request hangs from 10:00 to 10:05, the notification is late since 10:00.
        e.other_time = e.time;
        e.time = MIN(report->began_at, e.time);
        e.newest_start = newest_start_of(report->alerts);
        e.error = err_str(&result->err);
        e.outcome = result->has_no_response ? S("no response")
                    : result->may_retry     ? S("retryable")
                                            : S("permanent");
    }
    struct buf members = {.mem = mem};
    add_members(am, &e, &members, report->alerts, ROLE_NEW_FIRING, ROLE_NEW_RESOLVED,
                HISTORY_MEMBERS_MAX);
    if (kind == HISTORY_FAILED || has_mixed_names(&e)) // nothing reads the count of other events
        e.changed_count = members.n / HISTORY_MEMBER_BYTES;
    add_members(am, &e, &members, report->alerts, ROLE_FIRING, ROLE_RESOLVED,
                UNCHANGED_MEMBERS_MAX);
    e.members = buf_str(&members);
    history_put(am->history->store, &e);
}

// If the history is shared, an entry from a Tocsin peer is skipped, since that peer records the
// notification itself. Such an entry is recognized by its `ledger` field, which upstream lacks.
void am_history_log_entry(struct am *am, const struct notify_group *group,
                          const struct notify_log_key *key, const struct notify_log_entry *entry)
{
    bool is_shared = am->history && am->history->sync && entry->ledger.n > 0;
    struct arena *mem = is_shared ? NULL : begin_event(am, HISTORY_DELIVERED);
    if (!mem)
        return;
    str labels = history_labels_of(group->group_labels, mem);
    history_put(am->history->store,
                &(struct history_event){
                    .kind = HISTORY_DELIVERED,
                    .subject = notify_log_key_id(key),
                    .time = entry->version,
                    .labels = labels,
                    .cause = S("notification log"),
                    .receiver = group->receiver,
                    .integration = integration_name(key->integration, key->idx, mem),
                    .group_labels = labels,
                    .firing_count = entry->firing_count,
                    .resolved_count = entry->resolved_count,
                });
}
