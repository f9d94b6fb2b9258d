// SPDX-License-Identifier: Apache-2.0
// Families of the cluster (spec: Alertmanager metrics §8), registered only where there is one.
#include "alertmanager/wiring/metrics.h"
#include "base/core/alloc.h"

#define CLUSTER     "alertmanager_cluster"
#define REPLICATION "tocsin_cluster_replication"

// A family whose value is a field of a struct of statistics.
struct plain_family {
    enum metric_kind kind;
    const char *name, *help;
    size_t offset; // of a uint64_t
};

// Without labels, from struct cluster_stats.
#define PLAIN(kind_, name_, field_, help_)                                                         \
    {                                                                                              \
        METRIC_##kind_, name_, help_, offsetof(struct cluster_stats, field_)                       \
    }

static const struct plain_family PLAIN_FAMILIES[] = {
    PLAIN(GAUGE, CLUSTER "_members", members, "Peers in the cluster, this one included."),
    PLAIN(GAUGE, CLUSTER "_failed_peers", failed_peers, "Peers that can't be reached."),
    PLAIN(GAUGE, CLUSTER "_health_score", health_score, "Health score of this peer; 0 is healthy."),
    PLAIN(GAUGE, CLUSTER "_messages_queued", messages_queued, "Messages waiting to be gossiped."),
    PLAIN(COUNTER, CLUSTER "_messages_pruned_total", messages_pruned,
          "Messages dropped from the queue of gossip."),
    PLAIN(COUNTER, CLUSTER "_reconnections_total", reconnections, "Reconnections to failed peers."),
    PLAIN(COUNTER, CLUSTER "_reconnections_failed_total", reconnections_failed,
          "Attempts to reconnect to failed peers that failed."),
    PLAIN(COUNTER, CLUSTER "_refresh_join_total", refresh_join,
          "Peers joined after their names were looked up again."),
    PLAIN(COUNTER, CLUSTER "_refresh_join_failed_total", refresh_join_failed,
          "Peers that could not be joined after their names were looked up again."),
    PLAIN(COUNTER, CLUSTER "_peers_joined_total", peers_joined, "Peers that joined."),
    PLAIN(COUNTER, CLUSTER "_peers_left_total", peers_left, "Peers that left."),
    PLAIN(COUNTER, CLUSTER "_peers_update_total", peers_update,
          "Peers whose metadata was updated."),
    PLAIN(COUNTER, CLUSTER "_peer_name_conflicts_total", name_conflicts,
          "Conflicts between two peers with one name."),
    PLAIN(GAUGE, "alertmanager_peer_position", position,
          "Position of this peer in the order in which peers notify."),
    PLAIN(COUNTER, "tocsin_cluster_catch_ups_total", catch_ups,
          "Times that this peer requested the state of the peers ahead of it before notifying."),
    PLAIN(COUNTER, "tocsin_cluster_catch_ups_incomplete_total", catch_ups_incomplete,
          "Requests for the state of the peers ahead that timed out."),
    PLAIN(COUNTER, "tocsin_cluster_states_cut_total", states_cut,
          "Full states sent without the oldest records, because there were too many."),
    PLAIN(COUNTER, "tocsin_cluster_rest_questions_total", rest_questions,
          "Requests to peers for records that did not fit into their full states."),
    PLAIN(COUNTER, "tocsin_cluster_packets_refused_total", packets_refused,
          "Packets that were malformed or of another cluster."),
    PLAIN(COUNTER, "tocsin_cluster_streams_refused_total", streams_refused,
          "Streams that were malformed or too many."),
    PLAIN(COUNTER, "tocsin_cluster_members_refused_total", members_refused,
          "Peers that were ignored because of the limit on their number."),
    PLAIN(COUNTER, "tocsin_cluster_secrets_refused_total", secrets_refused,
          "Packets and streams that no encryption key opens."),
    PLAIN(GAUGE, "tocsin_cluster_streams_open", streams_open, "Streams to and from peers."),
    PLAIN(COUNTER, REPLICATION "_frames_refused_total", frames_refused,
          "Messages on connections between Tocsin peers that were malformed or too large."),
};

// A counter by channel whose value is a field of struct cluster_channel_stats.
#define BY_CHANNEL(name_, field_, help_)                                                           \
    {                                                                                              \
        METRIC_COUNTER, REPLICATION name_, help_, offsetof(struct cluster_channel_stats, field_)   \
    }

static const struct plain_family CHANNEL_FAMILIES[] = {
    BY_CHANNEL("_overflows_total", overflows,
               "Times a peer lagged so far that it needed a full state instead of updates."),
    BY_CHANNEL("_full_states_total", full_states,
               "Full states sent to Tocsin peers, apart from push/pull."),
    BY_CHANNEL("_merges_failed_total", merges_failed,
               "Received messages with records that were rejected."),
    BY_CHANNEL("_queries_total", queries, "Queries to the peers."),
    BY_CHANNEL("_queries_incomplete_total", queries_incomplete,
               "Queries to which a peer did not respond in time."),
};

#define TLS "alertmanager_tls_transport"

static const struct plain_family TLS_FAMILIES[] = {
    PLAIN(COUNTER, TLS "_packet_bytes_sent_total", tls.packet_bytes_sent,
          "Bytes of packets sent over TLS."),
    PLAIN(COUNTER, TLS "_packet_bytes_received_total", tls.packet_bytes_received,
          "Bytes of packets received over TLS."),
    PLAIN(COUNTER, TLS "_stream_connections_sent_total", tls.streams_sent,
          "Streams dialled over TLS."),
    PLAIN(COUNTER, TLS "_stream_connections_received_total", tls.streams_received,
          "Streams accepted over TLS."),
    PLAIN(COUNTER, TLS "_read_errors_total", tls.read_errors,
          "Connections that broke or brought malformed frames."),
    PLAIN(COUNTER, "tocsin_cluster_tls_packets_dropped_total", tls.packets_dropped,
          "Packets whose receiver could not be reached or was too slow."),
};

struct cluster_metrics {
    struct metric *plain[ARRAY_LEN(PLAIN_FAMILIES)];
    struct metric *tls[ARRAY_LEN(TLS_FAMILIES)]; // NULL: no TLS
    struct metric *tls_write_errors[2];          // by enum transport_use
    // [by enum cluster_msg]
    struct metric *received[2], *received_bytes[2], *sent[2], *sent_bytes[2];
    struct metric_family *info, *alive, *pings;
    struct metric_family *oversize_failed, *oversize_sent, *oversize_dropped, *oversize_duration;
    struct metric_family *by_channel[ARRAY_LEN(CHANNEL_FAMILIES)];
    struct metric_family *lag_bytes, *lag_seconds, *sending_state;
};

static void register_messages(struct metrics *r, const char *name, const char *help,
                              struct metric *ret[2])
{
    static const str types[] = {
        [CLUSTER_FULL_STATE] = S_INIT("full_state"), [CLUSTER_UPDATE] = S_INIT("update")};
    struct metric_family *f = metrics_family(r, METRIC_COUNTER, name, help, "msg_type", NULL, 0);
    for (size_t i = 0; i < ARRAY_LEN(types); i++)
        ret[i] = metric_get(f, &types[i]);
}

static void register_replication(struct metrics *r, struct cluster_metrics *c)
{
    for (size_t i = 0; i < ARRAY_LEN(CHANNEL_FAMILIES); i++) {
        const struct plain_family *p = &CHANNEL_FAMILIES[i];
        c->by_channel[i] = metrics_family(r, p->kind, p->name, p->help, "key", NULL, 0);
    }
    c->lag_bytes =
        metrics_family(r, METRIC_GAUGE, REPLICATION "_lag_bytes",
                       "Bytes of updates that a peer has not acknowledged.", "key,peer", NULL, 0);
    c->lag_seconds = metrics_family(r, METRIC_GAUGE, REPLICATION "_lag_seconds",
                                    "Age of the oldest update that a peer has not acknowledged.",
                                    "key,peer", NULL, 0);
    c->sending_state =
        metrics_family(r, METRIC_GAUGE, REPLICATION "_full_state_in_progress",
                       "1 while a full state is due or being sent to a peer, apart from push/pull.",
                       "key,peer", NULL, 0);
}

void am_metrics_register_cluster(struct am_metrics *m)
{
    struct metrics *r = m->registry;
    struct cluster_metrics *c = m->cluster = mem_new(struct cluster_metrics);
    for (size_t i = 0; i < ARRAY_LEN(PLAIN_FAMILIES); i++) {
        const struct plain_family *p = &PLAIN_FAMILIES[i];
        c->plain[i] = metric_get(metrics_family(r, p->kind, p->name, p->help, "", NULL, 0), NULL);
    }
    register_messages(r, CLUSTER "_messages_received_total", "Gossip messages received.",
                      c->received);
    register_messages(r, CLUSTER "_messages_received_size_total",
                      "Bytes of gossip messages received.", c->received_bytes);
    register_messages(r, CLUSTER "_messages_sent_total", "Gossip messages sent.", c->sent);
    register_messages(r, CLUSTER "_messages_sent_size_total", "Bytes of gossip messages sent.",
                      c->sent_bytes);
    c->info = metrics_family(r, METRIC_GAUGE, CLUSTER "_peer_info",
                             "This peer's name, with the value 1.", "peer", NULL, 0);
    c->alive = metrics_family(r, METRIC_COUNTER, CLUSTER "_alive_messages_total",
                              "Alive messages received from peers.", "peer", NULL, 0);
    c->pings = metrics_family(r, METRIC_HISTOGRAM, CLUSTER "_pings_seconds",
                              "Round trips of probes, in seconds.", "peer", cluster_ping_bounds_s,
                              CLUSTER_PING_BUCKETS);
    c->oversize_failed = metrics_family(
        r, METRIC_COUNTER, "alertmanager_oversized_gossip_message_failure_total",
        "Deliveries of messages too large for a packet that failed.", "key", NULL, 0);
    c->oversize_sent =
        metrics_family(r, METRIC_COUNTER, "alertmanager_oversized_gossip_message_sent_total",
                       "Messages too large for a packet that were sent.", "key", NULL, 0);
    c->oversize_dropped =
        metrics_family(r, METRIC_COUNTER, "alertmanager_oversized_gossip_message_dropped_total",
                       "Messages too large for a packet that were dropped.", "key", NULL, 0);
    c->oversize_duration =
        metrics_family(r, METRIC_HISTOGRAM, "alertmanager_oversize_gossip_message_duration_seconds",
                       "Duration of delivering messages too large for a packet, in seconds.", "key",
                       cluster_oversize_bounds_s, CLUSTER_OVERSIZE_BUCKETS);
    register_replication(r, c);
}

void am_metrics_register_cluster_tls(struct am_metrics *m)
{
    static const str uses[] = {
        [TRANSPORT_PACKET] = S_INIT("packet"), [TRANSPORT_STREAM] = S_INIT("stream")};
    struct metrics *r = m->registry;
    struct cluster_metrics *c = m->cluster;
    for (size_t i = 0; i < ARRAY_LEN(TLS_FAMILIES); i++) {
        const struct plain_family *p = &TLS_FAMILIES[i];
        c->tls[i] = metric_get(metrics_family(r, p->kind, p->name, p->help, "", NULL, 0), NULL);
    }
    struct metric_family *errors =
        metrics_family(r, METRIC_COUNTER, TLS "_write_errors_total",
                       "Connections that could not be made or broke.", "connection_type", NULL, 0);
    for (size_t i = 0; i < ARRAY_LEN(uses); i++)
        c->tls_write_errors[i] = metric_get(errors, &uses[i]);
}

// ---- values ------------------------------------------------------------------------------------

static void set_histogram(struct histogram *h, const uint64_t *counts, size_t count, double sum)
{
    h->count = 0;
    h->sum = sum;
    for (size_t i = 0; i < count; i++) {
        h->counts[i] = counts[i];
        h->count += counts[i];
    }
}

static double field_value(const void *stats, const struct plain_family *family)
{
    uint64_t value;
    memcpy(&value, (const char *)stats + family->offset, sizeof(value));
    return (double)value;
}

static void collect_lags(const struct cluster_metrics *c, const struct cluster_peer_stats *p)
{
    for (size_t i = 0; i < p->lag_count; i++) {
        const struct cluster_lag *lag = &p->lags[i];
        const str labels[] = {lag->key, p->name};
        metric_set(metric_get(c->lag_bytes, labels), (double)lag->bytes);
        metric_set(metric_get(c->lag_seconds, labels), dur_to_seconds(lag->age));
        metric_set(metric_get(c->sending_state, labels), lag->is_sending_state);
    }
}

static void collect_peers(const struct cluster_metrics *c, const struct cluster_stats *stats)
{
    metric_remove_all(c->alive);
    metric_remove_all(c->pings);
    metric_remove_all(c->lag_bytes);
    metric_remove_all(c->lag_seconds);
    metric_remove_all(c->sending_state);
    for (size_t i = 0; i < stats->peer_count; i++) {
        const struct cluster_peer_stats *p = &stats->peers[i];
        if (p->alive_messages)
            metric_get(c->alive, &p->name)->value = (double)p->alive_messages;
        if (p->ping_count)
            set_histogram(histogram_get(c->pings, &p->name), p->ping_buckets,
                          ARRAY_LEN(p->ping_buckets), p->ping_sum_s);
        collect_lags(c, p);
    }
}

static void collect_channels(const struct cluster_metrics *c, const struct cluster_stats *stats)
{
    for (size_t i = 0; i < stats->channel_count; i++) {
        const struct cluster_channel_stats *ch = &stats->channels[i];
        metric_get(c->oversize_failed, &ch->key)->value = (double)ch->oversize_failed;
        metric_get(c->oversize_sent, &ch->key)->value = (double)ch->oversize_sent;
        metric_get(c->oversize_dropped, &ch->key)->value = (double)ch->oversize_dropped;
        set_histogram(histogram_get(c->oversize_duration, &ch->key), ch->oversize_buckets,
                      ARRAY_LEN(ch->oversize_buckets), ch->oversize_sum_s);
        for (size_t k = 0; k < ARRAY_LEN(CHANNEL_FAMILIES); k++)
            metric_set(metric_get(c->by_channel[k], &ch->key),
                       field_value(ch, &CHANNEL_FAMILIES[k]));
    }
}

static void collect_plain(struct metric *const *metrics, const struct plain_family *families,
                          size_t count, const struct cluster_stats *stats)
{
    for (size_t i = 0; i < count; i++)
        metric_set(metrics[i], field_value(stats, &families[i]));
}

void am_metrics_collect_cluster(struct am *am)
{
    const struct cluster_metrics *c = am->metrics->cluster;
    const struct cluster_stats *stats = cluster_stats(am->cluster);
    str self = cluster_self_name(am->cluster);
    metric_set(metric_get(c->info, &self), 1);
    collect_plain(c->plain, PLAIN_FAMILIES, ARRAY_LEN(PLAIN_FAMILIES), stats);
    if (c->tls[0]) {
        collect_plain(c->tls, TLS_FAMILIES, ARRAY_LEN(TLS_FAMILIES), stats);
        for (int i = 0; i < 2; i++)
            metric_set(c->tls_write_errors[i], (double)stats->tls.write_errors[i]);
    }
    for (int i = 0; i < 2; i++) {
        metric_set(c->received[i], (double)stats->messages_received[i]);
        metric_set(c->received_bytes[i], (double)stats->messages_received_bytes[i]);
        metric_set(c->sent[i], (double)stats->messages_sent[i]);
        metric_set(c->sent_bytes[i], (double)stats->messages_sent_bytes[i]);
    }
    collect_peers(c, stats);
    collect_channels(c, stats);
}

void am_metrics_free_cluster(struct am_metrics *m)
{
    mem_free(m->cluster);
}
