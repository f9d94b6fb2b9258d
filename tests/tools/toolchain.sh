#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Installs the tools of which Debian has no recent version. They come from conda-forge, through micromamba.
#
#   toolchain.sh <directory> <amd64|arm64> [cmake] [python] [nodejs]
#
# <directory>/bin gets GCC for that architecture, and the named tools. A cross compiler has Debian's name,
# such as aarch64-linux-gnu-gcc. The compilers use Debian's headers and libraries.
set -euo pipefail
root=$(dirname "$(readlink -f "$0")")/../..
. "$root/tests/tools/setup.sh"
[[ $# -ge 2 && ${CPU[$2]:-} ]] || fail "usage: toolchain.sh <directory> <amd64|arm64> [cmake] [python] [nodejs]"
need_programs micromamba
mkdir -p "$1/bin"
top=$(realpath "$1") arch=$2
shift 2

# Each tool has a directory of its own. In a shared one, the linker would take CMake's libcurl for Debian's.
# create <name> <package>
create() {
    micromamba create --quiet --yes --prefix "$top/conda/$1" --channel conda-forge "$2"
}

# add_tool <name> <version> <program>…
add_tool() {
    local program
    create "$1" "$1=$2"
    for program in "${@:3}"; do
        ln -sf "$top/conda/$1/bin/$program" "$top/bin/"
    done
}

add_compiler() {
    local triplet=${CPU[$arch]}-linux-gnu from=$top/conda/gcc/bin/${CPU[$arch]}-conda-linux-gnu- to=$top/bin/ version='=16' name
    local directories="-idirafter =/usr/include/$triplet -B/usr/lib/$triplet -Wl,-rpath-link,/lib/$triplet:/usr/lib/$triplet"
    [ "$arch" = "$(dpkg --print-architecture)" ] || to+=$triplet- version='>=15'
    create gcc "gxx_impl_linux-${CPU[$arch]#x86_}$version"
    # As packaged, the compiler makes each program load its libraries from this directory. Only the sanitizers need that.
    sed -i 's/%{!static:-rpath /%{fsanitize=*:-rpath /' "$top"/conda/gcc/lib/gcc/*/*/specs
    for name in cc c++ gcc g++; do
        printf '#!/bin/sh\nexec "%s" --sysroot=/ "$@" %s\n' "$from$name" "$directories" >"$to$name"
        chmod +x "$to$name"
    done
    for name in gcc-ar gcc-nm gcc-ranlib gcov; do
        ln -sf "$from$name" "$to$name"
    done
}

add_compiler
for tool in "$@"; do
    case $tool in
    cmake) add_tool cmake 4.4 cmake cpack ctest ;;
    python) add_tool python "$(<"$root/.python-version")" python3 "python$(<"$root/.python-version")" ;;
    nodejs) add_tool nodejs 26 node npm ;;
    *) fail "unknown tool: $tool" ;;
    esac
done
