# SPDX-License-Identifier: Apache-2.0
"""All that is known of a quiet day."""

from dataclasses import dataclass, field
from typing import NamedTuple

from record import Listed, Notification, Record
from scenes import LENGTH, Scene
from timers import Pace

SENDERS = ("prometheus", "vmalert")
SIDES = TOCSIN, UPSTREAM, CONTROL = "tocsin", "upstream", "control"  # The control is a second upstream.


class Chain(NamedTuple):
    """The Alertmanagers of one side that one kind of sender posts to."""
    sender: str
    side: str

    def __str__(self) -> str:
        return "-".join(self)


CHAINS = [Chain(sender, side) for sender in SENDERS for side in SIDES]


@dataclass
class Day:
    seed: int
    pace: Pace
    scenes: list[Scene]
    began: float = 0
    record: Record = field(default_factory=Record)  # what the chains share: episodes, silences, stalls and failures
    notifications: dict[Chain, list[Notification]] = field(default_factory=lambda: {chain: [] for chain in CHAINS})
    posts: dict[Chain, dict[Listed, float]] = field(default_factory=lambda: {chain: {} for chain in CHAINS})  # first arrivals
    shares_vmalert: bool = False  # Tocsin's vmalerts post to all sides.
    keeps_empty_groups: bool = False  # Upstream before 0.32 does, so that a returning alert waits for the former group's flush.

    def time_of(self, seconds: float) -> float:
        """The Unix time of a moment in a scene."""
        return self.began + seconds / self.pace.speed

    @property
    def ended(self) -> float:
        return self.time_of(LENGTH)
