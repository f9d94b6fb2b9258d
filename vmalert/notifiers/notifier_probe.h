// SPDX-License-Identifier: Apache-2.0
// notifier_probe.h: whether any notifier would accept alerts, also while there are none to send.
//
// A probe posts an empty list of alerts to the notifier that last accepted one. After a failure it
// goes to all of them. Probes are not counted in a notifier's metrics and are not logged.
#pragma once
#include "vmalert/notifiers/notifier.h"

struct notifier_probe;

struct notifier_probe_options {
    struct env *env;
    struct notifiers *notifiers;
    dur_ns interval, timeout;
    // A group whose notifier_headers to send, the next one after a failure. NULL: skip this probe.
    const struct group_conf *(*pick_group)(void *owner, size_t failures);
    void (*on_result)(void *owner, bool is_any_up);
    void *owner;
};

struct notifier_probe *notifier_probe_new(const struct notifier_probe_options *opt);
void notifier_probe_free(struct notifier_probe *p); // NULL is fine
