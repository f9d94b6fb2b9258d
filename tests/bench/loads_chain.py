# SPDX-License-Identifier: Apache-2.0
"""The whole chain as people deploy it: two vmalerts with the same rules, and three peers."""

import datetime
import functools
import re
import signal
import time

import harness
from datasource import Datasource, vector
from harness import wait_for
from loads_vmalert import rules
from measuring import Stub, Trial, cpu_seconds, load, memory_mb

RULES, SERIES_PER_RULE = 5_000, 4
INTERVAL_SECONDS = 30  # that upstream can keep up with on two CPUs
ROUNDS_PER_CHANGE = 25  # of one of a rule's four series: 1 % of all alerts in each round
WARM_ROUNDS, MEASURED_ROUNDS = 2, 2
PEER_SECONDS_MIN = 300


@functools.cache
def body_of(generation: int) -> bytes:
    instances = [f"10.0.0.{i}" for i in range(1, SERIES_PER_RULE)] + [f"pod-{generation}"]
    return vector(f'{{"__name__":"requests","instance":"{instance}:9100","job":"api"}}' for instance in instances)


def respond(params: dict[str, str]) -> bytes:
    at = params["time"]
    seconds = int(at) if at.isdigit() else int(datetime.datetime.fromisoformat(at).timestamp())
    rule = int(re.findall(r'rule="(\d+)"', params["query"])[0])
    return body_of((seconds // INTERVAL_SECONDS + rule) // ROUNDS_PER_CHANGE)


def start_peers(t: Trial, receiver: Stub) -> list[harness.Alertmanager]:
    config = harness.am_config(f"http://{receiver.address}/hook", group_interval=f"{INTERVAL_SECONDS}s")
    flags = ["--log.level=error", "--cluster.peer-timeout=2s", "--cluster.settle-timeout=1s"]
    peers: list[harness.Alertmanager] = []
    for name in "abc":
        peers.append(t.world.alertmanager(name, config, peers[:1], packaged=bool(t.peer), flags=flags).start())
    wait_for("the cluster", lambda: all(am.is_settled(3) for am in peers), alive=peers)
    return peers


def start_vmalerts(t: Trial, source: Datasource, peers: list[harness.Alertmanager]) -> list[harness.Vmalert]:
    """Both read one file, as replicas do: its path decides when a group is evaluated."""
    vmalerts = [t.world.vmalert(name, rules(RULES, f"{INTERVAL_SECONDS}s"), source.address, [am.address for am in peers],
                                flags=["-loggerLevel=ERROR", "-external.url=http://vmalert"], program=t.peer)
                for name in ("vmalert0", "vmalert1")]
    vmalerts[1].argv[1] = vmalerts[0].argv[1]
    return [v.start() for v in vmalerts]


@load("vmalert/chain", is_long=True)
def chain(t: Trial) -> None:
    if t.peer:  # the load takes longer than the default of --peer-seconds
        signal.alarm(max(signal.alarm(0), PEER_SECONDS_MIN))
    receiver = Stub(t.world)
    with Datasource(respond).running() as source:
        peers = start_peers(t, receiver)
        vmalerts = start_vmalerts(t, source, peers)
        everyone = [*vmalerts, *peers]
        per_round = len(vmalerts) * RULES
        wait_for("the first rounds", lambda: source.queries() >= WARM_ROUNDS * per_round, seconds=120, alive=everyone)
        wait_for("the first notifications", lambda: receiver.other_requests() >= RULES, seconds=120, alive=everyone)
        queries, notifications, before = source.queries(), receiver.other_requests(), [cpu_seconds(p) for p in everyone]
        time.sleep(MEASURED_ROUNDS * INTERVAL_SECONDS)
        rounds = (source.queries() - queries) / per_round
        cpu = [(cpu_seconds(p) - seconds) / rounds for p, seconds in zip(everyone, before)]
        memory = [memory_mb(p) for p in everyone]
        t.add("2 vmalerts, 3 peers, 5,000 rules, 20,000 alerts, 1 % changing: CPU per interval", "s", sum(cpu), ratio_most=0.065)
        t.add("CPU of the vmalerts", "s", sum(cpu[:len(vmalerts)]))
        t.add("memory of all five", "MB", sum(memory), ratio_most=0.15)
        t.add("memory of the vmalerts", "MB", sum(memory[:len(vmalerts)]))
        t.add("evaluations that were done; the ratios hold only near 100", "%", rounds / MEASURED_ROUNDS * 100)
        t.add("notifications per interval", "count", (receiver.other_requests() - notifications) / rounds)
        for process in everyone:
            process.kill()
