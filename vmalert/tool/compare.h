// SPDX-License-Identifier: Apache-2.0
// compare.h: `vmalert-tool compare`, which compares the rules and alerts of two running servers.
//
// They evaluate at different moments, so only a difference that lasts is reported.
//
// A rule is identified by its group's name and its own, and an alert by its labels. If the two
// responses of /api/v1/rules differ, both are read again after -wait.
#pragma once
#include "base/env/env.h"
#include "base/flags/flags.h"

struct compare_loop {
    struct env *env;
    void (*wait)(struct env *); // runs the loop until wake is called from inside it
    void (*wake)(struct env *);
};

enum compare_result { COMPARE_SAME, COMPARE_DIFFERENT, COMPARE_UNKNOWN }; // the exit codes

struct compare_options {
    bool wants_help;
    str auth_file;
    dur_ns wait;
};

// The command's flags. The table lives in `mem`, and points into `opt`.
struct flags compare_flags(struct compare_options *opt, struct arena *mem);

// Appends the report or the help to `out`. Sets *err if it returns COMPARE_UNKNOWN.
enum compare_result compare_run(const struct compare_loop *loop, int argc, char *const *argv,
                                struct buf *out, struct err *err);
