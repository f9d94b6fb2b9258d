// SPDX-License-Identifier: Apache-2.0
// notifier_probe.h: tests whether any notifier would accept alerts, even while there are none to
// send.
//
// A probe posts an empty list to the notifier that accepted the last probe or, after a failure, to
// all of them. Probes appear neither in a notifier's metrics nor in the log.
#pragma once
#include "vmalert/notifiers/notifier.h"

struct notifier_probe;

struct notifier_probe_options {
    struct env *env;
    struct notifiers *notifiers;
    dur_ns interval, timeout;
    // Returns the group whose notifier_headers the probe sends, a different group after each
    // failure. If it returns NULL, this probe is skipped.
    const struct group_conf *(*pick_group)(void *owner, size_t failures);
    void (*on_result)(void *owner, bool is_any_up);
    void *owner;
};

struct notifier_probe *notifier_probe_new(const struct notifier_probe_options *opt);
void notifier_probe_free(struct notifier_probe *p); // NULL is fine

// ---- checks for the web UI ----------------------------------------------------------------------

#define NOTIFIER_CHECK_PAUSE   DUR_SECONDS(5)
#define NOTIFIER_CONTACT_VALID DUR_MINUTES(1) // an older result says nothing about the present

// Posts an empty list with the group's notifier_headers, unless a check is running, or a request
// has ended within NOTIFIER_CHECK_PAUSE. The result changes only notifier_health.
void notifier_check(struct env *env, struct notifier *n, const struct group_conf *group);
// Returns "ok", "err", "rejects", "discards" or "unknown". The problem is borrowed or empty.
str notifier_health(struct env *env, const struct notifier *n, str *ret_problem);
