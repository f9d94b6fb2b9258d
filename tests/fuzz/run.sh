#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs fuzz targets, each over its seed corpus and then on a fixed number of new inputs.
#
#   tests/fuzz/run.sh <directory of the programs> [target…]      all targets if none is named
#   FUZZ_RUNS=10000000 tests/fuzz/run.sh build/fuzz/bin fuzz_gotpl
#   FUZZ_SECONDS=600 tests/fuzz/run.sh build/fuzz/bin            each target for that long
#
# By default a target runs as many inputs as runs.txt says, with random seed 1 or FUZZ_SEED.
# TOCSIN_NIGHTLY=1 runs 40 times as many with a new random seed, for at most 15 minutes: new inputs
# can cost far more than the seeds. A nightly run, or one with FUZZ_RUNS or FUZZ_SECONDS, continues
# from the corpus that earlier ones left in <directory>/../fuzz/<target>.
# A failing input is saved there as crash-…, timeout-… or oom-…; copy it to tests/fuzz/corpus/ as a
# regression test. cpu_limit.c limits the CPU time of one input.
# Prints one line per target with the number of inputs tried. Exit code 1: something was found.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
[ $# -ge 1 ] || { sed -n '3,15s/^# \{0,1\}//p' "$0" >&2; exit 2; }
bin=$(readlink -f "$1")
shift
factor=1 seconds=0 seed=${FUZZ_SEED:-1} corpus=new
[ "${TOCSIN_NIGHTLY:-0}" != 1 ] || factor=40 seconds=900 seed=${FUZZ_SEED:-0} corpus=corpus # 0: libFuzzer chooses
[ -z "${FUZZ_RUNS:-}${FUZZ_SECONDS:-}" ] || seconds=${FUZZ_SECONDS:-0} corpus=corpus
# shellcheck disable=SC2010,SC2046 # our own names, without white space
[ $# -gt 0 ] || set -- $(cd "$bin" && ls | grep '^fuzz_')

failed=0
for target in "$@"; do
    name=${target#fuzz_}
    found=$bin/../fuzz/$target
    rm -rf "$found/new"
    mkdir -p "$found/$corpus"
    runs=$(awk -v name="$name" '$1 == name || $1 == "default" { print $2; exit }' "$here/runs.txt")
    runs=$((runs * factor))
    [ -z "${FUZZ_SECONDS:-}" ] || runs=-1
    arguments=(-seed="$seed" -runs="${FUZZ_RUNS:-$runs}" -max_total_time="$seconds"
        -reload=0 -rss_limit_mb=2048 -print_final_stats=1 -artifact_prefix="$found/" "$found/$corpus")
    [ ! -d "$here/corpus/$name" ] || arguments+=("$here/corpus/$name")
    [ ! -f "$here/$name.dict" ] || arguments+=(-dict="$here/$name.dict")
    if "$bin/$target" "${arguments[@]}" >"$found/log" 2>&1; then
        count=$(sed -n 's/^stat::number_of_executed_units: *//p' "$found/log")
        echo "$target: $count inputs, nothing found"
    else
        failed=1
        echo "$target: FAILED"
        grep -v '^#' "$found/log" | tail -n 60
    fi
done
exit $failed
