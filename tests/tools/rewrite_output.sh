#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Rewrites the tables and dialogues that hold Tocsin's own output. Files in a directory named "recorded"
# stay as they are (tests/support/recorded.h).
#
#   rewrite_output.sh [build directory [test program…]]   by default build/dev, and all that read such files
set -euo pipefail
root=$(readlink -f "$(dirname "$0")/../..")
build=$(realpath -m "${1:-$root/build/dev}")
programs=("${@:2}")
cd "$root"
[ $# -gt 0 ] || cmake --preset dev >/dev/null
# A test program is named after its directory.
[ $# -gt 1 ] || mapfile -t programs < <(grep -rlE --include='*.c' 'recorded_(check|rewrite)|tests/unit/base/calls.h' tests |
    xargs dirname | cut -d / -f 2- | tr / _ | sort -u)
cmake --build "$build" --target "${programs[@]}"

status=0
for program in "${programs[@]}"; do
    log=$build/$program.log
    # A run that rewrites a file fails, so a second one shows whether anything else is wrong.
    if REWRITE_DIALOGUES=1 "$build/bin/$program" >"$log" 2>&1; then
        echo "$program: unchanged"
    elif "$build/bin/$program" >"$log" 2>&1; then
        echo "$program: rewritten"
    else
        echo "$program: still fails; see $log"
        status=1
    fi
done
exit "$status"
