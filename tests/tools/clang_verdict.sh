# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash

# clang_objects <program>: ends a check in which it has found something. Each version of clang breaks lines in
# its own way and knows other checks, so only one can have the say; what others find is advice, and ctest
# shows the check as skipped.
clang_objects() {
    local reference=14 version
    version=$("$1" --version)
    [[ $version != *"version $reference."* ]] || exit 1
    echo "SKIPPED: $1 is not version $reference, so its findings are only advice"
    exit 77
}
