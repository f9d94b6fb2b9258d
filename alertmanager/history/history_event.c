// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/history/history_event.h"

#include "base/core/containers/hash.h"
#include "base/core/containers/map.h"
#include "base/model/name_words.h"
#include "base/model/severity.h"
#include "base/text/codec/pb_writer.h"
#include "notify/json_members.h"
#include "notify/notify.h"
#include "notify/truncate.h"

#define KIND_FIELD      1
#define VALUE_BYTES_MIN 64 // a label whose value has less room than this is left out

static const char *const KIND_NAMES[HISTORY_KIND_END] = {
    [HISTORY_FIRING] = "firing",       [HISTORY_RESOLVED] = "resolved",
    [HISTORY_MUTED] = "muted",         [HISTORY_ACK] = "acknowledgement",
    [HISTORY_DELIVERED] = "delivered", [HISTORY_FAILED] = "failed",
    [HISTORY_SILENCE] = "silence",     [HISTORY_GAP] = "gap",
};

static str history_kind_name(enum history_kind kind)
{
    return str_c(KIND_NAMES[kind]);
}

bool history_kind_parse(str name, enum history_kind *ret)
{
    for (enum history_kind kind = HISTORY_FIRING; kind < HISTORY_KIND_END; kind++) {
        if (str_eq(name, history_kind_name(kind))) {
            *ret = kind;
            return true;
        }
    }
    return false;
}

bool history_event_is_repeat(const struct history_event *e)
{
    return notify_reason_as_upstream(notify_reason_parse(e->cause)) == NOTIFY_REPEAT;
}

bool history_event_is_heartbeat(const struct history_event *e)
{
    if (e->kind != HISTORY_DELIVERED || !history_event_is_repeat(e))
        return false;
    return name_is_heartbeat(history_labels_value(e->labels, S("alertname")),
                             history_labels_value(e->labels, S("severity")));
}

// ---- fields ------------------------------------------------------------------------------------

enum field_type { AS_COUNT, AS_HASH, AS_TIME, AS_TEXT, AS_LABELS, AS_BYTES };

struct field {
    enum field_type type;
    size_t offset;
    const char *key; // the JSON key; NULL: the field is not shown
};

#define FIELD(type, member, key) {(type), offsetof(struct history_event, member), (key)}

// Indexed by protobuf field number.
static const struct field FIELDS[] = {
    [2] = FIELD(AS_HASH, subject, NULL),
    [3] = FIELD(AS_TIME, time, "time"),
    [4] = FIELD(AS_TIME, other_time, NULL),
    [5] = FIELD(AS_LABELS, labels, "labels"),
    [6] = FIELD(AS_HASH, signature, NULL),
    [7] = FIELD(AS_TEXT, outcome, "outcome"),
    [8] = FIELD(AS_TEXT, cause, "cause"),
    [9] = FIELD(AS_TEXT, id, "id"),
    [10] = FIELD(AS_TEXT, peer, "peer"),
    [11] = FIELD(AS_TIME, starts_at, "startsAt"),
    [12] = FIELD(AS_TIME, ends_at, "endsAt"),
    [13] = FIELD(AS_LABELS, annotations, "annotations"),
    [14] = FIELD(AS_TEXT, generator_url, "generatorURL"),
    [15] = FIELD(AS_TEXT, receiver, "receiver"),
    [16] = FIELD(AS_TEXT, integration, "integration"),
    [17] = FIELD(AS_LABELS, group_labels, "groupLabels"),
    [18] = FIELD(AS_TEXT, error, "error"),
    [19] = FIELD(AS_BYTES, members, NULL),
    [20] = FIELD(AS_COUNT, firing_count, "firing"),
    [21] = FIELD(AS_COUNT, resolved_count, "resolved"),
    [22] = FIELD(AS_COUNT, attempts, "attempts"),
    [23] = FIELD(AS_LABELS, inhibited_by, "inhibitedBy"),
    [24] = FIELD(AS_TEXT, intervals, "timeIntervals"),
    [25] = FIELD(AS_TEXT, matchers, "matchers"),
    [26] = FIELD(AS_TEXT, created_by, "createdBy"),
    [27] = FIELD(AS_TEXT, user, "user"),
    [28] = FIELD(AS_TEXT, comment, "comment"),
    [29] = FIELD(AS_COUNT, lost_count, "lost"),
    [30] = FIELD(AS_COUNT, changed_count, NULL),
    [31] = FIELD(AS_TEXT, role, "role"),
    [32] = FIELD(AS_TIME, newest_start, NULL),
    [33] = FIELD(AS_HASH, route, NULL),
    [34] = FIELD(AS_HASH, page, NULL),
    [35] = FIELD(AS_COUNT, integration_count, NULL),
    [36] = FIELD(AS_COUNT, is_start_guessed, NULL),
    [37] = FIELD(AS_COUNT, unlisted_count, "unlisted"),
};

#define each_field(f)                                                                              \
    for (const struct field *f = FIELDS + KIND_FIELD + 1; f < FIELDS + ARRAY_LEN(FIELDS); f++)

static uint64_t tag_of(const struct field *f)
{
    return PB_TAG(f - FIELDS, f->type == AS_COUNT ? PB_VARINT
                              : f->type < AS_TEXT ? PB_FIXED64
                                                  : PB_BYTES);
}

static uint64_t number_in(const struct history_event *e, const struct field *f)
{
    return *(const uint64_t *)((const char *)e + f->offset);
}

static str text_in(const struct history_event *e, const struct field *f)
{
    return *(const str *)((const char *)e + f->offset);
}

static bool is_absent(const struct history_event *e, const struct field *f)
{
    return f->type < AS_TEXT ? number_in(e, f) == 0 : text_in(e, f).n == 0;
}

static str cut(str text, size_t bytes_max, struct arena *mem)
{
    bool is_cut;
    return truncate_bytes(text, bytes_max, &is_cut, mem);
}

void history_event_encode(const struct history_event *e, struct buf *out)
{
    defer(arena_done) struct arena mem = {0};
    pb_write_uint(out, KIND_FIELD, e->kind);
    each_field(f)
    {
        unsigned number = (unsigned)(f - FIELDS);
        if (is_absent(e, f))
            continue;
        if (f->type == AS_COUNT)
            pb_write_uint(out, number, number_in(e, f));
        else if (f->type < AS_TEXT)
            pb_write_fixed64(out, number, number_in(e, f));
        else if (f->type == AS_TEXT)
            pb_put_value(out, tag_of(f), cut(text_in(e, f), HISTORY_TEXT_BYTES_MAX, &mem));
        else
            pb_put_value(out, tag_of(f), text_in(e, f));
    }
}

static void read_field(struct cursor *c, const struct field *f, struct history_event *e)
{
    void *to = (char *)e + f->offset;
    if (f->type == AS_COUNT)
        *(uint64_t *)to = cursor_uvarint(c);
    else if (f->type < AS_TEXT)
        *(uint64_t *)to = cursor_u64le(c);
    else
        *(str *)to = pb_read_bytes(c);
}

bool history_event_decode(str record, struct history_event *e)
{
    struct cursor c = cursor_from(record);
    while (!c.failed && cursor_left(&c) > 0) {
        uint64_t tag = pb_read_tag(&c), number = tag >> 3;
        if (tag == PB_TAG(KIND_FIELD, PB_VARINT)) {
            uint64_t kind = cursor_uvarint(&c);
            e->kind = (enum history_kind)MIN(kind, (uint64_t)HISTORY_KIND_END);
        } else if (number > KIND_FIELD && number < ARRAY_LEN(FIELDS) &&
                   tag == tag_of(&FIELDS[number])) {
            read_field(&c, &FIELDS[number], e);
        } else {
            pb_skip_value(&c, tag);
        }
    }
    return !c.failed && e->kind >= HISTORY_FIRING && e->kind < HISTORY_KIND_END;
}

void history_event_put_json(struct json_writer *w, const struct history_event *e)
{
    json_member_str(w, "kind", history_kind_name(e->kind));
    each_field(f)
    {
        if (!f->key || is_absent(e, f))
            continue;
        json_put_key(w, str_c(f->key));
        if (f->type == AS_COUNT)
            json_put_u64(w, number_in(e, f));
        else if (f->type == AS_TIME)
            json_put_time(w, (time_ns)number_in(e, f), 0);
        else if (f->type == AS_LABELS)
            history_labels_put_json(w, text_in(e, f));
        else
            json_put_str(w, text_in(e, f));
    }
    if (e->kind != HISTORY_FIRING)
        return;
    enum severity severity = severity_of(history_labels_value(e->labels, S("severity")),
                                         history_labels_value(e->labels, S("priority")));
    if (severity != SEVERITY_OTHER)
        json_member_str(w, "severity", severity_str(severity));
}

// ---- label sets --------------------------------------------------------------------------------

// A value takes at most half of the room that is left, so a long one leaves room for the others.
void history_labels_add(struct history_labels_writer *w, str name, str value)
{
    const size_t length_bytes = 4;
    size_t used = w->out.n + name.n + length_bytes;
    if (used + VALUE_BYTES_MIN > HISTORY_LABELS_BYTES_MAX)
        return;
    value = cut(value, MAX((HISTORY_LABELS_BYTES_MAX - used) / 2, (size_t)VALUE_BYTES_MIN), w->mem);
    w->out.mem = w->mem;
    buf_put_uvarint(&w->out, name.n);
    buf_put(&w->out, name);
    buf_put_uvarint(&w->out, value.n);
    buf_put(&w->out, value);
}

str history_labels_of(const struct labels *labels, struct arena *mem)
{
    struct history_labels_writer w = {.mem = mem};
    for (size_t i = 0; labels && i < labels->count; i++)
        history_labels_add(&w, labels_name_at(labels, i), labels_value_at(labels, i));
    return buf_str(&w.out);
}

bool history_labels_next(str *labels, struct label *ret)
{
    struct cursor c = cursor_from(*labels);
    ret->name = pb_read_bytes(&c);
    ret->value = pb_read_bytes(&c);
    *labels = cursor_rest(&c);
    return !c.failed;
}

str history_labels_value(str labels, str name)
{
    for (struct label l; history_labels_next(&labels, &l);) {
        if (str_eq(l.name, name))
            return l.value;
    }
    return S("");
}

void history_labels_put_json(struct json_writer *w, str labels)
{
    json_object_begin(w);
    for (struct label l; history_labels_next(&labels, &l);)
        json_put_pair(w, l.name, l.value);
    json_object_end(w);
}

uint64_t history_label_signature(str name, str value)
{
    uint64_t hash = xxh64(name) ^ xxh64(value), bits = 0;
    for (int i = 0; i < 4; i++, hash /= 64)
        bits |= UINT64_C(1) << hash % 64;
    return bits;
}

uint64_t history_signature(str labels)
{
    uint64_t bits = 0;
    for (struct label l; history_labels_next(&labels, &l);)
        bits |= history_label_signature(l.name, l.value);
    return bits;
}

// ---- a notification's alerts -------------------------------------------------------------------

void history_members_add(struct buf *members, struct history_member member)
{
    buf_put_u64le(members, member.fingerprint);
    buf_put_c(members, (char)member.is_resolved);
}

bool history_members_next(str *members, struct history_member *ret)
{
    struct cursor c = cursor_from(*members);
    ret->fingerprint = cursor_u64le(&c);
    ret->is_resolved = cursor_u8(&c) & 1;
    *members = cursor_rest(&c);
    return !c.failed;
}

uint64_t history_count_omitted(const struct history_event *failed,
                               const struct history_event *delivered)
{
    // A repeat has no changed alerts, and Tocsin up to 0.6 recorded their number only rarely. All
    // alerts are then compared, but not their statuses, which a later flush may have updated.
    bool has_changes = failed->changed_count > 0;
    size_t listed_count = delivered->members.n / HISTORY_MEMBER_BYTES;
    if (has_changes && listed_count >= HISTORY_MEMBERS_MAX) // the event may omit changed alerts
        return 0;
    // The event lists only some of a large group's unchanged alerts.
    if (!has_changes && listed_count != delivered->firing_count + delivered->resolved_count)
        return 0;

    defer(map_done) struct map listed = {0};
    struct history_member m;
    for (str rest = delivered->members; history_members_next(&rest, &m);)
        map_add(&listed, hash_mix(m.fingerprint, has_changes && m.is_resolved), &listed);
    uint64_t omitted_count = 0, left = has_changes ? failed->changed_count : UINT64_MAX;
    for (str rest = failed->members; left > 0 && history_members_next(&rest, &m); left--) {
        uint64_t key = hash_mix(m.fingerprint, has_changes && m.is_resolved);
        omitted_count += !map_find(&listed, key, map_eq_any, NULL);
    }
    return omitted_count;
}
