# SPDX-License-Identifier: Apache-2.0
"""All that the checker knows of a trial: the ground truth, API responses and webhook requests. Times are Unix times."""

import math
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from routes import Alert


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
    group_by: frozenset[str]
    idempotency_key: str
    alerts: list[Listed]
    is_accepted: bool = True

    def __str__(self) -> str:
        alerts = ", ".join(f"{listed.alert} {listed.status}" for listed in self.alerts)
        return (f"{self.peer} -> {self.destination}{'' if self.is_accepted else ' (rejected)'}: {alerts}"
                f"   [{self.group_key} {self.idempotency_key[1:7]}]")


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
    episodes: list[Span] = field(default_factory=list)  # of an alert
    silences: list[Span] = field(default_factory=list)  # of a matcher
    acknowledgements: list[Span] = field(default_factory=list)  # of an alert
    configs: list[Span] = field(default_factory=list)  # of a set of edits
    interruptions: list[Span] = field(default_factory=list)  # of a peer that is killed or frozen
    stalls: list[Span] = field(default_factory=list)  # of what was slow without a fault of the plan
    starts: list[float] = field(default_factory=list)  # of peers
    fallbacks_due: list[float] = field(default_factory=list)  # the pager had been down for long enough
    notifications: list[Notification] = field(default_factory=list)
    checkpoints: list[Checkpoint] = field(default_factory=list)
    steps: list[tuple[float, str]] = field(default_factory=list)
    failures: list[tuple[float, str]] = field(default_factory=list)  # exits, sanitizer reports, failed requests


def latest(spans: list[Span], subject: Any) -> Span:
    return next(span for span in reversed(spans) if span.subject == subject)
