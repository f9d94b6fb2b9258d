// SPDX-License-Identifier: Apache-2.0
// commands.h: the tables of amtool's commands and flags. They point into the struct amtool that
// they were made for.
#pragma once
#include "alertmanager/amtool/amtool.h"

// The result lives in `mem`. The caller must still set file_read, default_find and env_owner.
struct flags amtool_flags(struct amtool *t, struct arena *mem);

struct amtool_command {
    amtool_command_fn *run;
    bool needs_url; // As in upstream, the command fails without --alertmanager.url.
    enum amtool_style style;
};

// Looks up the chosen command. `run` is NULL if the command needs a subcommand.
struct amtool_command amtool_command_find(const struct flags_chosen *chosen);
