// SPDX-License-Identifier: Apache-2.0
// notify.h: the words between an aggregation group and a delivered message.
//
// The dispatcher owns groups and asks the pipeline (pipeline.h) to flush one. The pipeline asks the
// group for its alerts, the muters whether they may be told, the cluster whose turn it is, the log
// what was told already; it hands what is left to the integrations of the receiver. What belongs to
// alertmanager (silences, inhibition, time intervals, the notification log, the cluster) is reached
// through the small interfaces declared here.
//
// Times, order of stages and texts: upstream's notify package; where ours differs it says so.
#pragma once
#include "base/core/waiter.h"
#include "base/env.h"
#include "base/model/labels.h"

struct aws_environment;
struct flush;
struct metric_family;
struct span;
struct tpl_set;
struct tplcache;
struct tzone;

// ---- alerts ------------------------------------------------------------------------------------

// One alert as a message shows it. Everything is borrowed from the list it is in.
struct notify_alert {
    const struct labels *labels;
    const struct labels *annotations;
    struct zoned_time starts_at;
    struct zoned_time ends_at; // TIME_UNSET while it fires
    str generator_url;
    uint64_t hash; // labels_xxh64
    bool is_resolved;
    bool is_noted; // that it fires, or is over, may have been told already: see
                   // notify_group.are_noted
    // Of one known from before a restart, of which its sender has not spoken since. It fires, as
    // far as is known, but that is no news: it is left out where the log does not have it as told.
    bool is_unconfirmed;
    // It is over, and somebody may have been told that it fired, by a process that died before the
    // log heard of it: the end is news even where the log has no start.
    bool is_end_owed;
    // It is over, and that was told. Left out, but for where the log has it as firing all the same:
    // a member that says what was true a while ago has spoken last.
    bool is_end_told;
    // It fires again, and somebody may have been told its last end by a process that died before
    // the log heard of it: that it fires is news unless it was told since it began.
    bool is_start_owed;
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
    struct notify_alert *items; // in mem
    size_t count;
    // What muting took off the list; in mem, behind the others.
    struct notify_alert *muted;
    size_t muted_count;
    struct notify_alert *left_out; // by stage_leave_out
    size_t left_out_count;
    uint32_t muted_by[NOTIFY_SUPPRESSION_COUNT];
    struct arena mem; // the list, and what it borrows of a group's own making
    void *held;       // references that the group takes and gives back
};

enum notify_reason {
    NOTIFY_NONE, // nothing to tell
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
    const str *mute_intervals, *active_intervals; // names
    size_t mute_interval_count, active_interval_count;
    uint64_t flush_id; // 1 for the group's first flush
    const char *uuid;

    // The group's alerts as they are now. Called once at the start of a flush and again before
    // every attempt, so that no stale copy is ever sent.
    void (*collect)(struct notify_group *, time_ns now, struct notify_alerts *ret);
    void (*release)(struct notify_group *, struct notify_alerts *); // gives back `held`, frees mem
    // Before it is told that alerts fire or are over, that is noted where a restart finds it.
    // False: it is being noted, and w is called back once the note is on the disk, or can't be;
    // list_remove(&w->node) takes it off. NULL: no notes are taken.
    bool (*are_noted)(struct notify_group *, const struct notify_alerts *, struct waiter *w);
    // These may have been told as they are, but nobody will ever say so: what comes after it is
    // news even where the log does not know of it. NULL: nobody cares.
    void (*doubt)(struct notify_group *, const struct notify_alerts *);
    // The route's labels for these alerts, rendered (NULL: none); the caller unrefs.
    struct labels *(*route_labels)(struct notify_group *, const struct notify_alerts *);
    // The flush is past its deadline and only waits for answers: the group's next one may begin.
    void (*on_overdue)(struct notify_group *, struct flush *); // NULL: not wanted
    // Told when an integration can be told again that a flush has passed over because an earlier
    // message was still without an answer. Set up by the group, which takes it off when it ends;
    // without on_done nobody waits.
    struct waiter passed_over;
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
    void (*wait_settled)(void *owner, struct waiter *w); // told once, when it is
    uint32_t (*position)(void *owner); // when it changes: pipeline_members_changed
    dur_ns peer_timeout;
    // For how long a member may wait that then tells what was true before, as upstream's do. 0:
    // there is none; NULL: never.
    dur_ns (*old_news)(void *owner);
    // How much longer to wait because we may not have heard what others say; NULL: never.
    dur_ns (*hesitation)(void *owner);
    bool (*has_peers)(void *owner); // is anybody else there? NULL: no
    // Before we say what is ours only because those in front of us have had their time: asks them
    // what they know. False: w is told once they have answered and their log is merged, or soon.
    // True, or NULL: nobody is in front of us.
    bool (*is_caught_up)(void *owner, struct waiter *w);
    // When this process last went on after a pause: what the log said before may be over. 0: never;
    // NULL: it does not matter.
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
};

typedef void notify_logged_fn(void *owner, const struct err *err);
struct notify_log_write;

struct notify_log {
    void *owner;
    // Borrowed until the loop's next turn or the next write. False: no entry.
    bool (*find)(void *owner, const struct notify_log_key *, struct notify_log_entry *ret);
    // Makes the entry durable and gossips it; on_logged when it is on the disk. The timestamp is
    // the log's own. expiry: 2 × repeat_interval.
    struct notify_log_write *(*write)(void *owner, const struct notify_log_key *,
                                      const struct notify_log_entry *, dur_ns expiry,
                                      notify_logged_fn *, void *done_owner);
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
    str answer;          // the service's last one: "200 ok"
    struct buf left_out; // texts whose templates failed, with the reasons: "footer: …; color: …"
};

void notify_witness_answer(struct notify_witness *w, unsigned code, str text); // NULL is fine

// What one attempt is asked to deliver. Borrowed until the attempt has ended.
struct notify_message {
    struct notify_group *group;
    const struct notify_alert *alerts; // without the resolved ones where send_resolved is off
    size_t alert_count;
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

struct notify_result {
    bool is_delivered;
    bool may_retry;     // of a failure: another attempt may succeed
    bool is_unanswered; // of a failure: the message may have arrived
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

struct integration;
struct notify_attempt; // defined by each integration

struct integration_ops {
    str name; // "webhook"
    // Starts delivering; never calls back before it returns.
    struct notify_attempt *(*start)(const struct integration *, const struct notify_message *,
                                    notify_done_fn *, void *owner);
    void (*cancel)(struct notify_attempt *); // no callback comes any more
    // Of those that leave start and cancel to integrations/attempt.h: makes the first request.
    void (*begin)(struct notify_attempt *);
    bool makes_own_data; // begin calls attempt_make_data where it needs any
};

// One configured integration: compiled with the configuration, immutable, freed with its arena.
struct integration {
    const struct integration_ops *ops;
    const struct notify_context *context;
    str receiver;
    uint32_t idx; // among those of its kind in the receiver
    bool send_resolved;
    // Also of alerts that were muted after it was told of them; ours alone.
    bool hears_muted_ends;
    dur_ns timeout;   // of one request, as configured; 0: as long as the attempt may take
    const void *conf; // its own
};

// What the log knows a group's messages to an integration as; texts are theirs.
struct notify_log_key notify_log_key_of(const struct notify_group *group,
                                        const struct integration *in);
uint64_t notify_log_key_hash(uint64_t seed, const struct notify_log_key *key);
bool notify_log_key_eq(const struct notify_log_key *a, const struct notify_log_key *b);
