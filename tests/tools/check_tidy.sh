#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# check_tidy.sh <build directory> [file…]: clang-tidy over the named C files. The default is every C
# file of the programs and the tests, except those in tidy_exempt.txt.
set -euo pipefail
cd "$(dirname "$0")/../.."
. tests/tools/clang_verdict.sh
database=$1
shift

# linted <pattern>: the files with such a name that are not exempt.
linted() {
    find base gossip rules notify alertmanager vmalert tests -name "$1" | sort |
        grep -vxFf tests/tools/tidy_exempt.txt
}

files=("$@")
[ $# -gt 0 ] || mapfile -t files < <(linted '*.c')
headers="/($(linted '*.h' | paste -sd '|'))\$"
# Huge pages, allocated in large pieces, make the analyzer a tenth faster.
export GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864:glibc.malloc.trim_threshold=2147483648
printf '%s\0' "${files[@]}" |
    xargs -0 -n 4 -P "$(nproc)" clang-tidy -p "$database" --quiet --header-filter="$headers" \
        --extra-arg=-Wno-missing-prototypes 2>/dev/null || clang_objects clang-tidy
echo "tidy: ${#files[@]} files are clean"
