#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Publishes the images, their sources and the chart that base/static/release.sh --all has left in build/dist.
#
#   docker/publish.sh registry.example.org/tocsin
#   docker/publish.sh --plain-http localhost:5000/tocsin    to a registry without TLS
#
# It needs skopeo, buildah and helm. Log in with skopeo and helm first. TOCSIN_DIST names another directory.
set -euo pipefail
skopeo_flags=() helm_flags=()
if [ "${1:-}" = --plain-http ]; then
    skopeo_flags=(--dest-tls-verify=false) helm_flags=(--plain-http)
    shift
fi
[[ $# = 1 && $1 != -* ]] || { echo "usage: docker/publish.sh [--plain-http] registry" >&2; exit 2; }
registry=${1%/}
top=$(dirname "$(readlink -f "$0")")/..
# shellcheck source=tests/tools/setup.sh
. "$top/tests/tools/setup.sh"
cd "${TOCSIN_DIST:-$top/build/dist}"

# push <OCI archive> <name:tag>
push() {
    echo "$registry/$2"
    skopeo copy --quiet --all --preserve-digests "${skopeo_flags[@]}" "oci-archive:$1" "docker://$registry/$2"
}

# All that can fail without the registry comes first, so that it publishes nothing.
[ -e IMAGE-TAGS ] || fail "$PWD has no images: run base/static/release.sh --all"
sha256sum --quiet --check SHA256SUMS
chart=(tocsin-*.tgz)
name=${chart[0]%.tgz}
[ -e "$name-sources.tar.gz" ] || fail "the licences let you publish the images only with their sources: build without --no-sources"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tar --extract --file "$name.tgz" --directory "$work"
sed -i "s|^  registry: localhost/tocsin$|  registry: $registry|" "$work/tocsin/values.yaml"
grep -qxF "  registry: $registry" "$work/tocsin/values.yaml" || fail "cannot set the chart's image.registry"
helm package "$work/tocsin" --destination "$work"
container=$(buildah from scratch)
buildah copy --quiet "$container" "$name-sources.tar.gz" /
buildah commit --quiet --rm "$container" "oci-archive:$work/sources.tar"

# Nothing is published before what it refers to: the sources, then the images, then the chart.
while read -r -u 3 tag; do
    push "$work/sources.tar" "sources:$tag"
done 3< <(sed -n 's/^vmalert \([0-9]\)/\1/p' IMAGE-TAGS)
while read -r -u 3 program tag; do
    push "$name-image-$program.tar" "$program:$tag"
done 3<IMAGE-TAGS
helm push "${helm_flags[@]}" "$work/$name.tgz" "oci://$registry/charts"
