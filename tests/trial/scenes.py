# SPDX-License-Identifier: Apache-2.0
"""What happens on a quiet day of the example site, and its rules and routes. The seed alone decides it.

A scene is an everyday event with its own `service` label, and so its own groups. Each kind of scene is played several times.
Times are seconds since the day began, at production speed.
"""

import math
import random
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

import example_site
from record import Span
from routes import Alert
from timers import Pace

LENGTH = 2300
LAST_RESOLUTION = 1850  # This leaves time for an evaluation and a flush.
MINUTE_AFTER = 600  # The time intervals single out the first whole minute after this.
SCENES_PER_KIND = 16
RULE_COPIES = 4  # Each copy of a rule group is evaluated at another phase.
REPEAT_FLUSHES = {"repeat": 3, "watchdog": 1}  # repeat_interval in multiples of group_interval
WITH_RESOLVED, WITHOUT_RESOLVED = "chat", "mail"  # the destinations of each receiver


class Rule(NamedTuple):
    name: str
    severity: str
    pending: int  # its `for`


def site_rule(name: str, severity: str | None = None) -> Rule:
    rule = example_site.find_rule(name, severity)
    return Rule(name, rule["labels"]["severity"], 60 * int(rule.get("for", "0m").removesuffix("m")))


CRASH, NOT_READY, REPLICAS, LOAD, TARGET_DOWN, DISK, VOLUME, LATENCY, OUT_OF_MEMORY = (site_rule(name, "warning") for name in (
    "PodRestarting", "PodNotReady", "ReplicasMissing", "NodeOverloaded", "TargetDown", "DiskFilling", "VolumeFilling",
    "RequestsSlow", "ContainerOutOfMemory"))
DISK_CRITICAL, VOLUME_CRITICAL, NODE_DOWN, ERRORS = (
    site_rule(name, "critical") for name in ("DiskFilling", "VolumeFilling", "NodeDown", "RequestsFailing"))
THROTTLED, INFO_INHIBITOR, WATCHDOG = map(site_rule, ("ContainerThrottled", "InfoInhibitor", "Watchdog"))
RULE_GROUPS = {"general": (WATCHDOG, INFO_INHIBITOR, TARGET_DOWN),
               "apps": (CRASH, NOT_READY, REPLICAS, LATENCY, THROTTLED, OUT_OF_MEMORY),
               "node": (DISK, DISK_CRITICAL, VOLUME_CRITICAL, VOLUME, NODE_DOWN, ERRORS, LOAD)}


def can_be_inhibited(alert: Alert) -> bool:
    return alert.severity in ("warning", "info")


class Silence(NamedTuple):
    start: float
    end: float
    is_expired_by_script: bool = False


@dataclass
class Scene:
    kind: str
    number: int
    episodes: list[Span] = field(default_factory=list)  # of an alert whose rule's condition holds
    silence: Silence | None = None
    old_alert: Span | None = None  # A script posts it at the span's start, as having fired for a day.

    @property
    def name(self) -> str:
        return f"{self.kind}-{self.number}"


KINDS: dict[str, Callable[["Author"], None]] = {}
INHIBITED_KINDS = ("warning-first", "critical-first", "node-down")  # Their warning begins with what inhibits it.
SIMULTANEOUS_KINDS = ("burst", "staggered", "one-rule-group", "three-rule-groups")  # Their alerts begin together.


def kind(method: Callable[["Author"], None]) -> Callable[["Author"], None]:
    KINDS[method.__name__.replace("_", "-")] = method
    return method


class Author:
    """Writes one scene. Most have an outage from `start` to `end`; the longer ones begin at `early`."""

    def __init__(self, seed: int, scene: Scene):
        self.scene, self.random = scene, random.Random(f"{seed} {scene.name}")
        self.between = self.random.uniform
        self.start, self.early = self.between(0, 700), self.between(0, 300)
        self.end = self.start + self.between(420, 750)
        self.outage = self.start, self.end
        self.other_copy = scene.number // RULE_COPIES

    def fire(self, rule: Rule, *periods: tuple[float, float], node: int = 0, copy: int | None = None) -> None:
        name = f"{rule.name}{(self.scene.number if copy is None else copy) % RULE_COPIES}"
        alert = Alert(name, self.scene.name, f"n{node}", rule.severity)
        self.scene.episodes += [Span(alert, start, end) for start, end in periods if start < end]

    def flaps(self, shortest: float, longest: float) -> list[tuple[float, float]]:
        at, periods = self.between(0, 300), []
        while at + longest < LAST_RESOLUTION:
            periods.append((at, at + self.between(shortest, longest)))
            at = periods[-1][1] + self.between(60, 420)
        return periods

    def silence_after(self, seconds: float) -> None:
        self.scene.silence = Silence(self.early + seconds, self.early + self.between(700, 1100))

    # ---- grouping -------------------------------------------------------------------------------

    @kind
    def single(self) -> None:
        self.fire(self.random.choice((ERRORS, CRASH)), self.outage)

    @kind
    def burst(self) -> None:
        for node in range(8):
            self.fire(ERRORS, self.outage, node=node)

    @kind
    def staggered(self) -> None:
        for node in range(8):
            self.fire(ERRORS, (self.start + self.between(0, 30), self.end + self.between(0, 30)), node=node)

    @kind
    def one_rule_group(self) -> None:
        for rule in (CRASH, NOT_READY, REPLICAS):
            self.fire(rule, self.outage)

    @kind
    def three_rule_groups(self) -> None:
        self.fire(CRASH, self.outage)
        self.fire(LOAD, self.outage, copy=self.other_copy)
        self.fire(TARGET_DOWN, self.outage)

    @kind
    def busy(self) -> None:
        for node in range(8):
            start, rule = self.between(0, 1150), self.random.choice((CRASH, NOT_READY, LATENCY, ERRORS, LOAD, OUT_OF_MEMORY))
            periods = [(start, start + self.between(60, 700))] if node else self.flaps(60, 400)
            self.fire(rule, *periods, node=node, copy=self.random.randrange(RULE_COPIES))

    @kind
    def old_alert(self) -> None:
        """Its route has a group_wait of 12 hours."""
        self.scene.old_alert = Span(Alert("BackupMissing", self.scene.name, "n0", "warning"), self.start)

    # ---- inhibition -----------------------------------------------------------------------------

    @kind
    def warning_first(self) -> None:
        """The warning's rule is evaluated just before the critical one."""
        self.fire(DISK, self.outage)
        self.fire(DISK_CRITICAL, self.outage)

    @kind
    def critical_first(self) -> None:
        self.fire(VOLUME_CRITICAL, self.outage)
        self.fire(VOLUME, self.outage)

    @kind
    def node_down(self) -> None:
        self.fire(NODE_DOWN, (self.start + self.between(0, 30), self.end), copy=self.other_copy)
        self.fire(NOT_READY, (self.start + self.between(0, 30), self.end))

    @kind
    def worsening(self) -> None:
        self.fire(DISK, (self.start, self.end + 200 + self.random.choice((0, self.between(30, 200)))))
        self.fire(DISK_CRITICAL, (self.start + self.between(120, 400), self.end + 200))

    @kind
    def info(self) -> None:
        """An informational alert is inhibited except while a warning fires, which one does in every second scene."""
        self.fire(THROTTLED, self.outage)
        if self.scene.number % 2:
            warning = self.start + self.between(200, 400)
            self.fire(LATENCY, (warning, warning + 400))
            self.fire(INFO_INHIBITOR, (self.start + 60, warning + 120), (warning + 460, self.end + 60))
        else:
            self.fire(INFO_INHIBITOR, (self.start + 60, self.end + 60))

    # ---- flapping and repeats -------------------------------------------------------------------

    @kind
    def flapping(self) -> None:
        self.fire(self.random.choice((ERRORS, LATENCY)), *self.flaps(100, 420))

    @kind
    def flapping_beside_steady(self) -> None:
        self.fire(LATENCY, *self.flaps(100, 420))
        self.fire(CRASH, (self.early / 2, LAST_RESOLUTION))

    @kind
    def brief(self) -> None:
        self.fire(OUT_OF_MEMORY, *self.flaps(20, 60))

    @kind
    def brief_beside_steady(self) -> None:
        """Most of its episodes lie between two flushes."""
        self.fire(OUT_OF_MEMORY, *self.flaps(30, 60))
        self.fire(CRASH, (self.early / 2, LAST_RESOLUTION))

    @kind
    def repeat(self) -> None:
        self.fire(CRASH, (self.early / 2, math.inf))

    @kind
    def watchdog(self) -> None:
        self.fire(WATCHDOG, (self.early, math.inf))

    # ---- silences -------------------------------------------------------------------------------

    @kind
    def silenced_before_page(self) -> None:
        self.fire(ERRORS, (self.early, LAST_RESOLUTION))
        self.silence_after(0)

    @kind
    def silenced_after_page(self) -> None:
        self.fire(ERRORS, (self.early, LAST_RESOLUTION))
        self.silence_after(300)

    @kind
    def resolves_silenced(self) -> None:
        self.fire(ERRORS, (self.early, self.early + 600))
        self.silence_after(300)

    @kind
    def returns_after_silence(self) -> None:
        self.fire(ERRORS, (self.early, self.early + 500), (self.early + 1250, LAST_RESOLUTION))
        self.silence_after(300)

    @kind
    def maintenance(self) -> None:
        """The work ends shortly before its silence."""
        self.fire(ERRORS, self.outage)
        self.scene.silence = Silence(self.start, self.end + self.between(0, 120))

    @kind
    def deployment(self) -> None:
        """A script expires its silence, and the senders resolve the alert about a minute later."""
        self.fire(ERRORS, (self.start, self.end + 15))
        self.scene.silence = Silence(self.start, self.end, is_expired_by_script=True)

    @kind
    def long_group_interval(self) -> None:
        """A silence ends, and the next regular flush is hours away."""
        self.fire(ERRORS, (self.early, math.inf))
        self.silence_after(0)

    # ---- time intervals -------------------------------------------------------------------------

    @kind
    def gap_in_mute_interval(self) -> None:
        """Like a night that is written as 22:00 to 23:59 and 00:00 to 07:00."""
        self.fire(ERRORS, (self.early, math.inf))

    @kind
    def short_active_interval(self) -> None:
        self.fire(ERRORS, (self.early, math.inf))


def make_scenes(seed: int) -> list[Scene]:
    scenes = [Scene(name, number) for name in KINDS for number in range(SCENES_PER_KIND)]
    for scene in scenes:
        KINDS[scene.kind](Author(seed, scene))
    return scenes


def duration(seconds: float) -> str:
    return f"{round(seconds * 1000)}ms"


def expression(alertname: str, severity: str) -> str:
    return f'{alertname}{{severity="{severity}"}} == 1'


def rule_definition(rule: Rule, copy: int, pace: Pace) -> dict[str, Any]:
    """The site's rule, whose condition the scenes decide. A scene's service stands for a namespace."""
    name, original = f"{rule.name}{copy}", example_site.find_rule(rule.name, rule.severity)
    scraped = {label: value for label, value in example_site.scrape_labels(original).items() if label not in Alert._fields}
    return {"alert": name, "expr": expression(name, rule.severity), "for": duration(rule.pending / pace.speed),
            "labels": {**scraped, "namespace": "{{ $labels.service }}"}, "annotations": original["annotations"]}


def rule_groups(pace: Pace) -> list[dict[str, Any]]:
    return [{"name": f"{group}{copy}", "interval": duration(pace.evaluation),
             "rules": [rule_definition(rule, copy, pace) for rule in rules]}
            for group, rules in RULE_GROUPS.items() for copy in range(RULE_COPIES)]


def time_intervals(after: float) -> list[dict[str, Any]]:
    """The first whole minute after this Unix time, and the rest of the day."""
    def times(*periods: tuple[int, int]) -> list[dict[str, Any]]:
        return [{"times": [{"start_time": f"{start // 60:02}:{start % 60:02}", "end_time": f"{end // 60:02}:{end % 60:02}"}
                           for start, end in periods if start < end]}]

    minute = math.ceil(after / 60) % 1440
    return [{"name": "one-minute", "time_intervals": times((minute, minute + 1))},
            {"name": "other-minutes", "time_intervals": times((0, minute), (minute + 1, 1440))}]


def config(url: str, pace: Pace, began: float) -> dict[str, Any]:
    """A destination's webhook is `url` followed by its name. A time interval cannot be scaled, so neither is its route."""
    def route(scene_kind: str, **settings: Any) -> dict[str, Any]:
        return {"matchers": [f'service=~"{scene_kind}-[0-9]+"'], **settings}

    def inhibition(source: str, target: str, *equal: str) -> dict[str, Any]:
        return {"source_matchers": [source], "target_matchers": [target], "equal": ["service", *equal]}

    webhooks = [{"url": url + name, "send_resolved": name == WITH_RESOLVED} for name in (WITH_RESOLVED, WITHOUT_RESOLVED)]
    return {
        "receivers": [{"name": "none"}, *({"name": name, "webhook_configs": webhooks} for name in ("team", "on-call"))],
        "time_intervals": time_intervals(began + MINUTE_AFTER / pace.speed),
        "inhibit_rules": [inhibition("severity=critical", 'severity=~"warning|info"', "alertname"),
                          inhibition('alertname=~"InfoInhibitor."', "severity=info"),
                          inhibition('alertname=~"NodeDown."', "severity=warning")],
        "route": {
            "receiver": "team", "group_by": ["service"], "group_wait": duration(pace.group_wait),
            "group_interval": duration(pace.group_interval), "repeat_interval": "12h",
            "routes": [
                {"matchers": ['alertname=~"InfoInhibitor."'], "receiver": "none"},
                *(route(name, repeat_interval=duration(count * pace.group_interval)) for name, count in REPEAT_FLUSHES.items()),
                route("old-alert", group_wait="12h"),
                route("long-group-interval", group_interval="6h"),
                route("gap-in-mute-interval", group_interval="5m", mute_time_intervals=["other-minutes"]),
                route("short-active-interval", group_interval="5m", active_time_intervals=["one-minute"]),
                {"matchers": ["severity=critical"], "receiver": "on-call"}]}}
