// SPDX-License-Identifier: Apache-2.0
// dns_config.h: resolv.conf, nsswitch.conf and the hosts file, interpreted as by Go's resolver.
//
// A missing or unreadable file counts as an empty one. LOCALDOMAIN and RES_OPTIONS override
// resolv.conf as they do in libc.
#pragma once
#include "base/env/dns.h"
#include "base/io/loop/io.h"

#define DNS_SERVERS_MAX    8    // Go and libc use only three
#define DNS_NAME_BYTES_MAX 254  // with the final dot
#define DNS_RECORDS_MAX    1024 // per response, or per name in the hosts file

enum dns_order { DNS_HOSTS_FIRST, DNS_HOSTS_LAST, DNS_HOSTS_ONLY, DNS_HOSTS_UNUSED };

struct dns_config {
    struct addr servers[DNS_SERVERS_MAX];
    size_t server_count; // at least 1
    str search;          // domains, separated by white space
    uint32_t ndots, attempts;
    dur_ns timeout;     // per query to one server
    bool rotates;       // options rotate: spread the queries over the servers
    bool is_sequential; // query AAAA after A, not in parallel
    bool is_tcp_only;

    enum dns_order order; // when to consult the hosts file
    str hosts_path;
    bool needs_libc; // an nsswitch.conf module or a name server with an IPv6 zone requires libc
};

// Reads the configuration. Its strings are allocated in `mem`.
struct dns_config dns_config_read(struct env_uv *e, struct arena *mem);

// The fully qualified names to try for `name`, in order, each with its final dot.
str *dns_config_candidates(const struct dns_config *c, str name, struct arena *mem,
                           size_t *ret_count);

// The addresses of `name` in the hosts file. ip_bytes: 4 or 16 for one family, 0 for both.
struct dns_record *dns_config_hosts(struct env_uv *e, const struct dns_config *c, str name,
                                    uint8_t ip_bytes, struct arena *mem, size_t *ret_count);
