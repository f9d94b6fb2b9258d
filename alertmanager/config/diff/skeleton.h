// SPDX-License-Identifier: Apache-2.0
// skeleton.h: reduces the configuration that a server prints to what decides an alert's receivers.
//
// The printed text does not always load again: its secrets are replaced, it repeats global settings
// in each integration, and another version may have keys that this one does not know.
#pragma once
#include "alertmanager/config/config.h"

// Appends a configuration that has the same routing tree, inhibition
// rules, time intervals, receivers and fallbacks. A receiver with any integrations gets one
// placeholder instead.
// Errors: ERR_SYNTAX, ERR_LIMIT.
bool skeleton_put(str printed, struct buf *out, struct err *err);
// Adds the overlay that a server has printed after its configuration, if there is one. It keeps its
// receivers, fallbacks, escalations and silences.
void skeleton_add_overlay(struct config *config, str printed, const struct config_options *options);
// Loads the skeleton with its overlay. Errors (NULL): also those of config_load.
struct config *skeleton_load(str printed, const struct config_options *options, struct err *err);
