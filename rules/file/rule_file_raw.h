// SPDX-License-Identifier: Apache-2.0
// rule_file_raw.h: groups as they are written, and the steps that make a group_conf of one; private
// to rule_file*.c.
#pragma once
#include "rules/file/rule_manifest.h"

struct unknown_keys {
    str text;      // "a, b"
    uint32_t line; // of the first
};

struct raw_duration {
    dur_ns ns;
    bool is_set;
};

struct rule_raw {
    const struct yaml_node *node; // first member; NULL: an empty item
    str record, alert, expr;
    struct yaml_str_map labels, annotations;
    dur_ns for_ns, keep_firing_for_ns;
    bool debug, has_debug;
    int64_t update_entries_limit;
    bool has_update_entries_limit;
    uint64_t id; // upstream's own dumps have it; it says nothing
    struct unknown_keys unknown;
};

struct group_raw {
    const struct yaml_node *node; // first member; NULL: an empty item
    str name, type, shard_key, tenant;
    dur_ns interval;
    struct raw_duration eval_offset, eval_delay;
    bool eval_alignment, has_eval_alignment, has_limit;
    int64_t limit, concurrency;
    struct yaml_str_map labels;
    struct url_params params;
    struct str_list headers, notifier_headers;
    bool debug;
    struct yaml_list rules;
    str file, checksum; // of dumps, as a rule's ID

    // Keys of Prometheus, Thanos and Mimir.
    struct raw_duration query_offset, evaluation_delay;
    bool aligns_on_interval, has_aligns_on_interval;
    str partial_response_strategy;
    struct str_list source_tenants;

    struct unknown_keys unknown;
};

struct doc_raw {
    str namespace; // Mimir's
    struct yaml_list groups;
    struct unknown_keys unknown;
};

// A group in its place.
struct group_source {
    const struct group_raw *raw;
    const struct rule_document *doc;
    str file;
    str scope; // for group_conf
};

// Errors of all three begin with "line N: ", or are the YAML binder's.

// rule_file_bind.c
bool doc_raw_bind(const struct rule_document *doc, struct arena *mem, struct doc_raw *ret,
                  struct err *err);
// rule_file_group.c: applies defaults and translates keys. Borrows from the source; lives in mem.
bool group_conf_make(const struct group_source *source, const struct rule_file_options *opt,
                     struct arena *mem, struct group_conf *ret, struct err *err);
// rule_file_check.c
bool group_conf_check(const struct group_conf *g, const struct group_source *source,
                      const struct rule_file_options *opt, struct err *err);

// rule_file_id.c: sets id and checksum.
void group_conf_identify(struct group_conf *g);

// The line of a key, or else of the group. 0 is never returned.
uint32_t group_source_line(const struct group_source *source, const char *key);

extern const struct yaml_struct RULE_DOC_YAML; // a document's keys
