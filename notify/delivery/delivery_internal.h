// SPDX-License-Identifier: Apache-2.0
// delivery_internal.h: the state machine of a delivery. delivery.c starts and ends one,
// delivery_scope.c knows what is still due, delivery_waits.c has the waits before a request,
// delivery_queue.c chooses its queue,
// delivery_memory.c asks the memory budget, delivery_form.c decides which alerts a request lists,
// delivery_attempt.c has the request, and delivery_report.c metrics, spans, log lines and
// decisions.
//
// The states are in the order in which a delivery passes them; it skips a wait that it does not
// need. After every wait and every failed attempt it starts from the top, with the group's current
// alerts, so no notification is made from an outdated list. A waiting delivery holds no alerts and
// nothing that is rendered.
#pragma once
#include "notify/delivery/delivery.h"
#include "notify/delivery/mute.h"
#include "notify/delivery/pipeline_internal.h"

enum delivery_state {
    AWAIT_CLUSTER,  // the cluster has not settled since startup
    AWAIT_POSITION, // peers with a lower position go first
    AWAIT_EARLIER,  // another delivery in this process is sending for the same ledger record

    // From here on the delivery is ledger_record.sender, the only one that may make requests.
    AWAIT_RETRY,      // waits for the backoff delay, or the destination's Retry-After
    AWAIT_PEER_CLAIM, // a peer is sending
    AWAIT_MEMORY,     // other large notifications have to end first
    MUTING, // the current alerts are muted in time slices; then the notification is planned
    AWAIT_PEER_STATE, // the log is being fetched from peers with lower positions
    AWAIT_INTENT,     // the ledger record is being written to the disk before the request
    AWAIT_SLOT,       // the integration is busy, or its destination has a rate limit
    AWAIT_OWN_CLAIM,  // peers may still object to this delivery's claim

    // From here on the deadline does not end the delivery.
    CONNECTING, // the attempt has written nothing yet
    WITHDRAWN,  // it was stopped before its first byte, and is about to fail
    SENDING,    // the request may have arrived
    LOGGING,    // the destination has accepted it; the log entry is written to the disk
};

static inline bool state_is_waiting(enum delivery_state state)
{
    return state < CONNECTING && state != MUTING;
}

// Time in a local queue counts neither towards the deadline nor towards CLAIM_PATIENCE, so that a
// delivery keeps its place however long the queue is.
static inline bool state_is_queued(enum delivery_state state)
{
    return state == AWAIT_SLOT || state == AWAIT_MEMORY;
}

// The alerts that the delivery has to notify; it ends when they are notified. Alerts that change
// after the flush are included in its notifications, but do not keep it running.
struct delivery_scope {
    uint64_t *firing, *resolved; // hashes, in one heap block
    size_t firing_count, resolved_count;
    bool is_repeat;
    bool is_catch_up;  // instead of all that, it serves deferred recipients (deferrals.h)
    time_ns remind_at; // plan.remind_at
};

struct delivery_position {
    uint32_t position;
    // The end of the position wait: as currently planned, and as first planned.
    mono_ns ready_at, latest_at;
    mono_ns asked_at;       // when the peers' logs were requested; 0: not yet
    uint32_t pauses;        // pauses of this process, after which the logs were requested again
    mono_ns sought_at;      // when a connection led to a search for unreachable peers; 0: never
    uint32_t peer_requests; // requests that peers completed while this delivery waited for them
};

struct delivery_attempt { // zeroed between two attempts
    struct notify_alerts alerts;
    struct mute_progress muting;
    struct labels *route_labels; // NULL: none
    struct plan plan;
    struct arena mem;
    struct notify_attempt *request;
    str key;            // notify_message.key
    size_t alert_count; // the number of alerts in the request
    bool hides_firing;  // the group fires, and a part has room only for a resolution
    mono_ns started_at, respond_by;
};

enum delivery_form { // what an attempt sends; see delivery_form.c
    FORM_WHOLE,
    FORM_SHORTER,         // at most delivery_retries.alerts_max alerts
    FORM_WITHOUT_BACKLOG, // without the backlog: the alerts that resolved before they were notified
    FORM_MINIMAL,         // one change, in the fallback text
};

struct delivery_retries {
    uint32_t count;        // attempts that have ended
    uint32_t intent_waits; // waits for the disk since the last attempt
    mono_ns next_at;
    uint32_t parts; // notifications that were delivered
    enum delivery_form form;
    bool omits_backlog;  // in FORM_WITHOUT_BACKLOG, and in the forms that follow its rejection
    size_t alerts_max;   // in FORM_SHORTER
    uint64_t chosen;     // in FORM_MINIMAL: the hash of the alert
    uint32_t reductions; // attempts after which a reduced one followed at once
    enum notify_failure failure;
    char *error; // the last attempt's error; owned. NULL if none has failed
};

struct delivery_memory {
    size_t alert_count;   // the group's size when it was last collected
    size_t alerts_max;    // set when a larger notification could not be rendered; 0: no limit
    uint64_t reserved;    // bytes reserved in the budget for template data that is not made yet
    mono_ns shortens_at;  // when to stop waiting and send fewer alerts; 0: it has not waited
    struct list in_large; // in pipeline.large
};

struct delivery_report {
    bool is_counted;      // already counted in notifications_total
    struct span *retries; // spans all attempts
    struct span *step;    // spans the current attempt or log write
};

struct delivery {
    struct delivery_options opt;
    struct list in_pipeline, in_record;
    enum delivery_state state;
    struct timer timer;
    struct waiter waiter; // for the cluster, the peers' state or the disk
    bool is_draining;     // no further attempt follows

    struct delivery_scope scope;
    struct delivery_position position;
    struct claim claim;
    uint64_t destination; // see throttle_destination
    struct slot slot;
    // The start of the wait in AWAIT_SLOT or AWAIT_MEMORY. That wait is later added to the
    // deadline.
    mono_ns queued_at;
    dur_ns queued_for; // all such waits since a failure was last counted
    struct delivery_memory memory;
    struct delivery_attempt attempt;
    struct delivery_retries retries;
    struct notify_log_write *write;
    struct delivery_report report;
};

static inline struct env *delivery_env(const struct delivery *d)
{
    return d->opt.pipeline->opt.env;
}

static inline struct plan_input delivery_plan_input(const struct delivery_options *opt)
{
    return (struct plan_input){.record = opt->record,
                               .group = opt->group,
                               .integration = opt->integration,
                               .tick = opt->tick};
}

static inline struct egress *delivery_egress(const struct delivery *d)
{
    return egress_of(d->opt.pipeline->opt.egress, d->opt.integration->destination);
}

// ---- delivery.c --------------------------------------------------------------------------------

// The only function that assigns the state and arms the timer.
void delivery_enter(struct delivery *d, enum delivery_state state, mono_ns until);
void delivery_end(struct delivery *d, const struct err *err); // err is NULL on success
void delivery_fail(struct delivery *d, const char *how);      // ends with retries.error
void delivery_stop_being_sender(struct delivery *d);

// ---- delivery_scope.c --------------------------------------------------------------------------

#define ROLE_BIT(role) (1U << (role))
void delivery_set_scope(struct delivery *d, const struct notify_alerts *alerts,
                        unsigned firing_roles, unsigned resolved_roles);
bool delivery_is_firing_due(const struct delivery *d);
bool delivery_is_due(const struct delivery *d);
bool delivery_is_still_due(struct delivery *d); // the same, after reading the log where needed

// ---- delivery_waits.c --------------------------------------------------------------------------

void delivery_begin_waits(struct delivery *d);
void delivery_on_timer(void *owner);
// Returns whether a peer has sent, or may have sent, the notification. Called before the first
// byte.
bool delivery_is_overtaken(struct delivery *d);

// ---- delivery_queue.c --------------------------------------------------------------------------

// Returns a hash of the route and an alert name, for slot.flow_key.
uint64_t delivery_flow_key(const struct delivery_options *opt, const struct notify_alerts *alerts);
enum slot_urgency delivery_urgency(const struct plan *plan, const struct ledger_record *r);
// An earlier delivery of the record will include the plan's page, and so takes its place.
void delivery_lend_urgency(const struct delivery_options *opt, const struct plan *plan,
                           const struct notify_alerts *alerts);
bool delivery_take_slot(struct delivery *d); // if not, it waits for one
void delivery_queue_note_start(struct delivery *d);
void delivery_queue_note_result(struct delivery *d, const struct notify_result *result);

// ---- delivery_memory.c -------------------------------------------------------------------------

// Returns 0 if there is memory to collect the alerts now, and otherwise when to call again.
mono_ns delivery_memory_wait(struct delivery *d, mono_ns now);
// Returns how many of the message's alerts the budget has room for, at least one, and reserves that
// room.
size_t delivery_memory_alerts_max(struct delivery *d, const struct notify_message *message);
void delivery_memory_reserve(struct delivery *d, size_t bytes); // replaces the earlier reservation
void delivery_memory_release(struct delivery *d); // call it when the alerts are released

// ---- delivery_form.c ---------------------------------------------------------------------------

// Shortens the whole notification as max_alerts, the form and the memory budget require, and sets
// its idempotency key.
void delivery_form_apply(struct delivery *d, struct notify_message *m);
// Chooses the form that follows a failed attempt, and returns when to send it. Returns MONO_NEVER
// if the failure takes its usual course, with the next retry at `retry_at`.
mono_ns delivery_form_failed(struct delivery *d, const struct notify_result *result,
                             mono_ns retry_at);
// Call it when an attempt has succeeded. Returns whether deferred changes may follow at once.
bool delivery_form_accepted(struct delivery *d);

// ---- delivery_minimal.c ------------------------------------------------------------------------

// Both change m->memos, which takes effect if the notification is accepted.
void delivery_minimal_remember(struct notify_message *m); // `m` is minimal, and its group fires
// Shortens a resolved group to the alerts of a remembered notification; false if none is left.
bool delivery_minimal_resolve(struct notify_message *m);

// ---- delivery_catch_up.c -----------------------------------------------------------------------

bool delivery_catch_up_is_owed(const struct delivery_options *opt, struct notify_alerts *alerts);
void delivery_catch_up_begin(struct delivery *d); // turns a delivery without a claim into one
bool delivery_catch_up_is_due(const struct delivery *d);
bool delivery_catch_up_may_retry(const struct delivery *d);
struct plan delivery_catch_up_plan(struct delivery *d);
void delivery_catch_up_delivered(struct delivery *d, const struct notify_result *result);

// ---- delivery_attempt.c ------------------------------------------------------------------------

void delivery_attempt_start(struct delivery *d); // the plan must have been made
void delivery_attempt_on_timer(struct delivery *d);
void delivery_attempt_cancel(struct delivery *d);

// ---- delivery_report.c -------------------------------------------------------------------------

// Calls plan_make, and reports a notification that it gives up.
struct plan delivery_make_plan(const struct delivery_options *opt, const struct plan_input *in,
                               struct notify_alerts *alerts);
void delivery_report_plan(const struct delivery_options *opt, const struct plan *plan,
                          const struct notify_alerts *alerts); // the alerts of the flush
void delivery_report_nothing_due(const struct delivery_options *opt, const struct plan *plan,
                                 const struct notify_alerts *alerts);
void delivery_report_wait(const struct delivery *d);
void delivery_report_shortened(const struct delivery *d, size_t alert_count, size_t kept, str why);
void delivery_report_attempt(struct delivery *d);
void delivery_report_result(struct delivery *d, const struct notify_result *result);
void delivery_report_cut_off(const struct delivery *d); // its request is being cancelled
void delivery_report_failure(struct delivery *d); // a further attempt counts as a new notification
