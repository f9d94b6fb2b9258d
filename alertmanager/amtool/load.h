// SPDX-License-Identifier: Apache-2.0
// load.h: loads an Alertmanager configuration for a command, from files or from the server.
#pragma once
#include "alertmanager/amtool/amtool.h"
#include "alertmanager/config/config.h"
#include "base/text/json/json.h"

// Returns the options with which the server would load a configuration, given amtool's flags.
struct config_options load_options(const struct amtool *t);
// Likewise for a configuration that a server has printed, whose variables are expanded already.
struct config_options load_printed_options(const struct amtool *t);

// Loads a file and the files that it includes. On failure, `notes` gets each error with its place.
struct config *load_config_file(struct amtool *t, str path, struct err *err);
void load_put_findings(struct amtool *t, struct config_findings *findings); // sorted, to `notes`
// Adds --config.overlay-file, if it is given. `notes` gets its problems.
void load_overlay(struct amtool *t, struct config *config, const struct config_options *options);
// Loads --config.file, or else the configuration of the server.
struct config *load_config_chosen(struct amtool *t, struct err *err);

bool load_status(struct amtool *t, const json **ret, struct err *err); // GET /api/v2/status
