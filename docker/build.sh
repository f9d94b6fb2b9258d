#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds the three images, with the tags that the chart, the manifests and the operators ask for: see docs/guides/install.md.
#
#   docker/build.sh                                        as localhost/tocsin/<program>
#   docker/build.sh --push registry.example.org/tocsin     and pushes them
#   docker/build.sh --no-cache                             with Debian's latest updates
#   docker/build.sh --save <directory>                     for PLATFORMS, as OCI archives and IMAGE-TAGS; needs buildah
#
# BUILDER is docker, podman or buildah; the default is the first that is installed. DEBIAN names the base image,
# and MICROMAMBA an image with /usr/bin/micromamba, which installs the compiler.
# PLATFORMS is by default linux/amd64,linux/arm64. SOURCE_URL, the address of the repository, becomes a label.
# Builds with the same UPDATED_AT share their Debian packages, and one with a new value takes the latest.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."

pushes=false cache_flags=() archives=
while true; do
    case ${1:-} in
    --push) pushes=true ;;
    --no-cache) cache_flags=(--no-cache) ;;
    --save) archives=$(cd "$OLDPWD" && realpath -e "${2:?needs a directory}"); shift ;;
    *) break ;;
    esac
    shift
done
registry=${1:-localhost/tocsin}
[[ $# -le 1 && $registry != -* && ($pushes = false || -z $archives) ]] ||
    { echo "usage: docker/build.sh [--push | --save directory] [--no-cache] [registry]" >&2; exit 2; }
[ -z "$archives" ] || { BUILDER=buildah; : >"$archives/IMAGE-TAGS"; }
builder=${BUILDER:-$(command -v docker || command -v podman || command -v buildah)} ||
    { echo "error: needs docker, podman or buildah" >&2; exit 1; }

version=$(sed -n 's/^#define TOCSIN_VERSION "\(.*\)".*/\1/p' base/core/version.h)
commit=$(git rev-parse --short=12 HEAD 2>/dev/null || echo unknown)
alertmanager_version=v$(sed -n 's/^#define AM_VERSION *"\(.*\)".*/\1/p' alertmanager/wiring/version.h)
vmalert_version=$(sed -n 's/.*"-compatible-with-\(.*\)".*/\1/p' vmalert/app.c)
built=$(date -u +%Y%m%d%H%M%S) # a rebuild for a library's security fix has the same version and commit
own_tags=()
export BUILDAH_LAYERS=true # the images share the layer with the programs

# build <program> <upstream's version>
build() {
    # The operators parse a tag as upstream's semantic version, so ours goes into the pre-release part.
    # The chart has one tag for all programs.
    local tags=("$registry/$1:"{"$2-tocsin.$version.$built","$version-$built","$2-tocsin.$version","$version","$2",latest}) tag
    own_tags+=("${tags[@]:0:2}")
    local names=("${tags[@]/#/--tag=}")
    [ -z "$archives" ] || names=(--manifest "${tags[0]}" --platform "${PLATFORMS:-linux/amd64,linux/arm64}" --format oci
        --build-arg "BUILDPLATFORM=$(buildah info --format '{{.host.os}}/{{.host.arch}}')") # buildah 1.28 does not set it
    "$builder" build "${cache_flags[@]}" --file "docker/$1.Dockerfile" "${names[@]}" --build-arg "TOCSIN_COMMIT=$commit" \
        ${DEBIAN:+--build-arg "DEBIAN=$DEBIAN"} ${MICROMAMBA:+--build-arg "MICROMAMBA=$MICROMAMBA"} \
        ${UPDATED_AT:+--build-arg "UPDATED_AT=$UPDATED_AT"} \
        --label "org.opencontainers.image.version=$version" --label "org.opencontainers.image.revision=$commit" \
        ${SOURCE_URL:+--label "org.opencontainers.image.source=$SOURCE_URL"} .
    if [ -n "$archives" ]; then
        buildah manifest push --all --rm "${tags[0]}" "oci-archive:$archives/tocsin-$version-image-$1.tar"
        printf '%s\n' "${tags[@]/#*:/$1 }" >>"$archives/IMAGE-TAGS"
    fi
    for tag in "${tags[@]}"; do
        ! $pushes || "$builder" push "$tag"
    done
}

build alertmanager "$alertmanager_version"
build vmalert "$vmalert_version"
build vmalert-tool "$vmalert_version"
printf '%s\n' "The tags of this build alone:" "${own_tags[@]}"
