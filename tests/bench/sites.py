# SPDX-License-Identifier: Apache-2.0
"""Alertmanagers with as many groups, routes, inhibition rules and silences as a load asks for.

The alerts are load.c's: instance is 10.x.y.z:9100, counted up from 0, team one of storage-0 … storage-19.
"""

import contextlib
import http.client
import json
from concurrent.futures import ThreadPoolExecutor

import harness
from measuring import Stub, run_tool


def config(hook: Stub | None = None, group_by: str = "alertname", wait: int = 0, rules: int = 0,
           routes: int = 0) -> str:
    """Without a hook nobody is told. Every other route has an expression."""
    ways = [f'team="storage-{i}"' if i % 2 else f'team=~"(storage|disks)-{i}"' for i in reversed(range(routes))]
    return json.dumps({
        "route": {"receiver": "team", "group_by": [group_by], "group_wait": f"{wait}s",
                  "routes": [{"matchers": [way]} for way in ways]},
        "receivers": [{"name": "team", "webhook_configs": [{"url": f"http://{hook.address}/"}] if hook else []}],
        "inhibit_rules": [{"source_matchers": [f'alertname="Source{i}"'], "target_matchers": [f'team="storage-{i}"'],
                           "equal": ["cluster"]} for i in range(rules)]}, indent=1)


def post(am: harness.Alertmanager, alerts: int, **options: int) -> None:
    """The options are load.c's."""
    flags = [word for name, value in options.items() for word in ("--" + name.replace("_", "-"), value)]
    run_tool(am.world, "load", "post", am.address, "--alerts", alerts, *flags)


def get(am: harness.Alertmanager, query: str = "", rounds: int = 1) -> list[float]:
    """The seconds of each listing."""
    lines = run_tool(am.world, "load", "get", am.address, "--path", "/api/v2/alerts" + query, "--rounds", rounds)
    return [float(line.split()[2]) for line in lines.splitlines()]


def episodes(am: harness.Alertmanager) -> int:
    """How many the history has."""
    return sum(bucket["episodes"] for bucket in am.get("/api/v2/history/summary", timeout=60).json()["buckets"])


def post_sources(am: harness.Alertmanager, rules: int) -> None:
    """One for each rule, in another cluster than the alerts: all is looked up, and nothing is held back."""
    for first in range(0, rules, 250):
        am.post_alerts([harness.alert(f"Source{i}", 3600, cluster="other")
                        for i in range(first, min(first + 250, rules))])


def post_some_silences(am: harness.Alertmanager, numbers: range) -> None:
    with contextlib.closing(http.client.HTTPConnection(am.address, timeout=60)) as connection:
        for i in numbers:
            matcher = {"name": "instance", "value": f"10[.]{9 if i else 0}[.]{i}[.].*", "isRegex": True}
            connection.request("POST", "/api/v2/silences", json.dumps({
                "matchers": [matcher], "startsAt": harness.rfc3339(), "endsAt": harness.rfc3339(3600),
                "createdBy": "bench", "comment": "being replaced"}), {"Content-Type": "application/json"})
            reply = connection.getresponse()
            if b"silenceID" not in reply.read():
                raise harness.Failure(f"{am.name} answered {reply.status} to a silence")


def post_silences(am: harness.Alertmanager, count: int, senders: int = 16) -> None:
    """Each has an expression of its own that needs an automaton. One of them silences 256 alerts."""
    with ThreadPoolExecutor(senders) as pool:
        list(pool.map(lambda first: post_some_silences(am, range(first, count, senders)), range(senders)))
