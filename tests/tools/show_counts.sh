#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What the tests counted, printed when ctest ends: seeds, notifications, cases, differences.
# Runs in the build folder, before ctest has closed its log. Leaves out the rare seeds, which run one by one.
log=Testing/Temporary/LastTest.log.tmp
[ -r "$log" ] || log=Testing/Temporary/LastTest.log
[ -r "$log" ] || exit 0
grep -E '^[^ [].*([0-9] (of [0-9]+ )?seeds|[0-9] (cases|inputs)|groups, (firing|resolved):|differences|were (everywhere|alive)|was (dead|gone)|longest turn)|^seed [0-9]+ .* at [0-9.]+ s: ' "$log" |
    sed 's|^/[^ ]*/||' | grep -vE '^sim_alertmanager: 1 (of 1 )?seeds' | sort -u
exit 0
