# SPDX-License-Identifier: Apache-2.0
# Not an image: the Debian packages of a release, and the list and sources of what the images contain.
#
# base/static/release.sh --all builds it for each release of Debian, and takes the files.

# The programs, one layer that all images and Debian 12's packages share.
ARG DEBIAN=debian:12-slim
ARG MICROMAMBA=mambaorg/micromamba:2
FROM --platform=$BUILDPLATFORM $MICROMAMBA AS micromamba
FROM --platform=$BUILDPLATFORM $DEBIAN AS build
ARG TARGETARCH
WORKDIR /src
COPY --from=micromamba /usr/bin/micromamba /usr/local/bin/
COPY tests/tools/setup.sh tests/tools/toolchain.sh tests/tools/
COPY docker/stage.sh docker/
# A new value keeps the builder from reusing a layer with older Debian packages.
ARG UPDATED_AT
RUN docker/stage.sh tools
COPY . .
ARG TOCSIN_COMMIT
RUN docker/stage.sh programs
# Steps of docker/stage.sh.
ARG STEPS=packages
# The packages' maintainer, as Name <address>.
ARG TOCSIN_MAINTAINER
RUN for step in $STEPS; do docker/stage.sh "$step" /out || exit; done

FROM scratch
COPY --from=build /out/ /
