// SPDX-License-Identifier: Apache-2.0
// skipped_files.h: the rule files that -rule.skipInvalidFiles skipped at the last start or reload,
// for the log, the metrics and the web UI.
#pragma once
#include "base/core/log.h"
#include "base/flags/flags.h"
#include "base/metrics/metrics.h"
#include "rules/file/rule_file.h"

struct skipped_files {
    struct arena mem;
    struct invalid_file *items; // passwords in URLs are masked
    size_t count;
    bool has_unreadable;
    // True once a start or reload has skipped no file. Until then, a file may never have been
    // loaded.
    bool was_ever_empty;
};

// Replaces the list with the invalid files of `files`, and logs each.
void skipped_files_set(struct skipped_files *s, const struct rule_files *files,
                       const struct flag_strs *rule, const struct log *log);
void skipped_files_done(struct skipped_files *s);

void skipped_files_expose(struct skipped_files *s, struct metrics *metrics);
// Writes the first few errors.
void buf_put_skipped_files(struct buf *b, const struct skipped_files *s);
