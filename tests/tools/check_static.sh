#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs the end-to-end tests with the static programs, which are the programs in the tarballs. Their
# libraries are configured differently from Debian's, so the dynamic programs do not speak for them.
#
#   check_static.sh [test file…]    by default every tests/e2e/test_*.py
#
# Each test's output goes to build/static/e2e. A test that preloads a library skips itself, because a
# static program cannot load one.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tests/tools/setup.sh

if ! grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
    echo "SKIPPED: the static programs are built on Debian 12"
    exit 77
fi
install_packages "${STATIC_PACKAGES[@]}" "${E2E_PACKAGES[@]}"
install_python_modules
build_preset static programs
rm -rf build/static/e2e
mkdir build/static/e2e

run_file() {
    local log status=0
    log=build/static/e2e/$(basename "$1" .py).log
    python3 -B tests/e2e/run_test.py "$1" >"$log" 2>&1 || status=$?
    sed -n "s|^SKIPPED: |SKIPPED: $1: |p" "$log"
    if [ "$status" != 0 ] && [ "$status" != 77 ]; then
        echo "FAILED: $1; see $log"
        return 1
    fi
}
export -f run_file

[ $# -gt 0 ] || set -- tests/e2e/test_*.py
# The short forms are enough here. The tests mostly wait for timers, so several run at a time.
export TOCSIN_NIGHTLY=0 TOCSIN_BIN=$PWD/build/static/bin PYTHONPATH=$PWD/tests/e2e
# shellcheck disable=SC2016 # the inner shell expands $1
printf '%s\n' "$@" | xargs -P 6 -I {} bash -c 'run_file "$1"' - {}
echo "$# test files passed with the static programs"
