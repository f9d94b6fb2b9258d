// SPDX-License-Identifier: Apache-2.0
// A peer joins a whole Alertmanager and sends any records on its channels. The API then still gives
// valid replies (rig.h).
//
// Each part of the script is a channel's letter and one record. On 'q', the record is a peer query;
// 'r' is instead the peer's response to every later query. 'u' and 't' are raw bytes for the gossip
// port, as a datagram and as a stream.
#include "base/env/net.h"
#include "base/text/codec/pb.h"
#include "tests/fuzz/rig_am.h"

#define RECORDS_MAX        16
#define QUERY_HEADER_BYTES 9

struct peer {
    struct env *env;
    struct stream *stream; // the last raw one; NULL: closed
    struct channel *queries;
    str response;
};

static const struct {
    char letter;
    const char *key;
    enum channel_capability capability;
} CHANNELS[] = {
    {'s', "sil", CHANNEL_ANY_PEER},   {'n', "nfl", CHANNEL_ANY_PEER},
    {'a', "alr", CHANNEL_ALERTS},     {'k', "ack", CHANNEL_ACKS},
    {'h', "his", CHANNEL_HISTORY},    {'c', "clm", CHANNEL_CLAIMS},
    {'d', "dbt", CHANNEL_OWED_PAGES}, {'w', "wts", CHANNEL_WAITS},
    {'o', "rts", CHANNEL_OWED_PAGES}, {'q', "qry", CHANNEL_CLAIMS},
};

// The seed `debts` has hashes of this configuration, without which the server takes no replica.
static const char CONFIG[] = "route: {receiver: r, group_by: [alertname], group_wait: 0s}\n"
                             "receivers: [{name: r, webhook_configs: [{url: 'http://mock.test'}]}]";

static const char REQUESTS[] = "GET /api/v2/alerts\n---\n"
                               "GET /api/v2/silences\n---\n"
                               "GET /api/v2/acknowledgements\n---\n"
                               "GET /api/v2/history\n---\n"
                               "GET /api/v2/history/summary\n---\n"
                               "GET /api/v2/pages/members";

static bool ignore(UNUSED void *owner, UNUSED const struct channel_source *from, UNUSED str records,
                   size_t *ret_changed, UNUSED struct err *err)
{
    *ret_changed = 0;
    return true;
}

static bool respond(void *owner, const struct channel_source *from, str query, size_t *ret_changed,
                    UNUSED struct err *err)
{
    const struct peer *p = owner;
    defer(buf_done) struct buf message = {0};
    buf_put_c(&message, 2);
    buf_put(&message, str_slice(query, 1, QUERY_HEADER_BYTES));
    buf_put(&message, p->response);
    if (str_starts(query, S("\1")))
        channel_send_message(p->queries, from->peer, buf_str(&message));
    *ret_changed = 0;
    return true;
}

static struct cluster *join(struct rig *r, struct peer *p, struct channel **ret_channels)
{
    struct cluster_options options = cluster_options_default();
    options.bind_addr = S("10.0.0.2:9094");
    options.peer_name = S("peer");
    options.peers = (str[]){S(RIG_IP ":9094")};
    options.peer_count = 1;
    p->env = sim_node_env(sim_node_new(r->world, "peer", "10.0.0.2"));
    struct cluster *c = cluster_new(p->env, &options, NULL);
    for (size_t i = 0; i < ARRAY_LEN(CHANNELS); i++) {
        const struct channel_ops ops = {.merge = CHANNELS[i].letter == 'q' ? respond : ignore};
        ret_channels[i] =
            cluster_channel(c, &(struct channel_options){.key = str_c(CHANNELS[i].key),
                                                         .capability = CHANNELS[i].capability,
                                                         .ops = &ops,
                                                         .owner = p});
    }
    p->queries = ret_channels[ARRAY_LEN(CHANNELS) - 1];
    cluster_join(c);
    return c;
}

static void send_record(struct channel *channel, enum channel_capability capability, str record)
{
    defer(buf_done) struct buf framed = {0};
    pb_put_record(&framed, record);
    if (capability == CHANNEL_CLAIMS)
        channel_send_message(channel, S(""), record);
    else
        channel_broadcast(channel, buf_str(&framed));
}

static void on_datagram(UNUSED void *owner, UNUSED const struct addr *from, UNUSED str datagram)
{
}

static void on_open(UNUSED void *owner)
{
}

static void on_data(UNUSED void *owner, UNUSED str data)
{
}

static void on_close(void *owner, UNUSED const struct err *why)
{
    ((struct peer *)owner)->stream = NULL;
}

static void send_datagram(struct peer *p, struct addr to, str bytes)
{
    struct addr any = {.ip_bytes = 4};
    struct udp *udp = env_udp_open(p->env, &any, on_datagram, NULL, &(struct addr){0}, NULL);
    env_udp_send(p->env, udp, &to, bytes);
    env_udp_close(p->env, udp);
}

static void send_stream(struct peer *p, struct addr to, str bytes)
{
    static const struct stream_events EVENTS = {on_open, on_data, on_close};
    env_stream_close(p->env, p->stream);
    p->stream = env_dial(p->env, &to, &EVENTS, p);
    env_stream_write(p->env, p->stream, bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    str script = str_from(bytes, n);
    struct rig r;
    rig_init(&r, script);
    struct am_options opt = rig_am_options(&r);
    opt.cluster_listen = S(RIG_IP ":9094");
    opt.cluster_name = S("am");
    opt.cluster_peers = (struct flag_strs){.items = (str[]){S("10.0.0.2:9094")}, .count = 1};
    opt.has_history_in_memory = true;
    struct peer peer = {.response = S("{}")};
    struct channel *channels[ARRAY_LEN(CHANNELS)];
    struct am *am = rig_am_start(&r, &opt, str_c(CONFIG));
    struct cluster *cluster = join(&r, &peer, channels);
    sim_run(r.world, DUR_MS(500));
    for (size_t count = 0; count < RECORDS_MAX && script.n; count++) {
        str record = script_take_part(&script);
        char letter = (char)script_take_byte(&record);
        if (letter == 'r')
            peer.response = record;
        else if (letter == 'u')
            send_datagram(&peer, sim_node_addr(r.node, 9094), record);
        else if (letter == 't')
            send_stream(&peer, sim_node_addr(r.node, 9094), record);
        for (size_t i = 0; i < ARRAY_LEN(CHANNELS); i++) {
            if (CHANNELS[i].letter == letter && record.n)
                send_record(channels[i], CHANNELS[i].capability, record);
        }
        sim_run(r.world, DUR_MS(250));
    }
    for (str requests = str_c(REQUESTS); requests.n;)
        rig_request(&r, &requests);
    rig_am_stop(&r, am);
    env_stream_close(peer.env, peer.stream);
    cluster_free(cluster);
    rig_done(&r);
    return 0;
}
