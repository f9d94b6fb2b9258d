// SPDX-License-Identifier: Apache-2.0
// A peer opens a link and sends any frames. The cluster survives, leaks nothing, and holds no bytes
// once the link is gone.
//
// The first byte gives the size of the pieces, and whether a valid hello comes first. The remainder
// is sent three times: as it is, cut into messages that get a valid frame head and a known key, and
// as such messages with compressed bodies, some of them damaged.
#include "base/text/codec/cursor.h"
#include "gossip/cluster_internal.h"
#include "tests/unit/gossip/still.h"

// ---- an environment with a port, where no dial ever ends ---------------------------------------

static struct udp *udp_open(struct env *env, const struct addr *bind, UNUSED udp_fn *on_datagram,
                            UNUSED void *owner, struct addr *ret_bound, UNUSED struct err *err)
{
    *ret_bound = *bind;
    return (struct udp *)env;
}

static void udp_send(UNUSED struct udp *udp, UNUSED const struct addr *to, UNUSED str datagram)
{
}

static void udp_close(UNUSED struct udp *udp)
{
}

static struct listener *listen_at(struct env *env, const struct addr *bind,
                                  UNUSED accept_fn *on_accept, UNUSED void *owner,
                                  struct addr *ret_bound, UNUSED struct err *err)
{
    *ret_bound = *bind;
    return (struct listener *)env;
}

static void listener_close(UNUSED struct listener *listener)
{
}

static struct stream *dial(UNUSED struct env *env, UNUSED const struct addr *to,
                           UNUSED const struct stream_events *events, UNUSED void *owner)
{
    static struct stream never_open;
    return &never_open;
}

// ---- channels ----------------------------------------------------------------------------------

static bool next(UNUSED void *owner, struct map_walk *walk, struct channel_record *ret)
{
    *ret = (struct channel_record){.bytes = S("record")};
    return walk->at++ < 3;
}

static bool merge(void *owner, const struct channel_source *from, str records, size_t *ret_changed,
                  struct err *err)
{
    channel_relay(*(struct channel **)owner, records, from);
    *ret_changed = 1;
    return records.n % 2 || err_set(err, ERR_SYNTAX, "even");
}

static void respond(UNUSED void *owner, UNUSED const struct channel_source *from, str records,
                    struct buf *response)
{
    buf_put(response, records);
}

static void on_woken(UNUSED void *owner)
{
}

static const struct channel_ops OPS = {next, merge, respond};
static const struct channel_options CHANNELS[] = {
    {{"alr", 3}, CHANNEL_LOW, CHANNEL_ALERTS, &OPS, NULL, false, 0},
    {{"sil", 3}, CHANNEL_HIGH, CHANNEL_ANY_PEER, &OPS, NULL, false, 0},
    {{"clm", 3}, CHANNEL_HIGH, CHANNEL_CLAIMS, &OPS, NULL, false, 0},
};

// ---- the peer ----------------------------------------------------------------------------------

static void put_hello(struct buf *out)
{
    defer(buf_done) struct buf meta = {0}, alive = {0};
    peer_meta_put(&meta, (struct peer_meta){CHANNEL_CLAIMS | CHANNEL_ALERTS | FEATURE_LINKS, 1});
    message_put(&alive, MSG_ALIVE,
                &(struct msg_alive){1, S("peer"), S("\x0a\0\0\2"), 9094, buf_str(&meta),
                                    str_from(SWIM_VSN, VSN_BYTES)});
    struct link_frame hello = {
        .type = FRAME_HELLO, .flags = FRAME_OFFERS_ZSTD, .key = S("us"), .body = buf_str(&alive)};
    link_frame_put(out, &hello, (struct link_secret){0}, NULL);
}

// The next bytes say how often the body is repeated, and which bits of the result are flipped.
static void compress_frame(struct link_frame *f, struct cursor *c, struct zstd_context *zstd,
                           struct buf *home)
{
    defer(buf_done) struct buf plain = {0};
    for (size_t copies = 1 + (size_t)cursor_u8(c); copies > 0; copies--)
        buf_put(&plain, f->body);
    zstd_pack(zstd, buf_str(&plain), home);
    uint8_t at = cursor_u8(c), bits = cursor_u8(c);
    if (at < home->n)
        home->p[at] = (char)((uint8_t)home->p[at] ^ bits);
    f->flags |= FRAME_IS_COMPRESSED;
    f->body = buf_str(home);
}

// zstd is NULL for plain bodies.
static void put_frames(struct buf *out, str bytes, struct zstd_context *zstd)
{
    for (struct cursor c = cursor_from(bytes); cursor_left(&c) > 0;) {
        uint8_t choice = cursor_u8(&c);
        struct link_frame f = {.type = FRAME_BATCH + choice % 5,
                               .flags = choice >> 6,
                               .id = 1,
                               .key = CHANNELS[choice / 5 % ARRAY_LEN(CHANNELS)].key};
        f.sent_at = (mono_ns)((uint64_t)cursor_u8(&c) << 56);
        f.echo = (mono_ns)((uint64_t)cursor_u8(&c) << 56);
        f.body = cursor_bytes(&c, cursor_u8(&c));
        defer(buf_done) struct buf compressed = {0};
        if (zstd)
            compress_frame(&f, &c, zstd, &compressed);
        link_frame_put(out, &f, (struct link_secret){0}, NULL);
    }
}

static void talk(struct still *w, struct cluster *c, struct channel *alerts, str bytes,
                 size_t piece)
{
    struct addr from = {.ip = {10, 0, 0, 2}, .ip_bytes = 4, .port = 40000};
    struct waiter waiter = {.on_done = on_woken};
    w->stream.is_closed = false;
    swim_transport_events.on_stream(c->swim, &w->stream, &from, str_from(&(char){LINK_MARKER}, 1));
    for (size_t at = 0; at < bytes.n && !w->stream.is_closed; at += piece) {
        w->stream.events->on_data(w->stream.owner, str_slice(bytes, at, at + piece));
        if (!list_is_linked(&waiter.node))
            channel_query(alerts, S("\1?"), &waiter);
        channel_broadcast(alerts, S("\1!"));
        still_run(w, DUR_MS(1));
    }
    if (!w->stream.is_closed)
        w->stream.events->on_close(w->stream.owner, &(struct err){0});
    list_remove(&waiter.node);
    assert(c->swim->held_bytes == 0 && list_is_empty(&c->replication.links.anonymous));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    if (n < 1)
        return 0;
    struct still *w = still_new("unused", "10.0.0.9:9094");
    struct env_ops ops = STILL_ENV_OPS;
    ops.udp_open = udp_open;
    ops.udp_send = udp_send;
    ops.udp_close = udp_close;
    ops.listen = listen_at;
    ops.listener_close = listener_close;
    ops.dial = dial;
    w->env.ops = &ops;

    struct cluster_options options = cluster_options_default();
    options.bind_addr = S("10.0.0.1:9094");
    options.peer_name = S("us");
    struct cluster *c = cluster_new(&w->env, &options, NULL);
    struct channel *channels[ARRAY_LEN(CHANNELS)];
    for (size_t i = 0; i < ARRAY_LEN(CHANNELS); i++) {
        struct channel_options channel = CHANNELS[i];
        channel.owner = &channels[i];
        channels[i] = cluster_channel(c, &channel);
    }
    cluster_join(c);

    defer(buf_done) struct buf raw = {0}, framed = {0}, compressed = {0};
    size_t piece = 1 + (size_t)(data[0] >> 1) * 4;
    if (data[0] & 1)
        put_hello(&raw);
    buf_put(&raw, str_from(data + 1, n - 1));
    put_hello(&framed);
    put_frames(&framed, str_from(data + 1, n - 1), NULL);
    put_hello(&compressed);
    put_frames(&compressed, str_from(data + 1, n - 1), &c->replication.links.zstd);
    talk(w, c, channels[0], buf_str(&raw), piece);
    talk(w, c, channels[0], buf_str(&framed), piece);
    talk(w, c, channels[0], buf_str(&compressed), piece);
    cluster_free(c);
    still_free(w);
    return 0;
}
