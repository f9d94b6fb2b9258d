# SPDX-License-Identifier: Apache-2.0
"""The timers of a trial, in seconds. Both sides have the same."""

from typing import NamedTuple

TRANSIT_SECONDS = 3  # Without a stall, a request arrives and its outcome reaches the other peers within this time.
RECOVERY_SECONDS = 20  # After a stall or a network fault, peers may take each other for dead for this long.
EVAL_DELAY_SECONDS = 30  # vmalert's default for -rule.evalDelay


class Timers(NamedTuple):
    evaluation: int  # also the scrape interval, and the unit of a plan's times
    lifetime: int  # from a post to its endsAt
    group_wait: int
    group_interval: int
    repeat: int
    escalation: int
    fallback: int
    peer_timeout: int
    resolve_timeout: int
    settle: float  # What has not happened this long after a round's last step is lost.
    flags: tuple[str, ...] = ()

    @property
    def detection(self) -> float:
        """From a change of the truth to its post: a scrape and an evaluation."""
        return 2 * self.evaluation + 1

    @property
    def delivery(self) -> float:
        """From a change of the truth to its notification by the last of three peers."""
        return self.detection + self.group_interval + 2 * self.peer_timeout + TRANSIT_SECONDS

    @property
    def back_dating(self) -> float:
        """vmalert subtracts its delay from the time of an evaluation, and rounds that down to the interval."""
        return EVAL_DELAY_SECONDS + self.evaluation / 2


SHORT = Timers(evaluation=1, lifetime=40, group_wait=1, group_interval=2, repeat=8, escalation=15, fallback=6, peer_timeout=2,
               resolve_timeout=30, settle=90, flags=("--cluster.settle-timeout=3s", "--cluster.reconnect-interval=2s"))
PRODUCTION = Timers(evaluation=30, lifetime=240, group_wait=30, group_interval=300, repeat=1200, escalation=600, fallback=180,
                    peer_timeout=15, resolve_timeout=300, settle=1200)
TIMERS = {"short": SHORT, "production": PRODUCTION}


class Pace(NamedTuple):
    """The timers of a quiet day."""
    speed: int  # The times of scenes.py are divided by this.
    evaluation: int
    group_wait: float
    group_interval: float
    flags: dict[str, tuple[str, ...]]  # by program


# The short timers are no multiples of the evaluation interval, so that few flushes race with a post.
PACES = {"production": Pace(speed=1, evaluation=30, group_wait=30, group_interval=300, flags={}),
         "short": Pace(speed=15, evaluation=2, group_wait=3, group_interval=20.7, flags={
             "alertmanager": ("--cluster.peer-timeout=4s", *SHORT.flags), "prometheus": ("--rules.alert.resend-delay=6s",),
             "vmalert": ("-rule.evalDelay=3s", "-rule.resendDelay=6s")})}
