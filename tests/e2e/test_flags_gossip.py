# SPDX-License-Identifier: Apache-2.0
"""The effects of Alertmanager's cluster flags; see flag_case.py."""

import re
import shutil
import socket
import subprocess
import unittest

import private_network
from flag_case import SOON, FlagCase
from harness import alert, am_config
from private_network import NameServer, ip, with_files


def dropped_packets():
    return int(re.search(r"packets (\d+)", subprocess.check_output(["nft", "list table ip t"], text=True))[1])


class Gossip(FlagCase):
    def setUp(self):
        super().setUp()
        self.sink = self.world.sink()

    def peer(self, name, *flags, peers=()):
        return self.world.alertmanager(name, am_config(self.sink.url(name), group_wait="0s"), peers, flags=flags)

    def test_the_timers_of_a_working_cluster(self):
        a = self.peer("a").start()
        b = self.peer("b", "--cluster.gossip-interval=10ms", "--cluster.pushpull-interval=100ms", "--cluster.peer-timeout=100ms",
                      peers=[a]).start()
        self.until("the cluster to settle", lambda: b.is_settled(2), seconds=SOON)
        self.until("exchanges", lambda: b.metric("alertmanager_cluster_messages_sent_total", msg_type="full_state") >= 10)
        b.post_alerts([alert("A")])
        self.sink.wait(1, seconds=SOON, peer="b", alive=[a, b])

    def test_settling_is_cut_short(self):
        a = self.peer("a", "--cluster.gossip-interval=1h", "--cluster.settle-timeout=50ms").start()
        self.until("the timeout", lambda: a.is_settled(1))

    @unittest.skipUnless(shutil.which("nft"), "nftables is not installed")
    def margin_test_probes_fall_back_to_tcp(self):
        """The default timeout would leave no time for TCP within this interval."""
        a = self.peer("a", "--cluster.probe-interval=1h").start()
        subprocess.run(["nft", "add table ip t; add chain ip t c { type filter hook input priority 0; };"
                        f"add rule ip t c udp dport {a.gossip_port} counter drop"], check=True)
        b = self.peer("b", "--cluster.probe-interval=60ms", "--cluster.probe-timeout=1ms", "--cluster.reconnect-interval=100ms",
                      peers=[a]).start()
        self.logged(b, "over TCP but UDP probes failed", seconds=SOON)
        before = dropped_packets()
        self.until("further probes", lambda: dropped_packets() > before + 4 * SOON, seconds=SOON)
        self.assertEqual(b.log().count("over TCP but UDP probes failed"), 1)

    def test_a_silent_peer_and_a_silent_name_server_are_given_up(self):
        self.enterContext(NameServer(lambda question: None))
        _, port = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()
        a = self.peer("a", f"--cluster.peer=127.0.0.1:{port}", "--cluster.tcp-timeout=50ms",
                      "--cluster.peer=peer.test:1", "--cluster.peers-resolve-timeout=50ms",
                      "--cluster.reconnect-interval=50ms", "--cluster.reconnect-timeout=200ms", "--log.level=debug")
        a.argv[:0] = with_files(self.world, "nameserver 127.0.0.1\noptions timeout:30\n")
        self.logged(a.start(), "failed to join cluster", seconds=SOON)
        self.logged(a, "failed peer has timed out", seconds=SOON)

    def test_only_peers_with_the_same_label_join(self):
        a = self.peer("a", "--cluster.label=north").start()
        self.peer("b", "--cluster.label=north", peers=[a]).start()
        self.logged(self.peer("c", "--cluster.label=south", peers=[a]).start(), "failed to join cluster")
        self.until("two members", lambda: sorted(a.peer_names()) == ["a", "b"])

    def test_the_advertised_address(self):
        public = "11.0.0.1"  # of this namespace only; the ranges for documentation do not count as public
        ip("link", "add", "public", "up", "type", "veth")
        ip("address", "add", public, "dev", "public")
        for flag, host in [("--cluster.allow-insecure-public-advertise-address-discovery", public),
                           ("--cluster.advertise-address=127.0.0.2:1", "127.0.0.2")]:
            am = self.peer(host, flag)
            am.argv = [arg.replace(am.gossip, f"0.0.0.0:{am.gossip_port}") for arg in am.argv]
            self.assertEqual([address.partition(":")[0] for _, address in am.start().members()], [host])


if __name__ == "__main__":
    private_network.main()
