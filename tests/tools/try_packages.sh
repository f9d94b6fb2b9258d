#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Installs what cpack made beside Debian's packages, lets it take over their service, and removes it:
#
#   debootstrap --include=systemd,prometheus-alertmanager,victoria-metrics,curl,iproute2,python3,… bookworm TREE
#   tests/tools/try_packages.sh TREE tocsin-alertmanager_*.deb tocsin-vmalert_*.deb
#
# As root. TREE has the libraries that the packages depend on, and stays as it is: all of this
# happens in an overlay and a network of its own.
set -euo pipefail

if [ "${INSIDE-}" = "" ]; then
    tree=$(realpath "$1")
    shift
    INSIDE=$tree exec unshare --mount --pid --net --kill-child "$0" "$(realpath "$1")" "$(realpath "$2")"
fi
if [ "$INSIDE" != / ]; then
    mount -t tmpfs tmpfs /mnt
    mkdir /mnt/upper /mnt/work /mnt/root
    mount -t overlay -o "lowerdir=$INSIDE,upperdir=/mnt/upper,workdir=/mnt/work" overlay /mnt/root
    mount -t proc proc /mnt/root/proc
    cp "$0" "$1" "$2" "$(dirname "$0")/../../docker/compose/webhook.py" /mnt/root/root
    INSIDE=/ exec chroot /mnt/root bash "/root/$(basename "$0")" "/root/$(basename "$1")" "/root/$(basename "$2")"
fi

echo "127.0.0.1 localhost" >/etc/hosts
export LC_ALL=C DEBIAN_FRONTEND=noninteractive PATH=/usr/sbin:/usr/bin:/sbin:/bin
ip link set lo up
ip link add lan type veth peer name wan # clusters want a private address and a route
ip link set wan up
ip addr add 10.0.0.1/24 dev lan
ip link set lan up
ip route add default dev lan

files() { # but for data, caches, accounts and what dpkg remembers
    local roots=(/etc /usr /lib/systemd)
    find "${roots[@]}" -type l -printf '%p -> %l\n'
    find "${roots[@]}" -type f ! -name '*.cache' ! -regex '/etc/\(passwd\|group\|g?shadow\|subuid\|subgid\).*' \
        -printf '%p %s %T@ %m %u\n'
}

# The service as systemd would start it: the unit's user, folder, variables and command line.
start() {
    local unit=/lib/systemd/system/$1.service user folder line ARGS
    user=$(sed -n 's/^User=//p' "$unit")
    folder=$(sed -n 's/^WorkingDirectory=//p' "$unit")
    line=$(sed -n 's/^ExecStart=//p' "$unit")
    # shellcheck disable=SC1090
    . "$(sed -n 's/^EnvironmentFile=-\?//p' "$unit")"
    cd "${folder:-/}"
    # shellcheck disable=SC2086 # words are to be split, as systemd does
    setpriv --reuid="$user" --regid="$user" --clear-groups ${line/\$ARGS/$ARGS} >"/tmp/$1.log" 2>&1 &
    pid=$!
    for _ in $(seq 300); do
        curl -sf "http://localhost:$2" >/dev/null && return
        kill -0 $pid || break
        sleep 0.1
    done
    cat "/tmp/$1.log"
    return 1
}

stop() {
    kill $pid
    wait $pid
}

is() { # <name of what is looked at> <is> <wanted part>
    [[ $2 == *"$3"* ]] || { echo "$1: $2, not $3"; exit 1; }
    echo "ok: $1: $3"
}

echo 'ARGS="--cluster.listen-address= --web.external-url=http://mine.example.org/"' >/etc/default/prometheus-alertmanager
sed -i 's/team-X-mails/mine/' /etc/prometheus/alertmanager.yml
files | sort >/tmp/before
url=--alertmanager.url=http://localhost:9093

dpkg --install "$@"
is "amtool" "$(amtool --version)" "tocsin version"
is "Debian's amtool" "$(amtool.debian --version 2>&1)" "version 0.25"
is "vmalert" "$(vmalert -version)" "vmalert-tocsin"
[ -x /usr/bin/vmalert.debian ]
for package in tocsin-alertmanager tocsin-vmalert; do
    is "$package" "$(dpkg --listfiles $package)" "/usr/share/doc/$package/NOTICE"
done

systemd-analyze verify --man=no /lib/systemd/system/{alertmanager.service,alertmanager.socket,vmalert.service}
echo "ok: systemd-analyze verify"

start alertmanager 9093/-/ready
is "own service" "$(amtool config show)" "nobody"
stop

# The main job, by the units' command lines: the first rule file's Watchdog reaches a webhook.
victoria-metrics -httpListenAddr=127.0.0.1:8428 -storageDataPath=/tmp/storage >/tmp/storage.log 2>&1 &
python3 -Bu /root/webhook.py >/tmp/told &
cat >/etc/alertmanager/alertmanager.yml <<END
route: {receiver: hook, group_wait: 1s}
receivers: [{name: hook, webhook_configs: [{url: "http://127.0.0.1:8080/"}]}]
END
start alertmanager 9093/-/ready
alertmanager=$pid
start vmalert 8880/health
is "listeners outside loopback" "[$(ss -Hltun '( sport = 9093 or sport = 9094 or sport = 8880 ) and not src 127.0.0.1')]" "[]"
is "rules" "$(curl -s localhost:8880/api/v1/rules)" "TargetDown"
timeout 150 sh -c 'until grep -q Watchdog /tmp/told; do sleep 1; done' || true
is "webhook" "$(cat /tmp/told)" "alertname=Watchdog"
stop
kill $alertmanager
wait $alertmanager

start prometheus-alertmanager 9093/-/ready
is "Debian's service beside it" "$(curl -s localhost:9093/api/v2/status)" '"version":"0.25'
amtool $url silence add --author=me --comment=kept Disk
stop
alertmanager-takeover
start prometheus-alertmanager 9093/-/ready
status=$(curl -s localhost:9093/api/v2/status)
is "taken over: program" "$status" '"version":"0.35'
is "taken over: configuration" "$status" "mine"
is "taken over: port" "$(curl -s --noproxy '*' 10.0.0.1:9093/-/ready)" "OK"
is "taken over: ARGS" "$(tr '\0' ' ' </proc/$pid/cmdline)" "mine.example.org"
is "taken over: data" "$(amtool $url silence)" "kept"
amtool $url silence add --author=me --comment=newer Load
stop

dpkg --remove tocsin-alertmanager tocsin-vmalert
start prometheus-alertmanager 9093/-/ready
is "given back: program" "$(curl -s localhost:9093/api/v2/status)" '"version":"0.25'
is "given back: data" "$(amtool $url silence)" "newer"
stop
dpkg --purge tocsin-alertmanager tocsin-vmalert
diff /tmp/before <(files | sort)
[ -z "$(getent passwd vmalert)" ]
is "diversions" "$(dpkg-divert --list '*tocsin*')." "."
echo "ok: nothing but data is left: $(ls -d /var/lib/alertmanager)"
