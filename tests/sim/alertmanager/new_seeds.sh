#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# new_seeds.sh PROGRAM [COUNT]: runs sim_alertmanager from a random seed on, and prints how to replay that.
set -eu
count=${2:-2000}
first=$((1000000000 + $(od -An -N4 -tu4 /dev/urandom)))
set -- "$1" --first "$first" --seeds "$count" --only-serious
echo "sim_alertmanager: drew $count seeds; replay: $*"
exec "$@"
