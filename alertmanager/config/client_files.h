// SPDX-License-Identifier: Apache-2.0
// client_files.h: lists the secrets and certificates that a configuration's clients use.
#pragma once
#include "alertmanager/config/config.h"
#include "base/service/file_checks.h"

// Adds the files of the routed receivers, of tracing, and optionally of the event outputs.
void client_files_add(struct file_checks *all, const struct config *c, bool with_events);
