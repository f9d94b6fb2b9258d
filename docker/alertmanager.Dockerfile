# SPDX-License-Identifier: Apache-2.0
# alertmanager and amtool, in the place of prom/alertmanager: docs/guides/install.md.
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
RUN docker/layout.sh /out build/release/bin/alertmanager=/bin/alertmanager build/release/bin/amtool=/bin/amtool /usr/lib/*/librdkafka.so.1 && install -d -m 2775 /data/alertmanager

FROM scratch
COPY --from=build /out/ /
COPY --chown=65534:0 --chmod=664 docker/alertmanager.yml /etc/alertmanager/alertmanager.yml
# Whoever it runs as: OpenShift gives any user and the group 0.
COPY --from=build --chown=65534:0 /data/ /
WORKDIR /alertmanager
VOLUME /alertmanager
EXPOSE 9093 9094/tcp 9094/udp
USER 65534:65534
ENTRYPOINT ["/bin/alertmanager"]
CMD ["--config.file=/etc/alertmanager/alertmanager.yml", "--storage.path=/alertmanager"]
LABEL org.opencontainers.image.title="Tocsin alertmanager" org.opencontainers.image.licenses="Apache-2.0"
