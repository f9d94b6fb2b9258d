#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the files of a release in build/dist, on Debian 12: see docs/guides/install.md.
#
#   release.sh                       the static programs for amd64 and arm64, the sources, and checksums
#   release.sh --no-sources arm64    only that tarball, for your own use: the LGPL lets you pass it on only with the sources
#   release.sh --resume              after a failure: keeps what has been downloaded and built
#
# TOCSIN_VERSIONS=<LIBRARIES.txt of a release> repeats that release with the same libraries, which gives the same bytes.
set -euo pipefail
umask 022
export LC_ALL=C
[ -z "${TOCSIN_VERSIONS:-}" ] || TOCSIN_VERSIONS=$(realpath -e "$TOCSIN_VERSIONS")
cd "$(dirname "$(readlink -f "$0")")/../.."
. tests/tools/setup.sh

PROGRAMS=(alertmanager amtool vmalert vmalert-tool)
declare -A CPU=([amd64]=x86_64 [arm64]=aarch64)

with_sources=true resumes=false architectures=()
for word in "$@"; do
    case $word in
    --no-sources) with_sources=false ;;
    --resume) resumes=true ;;
    amd64 | arm64) architectures+=("$word") ;;
    *) fail "usage: base/static/release.sh [--no-sources] [--resume] [amd64] [arm64]" ;;
    esac
done
[ ${#architectures[@]} -gt 0 ] || architectures=(amd64 arm64)
if $with_sources && [ -n "$(git status --porcelain)" ]; then
    fail "the published sources must be those of the programs: commit your changes, or pass --no-sources"
fi

name=tocsin-$(sed -n 's/^#define TOCSIN_VERSION "\(.*\)".*/\1/p' base/core/version.h)
dist=build/dist
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH CMAKE_BUILD_PARALLEL_LEVEL=${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}

# pack <directory in $dist>: replaces it by a tarball that depends on neither the time nor the user.
pack() {
    tar --create --directory $dist --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner \
        --mode=u=rwX,go=rX "$1" | gzip -9 --no-name >"$dist/$1.tar.gz"
    rm -r "${dist:?}/$1"
}

# logged <description> <command…>
logged() {
    run_logged build/static.log "${@:2}" || { tail -n 40 build/static.log >&2; fail "cannot $1 (build/static.log); --resume continues here"; }
}

# Starts from nothing, so that the libraries have Debian's latest security updates.
download() {
    local arch=$1 libraries=build/static-$1/libraries
    step "$arch: downloads"
    [ "$arch" = "$(dpkg --print-architecture)" ] || install_packages "g++-${CPU[$arch]/_/-}-linux-gnu"
    $resumes || rm -rf "build/static-$arch"
    logged "download the libraries" base/static/libraries.sh download "$arch" "$libraries"
    $with_sources || return 0
    base/static/libraries.sh sources "$arch" "$libraries" || fail "--no-sources builds the programs for your own use"
    cp "$libraries"/sources/* "$dist/$name-sources/libraries/"
}

make_tarball() {
    local arch=$1 build=build/static-$1 directory=$name-linux-$1 program
    step "$arch: the libraries"
    logged "build the libraries" cmake --preset static -B "$build" -DTOCSIN_ARCH="$arch"
    step "$arch: the programs"
    logged "build the programs" cmake --build "$build" --target programs
    mkdir "$dist/$directory"
    for program in "${PROGRAMS[@]}"; do
        "${CPU[$arch]}-linux-gnu-strip" -o "$dist/$directory/$program" "$build/bin/$program"
    done
    cp -r LICENSE "$build/libraries/licenses" "$dist/$directory/"
    cat NOTICE base/static/NOTICE >"$dist/$directory/NOTICE"
    cp "$build/libraries/contents.txt" "$dist/$directory/LIBRARIES.txt"
    pack "$directory"
}

step "packages"
install_packages "${STATIC_PACKAGES[@]}"
rm -rf $dist
mkdir -p $dist
if $with_sources; then
    mkdir -p "$dist/$name-sources/libraries"
    git archive --prefix=tocsin/ HEAD | tar --extract --directory "$dist/$name-sources"
fi
# All downloads come first, so that a mirror's missing package costs no build.
for arch in "${architectures[@]}"; do
    download "$arch"
done
for arch in "${architectures[@]}"; do
    make_tarball "$arch"
done
! $with_sources || pack "$name-sources"

step "$dist"
(cd $dist && sha256sum -- *.tar.gz | tee SHA256SUMS)
