# SPDX-License-Identifier: Apache-2.0
"""alertmanager's rows. Work is counted at the server or at the stub, not where it is offered."""

import statistics
import subprocess
import time
from collections.abc import Callable, Sequence

import harness
import sites
from harness import Alertmanager, wait_for
from measuring import Stub, Trial, core_thread_seconds, cpu_seconds, load, memory_mb, peak_mb, start_seconds

GROWTH_MOST = 1.5
REST_SECONDS, REST_CPU_SECONDS = 0.2, 0.005
FIRING_SINCE = int(time.time()) - 60
FINDS_ONE = "?filter=instance%3D%2210.0.3.7:9100%22"


def alertmanager(t: Trial, config: str, name: str = "am", cluster: bool = False) -> Alertmanager:
    am = t.world.alertmanager(name, config, cluster=cluster, packaged=bool(t.peer), flags=["--log.level=error"])
    am.argv[0] = t.peer or am.argv[0]
    return am


def expect(what: str, found: float, wanted: float) -> None:
    if found != wanted:
        raise harness.Failure(f"{what}: {found:g} instead of {wanted:g}")


def cpu_of(am: Alertmanager, work: Callable[[], object]) -> float:
    before = cpu_seconds(am)
    work()
    return cpu_seconds(am) - before


def settled_cpu(members: Sequence[Alertmanager]) -> float:
    """Their CPU seconds once they have done all deferred work: flushes, snapshots, replication and the history."""
    def rested_cpu() -> float:
        before = sum(map(cpu_seconds, members))
        time.sleep(REST_SECONDS)
        after = sum(map(cpu_seconds, members))  # before the scrape, which is no part of a load
        is_resting = after - before < REST_CPU_SECONDS * len(members)
        return after if is_resting and not any(am.metric("tocsin_history_events_queued") for am in members) else 0

    return wait_for("rest", rested_cpu, seconds=300, every=0, alive=members)


def wait_rest(*members: Alertmanager) -> None:
    settled_cpu(members)


def whole_cpu_of(members: Sequence[Alertmanager], work: Callable[[], object]) -> float:
    """The CPU seconds of the work and of all that it causes later."""
    wait_rest(*members)
    before = sum(map(cpu_seconds, members))
    work()
    return settled_cpu(members) - before


def post_us(am: Alertmanager, alerts: int, rounds: int = 1, start: int = FIRING_SINCE) -> float:
    """CPU per alert. A resend keeps its start; another start is a second sender's, and is written to the disk once."""
    before = am.metric("alertmanager_alerts_received_total")
    cpu = whole_cpu_of([am], lambda: sites.post(am, alerts, rounds=rounds, start=start))
    expect("alerts received", am.metric("alertmanager_alerts_received_total") - before, alerts * rounds)
    return cpu / (alerts * rounds) * 1e6


def listed(am: Alertmanager, query: str = "") -> int:
    return am.get("/api/v2/alerts" + query, timeout=120).body.count(b'"fingerprint"')


def wait_messages(am: Alertmanager, hook: Stub, count: int) -> None:
    wait_for(f"{count} messages", lambda: hook.other_requests() >= count, seconds=300, alive=[am])


# ---- many alerts -------------------------------------------------------------------------------

@load("alertmanager/10k")
def few(t: Trial) -> None:
    am = alertmanager(t, sites.config()).start()
    t.add("CPU per first arrival (Tocsin: durable and in the history)", "µs", post_us(am, 10_000), ratio_most=0.25)
    t.add("CPU per resent alert", "µs", post_us(am, 10_000, rounds=5 if t.peer else 50), ratio_most=0.024)
    t.add_turns(am.address)


@load("alertmanager/senders")
def senders(t: Trial) -> None:
    """So many connections that most are served by other loops than the core thread's."""
    am = alertmanager(t, sites.config()).start()
    sites.post(am, 10_000)
    wait_rest(am)
    rounds, core, began = 5 if t.peer else 200, core_thread_seconds(am), time.monotonic()
    cpu = cpu_of(am, lambda: sites.post(am, 10_000, rounds=rounds, connections=64))
    t.add("alerts resent over 64 connections", "1/s", rounds * 10_000 / (time.monotonic() - began))
    t.add("CPU per alert", "µs", cpu / (rounds * 10_000) * 1e6)
    if not t.peer:
        t.add("of that on the core thread", "%", (core_thread_seconds(am) - core) / cpu * 100)
    t.add_turns(am.address)


@load("alertmanager/100k")
def many(t: Trial) -> None:
    am = alertmanager(t, sites.config()).start()
    rounds = 1 if t.peer else 5
    t.add("CPU per first arrival (Tocsin: durable and in the history)", "µs", post_us(am, 100_000), ratio_most=0.25)
    t.add("CPU per resent alert", "µs", post_us(am, 100_000, rounds), ratio_most=0.02)
    t.add("memory", "MB", memory_mb(am), ratio_most=0.15)
    expect("history events dropped", am.metric("tocsin_history_events_dropped_total"), 0)
    t.add("listing of all", "s", statistics.median(sites.get(am, rounds=rounds)), ratio_most=0.045)
    t.add("listing with a matcher that finds one", "s", statistics.median(sites.get(am, FINDS_ONE, 5)),
          ratio_most=0.012)
    t.add_turns(am.address)
    expect("alerts found", listed(am, FINDS_ONE), 1)
    expect("alerts listed", listed(am), 100_000)


@load("alertmanager/1m", is_long=True)
def million(t: Trial) -> None:
    am = alertmanager(t, sites.config()).start()
    first = post_us(am, 1_000_000)
    again = post_us(am, 1_000_000)
    t.add("CPU per resent alert", "µs", again, most=2)
    t.add("memory", "MB", memory_mb(am), most=400)
    if not t.peer:
        t.add("first arrivals that the history's queue has no room for", "%",
              am.metric("tocsin_history_events_dropped_total") / 1_000_000 * 100)
    t.add("CPU per first post of a second sender", "µs", post_us(am, 1_000_000, start=FIRING_SINCE + 30))
    t.add_turns(am.address)
    am.kill()
    firsts = []  # One post of 10,000 alerts is too short to be measured once.
    for i in range(7):
        small = alertmanager(t, sites.config(), f"small{i}").start()
        firsts.append(post_us(small, 10_000))
    t.add("CPU per first arrival", "µs", first)
    t.add("CPU per first arrival, against 10,000", "×", first / statistics.median(firsts), most=GROWTH_MOST)
    t.add("CPU per resent alert, against 10,000", "×", again / post_us(small, 10_000, 20), most=GROWTH_MOST)


# ---- many silences, rules, routes, groups ------------------------------------------------------

@load("alertmanager/silences")
def silences(t: Trial) -> None:
    costs = []
    for count, target in ((1_000, {"ratio_most": 0.015}), (10_000, {"most": 0.2})):  # the peer is cut off at 10,000
        am = alertmanager(t, sites.config(), f"am{count}").start()
        sites.post(am, 10_000)
        making = whole_cpu_of([am], lambda: sites.post_silences(am, count))
        listing = cpu_of(am, lambda: sites.get(am))
        t.add(f"CPU of the first listing of 10,000 alerts after {count:,} with expressions", "s", listing, **target)
        t.add_turns(am.address)
        expect("alerts silenced", listed(am, "?active=false"), 256)
        costs.append((making + listing) / count)
        am.kill()
    t.add("CPU per silence, created and applied, 10,000 against 1,000", "×", costs[1] / costs[0], most=GROWTH_MOST)


@load("alertmanager/growth", has_peer=False)
def growth(t: Trial) -> None:
    def per_alert(rules: int = 0, routes: int = 0) -> float:
        am = alertmanager(t, sites.config(rules=rules, routes=routes), f"am{rules}-{routes}").start()
        sites.post_sources(am, rules)
        cpu = whole_cpu_of([am], lambda: (sites.post(am, 30_000), sites.get(am)))
        t.add_turns(am.address)
        return cpu / 30_000

    def per_group(groups: int) -> float:
        hook = Stub(t.world)
        am = alertmanager(t, sites.config(hook, "group"), f"am{groups}").start()
        cpu = whole_cpu_of([am], lambda: (sites.post(am, groups, groups=groups), wait_messages(am, hook, groups)))
        t.add_turns(am.address)
        return cpu / groups

    for name, cost, most in (("group created and notified, 10,000", per_group, GROWTH_MOST),
                             ("alert accepted and listed, 10,000 inhibition rules", lambda n: per_alert(rules=n), GROWTH_MOST),
                             ("alert accepted and listed, 10,000 routes", lambda n: per_alert(routes=n), None)):
        t.add(f"CPU per {name} against 1,000", "×", cost(10_000) / cost(1_000), most=most)


@load("alertmanager/busy", has_peer=False)
def busy(t: Trial) -> None:
    """All that a turn of the loop may have to look at."""
    hook = Stub(t.world)
    am = alertmanager(t, sites.config(hook, "group", wait=2, rules=1_000)).start()
    sites.post_silences(am, 1_000)
    sites.post_sources(am, 1_000)
    sites.post(am, 100_000, groups=10_000, rounds=4, age=1)
    wait_messages(am, hook, 10_000 - 256)
    expect("a reload's status", harness.request("POST", am.address, "/-/reload").status, 200)
    expect("alerts in groups", listed(am, "/groups"), 101_000)
    t.add_turns(am.address)


# ---- messages ----------------------------------------------------------------------------------

@load("alertmanager/flush")
def flush(t: Trial) -> None:
    for wait in (10, 30) if t.peer else (3, 10, 30):  # until all alerts are there before the first message
        hook = Stub(t.world)
        am = alertmanager(t, sites.config(hook, "group", wait), f"am{wait}").start()
        due = time.monotonic() + wait
        sites.post(am, 100_000, groups=200, age=1)
        wait_rest(am)
        if time.monotonic() < due and not hook.other_requests():
            break
        am.kill()
    cpu = cpu_of(am, lambda: (wait_messages(am, hook, 200), wait_rest(am)))
    t.add("CPU per alert of 200 notifications with 500 each", "µs", cpu / 100_000 * 1e6, ratio_most=0.23)
    t.add("peak memory", "MB", peak_mb(am), most=100)
    t.add_turns(am.address)


def replicates_alerts(t: Trial) -> bool:
    """Neither upstream nor a baseline from an earlier release does."""
    done = subprocess.run([alertmanager(t, sites.config(), "help").argv[0], "--help"], capture_output=True, text=True)
    return "cluster.replicate-alerts" in done.stdout + done.stderr


def cluster_of_three(t: Trial, config: str, names: str = "abc", flags: Sequence[str] = ()) -> list[Alertmanager]:
    sender, *_ = members = [alertmanager(t, config, name, True) for name in names]
    for am in members:
        am.introduce([sender] * (am is not sender))
        am.argv += ["--cluster.peer-timeout=1s", "--cluster.settle-timeout=1s", *flags]
        am.start()
    wait_for("the cluster", lambda: all(am.is_settled(3) for am in members), alive=members)
    return members


def entries_merged(members: list[Alertmanager]) -> float:
    return min(am.metric("alertmanager_nflog_gossip_messages_propagated_total") for am in members)


@load("alertmanager/storm")
def storm(t: Trial) -> None:
    """One of three members tells 10,000 groups: from its first message until the others have all entries."""
    hook = Stub(t.world)
    flags = ["--no-cluster.replicate-alerts"] * replicates_alerts(t)  # the others get only the log entries
    sender, *others = members = cluster_of_three(t, sites.config(hook, "group", wait=3), flags=flags)
    sites.post(sender, 10_000, groups=10_000, age=1)
    wait_for("the first message", hook.other_requests, every=0, alive=members)
    began, merged = time.monotonic(), 0.0
    wait_for("the last message", lambda: hook.other_requests() >= 10_000, every=0.005, alive=members)
    told = time.monotonic()
    while merged < 10_000 and time.monotonic() < told + 5:
        time.sleep(0.005)
        merged = entries_merged(others)
    t.add("log entries of 10,000 groups that reach both other peers", "1/s", merged / (time.monotonic() - began),
          ratio_least=90)
    if merged >= 10_000:
        t.add("from the last notification until they have the last entry", "ms", (time.monotonic() - told) * 1e3)
    for am in members:
        t.add_turns(am.address)


# ---- starts ------------------------------------------------------------------------------------

@load("alertmanager/restart", has_peer=False)
def restart(t: Trial) -> None:
    """Upstream keeps no alerts."""
    hook = Stub(t.world)
    am = alertmanager(t, sites.config(hook, "group")).start()
    sites.post(am, 100_000, groups=100_000)
    wait_messages(am, hook, 100_000)
    wait_rest(am)
    for how, end in (("kill -9", am.kill), ("SIGTERM", am.stop)):
        end()
        t.add(f"until ready with 100,000 alerts and log entries, after {how}", "s", start_seconds(am), most=0.3)
        expect("alerts restored", am.metric("tocsin_alerts_stored"), 100_000)
        wait_rest(am)
        t.add_turns(am.address)


@load("alertmanager/idle")
def idle(t: Trial) -> None:
    t.add_idle(alertmanager(t, sites.config()))
