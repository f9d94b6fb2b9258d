#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Defines: check_config <amtool check-config …>
#
# It repeats the check without --config.strict-files if amtool is too old to have that flag, or if the unusable file is in one of the
# directories $pod_mounts, and that is empty here. The pods may have a volume that the Job lacks.

is_undecided() {
    case $1 in *"unknown long flag '--config.strict-files'"*) return 0 ;; esac
    for mount in ${pod_mounts-}; do
        case $1 in *"cannot use a file: "*" ${mount%/}"[/:]*) [ -n "$(ls "$mount" 2>/dev/null)" ] || return 0 ;; esac
    done
    return 1
}

check_config() {
    output=$("$@" 2>&1) && status=0 || status=$?
    if [ "$status" = 0 ] || ! is_undecided "$output"; then
        printf '%s\n' "$output"
        return "$status"
    fi
    echo "warning: the certificates cannot be checked here"
    for word; do
        shift
        [ "$word" = --config.strict-files ] || set -- "$@" "$word"
    done
    "$@"
}
