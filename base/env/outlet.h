// SPDX-License-Identifier: Apache-2.0
// outlet.h: fire-and-forget destinations for records: a file, or a Kafka topic.
//
// This is an optional part of the I/O interface, and the rules of env.h apply. An outlet buffers
// each record until it is delivered or dropped.
#pragma once
#include "base/env/env.h"
#include "base/model/httpconf.h"

#define OUTLET_WAITING_BYTES_MAX ((size_t)16 << 20) // the buffer limit of one outlet

struct outlet {
    bool (*put)(struct outlet *, str record); // returns false if the buffer is full
    size_t (*waiting)(const struct outlet *); // the number of buffered records
    void (*hurry)(struct outlet *); // no more records will come, so stop batching; may be NULL
    void (*close)(struct outlet *); // drops the buffered records; no callback follows
};

struct outlet_owner {
    // Reports a failure that dropped `lost` records, possibly 0. Unlike other callbacks, it may be
    // called from within put().
    void (*on_outlet_error)(void *owner, size_t lost, const struct err *why);
    void *owner;
};

struct outlet_kafka {
    str brokers; // host:port, separated by commas
    str topic, client_id;
    str key;                        // the message key of every record
    str acks;                       // "none", "leader", "all"
    str compression;                // empty: none
    uint32_t waiting_max;           // the maximum number of buffered records
    const struct httpconf_tls *tls; // NULL: none
};

struct outlets {
    // Appends one line per record to a file, or to standard output if the path is empty. A file
    // that was moved or removed is created again. Never returns NULL.
    struct outlet *(*lines)(struct env *, str path, struct outlet_owner);
    // Succeeds even if no broker is reachable. Errors (NULL): ERR_UNSUPPORTED, ERR_INVALID.
    struct outlet *(*kafka)(struct env *, const struct outlet_kafka *, struct outlet_owner,
                            struct err *);
};
