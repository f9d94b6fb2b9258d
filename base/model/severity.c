// SPDX-License-Identifier: Apache-2.0
#include "base/model/severity.h"

str severity_str(enum severity s)
{
    static const char *const NAMES[SEVERITIES] = {"critical", "warning", "info", "other"};
    return str_c(NAMES[s]);
}

enum severity severity_of(str severity, str priority)
{
    static const char *const WORDS[SEVERITY_OTHER][13] = {
        {"critical", "crit", "page", "fatal", "emergency", "disaster", "error", "high", "major",
         "p0", "p1"},
        {"warning", "warn", "medium", "average", "minor", "ticket", "p2", "p3"},
        {"info", "information", "informational", "notice", "low", "p4", "p5"},
    };
    str value = severity.n ? severity : priority;
    for (enum severity s = 0; s < SEVERITY_OTHER; s++) {
        for (const char *const *word = WORDS[s]; *word; word++) {
            if (str_eq_nocase(value, str_c(*word)))
                return s;
        }
    }
    return SEVERITY_OTHER;
}
