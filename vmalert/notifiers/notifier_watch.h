// SPDX-License-Identifier: Apache-2.0
// notifier_watch.h: the set of notifiers as the file of -notifier.config wants it: static ones and
// those that discovery finds, now and later.
//
// A changed file takes over once its discovery has answered for the first time (or has had
// NOTIFIER_WATCH_WAIT): until then, and for ever if the file is wrong, the one before goes on.
// A source that has failed by then keeps the targets that it had (sd_inherit).
// spec: vmalert notifier §5.
#pragma once
#include "vmalert/notifiers/notifier_config.h"

struct notifiers;
struct notifier_watch;

#define NOTIFIER_WATCH_WAIT  DUR_SECONDS(10)
#define NOTIFIER_TARGETS_MAX ((size_t)1000) // more are left out, with an error in the log

struct notifier_watch_options {
    str path; // of the file
    struct sd_hub *hub;
    dur_ns intervals[SD_KIND_COUNT];
    dur_ns consul_wait;        // of long polls
    bool show_url;             // with passwords, in logs and pages
    bool keeps_quiet_of_twins; // two targets with one address are no error
};

// Reads the file and begins. on_ready is called once, later: the first set is there. Errors: those
// of notifier_config_load.
struct notifier_watch *notifier_watch_new(const struct notifier_watch_options *opt,
                                          struct notifiers *notifiers,
                                          void (*on_ready)(void *owner), void *owner,
                                          struct err *err);
void notifier_watch_free(struct notifier_watch *w); // NULL is fine

// Reads the file again; the same text changes nothing.
bool notifier_watch_reload(struct notifier_watch *w, struct err *err);
