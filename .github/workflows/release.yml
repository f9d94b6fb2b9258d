# SPDX-License-Identifier: Apache-2.0
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"] # A pre-release would take the images' tag `latest`.

permissions: {}

jobs:
  check:
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    permissions:
      contents: read
    container:
      image: debian:12
      options: --privileged --init --volume /var/lib/containers # buildah mounts overlays, which cannot lie on another
    env:
      BUILDAH_ISOLATION: chroot
      SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}
    steps:
      - run: apt-get update && apt-get install --yes bzip2 ca-certificates git && git config --global safe.directory "$PWD"
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
      - run: tests/tools/toolchain.sh /usr/local amd64 cmake
      - uses: azure/setup-helm@v4
      - name: Check that the tag is the version
        run: grep -F "#define TOCSIN_VERSION \"${GITHUB_REF_NAME#v}\"" base/core/version.h
      - run: base/static/release.sh --all
        env:
          TOCSIN_MAINTAINER: ${{ vars.TOCSIN_MAINTAINER }}
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: build/dist

  # Only this job may write, and it compiles nothing.
  publish:
    needs: [check, build]
    runs-on: ubuntu-24.04 # has skopeo, buildah, helm and gh
    timeout-minutes: 60
    permissions:
      contents: write # the release page
      packages: write # the images and the chart
      id-token: write # signs the attestation
      attestations: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: build/dist
      - uses: actions/attest-build-provenance@v2
        with:
          subject-checksums: build/dist/SHA256SUMS
      - name: Publish the images and the chart
        run: |
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker/publish.sh "ghcr.io/${GITHUB_REPOSITORY,,}"
      - name: Create the release page
        run: |
          awk '/^## / { n++; next } n == 1' CHANGELOG.md |
            sed "s|](\([A-Za-z][^:)]*\))|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1)|g" >notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "Tocsin ${GITHUB_REF_NAME#v}" --notes-file notes.md build/dist/*
