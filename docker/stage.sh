#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The steps of the Dockerfiles' build stage. If TARGETARCH is not the machine's, they cross-compile, and need no binfmt_misc.
#
#   stage.sh tools                  updates Debian, and installs the compiler and the libraries
#   stage.sh programs               builds the programs in build/release/bin
#   stage.sh packages <directory>   makes the packages for this release of Debian, with the maintainer TOCSIN_MAINTAINER
#   stage.sh contents <directory>   lists the images' source packages in contents.txt
#   stage.sh sources <directory>    downloads those into sources/
set -euo pipefail
. tests/tools/setup.sh

native=$(dpkg --print-architecture)
arch=${TARGETARCH:-$native}
triplet=${CPU[$arch]:-}-linux-gnu

tools() {
    local wanted=("${TOOL_PACKAGES[@]}" "${LIBRARY_PACKAGES[@]/%/:$arch}" "busybox:$arch" ca-certificates tzdata dpkg-dev file)
    if [ "$arch" != "$native" ]; then
        dpkg --add-architecture "$arch"
        wanted+=("binutils-${triplet/_/-}" "libc6-dev:$arch" "pkgconf:$arch" "libstdc++6:$arch" qemu-user)
    fi
    apt-get -qq -o Acquire::Retries=3 update
    DEBIAN_FRONTEND=noninteractive apt-get -qq -o Acquire::Retries=3 upgrade >/dev/null
    install_packages "${wanted[@]}"
    tests/tools/toolchain.sh /usr/local "$arch" cmake
}

programs() {
    [ "$arch" = "$native" ] ||
        CC=$triplet-gcc CXX=$triplet-g++ PKG_CONFIG=$triplet-pkg-config cmake --preset release -DCMAKE_SYSTEM_NAME=Linux \
            -DCMAKE_SYSTEM_PROCESSOR="${CPU[$arch]}" -DCMAKE_CROSSCOMPILING_EMULATOR="qemu-${CPU[$arch]}"
    build_preset release programs
}

# The maintainer goes to cpack and not to the build, so that the packages and the images share the layer with the programs.
packages() {
    dpkg-architecture --force --host-arch "$arch" --command cpack --config build/release/CPackConfig.cmake -B build/packages \
        -D "CPACK_DEBIAN_PACKAGE_ARCHITECTURE=$arch" ${TOCSIN_MAINTAINER:+-D "CPACK_PACKAGE_CONTACT=$TOCSIN_MAINTAINER"}
    install -D -m 644 -t "$1" build/packages/*.deb
}

contents() {
    local programs=()
    for program in build/release/bin/*; do
        programs+=("$program=/bin/${program##*/}")
    done
    docker/layout.sh build/all "${programs[@]}" /usr/lib/*/librdkafka.so.1
    mkdir -p "$1"
    cp build/all/licenses/source-packages.txt "$1/contents.txt"
}

sources() {
    sed -i 's/^Types: deb$/& deb-src/; s/^deb \(.*\)/&\ndeb-src \1/' /etc/apt/sources.list{,.d/*} 2>/dev/null || true
    apt-get -qq -o Acquire::Retries=3 update --error-on=any
    mkdir "$1/sources"
    cd "$1/sources"
    tr ' ' = <../contents.txt | xargs apt-get -qq -o Acquire::Retries=3 -o APT::Sandbox::User=root source --only-source --download-only
}

"$@"
