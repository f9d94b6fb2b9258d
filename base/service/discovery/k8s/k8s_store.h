// SPDX-License-Identifier: Apache-2.0
// k8s_store.h: the objects of one request to Kubernetes' API, as its lists and events tell them.
//
//   pages of a list ──► listed ── last page ──► objects ◄── events, cut anywhere
//
// Of an object only the fields that become labels are kept, as JSON text: a fraction of what the
// API sends, and a change of anything else is no change here. No clock, no network.
#pragma once
#include "base/core/buf.h"
#include "base/core/map.h"
#include "base/text/json/json.h"

#define K8S_EVENT_BYTES_MAX ((size_t)4 << 20)   // etcd takes objects of 1.5 MiB
#define K8S_STORE_BYTES_MAX ((size_t)256 << 20) // of all objects, as they are kept

// NULL, or empty, where `object` is or has no such member.
#define K8S_GET(object, key)  json_get((object), S(key))
#define K8S_TEXT(object, key) json_str(K8S_GET(object, key))

struct k8s_object {
    str namespace, name;
    str text;
    char bytes[]; // of the three
};

struct k8s_objects {
    struct map map; // struct k8s_object
    size_t bytes;
};

struct k8s_store { // zeroed it is empty, and wants a list
    uint64_t seed;
    struct k8s_objects objects, listed;
    struct buf version;   // where a watch goes on; empty: a list is needed
    struct buf next_page; // where the list goes on; empty: at its beginning
    uint64_t changes;     // of `objects`, so far
    uint64_t events;      // understood, so far

    struct buf event; // what has come of the present one
    size_t depth;     // of its braces
    bool is_in_string, is_escaped;
};

void k8s_store_done(struct k8s_store *s);

// After an error of these two the objects are as they were, and a list is needed. Errors:
// ERR_SYNTAX, ERR_LIMIT; the API's own: ERR_NOT_FOUND (the version is too old), ERR_INVALID.
bool k8s_store_take_page(struct k8s_store *s, str body, struct err *err);
bool k8s_store_take_events(struct k8s_store *s, str piece, struct err *err);

void k8s_store_end_events(struct k8s_store *s); // the stream has ended, perhaps inside an event
void k8s_store_start_over(struct k8s_store *s); // a list is needed; the objects stay till its end

const struct k8s_object *k8s_store_find(const struct k8s_store *s, str namespace, str name);
