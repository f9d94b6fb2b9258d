// SPDX-License-Identifier: Apache-2.0
// outlet.h: where records leave the process with nobody waiting for them: a file, a topic of Kafka.
//
// A part of the seam that a world may lack; the rules of env.h hold. An outlet keeps what it has
// been given until that has arrived or is given up.
#pragma once
#include "base/env/env.h"
#include "base/model/httpconf.h"

#define OUTLET_WAITING_BYTES_MAX ((size_t)16 << 20) // in one outlet

struct outlet {
    bool (*put)(struct outlet *, str record); // false: there is no room
    size_t (*waiting)(const struct outlet *); // records
    void (*hurry)(struct outlet *); // no more will come, so none are waited for; may be NULL
    void (*close)(struct outlet *); // drops what waits; no callback comes any more
};

struct outlet_owner {
    // `lost` records were given up; 0: none so far. Unlike other callbacks it may come inside put.
    void (*on_trouble)(void *owner, size_t lost, const struct err *why);
    void *owner;
};

struct outlet_kafka {
    str brokers; // host:port, separated by commas
    str topic, client_id;
    str key;                        // of all records
    str acks;                       // "none", "leader", "all"
    str compression;                // empty: none
    uint32_t waiting_max;           // records
    const struct httpconf_tls *tls; // NULL: none
};

struct outlets {
    // Appends a line for each record; to standard output where the path is empty. A file that was
    // moved or removed is made anew. Never NULL.
    struct outlet *(*lines)(struct env *, str path, struct outlet_owner);
    // Brokers need not be there. Errors (NULL): ERR_UNSUPPORTED, ERR_INVALID.
    struct outlet *(*kafka)(struct env *, const struct outlet_kafka *, struct outlet_owner,
                            struct err *);
};
