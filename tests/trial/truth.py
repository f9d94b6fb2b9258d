# SPDX-License-Identifier: Apache-2.0
"""What really fired, and since when the peers must have known it."""

from collections import defaultdict

from record import Listed, Record, Span, State, cover
from routes import Alert
from timers import TRANSIT_SECONDS

ROUNDING_SECONDS = 0.001  # A notification has times in whole milliseconds.


class Truth:
    def __init__(self, record: Record):
        self.record, self.timers = record, record.timers
        self.disturbances = record.stalls + record.partitions
        self._episodes: dict[Alert, list[Span]] = defaultdict(list)
        self._suppressions: dict[Alert, list[Span]] = {}
        for episode in record.episodes:
            self._episodes[episode.subject].append(episode)

    def episodes(self, alert: Alert) -> list[Span]:
        return self._episodes[alert]

    def episode_of(self, listed: Listed) -> Span | None:
        return next((e for e in reversed(self.episodes(listed.alert)) if e.start <= listed.starts_at + ROUNDING_SECONDS), None)

    def suppressions(self, alert: Alert) -> list[Span]:
        if alert not in self._suppressions:
            self._suppressions[alert] = ([silence for silence in self.record.silences if alert.has(silence.subject)] +
                                         [episode for episode in self.record.episodes if episode.subject.inhibits(alert)])
        return self._suppressions[alert]

    def acknowledgements(self, alert: Alert) -> list[Span]:
        return [span for span in self.record.acknowledgements if span.subject == alert]

    def state(self, alert: Alert, at: float) -> State:
        return State(cover(self.suppressions(alert), at, at), cover(self.acknowledgements(alert), at, at))

    def horizon(self, at: float) -> float:
        """The earliest moment whose truth a notification that arrives at this time may reflect."""
        at -= TRANSIT_SECONDS
        for stall in sorted(self.record.stalls, key=lambda stall: -stall.end):
            if stall.overlaps(at, at + TRANSIT_SECONDS):
                at = min(at, stall.start - TRANSIT_SECONDS)
        return max((checkpoint.at for checkpoint in self.record.checkpoints if checkpoint.at <= at), default=0)

    def round_end(self, at: float, default: float) -> float:
        return min((checkpoint.at for checkpoint in self.record.checkpoints if checkpoint.at >= at), default=default)
