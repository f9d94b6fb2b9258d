// SPDX-License-Identifier: Apache-2.0
// k8s_access.h: where Kubernetes' API is, and who we are there. The first of these that is given:
// api_server, kubeconfig_file, the first file of $KUBECONFIG, the pod's own account.
//
// Tokens in files, and the pod's authority, are read again as they are rotated. spec: Kubernetes
// §9.2.
#pragma once
#include "base/service/discovery/sd.h"
#include "base/service/discovery/sd_client.h"

#define K8S_ACCOUNT_DIR "/var/run/secrets/kubernetes.io/serviceaccount"

struct k8s_access {
    str api_server, kubeconfig_file;
    struct sd_client client; // what it says itself wins over the pod's account
    str namespace;           // of the kubeconfig's context; empty: there is no such file
};

// Prepares the client. dir: what relative files are relative to. Errors name the variable, file or
// field.
bool k8s_access_prepare(struct k8s_access *a, const struct sd_environment *from, str dir,
                        struct arena *mem, struct err *err);

// The context's, or else the pod's.
bool k8s_access_own_namespace(const struct k8s_access *a, struct env *env, struct arena *mem,
                              str *ret, struct err *err);
