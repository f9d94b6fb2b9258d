# SPDX-License-Identifier: Apache-2.0
# vmalert-tool, in the place of victoriametrics/vmalert-tool: docs/guides/containers.md.
#
# docker/build.sh builds it, with the commit and the tags.

# The programs, one layer that all images share.
ARG DEBIAN=debian:12-slim
FROM $DEBIAN AS build
WORKDIR /src
COPY tests/tools/setup.sh tests/tools/
RUN ["bash", "-ec", ". tests/tools/setup.sh; install_packages ${BUILD_PACKAGES[*]} busybox ca-certificates tzdata"]
COPY . .
ARG TOCSIN_COMMIT
RUN ["bash", "-ec", ". tests/tools/setup.sh; build_preset release alertmanager amtool vmalert vmalert-tool"]
RUN docker/layout.sh /out build/release/bin/vmalert-tool=/vmalert-tool-prod

FROM scratch
COPY --from=build /out/ /
USER 65534:65534
ENTRYPOINT ["/vmalert-tool-prod"]
LABEL org.opencontainers.image.title="Tocsin vmalert-tool" org.opencontainers.image.licenses="Apache-2.0"
