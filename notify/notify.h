// SPDX-License-Identifier: Apache-2.0
// notify.h: the types between an aggregation group and a delivered notification.
//
// The dispatcher owns groups and asks the pipeline (pipeline.h) to flush one. The pipeline mutes
// the group's alerts, compares them with the ledger (ledger/ledger.h) and hands what is due to the
// receiver's integrations. What belongs to alertmanager (silences, inhibition, time intervals, the
// notification log, the cluster) is reached through the small interfaces declared here.
#pragma once
#include "base/core/waiter.h"
#include "base/env/env.h"
#include "base/model/labels.h"

struct aws_environment;
struct integration;
struct ledger_record;
struct metric_family;
struct span;
struct tpl_set;
struct tplcache;
struct tzone;

// ---- alerts ------------------------------------------------------------------------------------

enum notify_evidence {
    EVIDENCE_OBSERVED,    // a sender posted this version, here or to a peer
    EVIDENCE_RESTORED,    // from the disk; senders have had time to correct it
    EVIDENCE_UNCONFIRMED, // no reason for a notification until senders or peers have had time
    EVIDENCE_LOCAL, // it has expired here, and the peers cannot be asked; "resolved" is not sent
};

enum notify_mute { MUTE_NONE, MUTE_BY_CONFIG /* inhibition, time interval */, MUTE_SILENCED };

// An alert's part in the notification to one destination. A shortened notification keeps the
// alerts in this order.
enum notify_role {
    ROLE_NEW_FIRING,
    ROLE_LATE_FIRING, // resolved while "firing" was owed; shown as firing
    ROLE_NEW_RESOLVED,
    ROLE_FIRING,   // the destination has it already
    ROLE_RESOLVED, // the destination never had it; goes along, but causes no notification
    // Not shown:
    ROLE_UNWANTED, // resolved, and send_resolved is off
    ROLE_MUTED,
    ROLE_DEFERRED, // news that did not fit, and follows in another notification
    ROLE_OMITTED,
};
#define NOTIFY_ROLE_COUNT (ROLE_OMITTED + 1)

// One alert as a notification shows it. Everything is borrowed from the list it is in.
struct notify_alert {
    const struct labels *labels;
    const struct labels *annotations;
    struct zoned_time starts_at;
    struct zoned_time ends_at; // TIME_UNSET while it fires
    str generator_url;
    uint64_t hash;      // labels_xxh64
    time_ns updated_at; // when this version arrived
    time_ns changed_at; // when the alert began to fire, or resolved, by this peer's clock
    // Not NULL: an edit has routed the alert elsewhere, and only this record still needs it.
    const struct ledger_record *only_for;
    bool is_resolved;
    bool has_expired;          // no sender has resolved it
    bool is_overdue;           // restored, past its endsAt, and no sender has resent it in time
    bool is_acknowledged;      // it fires, and a person has acknowledged this episode
    bool follows_acknowledged; // it fires, and a person had acknowledged an earlier episode
    enum notify_evidence evidence : 8;
    enum notify_mute mute : 8; // set by mute_alerts
    enum notify_role role : 8; // set by plan_make
};

enum notify_suppression {
    SUPPRESSED_INHIBITION,
    SUPPRESSED_ACTIVE_INTERVAL,
    SUPPRESSED_MUTE_INTERVAL,
    SUPPRESSED_SILENCE,
    NOTIFY_SUPPRESSION_COUNT
};

// The alerts of a group at one moment, in the order of a message: job, instance, labels.
struct notify_alerts {
    struct notify_alert *items; // [total], in mem; never NULL once collected
    size_t total;
    size_t count;               // of the unmuted ones, which come first
    struct notify_alert *muted; // follow them
    size_t muted_count;
    uint32_t muted_by[NOTIFY_SUPPRESSION_COUNT];
    struct arena mem; // the list, and what it borrows of a group's own making
    void *refs;       // references that the group takes and gives back
};

static inline void notify_alerts_swap(struct notify_alerts *alerts, size_t i, size_t k)
{
    if (i == k)
        return;
    struct notify_alert moved = alerts->items[i];
    alerts->items[i] = alerts->items[k];
    alerts->items[k] = moved;
}

enum notify_reason {
    NOTIFY_NONE, // no notification is due
    NOTIFY_FIRST,
    NOTIFY_NEW_ALERTS,
    NOTIFY_SOME_RESOLVED,
    NOTIFY_ALL_RESOLVED,
    NOTIFY_REPEAT,
};

str notify_reason_str(enum notify_reason reason); // "first notification", …; NOTIFY_NONE: "none"

// ---- the group being flushed (implemented by the dispatcher) -----------------------------------

// Texts and sets are borrowed and live until the flush has ended.
struct notify_group {
    str receiver;
    str group_key;
    str group_key_alt; // the key of versions up to 0.27 where it differs, else empty
    const struct labels *group_labels;
    str route_id;
    dur_ns group_interval, repeat_interval;
    bool is_escalation; // acknowledged alerts are not notified
    const struct integration *const *integrations;
    size_t integration_count;
    time_ns flush_phase; // when the last regular flush was due
    uint64_t flush_id;   // 1 for the group's first flush
    const char *uuid;

    // The group's alerts as they are now. Called once at the start of a flush and again before
    // every attempt, so that no stale copy is ever sent.
    void (*collect)(struct notify_group *, time_ns now, struct notify_alerts *ret);
    void (*release)(struct notify_group *, struct notify_alerts *); // gives back `refs`, frees mem
    // The route's labels for these alerts, rendered (NULL: none); the caller unrefs.
    struct labels *(*route_labels)(struct notify_group *, const struct notify_alerts *);
    // The record that a flush uses in place of the group's own one for a destination: after an edit
    // of the route, that of an incident which is still open. NULL: always the own one.
    struct ledger_record *(*choose_record)(struct notify_group *, struct ledger_record *own);
};

// ---- muting (implemented by inhibition and silences) -------------------------------------------

struct notify_muters { // any function may be NULL: mutes nothing
    void *owner;
    bool (*is_inhibited)(void *owner, struct notify_group *, const struct labels *);
    bool (*is_silenced)(void *owner, struct notify_group *, const struct labels *);
    // Whole group, by its active or mute intervals.
    bool (*is_inactive)(void *owner, struct notify_group *, time_ns now);
    bool (*is_time_muted)(void *owner, struct notify_group *, time_ns now);
};

// ---- cluster (implemented over gossip/) ---------------------------------------------------------

struct notify_cluster { // without a cluster: all functions NULL, position 0, settled
    void *owner;
    bool (*is_settled)(void *owner);
    void (*wait_settled)(void *owner, struct waiter *w); // woken once, when it is
    uint32_t (*position)(void *owner);                   // when it changes: delivery_peers_changed
    dur_ns peer_timeout;
    // The longest position wait of an upstream peer, which then sends what it read before the wait.
    // 0: the cluster has no such peer.
    dur_ns (*stale_send_window)(void *owner);
    // How much longer to wait because our own probes fail, so that we may be missing gossip.
    dur_ns (*health_delay)(void *owner);
    bool (*has_peers)(void *owner);
    // Asks the peers ahead for their notification log. False: w is woken when their responses are
    // merged, or are late. True: no peer is ahead.
    bool (*is_caught_up)(void *owner, struct waiter *w);
    // When this process last continued after a pause; 0: never.
    mono_ns (*woke_at)(void *owner);
};

// ---- the notification log (implemented by alertmanager/nflog) ----------------------------------

// What an integration remembers between notifications of a group (Slack: thread and channel).
struct notify_memo {
    str key, value;
};

struct notify_log_key {
    str group_key, group_key_alt; // the second is looked up where the first is unknown
    str receiver, integration;
    uint32_t idx;
};

struct notify_log_entry {
    time_ns timestamp; // of the last notification, by our clock
    time_ns version;   // which entry of this key it is: the same on all peers, and a later one's is
                       // higher
    const uint64_t *firing, *resolved;
    size_t firing_count, resolved_count;
    const struct notify_memo *memos;
    size_t memo_count;
    str ledger; // the writer's episodes (ledger/ledger_wire.h); empty in upstream's entries
};

typedef void notify_logged_fn(void *owner, const struct err *err);

struct notify_log_update {
    struct notify_log_entry entry; // without times
    dur_ns expiry;
    bool is_amendment;           // stamped just after the entry that it replaces, instead of now
    notify_logged_fn *on_logged; // when the entry is on the disk
    void *owner;
};

struct notify_log_write;

struct notify_log {
    void *owner;
    // Borrowed until the loop's next turn or the next write. False: no entry.
    bool (*find)(void *owner, const struct notify_log_key *, struct notify_log_entry *ret);
    // Stores and gossips the entry, with a version above *version, which it updates.
    struct notify_log_write *(*write)(void *owner, const struct notify_log_key *,
                                      const struct notify_log_update *, time_ns *version);
    void (*forget)(struct notify_log_write *); // no callback; the write goes on
    // A flush has asked for an integration's entry: once, for statistics. NULL: not wanted.
    void (*count)(void *owner, bool has_entry);
};

// ---- integrations ------------------------------------------------------------------------------

enum notify_failure {
    FAILURE_OTHER,
    FAILURE_CLIENT,
    FAILURE_SERVER,
    FAILURE_AUTH,
    FAILURE_RATE_LIMITED,
    FAILURE_CANCELED,
    FAILURE_DEADLINE,
    FAILURE_TEMPLATE,
    FAILURE_FILE_READ,
    FAILURE_CONFIG,
    FAILURE_REQUEST,
    NOTIFY_FAILURE_COUNT
};

str notify_failure_str(enum notify_failure f); // "other", "clientError", …

// What somebody who tries out a receiver wants to know of an attempt; notifications do without.
struct notify_witness {
    struct arena *mem;
    str response;        // the service's last one: "200 ok"
    struct buf left_out; // texts whose templates failed, with the reasons: "footer: …; color: …"
};

void notify_witness_response(struct notify_witness *w, unsigned code, str text); // NULL is fine

// What one attempt is asked to deliver. Borrowed until the attempt has ended.
struct notify_message {
    struct notify_group *group;
    const struct notify_alert *alerts; // without the resolved ones where send_resolved is off
    size_t alert_count;
    size_t truncated_count;    // alerts that notify_message_shorten has left out
    bool has_truncated_firing; // so the status is "firing", whatever is left
    enum notify_reason reason;
    // The same for each attempt to tell this, by whichever peer, and another one for whatever comes
    // after it: what a receiver recognizes a repetition by. 32 hexadecimal digits.
    str key;
    const struct labels *route_labels; // may be NULL
    mono_ns deadline;                  // of this attempt
    struct arena *mem;                 // lives as long as the attempt
    const struct notify_memo *memos;   // of the last notification
    size_t memo_count;
    struct notify_witness *witness; // NULL: nobody asks
    const struct span *span;        // of the attempt
    // Asked just before the first byte leaves. False: the log says something else by now; the
    // attempt fails, however. NULL: it is wanted.
    bool (*is_wanted)(void *owner);
    void *wanted_owner;
};

// Leaves at most alerts_max alerts (0: all), chosen by role, in their order.
void notify_message_shorten(struct notify_message *m, size_t alerts_max);

struct notify_result {
    bool is_delivered;
    bool may_retry;     // of a failure: another attempt may succeed
    bool is_unanswered; // of a failure: the message may have arrived
    bool is_rejected;   // of a failure: the response may be due to the message's content
    bool is_too_large;  // of a failure: fewer alerts may be accepted
    dur_ns retry_after; // not before; 0: as soon as we like
    enum notify_failure failure;
    struct err err;
    const struct notify_memo *memos; // to remember; borrowed until the callback returns
    size_t memo_count;
};

typedef void notify_done_fn(void *owner, const struct notify_result *result);

// What integrations stand on; one per configuration.
struct notify_context {
    struct env *env;
    const struct tpl_set *templates, *html_templates;
    // Compiled over the two sets; NULL: each text is parsed where it is used.
    struct tplcache *texts, *html_texts;
    // Counts by receiver, integration, field and template the texts that could not be rendered and
    // that a message went without (texts.h); NULL: not wanted.
    struct metric_family *failed_texts;
    str external_url;
    str user_agent;                    // "Alertmanager/0.35.0"
    const struct aws_environment *aws; // what the environment says about AWS; NULL: nothing

    // For the template functions about time.
    mono_ns started_at;                                      // of the process
    const struct tzone *local;                               // the process' zone; NULL: UTC
    const struct tzone *(*find_zone)(void *owner, str name); // NULL: all are unknown
    void *zones;
};

struct notify_attempt; // defined by each integration

struct integration_ops {
    str name; // "webhook"
    // Starts delivering; never calls back before it returns.
    struct notify_attempt *(*start)(const struct integration *, const struct notify_message *,
                                    notify_done_fn *, void *owner);
    void (*cancel)(struct notify_attempt *); // no callback comes any more
    // Of those that leave start and cancel to integrations/attempt.h: makes the first request.
    void (*begin)(struct notify_attempt *);
    // For how many alerts at once it needs template data; begin then calls attempt_make_data.
    // NULL: for all, and the data is made before begin.
    size_t (*data_alerts_max)(const struct integration *);
};

// One configured integration: compiled with the configuration, immutable, freed with its arena.
struct integration {
    const struct integration_ops *ops;
    const struct notify_context *context;
    str receiver;
    uint32_t idx;        // among those of its kind in the receiver
    uint32_t kind_count; // how many those are
    // A hash of where it delivers; unique in the receiver, and independent of its position.
    uint64_t destination;
    bool send_resolved, send_resolved_when_muted;
    dur_ns timeout;   // of one request, as configured; 0: as long as the attempt may take
    const void *conf; // its own
};

// What the log knows a group's messages to an integration as; texts are theirs.
struct notify_log_key notify_log_key_of(const struct notify_group *group,
                                        const struct integration *in);
uint64_t notify_log_key_hash(uint64_t seed, const struct notify_log_key *key);
bool notify_log_key_eq(const struct notify_log_key *a, const struct notify_log_key *b);
uint64_t notify_log_key_id(const struct notify_log_key *key); // the same on every peer
// A copy without group_key_alt, with its texts in texts[notify_log_key_bytes(key)].
size_t notify_log_key_bytes(const struct notify_log_key *key);
struct notify_log_key notify_log_key_copy(const struct notify_log_key *key, char *texts);
