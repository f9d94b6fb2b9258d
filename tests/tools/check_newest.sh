#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds with the newest libraries that conda-forge packages, and runs the tests that depend on them.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tests/tools/setup.sh

libraries=(libcurl libmicrohttpd openssl gnutls c-ares libuv libsodium libsqlite yaml zlib zstd)
tests='unit_base_io|e2e_(alertmanager_input|certificates|dns|email|history|main_job|odd_receivers|secrets|tls_offer)'
prefix=$PWD/build/newest-libraries

# Installed headers keep their old dates, so an earlier build would not notice a new version.
rm -rf "$prefix" build/newest
mkdir -p build
if ! run_logged "$prefix.log" timeout 900 micromamba create -y -p "$prefix" -c conda-forge "${libraries[@]}"; then
    echo "SKIPPED: the newest libraries need micromamba and conda-forge; see $prefix.log"
    exit 77
fi
build_preset newest programs unit_base_io hanging_disk
for module in CURL MHD OPENSSL GNUTLS CARES UV SODIUM SQLITE YAML ZLIB ZSTD; do
    grep -qF "${module}_LIBDIR:INTERNAL=$prefix" build/newest/CMakeCache.txt || fail "the build uses the system's $module"
    grep "^${module}_VERSION:" build/newest/CMakeCache.txt
done
ctest --test-dir build/newest --output-on-failure --no-tests=error -j 2 -R "^($tests)\$"
