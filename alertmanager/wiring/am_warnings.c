// SPDX-License-Identifier: Apache-2.0
// Logs the first few warnings about a configuration when it is applied.
#include "alertmanager/config/warnings/warnings.h"
#include "alertmanager/wiring/am.h"

#define LOGGED_MAX 5

void am_runtime_log_warnings(struct am_runtime *r)
{
    struct log log = log_with(&r->am->log, LOG_STR("component", S("configuration")));
    size_t count = 0;
    for (size_t i = 0; i < r->warnings.count; i++) {
        const struct diagnostic *d = &r->warnings.items[i].diagnostic;
        // Unused receivers have a log line of their own.
        if (d->level != DIAGNOSTIC_WARNING ||
            str_eq(d->check, warning_check_name(WARNING_UNUSED_RECEIVER)) || count++ >= LOGGED_MAX)
            continue;
        log_warn(&log, "The configuration may lose notifications", LOG_STR("check", d->check),
                 LOG_STR("file", d->file), LOG_INT("line", d->place.line),
                 LOG_STR("warning", d->message));
    }
    if (count > LOGGED_MAX)
        log_warn(&log, "The configuration has more warnings; see amtool check-config",
                 LOG_INT("count", count - LOGGED_MAX));
    config_findings_sort(&r->warnings);
}
