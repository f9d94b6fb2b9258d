// SPDX-License-Identifier: Apache-2.0
// k8s_targets.h: from objects of Kubernetes to targets, with the labels __meta_kubernetes_… that
// vmagent 1.150 gives them (spec: Kubernetes §9.5).
#pragma once
#include "base/service/discovery/k8s/k8s_watch.h"

#define K8S_TARGETS_BYTES_MAX ((size_t)128 << 20) // of all labels

// The objects that one refers to.
struct k8s_neighbours {
    // NULL: not known, or not watched.
    const struct k8s_object *(*find)(const void *owner, enum k8s_role, str namespace, str name);
    const void *owner;
    bool with_nodes; // attach_metadata.node
};

// Adds the targets of an object. False: `out` is full (SD_TARGETS_MAX, K8S_TARGETS_BYTES_MAX), and
// some may be missing.
bool k8s_targets_add(struct sd_targets *out, enum k8s_role role, const struct k8s_object *object,
                     const struct k8s_neighbours *neighbours);
