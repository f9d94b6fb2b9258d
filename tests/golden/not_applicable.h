// SPDX-License-Identifier: Apache-2.0
// not_applicable.h: shared cases for upstream library code that neither vmalert nor Alertmanager
// uses.
#pragma once
#include "tests/support/cases.h"

// Prints that the case is not run. Returns NULL, which a runner returns for "no failure".
static inline const char *case_not_applicable(const cJSON *c, UNUSED struct arena *mem)
{
    print_message("NOT APPLICABLE %s: no program has this function\n",
                  cJSON_GetStringValue(case_get(c, "id")));
    return NULL;
}
