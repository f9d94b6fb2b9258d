// SPDX-License-Identifier: Apache-2.0
// version.h: Tocsin's own version. Each program defines the upstream version that it reports.
#pragma once

#define TOCSIN_VERSION "0.7.0" // CMakeLists.txt and docker/render.sh read it here

// The commit a program was built from; "unknown" in tests, and without a repository.
extern const char *const TOCSIN_COMMIT;
