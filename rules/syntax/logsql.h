// SPDX-License-Identifier: Apache-2.0
// logsql.h: what vmalert has to know about LogsQL expressions.
#pragma once
#include "base/core/str.h"

// Returns whether the filter before the first pipe always limits the time on both sides. If so,
// vmalert adds no start and end of its own.
bool logsql_has_time_filter(str expr);
