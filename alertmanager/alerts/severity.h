// SPDX-License-Identifier: Apache-2.0
// severity.h: how bad an alert is, for showing it to people. Nothing is decided by it.
#pragma once
#include "base/core/str.h"

enum severity { SEVERITY_CRITICAL, SEVERITY_WARNING, SEVERITY_INFO, SEVERITY_OTHER, SEVERITIES };

str severity_str(enum severity s); // "critical", …; NUL-terminated

// By the values of these two labels, in the words that are usual: "page", "Major", "P3".
enum severity severity_of(str severity, str priority);
