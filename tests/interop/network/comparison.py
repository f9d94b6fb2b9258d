# SPDX-License-Identifier: Apache-2.0
"""Puts upstream and our programs before the same surroundings, and compares the outcomes.

Each test_*.py of this folder holds tables of set-ups. A row states our outcome; where upstream's is
another one, the row states that too, with the reason. Both programs are held to the table, so a
difference can neither appear nor stay listed unnoticed.

UPSTREAM_ALERTMANAGER and UPSTREAM_VMALERT name other upstream programs than Debian's.
"""

import dataclasses
import json
import os
import re
import unittest
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

import harness

UPSTREAM_VMALERT = os.environ.get("UPSTREAM_VMALERT") or harness.VMALERT_PACKAGED

DELIVERED, FAILED = "delivered", "failed"


@dataclasses.dataclass(frozen=True)
class Setup:
    name: str  # letters, digits, "-" and "_"
    given: Any  # what the table's `observe` needs to build it
    outcome: str
    upstream: tuple[str, ...] = ()  # its outcomes, by version, where one of them is not ours
    reason: str = ""

    def __post_init__(self) -> None:
        assert bool(self.upstream) == bool(self.reason), f"{self.name}: a difference needs its reason"


@dataclasses.dataclass(frozen=True)
class Side:
    """Makes the programs of one side, not yet started."""

    world: harness.World
    is_upstream: bool

    def alertmanager(self, config: str, flags: Sequence[str] = (), cluster: bool = False,
                     name: str = "alertmanager") -> harness.Alertmanager:
        return self.world.alertmanager(name, config, packaged=self.is_upstream, cluster=cluster, flags=flags)

    def vmalert(self, rules: str, datasource: str, notifiers: Sequence[str], flags: Sequence[str] = (),
                name: str = "vmalert") -> harness.Vmalert:
        return self.world.vmalert(name, rules, datasource, notifiers, flags,
                                  program=UPSTREAM_VMALERT if self.is_upstream else None)

    def notify_each(self, receivers: Mapping[str, Mapping[str, Any]], prefix: Sequence[str] = (),
                    labels: Mapping[str, str] | None = None, at_once: int | None = None) -> dict[str, str]:
        """One Alertmanager notifies each receiver of one alert. Returns the outcome of each first attempt.

        `receivers` maps a name to {"webhook_configs": […]} and the like. `prefix` is a command that
        runs the program, such as ["env", "NO_PROXY=a"]. The alert's name is the receiver's. `at_once` limits
        the attempts under way, for servers whose work would add up to a timeout.
        """
        config = {
            "route": {"receiver": "nobody", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1h",
                      "routes": [{"receiver": name, "matchers": [f'alertname="{name}"']} for name in receivers]},
            "receivers": [{"name": "nobody"}, *({"name": name, **how} for name, how in receivers.items())],
        }
        name = f"alertmanager-{harness.free_port()}"
        program = self.alertmanager(json.dumps(config), ["--log.level=debug", "--log.format=json"], name=name)
        program.argv[:0] = prefix
        program.start()
        names, step = list(receivers), at_once or len(receivers)
        for first in range(0, len(names), step):
            batch = set(names[first:first + step])
            program.post_alerts([harness.alert(name, 3600, **(labels or {})) for name in names if name in batch])
            try:
                harness.wait_for("an attempt at every receiver", lambda: batch <= first_attempts(program.log()).keys(),
                                 alive=[program])
            except harness.Failure as failure:
                raise harness.Failure(f"{failure}: {batch - first_attempts(program.log()).keys()}") from None
        outcomes = first_attempts(program.log())
        program.stop()
        return outcomes


def first_attempts(log: str) -> dict[str, str]:
    """By receiver, from an Alertmanager's log in JSON."""
    outcomes: dict[str, str] = {}
    for line in log.split("\n")[:-1]:
        entry = json.loads(line) if line.startswith("{") else {}
        message = entry.get("msg", "")
        if message == "Notify success":
            outcomes.setdefault(entry["receiver"], DELIVERED)
        elif message.startswith("Notify attempt failed"):
            outcomes.setdefault(entry["receiver"], FAILED)
        elif message == "Notify for alerts failed":  # without a retry
            for receiver in re.findall(r"([\w-]+)/\w+\[\d+\]", entry["err"]):
                outcomes.setdefault(receiver, FAILED)
    return outcomes


Observe = Callable[[Side, Sequence[Setup]], Mapping[str, str]]


def mismatches(setups: Iterable[Setup], ours: Mapping[str, str], upstream: Mapping[str, str]) -> list[str]:
    found = []
    for setup in setups:
        if ours[setup.name] != setup.outcome:
            found.append(f"{setup.name}: ours: {ours[setup.name]}; expected: {setup.outcome}")
        if upstream[setup.name] not in (setup.upstream or (setup.outcome,)):
            found.append(f"{setup.name}: upstream: {upstream[setup.name]}; expected: {setup.upstream or setup.outcome}")
    return found


class Comparison(unittest.TestCase):
    maxDiff = None

    def compare(self, setups: Sequence[Setup], observe: Observe) -> None:
        """`observe` builds the set-ups around one side's programs, and returns the outcomes by name."""
        self.assertEqual(len({setup.name for setup in setups}), len(setups))
        outcomes = []
        for is_upstream in (False, True):
            with harness.World() as world:
                outcomes.append(observe(Side(world, is_upstream), setups))
                world.stop_all()
        ours, upstream = outcomes
        different = [setup for setup in setups if ours[setup.name] != upstream[setup.name]]
        print(f"\n{len(setups)} set-ups compared, {len(different)} differ")
        for setup in different:
            print(f"  {setup.name}: {ours[setup.name]}; upstream: {upstream[setup.name]}. {setup.reason}")
        self.assertEqual(mismatches(setups, ours, upstream), [])
