# SPDX-License-Identifier: Apache-2.0
"""How a side's messages about one scene of a quiet day differ from upstream's, and which differences are intended.

A reason excuses single messages or changes, never a whole scene. Whether the rest is chance is decided in quiet_report.py.
"""

import enum
import math
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from record import Notification, Span
from scenes import INHIBITED_KINDS, REPEAT_FLUSHES, WITH_RESOLVED, can_be_inhibited
from timers import Pace
from truth import Truth

GATHER_SECONDS = 30  # An old alert waits this long at most.
EVALUATION_SECONDS = 1  # It waits this long if it cannot be inhibited.
UNMUTE_SECONDS = 300  # the default of --dispatch.max-unmute-delay


class Reason(enum.Enum):
    """The differences that Tocsin intends while nothing fails."""
    GATHERED = "an old alert is gathered for 1 s, or for up to 30 s if it can be inhibited"
    NEWCOMER = "a new alert that cannot be inhibited is sent when the gathering ends"
    FIRES_AGAIN = "an alert that a flush has seen resolved is notified when it fires again"
    PUNCTUAL_REPEAT = "repeats come on time"
    UNMUTED = "an unmuted alert waits five minutes at most"
    ACTIVE_INTERVAL = "a short active interval gets a flush"
    OWED_RESOLUTION = "an owed resolution is sent"
    POSTPONED_RESOLUTION = "an alert that resolves in a silence is closed at the first flush after it"


class Measure(enum.Enum):
    """With the words for a positive and a negative amount."""
    MESSAGES = "more messages", "fewer messages"
    CHANGES = "changes that upstream does not notify", "changes that only upstream notifies"
    DELAY = "later messages", "earlier messages"
    REPEATS = "more repeats", "fewer repeats"


class Difference(NamedTuple):
    measure: Measure
    amount: int
    reason: Reason | None = None


class Change(NamedTuple):
    """An episode's "firing" or "resolved" at one destination."""
    receiver: str
    destination: str
    episode: Span | None
    status: str


class Setting(NamedTuple):
    """What both sides of a scene share. Times that are at most `tolerance` apart count as equal."""
    truth: Truth
    pace: Pace
    sender: str
    kind: str
    tolerance: float

    @property
    def gathering(self) -> float:
        """Prometheus posts no old alerts."""
        if self.kind == "old-alert":
            return GATHER_SECONDS
        return min(GATHER_SECONDS, self.pace.group_wait) if self.sender == "vmalert" else 0

    def wait_of(self, opening: Notification) -> float:
        """How long the alerts of a group's first message are gathered."""
        if all(map(can_be_inhibited, opening.firing)):
            return self.gathering
        return min(self.gathering, EVALUATION_SECONDS)


class Messages:
    """One side's notifications about one scene."""

    def __init__(self, setting: Setting, notifications: list[Notification]):
        self.setting, self.all = setting, sorted(notifications, key=lambda n: n.at)
        self.first: dict[Change, Notification] = {}
        for n in self.all:
            for listed in n.alerts:
                self.first.setdefault(Change(n.receiver, n.destination, setting.truth.episode_of(listed), listed.status), n)

    def changes(self, notification: Notification) -> set[Change]:
        return {change for change, first in self.first.items() if first is notification}

    def last_before(self, at: float, receiver: str, destination: str) -> Notification | None:
        return next((n for n in reversed(self.all) if n.at < at and (n.receiver, n.destination) == (receiver, destination)), None)

    def previous(self, notification: Notification) -> Notification | None:
        return self.last_before(notification.at, notification.receiver, notification.destination)

    def opens_group(self, notification: Notification) -> bool:
        """Whether all that its receiver has got before has been over for a flush."""
        if not notification.firing:
            return False
        before = notification.at - self.setting.tolerance
        last = self.last_before(before, notification.receiver, WITH_RESOLVED)
        episodes = [self.setting.truth.episode_of(x) for x in last.alerts if x.status == "firing"] if last else []
        return all(episode and episode.end + self.setting.pace.group_interval < before for episode in episodes)

    def is_repeat(self, notification: Notification) -> bool:
        previous = self.previous(notification)
        interval = REPEAT_FLUSHES.get(self.setting.kind, math.inf) * self.setting.pace.group_interval
        return bool(previous and not self.changes(notification) and
                    notification.at - previous.at >= interval - self.setting.tolerance)

    def count(self, excused: set[Change]) -> int:
        """Without repeats, and without messages that were sent only for excused changes."""
        return sum(not (set() < self.changes(n) <= excused or self.is_repeat(n)) for n in self.all)


class Pair:
    """A side and upstream in one scene."""

    def __init__(self, setting: Setting, side: list[Notification], upstream: list[Notification]):
        self.setting, self.side, self.upstream = setting, Messages(setting, side), Messages(setting, upstream)

    def unintended(self) -> Counter[Measure]:
        """The net amount of each measure."""
        amounts: Counter[Measure] = Counter()
        for difference in self.differences():
            amounts[difference.measure] += 0 if difference.reason else difference.amount
        return amounts

    def reasons(self) -> set[Reason]:
        return {difference.reason for difference in self.differences() if difference.reason}

    def delays(self) -> dict[Change, float]:
        """How much later than upstream the side has notified each change that both have."""
        return {change: n.at - self.upstream.first[change].at
                for change, n in self.side.first.items() if change in self.upstream.first}

    def differences(self) -> Iterator[Difference]:
        side, upstream, tolerance = self.side, self.upstream, self.setting.tolerance
        extra = {change: self.why_extra(change) for change in side.first.keys() - upstream.first.keys()}
        missing = {change: self.why_missing(change) for change in upstream.first.keys() - side.first.keys()}
        later = {change: self.why_later(change, delay) for change, delay in self.delays().items() if delay > tolerance}
        earlier = {change: self.why_earlier(change) for change, delay in self.delays().items() if delay < -tolerance}
        for measure, amount, reasons in ((Measure.CHANGES, 1, extra), (Measure.CHANGES, -1, missing),
                                         (Measure.DELAY, 1, later), (Measure.DELAY, -1, earlier)):
            yield from (Difference(measure, amount, reason) for reason in reasons.values())

        added = {change for change, reason in (extra | earlier).items() if reason}
        saved = {change for change, reason in (missing | earlier).items() if reason}
        if surplus := side.count(added) - upstream.count(saved):
            yield Difference(Measure.MESSAGES, surplus)
        if repeats := sum(map(side.is_repeat, side.all)) - sum(map(upstream.is_repeat, upstream.all)):
            yield Difference(Measure.REPEATS, repeats, self.why_repeats(repeats))

    def why_repeats(self, surplus: int) -> Reason | None:
        """repeat_interval counts from the gathered page, so each destination's first repeat is due just after a flush."""
        if surplus > 0:
            return Reason.PUNCTUAL_REPEAT
        repeating = {n.destination for n in self.side.all if self.side.is_repeat(n)}
        return Reason.GATHERED if self.setting.gathering and -surplus <= len(repeating) else None

    def why_later(self, change: Change, delay: float) -> Reason | None:
        if self.is_postponed(change):
            return Reason.POSTPONED_RESOLUTION
        opening = self.upstream.first[change]
        is_gathered = delay <= self.setting.wait_of(opening) + self.setting.tolerance
        return Reason.GATHERED if is_gathered and self.upstream.opens_group(opening) else None

    def why_earlier(self, change: Change) -> Reason | None:
        if self.setting.kind == "short-active-interval":
            return Reason.ACTIVE_INTERVAL
        notification = self.side.first[change]
        if self.is_in_gathering(notification):
            if self.side.opens_group(notification):
                return Reason.GATHERED
            if any(other.status == "firing" and other.episode and not can_be_inhibited(other.episode.subject)
                   for other in self.side.changes(notification)):
                return Reason.NEWCOMER
        return Reason.FIRES_AGAIN if self.fires_again(change) else None

    def why_extra(self, change: Change) -> Reason | None:
        setting, notification = self.setting, self.side.first[change]
        if not change.episode:
            return None
        if change.status == "resolved":
            return Reason.OWED_RESOLUTION if change._replace(status="firing") in self.side.first else None
        if setting.kind == "long-group-interval":
            waits = [notification.at - silence.end for silence in setting.truth.suppressions(change.episode.subject)]
            return Reason.UNMUTED if all(0 <= wait <= UNMUTE_SECONDS + setting.tolerance for wait in waits) else None
        return self.why_earlier(change)

    def why_missing(self, change: Change) -> Reason | None:
        """Upstream opened a group with an alert that was inhibited before the gathering ended."""
        firing = change._replace(status="firing")
        page = self.upstream.first.get(firing)
        is_spared = self.setting.gathering and page and firing not in self.side.first and self.upstream.opens_group(page)
        is_inhibited = self.setting.kind in INHIBITED_KINDS and change.episode and change.episode.subject.severity == "warning"
        return Reason.GATHERED if is_spared and is_inhibited else None

    def is_postponed(self, change: Change) -> bool:
        """Upstream drops a silenced resolution, and notifies it at once if a sender happens to resend it after the silence."""
        setting, episode, at = self.setting, change.episode, self.side.first[change].at
        if change.status != "resolved" or not episode:
            return False
        wait = setting.pace.group_interval + setting.tolerance
        return any(silence.start <= episode.end <= silence.end <= at <= silence.end + wait
                   for silence in setting.truth.suppressions(episode.subject))

    def is_in_gathering(self, notification: Notification) -> bool:
        """Whether it follows closely on a message with which upstream opened the group."""
        gathering, tolerance = self.setting.gathering, self.setting.tolerance
        opening = self.upstream.last_before(notification.at, notification.receiver, WITH_RESOLVED)
        return bool(gathering and opening and notification.at - opening.at <= gathering + tolerance and
                    self.upstream.opens_group(opening))

    def fires_again(self, change: Change) -> bool:
        """Whether the destination still shows an earlier episode as firing, although a flush has seen it resolved."""
        notification, episode = self.side.first[change], change.episode
        previous = self.side.previous(notification)
        if not (episode and change.status == "firing" and previous and episode.subject in previous.firing):
            return False
        formers = [other for other in self.setting.truth.episodes(episode.subject) if other.start < episode.start]
        was_listed = any(previous.at < n.at < notification.at for other, n in self.side.first.items()
                         if other.status == "resolved" and other.episode in formers)
        return was_listed or bool(formers) and episode.start - formers[-1].end > self.setting.pace.group_interval
