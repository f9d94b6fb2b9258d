// SPDX-License-Identifier: Apache-2.0
// notifier.h: sends alerts to every Alertmanager.
//
// An evaluation hands its alerts over and does not wait. Each notifier has its own queue
// (notifier_queue.h), so none delays another. If a notifier misses an alert, or is new, the rule's
// next evaluation hands the alert over again.
//
// The set of notifiers may change at any time. When one is removed, its requests in flight finish
// and its waiting alerts are dropped, unless a new notifier with the same URL takes over the queue.
#pragma once
#include "base/core/errors/complaint.h"
#include "base/service/discovery/sd.h"
#include "rules/group/group.h"
#include "vmalert/notifiers/notifier_queue.h"

struct notifiers;
struct notifier_config;

struct notifier_options {
    str url;
    dur_ns timeout;
    const struct http_header *headers;
    size_t header_count;
    const struct httpconf *conf;
    const struct relabel *relabel; // applied to alerts after the global relabeling, or NULL
    size_t url_index;              // as in struct url_source
    bool shows_url;                // -notifier.showURL

    // The remaining members describe a target of -notifier.config, and are zero for one from a
    // flag.
    struct notifier_config *config; // owns the borrowed members, except headers and labels
    enum sd_kind_id kind;
    const struct label *labels; // the target's labels after relabeling, sorted
    size_t label_count;
};

struct notifier_stats {
    uint64_t sent, errors; // numbers of alerts
    uint64_t put_off;      // alerts for which the queue had no room
    uint64_t rejected;     // new alerts for which the notifier had no memory
    // GET requests for the notifier's active alerts, and those that failed.
    uint64_t reads, read_errors;
    struct vmrange *duration; // the durations of the notifier's requests; may be NULL
};

#define NOTIFIER_SHEDDING_SHOWN DUR_MINUTES(5)

// The last response that rejected new alerts (notifier_request.h).
struct notifier_shedding {
    char *cause; // heap; NULL if no response has rejected alerts
    mono_ns shown_until;
    struct complaint complaint;
};

// The latest evidence of whether the notifier accepts alerts (notifier_probe.h).
struct notifier_contact {
    mono_ns at;        // when the last request with alerts, or the last check, ended; 0: never
    bool has_accepted; // that request or check has succeeded
    char *check_error; // heap; NULL unless it was a check, and has failed

    // Unlike last_error, this stays when a request with other notifier_headers succeeds.
    char *send_error;          // heap, or NULL
    const void *failed_tenant; // the struct notifier_tenant of send_error; only compared
    mono_ns retried_by;        // by then, a retry has ended if the failed alerts still exist

    struct http_call *check; // the running check, or NULL
    struct env *env;         // of `check`
};

struct notifier {
    uint32_t refs;
    str url;        // the request URL; empty for -notifier.blackhole
    str shown;      // the URL without its secrets, unless -notifier.showURL
    str hidden_url; // as in struct http_request
    struct notifier_options opt;
    struct notifier_stats stats;
    struct notifier_queue *queue; // NULL unless the notifier is in a struct notifiers
    struct complaint read_complaint;
    uint64_t bit;     // the notifier's bit in masks of notifiers, such as alert_due.to
    char *last_error; // the error of the latest request, or NULL; heap
    struct notifier_shedding shedding;
    struct notifier_contact contact;
    struct arena mem;
    struct arena labels_mem; // holds opt.labels
};

// What happens to the labels of every alert before each notifier's own relabeling.
struct label_changes {
    bool keeps_names;              // false: the names are made valid first (label_names.h)
    const struct relabel *relabel; // NULL: none
};

// Appends the generatorURL of an alert to `out`. On failure, the error text becomes part of the
// link.
typedef void alert_link_fn(void *owner, const struct group *g, const struct alerting_rule *rule,
                           const struct rule_alert *a, struct buf *out);

struct notifiers *notifiers_new(struct env *env, alert_link_fn *link, void *link_owner);
void notifiers_free(struct notifiers *n); // cancels all requests

// Adds the notifier of a -notifier.url, and appends /api/v2/alerts to its URL. Fails if the URL is
// empty or invalid.
bool notifiers_add(struct notifiers *n, const struct notifier_options *opt, struct err *err);
// Adds a notifier that discards all alerts (-notifier.blackhole).
void notifiers_add_blackhole(struct notifiers *n);
size_t notifiers_count(const struct notifiers *n);
struct notifier *notifiers_at(struct notifiers *n, size_t i);

// ---- changing the set ---------------------------------------------------------------------------

// opt->url must be the complete URL. The caller owns one reference. Fails if the URL is invalid.
struct notifier *notifier_new(const struct notifier_options *opt, struct err *err);
struct notifier *notifier_ref(struct notifier *n);
void notifier_unref(struct notifier *n); // NULL is fine

// Records that a request or a check has ended.
void notifier_note_contact(struct notifier *n, mono_ns now, bool has_accepted);

// Returns the headers for a request about a group's alerts: `first`, then the notifier's, then the
// group's. Later ones override earlier ones. The array is on the heap and has room for one more;
// its strings are borrowed.
struct http_header *notifier_headers(const struct notifier *n, const struct group_conf *group,
                                     struct http_header first, size_t *ret_count);

// Starts a request with those headers: a POST if it has a body, otherwise a GET. The method and the
// client's settings are filled in, and so is the URL unless the request has one.
struct http_call *notifier_call(struct env *env, const struct notifier *n,
                                const struct group_conf *group, struct http_request request,
                                http_done_fn *on_done, void *owner);

// Returns whether the response's header Tocsin-Accepts lists the feature.
bool notifier_announces(const struct http_response *response, str feature);

// Replaces the target's discovery labels with copies of `labels`, which are hidden like the URL.
void notifier_set_labels(struct notifier *n, const struct label *labels, size_t count);

// Replaces the set with `items`, sorted by address, and takes a reference to each. Notifiers that
// are in both the old and the new set keep their state.
void notifiers_replace(struct notifiers *n, struct notifier *const *items, size_t count);
// Sets the relabeling that applies to all alerts before each notifier's own. It is borrowed, and
// may be NULL.
void notifiers_set_relabel(struct notifiers *n, const struct relabel *relabel);
// Sends label names as they are from now on (-notifier.sanitizeLabelNames=false).
void notifiers_keep_label_names(struct notifiers *n);
struct label_changes notifiers_label_changes(const struct notifiers *n);
// Sets the callbacks for notifiers that join or leave the set. Either may be NULL.
void notifiers_on_change(struct notifiers *n, void (*on_come)(void *owner, struct notifier *),
                         void (*on_gone)(void *owner, struct notifier *), void *owner);

// ---- sending -----------------------------------------------------------------------------------

// The time limit for sending the remaining alerts at shutdown.
#define NOTIFIERS_DRAIN_MAX DUR_SECONDS(10)

// Implements group_hooks.send.
void notifiers_send(struct notifiers *n, const struct group *g, const struct alerting_rule *rule,
                    const struct alert_due *due, size_t count);

// Sends the waiting alerts, for at most NOTIFIERS_DRAIN_MAX, then calls on_drained once.
// notifiers_send must not be called afterwards.
void notifiers_drain(struct notifiers *n, void (*on_drained)(void *owner), void *owner);
