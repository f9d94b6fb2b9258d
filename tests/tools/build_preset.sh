#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# build_preset.sh <preset> [target…]: configures and builds; a compiler warning fails it.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tests/tools/setup.sh
build_preset "$@"
