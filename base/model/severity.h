// SPDX-License-Identifier: Apache-2.0
// severity.h: an alert's severity for display. It affects no routing or delivery.
#pragma once
#include "base/core/str.h"

enum severity { SEVERITY_CRITICAL, SEVERITY_WARNING, SEVERITY_INFO, SEVERITY_OTHER, SEVERITIES };

str severity_str(enum severity s); // "critical", …; NUL-terminated

// Classifies the values of the labels `severity` and `priority` by common words: "page", "Major",
// "P3".
enum severity severity_of(str severity, str priority);
