// SPDX-License-Identifier: Apache-2.0
// sd_finder.h: discovery for flags: from the name of SRV records, or from labels of pods, to
// "host:port" of everybody behind it, now and later. It is one item of dns_sd_configs or
// kubernetes_sd_configs, with the relabeling that most people mean.
#pragma once
#include "base/service/discovery/sd.h"

#define SD_FINDER_WAIT DUR_SECONDS(10) // for the first answer

struct sd_finder;

struct sd_finder_options { // its texts are borrowed for the finder's life
    str srv_name;
    dur_ns interval; // between its look-ups

    // Without srv_name: one address for each pod.
    str selector;               // "usage=dedicated,tier in (a, b)"
    struct str_list namespaces; // none: our own
    str port_name;
    uint16_t port;     // of pods that have none of that name
    bool with_unready; // otherwise only while no pod is ready, and only running ones

    // Sorted, each once. First when there is an answer, a failure, or SD_FINDER_WAIT is over; then
    // whenever they have changed. Never inside sd_finder_new.
    void (*on_found)(void *owner, const str *addresses, size_t count);
    void *owner;
};

// Errors: neither name nor selector; those of k8s_access_prepare.
struct sd_finder *sd_finder_new(struct sd_hub *hub, const struct sd_finder_options *opt,
                                struct err *err);
void sd_finder_free(struct sd_finder *f); // NULL is fine

// A URL in which what is found takes the place of the host: "https://u:p@" "srv+name" "/prefix".
struct sd_url {
    str before, srv_name, after;
};

// False: its host does not begin with srv+. A port is dropped: the records have their own.
bool sd_url_parse(str url, struct sd_url *ret);
str sd_url_at(const struct sd_url *url, str address, struct arena *mem);
