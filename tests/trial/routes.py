# SPDX-License-Identifier: Apache-2.0
"""The trial's Alertmanager configuration, and the destinations at which it requires an alert."""

import functools
from collections.abc import Sequence
from typing import Any, NamedTuple

from timers import SHORT, Timers

Route = dict[str, Any]
Labels = frozenset[tuple[str, str]]

EDITS = ("sub-route", "group-by", "receiver", "matchers", "replaced-receiver")

# These destinations get whole notifications, so that checker.py can judge them by the listed alerts.
RECEIVERS = {"on-call": ("pager", "sms"), "lead": ("lead-pager", "lead-sms"), "team": ("chat", "mail", "ticket"),
             "dba": ("dba-chat", "dba-mail"), "backup": ("backup-pager",)}
DESTINATIONS = [destination for destinations in RECEIVERS.values() for destination in destinations]
WITHOUT_RESOLVED = {"sms", "lead-sms", "mail"}
RESOLVED_WHEN_MUTED = {"ticket"}
ON_CALL, FALLBACK = RECEIVERS["on-call"], "backup-pager"
REPEATING = (*ON_CALL, FALLBACK)
ESCALATING = RECEIVERS["lead"]
STORM_INTEGRATIONS = 16  # Each reserves memory, so that a storm needs few alerts and little CPU time.

# These get every alert, and are judged by their incidents. Those with permanent limits have their own receivers, since one
# failing integration makes upstream keep the resolved alerts for all of them.
MAX_ALERTS = {"by-key-cut": 1, "by-labels-cut": 2, "by-alert-cut": 2}
SIZE_LIMITS = {"by-labels-small": 2, "by-alert-small": 3, "limited": 4}  # in alerts, which is the same limit for both sides
DESK = ("by-key", "by-labels", "by-summary", "by-alert", "overwriting", "relay", *MAX_ALERTS)
TRACKING_RECEIVERS = {"day-desk": DESK, "night-desk": DESK, "small": ("by-labels-small", "by-alert-small"), "push": ("limited",)}
TRACKING = (*DESK, *SIZE_LIMITS)
SPECIAL = (*MAX_ALERTS, *SIZE_LIMITS, "relay", "by-summary")  # Their limits and quirks are counted apart from the faults.

BATCH = "RackDown"  # Its alerts fire and resolve together, and each has its own summary.
BACK_DATED = "Panic"  # Its alerts are posted as vmalert posts those of a log rule. Each opens its groups of TRACKING.


class Alert(NamedTuple):
    """The labels of an alert."""
    alertname: str
    service: str
    node: str
    severity: str

    def __str__(self) -> str:
        return "/".join(self[:3])

    def has(self, matcher: str) -> bool:
        name, _, value = matcher.partition("=")
        return getattr(self, name.removesuffix("!")) != value if name.endswith("!") else getattr(self, name) == value

    @functools.cache
    def labels(self) -> Labels:
        return frozenset(self._asdict().items())

    def inhibits(self, other: "Alert") -> bool:
        return self.alertname == "NodeDown" and other.severity == "warning" and self.node == other.node


class Target(NamedTuple):
    destination: str
    group_by: frozenset[str]
    receiver: str


def summary(alertname: str, node: str) -> str:
    return f"{alertname} on {node}" if alertname == BATCH else alertname


def root(edits: frozenset[str], timers: Timers = SHORT, is_upstream: bool = False) -> Route:
    sub_route = {"matchers": ["alertname=DiskFull"], "group_by": ["service", "node"]}
    escalation = {"matchers": ["severity=page"], "receiver": "lead", "group_by": ["alertname", "service", "node"],
                  "group_wait": f"{timers.escalation}s", "escalation": True, "continue": True}
    tracking = [{"matchers": ["severity!=info" if "matchers" in edits else "severity!=none"], "receiver": receiver,
                 "group_by": ["alertname", "service"], "continue": True}
                for receiver in ("night-desk" if "replaced-receiver" in edits else "day-desk", "small", "push")]
    return {
        "receiver": "team", "group_by": ["alertname", "node" if "group-by" in edits else "service"],
        "group_wait": f"{timers.group_wait}s", "group_interval": f"{timers.group_interval}s", "repeat_interval": "24h",
        "routes": [
            {"matchers": ["alertname=Storm"], "receiver": "storm", "group_by": ["..."], "group_wait": "12h"},
            *tracking,
            {"matchers": ["severity=page"], "receiver": "on-call", "group_by": ["alertname", "service"],
             "repeat_interval": f"{timers.repeat}s", "continue": True},
            *([] if is_upstream else [escalation]),
            {"matchers": ["service=db"], "receiver": "dba" if "receiver" in edits else "team", "group_by": ["service"]},
            {"routes": [sub_route] if "sub-route" in edits else []}]}


def config(edits: frozenset[str], url: str, timers: Timers, is_upstream: bool) -> dict[str, Any]:
    """A destination's webhook is `url` followed by its name. Upstream gets the same without the settings that it lacks."""
    def webhook(destination: str) -> dict[str, Any]:
        muted = {} if is_upstream else {"send_resolved_when_muted": destination in RESOLVED_WHEN_MUTED}
        return {"url": url + destination, "send_resolved": destination not in WITHOUT_RESOLVED,
                "max_alerts": MAX_ALERTS.get(destination, 0), **muted}

    def receiver(name: str, destinations: Sequence[str]) -> dict[str, Any]:
        has_fallback = name == "on-call" and not is_upstream
        fallback = {"fallback": {"receiver": "backup", "after": f"{timers.fallback}s"}} if has_fallback else {}
        return {"name": name, "webhook_configs": list(map(webhook, destinations)), **fallback}

    receivers = {**RECEIVERS, **TRACKING_RECEIVERS, "storm": [f"storm-{i}" for i in range(STORM_INTEGRATIONS)]}
    del receivers["day-desk" if "replaced-receiver" in edits else "night-desk"]
    return {"global": {"resolve_timeout": f"{timers.resolve_timeout}s"}, "route": root(edits, timers, is_upstream),
            "receivers": [receiver(name, destinations) for name, destinations in receivers.items()],
            "inhibit_rules": [{"source_matchers": ["alertname=NodeDown"], "target_matchers": ["severity=warning"],
                               "equal": ["node"]}]}


def matching(route: Route, alert: Alert) -> list[Route]:
    """The routes that notify the alert, each with what it inherits."""
    found = []
    for child in route["routes"]:
        if all(map(alert.has, child.get("matchers", ()))):
            found += matching({**route, "routes": [], **child}, alert)
            if not child.get("continue"):
                break
    return found or [route]


@functools.cache
def all_targets(edits: frozenset[str], alert: Alert) -> tuple[Target, ...]:
    return tuple(Target(destination, frozenset(route["group_by"]), route["receiver"]) for route in matching(root(edits), alert)
                 for destination in (RECEIVERS | TRACKING_RECEIVERS)[route["receiver"]])


def targets(edits: frozenset[str], alert: Alert) -> list[tuple[str, frozenset[str]]]:
    """Each of DESTINATIONS that gets the alert, with the names of the labels that group it there."""
    return [(target.destination, target.group_by) for target in all_targets(edits, alert) if target.receiver in RECEIVERS]


def siblings(destination: str) -> tuple[str, ...]:
    """The destinations of the same receiver, this one included."""
    return next(destinations for destinations in RECEIVERS.values() if destination in destinations)
