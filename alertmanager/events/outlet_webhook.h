// SPDX-License-Identifier: Apache-2.0
// outlet_webhook.h: an event output that posts JSON records to a URL, singly or in batches as
// arrays.
#pragma once
#include "alertmanager/config/config.h"
#include "base/env/outlet.h"

#define OUTLET_WEBHOOK_WORKERS_MAX 64 // the most concurrent requests; env_http's limit per host
#define OUTLET_WEBHOOK_PAUSE_MAX   DUR_SECONDS(30) // the longest wait between two attempts

// Borrows `conf` until the outlet is closed. Never returns NULL.
struct outlet *outlet_webhook_open(struct env *env, const struct event_webhook_conf *conf,
                                   struct outlet_owner owner);
