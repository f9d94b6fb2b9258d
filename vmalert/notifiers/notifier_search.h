// SPDX-License-Identifier: Apache-2.0
// notifier_search.h: a flag that stands for many notifiers: -notifier.selector, or a -notifier.url
// with srv+. Those that are found come into the set, and leave it, beside whatever else is there.
#pragma once
#include "base/service/discovery/sd_finder.h"
#include "vmalert/notifiers/notifier.h"

struct notifier_search;

struct notifier_search_options {     // what it points to is borrowed for the search's life
    struct sd_finder_options finder; // but for its callback
    struct sd_url url;               // without the path of alerts
    struct notifier_options each;    // but for URL and kind
    bool show_url;
    void (*on_ready)(void *owner); // once, later: the first ones are in the set
    void *owner;
};

// Errors: those of sd_finder_new.
struct notifier_search *notifier_search_new(struct sd_hub *hub, struct notifiers *set,
                                            const struct notifier_search_options *opt,
                                            struct err *err);
void notifier_search_free(struct notifier_search *s); // its notifiers stay in the set
