// SPDX-License-Identifier: Apache-2.0
// outlet_webhook.h: an outlet that posts its records, which are JSON: each alone, or as lists.
#pragma once
#include "alertmanager/config/config.h"
#include "base/env/outlet.h"

#define OUTLET_WEBHOOK_WORKERS_MAX 64 // requests under way; as many as env_http lets go to one host
#define OUTLET_WEBHOOK_PAUSE_MAX   DUR_SECONDS(30) // between attempts

// Borrows the configuration until it is closed. Never NULL.
struct outlet *outlet_webhook_open(struct env *env, const struct event_webhook_conf *conf,
                                   struct outlet_owner owner);
