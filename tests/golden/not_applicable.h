// SPDX-License-Identifier: Apache-2.0
// not_applicable.h: shared cases for upstream library code that neither vmalert nor Alertmanager
// uses.
#pragma once
#include "tests/support/cases.h"

static const char CASE_NOT_APPLICABLE[] = "not applicable"; // compared by address

// Prints that the case is not run. A runner returns the result to case_file_run_applicable.
static inline const char *case_not_applicable(const cJSON *c, UNUSED struct arena *mem)
{
    print_message("NOT APPLICABLE %s: no program has this function\n",
                  cJSON_GetStringValue(case_get(c, "id")));
    return CASE_NOT_APPLICABLE;
}

// Like case_file_run, but cases that are not applicable do not count as run.
static inline void case_file_run_applicable(const char *topic,
                                            const char *(*run)(const cJSON *c, struct arena *mem))
{
    struct case_file f = case_file_open(topic);
    if (!f.root)
        skip();
    size_t count = 0, failed = 0, not_applicable = 0;
    for (const cJSON *c = f.first; c; c = c->next) {
        defer(arena_done) struct arena mem = {0};
        const char *why = run(c, &mem);
        if (why == CASE_NOT_APPLICABLE) {
            not_applicable++;
            continue;
        }
        count++;
        if (why) {
            failed++;
            print_error("FAILED %s: %s\n", cJSON_GetStringValue(case_get(c, "id")), why);
        }
    }
    print_message("%s: %zu cases, %zu failed; %zu more not applicable\n", topic, count, failed,
                  not_applicable);
    case_file_close(&f);
    assert_true(count > 0);
    assert_int_equal(failed, 0);
}
