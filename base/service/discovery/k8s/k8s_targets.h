// SPDX-License-Identifier: Apache-2.0
// k8s_targets.h: converts Kubernetes objects to targets, with the __meta_kubernetes_… labels of
// vmagent 1.150.
#pragma once
#include "base/service/discovery/k8s/k8s_watch.h"

#define K8S_TARGETS_BYTES_MAX ((size_t)128 << 20) // the limit for all labels together

// Looks up related objects, such as the pods of an Endpoints object.
struct k8s_neighbours {
    // Returns NULL if the object is unknown or its kind is not watched.
    const struct k8s_object *(*find)(const void *owner, enum k8s_role, str namespace, str name);
    const void *owner;
    bool with_nodes; // attach_metadata.node
};

// Adds the targets of an object. Returns false if `out` is full (SD_TARGETS_MAX,
// K8S_TARGETS_BYTES_MAX), so that targets may be missing.
bool k8s_targets_add(struct sd_targets *out, enum k8s_role role, const struct k8s_object *object,
                     const struct k8s_neighbours *neighbours);
