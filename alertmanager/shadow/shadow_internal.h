// SPDX-License-Identifier: Apache-2.0
// shadow_internal.h: what the files of shadow.h share.
#pragma once
#include "alertmanager/shadow/gate.h"
#include "alertmanager/shadow/shadow.h"
#include "base/model/labels_map.h"
#include "base/text/json/json.h"

#define SHADOW_LIST_BYTES_MAX  ((size_t)256 << 20) // for one response
#define SHADOW_DIFFERENCES_MAX 1000
#define SHADOW_LOG_BYTES_MAX   ((size_t)64 << 20)
#define SHADOW_ALERTS_MAX      100000 // label sets for which the configurations are compared
#define SHADOW_CONFIGS_MAX     4      // different ones among the peers
#define SHADOW_POLLS_PER_PEER  10 // a Service that chooses at random reaches a peer within so many
#define SHADOW_PROCESSES_MAX   63 // each has one bit of a mask; the last bit is for an unknown one

struct difference {
    const char *kind;
    str subject, source, shadow; // an example, and what each side did with it
    const char *explanation;     // NULL: unexplained
    uint64_t count;
    time_ns last_at;
};

struct differences {
    struct arena mem;
    struct map items;
    bool is_full;
};

// A process of the source. Several may be behind one URL, and a restart makes a new one.
struct process {
    uint64_t id, last_poll;
    time_ns seen_at;
    double requests[RECEIVER_KIND_COUNT], failed[RECEIVER_KIND_COUNT];
};

struct kind_counts { // notifications since the shadow's start
    double source, source_failed, shadow, shadow_at_start;
};

struct counters {
    struct process processes[SHADOW_PROCESSES_MAX];
    double member_count; // the size of the source's cluster
    time_ns newest_start;
    struct kind_counts of[RECEIVER_KIND_COUNT];
};

struct printed_config {
    struct config *skeleton; // NULL: none yet
    str text;
    uint64_t last_poll;
};

struct configs {
    struct printed_config own, sources[SHADOW_CONFIGS_MAX];
    struct err error;  // of the last poll
    struct map alerts; // the label sets that were ever listed, each with a reference
    bool lacks_alerts;
    bool has_same_inhibitions; // as the process of the last poll
};

enum listing {
    LISTED_NOT,
    LISTED_NOT_AND_MUTED,
    LISTED_ACTIVE,
    LISTED_MUTED,
    LISTED_WITH_INHIBITOR, // by the source's own rules, whether or not the source applies them
    LISTED_BY_SOME,
};

// Upstream remembers one inhibiting alert per set of `equal` labels, and that one may resolve.
#define SHADOW_LOST_INHIBITION                                                                     \
    "inhibition: the source did not apply its rule, although it listed an inhibiting alert"

static inline bool listing_is_muted(enum listing l)
{
    return l == LISTED_MUTED || l == LISTED_WITH_INHIBITOR;
}

struct change { // an alert's state in the source's list has changed
    uint64_t fingerprint;
    time_ns at;
    enum listing to;
};

struct mention {
    uint64_t fingerprint;
    bool is_resolved;
};

struct notification {
    time_ns at;
    str receiver, integration, group; // "team", "slack[0]", the group's labels
    dur_ns repeat_interval;
    bool is_shadows, is_repeat, is_at_start;
    VEC(struct mention) alerts;
};

struct shadow_log { // what the source's events are compared with
    struct arena mem;
    VEC(struct notification) notifications;
    VEC(struct change) changes;
    time_ns full_at; // 0: it still grows
};

enum poll_step { POLL_SILENCES, POLL_ALERTS, POLL_STATUS, POLL_METRICS, POLL_STEPS };

struct shadow {
    struct env *env;
    struct shadow_options opt;
    struct shadow_server server;
    struct arena mem;
    struct gate gate;
    struct notify_dry_run dry_run;
    const struct httpconf *http;
    time_ns started_at;

    struct {
        struct timer timer;
        struct http_call *call;
        struct file_task *task;
        size_t url_index;
        enum poll_step step;
        struct buf bodies[POLL_STEPS];
        mono_ns began_at;
        uint64_t number;                 // of the last successful poll, from 1
        struct err error, metrics_error; // of the last poll
    } poll;

    struct labels_map mirrored; // see shadow_mirror.c
    struct counters counters;
    struct configs configs;
    struct shadow_log log;

    struct period { // since the configuration became active
        time_ns since;
        mono_ns began_at, polled_at;
        dur_ns blind_for; // the sum of the gaps between polls
        uint64_t poll_count, alert_count;
        uint64_t undecided_count; // differences that only the last poll has seen
        struct differences differences;
    } period;
};

static inline time_ns shadow_time_of(const json *object, const char *key)
{
    struct zoned_time time;
    return time_parse_rfc3339(json_str(json_get(object, str_c(key))), &time) ? time.t : TIME_UNSET;
}

// shadow.c
bool shadow_log_has_room(struct shadow *s);
dur_ns shadow_current_gap(const struct shadow *s); // 0 unless a poll is overdue
// Returns by how much the two sides' notifications for a route may be apart.
dur_ns shadow_tolerance(const struct shadow *s, const struct route *r);
void shadow_differs(struct shadow *s, str topic,
                    struct difference d); // logs it if it is new and unexplained

// shadow_mirror.c: the lists are valid JSON arrays. `process` is the bit of the one that sent them.
void shadow_mirror_silences(struct shadow *s, str list);
void shadow_mirror_alerts(struct shadow *s, str list, uint64_t process);
bool shadow_was_firing_at_start(const struct shadow *s, const struct labels *labels);
void shadow_mirror_done(struct shadow *s);

// shadow_counters.c
uint64_t shadow_read_counters(struct shadow *s, str metrics); // returns the bit of their process
size_t shadow_peers_seen(const struct shadow *s);
size_t shadow_kind_of(str name); // RECEIVER_KIND_COUNT: unknown

// shadow_config.c
void shadow_load_configs(struct shadow *s, str status); // in a file task, since it reads time zones
bool shadow_has_configs(const struct shadow *s);        // both are loaded, and current
void shadow_note_alert(struct shadow *s, struct labels *labels);
void shadow_compare_configs(const struct shadow *s, struct differences *out);
str shadow_masked_settings(const struct shadow *s, struct arena *mem); // "url, routing_key"
void shadow_configs_done(struct shadow *s);

// shadow_events.c
struct events_compared {
    time_ns from, until;
    size_t count, equal_count; // notifications of both sides
};
bool shadow_compare_events(struct shadow *s, str events, struct differences *out,
                           struct events_compared *ret, struct err *err);

// shadow_report.c: differences are merged if they have the same topic and differ only in their
// subjects. Returns whether this one is the first of those.
bool differences_add(struct differences *all, str topic, struct difference d);
void differences_done(struct differences *all);
