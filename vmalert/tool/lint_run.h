// SPDX-License-Identifier: Apache-2.0
// lint_run.h: one run of `vmalert-tool lint`. It loads the files as vmalert does, checks their
// rules and writes the report. A file that fails to load becomes an error in the report, and the
// other files are still checked.
//
// Thread: core.
#pragma once
#include "vmalert/tool/lint_options.h"

struct lint_run;
struct rule_urls;
struct vmalert;

// Loads the rules and runs the offline checks. urls holds the fetched URL sources, or is NULL.
// Borrows `v`, which comes from vmalert_new_for_lint, and opt, whose -rule it overwrites. Fails on
// invalid flags, such as an unknown -rule.defaultRuleType.
struct lint_run *lint_run_new(const struct vmalert *v, struct lint_options *opt,
                              const struct rule_urls *urls, struct err *err);
void lint_run_free(struct lint_run *run); // accepts NULL

// Starts the checks that query -datasource.url. Neither callback runs before this returns.
void lint_run_start_live(struct lint_run *run, void (*on_progress)(void *owner, double share),
                         void (*on_done)(void *owner), void *owner);

// Writes the report, and returns whether the command fails. Live checks that are still running are
// cancelled, and the report gets an error for that.
bool lint_run_finish(struct lint_run *run, bool has_colours, struct buf *out);
