// SPDX-License-Identifier: Apache-2.0
// k8s_watch.h: keeps a k8s_store in sync with the Kubernetes API: a paginated list, then watches
// that each resume where the last one ended (kubernetes.io, "API concepts").
//
// Readers with the same server, query and credentials share one watch, so a reload needs no new
// list and loses no objects. Only a complete list or an event removes an object, so all objects are
// kept while the API is down or rejects requests. This module logs its failures.
//
// After etcd is restored from a backup, the API accepts a watch from the last known version and
// skips every event up to that version. A restore interrupts all watches, so the objects are listed
// again after any watch that ends early.
#pragma once
#include "base/service/discovery/k8s/k8s_store.h"
#include "base/service/discovery/sd.h"
#include "base/service/discovery/sd_client.h"

#define K8S_PAGE_OBJECTS 100
// A watch without data for this long is restarted; the API sends a bookmark every minute.
#define K8S_SILENCE_MAX DUR_SECONDS(90)
// The first pause before a retry; it doubles while requests fail quickly.
#define K8S_PAUSE_MIN DUR_MS(100)
#define K8S_PAUSE_MAX DUR_SECONDS(15)
// The minimum time between lists that follow interrupted watches, in case a proxy interrupts every
// watch.
#define K8S_LIST_INTERVAL_MIN DUR_MINUTES(2)
#define K8S_RETRY_AFTER_MAX   DUR_MINUTES(5)

enum k8s_role {
    K8S_POD,
    K8S_SERVICE,
    K8S_ENDPOINTS,
    K8S_ENDPOINTSLICE,
    K8S_NODE, // the remaining roles have no namespace and yield no targets
    K8S_NAMESPACE,
};
#define K8S_ROLE_COUNT 6

extern const struct k8s_resource {
    const char *role, *plural, *group;
} K8S_RESOURCES[K8S_ROLE_COUNT];

struct k8s_query {
    const struct sd_client *client;
    enum k8s_role role;
    str namespace;      // empty: all
    str labels, fields; // selectors; empty: none
};

// A subscription to a watch. The caller embeds it, and fills in query, on_change and owner.
struct k8s_reader {
    const struct k8s_query *query;
    void (*on_change)(void *owner); // called when the objects change; it may only set a timer
    void *owner;
    struct k8s_watch *watch;
    struct list link;
};

void k8s_watch_join(struct k8s_reader *r, struct sd_hub *hub);
void k8s_watch_leave(struct k8s_reader *r);

bool k8s_watch_is_ready(const struct k8s_watch *w);   // the first list has arrived or failed
bool k8s_watch_has_listed(const struct k8s_watch *w); // a complete list has arrived
const struct k8s_store *k8s_watch_store(const struct k8s_watch *w);
