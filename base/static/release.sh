#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the files of a release in build/dist, on Debian 12: see docs/guides/install.md.
#
#   release.sh --all                 a whole release: also Debian packages, images, the chart and an SBOM; needs helm
#   release.sh                       the static programs for amd64 and arm64, the sources, and checksums
#   release.sh --no-sources arm64    only that tarball, for your own use: the LGPL lets you pass it on only with the sources
#   release.sh --resume              after a failure: keeps the downloads, and the libraries whose options are unchanged
#
# TOCSIN_VERSIONS=<LIBRARIES.txt of a release> repeats that release with the same libraries, which gives the same bytes.
# TOCSIN_MAINTAINER='Name <address>' names the maintainer of the Debian packages.
# The compiler for another architecture than the machine's is installed with micromamba.
# DEBIAN and DEBIAN_13 name the base images in which packages and images are built. Their apt must have the security updates.
set -euo pipefail
umask 022
export LC_ALL=C
[ -z "${TOCSIN_VERSIONS:-}" ] || TOCSIN_VERSIONS=$(realpath -e "$TOCSIN_VERSIONS")
cd "$(dirname "$(readlink -f "$0")")/../.."
. tests/tools/setup.sh

PROGRAMS=(alertmanager amtool vmalert vmalert-tool)

is_whole=false with_sources=true resumes=false architectures=()
for word in "$@"; do
    case $word in
    --all) is_whole=true ;;
    --no-sources) with_sources=false ;;
    --resume) resumes=true ;;
    amd64 | arm64) architectures+=("$word") ;;
    *) fail "usage: base/static/release.sh [--all] [--no-sources] [--resume] [amd64] [arm64]" ;;
    esac
done
[ ${#architectures[@]} -gt 0 ] || architectures=(amd64 arm64)
if $with_sources && [ -n "$(git status --porcelain)" ]; then
    fail "the published sources must be those of the programs: commit your changes, or pass --no-sources"
fi
! $is_whole || command -v helm >/dev/null || fail "--all needs helm, which Debian does not have"
if $is_whole && [ -z "${TOCSIN_MAINTAINER:-}" ]; then
    echo "warning: the Debian packages will name no maintainer. To name one, set TOCSIN_MAINTAINER='Name <address>'" >&2
fi

version=$(sed -n 's/^#define TOCSIN_VERSION "\(.*\)".*/\1/p' base/core/version.h)
commit=$(git rev-parse --short=12 HEAD)
name=tocsin-$version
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

# add_units <directory>: what `cmake --install` adds for systemd, for programs in /usr/local/bin and configuration in /etc.
add_units() {
    mkdir -p "$1/usr/local"
    cp -r {alertmanager,vmalert}/install/etc "$1/"
    cp -r {alertmanager,vmalert}/install/lib "$1/usr/local/"
    find "$1" -type f -exec sed -i 's|@PREFIX@|/usr/local|g; s|@ETC@|/etc|g' {} +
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
    add_units "$dist/$directory/system"
    cp -r LICENSE "$build/libraries/licenses" docker/production docker/monitoring "$dist/$directory/"
    sed "s/@VERSION@/$version/; s/@ARCH@/$arch/" base/static/README.in >"$dist/$directory/README"
    cat NOTICE base/static/NOTICE >"$dist/$directory/NOTICE"
    cp "$build/libraries/contents.txt" "$dist/$directory/LIBRARIES.txt"
    pack "$directory"
}

# make_packages <arch> <release of Debian> <base image> <step of docker/stage.sh>…
make_packages() {
    local files=build/debian$2-$1 package
    step "$1: the packages for Debian $2"
    rm -rf "$files"
    logged "build the packages" buildah build --layers --format oci --platform "linux/$1" --output "$files" \
        --file docker/packages.Dockerfile --build-arg "BUILDPLATFORM=linux/$(dpkg --print-architecture)" \
        --build-arg "DEBIAN=$3" --build-arg "UPDATED_AT=$UPDATED_AT" --build-arg "TOCSIN_COMMIT=$commit" \
        ${MICROMAMBA:+--build-arg "MICROMAMBA=$MICROMAMBA"} \
        --build-arg "TOCSIN_MAINTAINER=${TOCSIN_MAINTAINER:-}" --build-arg "STEPS=${*:4}" .
    for package in "$files"/*.deb; do # A release page renames a file with a tilde, which SHA256SUMS would then miss.
        cp "$package" "$dist/$(basename "$package" | tr '~' -)"
    done
}

# The images take their programs from the layers that Debian 12's packages have left, so the SBOM and the sources are theirs.
# UPDATED_AT selects those layers. After a build with --no-cache, buildah would prefer the layers of an earlier release.
make_images() {
    local arch steps=(packages contents) platforms=("${architectures[@]/#/linux/}")
    ! $with_sources || steps+=(sources)
    for arch in "${architectures[@]}"; do
        make_packages "$arch" 12 "${DEBIAN:-debian:12-slim}" "${steps[@]}"
        ! $with_sources || cp -rT "build/debian12-$arch/sources" "$dist/$name-sources/images"
    done
    step "the images"
    logged "build the images" env PLATFORMS="$(IFS=,; echo "${platforms[*]}")" docker/build.sh --save $dist
}

make_sbom() {
    local arch
    for arch in "${architectures[@]}"; do
        sed "s/^/$name-linux-$arch.tar.gz /" "build/static-$arch/libraries/contents.txt"
        sed "s/^/$name-images-$arch /" "build/debian12-$arch/contents.txt"
    done | jq --null-input --raw-input --arg version "$version" --arg commit "$commit" --from-file base/static/sbom.jq \
        >"$dist/$name-sbom.cdx.json"
}

step "packages"
install_packages "${STATIC_PACKAGES[@]}"
! $is_whole || install_packages "${RELEASE_PACKAGES[@]}"
rm -rf $dist
mkdir -p $dist
$resumes || rm -f build/release-began
[ -e build/release-began ] || date +%s >build/release-began
UPDATED_AT=$(<build/release-began)
export UPDATED_AT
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
if $is_whole; then
    make_images
    for arch in "${architectures[@]}"; do
        make_packages "$arch" 13 "${DEBIAN_13:-debian:13-slim}" packages
    done
    helm package docker/chart --destination $dist
    make_sbom
fi
! $with_sources || pack "$name-sources"

step "$dist"
(cd $dist && sums=$(sha256sum -- *) && tee SHA256SUMS <<<"$sums")
