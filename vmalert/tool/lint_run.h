// SPDX-License-Identifier: Apache-2.0
// lint_run.h: one run of `vmalert-tool lint`: loads the files as vmalert does, checks their rules
// and writes the report. A file that does not load is an error of the report, and the other files
// are still checked.
//
// Thread: core.
#pragma once
#include "vmalert/tool/lint_options.h"

struct lint_run;
struct rule_urls;
struct vmalert;

// Loads the rules and runs the offline checks. urls: what the URLs among the sources gave, or NULL.
// Borrows `v`, which is of vmalert_new_for_lint, and opt, whose -rule it sets. Errors: flags that
// cannot be used, such as an unknown -rule.defaultRuleType.
struct lint_run *lint_run_new(const struct vmalert *v, struct lint_options *opt,
                              const struct rule_urls *urls, struct err *err);
void lint_run_free(struct lint_run *run); // NULL is fine

// Starts the checks that query -datasource.url. Neither callback comes before this returns.
void lint_run_start_live(struct lint_run *run, void (*on_progress)(void *owner, double share),
                         void (*on_done)(void *owner), void *owner);

// Writes the report, and returns whether it has errors. Live checks that are still running are
// cancelled, which is an error.
bool lint_run_finish(struct lint_run *run, bool has_colours, struct buf *out);
