# SPDX-License-Identifier: Apache-2.0
"""All that is known of one side of a trial: the ground truth, API responses and webhook requests. Times are Unix times."""

import math
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from routes import Alert, Labels
from timers import SHORT, Timers


@dataclass(eq=False)
class Span:
    """Something that lasts. The list that holds it says what its subject is."""
    subject: Any
    start: float
    end: float = math.inf

    def overlaps(self, since: float, until: float) -> bool:
        return self.start <= until and since < self.end

    def covers(self, since: float, until: float) -> bool:
        return self.start <= since and until < self.end


class Listed(NamedTuple):
    """An alert in a notification."""
    alert: Alert
    status: str
    starts_at: float


@dataclass(eq=False)
class Notification:
    at: float
    peer: str
    destination: str
    group_key: str
    group_labels: Labels
    idempotency_key: str
    alerts: list[Listed]
    status: str = "firing"
    receiver: str = ""
    common_labels: Labels = frozenset()
    common_summary: str = ""
    truncated: int = 0
    response: int = 200
    is_accepted: bool = True  # A relay may deliver a notification and still respond with an error.

    @property
    def group_by(self) -> frozenset[str]:
        return frozenset(name for name, _ in self.group_labels)

    @property
    def firing(self) -> list[Alert]:
        return [listed.alert for listed in self.alerts if listed.status == "firing"]

    def __str__(self) -> str:
        alerts = ", ".join(f"{listed.alert} {listed.status}" for listed in self.alerts)
        more = f" and {self.truncated} more" if self.truncated else ""
        return (f"{self.peer} -> {self.destination} ({self.response}) {self.status.upper()}: {alerts}{more}"
                f"   [{self.receiver} {self.group_key} {self.idempotency_key[1:7]}]")


class Outage(NamedTuple):
    """The destinations respond with `code` to the first `count` requests of each group."""
    destinations: tuple[str, ...]
    code: int
    count: float = math.inf
    retry_after: int = 0


class State(NamedTuple):
    """What the API says of a firing alert."""
    is_suppressed: bool
    is_acknowledged: bool


class Checkpoint(NamedTuple):
    """The end of a round. Escalations of episodes that began before `escalated_before` are due."""
    at: float
    escalated_before: float
    states: dict[str, dict[Alert, State]]  # by peer


@dataclass
class Record:
    timers: Timers = SHORT
    episodes: list[Span] = field(default_factory=list)  # of an alert
    silences: list[Span] = field(default_factory=list)  # of a matcher
    acknowledgements: list[Span] = field(default_factory=list)  # of an alert
    configs: list[Span] = field(default_factory=list)  # of a set of edits
    interruptions: list[Span] = field(default_factory=list)  # of a peer that is killed or frozen
    outages: list[Span] = field(default_factory=list)  # of an Outage
    partitions: list[Span] = field(default_factory=list)  # of (network fault, affected peer)
    stalls: list[Span] = field(default_factory=list)  # of what was slow without a fault of the plan
    starts: list[float] = field(default_factory=list)  # of peers
    posts: list[Span] = field(default_factory=list)  # of (peer, back-dated alert): an accepted POST of it as firing
    fallbacks_due: list[float] = field(default_factory=list)  # the pager had been down for long enough
    regions_due: list[float] = field(default_factory=list)  # each region had had the time to notify its changes during a cut
    notifications: list[Notification] = field(default_factory=list)
    checkpoints: list[Checkpoint] = field(default_factory=list)
    steps: list[tuple[float, str]] = field(default_factory=list)
    failures: list[tuple[float, str]] = field(default_factory=list)  # exits, sanitizer reports, failed requests

    def other_side(self) -> "Record":
        """A record that shares this one's ground truth, now and later, and has its own observations."""
        return replace(self, interruptions=[], starts=[], posts=[], notifications=[], failures=[])

    def as_of(self, at: float) -> "Record":
        """A copy without what happened later."""
        def clip(spans: list[Span]) -> list[Span]:
            return [Span(span.subject, span.start, span.end if span.end <= at else math.inf) for span in spans if span.start < at]

        return replace(self, episodes=clip(self.episodes), silences=clip(self.silences), configs=clip(self.configs),
                       posts=[post for post in self.posts if post.end < at],
                       notifications=[notification for notification in self.notifications if notification.at < at],
                       checkpoints=[checkpoint for checkpoint in self.checkpoints if checkpoint.at < at])


class Finding(NamedTuple):
    kind: str
    at: float
    text: str
    destination: str = ""
    alerts: tuple[Alert, ...] = ()

    def __str__(self) -> str:
        return " ".join(filter(None, (f"{self.kind}:", self.destination, *map(str, self.alerts), self.text)))


def overlap(spans: list[Span], since: float, until: float) -> bool:
    return any(span.overlaps(since, until) for span in spans)


def cover(spans: list[Span], since: float, until: float) -> bool:
    return any(span.covers(since, until) for span in spans)


def latest(spans: list[Span], subject: Any) -> Span:
    return next(span for span in reversed(spans) if span.subject == subject)
