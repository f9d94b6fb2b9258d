// SPDX-License-Identifier: Apache-2.0
// notifier_names.h: warns of a notifier whose host name has several addresses.
//
// Such a name usually stands for all peers of an Alertmanager cluster, and a request reaches only
// one of them. A name is checked regularly until its one warning, because peers start one by one.
// The first lookup also provides addresses for a DNS outage that begins before the first alert.
#pragma once
#include "base/core/map.h"
#include "base/env/env.h"

#define NOTIFIER_NAMES_INTERVAL DUR_MINUTES(1)

struct notifier_names { // zeroed but for env
    struct env *env;
    struct map by_host;
};

// Each notifier's URL, when the notifier joins the set and when it leaves.
void notifier_names_add(struct notifier_names *all, str url);
void notifier_names_remove(struct notifier_names *all, str url);
void notifier_names_done(struct notifier_names *all);
