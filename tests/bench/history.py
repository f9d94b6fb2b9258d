#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the history: recording events, querying them, and what resends cost with and without it.

    TOCSIN_BIN=build/release/bin tests/bench/history.py [events]

The events are recorded through the API. The last 29th of the recording stands for the last day of a month.
"""

import json
import os
import statistics
import sys
import time
import urllib.parse

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from harness import World, am_config, rfc3339, wait_for  # noqa: E402

ALERTS, POST_SIZE = 10000, 500
QUERIES = {
    "no filter": "",
    "one alert name": "filter=alertname=Rule7",
    "one instance": "filter=instance=host-4321:9100",
    "regular expression": "filter=" + urllib.parse.quote("instance=~host-432.:9100"),
    "no match": "filter=instance=absent",
    "notifications of one instance": "filter=instance=host-4321:9100&kind=delivered,failed",
}


def bodies(**times):
    alerts = [{"labels": {"alertname": f"Rule{i % 200}", "instance": f"host-{i}:9100", "job": "node", "cluster": f"eu-{i % 4}",
                          "severity": "warning", "team": f"team-{i % 20}"},
               "annotations": {"summary": f"The disk of host-{i} is almost full"}, **times} for i in range(ALERTS)]
    return [json.dumps(alerts[at:at + POST_SIZE]).encode() for at in range(0, ALERTS, POST_SIZE)]


def post(am, posts):
    for body in posts:
        am.post_alerts(body, headers={"Content-Type": "application/json"})


def await_writes(am):
    wait_for("the history's writes", lambda: am.metric("tocsin_history_events_queued") == 0, seconds=600, alive=[am])


def record(am, count):
    cpu = am.cpu_seconds()
    while am.metric("tocsin_history_events_written_total") < count:
        start = rfc3339()
        post(am, bodies(startsAt=start, endsAt=rfc3339(3600)))
        post(am, bodies(startsAt=start, endsAt=rfc3339()))
        await_writes(am)
    written = am.metric("tocsin_history_events_written_total")
    print(f"recorded {written:.0f} events: {(am.cpu_seconds() - cpu) / written * 1e6:.0f} µs of CPU each, posts included; "
          f"{am.metric('tocsin_history_events_dropped_total'):.0f} dropped")


def milliseconds(am, path):
    began = time.perf_counter()
    reply = am.get("/api/v2/history" + path)
    assert reply.status == 200, reply.text
    return (time.perf_counter() - began) * 1000


def query(am, since):
    paths = {f"page, {name}": f"?from={since}&{text}" for name, text in QUERIES.items()}
    paths |= {"summary": f"/summary?from={since}",
              "summary, one alert name": f"/summary?from={since}&{QUERIES['one alert name']}"}
    for name, path in paths.items():
        print(f"  {name:36} {statistics.median(milliseconds(am, path) for _ in range(9)):7.1f} ms")


def resend(peers):
    posts, costs = bodies(startsAt=rfc3339(), endsAt=rfc3339(3600)), {am: [] for am in peers}
    for am in peers:
        post(am, posts)
        await_writes(am)
    for _ in range(7):
        for am in peers:
            cpu = am.cpu_seconds()
            post(am, posts * 50)
            costs[am].append(am.cpu_seconds() - cpu)
    with_history, without = (statistics.median(costs[am]) / (50 * ALERTS) * 1e6 for am in peers)
    print(f"\nCPU per resend: {with_history:.2f} µs with the history, {without:.2f} µs without: {with_history / without:.2f}")


def main():
    with World() as world:
        config = am_config(world.sink().url("a"), group_interval="10s", only_url=True)
        am = world.alertmanager("first", config, cluster=False).start()
        began = time.time()
        record(am, int(sys.argv[1]) if len(sys.argv) > 1 else 1000000)
        ended = time.time()
        for name, since in ("the last 29th", ended - (ended - began) / 29), ("all events", began):
            print(f"\n{name}, median of 9:")
            query(am, since)
        am.stop()
        print(f"\n{os.path.getsize(os.path.join(am.data, 'history.db')) / 2**20:.0f} MiB")
        with_history, without = (world.alertmanager(name, config, cluster=False, flags=[f"--history.retention={retention}"])
                                 for name, retention in (("with", "30d"), ("without", "0")))
        os.makedirs(with_history.data)
        os.rename(os.path.join(am.data, "history.db"), os.path.join(with_history.data, "history.db"))
        resend([with_history.start(), without.start()])


if __name__ == "__main__":
    main()
