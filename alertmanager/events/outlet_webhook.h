// SPDX-License-Identifier: Apache-2.0
// outlet_webhook.h: an outlet that posts JSON records, singly or in batches as arrays.
#pragma once
#include "alertmanager/config/config.h"
#include "base/env/outlet.h"

#define OUTLET_WEBHOOK_WORKERS_MAX 64 // requests under way; env_http's limit for one host
#define OUTLET_WEBHOOK_PAUSE_MAX   DUR_SECONDS(30) // between attempts

// Borrows `conf` until the outlet is closed. Never returns NULL.
struct outlet *outlet_webhook_open(struct env *env, const struct event_webhook_conf *conf,
                                   struct outlet_owner owner);
