// SPDX-License-Identifier: Apache-2.0
// version.h: which Tocsin this is. What it is compatible with is each program's own business.
#pragma once

#define TOCSIN_VERSION "0.2.1" // CMakeLists.txt and docker/render.sh read it here

// The commit a program was built from; "unknown" in tests, and without a repository.
extern const char *const TOCSIN_COMMIT;
