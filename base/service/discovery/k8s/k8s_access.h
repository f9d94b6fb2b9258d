// SPDX-License-Identifier: Apache-2.0
// k8s_access.h: the address of the Kubernetes API and the credentials for it. They come from the
// first of: api_server, kubeconfig_file, the first file in $KUBECONFIG, the pod's service account.
//
// Token files and the pod's CA file are read again when they are rotated.
#pragma once
#include "base/service/discovery/sd.h"
#include "base/service/discovery/sd_client.h"

#define K8S_ACCOUNT_DIR "/var/run/secrets/kubernetes.io/serviceaccount"

struct k8s_access {
    str api_server, kubeconfig_file;
    struct sd_client client; // explicit settings override the pod's service account
    str namespace;           // from the kubeconfig's context; empty without a kubeconfig
};

// Prepares a->client. Relative paths are resolved against `dir`. An error names the variable, file
// or field at fault.
bool k8s_access_prepare(struct k8s_access *a, const struct sd_environment *from, str dir,
                        struct arena *mem, struct err *err);

// Gets the namespace of the kubeconfig's context, or else that of the pod.
bool k8s_access_own_namespace(const struct k8s_access *a, struct env *env, struct arena *mem,
                              str *ret, struct err *err);
