# SPDX-License-Identifier: Apache-2.0
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # by release.yml, for a tag
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      options: --privileged --init # the tests make network and mount namespaces
    steps:
      - run: apt-get update && apt-get install --yes bzip2 ca-certificates git && git config --global safe.directory "$PWD"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade tests build the last release
      - uses: mamba-org/setup-micromamba@v2
      - run: tests/tools/toolchain.sh /usr/local amd64 cmake python nodejs
      - if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: .ci/run
      - if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: ./check --nightly
