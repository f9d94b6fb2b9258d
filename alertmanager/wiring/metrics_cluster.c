// SPDX-License-Identifier: Apache-2.0
// The metrics of the cluster. They exist only if clustering is enabled.
#include "alertmanager/wiring/metrics.h"

#define CLUSTER     "alertmanager_cluster"
#define REPLICATION "tocsin_cluster_replication"
#define TLS         "alertmanager_tls_transport"
#define OVERSIZED   "alertmanager_oversized_gossip_message"

static void collect_totals(struct metrics *r, const struct cluster_stats *s)
{
    const struct metric_value rows[] = {
        GAUGE(CLUSTER "_members", s->members, "Peers in the cluster, this one included."),
        GAUGE(CLUSTER "_failed_peers", s->failed_peers, "Peers that can't be reached."),
        GAUGE(CLUSTER "_health_score", s->health_score, "Health score of this peer; 0 is healthy."),
        GAUGE(CLUSTER "_messages_queued", s->messages_queued, "Messages waiting to be gossiped."),
        COUNTER(CLUSTER "_messages_pruned_total", s->messages_pruned,
                "Messages dropped from the queue of gossip."),
        COUNTER(CLUSTER "_reconnections_total", s->reconnections, "Reconnections to failed peers."),
        COUNTER(CLUSTER "_reconnections_failed_total", s->reconnections_failed,
                "Attempts to reconnect to failed peers that failed."),
        COUNTER(CLUSTER "_refresh_join_total", s->refresh_join,
                "Peers joined after their names were looked up again."),
        COUNTER(CLUSTER "_refresh_join_failed_total", s->refresh_join_failed,
                "Peers that could not be joined after their names were looked up again."),
        COUNTER(CLUSTER "_peers_joined_total", s->peers_joined, "Peers that joined."),
        COUNTER(CLUSTER "_peers_left_total", s->peers_left, "Peers that left."),
        COUNTER(CLUSTER "_peers_update_total", s->peers_update,
                "Peers whose metadata was updated."),
        COUNTER(CLUSTER "_peer_name_conflicts_total", s->name_conflicts,
                "Conflicts between two peers with one name."),
        GAUGE("alertmanager_peer_position", s->position,
              "Position of this peer in the order in which peers notify."),
        COUNTER(
            "tocsin_cluster_catch_ups_total", s->catch_ups,
            "Times that this peer requested the state of the peers ahead of it before notifying."),
        COUNTER("tocsin_cluster_catch_ups_incomplete_total", s->catch_ups_incomplete,
                "Requests for the state of the peers ahead that timed out."),
        COUNTER("tocsin_cluster_states_cut_total", s->states_cut,
                "Full states sent without the oldest records, because there were too many."),
        COUNTER("tocsin_cluster_rest_questions_total", s->rest_requests,
                "Requests to peers for records that did not fit into their full states."),
        COUNTER("tocsin_cluster_packets_refused_total", s->packets_rejected,
                "Packets that were malformed or of another cluster."),
        COUNTER("tocsin_cluster_streams_refused_total", s->streams_rejected,
                "Streams that were malformed or too many."),
        COUNTER("tocsin_cluster_members_refused_total", s->members_rejected,
                "Peers that were ignored because of the limit on their number."),
        COUNTER("tocsin_cluster_secrets_refused_total", s->secrets_rejected,
                "Packets and streams that no encryption key opens."),
        GAUGE("tocsin_cluster_unnamed_peers", s->unnamed_peers,
              "Tocsin peers that get no alerts or history because --cluster.peer does not name "
              "them."),
        GAUGE("tocsin_cluster_streams_open", s->streams_open, "Streams to and from peers."),
        COUNTER(REPLICATION "_frames_refused_total", s->frames_rejected,
                "Messages on connections between Tocsin peers that were malformed or too large."),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "", NULL);
}

static void collect_messages(struct metrics *r, const struct cluster_stats *s,
                             enum cluster_msg type, str name)
{
    const struct metric_value rows[] = {
        COUNTER(CLUSTER "_messages_received_total", s->messages_received[type],
                "Gossip messages received."),
        COUNTER(CLUSTER "_messages_received_size_total", s->messages_received_bytes[type],
                "Bytes of gossip messages received."),
        COUNTER(CLUSTER "_messages_sent_total", s->messages_sent[type], "Gossip messages sent."),
        COUNTER(CLUSTER "_messages_sent_size_total", s->messages_sent_bytes[type],
                "Bytes of gossip messages sent."),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "msg_type", &name);
}

static void collect_tls(struct metrics *r, const struct cluster_stats *s)
{
    const struct metric_value rows[] = {
        COUNTER(TLS "_packet_bytes_sent_total", s->tls.packet_bytes_sent,
                "Bytes of packets sent over TLS."),
        COUNTER(TLS "_packet_bytes_received_total", s->tls.packet_bytes_received,
                "Bytes of packets received over TLS."),
        COUNTER(TLS "_stream_connections_sent_total", s->tls.streams_sent,
                "Streams dialled over TLS."),
        COUNTER(TLS "_stream_connections_received_total", s->tls.streams_received,
                "Streams accepted over TLS."),
        COUNTER(TLS "_read_errors_total", s->tls.read_errors,
                "Connections that broke or brought malformed frames."),
        COUNTER("tocsin_cluster_tls_packets_dropped_total", s->tls.packets_dropped,
                "Packets whose receiver could not be reached or was too slow."),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "", NULL);

    struct metric_family *errors =
        metrics_emptied(r, METRIC_COUNTER, TLS "_write_errors_total", "connection_type",
                        "Connections that could not be made or broke.");
    metric_set(metric_get(errors, &S("packet")), (double)s->tls.write_errors[TRANSPORT_PACKET]);
    metric_set(metric_get(errors, &S("stream")), (double)s->tls.write_errors[TRANSPORT_STREAM]);
}

static void set_histogram(struct histogram *h, const uint64_t *counts, size_t count, double sum)
{
    h->count = 0;
    h->sum = sum;
    for (size_t i = 0; i < count; i++) {
        h->counts[i] = counts[i];
        h->count += counts[i];
    }
}

static void collect_channel(struct metrics *r, const struct cluster_channel_stats *s)
{
    const struct metric_value rows[] = {
        COUNTER(OVERSIZED "_failure_total", s->oversize_failed,
                "Deliveries of messages too large for a packet that failed."),
        COUNTER(OVERSIZED "_sent_total", s->oversize_sent,
                "Messages too large for a packet that were sent."),
        COUNTER(OVERSIZED "_dropped_total", s->oversize_dropped,
                "Messages too large for a packet that were dropped."),
        COUNTER(REPLICATION "_overflows_total", s->overflows,
                "Times a peer lagged so far that it needed a full state instead of updates."),
        COUNTER(REPLICATION "_full_states_total", s->full_states,
                "Full states sent to Tocsin peers, apart from push/pull."),
        COUNTER(REPLICATION "_merges_failed_total", s->merges_failed,
                "Received messages with records that were rejected."),
        COUNTER(REPLICATION "_queries_total", s->queries, "Queries to the peers."),
        COUNTER(REPLICATION "_queries_incomplete_total", s->queries_incomplete,
                "Queries to which a peer did not respond in time."),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "key", &s->key);
    struct metric_family *durations =
        metrics_family(r, METRIC_HISTOGRAM, "alertmanager_oversize_gossip_message_duration_seconds",
                       "Duration of delivering messages too large for a packet, in seconds.", "key",
                       cluster_oversize_bounds_s, CLUSTER_OVERSIZE_BUCKETS);
    set_histogram(histogram_get(durations, &s->key), s->oversize_buckets,
                  ARRAY_LEN(s->oversize_buckets), s->oversize_sum_s);
}

static void collect_probes(struct metrics *r, const struct cluster_stats *s)
{
    struct metric_family *alive =
        metrics_emptied(r, METRIC_COUNTER, CLUSTER "_alive_messages_total", "peer",
                        "Alive messages received from peers.");
    struct metric_family *pings = metrics_family(r, METRIC_HISTOGRAM, CLUSTER "_pings_seconds",
                                                 "Round trips of probes, in seconds.", "peer",
                                                 cluster_ping_bounds_s, CLUSTER_PING_BUCKETS);
    metric_remove_all(pings);
    for (size_t i = 0; i < s->peer_count; i++) {
        const struct cluster_peer_stats *p = &s->peers[i];
        if (p->alive_messages)
            metric_set(metric_get(alive, &p->name), (double)p->alive_messages);
        if (p->ping_count)
            set_histogram(histogram_get(pings, &p->name), p->ping_buckets,
                          ARRAY_LEN(p->ping_buckets), p->ping_sum_s);
    }
}

static void collect_lags(struct metrics *r, const struct cluster_stats *s)
{
    struct metric_family *bytes =
        metrics_emptied(r, METRIC_GAUGE, REPLICATION "_lag_bytes", "key,peer",
                        "Bytes of updates that a peer has not acknowledged.");
    struct metric_family *seconds =
        metrics_emptied(r, METRIC_GAUGE, REPLICATION "_lag_seconds", "key,peer",
                        "Age of the oldest update that a peer has not acknowledged.");
    struct metric_family *sending = metrics_emptied(
        r, METRIC_GAUGE, REPLICATION "_full_state_in_progress", "key,peer",
        "1 while a full state is due or being sent to a peer, apart from push/pull.");
    for (size_t i = 0; i < s->peer_count; i++) {
        for (size_t k = 0; k < s->peers[i].lag_count; k++) {
            const struct cluster_lag *lag = &s->peers[i].lags[k];
            const str labels[] = {lag->key, s->peers[i].name};
            metric_set(metric_get(bytes, labels), (double)lag->bytes);
            metric_set(metric_get(seconds, labels), dur_to_seconds(lag->age));
            metric_set(metric_get(sending, labels), lag->is_sending_state);
        }
    }
}

void am_metrics_collect_cluster(struct metrics *r, struct cluster *cluster, bool has_tls)
{
    const struct cluster_stats *s = cluster_stats(cluster);
    metrics_set(r, &GAUGE(CLUSTER "_peer_info", 1, "This peer's name, with the value 1."), 1,
                "peer", (str[]){cluster_self_name(cluster)});
    collect_totals(r, s);
    collect_messages(r, s, CLUSTER_FULL_STATE, S("full_state"));
    collect_messages(r, s, CLUSTER_UPDATE, S("update"));
    if (has_tls)
        collect_tls(r, s);
    for (size_t i = 0; i < s->channel_count; i++)
        collect_channel(r, &s->channels[i]);
    collect_probes(r, s);
    collect_lags(r, s);
}
