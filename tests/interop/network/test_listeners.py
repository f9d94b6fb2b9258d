# SPDX-License-Identifier: Apache-2.0
"""Listen addresses: where a program can be reached, and whether IPv6-only peers form one cluster."""

import os
import socket
import unittest

import private_network
from comparison import Comparison, Setup
from harness import ALERTMANAGER_PACKAGED, Process, World, am_config, free_port, request, wait_for
from private_network import NXDOMAIN, NameServer, Response, address, ip, with_files

PROBES = ("127.0.0.1", "127.0.0.2", "::1")
EVERYWHERE, ALL_IPV4, REJECTED = " ".join(PROBES), "127.0.0.1 127.0.0.2", "rejected"
HOSTS = "127.0.0.1 localhost\n::1 localhost both.test six.test\n127.0.0.2 both.test\n"
CONFIG = am_config("http://127.0.0.1:1/")


def accepts_tcp(host, port):
    with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET) as s:
        return s.connect_ex((host, port)) == 0


def answers_ping(host, port):
    """memberlist's ping without a node's name: the type 0, then {"SeqNo": 1} in MessagePack."""
    with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.bind((host, 0))
        s.settimeout(0.2)
        for _ in range(50 if accepts_tcp(host, port) else 1):
            s.sendto(b"\x00\x81\xa5SeqNo\x01", (host, port))
            try:
                return b"SeqNo" in s.recv(1500)
            except OSError:
                continue
    return False


def reachable(port, probe=accepts_tcp):
    return " ".join(host for host in PROBES if probe(host, port))


WEB_SETUPS = [
    Setup("empty", "", EVERYWHERE),
    Setup("any-ipv4", "0.0.0.0", EVERYWHERE),
    Setup("any-ipv6", "[::]", EVERYWHERE),
    Setup("any-mapped", "[::ffff:0.0.0.0]", EVERYWHERE),
    Setup("ipv4", "127.0.0.2", "127.0.0.2"),
    Setup("ipv4-in-brackets", "[127.0.0.2]", "127.0.0.2"),
    Setup("ipv4-mapped", "[::ffff:127.0.0.2]", "127.0.0.2"),
    Setup("ipv6", "[::1]", "::1"),
    Setup("name-of-both-families", "both.test", "127.0.0.2"),
    Setup("name-of-ipv6", "six.test", "::1"),
]


def observe_web(side, setups):
    ports = {setup.name: free_port() for setup in setups}
    program = side.alertmanager(CONFIG, [f"--web.listen-address={s.given}:{ports[s.name]}" for s in setups])
    program.argv[:0] = with_files(side.world, hosts=HOSTS)
    program.start()
    return {name: reachable(port) for name, port in ports.items()}


GOSSIP_SETUPS = [
    Setup("gossip-empty", "", EVERYWHERE),
    Setup("gossip-any-ipv4", "0.0.0.0", EVERYWHERE),
    Setup("gossip-any-ipv6", "[::]", EVERYWHERE),
    Setup("gossip-name", "six.test", EVERYWHERE),
    Setup("gossip-ipv6", "[::1]", "::1"),
]


def observe_gossip(side, setups):
    outcomes = {}
    for setup in setups:
        port = free_port()
        program = side.alertmanager(CONFIG, [f"--cluster.advertise-address=[::1]:{port}"], name=setup.name)
        program.argv[program.argv.index("--cluster.listen-address=")] += f"{setup.given}:{port}"
        program.start()
        tcp, udp = reachable(port), reachable(port, answers_ping)
        outcomes[setup.name] = tcp if tcp == udp else f"TCP: {tcp}; UDP: {udp}"
        program.kill()
    return outcomes


VMALERT_SETUPS = [
    Setup("vmalert-empty", ("", False), ALL_IPV4),
    Setup("vmalert-any-ipv4", ("0.0.0.0", False), ALL_IPV4),
    Setup("vmalert-any-ipv6", ("[::]", False), ALL_IPV4),
    Setup("vmalert-ipv6", ("[::1]", False), REJECTED),
    Setup("vmalert-tcp6-any-ipv4", ("0.0.0.0", True), EVERYWHERE),
    Setup("vmalert-tcp6-ipv6", ("[::1]", True), "::1"),
]


def observe_vmalert(side, setups):
    outcomes = {}
    for setup in setups:
        host, has_tcp6 = setup.given
        port = free_port()
        program = side.vmalert("groups: []", "127.0.0.1:1", ["127.0.0.1:1"], [f"-enableTCP6={has_tcp6}"], setup.name)
        program.argv[program.argv.index(f"-httpListenAddr={program.address}")] = f"-httpListenAddr={host}:{port}"
        Process.start(program)
        wait_for("the listener or the exit", lambda p=program, n=port: p.popen.poll() is not None or reachable(n))
        outcomes[setup.name] = reachable(port) or REJECTED
        if outcomes[setup.name] == REJECTED:
            program.wait_exit()
        else:
            program.kill()
    return outcomes


class Listeners(Comparison):
    def test_web(self):
        self.compare(WEB_SETUPS, observe_web)

    def test_gossip(self):
        self.compare(GOSSIP_SETUPS, observe_gossip)

    def test_vmalert(self):
        self.compare(VMALERT_SETUPS, observe_vmalert)


class Ipv6OnlyPods(unittest.TestCase):
    """Three network namespaces on a bridge, with the flags of the community Helm chart."""

    GATEWAY = "fd00:10::100"
    RESOLV_CONF = f"nameserver {GATEWAY}\nsearch ops.svc.cluster.local svc.cluster.local\noptions ndots:5\n"

    def pod(self, world, number, program, flags):
        """The program starts when its interface is there."""
        folder = os.path.join(world.folder, f"data{number}")
        argv = [program, f"--storage.path={folder}", "--config.file=" + world.write(f"am-{number}.yml", CONFIG), *flags,
                *(f"--cluster.peer=am-{i}.am-headless:9094" for i in range(3)), "--cluster.probe-interval=1s"]
        script = (f"ip link set lo up && touch {folder}.new && "
                  f"until ip link show pod{number} >/dev/null 2>&1; do sleep 0.05; done && "
                  f"ip address add fd00:10::{number + 1}/64 dev pod{number} nodad && ip link set pod{number} up && "
                  'exec "$@"')
        pod = Process(world, f"am-{number}", ["unshare", "--net", "sh", "-c", script, "sh",
                                              *with_files(world, self.RESOLV_CONF), *argv],
                      ours=program != ALERTMANAGER_PACKAGED).start()
        wait_for("the pod's namespace", lambda: os.path.exists(folder + ".new"), alive=[pod])
        ip("link", "add", f"host{number}", "type", "veth", "peer", "name", f"pod{number}", "netns", str(pod.pid))
        ip("link", "set", f"host{number}", "master", "pods", "up")
        return pod

    def test_three_peers_form_one_cluster(self):
        ip("link", "add", "pods", "type", "bridge")
        ip("address", "add", f"{self.GATEWAY}/64", "dev", "pods", "nodad")
        ip("link", "set", "pods", "up")
        names = {f"am-{i}.am-headless.ops.svc.cluster.local": Response([address(f"fd00:10::{i + 1}")]) for i in range(3)}
        self.enterContext(NameServer(lambda q: names.get(q.name, Response(code=NXDOMAIN)), [self.GATEWAY]))
        world = self.enterContext(World())
        ours = world.program("alertmanager")

        def chart_flags(number):
            return ["--cluster.listen-address=0.0.0.0:9094", f"--cluster.advertise-address=[fd00:10::{number + 1}]:9094"]

        pods = [self.pod(world, 0, ours, chart_flags(0)),
                self.pod(world, 1, ALERTMANAGER_PACKAGED, chart_flags(1)),
                self.pod(world, 2, ours, [])]  # finds its advertise address itself

        def peers(number):
            status = request("GET", f"[fd00:10::{number + 1}]:9093", "/api/v2/status").json()
            return sorted(peer["address"] for peer in status["cluster"]["peers"])

        everybody = [f"[fd00:10::{i}]:9094" for i in (1, 2, 3)]
        wait_for("one cluster", lambda: all(peers(i) == everybody for i in range(3)), alive=pods)
        wait_for("probes over UDP", lambda: all(
            "alertmanager_cluster_pings_seconds_count" in request("GET", f"[fd00:10::{i}]:9093", "/metrics").text
            for i in (1, 2, 3)), alive=pods)
        world.stop_all()


if __name__ == "__main__":
    private_network.main()
