# SPDX-License-Identifier: Apache-2.0
"""The verdict on a quiet day, and the tables over all days.

A post that arrives during a flush is notified at once by one Alertmanager, and a flush later by another. Single scenes therefore
differ even between two upstreams. A difference is systematic if many scenes of a kind have it, in the same direction.
"""

import math
import statistics
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from checker import STALL_SECONDS_MAX
from differences import Measure, Pair, Reason, Setting
from quiet_record import CHAINS, CONTROL, SENDERS, SIDES, TOCSIN, UPSTREAM, Chain, Day
from record import Notification, Span
from report import closing_line, table
from routes import Alert
from scenes import INHIBITED_KINDS, KINDS, SIMULTANEOUS_KINDS, WITH_RESOLVED, Scene
from timers import TRANSIT_SECONDS
from truth import Truth

SYSTEMATIC_SHARE = 1 / 3  # of the scenes of a kind, beyond those in which the control differs
STALLED_SHARE_MAX = 0.05  # of the day


class Systematic(NamedTuple):
    sender: str
    kind: str
    words: str
    scenes: list[str]
    by_chance: int

    def __str__(self) -> str:
        return (f"{self.kind} with {self.sender}: {self.words} in {len(self.scenes)} scenes, such as {self.scenes[0]}; "
                f"the control differs in {self.by_chance}")


@dataclass
class Tally:
    """The figures of one chain in some scenes."""
    counts: Counter[str] = field(default_factory=Counter)
    reasons: Counter[Reason] = field(default_factory=Counter)  # in scenes
    delays: list[float] = field(default_factory=list)  # of each group's first page, after upstream's
    critical_delays: list[float] = field(default_factory=list)  # those of them that went to the person on call

    def __add__(self, other: "Tally") -> "Tally":
        return Tally(self.counts + other.counts, self.reasons + other.reasons, self.delays + other.delays,
                     self.critical_delays + other.critical_delays)


class Result(NamedTuple):
    kinds: set[str]  # of the scenes that differ, and "process"; none if the day passed
    tallies: dict[tuple[Chain, str], Tally]  # by kind of scene
    lines: list[str]


def tally(scene: Scene, pair: Pair) -> Tally:
    messages = [n for n in pair.side.all if n.destination == WITH_RESOLVED]
    counts = Counter(scenes=1, messages=len(pair.side.all), differing=int(any(pair.unintended().values())))
    if scene.kind in INHIBITED_KINDS:
        pages = [n for n in messages if any(alert.severity == "warning" for alert in n.firing)]
        counts["inhibited"] += any(n.at < messages[0].at + pair.setting.pace.group_interval / 2 for n in pages)
    if scene.kind in SIMULTANEOUS_KINDS and messages:
        counts["split"] += len(messages[0].firing) < len(scene.episodes)
    own, upstreams = ({n.receiver: n.at for n in reversed(side.all)} for side in (pair.side, pair.upstream))
    delays = {name: at - upstreams[name] for name, at in own.items() if name in upstreams}
    return Tally(counts, Counter(pair.reasons()), list(delays.values()), [delays["on-call"]] if "on-call" in delays else [])


class Judge:
    def __init__(self, day: Day):
        self.day, self.truth = day, Truth(day.record)
        self.longest_stall = max((stall.end - stall.start for stall in day.record.stalls), default=0)
        self.scenes: dict[str, list[Scene]] = defaultdict(list)  # by kind
        for scene in day.scenes:
            self.scenes[scene.kind].append(scene)
        self.notifications: dict[tuple[Chain, str], list[Notification]] = defaultdict(list)  # by scene
        for chain, notifications in day.notifications.items():
            for notification in notifications:
                if notification.at < day.ended:
                    self.notifications[chain, dict(notification.group_labels)["service"]].append(notification)

    def is_conclusive(self) -> bool:
        """During many short stalls, each side falls behind its senders by more than any one of them."""
        stalled = until = 0.0
        for stall in sorted(self.day.record.stalls, key=lambda stall: stall.start):
            stalled += max(0, stall.end - max(stall.start, until))
            until = max(until, stall.end)
        return self.longest_stall <= STALL_SECONDS_MAX and stalled <= STALLED_SHARE_MAX * (self.day.ended - self.day.began)

    def pair(self, chain: Chain, scene: Scene) -> Pair:
        """A stall that delays a group's first flush shifts all its later ones, so it widens the whole day's tolerance."""
        setting = Setting(self.truth, self.day.pace, chain.sender, scene.kind, TRANSIT_SECONDS + self.longest_stall)
        side, upstream = (self.notifications[each, scene.name] for each in (chain, chain._replace(side=UPSTREAM)))
        until = self.first_return(chain, scene) if self.day.keeps_empty_groups else math.inf
        return Pair(setting, [n for n in side if n.at < until], [n for n in upstream if n.at < until])

    def first_return(self, chain: Chain, scene: Scene) -> float:
        """When an alert first arrived, or a silence ended, after all alerts of one of the scene's groups had resolved."""
        posts = sorted((at, listed) for listed, at in self.day.posts[chain].items() if listed.alert.service == scene.name)
        returns = [at for at, listed in posts if listed.status == "firing"]
        returns += [silence.end for silence in self.silences(scene.name)]
        statuses: dict[str, dict[Alert, str]] = defaultdict(dict)  # by severity, which decides the group
        for at, (alert, status, _) in posts:
            statuses[alert.severity][alert] = status
            if "firing" not in statuses[alert.severity].values():
                return min((later for later in returns if later > at), default=math.inf)
        return math.inf

    def silences(self, scene_name: str) -> list[Span]:
        return [silence for silence in self.day.record.silences if silence.subject == f"service={scene_name}"]

    def systematic(self, sender: str, kind: str) -> Iterator[Systematic]:
        tocsin, control = ({scene.name: self.pair(Chain(sender, side), scene).unintended() for scene in self.scenes[kind]}
                           for side in (TOCSIN, CONTROL))
        for measure in Measure:
            above, below = ([name for name, amounts in tocsin.items() if sign * amounts[measure] > 0] for sign in (1, -1))
            by_chance = sum(amounts[measure] != 0 for amounts in control.values())
            for words, these, others in zip(measure.value, (above, below), (below, above)):
                if len(these) - len(others) - by_chance >= SYSTEMATIC_SHARE * len(tocsin):
                    yield Systematic(sender, kind, words, these, by_chance)

    def tallies(self) -> dict[tuple[Chain, str], Tally]:
        return {(chain, kind): sum((tally(scene, self.pair(chain, scene)) for scene in scenes), Tally())
                for chain in CHAINS for kind, scenes in self.scenes.items()}

    def timeline(self, sender: str, name: str) -> str:
        day = self.day
        lines = [(at, text) for silence in self.silences(name)
                 for at, text in ((silence.start, "the silence begins"), (silence.end, "the silence ends"))]
        for side in (TOCSIN, UPSTREAM):
            lines += [(at, f"{side} gets {listed.alert} {listed.alert.severity} {listed.status}")
                      for listed, at in day.posts[Chain(sender, side)].items() if listed.alert.service == name]
        lines += [(n.at, f"  {n.peer} -> {n.receiver} {n.destination}: " + ", ".join(f"{x.alert} {x.status}" for x in n.alerts))
                  for side in SIDES for n in self.notifications[Chain(sender, side), name]]
        return "\n".join([f"The timeline of {name} with {sender}, in seconds:",
                          *(f"{at - day.began:9.3f} {text}" for at, text in sorted(lines))])


def judge(day: Day, shown_scene: str | None = None) -> Result:
    verdict, kinds, tallies, lines = Judge(day), set(), {}, []
    failures = [text for _, text in day.record.failures] or [f"{c} sent nothing" for c in CHAINS if not day.notifications[c]]
    if failures:
        kinds, lines = {"process"}, [f"process: {text}" for text in failures]
    elif not verdict.is_conclusive():
        lines = [f"SKIPPED: seed {day.seed} is only checked for crashes, since the machine stalled for too long"]
    else:
        found = [each for sender in SENDERS for kind in verdict.scenes for each in verdict.systematic(sender, kind)]
        kinds, tallies = {each.kind for each in found}, verdict.tallies()
        lines = [*map(str, found), *(verdict.timeline(each.sender, each.scenes[0]) for each in found[:1] if not shown_scene)]
    if day.shares_vmalert:
        lines.insert(0, "Tocsin's vmalerts posted to all sides.")
    if day.keeps_empty_groups:
        lines.insert(0, "Upstream is older than 0.32, so a scene ends when a resolved group fires again or is unmuted.")
    if shown_scene:
        lines += [verdict.timeline(sender, shown_scene) for sender in SENDERS]
    headline = (f"seed {day.seed} {'FAILED' if kinds else 'passed'}: a quiet day of {len(day.scenes)} scenes, "
                f"{len(day.record.stalls)} stalls of up to {verdict.longest_stall:.1f} s")
    return Result(kinds, tallies, [headline, *lines])


def sender_summary(results: list[Result], sender: str) -> Iterator[str]:
    def totals(*kinds: str) -> list[Tally]:
        """Of SIDES."""
        return [sum((result.tallies.get((Chain(sender, side), kind), Tally()) for result in results for kind in kinds), Tally())
                for side in SIDES]

    def row(title: str, *kinds: str) -> list[str]:
        tocsin, _, control = sides = totals(*kinds)
        return [title, *(str(side.counts["messages"]) for side in sides),
                *(f"{statistics.median(side.delays):+.1f} s" if side.delays else "-" for side in (tocsin, control)),
                *(str(side.counts["differing"]) for side in (tocsin, control)), str(tocsin.counts["scenes"])]

    yield f"\nWith {sender}. The delay is the median of a group's first page, after upstream's."
    yield table([["", "messages", "", "", "delay", "", "unintended", "", ""],
                 ["", *SIDES, TOCSIN, CONTROL, TOCSIN, CONTROL, "of scenes"],
                 *(row(kind, kind) for kind in KINDS), row("all", *KINDS)])
    if critical := totals(*KINDS)[0].critical_delays:
        yield f"The delay of {len(critical)} critical pages: {statistics.median(critical):+.1f} s"
    for title, count, kinds in (("Inhibited alerts that paged", "inhibited", INHIBITED_KINDS),
                                ("Groups whose first message was incomplete", "split", SIMULTANEOUS_KINDS)):
        sides = totals(*kinds)
        yield f"{title}, of {sides[0].counts['scenes']}: " + ", ".join(f"{s} {t.counts[count]}" for s, t in zip(SIDES, sides))
    for reason, count in totals(*KINDS)[0].reasons.most_common():
        yield f"Intended, in {count} scenes: {reason.value} ({', '.join(k for k in KINDS if totals(k)[0].reasons[reason])})"


def summary(results: list[Result]) -> str:
    return "\n".join([*(line for sender in SENDERS for line in sender_summary(results, sender)),
                      closing_line([result.kinds for result in results])])
