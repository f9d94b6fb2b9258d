// SPDX-License-Identifier: Apache-2.0
// skeleton.h: reduces the configuration that a server prints to what decides an alert's receivers.
//
// The printed text does not always load again: its secrets are replaced, it repeats global settings
// in each integration, and another version may have keys that this one does not know.
#pragma once
#include "base/core/buf.h"
#include "base/core/err.h"

// Appends a configuration that has the same routing tree without timers, and the same inhibition
// rules, time intervals, receivers and fallbacks. A receiver with any integrations gets one
// placeholder instead.
// Errors: ERR_SYNTAX, ERR_LIMIT.
bool skeleton_put(str printed, struct buf *out, struct err *err);
// Likewise for a printed overlay, which keeps its receivers, fallbacks, escalations and silences.
bool skeleton_put_overlay(str printed, struct buf *out, struct err *err);
