#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The traffic of clusters of several sizes, for docs/guides/scaling.md. Each size takes four minutes for each load.

    TOCSIN_BIN=build/opt/bin tests/bench/gossip_traffic.py 3 7

Senders post to every peer. The loads are:

    steady      5,000 firing alerts with a value in their description, which two senders resend each minute;
                the last two minutes count
    changing    4,000 alerts that each fire for a minute, without resends

nftables counts the IP packets to and from the gossip and HTTP ports, each once, in a network namespace.
Needs root or user namespaces.
"""

import argparse
import contextlib
import dataclasses
import os
import pathlib
import random
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

from harness import World, alert, am_config, exit_on_sigterm, rfc3339, wait_for  # noqa: E402
from private_network import INSIDE, ip  # noqa: E402

GROUP_ALERTS, LOAD_SECONDS, LIFETIME = 10, 240, 240
Post = list[dict]


def new_alerts(rng: random.Random, groups: range) -> Post:
    return [alert(f"HighErrorRate{group // 10}", namespace=f"team-{group % 10}", job=f"svc{group}", severity="warning",
                  cluster="prod-eu1", pod=f"svc{group}-{rng.getrandbits(40):010x}-{rng.getrandbits(20):05x}",
                  instance=f"10.{rng.randrange(9)}.{rng.randrange(256)}.{rng.randrange(256)}:8080")
            | {"generatorURL": f"group_id={random.Random(group // 10).getrandbits(64)}&alert_id={rng.getrandbits(64)}"}
            for group in groups for _ in range(GROUP_ALERTS)]


def evaluate(rng: random.Random, alerts: Post) -> None:
    for one in alerts:
        labels = one["labels"]
        one["annotations"] = {
            "summary": "Pod has a high rate of errors.", "runbook_url": f"https://runbooks.example.org/{labels['alertname']}",
            "description": f"Pod {labels['namespace']}/{labels['pod']} "
                           f"responds to {rng.random() * 100:.2f}% of its requests with an error."}


def as_posted(alerts: Post, ends_in: float, sender: int = 0) -> Post:
    link = f"http://vmalert-{sender}:8880/vmalert/alert?"
    return [one | {"endsAt": rfc3339(ends_in), "generatorURL": link + one["generatorURL"]} for one in alerts]


# A load yields the posts of each second.
def steady(rng: random.Random) -> Iterator[list[Post]]:
    rules: list[Post] = []
    for second in range(LOAD_SECONDS):
        if second < 50:
            rules.append(new_alerts(rng, range(second * 10, second * 10 + 10)))
        due = rules[second % 60:second % 60 + 1]
        for alerts in due:
            evaluate(rng, alerts)
        yield [as_posted(alerts, LIFETIME, sender) for alerts in due for sender in range(2)]


def changing(rng: random.Random) -> Iterator[list[Post]]:
    started: list[Post] = []
    for second in range(LOAD_SECONDS):
        posts = []
        if second < 100:
            started.append(new_alerts(rng, range(second * 4, second * 4 + 4)))
            evaluate(rng, started[-1])
            posts.append(as_posted(started[-1], LIFETIME))
        if 0 <= second - 60 < len(started):
            posts.append(as_posted(started[second - 60], 0))
        yield posts


@dataclasses.dataclass(frozen=True)
class Load:
    seconds: Callable[[random.Random], Iterator[list[Post]]]
    group_interval: str
    first_counted: int


LOADS = {"steady": Load(steady, "5m", 120), "changing": Load(changing, "30s", 0)}


def nft(script: str) -> str:
    return subprocess.run(["nft", script], check=True, capture_output=True, text=True).stdout


def count_traffic(ports: list) -> Callable[[], float]:
    """Returns a function that gives the megabytes so far."""
    table = f"ip ports{ports[0]}"
    nft(f"add table {table}; add chain {table} out {{ type filter hook output priority 0; }}")
    for side in "sport", "dport":
        nft(f"add rule {table} out meta l4proto {{ tcp, udp }} th {side} {{ {', '.join(map(str, ports))} }} counter accept")
    return lambda: sum(map(int, re.findall(r"bytes (\d+)", nft(f"list table {table}")))) / 1e6


class Cluster:
    def __init__(self, world: World, count: int, load: Load, is_upstream: bool) -> None:
        self.sink, self.peers = world.sink(), []
        config = am_config(self.sink.url("team"), "alertname, namespace", "10s", load.group_interval, only_url=True)
        for number in range(count):
            self.peers.append(world.alertmanager(f"am-{number:02}", config, self.peers, packaged=is_upstream).start())
        wait_for("the cluster", lambda: all(peer.is_settled(count) for peer in self.peers), seconds=90, alive=self.peers)
        self.gossip_megabytes = count_traffic([peer.gossip_port for peer in self.peers])
        self.post_megabytes = count_traffic([peer.address.rpartition(":")[2] for peer in self.peers])

    def totals(self) -> tuple[float, float, float]:
        return self.gossip_megabytes(), self.post_megabytes(), sum(peer.cpu_seconds() for peer in self.peers)


def measure(clusters: dict[str, Cluster], load: Load, title: str) -> None:
    began, before = time.monotonic(), {}
    for second, posts in enumerate(load.seconds(random.Random(1))):
        if second == load.first_counted:
            before = {name: cluster.totals() for name, cluster in clusters.items()}
        for post in posts:
            for cluster in clusters.values():
                for peer in cluster.peers:
                    peer.post_alerts(post)
        time.sleep(max(0, began + second + 1 - time.monotonic()))
    for name, cluster in clusters.items():
        gossip, posted, cpu = (now - then for now, then in zip(cluster.totals(), before[name]))
        print(f"{title}, {name}: {gossip:.1f} MB of gossip, {posted:.1f} MB of posts and {cpu:.2f} CPU-seconds in "
              f"{LOAD_SECONDS - load.first_counted} s; {len(cluster.sink.find())} notifications", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("peers", nargs="*", type=int, default=[3, 7])
    parser.add_argument("--load", choices=LOADS, help="default: both")
    parser.add_argument("--beside", metavar="DIRECTORY", action="append", default=[], help="also measure these Tocsin programs")
    parser.add_argument("--upstream", action="store_true", help="also measure Debian's Alertmanager, or UPSTREAM_ALERTMANAGER")
    options = parser.parse_args()
    if INSIDE not in os.environ:
        os.environ[INSIDE] = "1"
        os.execvp("unshare", ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--net", sys.executable, *sys.argv])
    exit_on_sigterm()
    ip("link", "set", "lo", "up")
    programs = {"Tocsin": None} | {path: path for path in options.beside} | ({"upstream": None} if options.upstream else {})
    for count in options.peers:
        for name in [options.load] if options.load else LOADS:
            with contextlib.ExitStack() as stack:
                clusters = {side: Cluster(stack.enter_context(World(path)), count, LOADS[name], side == "upstream")
                            for side, path in programs.items()}
                measure(clusters, LOADS[name], f"{name}, {count} peers")


if __name__ == "__main__":
    main()
