// SPDX-License-Identifier: Apache-2.0
// app.h: a whole vmalert over any env: how it starts, and how it ends. What it is made of is
// vmalert.h.
#pragma once
#include "vmalert/wiring/vmalert.h"

// Reads everything, starts groups and servers. Errors as upstream's fatal lines.
struct vmalert *vmalert_new(struct env *env, const struct vmalert_options *opt, struct err *err);
void vmalert_free(struct vmalert *v);

// -dryRun: only reads and checks.
bool vmalert_check(struct env *env, const struct vmalert_options *opt, struct err *err);

// Stores the alerts, closes the servers, ends the groups, sends what waits for notifiers and remote
// write, then calls back.
void vmalert_stop(struct vmalert *v, void (*on_stopped)(void *owner), void *owner);

// -replay.timeFrom: reads everything that replay needs; no servers, no notifiers. Errors as
// upstream's fatal lines.
struct vmalert *vmalert_new_for_replay(struct env *env, const struct vmalert_options *opt,
                                       struct err *err);

// For the linter: only the templates, the external labels and, with -datasource.url, the
// datasource.
struct vmalert *vmalert_new_for_lint(struct env *env, const struct vmalert_options *opt,
                                     struct err *err);
