#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The gossip traffic of clusters of several sizes, for docs/guides/clusters.md.

    TOCSIN_BIN=build/opt/bin tests/bench/gossip_traffic.py 3 7 15

nftables counts the IP packets to and from the gossip ports, each once, in a network namespace. Needs root or user namespaces.
"""

import os
import pathlib
import re
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

from harness import World, alert, am_config, exit_on_sigterm, rfc3339, wait_for  # noqa: E402
from private_network import INSIDE, ip  # noqa: E402

GROUPS, GROUP_ALERTS = 100, 10
FIRING_SECONDS, IDLE_SECONDS, LOAD_SECONDS = 60, 60, 240


def nft(script: str) -> str:
    return subprocess.run(["nft", script], check=True, capture_output=True, text=True).stdout


def measure(world: World, count: int) -> None:
    sink = world.sink()
    config = am_config(sink.url("team"), group_wait="10s", group_interval="30s", only_url=True)
    peers = []
    for number in range(count):
        peers.append(world.alertmanager(f"am-{number:02}", config, peers=peers).start())
    wait_for("the cluster", lambda: all(peer.is_settled(count) for peer in peers), seconds=90, alive=peers)
    ports = ", ".join(str(peer.gossip_port) for peer in peers)
    nft("add table ip traffic; add chain ip traffic out { type filter hook output priority 0; }")
    for side in "sport", "dport":
        nft(f"add rule ip traffic out meta l4proto {{ tcp, udp }} th {side} {{ {ports} }} counter accept")

    def megabytes() -> float:
        return sum(map(int, re.findall(r"bytes (\d+)", nft("list table ip traffic")))) / 1e6

    time.sleep(IDLE_SECONDS)
    idle, began, groups = megabytes(), time.monotonic(), []
    for second in range(LOAD_SECONDS):
        changes = []
        if second < GROUPS:
            groups.append([alert(f"Outage{second}", 240, instance=f"node-{i}:9100", job="node", severity="page")
                           | {"annotations": {"summary": f"node-{i} does not respond"}} for i in range(GROUP_ALERTS)])
            changes += groups[-1]
        if 0 <= second - FIRING_SECONDS < GROUPS:
            changes += [firing | {"endsAt": rfc3339()} for firing in groups[second - FIRING_SECONDS]]
        for peer in peers if changes else ():
            peer.post_alerts(changes)
        time.sleep(max(0, began + second + 1 - time.monotonic()))
    print(f"{count} peers: {idle:.2f} MB in {IDLE_SECONDS} s idle, {megabytes() - idle:.1f} MB in {LOAD_SECONDS} s of load, "
          f"{len(sink.find('firing'))} firing and {len(sink.find('resolved'))} resolved notifications", flush=True)
    nft("delete table ip traffic")


def main() -> None:
    if INSIDE not in os.environ:
        os.environ[INSIDE] = "1"
        os.execvp("unshare", ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--net", sys.executable, *sys.argv])
    exit_on_sigterm()
    ip("link", "set", "lo", "up")
    for count in sys.argv[1:] or (3, 7, 15):
        with World() as world:
            measure(world, int(count))


if __name__ == "__main__":
    main()
