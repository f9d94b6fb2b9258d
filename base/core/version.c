// SPDX-License-Identifier: Apache-2.0
#include "base/core/version.h"

// Each program overrides this weak default (commit.cmake), so a new commit relinks the programs but
// not the tests.
__attribute__((weak)) const char *const TOCSIN_COMMIT = "unknown";
