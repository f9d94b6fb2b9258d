#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Lays out the root of an image: programs, the libraries that they load, and what these read.
#
#   docker/layout.sh <folder> <program>=<its path in the image>… [<library that one loads while it runs>…]
#
# BusyBox brings sh and wget, which health checks written for upstream's images call. There is no package
# manager. Vulnerability scanners find the packages by /etc/os-release and /var/lib/dpkg/status.d.
# TARGETARCH is the programs' architecture, if it is not the machine's.
set -euo pipefail
root=$1
shift
emulator=() list_libraries=(ldd) strip=strip
if [ "${TARGETARCH:-}" ] && [ "$TARGETARCH" != "$(dpkg --print-architecture)" ]; then
    triplet=$(dpkg-architecture --host-arch "$TARGETARCH" --query DEB_HOST_GNU_TYPE 2>/dev/null)
    emulator=("qemu-${triplet%%-*}") strip=$triplet-strip
    list_libraries=("${emulator[@]}" "$(readelf --program-headers "${1%%=*}" | grep -o '/lib[^]]*')" --list)
fi
mkdir -p "$root"/{bin,etc/ssl/certs,usr/share,licenses,var/lib/dpkg/status.d}
install -d -m 1777 "$root/tmp"
busybox=$(command -v busybox)
for command in $("${emulator[@]}" "$busybox" --list); do
    [ "$command" = busybox ] || ln -s busybox "$root/bin/$command"
done

declare -A libraries=()
for pair in "$@" "$busybox=/bin/busybox"; do
    if [[ $pair == *=* ]]; then
        install -D -m 755 "${pair%%=*}" "$root${pair#*=}"
        "$strip" "$root${pair#*=}"
    else
        libraries[$pair]=1
    fi
    while read -r library; do
        libraries[$library]=1
    done < <("${list_libraries[@]}" "${pair%%=*}" | grep -o '/[^ ]*')
done
for library in "${!libraries[@]}"; do
    install -D -m 755 "$library" "$root$library" # follows links: the name by which it is loaded
done

# glibc has a file for each name service; the two that we need are part of it.
printf 'hosts: files dns\n' >"$root/etc/nsswitch.conf"
printf 'root:x:0:0:root:/:/sbin/nologin\nnobody:x:65534:65534:nobody:/:/sbin/nologin\n' >"$root/etc/passwd"
printf 'root:x:0:\nnobody:x:65534:\n' >"$root/etc/group"
cp /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/"
cp -a /usr/share/zoneinfo "$root/usr/share/"
rm -rf "$root"/usr/share/zoneinfo/{right,posix}

cp -L /etc/os-release "$root/etc/"
cp LICENSE "$root/licenses/tocsin"
cp NOTICE "$root/licenses/NOTICE"
cp docker/SOURCES "$root/licenses/"
cp -a /usr/share/common-licenses "$root/usr/share/" # the copyright files refer to these
packages=()
for library in "${!libraries[@]}" "$busybox" /usr/share/zoneinfo /etc/ssl/certs; do
    case $library in
    "$busybox") package=busybox ;;
    /usr/share/zoneinfo) package=tzdata ;;
    /etc/ssl/certs) package=ca-certificates ;;
    *) package=$(dpkg -S "$(realpath "$library")" 2>/dev/null || dpkg -S "${library/#\/usr/}") ;;
    esac
    package=${package%%: *} # a library's name ends in its architecture
    cp -L "/usr/share/doc/${package%:*}/copyright" "$root/licenses/${package%:*}"
    dpkg-query --status "$package" >"$root/var/lib/dpkg/status.d/${package%:*}"
    packages+=("$package")
done
dpkg-query -W -f '${Package} ${Version}\n' "${packages[@]}" | sort -u >"$root/licenses/packages.txt"
dpkg-query -W -f '${source:Package} ${source:Version}\n' "${packages[@]}" | sort -u >"$root/licenses/source-packages.txt"
