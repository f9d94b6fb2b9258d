# SPDX-License-Identifier: Apache-2.0
# vmalert, in the place of victoriametrics/vmalert: docs/guides/install.md.
#
# docker/build.sh builds it, with the commit and the tags.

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
RUN docker/layout.sh /out build/release/bin/vmalert=/vmalert-prod && install -d -m 2775 /data/vmalert-data

FROM scratch
COPY --from=build /out/ /
# For -storageDataPath: a new volume mounted here takes this owner.
COPY --from=build --chown=65534:0 /data/ /
EXPOSE 8880
USER 65534:65534
ENTRYPOINT ["/vmalert-prod"]
LABEL org.opencontainers.image.title="Tocsin vmalert" org.opencontainers.image.licenses="Apache-2.0"
