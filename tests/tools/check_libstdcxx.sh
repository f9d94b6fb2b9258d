#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# check_libstdcxx.sh <program>…: would they start with Debian 12's libstdc++? The packages and images load that library,
# although the compiler has a newer one. std::string::assign, for example, calls a function that Debian's lacks.
set -euo pipefail
symbols=$(objdump --dynamic-syms --demangle "$@")
if grep -E '\((GLIBCXX_3\.4\.(3[1-9]|[4-9][0-9])|CXXABI_1\.3\.(1[4-9]|[2-9][0-9]))\)' <<<"$symbols"; then
    echo "Debian 12's libstdc++ lacks these symbols"
    exit 1
fi
echo "libstdc++: $# programs need nothing newer than Debian 12's"
