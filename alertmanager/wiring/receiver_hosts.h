// SPDX-License-Identifier: Apache-2.0
// receiver_hosts.h: looks up the hosts of all receivers ahead of their notifications.
//
// The DNS cache keeps a host's last good addresses through a DNS failure. Without these lookups, it
// would have none for a receiver that has not been notified since the start.
#pragma once
#include "alertmanager/config/config.h"

// The most hosts that are looked up: a quarter of the DNS cache.
#define RECEIVER_HOSTS_MAX      1024
#define RECEIVER_HOSTS_INTERVAL DUR_MINUTES(10)

struct receiver_hosts;

// Borrows the configuration. Hosts that depend on a template or a region are not looked up.
struct receiver_hosts *receiver_hosts_new(struct env *env, const struct config *config);
void receiver_hosts_free(struct receiver_hosts *h); // NULL is fine
