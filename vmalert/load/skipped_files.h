// SPDX-License-Identifier: Apache-2.0
// skipped_files.h: the rule files that -rule.skipInvalidFiles has skipped at the last start or
// reload, as the log, the metrics and the web UI report them.
#pragma once
#include "base/core/log.h"
#include "base/flags/flags.h"
#include "base/metrics/metrics.h"
#include "rules/file/rule_file.h"

struct skipped_files {
    struct arena mem;
    struct invalid_file *items; // without the passwords of URLs
    size_t count;
    bool has_unreadable;
    bool was_ever_empty; // otherwise a file may never have been loaded
};

// Replaces the list by the invalid ones of `files`, and logs each.
void skipped_files_set(struct skipped_files *s, const struct rule_files *files,
                       const struct flag_strs *rule, const struct log *log);
void skipped_files_done(struct skipped_files *s);

void skipped_files_expose(struct skipped_files *s, struct metrics *metrics);
void buf_put_skipped_files(struct buf *b, const struct skipped_files *s); // the first few errors
