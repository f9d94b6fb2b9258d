// SPDX-License-Identifier: Apache-2.0
#include "vmalert/state/state_codec.h"

#include "base/service/disk/frames.h"
#include "base/text/codec/cursor.h"
#include "base/text/codec/pb.h"
#include "rules/rule/alerting_state.h"

//   file    = header frame of kind "rules 1"  { frame: record }
//   record  = u8 1  head  { alert }                     other first bytes are skipped
//           | u8 2  log position
//           | u8 3  outage
//   head    = time written  time of the last good evaluation  u64 identity[6]
//             u64 group ID  i64 interval  bytes group name  bytes rule name
#define KIND                S("rules 1")
#define RECORD_ALERTS       1
#define RECORD_LOG_POSITION 2
#define RECORD_OUTAGE       3
#define RECORD_BYTES_SOFT   ((size_t)64 << 10) // No further alert is added to a record of this size.

_Static_assert(IDENTITY_PARTS == 6, "the format has six");

// ---- writing -----------------------------------------------------------------------------------

struct entry {
    struct rule_alert *alert; // one reference
    size_t head_at, head_end; // the record head's byte range in `heads`
};

static struct entry *next_entry(struct state_encoder *e)
{
    struct entry *entries = (void *)e->entries.p;
    return e->next_entry < e->entries.n / sizeof(*entries) ? &entries[e->next_entry++] : NULL;
}

void state_encoder_init(struct state_encoder *e, time_ns now)
{
    *e = (struct state_encoder){.written_at = now, .file_bytes = FRAMES_HEADER_BYTES};
    frames_put_header(&e->piece, KIND, 1);
}

void state_encoder_done(struct state_encoder *e)
{
    for (const struct entry *entry; (entry = next_entry(e)) != NULL;)
        rule_alert_unref(entry->alert);
    buf_done(&e->heads);
    buf_done(&e->entries);
    buf_done(&e->record);
    buf_done(&e->piece);
    *e = (struct state_encoder){0};
}

// Returns the time of the last successful evaluation to store. After a restart, alerts whose rule
// fails to load are resent for a while after that time. That must not happen for a rule that reads
// no series (a heartbeat), and the file has no expressions to recognize one by. Such a rule is
// therefore stored without the time, unless it has pending alerts.
static time_ns stored_good_at(const struct alerting_rule *r)
{
    return r->reads_series || alerting_count(r, ALERT_PENDING) > 0 ? r->rule.good_at : TIME_UNSET;
}

static void put_head(struct state_encoder *e, const struct alerting_rule *alerting,
                     const struct rule_identity *given)
{
    const struct rule *r = &alerting->rule;
    struct buf *out = &e->heads;
    struct rule_identity identity = given ? *given : rule_identity_of(r->group, r->conf);
    buf_put_c(out, RECORD_ALERTS);
    buf_put_u64le(out, (uint64_t)e->written_at);
    buf_put_u64le(out, (uint64_t)stored_good_at(alerting));
    for (size_t i = 0; i < IDENTITY_PARTS; i++)
        buf_put_u64le(out, identity.parts[i]);
    buf_put_u64le(out, r->group->id);
    buf_put_u64le(out, (uint64_t)r->group->interval);
    pb_put_record(out, r->group->name);
    pb_put_record(out, r->conf->name);
}

static void end_record(struct state_encoder *e);

static void add_log_position(struct state_encoder *e, const struct alerting_rule *r)
{
    buf_put_c(&e->record, RECORD_LOG_POSITION);
    log_position_put(r, &e->record);
    end_record(e);
}

static void add_outage(struct state_encoder *e, const struct rule *r)
{
    buf_put_c(&e->record, RECORD_OUTAGE);
    doubt_put(r, &e->record);
    if (e->record.n > 1)
        end_record(e);
    e->record.n = 0;
}

void state_encoder_add(struct state_encoder *e, const struct alerting_rule *r,
                       const struct rule_identity *identity)
{
    if (r->log_position.is_needed && !identity)
        add_log_position(e, r);
    if (r->alerts.count == 0)
        return;
    add_outage(e, &r->rule);
    struct entry entry = {.head_at = e->heads.n};
    put_head(e, r, identity);
    entry.head_end = e->heads.n;
    map_each (struct rule_alert, a, &r->alerts) {
        if (a->state == ALERT_INACTIVE)
            continue;
        entry.alert = rule_alert_ref(a);
        buf_put(&e->entries, str_from(&entry, sizeof(entry)));
    }
}

static void end_record(struct state_encoder *e)
{
    if (e->record.n == 0)
        return;
    frames_put(&e->piece, buf_str(&e->record));
    e->file_bytes += FRAMES_HEAD_BYTES + e->record.n;
    buf_clear(&e->record);
}

static void encode_entry(struct state_encoder *e, const struct entry *entry)
{
    if (entry->head_at != e->record_head_at || e->record.n >= RECORD_BYTES_SOFT)
        end_record(e);
    size_t before = e->record.n;
    if (before == 0)
        buf_put(&e->record, str_slice(buf_str(&e->heads), entry->head_at, entry->head_end));
    e->record_head_at = entry->head_at;
    alert_state_put(entry->alert, &e->record);
    if (e->record.n <= FRAMES_RECORD_BYTES_MAX &&
        e->file_bytes + FRAMES_HEAD_BYTES + e->record.n <= STATE_FILE_BYTES_MAX) {
        e->encoded++;
    } else {
        e->record.n = before;
        e->dropped++;
    }
}

enum state_progress state_encoder_run(struct state_encoder *e, struct slice *slice)
{
    while (!slice || slice_has_time(slice)) {
        if (e->piece.n >= STATE_PIECE_BYTES)
            return STATE_PIECE_FULL;
        const struct entry *entry = next_entry(e);
        if (!entry) {
            end_record(e);
            return STATE_COMPLETE;
        }
        if (entry->alert->state != ALERT_INACTIVE)
            encode_entry(e, entry);
        rule_alert_unref(entry->alert);
    }
    return STATE_SLICE_OVER;
}

// ---- reading -----------------------------------------------------------------------------------

struct decoder {
    const struct rules_shared *shared;
    dur_ns lookback;
    struct detached_alerts *detached;
    struct state_report *report;
    struct rule_identity rule; // the rule of the previous record; a rule's records are consecutive
    struct quota quota;        // the memory quota of `rule`
};

struct head {
    time_ns written_at, good_at;
    struct rule_identity identity;
    struct group_conf group;
    struct rule_conf rule;
};

static bool read_head(struct cursor *c, struct head *ret)
{
    *ret = (struct head){.group.rules = &ret->rule, .group.rule_count = 1};
    ret->written_at = (time_ns)cursor_u64le(c);
    ret->good_at = (time_ns)cursor_u64le(c);
    for (size_t i = 0; i < IDENTITY_PARTS; i++)
        ret->identity.parts[i] = cursor_u64le(c);
    ret->group.id = cursor_u64le(c);
    ret->group.interval = (dur_ns)cursor_u64le(c);
    ret->group.name = cursor_bytes(c, cursor_uvarint(c));
    ret->rule.name = cursor_bytes(c, cursor_uvarint(c));
    ret->rule.id = ret->identity.parts[IDENTITY_ID];
    return !c->failed && ret->group.interval > 0;
}

// Returns whether the write time is more than `lookback` from now, in either direction. A file from
// a clock that was far ahead has activeAt times in the future, which would keep alerts pending.
static bool is_outdated(const struct decoder *d, time_ns written_at)
{
    time_ns now = env_now(d->shared->env);
    return sub_saturated(MAX(now, written_at), MIN(now, written_at)) > d->lookback;
}

// Marks the alerts as restored. If the downtime was so long that their endsAt has passed, an alert
// whose series is gone must not fire again for a full keep_firing_for. keep_firing_for is then
// counted from the latest time at which the previous process can have been running.
static void mark_restored(struct alerting_rule *r, time_ns written_at)
{
    const struct rules_shared *shared = r->rule.shared;
    time_ns stopped_by = add_saturated(written_at, STATE_REFRESH_MAX);
    bool has_expired = sub_saturated(env_now(shared->env), stopped_by) >
                       alert_resolve_duration(r->rule.group->interval, shared->resend_delay,
                                              shared->max_resolve_duration);
    map_each (struct rule_alert, a, &r->alerts) {
        a->is_restored = a->is_unconfirmed = true;
        if (has_expired && a->state == ALERT_FIRING && a->keep_firing_since == TIME_UNSET)
            a->keep_firing_since = stopped_by;
    }
}

static bool has_missing(const struct alerting_rule *r)
{
    map_each (const struct rule_alert, a, &r->alerts) {
        if (a->missing_since != TIME_UNSET)
            return true;
    }
    return false;
}

static bool decode_record(void *owner, str record, struct err *err)
{
    struct decoder *d = owner;
    struct cursor c = cursor_from(record);
    struct head head;
    uint8_t type = cursor_u8(&c);
    if (type == RECORD_LOG_POSITION)
        log_position_take(d->shared, cursor_rest(&c));
    if (type == RECORD_OUTAGE)
        doubt_take(d->shared, cursor_rest(&c));
    if (type != RECORD_ALERTS)
        return true;
    if (!read_head(&c, &head))
        return err_set(err, ERR_SYNTAX, "malformed rule");
    if (is_outdated(d, head.written_at)) {
        d->report->outdated++;
        return true;
    }
    if (memcmp(&d->rule, &head.identity, sizeof(d->rule)) != 0)
        d->quota = (struct quota){.budget = d->shared->env->budget, .is_loading = true};
    d->rule = head.identity;
    if (d->quota.is_exceeded)
        return true;
    defer(rule_files_unref_p) struct rule_files *files = rule_files_of_group(&head.group);
    struct alerting_rule *r = alerting_new(d->shared, files, files->groups, files->groups->rules);
    if (!alerting_state_add(r, cursor_rest(&c), &d->quota)) {
        alerting_free(r);
        return err_set(err, ERR_SYNTAX, "malformed alert");
    }
    r->rule.good_at = head.good_at;
    alerting_pause_pending(r);
    mark_restored(r, head.written_at);
    d->report->is_too_large |= d->quota.is_exceeded;
    d->report->recorded_until =
        MIN(d->report->recorded_until, has_missing(r) ? TIME_MIN : head.written_at);
    d->report->restored += r->alerts.count;
    detached_alerts_add_stored(d->detached, r, &head.identity);
    return true;
}

void state_decode(struct file_reader *file, const struct rules_shared *shared, dur_ns lookback,
                  struct detached_alerts *into, struct state_report *ret)
{
    struct decoder d = {shared, lookback, into, ret,
                        .quota = {.budget = shared->env->budget, .is_loading = true}};
    struct frames_scan scan;
    *ret = (struct state_report){.recorded_until = TIME_MAX};
    frames_read(file, KIND, decode_record, &d, &scan);
    ret->damage = scan.damage;
    // The file is replaced atomically, so a torn or empty one is damaged.
    if (ret->damage.code == ERR_NONE && (scan.torn_bytes || file->offset == 0))
        err_set(&ret->damage, ERR_SYNTAX, "unreadable from byte %llu",
                (unsigned long long)scan.good_bytes);
}
