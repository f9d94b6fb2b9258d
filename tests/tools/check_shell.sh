#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs shellcheck over every shell script; exceptions stand beside what they excuse.
set -euo pipefail
cd "$(dirname "$0")/../.."
mapfile -t files < <(grep -rIlE '^(#!/.*sh$|# shellcheck shell=)' \
    check demo .ci base alertmanager vmalert docker tests | sort)
shellcheck --external-sources "${files[@]}"
echo "shell: ${#files[@]} files are clean"
