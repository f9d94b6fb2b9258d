# SPDX-License-Identifier: Apache-2.0
"""Where the processes of one side run: on the loopback interface, or each in a network namespace behind a packet filter."""

import ctypes
import os
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from harness import Process, World, wait_for
from plan import EVALUATORS, PEERS

CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
TOOLS = ("ip", "nft", "nsenter", "unshare")


class Host(NamedTuple):
    name: str
    ip: str
    prefix: tuple[str, ...] = ()  # of a command that runs there


class Loopback:
    services_ip = script_ip = "127.0.0.1"

    def host(self, name: str) -> Host:
        return Host(name, "127.0.0.1")


def run_ip(*commands: str, prefix: Sequence[str] = ()) -> None:
    subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True)


def become_router() -> None:
    """Moves this process, which must have one thread, into an empty network namespace."""
    user, group = os.geteuid(), os.getegid()
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET | (CLONE_NEWUSER if user else 0)):
        raise OSError(ctypes.get_errno(), "network faults need root or user namespaces")
    if user:
        for name, text in (("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1")):
            Path("/proc/self", name).write_text(text)
    run_ip("link set lo up")
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


class Namespaces:
    """Requires become_router(). The trial's API requests come from the router's end of each link, which no fault affects."""

    def __init__(self, world: World, number: int):
        self.world, self.number = world, number
        self.services_ip, self.script_ip = f"10.{number}.99.1", f"10.{number}.99.2"
        run_ip(f"address add {self.services_ip} dev lo", f"address add {self.script_ip} dev lo")
        self.hosts = {name: self.add_host(name, f"10.{number}.{i}") for i, name in enumerate(PEERS + EVALUATORS)}

    def host(self, name: str) -> Host:
        return self.hosts[name]

    def add_host(self, name: str, subnet: str) -> Host:
        holder = Process(self.world, f"{name}-namespace", ["unshare", "--net", "sleep", "infinity"], ours=False).start()
        path, link = f"/proc/{holder.pid}/ns/net", f"{name}-{self.number}"
        wait_for(f"the namespace of {name}", lambda: os.readlink(path) != os.readlink("/proc/self/ns/net"), alive=[holder])
        host = Host(name, f"{subnet}.2", ("nsenter", f"--net={path}"))
        run_ip(f"link add name {link} type veth peer name eth0 netns {holder.pid}", f"address add {subnet}.1/24 dev {link}",
               f"link set {link} up")
        run_ip("link set lo up", f"address add {host.ip}/24 dev eth0", "link set eth0 up", f"route add default via {subnet}.1",
               prefix=host.prefix)
        return host

    def rules(self, fault: str, victim: str) -> list[str]:
        """They act in the router, so that a dropped packet gives its sender no error."""
        def drop(sources: list[str], targets: list[str], condition: str = "") -> list[str]:
            return [f"ip saddr {{ {', '.join(sources)} }} ip daddr {{ {', '.join(targets)} }} {condition} drop"]

        def cut(these: list[str], those: list[str], condition: str = "") -> list[str]:
            return drop(these, those, condition) + drop(those, these, condition)

        peer, others = [self.hosts[victim].ip], [self.hosts[name].ip for name in PEERS if name != victim]
        near, far = [self.hosts[EVALUATORS[0]].ip], [self.hosts[EVALUATORS[1]].ip, self.script_ip]
        services = [self.services_ip]
        return {"isolated-peer": cut(peer, others + near + far + services),
                "isolated-machine": cut(peer + near, others + far + services),
                "gossip-cut": cut(peer, others),
                "two-zones": cut(peer + near, others + far),
                "udp-blocked": cut(peer, others, "meta l4proto udp"),
                "one-way": drop(peer, others),
                "packet-loss": drop(peer, others, "numgen random mod 100 < 30"),
                "senders-miss-one": cut(near + far, peer),
                "senders-reach-one": cut(near + far, others),
                "receivers-unreachable": cut(peer, services)}[fault]

    def filter(self, rules: list[str]) -> None:
        """Replaces this side's rules."""
        table, body = f"table ip side{self.number}", "\n".join(rules)
        chains = "".join(f"chain on_{hook} {{ type filter hook {hook} priority 0\n{body}\n}}\n"
                         for hook in ("input", "forward", "output"))
        subprocess.run(["nft", "-f", "-"], input=f"{table}\ndelete {table}\n{table} {{\n{chains}}}\n", text=True, check=True)
