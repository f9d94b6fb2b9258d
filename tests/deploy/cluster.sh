#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A real Kubernetes of one node, in namespaces of its own and without a route out. As root, with cgroup v1.
#
#   cluster.sh <state> up [ipv6]          returns when the node is ready; it ends by itself after LIFETIME seconds
#   cluster.sh <state> image <name:tag> <root folder> <OCI config as JSON>
#   cluster.sh <state> import <image archive>
#   cluster.sh <state> stop|start <etcd|apiserver|controllers|scheduler|containerd|kubelet|proxy|dns>
#   cluster.sh <state> down
#
# <state>/pid is the process whose network namespace reaches the pods, and <state>/admin.conf the kubeconfig.
# On PATH: etcd, coredns, kubeadm, kubectl, kubelet, kube-*, containerd, ctr, runc, iptables, cc.
set -euo pipefail
self=$(realpath "$0")
state=$(realpath -m "$1")
verb=$2
shift 2
# The node's address is the bridge's: pods reach what listens there.
node=10.244.0.1 pods=10.244.0.0/24 services=10.96.0.0/16 family=-4
[ ! -e "$state/ipv6" ] || node=fd00:244::1 pods=fd00:244::/64 services=fd00:96::/112 family=-6
pki=$state/pki
export KUBECONFIG=$state/admin.conf KUBECACHEDIR=$state/cache

await() { # <seconds> <command…>
    local end=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < end)) || { echo "timed out: $*; see $state/log" >&2; return 1; }
        sleep 1
    done
}

inside() { nsenter --target "$(cat "$state/pid")" --net --mount --pid --uts --ipc --cgroup --wdns="$PWD" "$@"; }

join_cgroups() { while read -r group; do echo $$ >"$group/cgroup.procs"; done <"$state/cgroups"; }

make_cgroups() { # below those of the caller, so that its limits go on counting
    while IFS=: read -r _ name path; do
        name=${name#name=}
        group=/sys/fs/cgroup/${name:-unified}${path%/}/cluster-$$
        mkdir "$group"
        if [ "$name" = cpuset ]; then
            for file in cpus mems; do cat "$group/../cpuset.$file" >"$group/cpuset.$file"; done
        fi
        [ "$name" != cpu ] || echo "${CPU_SHARES:-1024}" >"$group/cpu.shares"
        echo "$group"
    done </proc/self/cgroup >"$state/cgroups"
}

make_mounts() {
    umount --recursive --lazy /sys
    mount -t sysfs sysfs /sys
    mount --bind -o ro /sys/module /sys/module
    mount -t tmpfs tmpfs /sys/fs/cgroup
    while IFS=: read -r _ name _; do # only hierarchies that exist: another would be new to the whole machine
        at=/sys/fs/cgroup/${name#name=}
        case $name in
        "") mount --mkdir -t cgroup2 none /sys/fs/cgroup/unified ;;
        name=*) mount --mkdir -t cgroup -o "none,$name" none "$at" ;;
        *) mount --mkdir -t cgroup -o "$name" none "$at" ;;
        esac
    done </proc/self/cgroup
    mount -t tmpfs tmpfs /run
    for folder in lib log; do mkdir -p "$state/var/$folder" && mount --bind "$state/var/$folder" /var/$folder; done
    # kubelet would set these for the whole machine. It gets private files to read, and the real ones are read-only here.
    for folder in vm kernel fs; do mount --bind -o ro /proc/sys/$folder /proc/sys/$folder; done
    for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        echo "${pair#*=}" >"/run/${pair##*/}"
        mount --bind "/run/${pair##*/}" "/proc/sys/${pair%=*}"
    done
    echo "nameserver $node" >/run/resolv.conf
    mount --bind /run/resolv.conf /etc/resolv.conf
    mount --make-rshared / # among our own only: unshare has made everything private before
}

make_network() {
    hostname node
    ip link set lo up
    ip link add cni0 address 02:00:00:00:00:01 type bridge
    ip link add keep type veth peer name keep-peer # a bridge without a port is down
    ip link set keep master cni0 up
    ip link set keep-peer up
    echo 0 >/proc/sys/net/ipv6/conf/cni0/accept_dad
    ip addr add "$node/${pods#*/}" dev cni0
    ip link set cni0 up
    ip $family route add default dev cni0 # leads to pods only; kubeadm and Services need one
}

configure() {
    local api=(--apiserver-advertise-address "$node" --cert-dir "$pki" --kubernetes-version "$(kubeadm version -o short)")
    kubeadm init phase certs all "${api[@]}" --service-cidr "$services"
    for user in super-admin kubelet; do kubeadm init phase kubeconfig $user "${api[@]}" --kubeconfig-dir "$state"; done
    mv "$state/super-admin.conf" "$KUBECONFIG"
    mkdir -p "$state/cni"
    cat >"$state/cni/pods.conflist" <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
 "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "$pods"}}]}
END
    cat >"$state/containerd.toml" <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "${CNI_PATH:-/usr/lib/cni}", conf_dir = "$state/cni"}
END
    cat >"$state/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: $pki/ca.crt}}
authorization: {mode: AlwaysAllow}
clusterDNS: ["$node"]
clusterDomain: cluster.local
protectKernelDefaults: true
failSwapOn: false
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
evictionHard: {memory.available: 100Mi}
imageGCHighThresholdPercent: 100
volumePluginDir: /var/lib/kubelet/volume-plugins
END
    cat >"$state/Corefile" <<END
cluster.local {
  bind $node
  kubernetes {
    kubeconfig $KUBECONFIG $(kubectl config current-context)
    ttl 30
  }
  cache 30
}
. {
  bind $node
  template ANY ANY {
    rcode NXDOMAIN
  }
}
END
}

start() {
    local line client=(--kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port=0)
    case $1 in
    etcd) line=(etcd --data-dir /run/etcd) ;;
    apiserver) line=(kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$node"
        --service-cluster-ip-range "$services" --authorization-mode "Node,RBAC" --client-ca-file "$pki/ca.crt"
        --tls-cert-file "$pki/apiserver.crt" --tls-private-key-file "$pki/apiserver.key"
        --kubelet-client-certificate "$pki/apiserver-kubelet-client.crt" --kubelet-client-key "$pki/apiserver-kubelet-client.key"
        --kubelet-preferred-address-types InternalIP --service-account-issuer https://kubernetes.default.svc
        --service-account-key-file "$pki/sa.pub" --service-account-signing-key-file "$pki/sa.key"
        --shutdown-watch-termination-grace-period 2s) ;;
    controllers) line=(kube-controller-manager "${client[@]}" --root-ca-file "$pki/ca.crt"
        --service-account-private-key-file "$pki/sa.key" --flex-volume-plugin-dir /var/lib/kubelet/volume-plugins) ;;
    scheduler) line=(kube-scheduler "${client[@]}") ;;
    containerd) line=(containerd --config "$state/containerd.toml") ;;
    kubelet) line=(kubelet --config "$state/kubelet.yaml" --kubeconfig "$state/kubelet.conf" --node-ip "$node") ;;
    proxy) line=(kube-proxy --kubeconfig "$KUBECONFIG" --cluster-cidr "$pods" --oom-score-adj 0
        --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0) ;;
    dns) line=(coredns -conf "$state/Corefile") ;;
    esac
    setsid env -i PATH="$PATH" "${line[@]}" </dev/null >>"$state/log/$1" 2>&1 &
    echo $! >"/run/$1.pid"
}

image() { # <name:tag> <root folder> <config>
    local work sum
    work=$(mktemp -d -p "$state")
    tar -C "$2" --numeric-owner -cf "$work/layer.tar" .
    sum=$(sha256sum <"$work/layer.tar")
    printf '{"architecture":"%s","os":"linux","config":%s,"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
        "$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')" "$3" "${sum%% *}" >"$work/config.json"
    printf '[{"Config":"config.json","RepoTags":["%s"],"Layers":["layer.tar"]}]' "$1" >"$work/manifest.json"
    tar -C "$work" -c manifest.json config.json layer.tar | ctr --namespace k8s.io images import -
    rm -r "$work"
}

make_volumes() { # `local`, since fsGroup does not count for hostPath
    for n in $(seq "${VOLUMES:-20}"); do
        mkdir -p "/var/lib/volumes/$n"
        cat <<END
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: volume-$n}, spec: {capacity: {storage: 1Gi},
 accessModes: [ReadWriteOnce], local: {path: /var/lib/volumes/$n},
 nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}}}
END
    done | kubectl create --validate=false -f -
}

case $verb in
up)
    mkdir "$state" "$state/log" "$state/pause"
    [ "${1-}" != ipv6 ] || touch "$state/ipv6"
    echo 'int pause(void); int main(void) { for (;;) pause(); }' | cc -static -x c -o "$state/pause/pause" -
    make_cgroups
    setsid "$self" "$state" _enter </dev/null >"$state/log/init" 2>&1 &
    await 10 grep -qx unshare "/proc/$!/comm" # until then, its children are the shell's
    await 10 pgrep --parent $!
    pgrep --parent $! >"$state/pid"
    await 500 bash -c "[ -e '$state/ready' ] || ! kill -0 $!"
    [ -e "$state/ready" ] || { tail "$state/log/init"; exit 1; }
    ;;
_enter)
    join_cgroups
    exec unshare --net --mount --pid --uts --ipc --cgroup --kill-child --mount-proc env -i PATH="$PATH" \
        CNI_PATH="${CNI_PATH-}" LIFETIME="${LIFETIME-}" VOLUMES="${VOLUMES-}" "$self" "$state" _init
    ;;
_init)
    [ $$ = 1 ]
    make_mounts
    make_network
    configure
    for part in etcd containerd apiserver; do start $part; done
    await 60 ctr version
    image localhost/pause:1 "$state/pause" '{"Entrypoint":["/pause"],"User":"65535"}'
    await 200 kubectl get --raw /readyz
    for part in controllers scheduler kubelet proxy dns; do start $part; done
    make_volumes
    await 200 kubectl wait --for=condition=Ready node/node
    touch "$state/ready"
    sleep "${LIFETIME:-3600}" &
    wait $! # process 1 reaps orphans; its end is that of all
    ;;
image | import | start | stop) join_cgroups && inside "$self" "$state" "_$verb" "$@" ;;
_image) image "$@" ;;
_import) ctr --namespace k8s.io images import "$1" ;;
_start) start "$1" ;;
_stop) kill "-${2:-TERM}" "$(cat "/run/$1.pid")" && await 90 test ! -e "/proc/$(cat "/run/$1.pid")" ;;
down)
    pid=$(cat "$state/pid")
    if grep -qsF "$state" "/proc/$pid/cmdline"; then kill -KILL "$pid"; fi
    while read -r group; do await 60 find "$group" -depth -type d -delete; done <"$state/cgroups"
    ;;
esac
