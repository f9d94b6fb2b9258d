// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/events/message.h"

#include "base/text/codec/pb.h"
#include "base/text/codec/pb_writer.h"

static void close_open(struct message *m)
{
    struct message_level *l = &m->levels[m->depth];
    if (l->open)
        (l->is_map ? json_object_end : json_array_end)(&m->writer);
    l->open = 0;
}

// Writes the JSON key of a field, and opens its array or map, unless that is already open.
static struct json_writer *name(struct message *m, struct message_field f, bool is_map)
{
    if (m->levels[m->depth].open == f.number)
        return &m->writer;
    close_open(m);
    json_put_key(&m->writer, str_c(f.name));
    if (f.is_repeated || is_map) {
        m->levels[m->depth] = (struct message_level){.open = f.number, .is_map = is_map};
        (is_map ? json_object_begin : json_array_begin)(&m->writer);
    }
    return &m->writer;
}

struct message message_start(struct buf *out, bool is_json)
{
    struct message m = {
        .out = out, .is_json = is_json, .writer = {.out = out, .escape = JSON_ESCAPE_GO}};
    if (is_json)
        json_object_begin(&m.writer);
    return m;
}

void message_begin(struct message *m, struct message_field f)
{
    struct message_level inner = {0};
    assert(m->depth + 1 < MESSAGE_DEPTH_MAX);
    if (m->is_json)
        json_object_begin(name(m, f, false));
    else
        inner.begun = pb_write_begin(m->out, f.number);
    m->levels[++m->depth] = inner;
}

void message_end(struct message *m)
{
    if (m->is_json) {
        close_open(m);
        json_object_end(&m->writer);
    } else if (m->depth > 0) {
        pb_write_end(m->out, m->levels[m->depth].begun);
    }
    m->depth -= m->depth > 0;
}

void message_put_text(struct message *m, struct message_field f, str text)
{
    if (!m->is_json)
        pb_write_text(m->out, f.number, text);
    else if (text.n)
        json_put_str(name(m, f, false), text);
}

// Writes the number if the output is protobuf, where all number types are varints. Returns false if
// the caller still has to write it as JSON.
static bool put_number(struct message *m, struct message_field f, uint64_t x)
{
    if (!m->is_json)
        pb_write_uint(m->out, f.number, x);
    return !m->is_json || x == 0;
}

void message_put_u32(struct message *m, struct message_field f, uint32_t x)
{
    if (!put_number(m, f, x))
        json_put_u64(name(m, f, false), x);
}

void message_put_u64(struct message *m, struct message_field f, uint64_t x)
{
    if (put_number(m, f, x))
        return;
    json_put_raw(name(m, f, false), S("\""));
    buf_put_u64(m->out, x);
    buf_put_c(m->out, '"');
}

void message_put_bool(struct message *m, struct message_field f, bool x)
{
    if (!put_number(m, f, x))
        json_put_bool(name(m, f, false), x);
}

void message_put_enum(struct message *m, struct message_field f, unsigned x, const char *word)
{
    if (!put_number(m, f, x))
        message_put_text(m, f, str_c(word));
}

// Writes a google.protobuf.Timestamp or Duration, which have the same fields.
static void put_seconds(struct message *m, struct message_field f, int64_t ns)
{
    int64_t seconds;
    int32_t nanos;
    pb_time_split(ns, &seconds, &nanos);
    message_begin(m, f);
    pb_write_uint(m->out, 1, (uint64_t)seconds);
    pb_write_uint(m->out, 2, (uint64_t)nanos);
    message_end(m);
}

// Returns the number of fractional digits to show (0, 3, 6 or 9), and divides the omitted zeros out
// of *ns.
static int fraction_digits(int64_t *ns)
{
    int digits = 9;
    for (; digits > 0 && *ns % 1000 == 0; digits -= 3)
        *ns /= 1000;
    return digits;
}

void message_put_time(struct message *m, struct message_field f, time_ns t)
{
    if (!m->is_json) {
        put_seconds(m, f, t);
        return;
    }
    int64_t fraction = t == TIME_UNSET ? 0 : t;
    json_put_raw(name(m, f, false), S("\""));
    buf_put_time(m->out, t, 0, fraction_digits(&fraction));
    buf_put_c(m->out, '"');
}

void message_put_dur(struct message *m, struct message_field f, dur_ns d)
{
    if (!m->is_json) {
        put_seconds(m, f, d);
        return;
    }
    int64_t fraction = d % DUR_SECONDS(1);
    int digits = fraction_digits(&fraction);
    json_put_raw(name(m, f, false), S("\""));
    buf_put_i64(m->out, d / DUR_SECONDS(1));
    if (digits > 0)
        buf_printf(m->out, ".%0*d", digits, (int)fraction);
    buf_put(m->out, S("s\""));
}

void message_put_entry(struct message *m, struct message_field map, str key, str value)
{
    if (m->is_json) {
        json_put_key(name(m, map, true), key);
        json_put_str(&m->writer, value);
        return;
    }
    message_begin(m, map);
    pb_write_text(m->out, 1, key);
    pb_write_text(m->out, 2, value);
    message_end(m);
}
