// SPDX-License-Identifier: Apache-2.0
#include "rules/query/warning.h"

static const str FAILURE_WORDS[] = {
    // Thanos and Prometheus
    S("fetch series"),
    S("receive series"),
    S("StoreAPI"),
    S("remote_read"),
    // any proxy
    S("partial"),
    S("incomplete"),
    S("truncated"),
    S("error"),
    S("fail"),
    S("unable to"),
    S("unavailable"),
    S("unreachable"),
    S("refused"),
    S("reset by peer"),
    S("no such host"),
    S("timeout"),
    S("timed out"),
    S("deadline"),
    S("canceled"),
    S("EOF"),
    S("status code"),
};

static bool starts_with_failure(str text)
{
    for (size_t i = 0; i < ARRAY_LEN(FAILURE_WORDS); i++) {
        if (str_eq_nocase(str_slice(text, 0, FAILURE_WORDS[i].n), FAILURE_WORDS[i]))
            return true;
    }
    return false;
}

bool warning_reports_missing_data(str warning)
{
    // These mark a harmless annotation of the PromQL engine. They may occur anywhere in the
    // warning, because a querier that forwards it adds a prefix.
    if (str_contains(warning, S("PromQL info")) || str_contains(warning, S("PromQL warning")))
        return false;
    bool is_quoted = false; // quoted text is skipped, since a metric may be called "errors"
    for (size_t i = 0; i < warning.n; i++) {
        if (warning.p[i] == '"')
            is_quoted = !is_quoted;
        else if (!is_quoted && starts_with_failure(str_skip(warning, i)))
            return true;
    }
    return false;
}
