// SPDX-License-Identifier: Apache-2.0
// rule_file.h: groups of rules as files describe them: parsed, validated, identified.
//
// A set of files becomes one immutable, counted rule_files in one arena. Every problem of every
// file is collected and reported with file, group and rule; nothing is taken over then, unless
// invalid files are to be skipped.
// A file may also be written for Prometheus, Thanos or Mimir, or hold Kubernetes manifests
// (rule_manifest.h, docs/rule-files.md).
// Texts, IDs and defaults: upstream's (spec: vmalert rules). Files may also be read for the tests
// of vmalert-tool and for -dryRun, so nothing here knows where the bytes come from.
#pragma once
#include "base/core/map.h"
#include "base/text/web/url.h"
#include "base/text/yaml/yaml_bind.h"
#include "rules/file/tenant.h"
#include "rules/query/datasource.h"

#define RULE_FILE_BYTES_MAX ((size_t)64 << 20)

// The lines of a rule or group in the file as it was saved, also inside a manifest. They count
// from 1 and include the comment lines directly above.
struct rule_lines {
    uint32_t first, last;
};

struct rule_conf {
    bool is_recording;
    str name; // of the alert or the record
    str expr;
    struct yaml_str_map labels, annotations; // sorted by name
    dur_ns for_ns, keep_firing_for_ns;
    bool debug;
    bool has_update_entries_limit;
    int64_t update_entries_limit;
    uint64_t id;
    struct rule_lines lines;
    str lint_disabled; // the checks that "# lint disable a, b" comments name: "a,b"
};

struct group_conf {
    str file, name;
    // Only if another group of the file has the same name: the manifest or namespace that it is in.
    str scope;
    struct rule_lines lines;
    str shard_key; // groups with the same one are evaluated by the same members; empty: none
    str tenant;    // empty: none; see tenant.h
    enum rule_type type;
    dur_ns interval; // after defaults
    bool has_eval_offset, has_eval_delay, has_eval_alignment, has_limit;
    dur_ns eval_offset, eval_delay;
    bool eval_alignment; // true unless the file says otherwise
    int64_t limit;
    uint32_t concurrency; // at least 1
    struct yaml_str_map labels;
    struct url_params params;
    struct http_header *headers, *notifier_headers;
    size_t header_count, notifier_header_count;
    bool has_source_tenants; // the last of `headers` names them; it is not for remote read
    bool debug;
    const struct rule_conf *rules;
    size_t rule_count;
    uint64_t id;       // of file, name, type, interval, offset, tenant, scope: not of the rules
    uint64_t checksum; // of everything that matters to its evaluation: not of lines and comments
};

struct invalid_file {
    str name, error;
    bool is_unreadable; // and not wrong in itself
};

struct rule_files {
    struct arena mem;
    uint32_t refs;
    struct group_conf *groups; // sorted by file, then in the order of the file
    size_t group_count;
    struct invalid_file *invalid; // sorted by name; only with skips_invalid
    size_t invalid_count;
    struct map invalid_words; // of their texts, by hash
};

struct rule_file_text {
    str name, text; // environment placeholders already replaced
    str error;      // why it could not be read, or empty
};

struct rule_file_options {
    enum rule_type default_type;
    dur_ns default_interval;
    int64_t default_limit;
    struct tenant_options tenants;
    // Checks, or NULL: not wanted. Texts as in the table of the spec: the caller of these adds
    // nothing, rule_files_parse adds group, file and rule.
    bool (*check_expr)(void *owner, enum rule_type, str expr, struct err *err);
    bool (*check_template)(void *owner, str text, struct err *err);
    bool (*check_group)(void *owner, const struct group_conf *g, struct err *err);
    void *owner;
    bool skips_invalid; // a file with a problem is listed in `invalid` and gives no groups
};

// Borrows the texts only while it runs. Errors: "errors(2): \ninvalid group "G" in file "F": line
// 7: …".
struct rule_files *rule_files_parse(const struct rule_file_text *files, size_t count,
                                    const struct rule_file_options *opt, struct err *err);
// A copy of one group in a block of its exact size. A running group holds that, so it keeps no
// other group's configuration in memory.
struct rule_files *rule_files_of_group(const struct group_conf *g);
// For such a copy: takes `lines` and `lint_disabled` from a group of the same checksum. They are
// all that changes in a rule_files after it is shared.
void rule_files_update_layout(struct rule_files *f, const struct group_conf *g);
// Adds copies of groups, which are sorted by file, before `f` is shared.
void rule_files_add_groups(struct rule_files *f, const struct group_conf *const *groups,
                           size_t count);
struct rule_files *rule_files_ref(struct rule_files *f);
void rule_files_unref(struct rule_files *f); // NULL is fine
DEFER_PTR(struct rule_files, rule_files_unref)

// For the parser, which has made room in `invalid`.
void rule_files_add_invalid(struct rule_files *f, const struct rule_file_text *file, str error);
const struct invalid_file *rule_files_find_invalid(const struct rule_files *f, str name); // or NULL
// May the rule have moved into an invalid file? That cannot be parsed, so the words of its name
// count.
bool rule_files_invalid_may_have(const struct rule_files *f, const struct rule_conf *rule);

const struct rule_conf *group_conf_find_rule(const struct group_conf *g, uint64_t id); // or NULL
struct group_conf group_conf_copy(const struct group_conf *g, struct arena *mem);

// FNV-1a 64 identities (spec: vmalert rules §5).
uint64_t rule_id(bool is_recording, str name, str expr, const struct yaml_str_map *labels);
uint64_t group_id(str file, str name, enum rule_type type, dur_ns interval,
                  const dur_ns *eval_offset); // NULL: not set

// alerting rule "x"; expr: "up"; labels: a=1, b=2
void buf_put_rule(struct buf *b, const struct rule_conf *r);
