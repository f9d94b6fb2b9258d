#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The pages' scripts: `check_pages.sh eslint` looks for mistakes, `check_pages.sh tsc` checks the types
# that their comments declare.
set -euo pipefail
cd "$(dirname "$0")/../.."
export NODE_PATH=build/npm/node_modules
tool=$NODE_PATH/.bin/$1
[ -x "$tool" ] || { echo "SKIPPED: $1 is not installed: ./check does that, from the npm registry; build/npm.log says more"; exit 77; }
case $1 in
eslint) "$tool" --config tests/tools/eslint.config.js base/manual base/ui alertmanager/ui vmalert/ui ;;
tsc) "$tool" --project tests/tools/jsconfig.json ;;
esac
echo "$1: the pages' scripts are clean"
