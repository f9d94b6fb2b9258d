// SPDX-License-Identifier: Apache-2.0
// notifier.h: alerts to every Alertmanager.
//
// An evaluation hands its alerts over and goes on. Each notifier has a queue of its own
// (notifier_queue.h), so that none waits for another. What a notifier did not get, and what one
// that is new does not know, is handed over again by the next evaluation of the rule.
// The set may change at any time. Of a notifier that leaves it, the requests in flight are finished
// and what waits is dropped, unless one with the same URL comes and takes the queue over.
// spec: vmalert notifier §3.
#pragma once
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
    const struct relabel *relabel; // of its alerts, after the one for all; NULL: none

    // Of a target in a file; NULL and none for a flag's.
    struct notifier_config *config; // owns what is borrowed here, headers and labels excepted
    enum sd_kind_id kind;
    const struct label *labels; // after relabeling, sorted
    size_t label_count;
};

struct notifier_stats {
    uint64_t sent, errors;       // in alerts
    uint64_t put_off;            // alerts for which the queue had no room
    uint64_t rejected;           // new alerts for which the notifier had no memory
    uint64_t reads, read_errors; // of its active alerts
    struct vmrange *duration;    // NULL: not observed
};

#define NOTIFIER_SHEDDING_SHOWN DUR_MINUTES(5)

// The last response that rejected new alerts (notifier_request.h).
struct notifier_shedding {
    char *cause; // heap; NULL: there was none
    mono_ns shown_until, next_log_at;
};

struct notifier {
    uint32_t refs;
    str url;   // as asked; empty: a black hole
    str shown; // without password, unless wanted
    struct notifier_options opt;
    struct notifier_stats stats;
    struct notifier_queue *queue; // NULL: it is in no set
    mono_ns read_error_logged_at;
    uint64_t bit;     // of it in sets of notifiers, see alert_due
    char *last_error; // of the request that ended last; heap. NULL: none
    struct notifier_shedding shedding;
    struct arena mem;
    struct arena labels_mem; // of opt.labels
};

// link: the alert's page, appended to out (may fail: the error's text becomes the link).
typedef void alert_link_fn(void *owner, const struct group *g, const struct alerting_rule *rule,
                           const struct rule_alert *a, struct buf *out);

struct notifiers *notifiers_new(struct env *env, alert_link_fn *link, void *link_owner);
void notifiers_free(struct notifiers *n); // cancels what is under way

// For a flag: /api/v2/alerts is appended to the URL. Errors: "url cannot be empty", a URL that
// cannot be parsed.
bool notifiers_add(struct notifiers *n, const struct notifier_options *opt, bool show_url,
                   struct err *err);
// A notifier that takes everything and tells nobody (-notifier.blackhole).
void notifiers_add_blackhole(struct notifiers *n);
size_t notifiers_count(const struct notifiers *n);
struct notifier *notifiers_at(struct notifiers *n, size_t i);

// ---- a set that changes ------------------------------------------------------------------------

// With the complete URL. The caller owns one reference. Errors: a URL that cannot be parsed.
struct notifier *notifier_new(const struct notifier_options *opt, bool show_url, struct err *err);
struct notifier *notifier_ref(struct notifier *n);
void notifier_unref(struct notifier *n); // NULL is fine

// The headers of a request about that group's alerts: `first`, the notifier's, the group's; a later
// one replaces an earlier one. Heap, with room for one more; the texts are borrowed.
struct http_header *notifier_headers(const struct notifier *n, const struct group_conf *group,
                                     struct http_header first, size_t *ret_count);

// Those that discovery has for it now; copied.
void notifier_set_labels(struct notifier *n, const struct label *labels, size_t count);

// Replaces the set by these, sorted by address; takes a reference of each. Those that are in both
// go on as they are.
void notifiers_replace(struct notifiers *n, struct notifier *const *items, size_t count);
// Relabeling of all alerts, before each notifier's own. Borrowed; NULL: none.
void notifiers_set_relabel(struct notifiers *n, const struct relabel *relabel);
// Told about each notifier that comes into the set or leaves it; either may be NULL.
void notifiers_on_change(struct notifiers *n, void (*on_come)(void *owner, struct notifier *),
                         void (*on_gone)(void *owner, struct notifier *), void *owner);

// ---- sending -----------------------------------------------------------------------------------

// How long what waits may take at the end: one that answers needs no longer.
#define NOTIFIERS_DRAIN_MAX DUR_SECONDS(10)

// group_hooks.send
void notifiers_send(struct notifiers *n, const struct group *g, const struct alerting_rule *rule,
                    const struct alert_due *due, size_t count);

// Sends what waits, for at most NOTIFIERS_DRAIN_MAX, then calls back once. Nothing may be sent any
// more.
void notifiers_drain(struct notifiers *n, void (*on_drained)(void *owner), void *owner);
