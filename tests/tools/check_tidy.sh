#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# check_tidy.sh <build directory> [file…]: clang-tidy over the named C files. The default is what has
# changed since the last release, at which all files were clean. With TOCSIN_NIGHTLY=1 it is every C
# file of the programs and the tests. Both leave out those in tidy_exempt.txt.
set -euo pipefail
cd "$(dirname "$0")/../.."
database=$1
shift

# linted <pattern>: the files with such a name that are not exempt. base/static embeds files that only a
# static build has.
linted() {
    find base gossip rules notify alertmanager vmalert tests -name "$1" -not -path 'base/static/*' | sort |
        grep -vxFf tests/tools/tidy_exempt.txt
}

# changed_since <commit>: the changed files, and for each header its source and one file that includes it.
changed_since() {
    local file sources
    sources=$(linted '*.c')
    { git diff --name-only "$1"; git ls-files --others --exclude-standard; } | while read -r file; do
        echo "${file/%.h/.c}"
        [[ $file != *.h ]] || xargs grep -lF "#include \"$file\"" <<<"$sources" | sed 1q || true
    done
}

default_files() {
    local release
    release=$(sed -n 's/^## .* commit \(\w*\)/\1/p' CHANGELOG.md | sed -n 1p)
    # The comparison also fails in a clone that lacks the commit.
    if [ "${TOCSIN_NIGHTLY:-0}" != 1 ] && git diff --quiet "$release" -- .clang-tidy 2>/dev/null; then
        linted '*.c' | grep -xFf <(changed_since "$release")
    else
        linted '*.c'
    fi
}

files=("$@")
[ $# -gt 0 ] || mapfile -t files < <(default_files)
[ ${#files[@]} -gt 0 ] || { echo "tidy: no C file has changed since the last release"; exit 0; }
headers="/($(linted '*.h' | paste -sd '|'))\$"
# The analyzer gives up on a function after this many steps. The nightly run has its default, which takes far longer.
steps=50000
[ "${TOCSIN_NIGHTLY:-0}" != 1 ] || steps=225000
# Huge pages, allocated in large pieces, make the analyzer a tenth faster.
export GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864:glibc.malloc.trim_threshold=2147483648
printf '%s\0' "${files[@]}" |
    xargs -0 -n 4 -P "$(nproc)" clang-tidy-22 -p "$database" --quiet --header-filter="$headers" \
        --extra-arg={-Wno-missing-prototypes,-Xclang,-analyzer-config,-Xclang,max-nodes=$steps} 2>/dev/null
echo "tidy: ${#files[@]} files are clean"
