// SPDX-License-Identifier: Apache-2.0
// loader.h: rule files from the disk and from web servers, template files from the disk.
#pragma once
#include "base/core/hash.h"
#include "base/core/map.h"
#include "base/env/slice.h"
#include "base/text/gotpl/gotpl.h"
#include "rules/file/rule_file.h"
#include "vmalert/flags/options.h"

struct rule_urls;

#define LOADER_FILES_MAX 100000

// What the process can do with rules. Those that could do nothing are rejected rather than run.
struct rule_outputs {
    bool has_remote_write, has_notifiers;
};

bool rule_outputs_check(const struct rule_outputs *outputs, const struct group_conf *g,
                        struct err *err);

// All files of -rule, parsed and checked, at once: for a start. is_quiet: no info lines. urls: what
// those among them gave that are URLs; NULL: there are none. ret_sum changes with any of their
// texts; it may be NULL.
// Errors: "failed to read from the config: …", "failed to parse [a b]: errors(N): …".
struct rule_files *load_rules(struct env *env, const struct vmalert_options *opt,
                              const struct tpl_set *templates, bool is_quiet,
                              const struct rule_urls *urls, uint64_t *ret_sum, struct err *err);

// The same for a vmalert that is to evaluate them, where -rule.skipInvalidFiles applies.
struct rule_files *load_rules_to_run(struct env *env, const struct vmalert_options *opt,
                                     const struct tpl_set *templates, struct rule_outputs outputs,
                                     uint64_t *ret_sum, struct err *err);

// The same in steps, for reread.h.
struct rule_reader {
    struct env *env;
    const struct vmalert_options *opt;
    bool is_quiet;
    const struct rule_urls *urls;
    bool skips_invalid;          // may be set after the init,
    struct rule_outputs outputs; // with these
    enum rule_type default_type;
    struct arena mem;   // of the texts
    struct map by_name; // struct rule_file_text, in the order in which they were read
    uint64_t seed;      // of its hashes
    struct xxh64 sum;   // of names and texts

    size_t source_at; // in opt->rule
    str source;       // as messages show it; empty: not begun
    bool is_url;
    str *paths;
    size_t path_count, next;
    mono_ns began;
};

bool rule_reader_init(struct rule_reader *r, struct env *env, const struct vmalert_options *opt,
                      bool is_quiet, const struct rule_urls *urls, struct err *err);
// Reads until all is read or the slice is over (NULL: there is none).
bool rule_reader_read(struct rule_reader *r, struct slice *slice, struct err *err);
static inline bool rule_reader_has_more(const struct rule_reader *r)
{
    return r->source_at < r->opt->rule.count;
}
// Touches nothing but the reader and what is constant: a worker may do it.
struct rule_files *rule_reader_parse(struct rule_reader *r, const struct tpl_set *templates,
                                     struct err *err);
void rule_reader_warn(const struct rule_reader *r, const struct rule_files *parsed); // no groups?
void rule_reader_done(struct rule_reader *r); // also after a failed init

// One value of -rule: a pattern of files, "fs://" in front or not, or an http(s) URL.
struct rule_source {
    str text;    // as given
    str pattern; // of files
    bool is_url; // the text is one
};

// Errors: "error while parsing path "": path cannot be empty", "… unsupported scheme "s3"".
bool rule_source_parse(str source, struct rule_source *ret, struct err *err);
// Local FS{MatchPattern: "/rules/*.yml"}, URL {Path: "http://host/rules.yml"}
void buf_put_rule_source(struct buf *b, const struct rule_source *source);

// The functions and all files of -rule.templates; ret_sum changes with any of their texts.
struct tpl_set *load_templates(struct env *env, const struct vmalert_options *opt,
                               uint64_t *ret_sum, struct err *err);
