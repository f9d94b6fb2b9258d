// SPDX-License-Identifier: Apache-2.0
// reread.h: the files of -rule and -rule.templates, read again while the program runs.
//
// However many there are, evaluations go on: rule files are read in slices, and parsed and checked
// by a worker. Texts that are in force already are not even parsed; that is what the regular check
// most often finds. Thread: core.
#pragma once
#include "vmalert/load/loader.h"

struct reread;

struct reread_sums { // of texts
    uint64_t templates, rules;
};

struct reread_result {
    struct reread_sums sums;
    struct tpl_set *templates; // the receiver's; NULL: nothing has changed at all
    struct rule_files *files;  // the same
};

struct reread_options {
    struct env *env;
    const struct vmalert_options *opt; // outlives even a cancelled one
    bool is_quiet;                     // no info lines
    const struct rule_urls *urls;      // borrowed until the end; NULL: there are none
    struct rule_outputs outputs;
    struct reread_sums known; // of what is in force
    // The end. err: ERR_NONE, or "failed to load new templates: …", "cannot parse configuration
    // file: …", and then there is no result.
    void (*on_done)(void *owner, const struct reread_result *result, const struct err *err);
    void *owner;
};

struct reread *reread_start(const struct reread_options *options); // calls back later
void reread_cancel(struct reread *r);                              // no callback; NULL is fine
