#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds another preset beside the running tests, which it gives way to, and runs what is built for that:
#
#   check_preset.sh fuzz       every parser of outside bytes, each fuzzed for a few seconds
#   check_preset.sh tsan       the threads of base/io; with TOCSIN_NIGHTLY=1 both programs under load, too
#   check_preset.sh release    the four programs, as they are handed out; instructions on their hot paths;
#                              with TOCSIN_NIGHTLY=1 more simulated clusters than sanitizers leave time for
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tests/tools/setup.sh

build_in_background() (
    renice -n 19 $BASHPID >/dev/null
    build_preset "$@"
)

case $1 in
fuzz)
    build_in_background fuzz fuzzers
    tests/fuzz/run.sh build/fuzz/bin
    ;;
tsan)
    build_in_background tsan unit_base_io
    # Where the kernel scatters memory widely, ThreadSanitizer finds no place for its own.
    in_order=()
    ! setarch -R true 2>/dev/null || in_order=(setarch -R)
    "${in_order[@]}" build/tsan/bin/unit_base_io
    [ "${TOCSIN_NIGHTLY:-0}" = 1 ] || exit 0
    build_in_background tsan alertmanager vmalert bench_load bench_stub
    TOCSIN_BIN=build/tsan/bin PYTHONPATH=tests/e2e "${in_order[@]}" python3 -B tests/bench/threads.py
    ;;
release)
    build_in_background release alertmanager amtool vmalert vmalert-tool paths_alertmanager paths_vmalert
    for program in alertmanager vmalert; do
        nice -n 19 tests/bench/instructions.py "build/release/bin/paths_$program"
    done
    [ "${TOCSIN_NIGHTLY:-0}" = 1 ] || exit 0
    build_in_background release sim_alertmanager
    nice -n 19 build/release/bin/sim_alertmanager --first 2001 --seeds 18000 --jobs "$(nproc)"
    ;;
esac
