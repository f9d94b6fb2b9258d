// SPDX-License-Identifier: Apache-2.0
// notifier_body.h: alerts as a notifier gets them (spec: vmalert notifier §3.1, §3.2).
#pragma once
#include "base/trace/span.h"
#include "vmalert/notifiers/notifier.h"

// The alerts of one evaluation with the labels they are told with: names made valid, relabeled for
// all notifiers, sorted. Those without any label are left out.
struct alert_batch {
    struct arena mem;
    struct alert_due *due; // count of them, with their labels
    struct label_list *labels;
    size_t count;
};

void alert_batch_init(struct alert_batch *b, const struct alert_due *due, size_t count,
                      const struct relabel *relabel);
void alert_batch_done(struct alert_batch *b);

struct alert_writer {
    struct env *env;
    alert_link_fn *link;
    void *link_owner;
    const struct group *group;
    const struct alerting_rule *rule;
};

// The state of one alert, written down.
struct notice {
    struct notices *all;      // of the same evaluation; it lives there
    struct rule_alert *alert; // one reference
    uint64_t to;
    str json; // empty: relabeling left no label; it is counted and not sent
    // Of the alert, when this was written.
    time_ns end;
    uint32_t episode;
    bool is_firing, is_remembered;
};

// Immutable and shared by the queues of all notifiers without relabeling of their own.
struct notices {
    uint32_t refs;
    struct rule_files *files;
    const struct group_conf *group; // in `files`; its headers go with them
    size_t rule_alert_count;
    uint64_t rule_key;       // differs between rules
    struct span_place trace; // of the evaluation
    time_ns evaluated_at;    // the rule's good_at
    dur_ns lifetime;         // of firing alerts; set if a notice is remembered
    char *text;              // of all
    size_t bytes;            // of all this
    size_t count;
    struct notice items[];
};

// JSON objects, byte for byte as upstream writes them. relabel: of one notifier, applied to copies;
// NULL: none. The caller owns one reference.
struct notices *notices_new(struct alert_batch *batch, const struct relabel *relabel,
                            const struct alert_writer *w);
struct notices *notices_ref(struct notices *n);
void notices_unref(struct notices *n); // NULL is fine

// Does the notice carry a start or resolution that has not been delivered to that notifier?
static inline bool notice_is_owed(const struct notice *notice, const struct notifier *to)
{
    const struct rule_alert *a = notice->alert;
    return (a->owed_to & to->bit) && notice->episode == a->episode &&
           notice->is_firing == (a->state == ALERT_FIRING);
}

// Afterwards the notice is not owed to that notifier.
static inline void notice_settle(const struct notice *notice, const struct notifier *to)
{
    if (notice_is_owed(notice, to))
        notice->alert->owed_to &= ~to->bit;
}
