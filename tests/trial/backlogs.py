# SPDX-License-Identifier: Apache-2.0
"""Two scenes in which one webhook is owed the notifications of many groups that have resolved. Each alert is a group."""

import bisect
import contextlib
import json
import math
import random
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

import report
import sides
from record import Outage, Record, Span
from routes import BACK_DATED, Alert
from timers import PRODUCTION, SHORT
from trial import Trial, sleep_until

SCENES = ("rate-limit", "dead-receiver")
# The trial's own short timers would make thousands of retries a second.
TIMERS = {"short": SHORT._replace(evaluation=5, lifetime=120, group_wait=5, group_interval=30, peer_timeout=15, settle=240),
          "production": PRODUCTION}
DESTINATION = "limited"
STORM_GROUPS, STORM_SECONDS, DELAY_SECONDS_MAX = 600, 120, 5
DEAD_GROUPS, COUNTED_SECONDS, REQUESTS_PER_MINUTE_MAX = 1440, 120, 60
PAGE_WAIT_SECONDS = 60  # after group_wait; then the limit is lifted
UNLIMITED = 1e9

FIRST_OUTAGE, SECOND_OUTAGE = (Alert("InstanceDown", "db", node, "page") for node in ("n0", "n1"))
EVENT = Alert(BACK_DATED, "app", "n0", "page")
PAGES = {FIRST_OUTAGE: "an outage right after the storm", SECOND_OUTAGE: "an outage a flush later", EVENT: "a single event"}


class OneWebhook(sides.Side):
    def config(self) -> str:
        return json.dumps({
            "route": {"receiver": "team", "group_by": ["alertname", "node"], "group_wait": f"{self.timers.group_wait}s",
                      "group_interval": f"{self.timers.group_interval}s", "repeat_interval": "24h"},
            "receivers": [{"name": "team", "webhook_configs": [{"url": f"http://{self.webhooks.address}/{DESTINATION}"}]}]})

    def limit(self, per_second: float) -> None:
        with self.lock:
            self.responder.rate = self.responder.burst = per_second


class Tocsin(OneWebhook, sides.Tocsin):
    pass


class Upstream(OneWebhook, sides.Upstream):
    pass


class BacklogTrial(Trial):
    def run_scene(self, scene: str, seed: int) -> None:
        self.on_sides("start_all")
        if scene == "rate-limit":
            self.rate_limit(random.Random(seed))
        else:
            self.dead_receiver()
        self.wait(lambda: not any(undelivered(self.record)))
        self.tocsin.world.stop_all()

    def rate_limit(self, chance: random.Random) -> None:
        timers = self.timers
        self.on_sides("limit", 1)
        with self.storm(STORM_GROUPS):
            time.sleep(STORM_SECONDS)
        time.sleep(chance.uniform(1, timers.evaluation))
        self.fire(FIRST_OUTAGE)
        time.sleep(timers.group_interval + chance.uniform(0, timers.evaluation))
        self.fire(SECOND_OUTAGE)
        self.fire_once(EVENT, 0.5)
        deadline = time.time() + timers.group_wait + PAGE_WAIT_SECONDS
        self.wait(lambda: time.time() > deadline or
                  all(PAGES.keys() <= paged(side.record).keys() for side in (self.tocsin, self.upstream)))
        self.record.steps.append((time.time(), "the limit is lifted"))
        self.on_sides("limit", UNLIMITED)

    def dead_receiver(self) -> None:
        """Requests are counted once each peer's flush has seen the resolutions."""
        outage = Span(Outage((DESTINATION,), 502), time.time())
        self.record.outages.append(outage)
        self.on_sides("limit", UNLIMITED)
        with self.storm(DEAD_GROUPS):
            self.wait(lambda: len({n.group_key for n in self.record.notifications}) == DEAD_GROUPS)
        outage.end = time.time() + self.timers.delivery + COUNTED_SECONDS
        sleep_until(outage.end)
        self.record.steps.append((outage.end, "the receiver recovers"))

    @contextlib.contextmanager
    def storm(self, groups: int) -> Iterator[None]:
        alerts = [FIRST_OUTAGE._replace(service="web", node=f"w{i}") for i in range(groups)]
        self.record.steps.append((time.time(), f"{groups} groups fire"))
        self.fire(*alerts)
        yield
        self.record.steps.append((time.time(), "they resolve"))
        self.resolve(*alerts)

    def wait(self, is_done: Callable[[], bool]) -> None:
        for is_late in self.polls():
            self.on_sides("check_alive")
            if is_late or is_done():
                return


# ---- the verdict --------------------------------------------------------------------------------

class Recording(NamedTuple):
    seed: int
    scene: str
    tocsin: Record
    upstream: Record


class Result(NamedTuple):
    kinds: set[str]  # of findings; none if the scene passed
    lines: list[str]


class Figure(NamedTuple):
    kind: str  # of the finding, if Tocsin's value exceeds the limit
    title: str
    value: float
    limit: float


def paged(record: Record) -> dict[Alert, float]:
    """When each alert was first accepted as firing."""
    return {alert: n.at for n in reversed(record.notifications) if n.is_accepted for alert in n.firing}


def undelivered(record: Record) -> tuple[int, int]:
    """How many alerts were never paged, and how many were last notified with another status than their final one."""
    last = {listed.alert: listed.status for n in record.notifications if n.is_accepted for listed in n.alerts}
    truth = {episode.subject: "firing" if episode.end == math.inf else "resolved" for episode in record.episodes}
    return len(truth.keys() - paged(record).keys()), len(last.items() - truth.items())


def busiest_minute(record: Record, since: float, until: float) -> int:
    times = [n.at for n in record.notifications if since <= n.at < until]
    return max((bisect.bisect_left(times, at + 60) - i for i, at in enumerate(times)), default=0)


def figures(record: Record) -> Iterator[Figure]:
    """The longest stall of the machine before a page's deadline extends it."""
    for episode in record.episodes:
        if episode.subject in PAGES:
            due = episode.start + record.timers.group_wait
            stall = max((s.end - s.start for s in record.stalls if s.overlaps(episode.start, due + DELAY_SECONDS_MAX)), default=0)
            yield Figure("late-page", f"Seconds after group_wait for {PAGES[episode.subject]}",
                         paged(record).get(episode.subject, math.inf) - due, DELAY_SECONDS_MAX + stall)
    for outage in record.outages:
        yield Figure("too-many-requests", "Requests in the busiest minute, with all groups resolved",
                     busiest_minute(record, outage.end - COUNTED_SECONDS, outage.end), REQUESTS_PER_MINUTE_MAX)
    unpaged, outdated = undelivered(record)
    yield Figure("lost-page", "Groups that were never paged", unpaged, 0)
    yield Figure("false-state", "Groups whose last notification is not true", outdated, 0)


def timeline(record: Record) -> list[str]:
    lines = record.steps + record.failures + [(e.start, f"{e.subject} fires") for e in record.episodes if e.subject in PAGES]
    lines += [(n.at, f"  {n}") for n in record.notifications if n.is_accepted and PAGES.keys() & n.firing]
    lines += [(n.at, "the last request") for n in record.notifications[-1:]]
    return [f"{report.clock(at)} {text}" for at, text in sorted(lines)]


def judge(recording: Recording) -> Result:
    seed, scene, tocsin, upstream = recording
    kinds = {"process"} if tocsin.failures else {figure.kind for figure in figures(tocsin) if figure.value > figure.limit}
    rows = [[ours.title, *(f"{round(number, 1):g}" for number in (ours.limit, ours.value, theirs.value))]
            for ours, theirs in zip(figures(tocsin), figures(upstream))]
    skips = [f"SKIPPED: seed {seed} is not compared, since upstream failed: {text}" for _, text in upstream.failures[:1]]
    return Result(kinds, [f"seed {seed} {'FAILED' if kinds else 'passed'}: {scene}; {len(tocsin.stalls)} stalls", *skips,
                          report.table([["", "at most", *report.SIDES], *rows]), *(timeline(tocsin) if kinds else ())])


def summary(results: list[Result]) -> str:
    return report.closing_line([result.kinds for result in results])
