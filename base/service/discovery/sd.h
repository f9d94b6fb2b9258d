// SPDX-License-Identifier: Apache-2.0
// sd.h: discovery: from what a file says about a service to the addresses behind it, now and later.
//
//   a section of the file ──► items (conf, its table of fields) ──► struct sd, which asks for ever
//                                                                     │ on_round: something
//   label sets with __address__ and __meta_… ◄──── sd_targets ────────┘ may have changed
//
// A kind of discovery is one file here and one row of SD_KINDS. What was found stays while a server
// does not answer, also across a reload (sd_inherit). spec: vmalert notifier §5, §7, §8.
#pragma once
#include "base/core/list.h"
#include "base/env/env.h"
#include "base/model/relabel.h"
#include "base/service/client_auth.h"

#define SD_TARGETS_MAX        ((size_t)10000)    // of one name or service; the rest is left out
#define SD_RESPONSE_BYTES_MAX ((size_t)16 << 20) // of an HTTP API, of a file
#define SD_INTERVAL_MIN       DUR_MS(10)

// In the order in which targets are listed. STATIC: named, nothing has to be found.
#define SD_KINDS(KIND)                                                                             \
    KIND(STATIC, "static_configs")                                                                 \
    KIND(CONSUL, "consul_sd_configs")                                                              \
    KIND(DNS, "dns_sd_configs")                                                                    \
    KIND(FILE, "file_sd_configs")                                                                  \
    KIND(HTTP, "http_sd_configs")                                                                  \
    KIND(KUBERNETES, "kubernetes_sd_configs")

#define SD_KIND_ID(id, section) SD_##id,
enum sd_kind_id { SD_KINDS(SD_KIND_ID) SD_KIND_COUNT };
#undef SD_KIND_ID

// ---- what is found -----------------------------------------------------------------------------

struct sd_targets {
    struct arena mem;
    struct label_list *items;
    size_t count, cap;
};

struct label_list *sd_targets_add(struct sd_targets *t);
void sd_targets_done(struct sd_targets *t);
// host:port with brackets around an IPv6 address.
str sd_join_port(str host, int64_t port, struct arena *mem);
str sd_joined(const struct str_list *texts, struct arena *mem); // with commas
// Adds copies that borrow the texts.
void sd_targets_add_all(struct sd_targets *t, const struct sd_targets *more);

// ---- what all discovery of a process shares ----------------------------------------------------

struct metrics;

struct sd_environment { // for CONSUL_HTTP_TOKEN and the like
    struct env *env;
    const char *(*find)(void *owner, const char *name); // NULL: none
    void *owner;
};

str sd_variable(const struct sd_environment *from, const char *name); // not set: empty

// Counted over the process' life (upstream's vm_promscrape_discovery_…).
struct sd_stats {
    uint64_t requests, retries, errors;
    uint64_t watchers_created, watchers_stopped; // of Consul
};

struct sd_hub { // outlives all that is started with it
    struct sd_environment from;
    struct sd_stats stats;
    struct list watches; // struct k8s_watch
    struct list yields;  // struct sd_yield
    struct metrics *metrics;
};

// metrics: gets tocsin_discovery_…; NULL: nobody asks.
void sd_hub_init(struct sd_hub *hub, const struct sd_environment *from, struct metrics *metrics);

// How many targets a search has brought in the end: a metric, and a warning when it becomes none.
struct sd_yield {
    struct list link;
    str sought; // borrowed
    size_t count;
};

// `found`: before the caller chose among them.
void sd_yield_note(struct sd_yield *y, struct sd_hub *hub, str sought, size_t found, size_t kept);
void sd_yield_done(struct sd_yield *y);

// ---- a kind ------------------------------------------------------------------------------------

struct sd_conf { // every item of a section begins with it
    struct yaml_list alert_relabel_confs;
    struct relabel *alert_relabel; // the same, compiled; NULL: none
    str sought;                    // for people, by `prepare`: "SRV records of _am._tcp"
};
#define SD_CONF_FIELD(type)                                                                        \
    YAML_FIELD(struct type, base.alert_relabel_confs, "alert_relabel_configs", YAML_T_LIST,        \
               .sub = &RELABEL_CONF_YAML)

struct sd_options {
    dur_ns interval;
    dur_ns wait; // of long polls; at most 1 s: the default
};

typedef void sd_round_fn(void *owner);

struct sd { // each kind's own begins with it
    const struct sd_kind *kind;
    struct sd_hub *hub;
    struct env *env;
    const struct yaml_list *confs;
    struct sd_targets *inherited; // one for each item; NULL: none
    sd_round_fn *on_round; // called after the first round, and whenever something may have changed
    void *owner;
};

struct sd_kind {
    const char *name;               // "consulSD": of the API, of errors
    const char *item;               // "consul_sd_config": of errors
    const struct yaml_struct *yaml; // of an item
    // Checks an item, and prepares what asking needs. dir: what relative files are relative to.
    // Errors: upstream's.
    bool (*prepare)(void *conf, const struct sd_environment *from, str dir, struct arena *mem,
                    struct err *err);
    // Asks for all items of the section (prepared, borrowed), side by side and for ever. What it
    // returns begins with *base. NULL: there is nothing to ask, and no need for the rest.
    struct sd *(*start)(const struct sd *base, const struct yaml_list *confs,
                        const struct sd_options *opt);
    void (*stop)(struct sd *sd);
    bool (*is_ready)(const struct sd *sd); // each item has been answered, or has failed, once
    void (*targets)(const struct sd *sd, size_t conf_index, struct sd_targets *out);
    // Has the source that would list this target (a name, file, URL, service or namespace of the
    // item) not yet been read successfully? target NULL: any source of the item.
    bool (*is_pending)(const struct sd *sd, size_t conf_index, const struct label_list *target);
};

#define SD_KIND(id, section)                                                                       \
    extern const struct yaml_struct id##_SD_YAML;                                                  \
    extern const struct sd_kind id##_SD;
SD_KINDS(SD_KIND)
#undef SD_KIND

extern const struct sd_kind *const SD_KIND_TABLE[SD_KIND_COUNT];

static inline struct sd_conf *sd_conf_at(enum sd_kind_id kind, const struct yaml_list *confs,
                                         size_t i)
{
    return (struct sd_conf *)((char *)confs->items + i * SD_KIND_TABLE[kind]->yaml->bytes);
}

// Begins to ask. on_round never comes inside this call. NULL: there is nothing to ask.
struct sd *sd_start(enum sd_kind_id kind, struct sd_hub *hub, const struct yaml_list *confs,
                    const struct sd_options *opt, sd_round_fn *on_round, void *owner);
void sd_stop(struct sd *sd);           // NULL is fine
bool sd_is_ready(const struct sd *sd); // NULL: true

// ---- reloads (sd_inherit.c) --------------------------------------------------------------------

// `sd` replaces `old`, of the same kind: its items with pending sources copy the targets of their
// predecessors. Either may be NULL.
void sd_inherit(struct sd *sd, struct sd *old);
// Appends to the item's own targets the inherited ones whose source is still pending; all of them,
// if it has none of its own and any source is. The others are forgotten.
void sd_add_inherited(struct sd *sd, size_t conf_index, struct sd_targets *found);

// ---- static_configs (sd.c) ---------------------------------------------------------------------

struct static_sd_conf {
    struct sd_conf base;
    struct str_list targets;
    struct client_auth auth; // what is absent is inherited
};
