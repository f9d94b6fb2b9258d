# SPDX-License-Identifier: Apache-2.0
"""The rows of three alertmanager peers that replicate alerts and silences."""

import random
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import harness
import sites
from harness import Alertmanager, wait_for
from loads_alertmanager import alertmanager, cluster_of_three, expect, listed, replicates_alerts, wait_rest, whole_cpu_of
from measuring import Trial, load, run_tool

ALERTS = 100_000
NEW_ALERTS = 10_000
SILENCES = 10_000
LATENCY_SAMPLES = 300
RESEND_ROUNDS = 8


def wait_count(peers: list[Alertmanager], metric: str, count: int) -> None:
    for am in peers:
        wait_for(f"{metric} of {am.name} to reach {count}", lambda: am.metric(metric) >= count, seconds=300,
                 every=0.02, alive=peers)


def replication_seconds(peers: list[Alertmanager], number: int) -> float:
    """From before the POST to one peer until the others have listed the alert."""
    first = peers[number % len(peers)]
    began = time.monotonic()
    first.post_alerts([harness.alert("New", 3600, instance=f"new{number}")])
    for am in peers:
        if am is not first:
            wait_for(f"{am.name} to list the alert", lambda: listed(am, f"?filter=instance%3Dnew{number}"), every=0.0005)
    return time.monotonic() - began


@load("alertmanager/replication", has_peer=False)
def replication(t: Trial) -> None:
    if not replicates_alerts(t):
        return
    peers = cluster_of_three(t, sites.config())
    sites.post(peers[0], ALERTS)
    wait_count(peers, "tocsin_alerts_stored", ALERTS)
    wait_rest(*peers)
    samples = []
    for number in range(LATENCY_SAMPLES):
        time.sleep(random.uniform(0, 0.02))  # so that no sample follows a peer's timer
        samples.append(replication_seconds(peers, number))
    t.add("a new alert from its POST to one peer until all list it, p99", "ms",
          statistics.quantiles(samples, n=100, method="inclusive")[-1] * 1e3, most=100)

    sites.post_silences(peers[0], 1_000)
    t.add_turns(peers[-1].address)
    peers.pop().stop()
    wait_rest(*peers)
    new = alertmanager(t, sites.config(), "new", cluster=True)
    new.introduce(peers)
    began = time.monotonic()
    new.start()
    wait_count([new], "tocsin_alerts_stored", ALERTS + LATENCY_SAMPLES)
    wait_count([new], "alertmanager_silences", 1_000)
    t.add("a new peer from its start until it has 100,000 alerts and 1,000 silences", "s", time.monotonic() - began,
          most=5)
    for am in *peers, new:
        t.add_turns(am.address)
    expect("alerts listed by the new peer", listed(new), ALERTS + LATENCY_SAMPLES)


def send_to_all(peers: list[Alertmanager], alerts: int, start: int) -> float:
    """The CPU seconds of all peers, including what they exchange afterwards."""
    return whole_cpu_of(peers, lambda: [sites.post(am, alerts, start=start) for am in peers])


def send_at_once(peers: list[Alertmanager], alerts: int, start: int) -> float:
    with ThreadPoolExecutor(len(peers)) as pool:
        return whole_cpu_of(peers, lambda: list(pool.map(lambda am: sites.post(am, alerts, start=start), peers)))


@load("alertmanager/new-alerts")
def new_alerts(t: Trial) -> None:
    """Each peer gets each alert, as from vmalert or Prometheus."""
    for title, names, send in (("posted to one peer after the other", "abc", send_to_all),
                               ("posted to all peers at once", "def", send_at_once)):
        peers = cluster_of_three(t, sites.config(), names)
        cpu = send(peers, NEW_ALERTS, int(time.time()))
        t.add(f"CPU per new alert and peer, {title}", "µs", cpu / (NEW_ALERTS * len(peers)) * 1e6, ratio_most=0.25)
        for am in peers:
            expect("alerts listed", listed(am), NEW_ALERTS)
            if not t.peer:
                expect("episodes in the history", sites.episodes(am), NEW_ALERTS)
            t.add_turns(am.address)
        for am in peers:
            am.kill()


@load("alertmanager/resends", has_peer=False)
def resends(t: Trial) -> None:
    """Two clusters take turns, so that a change in the machine's speed affects both."""
    if not replicates_alerts(t):
        return
    on = cluster_of_three(t, sites.config())
    off = cluster_of_three(t, sites.config(), "def", ["--no-cluster.replicate-alerts"])
    start = int(time.time()) - 60
    _first_arrival, *rounds = [[send_to_all(peers, ALERTS, start) for peers in (on, off)] for _ in range(1 + RESEND_ROUNDS)]
    cpu_on, cpu_off = map(sum, zip(*rounds))
    t.add("CPU of three peers per alert resent to all", "µs", cpu_on / (RESEND_ROUNDS * ALERTS) * 1e6)
    t.add("the same against replication off", "×", cpu_on / cpu_off, most=1.2)
    for am in on + off:
        expect("alerts received", am.metric("alertmanager_alerts_received_total"), (1 + RESEND_ROUNDS) * ALERTS)
    for am in on:
        t.add_turns(am.address)


@load("alertmanager/large-silences")
def large_silences(t: Trial) -> None:
    first, *others = peers = cluster_of_three(t, sites.config())
    for am in peers:
        sites.post(am, ALERTS)
    wait_rest(*peers)
    output = run_tool(t.world, "load", "silence", first.address, "--silences", SILENCES, "--connections", 64)
    posted = time.monotonic()
    began = posted - float(output.split()[2])  # the tool builds its requests first
    wait_count(others, "alertmanager_silences", SILENCES)
    arrived = time.monotonic()
    t.add("10,000 silences of 2 KB from the first POST until the other peers have all", "s", arrived - began, most=2)
    t.add("of that after the last response", "s", arrived - posted)
    for am in peers:
        t.add_turns(am.address)
