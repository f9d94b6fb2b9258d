#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# boot.sh <tree> <cgroup>: boots a Debian tree with systemd in namespaces of its own, without a network.
# The tree stays as it is. The caller removes the new cgroup, a folder of the unified hierarchy, afterwards.
set -euo pipefail
mkdir "$2"
echo $$ >"$2/cgroup.procs"
# shellcheck disable=SC2016 # the inner shell expands $0
exec unshare --mount --cgroup --net --pid --kill-child --mount-proc sh -ec '
    mount -t tmpfs none /run
    umount --recursive --lazy /sys/fs/cgroup
    mount -t cgroup2 none /sys/fs/cgroup
    mkdir /run/upper /run/work /run/root
    mount -t overlay -o "lowerdir=$0,upperdir=/run/upper,workdir=/run/work" overlay /run/root
    exec systemd-nspawn --directory /run/root --boot --private-network --register=no --keep-unit \
        --system-call-filter="landlock_create_ruleset landlock_add_rule landlock_restrict_self" \
        --link-journal=no --resolv-conf=off --console=read-only' "$1"
