// SPDX-License-Identifier: Apache-2.0
// lint_paths.h: the rule files that the arguments of `vmalert-tool lint` stand for.
//
// An argument is what -rule takes, or a directory. A directory stands for the files *.yml, *.yaml
// and *.rules below it, except hidden ones and those that have nothing to do with rules.
#pragma once
#include "base/core/map.h"
#include "base/env/env.h"
#include "base/flags/flags.h"

struct lint_paths {
    struct env *env;
    struct arena *mem;
    struct map seen; // str: paths and URLs, in the order in which they were found
};

// Adds the files of one argument; each file counts once. Errors: ERR_NOT_FOUND (no file matches),
// those of rule_source_parse and file_glob.
bool lint_paths_add(struct lint_paths *p, str argument, struct err *err);
// As values of -rule, one for each file. In p->mem.
struct flag_strs lint_paths_sources(const struct lint_paths *p);
void lint_paths_done(struct lint_paths *p);
