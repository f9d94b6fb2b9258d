# SPDX-License-Identifier: Apache-2.0
"""What happens in a trial. The seed alone decides it.

A plan is a list of rounds. In each, alerts fire and resolve, people silence and acknowledge them, and one fault occurs
meanwhile. In some, the receivers that track incidents also respond with errors. All peers run at the end of a round, and the
next one begins when Tocsin has notified everything. Times are in evaluation intervals.

Plans have no datasource outage, no `for`, no restart of Prometheus, no wrong times from a sender, and no changed URL.
"""

import itertools
import math
import random
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from routes import BACK_DATED, BATCH, DESTINATIONS, EDITS, Alert
from timers import Timers

PEERS = ("am-0", "am-1", "am-2")
EVALUATORS = ("sender-0", "sender-1")
SENDERS = ("script", "vmalert", "prometheus")
FAULTS = ("rolling-restart", "kill", "kill-all", "empty-volume", "freeze", "reload", "failing-receiver", "pager-outage",
          "sender-restart", *EDITS)
NETWORK_FAULTS = ("isolated-peer", "isolated-machine", "gossip-cut", "two-zones", "udp-blocked", "one-way", "packet-loss",
                  "senders-miss-one", "senders-reach-one", "receivers-unreachable")
SPLITS = ("gossip-cut", "two-zones", "one-way")  # Both parts of the cluster still reach the receivers.
ERRORS = {"none": 10, "400": 4, "500": 3, "429": 2, "429-for-long": 0.5}  # with their weights
HOLD_LIFETIMES = 4  # for which a peer holds an expired alert that was posted to it
ROUNDS = 6
ROUND_LENGTH = 4  # The changes of a round are spread over this time.

SERVICES, NODES = ("db", "web", "queue"), ("n0", "n1", "n2", "n3")
SEVERITIES = {"HighErrors": "page", "DiskFull": "warning", "SlowQueries": "warning"}
ALERTS = [*(Alert("NodeDown", "infra", node, "page") for node in NODES[:2]),
          *(Alert(name, service, node, SEVERITIES[name])
            for name, service, node in itertools.product(SEVERITIES, SERVICES, NODES))]
RACK = tuple(Alert(BATCH, "queue", f"r{i}", "warning") for i in range(6))
EVALUATED = (*ALERTS, *RACK)
SILENCES = [*(f"service={service}" for service in SERVICES), *(f"node={node}" for node in NODES)]


class Step(NamedTuple):
    """The method `verb` of Trial, or else of each side, is called with `arguments`, at least `at` intervals into the round."""
    at: float
    verb: str
    arguments: tuple[Any, ...] = ()

    def __str__(self) -> str:
        return " ".join(map(str, (self.verb, *self.arguments)))


class Round(NamedTuple):
    fault: str
    errors: str
    steps: list[Step]

    def __str__(self) -> str:
        return self.fault if self.errors == "none" else f"{self.fault} with {self.errors}"


@dataclass
class Plan:
    sender: str
    is_memory_tight: bool
    rounds: list[Round]
    remote_peer: str = ""  # With regions, it forms one with the first evaluator, and the rest forms the other.

    def share_region(self, host: str, subject: str | Alert) -> bool:
        return not self.remote_peer or is_remote(host, self.remote_peer) == is_remote(subject, self.remote_peer)


def is_remote(subject: str | Alert, remote_peer: str) -> bool:
    """Of a peer, an evaluator or an alert. Each region has one service to itself, and the others span both."""
    if isinstance(subject, Alert):
        return {"db": True, "web": False}.get(subject.service, int(subject.node[-1]) % 2 == 0)
    return subject in (remote_peer, EVALUATORS[0])


class Planner:
    def __init__(self, seed: int, alerts: Sequence[Alert] = ALERTS):
        self.random, self.alerts = random.Random(seed), alerts
        self.firing: list[Alert] = []
        self.acknowledged: list[Alert] = []
        self.silences: list[str] = []
        self.is_rack_down = False
        self.numbers = itertools.count()

    def some(self, items: list[Any], count: int) -> list[Any]:
        return self.random.sample(items, min(count, len(items)))

    def step(self, verb: str, *arguments: Any, after: float = 0) -> Step:
        return Step(self.random.uniform(after, ROUND_LENGTH), verb, arguments)

    def round(self, fault: str) -> Round:
        """Requests go to other peers than the fault's, which may lose them with its volume."""
        victim, *others = self.random.sample(PEERS, len(PEERS))
        errors, = self.random.choices(list(ERRORS), list(ERRORS.values()))
        steps = [*self.alert_steps(others[0]), *self.rack_steps(), self.back_dated_step(), *self.silence_steps(others[1]),
                 *self.fault_steps(fault, victim), *self.error_steps(errors)]
        return Round(fault, errors, sorted(steps, key=lambda step: step.at))

    def long_cut(self, victim: str, timers: Timers) -> Round:
        """Alerts change as it begins, and again when the other region's have expired and an ordinary hold would be over."""
        late = ((1 + HOLD_LIFETIMES) * timers.lifetime + timers.delivery) / timers.evaluation
        changes = [step._replace(at=offset + step.at) for offset in (0, late) for step in self.episode_steps()]
        changes.sort(key=lambda step: step.at)
        return Round("regions-cut", "none", [Step(0, "disconnect", ("gossip-cut", victim)), *changes,
                                             Step(changes[-1].at, "await_regions"), Step(changes[-1].at, "reconnect")])

    def episode_steps(self) -> list[Step]:
        starting = self.some([alert for alert in self.alerts if alert not in self.firing], 7 if self.firing else 18)
        ending = self.some(self.firing, 6)
        fired = {alert: self.step("fire", alert) for alert in starting}
        steps = [*fired.values(), *(self.step("resolve", alert) for alert in ending)]
        brief = starting.pop()
        steps.append(Step(fired[brief].at + self.random.uniform(1, 5), "resolve", (brief,)))
        self.firing = [alert for alert in self.firing + starting if alert not in ending]
        self.acknowledged = [alert for alert in self.acknowledged if alert in self.firing]
        return steps

    def alert_steps(self, peer: str) -> list[Step]:
        steps = self.episode_steps()
        fired = {step.arguments[0]: step.at for step in steps if step.verb == "fire"}
        undone = self.some(self.acknowledged, self.random.randrange(2))
        seen = self.some([alert for alert in self.firing if alert.severity == "page" and alert not in self.acknowledged], 3)
        steps += [self.step("undo", alert, peer) for alert in undone]
        steps += [self.step("acknowledge", alert, peer, after=fired.get(alert, 0)) for alert in seen]
        self.acknowledged = [alert for alert in self.acknowledged + seen if alert not in undone]
        return steps

    def rack_steps(self) -> list[Step]:
        if self.random.random() < 0.25:
            return []
        self.is_rack_down = not self.is_rack_down
        return [self.step("fire" if self.is_rack_down else "resolve", *RACK)]

    def back_dated_step(self) -> Step:
        """One evaluation of a rule whose interval is shorter than group_wait, equal to it, or longer."""
        node, severity = self.random.choice(NODES), self.random.choice(("page", "warning"))
        alert = Alert(BACK_DATED, f"app-{next(self.numbers)}", node, severity)
        return self.step("fire_once", alert, self.random.choice((0.5, 0.5, 1, 2)))

    def error_steps(self, errors: str) -> list[Step]:
        began = self.random.uniform(0, ROUND_LENGTH / 2)
        match errors:
            case "400":
                return [Step(began, "reject", (400, self.random.choice((1, 1, 3, math.inf)), 5))]
            case "500":
                return [Step(began, "reject", (500, self.random.choice((2, 8, math.inf)), 8))]
            case "429":
                return [Step(began, "throttle", (self.random.choice((1, 3)), 4))]
            case "429-for-long":  # A Retry-After in milliseconds, for long enough that each peer gets one.
                return [Step(began, "throttle", (2000, 10))]
        return []

    def silence_steps(self, peer: str) -> list[Step]:
        expiring = [matcher for matcher in self.silences if self.random.random() < 0.5]
        new = self.some([matcher for matcher in SILENCES if matcher not in self.silences], self.random.randrange(2))
        self.silences = [matcher for matcher in self.silences + new if matcher not in expiring]
        return [*(self.step("silence", matcher, peer) for matcher in new),
                *(self.step("expire", matcher, peer) for matcher in expiring)]

    def fault_steps(self, fault: str, victim: str) -> list[Step]:
        began = self.random.uniform(0, ROUND_LENGTH / 2)
        ended = began + self.random.choice((1, 4, 10))  # The others find a peer dead after about 7 s.

        def outage(begin: str, end: str, subject: str) -> list[Step]:
            return [Step(began, begin, (subject,)), Step(ended, end, (subject,))]

        def each_peer(verb: str, gap: float) -> list[Step]:
            return [Step(began + i * gap, verb, (peer,)) for i, peer in enumerate(self.random.sample(PEERS, len(PEERS)))]

        match fault:
            case "rolling-restart":
                return each_peer("restart", 1.5)
            case "kill":
                return outage("kill", "start", victim)
            case "kill-all":
                return [Step(began, "kill_all")]
            case "empty-volume":
                return outage("stop", "start_empty", victim)
            case "freeze":
                return outage("freeze", "thaw", victim)
            case "reload":
                return each_peer("reload", 0.5)
            case "failing-receiver":
                return outage("fail", "recover", self.random.choice(("all", self.random.choice(DESTINATIONS))))
            case "pager-outage":
                peer_outage = outage("kill", "start", victim) if self.random.randrange(2) else []
                return [Step(0, "fail", ("pager",)), *peer_outage, Step(3 * ROUND_LENGTH + 1, "await_fallbacks")]
            case "sender-restart":
                return outage("kill_sender", "start_sender", self.random.choice(EVALUATORS))
            case "storm":
                return [Step(began, "storm")]
            case _ if fault in NETWORK_FAULTS:  # The longest exceeds an alert's lifetime.
                return [Step(began, "disconnect", (fault, victim)), Step(began + self.random.choice((5, 15, 50)), "reconnect")]
            case _ if fault in EDITS:
                return [Step(began, "edit", (fault,)), *each_peer("reload", self.random.choice((0, 1.5)))]
        return []


def make_plan(seed: int, has_network_faults: bool = False) -> Plan:
    planner = Planner(seed)
    sender, is_memory_tight = SENDERS[seed % len(SENDERS)], seed % 4 == 0
    possible = [fault for fault in FAULTS if fault != "sender-restart" or sender == "vmalert"]
    possible += 2 * NETWORK_FAULTS if has_network_faults else ()
    faults = ["storm" if is_memory_tight else "none", *planner.random.choices(possible, k=ROUNDS - 1)]
    return Plan(sender, is_memory_tight, [planner.round(fault) for fault in faults])


def make_regional_plan(seed: int, timers: Timers) -> Plan:
    """It has no inhibitions: upstream has none between regions, and a held alert does not inhibit."""
    planner = Planner(seed, [alert for alert in ALERTS if alert.alertname in SEVERITIES])
    remote_peer = planner.random.choice(PEERS)
    rounds = [planner.round("none"), planner.long_cut(remote_peer, timers), planner.round("none")]
    return Plan(SENDERS[seed % len(SENDERS)], False, rounds, remote_peer)
