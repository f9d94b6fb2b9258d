// SPDX-License-Identifier: Apache-2.0
// k8s_watch.h: keeps a store (k8s_store.h) as Kubernetes' API has it: one list, in pages, then a
// watch that goes on where the last one ended (kubernetes.io, "API concepts").
//
// Whoever asks the same server the same with the same credentials shares one watch, so a reload
// neither asks again nor forgets. Nothing but a whole list or an event removes an object: while the
// API is away or refuses, all stay. Failures are logged here.
//
// After etcd is restored from a backup, a watch from our version is accepted and skips every event
// up to that version. A restore interrupts all watches, so a new list follows each interruption.
#pragma once
#include "base/service/discovery/k8s/k8s_store.h"
#include "base/service/discovery/sd.h"
#include "base/service/discovery/sd_client.h"

#define K8S_PAGE_OBJECTS      100
#define K8S_SILENCE_MAX       DUR_SECONDS(90) // of a stream; bookmarks come once a minute
#define K8S_PAUSE_MIN         DUR_MS(100) // between requests; it doubles while they bring nothing
#define K8S_PAUSE_MAX         DUR_SECONDS(15)
#define K8S_LIST_INTERVAL_MIN DUR_MINUTES(2) // for proxies that interrupt every watch
#define K8S_RETRY_AFTER_MAX   DUR_MINUTES(5)

enum k8s_role {
    K8S_POD,
    K8S_SERVICE,
    K8S_ENDPOINTS,
    K8S_ENDPOINTSLICE,
    K8S_NODE, // from here on: in no namespace, and no targets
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

// Embedded in whoever asks, who fills in the first three.
struct k8s_reader {
    const struct k8s_query *query;
    void (*on_change)(void *owner); // may set a timer, and nothing else
    void *owner;
    struct k8s_watch *watch;
    struct list link;
};

void k8s_watch_join(struct k8s_reader *r, struct sd_hub *hub);
void k8s_watch_leave(struct k8s_reader *r);

bool k8s_watch_is_ready(const struct k8s_watch *w);   // the list has come, or something has failed
bool k8s_watch_has_listed(const struct k8s_watch *w); // a whole list has come, once
const struct k8s_store *k8s_watch_store(const struct k8s_watch *w);
