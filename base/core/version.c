// SPDX-License-Identifier: Apache-2.0
#include "base/core/version.h"

// Programs override this weak default (commit.cmake), so a new commit relinks them but no test.
__attribute__((weak)) const char *const TOCSIN_COMMIT = "unknown";
