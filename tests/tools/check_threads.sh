#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs the tests of base/io under ThreadSanitizer; with TOCSIN_NIGHTLY=1 also both servers under load.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."

# ThreadSanitizer cannot map its shadow memory on kernels with wide address randomisation.
without_aslr=()
! setarch -R true 2>/dev/null || without_aslr=(setarch -R)
"${without_aslr[@]}" build/tsan/bin/unit_base_io
[ "${TOCSIN_NIGHTLY:-0}" = 1 ] || exit 0
tests/tools/build_preset.sh tsan alertmanager vmalert bench_load bench_stub
TOCSIN_BIN=build/tsan/bin PYTHONPATH=tests/e2e "${without_aslr[@]}" python3 -B tests/bench/threads.py
