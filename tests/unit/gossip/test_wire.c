// SPDX-License-Identifier: Apache-2.0
// Plays cases/wire.cases: what a member sends, logs and believes after each message.
//
// A message is hexadecimal bytes and msgpack maps such as {Node=a,SeqNo=1,Addr=#0a000001}.
#define BANNED_ALLOW_IMPURE // calls.h reads files
#include "base/text/codec/cursor.h"
#include "base/text/codec/pb.h"
#include "base/text/encode.h"
#include "gossip/cluster.pb-c.h"
#include "tests/unit/base/calls.h"
#include "tests/unit/gossip/still.h"

struct rig {
    struct still *w;
    struct keyring *keys;
    struct log_sink sink;
    struct buf *out;
};

static void put_value(struct buf *out, str text)
{
    if (char_is_digit(str_at(text, 0))) {
        buf_put_c(out, '\xce');
        buf_put_be(out, (uint64_t)call_number(text), 4);
    } else if (str_eq(text, S("true"))) {
        buf_put_c(out, '\xc3');
    } else if (str_starts(text, S("#"))) {
        buf_put_be(out, 0xa0 + text.n / 2, 1);
        assert_true(base16_decode(str_skip(text, 1), out));
    } else {
        buf_put_be(out, 0xa0 + text.n, 1);
        buf_put(out, text);
    }
}

static str encoded(str text, struct arena *mem)
{
    struct buf out = {.mem = mem};
    for (str word, pair, key, value; text.n;) {
        str_cut(text, ' ', &word, &text);
        if (!str_starts(word, S("{"))) {
            assert_true(base16_decode(word, &out));
            continue;
        }
        size_t head = out.n;
        buf_put_c(&out, '\x80');
        for (word = str_slice(word, 1, word.n - 1); word.n; out.p[head]++) {
            str_cut(word, ',', &pair, &word);
            str_cut(pair, '=', &key, &value);
            put_value(&out, key);
            put_value(&out, value);
        }
    }
    return buf_str(&out);
}

static void show_value(struct buf *out, struct cursor *in)
{
    unsigned head = cursor_u8(in);
    if (head >> 4 == 8) {
        for (unsigned i = 0; i < 2 * (head & 15); i++) {
            buf_put(out, i == 0 ? S(" {") : i % 2 ? S("=") : S(","));
            show_value(out, in);
        }
        buf_put_c(out, '}');
    } else if (head >> 5 == 5 || head == 0xda) {
        str text = cursor_bytes(in, head == 0xda ? cursor_be(in, 2) : head & 31);
        bool is_binary = text.n && !char_is_letter(text.p[0]);
        buf_put(out, is_binary ? S("#") : S(""));
        (is_binary ? buf_put_hex : buf_put)(out, text);
    } else if (head < 0x80) {
        buf_put_u64(out, head);
    } else {
        buf_put(out, head == 0xc3 ? S("true") : head == 0xc2 ? S("false") : S("nil"));
    }
}

static void show(const struct call *c, str message)
{
    struct buf plain = {.mem = c->mem};
    struct compound compound;
    str body = str_skip(message, 1);
    if (message.p[0] == MSG_COMPRESS &&
        decompress(body, STREAM_BYTES_MAX, c->mem, &plain, c->err)) {
        show(c, buf_str(&plain));
    } else if (message.p[0] == MSG_ENCRYPT && keyring_open_stream(((struct rig *)c->state)->keys,
                                                                  message, S(""), &plain, c->err)) {
        buf_put(c->out, S(" sealed"));
        show(c, buf_str(&plain));
    } else if (message.p[0] == MSG_CRC && crc_remove(message, &body, c->err)) {
        show(c, body);
    } else if (message.p[0] == MSG_COMPOUND && compound_open(body, &compound, c->err)) {
        while (compound_next(&compound, &body))
            show(c, body);
    } else {
        buf_printf(c->out, " %02x", message.p[0]);
        for (struct cursor in = cursor_from(body); cursor_left(&in) > 0;) {
            show_value(c->out, &in);
            if (message.p[0] == MSG_PUSHPULL)
                break; // the members follow in random order
        }
    }
}

static struct still *begin(const struct call *c)
{
    struct rig *r = c->state;
    r->out = c->out;
    return r->w;
}

static void report(const struct call *c, struct still *w)
{
    for (size_t i = 0; i < w->packet_count; i++) {
        buf_put(c->out, S("to "));
        buf_put_addr(c->out, &w->packets[i].to);
        show(c, buf_str(&w->packets[i].bytes));
        buf_put_c(c->out, '\n');
    }
    if (w->stream.written.n) {
        buf_put(c->out, S("writes"));
        show(c, buf_str(&w->stream.written));
        buf_put_c(c->out, '\n');
    }
    buf_put(c->out, buf_str(&w->events));
    buf_put(c->out, buf_str(&w->users));
    buf_put(c->out,
            w->swim->packets_rejected + w->swim->streams_rejected ? S("rejected\n") : S(""));
    w->events.n = w->users.n = w->stream.written.n = w->swim->packets_rejected =
        w->swim->streams_rejected = 0;
    still_forget_packets(w);
}

static const struct addr OTHER = {.ip = {10, 0, 0, 2}, .ip_bytes = 4, .port = 2};

static void call_packet(const struct call *c) // message | how often it is compressed
{
    struct still *w = begin(c);
    str message = encoded(c->args[0], c->mem);
    for (int64_t i = call_number(c->args[1]); i > 0; i--) {
        struct buf packed = {.mem = c->mem};
        compress_put(&packed, message);
        message = buf_str(&packed);
    }
    swim_on_packet(w->swim, &OTHER, message);
    report(c, w);
}

// The bytes arrive one by one. With a second argument they are compressed.
static void call_stream(const struct call *c)
{
    struct still *w = begin(c);
    struct buf bytes = {.mem = c->mem};
    (c->args[1].n ? compress_put : buf_put)(&bytes, encoded(c->args[0], c->mem));
    still_stream(w, buf_str(&bytes), 1);
    report(c, w);
    if (!w->stream.is_closed) {
        buf_put(c->out, S("stays open\n"));
        w->stream.events->on_close(w->stream.owner, &(struct err)ERR_INIT);
    }
}

static void on_done(void *out, const struct err *err)
{
    buf_printf(out, "done%s%.*s\n", err->n ? ": " : "", STR(err_str(err)));
}

static void call_dial(const struct call *c) // ping or pushpull | the response
{
    struct still *w = begin(c);
    str response = encoded(c->args[1], c->mem);
    if (str_eq(c->args[0], S("ping")))
        session_ping(w->swim, &OTHER, S("b"), 7, on_done, c->out);
    else
        swim_pushpull(w->swim, &OTHER, true, on_done, c->out);
    w->stream.events->on_open(w->stream.owner);
    for (size_t i = 0; i < response.n && !w->stream.is_closed; i++)
        w->stream.events->on_data(w->stream.owner, str_slice(response, i, i + 1));
    if (!w->stream.is_closed)
        w->stream.events->on_close(w->stream.owner, &(struct err)ERR_INIT);
    report(c, w);
}

static void call_wait(const struct call *c) // milliseconds
{
    struct still *w = begin(c);
    still_run(w, DUR_MS(call_number(c->args[0])));
    report(c, w);
}

static void call_protobuf(const struct call *c)
{
    struct buf again = {.mem = c->mem};
    const void *state =
        pb_unpack(&clusterpb__full_state__descriptor, encoded(c->args[0], c->mem), c->mem, c->err);
    if (state)
        pb_pack(state, &again);
    buf_put_hex(c->out, buf_str(&again));
}

static void call_keys(const struct call *c)
{
    struct rig *r = c->state;
    r->w->swim->keyring = r->keys = keyring_parse(S("MDEyMzQ1Njc4OWFiY2RlZg=="), c->err);
}

// Opens a packet in memberlist's first format, whose plain text has PKCS #7 padding.
static void call_padded(const struct call *c)
{
    struct aead_key *key = aead_key_new(S("0123456789abcdef"), c->err);
    struct buf sealed = {.mem = c->mem}, plain = {.mem = c->mem};
    buf_put_fill(&sealed, '\0', 1 + AEAD_NONCE_BYTES);
    aead_seal(key, (uint8_t[AEAD_NONCE_BYTES]){0}, S(""), encoded(c->args[0], c->mem), &sealed);
    if (keyring_open_packet(((struct rig *)c->state)->keys, buf_str(&sealed), S(""), &plain,
                            c->err))
        buf_put_hex(c->out, buf_str(&plain));
    aead_key_free(key);
}

static void call_sealed_stream(const struct call *c)
{
    struct still *w = begin(c);
    struct buf sealed = {.mem = c->mem};
    keyring_seal_stream(w->swim->keyring, nonce_new(&w->env), encoded(c->args[0], c->mem), S(""),
                        &sealed);
    still_stream(w, buf_str(&sealed), 1);
    report(c, w);
}

static void call_member(const struct call *c)
{
    static const char *const STATES[] = {"alive", "suspect", "dead", "left"};
    const struct member *m = members_find(&begin(c)->swim->members, c->args[0]);
    assert_non_null(m);
    buf_put_addr(c->out, &m->addr);
    buf_printf(c->out, " %s in incarnation %u, meta \"%.*s\", versions ", STATES[m->state],
               m->incarnation, STR(m->meta));
    buf_put_hex(c->out, str_from(m->vsn, VSN_BYTES));
}

static const struct callee CALLEES[] = {
    {"packet", call_packet},     {"stream", call_stream},
    {"dial", call_dial},         {"wait", call_wait},
    {"protobuf", call_protobuf}, {"keys", call_keys},
    {"padded", call_padded},     {"sealed-stream", call_sealed_stream},
    {"member", call_member},     {0},
};

static void messages_are_answered_or_rejected_with_a_reason(UNUSED void **state)
{
    struct rig r = {.w = still_new("a", "10.0.0.1:1"), .sink = call_log_sink(&r.out)};
    r.w->swim->log = log_root(&r.sink);
    calls_check("tests/unit/gossip/cases/wire.cases", CALLEES, &r);
    still_free(r.w);
    keyring_unref(r.keys);
}

int test_wire(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_are_answered_or_rejected_with_a_reason),
    };
    return run_group("wire", tests);
}
