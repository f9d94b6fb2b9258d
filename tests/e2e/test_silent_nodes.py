# SPDX-License-Identifier: Apache-2.0
"""Nodes that are gone: what talked to them goes on with another address of the name.

The test runs in a network namespace of its own, where an address falls silent by losing its route:
what is sent to it then ends in a wire whose other end hears nothing. No error comes back, as when a
node loses its power.
"""

import json
import subprocess
import time
import unittest

import mock_http
import private_network
from harness import World, alert, am_config, wait_for
from private_network import ip

LIMIT_SECONDS = 20
HOME = "10.9.0.100"

RULES = """\
groups:
- name: nodes
  interval: 1s
  rules:
  - {alert: Fires, expr: up > 0}
  - {record: recorded, expr: up}
"""
ANSWERS = {
    "datasource": json.dumps({"status": "success", "data": {"resultType": "vector", "result": [
        {"metric": {"host": "a"}, "value": [1, "1"]}]}}),
    "notifier": "", "storage": "", "webhook": "",
}


def bind(world, path, text):
    subprocess.run(["mount", "--bind", world.write(path.strip("/").replace("/", "-"), text), path], check=True)


class Service:
    """One server on two nodes, called <kind>.test; notes when which node was asked."""

    def __init__(self, kind, number):
        self.kind, self.nodes, self.requests = kind, [f"10.9.{number}.1", f"10.9.{number}.2"], []
        for node in self.nodes:
            ip("route", "add", node, "dev", "hole", "src", HOME)
        service = self

        class Handler(mock_http.Handler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                self.read_body()
                service.requests.append((time.monotonic(), self.connection.getsockname()[0]))
                self.respond(200, ANSWERS[kind])

        self.server = mock_http.Server(Handler, host="", ignores_errors=True)
        self.url = f"{kind}.test:{self.server.server_address[1]}"

    def turn_on(self, which):
        ip("route", "add", "local", self.nodes[which], "dev", "lo", "src", HOME)

    def silence(self, which):
        ip("route", "del", "local", self.nodes[which], "dev", "lo")

    def asked(self, which, since):
        """When this node was asked for the first time after that moment."""
        return next((at for at, node in list(self.requests) if at > since and node == self.nodes[which]), None)


class SilentNodes(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        ip("address", "add", HOME, "dev", "lo")
        ip("link", "add", "hole", "type", "veth", "peer", "pit")
        for end in ("hole", "pit"):
            ip("link", "set", end, "up", "arp", "off")
        self.services = {kind: Service(kind, number) for number, kind in enumerate(ANSWERS, 1)}
        bind(self.world, "/etc/resolv.conf", "nameserver 127.0.0.1\n")
        bind(self.world, "/etc/hosts", "127.0.0.1 localhost\n" + "".join(
            f"{node} {s.kind}.test\n" for s in self.services.values() for node in s.nodes))

    def check_all_go_to(self, which, since, alive):
        wait_for(f"requests to node {which} of each name",
                 lambda: all(s.asked(which, since) for s in self.services.values()), LIMIT_SECONDS, alive=alive)
        print("after", ", ".join(f"{s.asked(which, since) - since:.1f} s: {s.kind}" for s in self.services.values()))

    def test_work_goes_on_with_another_address(self):
        url = {kind: s.url for kind, s in self.services.items()}
        for s in self.services.values():
            s.turn_on(1)
        a = self.world.alertmanager("a", am_config(f"http://{url['webhook']}/", group_wait="0s", group_interval="1s",
                                                   repeat_interval="1s"), cluster=False).start()
        v = self.world.vmalert("v", RULES, url["datasource"], [url["notifier"]], flags=[
            f"-remoteWrite.url=http://{url['storage']}", "-remoteWrite.flushInterval=1s", "-rule.evalDelay=0"]).start()
        since = time.monotonic()
        a.post_alerts([alert("Fires", ends_in=600)])
        self.check_all_go_to(1, since, [a, v])  # the first address of each name is silent

        for s in self.services.values():
            s.turn_on(0)
            s.silence(1)  # under an open connection
        self.check_all_go_to(0, time.monotonic(), [a, v])
        self.world.stop_all()


if __name__ == "__main__":
    private_network.main()
