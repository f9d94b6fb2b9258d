# SPDX-License-Identifier: Apache-2.0
"""What alertmanager writes to its disk on an ordinary day, and how much of it the history keeps."""

import itertools
import json
import os
import pathlib
import random
import re
import time

import harness
import sites
from harness import Alertmanager, rfc3339
from loads_alertmanager import alertmanager, expect, wait_messages, wait_rest
from measuring import Stub, Trial, load, run_tool

RULES, FIRING = 50, 500
MINUTE_SECONDS = 2  # a minute of the site takes this long
WARM_MINUTES, MINUTES = 5, 15  # the second is one --data.maintenance-interval
# A tenth of the chart's volume of 1 GiB, without the 16 MiB of SQLite's log.
CHART_HISTORY_BYTES = 2**30 // 10 - 16 * 2**20


def new_alert(rule: int, number: int) -> dict:
    instance = f"10.0.{number >> 8}.{number & 255}"
    return {"labels": {"alertname": f"HighErrorRate{rule}", "cluster": "eu-west-1", "instance": instance + ":9100",
                       "job": "node-exporter", "severity": "critical", "team": f"storage-{rule % 20}"},
            "annotations": {"summary": f"error rate of {instance} is above 5%",
                            "runbook": "https://runbooks.example.org/high-error-rate"},
            "startsAt": rfc3339(), "endsAt": rfc3339(240), "generatorURL": f"http://vmalert.example.org/alert?id={number}"}


# ---- bytes written -----------------------------------------------------------------------------

def site_seconds(minutes: float) -> str:
    return f"{minutes * MINUTE_SECONDS * 1000:.0f}ms"


def written_bytes(am: Alertmanager) -> int:
    """Those of all threads but the history's."""
    threads = [t for t in pathlib.Path(f"/proc/{am.pid}/task").iterdir() if (t / "comm").read_text() != "work-database\n"]
    return sum(int(re.findall(r"^write_bytes: (\d+)", (t / "io").read_text(), re.M)[0]) for t in threads)


class Site:
    """Each rule posts its alerts once a minute. In each minute two rules get a new alert, and two others resolve one."""

    def __init__(self, am: Alertmanager, has_values: bool):
        self.am, self.has_values = am, has_values
        self.random, self.numbers = random.Random(1), itertools.count()
        self.rules = [[new_alert(rule, next(self.numbers)) for _ in range(FIRING // RULES)] for rule in range(RULES)]

    def evaluate(self, rule: int, change: str | None) -> None:
        alerts = self.rules[rule]
        resolved = [alerts.pop(0) | {"endsAt": rfc3339()}] if change == "resolves" else []
        if change == "fires":
            alerts.append(new_alert(rule, next(self.numbers)))
        for alert in alerts:
            alert["endsAt"] = rfc3339(240)
            if self.has_values:
                alert["annotations"]["description"] = f"{self.random.uniform(5, 20):.4g}% of the requests fail"
        self.am.post_alerts(alerts + resolved)

    def run(self, minutes: int) -> None:
        began = time.monotonic()
        for minute in range(minutes):
            changes = dict(zip(self.random.sample(range(RULES), 4), ("fires", "resolves") * 2))
            for rule in range(RULES):
                time.sleep(max(0.0, began + (minute + rule / RULES) * MINUTE_SECONDS - time.monotonic()))
                self.evaluate(rule, changes.get(rule))


def megabytes_a_day(t: Trial, has_values: bool) -> float:
    """Without the history. The site's clock runs faster, and so do the default timers of the route and of the snapshots."""
    config = json.loads(sites.config(Stub(t.world)))
    config["route"] |= {"group_wait": site_seconds(0.5), "group_interval": site_seconds(5),
                        "repeat_interval": site_seconds(240)}
    am = alertmanager(t, json.dumps(config), f"am{has_values:d}")
    am.argv.append("--data.maintenance-interval=" + site_seconds(MINUTES))
    site = Site(am.start(), has_values)
    site.run(WARM_MINUTES)
    before = written_bytes(am)
    site.run(MINUTES)
    written = written_bytes(am) - before
    if not written:
        raise harness.Failure(f"the file system of {am.data} counts no writes")
    am.kill()
    return written * (24 * 60 / MINUTES) / 2**20


@load("alertmanager/written", has_peer=False, is_long=True)
def written(t: Trial) -> None:
    history = int(run_tool(t.world, "month", t.world.folder)) / 2**20
    t.add("written a day with 500 firing alerts and two new ones a minute", "MB", megabytes_a_day(t, False) + history,
          most=100)
    t.add("the same if an annotation holds a value", "MB", megabytes_a_day(t, True) + history, most=100)
    t.add("of that by the history, on its 32nd day", "MB", history)


# ---- bytes kept --------------------------------------------------------------------------------

@load("alertmanager/history-size", has_peer=False)
def history_size(t: Trial) -> None:
    """Each alert has new labels and a group of its own, and is notified as firing and as resolved.

    Starts, ends and notifications alternate as on a real day, which decides how full the pages are.
    """
    count, overlap = 4_000, 200
    hook = Stub(t.world)
    config = json.loads(sites.config(hook, "instance"))
    config["route"]["group_interval"] = "50ms"
    am = alertmanager(t, json.dumps(config)).start()
    alerts = [new_alert(number % RULES, number) for number in range(count)]
    for starts, ends in zip(alerts + [None] * overlap, [None] * overlap + alerts):
        am.post_alerts([alert for alert in (starts, ends and ends | {"endsAt": rfc3339()}) if alert])
        am.get("/api/v2/history?limit=1")  # makes the history write its queue
    wait_messages(am, hook, 2 * count)
    wait_rest(am)
    expect("episodes in the history", sites.episodes(am), count)
    am.stop()
    size = os.path.getsize(os.path.join(am.data, "history.db")) / count
    t.add("history of an alert with its two notifications", "bytes", size)
    t.add("8,000 such alerts a day fill the chart's share in", "days", CHART_HISTORY_BYTES / (8_000 * size), least=30)
