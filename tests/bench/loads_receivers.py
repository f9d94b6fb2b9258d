# SPDX-License-Identifier: Apache-2.0
"""Notifications to receivers as they are deployed. Each is about a group of one new alert."""

import contextlib
import functools
import http.client
import json
import os
import ssl
import time

import sites
from harness import Alertmanager, turn_quantile, turns, wait_for
from loads_alertmanager import alertmanager, cpu_of, expect, wait_rest, whole_cpu_of
from mail_server import make_certificate
from measuring import Trial, load, memory_mb, peak_mb, run_tool
from receiver import Receiver

NEW_CONNECTIONS = 300
KEPT_ROUNDS, KEPT_PER_ROUND = 100, 20
LONE_ROUNDS, LONE_ALERTS, LONE_PAUSE_SECONDS = 20, 5, 0.15
MANY_RECEIVERS, MANY_GROUPS = 3_000, 5_000
WAITING_GROUPS, WAITING_SECONDS = 15_000, 10
NAMES = {"webhook": "webhook", "slack": "Slack notification with default templates"}


def start(t: Trial, receiver: Receiver, kind: str = "webhook", group_by: str = "...", wait: str = "0s") -> Alertmanager:
    integration = {"webhook": {"url": receiver.url}, "slack": {"api_url": receiver.url, "channel": "#alerts"}}[kind]
    return start_with(t, kind, {"route": {"receiver": "team", "group_by": [group_by], "group_wait": wait},
                                "receivers": [{"name": "team", f"{kind}_configs": [integration]}]})


def start_with(t: Trial, name: str, config: dict) -> Alertmanager:
    am = alertmanager(t, json.dumps(config, indent=1), name)
    am.argv = ["env", f"SSL_CERT_FILE={os.path.join(t.world.folder, 'bundle.crt')}", *am.argv]
    return am.start()


def server_tls(t: Trial, tickets: int = 0) -> ssl.SSLContext:
    """Its CA is added to the system's, in bundle.crt. Without tickets, each handshake is a full one."""
    context = make_certificate(t.world, "receiver", "IP:127.0.0.1")
    context.num_tickets = tickets
    with (open(ssl.get_default_verify_paths().cafile, encoding="utf-8") as system,
          open(os.path.join(t.world.folder, "receiver-ca.crt"), encoding="ascii") as own):
        t.world.write("bundle.crt", system.read() + own.read())
    return context


def notify(am: Alertmanager, receiver: Receiver, count: int) -> None:
    first = receiver.count
    am.post_alerts([sites.pod_alert(number) for number in range(first, first + count)])
    wait_for("the notifications", lambda: receiver.count >= first + count, every=0.005, alive=[am])


def us_per_notification(t: Trial, am: Alertmanager, receiver: Receiver, rounds: int, count: int) -> float:
    def work() -> None:
        for _ in range(rounds):
            notify(am, receiver, count)
        wait_rest(am)

    cpu = cpu_of(am, work)
    expect("failed requests", am.metric("alertmanager_notification_requests_failed_total"), 0)
    t.add_turns(am.address)
    am.kill()
    return cpu / (rounds * count) * 1e6


@load("alertmanager/https-new")
def new_connections(t: Trial) -> None:
    """From a cold start: reading the CAs counts."""
    with Receiver(server_tls(t), closes=True).running() as receiver:
        cpu = us_per_notification(t, start(t, receiver), receiver, 1, NEW_CONNECTIONS)
        t.add("CPU per webhook over HTTPS, system CAs, new connections", "µs", cpu, ratio_most=1)
        t.add_floor(receiver.url, NEW_CONNECTIONS)


@load("alertmanager/https-resumed")
def resumed_sessions(t: Trial) -> None:
    """The first notification gets the ticket, and does not count."""
    with Receiver(server_tls(t, tickets=1), closes=True).running() as receiver:
        am = start(t, receiver)
        notify(am, receiver, 1)
        cpu = us_per_notification(t, am, receiver, 1, NEW_CONNECTIONS)
        t.add("CPU per webhook over HTTPS, new connections to a server that resumes sessions", "µs", cpu, ratio_most=1)
        t.add_floor(receiver.url, NEW_CONNECTIONS)


@load("alertmanager/https-kept")
def kept_connections(t: Trial) -> None:
    """In rounds so small that both sides keep their connections; the first round opens them, and does not count."""
    tls = server_tls(t)
    for kind, name in NAMES.items():
        with Receiver(tls).running() as receiver:
            am = start(t, receiver, kind)
            notify(am, receiver, KEPT_PER_ROUND)
            cpu = us_per_notification(t, am, receiver, KEPT_ROUNDS, KEPT_PER_ROUND)
            t.add(f"CPU per {name} over HTTPS, kept connections", "µs", cpu, ratio_most=0.3)
    with Receiver(tls).running() as receiver:
        t.add_floor(receiver.url, KEPT_ROUNDS * KEPT_PER_ROUND)


def notify_alone(am: Alertmanager, receiver: Receiver, rounds: int) -> None:
    """The pause outlasts the delays with which writes are batched, so that no two notifications share any work."""
    with contextlib.closing(http.client.HTTPConnection(am.address, timeout=10)) as sender:
        for first in range(receiver.count, receiver.count + rounds):
            alerts = [sites.pod_alert(first * LONE_ALERTS + i, incident=str(first)) for i in range(LONE_ALERTS)]
            sender.request("POST", "/api/v2/alerts", json.dumps(alerts), {"Content-Type": "application/json"})
            sender.getresponse().read()
            time.sleep(LONE_PAUSE_SECONDS)
            wait_for("the notification", lambda: receiver.count > first, alive=[am])


@load("alertmanager/lone")
def lone_notification(t: Trial) -> None:
    """From the POST of five new alerts until their notification is logged. The first opens the connection."""
    tls = server_tls(t)
    for kind, name in NAMES.items():
        with Receiver(tls).running() as receiver:
            am = start(t, receiver, kind, group_by="incident", wait="20ms")
            notify_alone(am, receiver, 1)
            cpu = whole_cpu_of([am], functools.partial(notify_alone, am, receiver, LONE_ROUNDS))
            expect("notifications", receiver.count, 1 + LONE_ROUNDS)
            t.add(f"CPU for five new alerts and their {name}", "µs", cpu / LONE_ROUNDS * 1e6, ratio_most=0.5)
            am.kill()
    if t.side == "ours":
        with Receiver(tls).running() as receiver:
            floor = run_tool(t.world, "bare", receiver.url, LONE_ROUNDS, f"{t.world.folder}/journal")
        t.add("floor: CPU of a bare program for the request and its four syncs", "µs", float(floor))


@load("alertmanager/waiting")
def waiting(t: Trial) -> None:
    with Receiver(delay=1).running() as receiver:
        am = start(t, receiver)
        sites.post(am, WAITING_GROUPS)
        wait_for("the first responses", lambda: receiver.count >= 100, alive=[am])
        time.sleep(WAITING_SECONDS)
        t.add("peak memory with 15,000 groups for a receiver that takes 1 s", "MB", peak_mb(am), most=64,
              ratio_most=0.2)
        t.add_turns(am.address)
        am.kill()


def start_teams(t: Trial, receiver: Receiver, count: int) -> Alertmanager:
    """Each team has a route and a webhook over HTTPS."""
    names = [f"team-{i}" for i in range(count)]
    return start_with(t, f"am{count}", {
        "route": {"receiver": names[0], "group_by": ["..."], "group_wait": "0s",
                  "routes": [{"matchers": [f'team="{name}"'], "receiver": name} for name in names]},
        "receivers": [{"name": name, "webhook_configs": [{"url": receiver.url + name}]} for name in names]})


def notify_teams(am: Alertmanager, receiver: Receiver, teams: int, groups: int) -> None:
    """All groups are due at once."""
    total = receiver.count + groups
    for first in range(0, groups, 500):
        am.post_alerts([{"labels": {"alertname": "Down", "instance": str(n), "team": f"team-{n % teams}"}}
                        for n in range(first, first + 500)])
    wait_for("the notifications", lambda: receiver.count >= total, seconds=120, alive=[am])


@load("alertmanager/burst-end", has_peer=False, is_long=True, has_baseline=False)
def end_of_burst(t: Trial) -> None:
    """From the last notification until the connections are closed and their memory is returned."""
    def has_ended() -> bool:
        return all(len(os.listdir(f"/proc/{am.pid}/fd")) < 100 and memory_mb(am) < peak_mb(am) - 50 for am, _ in sites.values())

    with Receiver(server_tls(t), delay=0.2).running() as receiver:
        sites = {}
        for factor in 1, 10:
            am = start_teams(t, receiver, factor * MANY_RECEIVERS)
            notify_teams(am, receiver, factor * MANY_RECEIVERS, factor * MANY_GROUPS)
            sites[factor * MANY_RECEIVERS] = am, turns(am.address)
        wait_for("the end of the bursts", has_ended, seconds=300, every=1)
        for count, (am, before) in sites.items():
            t.add(f"longest event loop iteration with {count:,} receivers", "ms",
                  turn_quantile(1, before, turns(am.address)) * 1e3)
            am.kill()


@load("alertmanager/receivers")
def many_receivers(t: Trial) -> None:
    with Receiver(server_tls(t), delay=0.2).running() as receiver:
        am = start_teams(t, receiver, MANY_RECEIVERS)
        t.add("memory with 3,000 receivers and routes", "MB", memory_mb(am))
        notify_teams(am, receiver, MANY_RECEIVERS, MANY_GROUPS)
        wait_rest(am)
        t.add("peak memory when 5,000 groups notify them at once", "MB", peak_mb(am))
        t.add("memory after that", "MB", memory_mb(am))
        t.add_turns(am.address)
        am.kill()
