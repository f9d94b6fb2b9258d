// SPDX-License-Identifier: Apache-2.0
// sd_finder.h: service discovery configured by flags. It keeps a list of "host:port" addresses up
// to date from an SRV name or a pod selector. Internally it runs one item of dns_sd_configs or
// kubernetes_sd_configs with the usual filtering.
#pragma once
#include "base/service/discovery/sd.h"

#define SD_FINDER_WAIT DUR_SECONDS(10) // the longest wait for the first result

struct sd_finder;

struct sd_finder_options { // the strings must outlive the finder
    str srv_name;
    dur_ns interval; // the time between SRV lookups

    // Without srv_name, Kubernetes pods are discovered, with one address per pod.
    str selector;               // "usage=dedicated,tier in (a, b)"
    struct str_list namespaces; // empty: the namespace of this pod
    str port_name;
    uint16_t port; // used for pods that have no port named port_name
    // Include unready pods. If false, running pods are used only while no pod is ready.
    bool with_unready;

    // Receives the sorted, unique addresses. It is first called after the first result or failure,
    // or after SD_FINDER_WAIT, and then on each change. sd_finder_new never calls it.
    void (*on_found)(void *owner, const str *addresses, size_t count);
    void *owner;
};

// Fails if neither srv_name nor selector is set, or if k8s_access_prepare fails.
struct sd_finder *sd_finder_new(struct sd_hub *hub, const struct sd_finder_options *opt,
                                struct err *err);
void sd_finder_free(struct sd_finder *f); // NULL is fine

// A URL split around its srv+ host, which each discovered address replaces: "https://u:p@" "name"
// "/prefix".
struct sd_url {
    str before, srv_name, after;
};

// Returns false unless the host begins with srv+. A port is dropped, because SRV records have one.
bool sd_url_parse(str url, struct sd_url *ret);
str sd_url_at(const struct sd_url *url, str address, struct arena *mem);
