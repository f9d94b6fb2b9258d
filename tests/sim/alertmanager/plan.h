// SPDX-License-Identifier: Apache-2.0
// plan.h: the world of one seed: peers, configurations, alerts, silences, acknowledgements.
//
// A world has one kind of fault (faults.c) and a random subset of the features. Each feature is
// absent from most worlds, so a defect usually shows in a small world too.
//
// With an even seed the senders agree, and post everything to every peer. Odd seeds add the sender
// features, and the kinds of fault that only replication makes up for.
#pragma once
#include "tests/sim/alertmanager/draw.h"
#include "tests/sim/alertmanager/setup.h"

#define PLAN_PEERS_MAX        5
#define PLAN_ORIGINALS_MAX    8 // alerts with episodes of their own
#define PLAN_ALERTS_MAX       SETUP_INSTANCES_MAX
#define PLAN_EPISODES_MAX     4
#define PLAN_SILENCES_MAX     3
#define PLAN_ACKS_MAX         4
#define PLAN_VERSIONS_MAX     4
#define PLAN_STORM_ALERTS_MAX 600
#define PLAN_REPLICAS         2 // of vmalert
#define PLAN_CHANGES_MAX      3 // of one vmalert

enum plan_feature {
    WITH_ROUTES,
    WITH_INTEGRATIONS, // several in a receiver
    WITH_FIRING_ONLY,  // send_resolved: false
    WITH_SILENCES,
    WITH_INHIBITION,
    WITH_TIME_INTERVALS,
    WITH_RELOADS, // of an unchanged file
    WITH_EDITS,
    WITH_LONG_KEYS,
    WITH_FLAPPING, // episodes and gaps shorter than group_interval
    WITH_EXPIRY,
    WITH_DEFAULT_TIMERS,
    WITH_VMALERT,

    PLAN_SENDER_FEATURES,
    WITH_ONE_PEER = PLAN_SENDER_FEATURES, // the scripted sender uses one peer while that runs
    WITH_CHANGING_PEERS,                  // a random subset of them
    WITH_BALANCER,                        // each in turn
    WITH_SINGLE_RESOLUTION,               // it does not resend a resolution
    WITH_QUERY_ERRORS,                    // of one vmalert or both
    WITH_PARTIAL_RESPONSES,
    WITH_LAG, // of one vmalert's data
    WITH_RULE_EDITS,
    WITH_VMALERT_RESTARTS,
    WITH_SHARDS, // the vmalerts are members of a cluster, and one of them evaluates

    WITH_ACKS,         // and escalation routes
    WITH_REUSED_START, // the scripted sender gives all episodes of an alert one startsAt
    WITH_LONG_OUTAGE,  // it is acknowledged, and the faults come hours later

    WITH_HISTORY,
    WITH_COPIES, // of the original alerts, hundreds in all
    WITH_STORM,  // and a budget that has no room for all of it

    WITH_LONG_WAITS, // before escalations
    WITH_FALLBACKS,  // and an outage of the first receivers

    WITH_OLD_ALERTS, // the scripted sender backdates like vmalert, and many episodes are short
    WITH_MAX_ALERTS, // on further webhooks

    WITH_RECEIVER_OUTAGE,  // without fallbacks
    WITH_LONG_ROLLOUT,     // of the last edit
    WITH_TWIN_ROUTES,      // to one receiver, by day and by night
    WITH_CHAINS,           // of two fallbacks
    WITH_SHARED_URLS,      // in two receivers
    WITH_FULL_BUDGET,      // at every restart
    WITH_REMOVED_RECEIVER, // whose URL another one keeps
    WITH_NEW_URL,          // or a new token in it
    PLAN_FEATURES
};

struct run;

struct world_kind {
    const char *name;
    void (*inject)(struct run *run); // the faults; NULL: none
    unsigned weight;                 // its share of the seeds
    unsigned cluster_percent;        // the other worlds have one peer
    unsigned features;               // that all its worlds have
    bool interrupts_peers;           // a peer may miss what senders post
    bool disturbs_silences;          // a new silence may not reach every peer at once
    dur_ns response_time_max;        // of the destinations
    dur_ns clock_error_max;          // of every peer
    bool loses_disks;                // a peer restarts with an empty one
    bool has_unnamed_peer;           // the last one
    bool needs_all_posts;            // some peer gets no replicas, so senders post to every peer
    bool has_wrong_clock;            // of one peer, by more than an alert's lifetime
};

struct plan_episode {
    struct period firing; // as the senders see it
    bool expires;         // it reaches its endsAt, and no sender posts a resolution
};

struct plan_alert {
    struct setup_labels labels; // the value of INSTANCE is its index
    struct plan_episode episodes[PLAN_EPISODES_MAX];
    size_t episode_count;
};

struct plan_silence {
    struct setup_matcher matcher;
    struct period active;
    enum {
        SCHEDULED_AHEAD, // created on every peer before any fault
        CREATED_LIVE,    // created on one peer when it starts
        DELETED_LIVE,    // the same, and deleted before its endsAt
    } handling;
    bool is_regex;
};

struct plan_ack {
    unsigned alerts;     // of these, the ones that fire at `peer` are acknowledged there
    mono_ns at, undo_at; // 0: it is not undone
    size_t peer, undo_peer;
    dur_ns duration;
};

struct plan_change {
    enum plan_change_kind { EDIT_EXPRESSIONS, MOVE_RULE_FILE, STOP_VMALERT, KILL_VMALERT } kind;
    mono_ns at; // or once the evaluation and the change under way have ended
    dur_ns downtime;
};

struct plan_replica {       // what happens to one vmalert
    struct period blind;    // its datasource responds with errors or partial responses
    unsigned hidden_alerts; // that partial responses lack
    dur_ns lag;             // of its data
    dur_ns response_time;
    struct plan_change changes[PLAN_CHANGES_MAX];
    size_t change_count;
};

// Alerts of one more name, with a route and destinations of their own.
struct plan_storm {
    size_t alert_count;
    struct period firing;
    size_t request_alerts_max; // its last destination responds 413 to more
    struct period pressure;    // in which every peer uses at least pressure_bytes
    uint64_t pressure_bytes;
};

struct plan_outage {
    struct period period;
    unsigned destinations; // never those of the last fallback
    int status;
};

struct plan_version { // of the configuration
    struct setup setup;
    const char *edit;      // how it differs from the one before; NULL: not at all
    struct period rollout; // from the first peer's reload to the last one's
};

struct plan {
    uint64_t seed;
    const struct world_kind *kind;
    uint64_t features;
    size_t peer_count;
    dur_ns unmute_delay_max;
    dur_ns peer_timeout, probe_interval;
    bool has_peer_names, has_peer_dns;
    bool has_changing_annotations; // of the scripted sender, with each post
    bool has_retry_after;          // destinations reject with 429 and that header, not with 503
    bool has_long_retry_after;     // it is in milliseconds, and so seems to ask for half an hour
    bool has_invalid_file;         // a reload fails before each one that succeeds
    dur_ns response_time_max;
    dur_ns resend_interval;
    dur_ns lifetime;             // from a post to its endsAt
    dur_ns backdating;           // of starts and resolutions; vmalert may add up to an interval
    dur_ns resolved_resend_time; // how long senders resend a resolved alert
    dur_ns pace;        // the root route's group_interval; other durations are drawn in proportion
    struct period busy; // in which episodes, silences, reloads and faults start
    dur_ns clock_error; // the largest of any peer
    uint64_t budget_bytes; // of each peer
    uint64_t stored_bytes; // that a peer uses once it loads its alerts, beside those of the plan
    struct plan_storm storm;
    struct plan_outage outage;
    struct plan_replica replicas[PLAN_REPLICAS];

    struct plan_version versions[PLAN_VERSIONS_MAX];
    struct plan_alert alerts[PLAN_ALERTS_MAX];
    struct plan_silence silences[PLAN_SILENCES_MAX];
    struct plan_ack acks[PLAN_ACKS_MAX];
    size_t version_count, alert_count, silence_count, ack_count;
    size_t original_count; // the first alerts; the others have the episodes of one of these
};

void plan_draw(struct plan *p, uint64_t seed, const struct world_kind *kind, struct rand *r);

// Adds acknowledgements, a reused startsAt or a long outage to some plans, from a generator of its
// own.
void plan_draw_acks(struct plan *p);

// Adds integrations, the memory budget and the history, copies and a storm, also from a generator
// of its own. Without may_be_large it adds neither copies nor a storm.
void plan_draw_load(struct plan *p, bool may_be_large);

// Adds what changes no expected notification, from a third generator.
void plan_draw_details(struct plan *p);

// Adds long waits before escalations, and fallbacks, each from a generator of its own.
void plan_draw_waits(struct plan *p);

// These come last, and also have their own generators. The limits are max_alerts and a long
// Retry-After.
void plan_draw_old_alerts(struct plan *p);
void plan_draw_limits(struct plan *p);

// Adds further faults to some plans, after all the above.
void plan_draw_combined(struct plan *p);
void plan_draw_url_edits(struct plan *p);
void plan_draw_full_budget(struct plan *p);
void plan_draw_chains(struct plan *p);
void plan_draw_outage(struct plan *p, struct rand *r, size_t webhook_count); // of the first ones

// Parts of plan_draw, in plan_versions.c and plan_senders.c.
void plan_draw_versions(struct plan *p, struct rand *r);
void plan_draw_sender_features(struct plan *p, struct rand *r);
void plan_draw_lag(struct plan *p, struct rand *r);       // after the timers
void plan_draw_blindness(struct plan *p, struct rand *r); // after the alerts
void plan_draw_vmalert_changes(struct plan *p);           // last, from a generator of its own

static inline bool plan_seed_is_odd(uint64_t seed)
{
    return seed % 2 == 1;
}

static inline bool plan_has(const struct plan *p, enum plan_feature feature)
{
    return (p->features >> feature & 1) != 0;
}

static inline bool plan_is_slow(const struct plan *p)
{
    return p->response_time_max > DUR_SECONDS(1);
}

// A plan's masks of alerts repeat beyond their width.
static inline bool plan_selects(unsigned alerts, size_t alert)
{
    return mask_has(alerts, alert % 32);
}

static inline bool plan_posts_to_every_peer(const struct plan *p)
{
    return !plan_has(p, WITH_ONE_PEER) && !plan_has(p, WITH_CHANGING_PEERS) &&
           !plan_has(p, WITH_BALANCER);
}

bool plan_has_named(const struct plan *p, const char *feature);
void plan_put_summary(struct buf *out, const struct plan *p);
dur_ns plan_peer_wait(const struct plan *p); // of the peer in the last position
dur_ns
plan_hold(const struct plan *p); // of an alert without news, after a restart or in a partition
dur_ns plan_flush_wait_max(const struct plan *p); // the longest group_wait or group_interval
size_t plan_episodes_started(const struct plan_alert *a, mono_ns at);
