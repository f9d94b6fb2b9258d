# SPDX-License-Identifier: Apache-2.0
"""The trial's Alertmanager configuration, and the destinations at which it requires an alert."""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

Route = dict[str, Any]

REPEAT_SECONDS = 8
ESCALATION_SECONDS = 15
FALLBACK_SECONDS = 6
EDITS = ("sub-route", "group-by", "receiver")

RECEIVERS = {"on-call": ("pager", "sms"), "lead": ("lead-pager", "lead-sms"), "team": ("chat", "mail", "ticket"),
             "dba": ("dba-chat", "dba-mail"), "backup": ("backup-pager",)}
DESTINATIONS = [destination for destinations in RECEIVERS.values() for destination in destinations]
WITHOUT_RESOLVED = {"sms", "lead-sms", "mail"}
RESOLVED_WHEN_MUTED = {"ticket"}
ON_CALL, FALLBACK = RECEIVERS["on-call"], "backup-pager"
REPEATING = (*ON_CALL, FALLBACK)
ESCALATING = RECEIVERS["lead"]
STORM_INTEGRATIONS = 16  # Each reserves memory, so that a storm needs few alerts and little CPU time.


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
        return self._asdict()[name] == value

    def inhibits(self, other: "Alert") -> bool:
        return self.alertname == "NodeDown" and other.severity == "warning" and self.node == other.node


def root(edits: frozenset[str]) -> Route:
    sub_route = {"matchers": ["alertname=DiskFull"], "group_by": ["service", "node"]}
    return {
        "receiver": "team", "group_by": ["alertname", "node" if "group-by" in edits else "service"],
        "group_wait": "1s", "group_interval": "2s", "repeat_interval": "4h",
        "routes": [
            {"matchers": ["alertname=Storm"], "receiver": "storm", "group_by": ["..."], "group_wait": "1h"},
            {"matchers": ["severity=page"], "receiver": "on-call", "group_by": ["alertname", "service"],
             "repeat_interval": f"{REPEAT_SECONDS}s", "continue": True},
            {"matchers": ["severity=page"], "receiver": "lead", "group_by": ["alertname", "service", "node"],
             "group_wait": f"{ESCALATION_SECONDS}s", "escalation": True, "continue": True},
            {"matchers": ["service=db"], "receiver": "dba" if "receiver" in edits else "team", "group_by": ["service"]},
            {"routes": [sub_route] if "sub-route" in edits else []}]}


def config(edits: frozenset[str], url: str) -> dict[str, Any]:
    """A destination's webhook is `url` followed by its name."""
    def webhook(destination: str) -> dict[str, Any]:
        return {"url": url + destination, "send_resolved": destination not in WITHOUT_RESOLVED,
                "send_resolved_when_muted": destination in RESOLVED_WHEN_MUTED}

    def receiver(name: str, destinations: Sequence[str]) -> dict[str, Any]:
        fallback = {"fallback": {"receiver": "backup", "after": f"{FALLBACK_SECONDS}s"}} if name == "on-call" else {}
        return {"name": name, "webhook_configs": list(map(webhook, destinations)), **fallback}

    receivers = {**RECEIVERS, "storm": [f"storm-{i}" for i in range(STORM_INTEGRATIONS)]}
    return {"global": {"resolve_timeout": "30s"}, "route": root(edits),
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


def targets(edits: frozenset[str], alert: Alert) -> Iterator[tuple[str, frozenset[str]]]:
    """Each destination of the alert, with the names of the labels that group it there."""
    for route in matching(root(edits), alert):
        for destination in RECEIVERS[route["receiver"]]:
            yield destination, frozenset(route["group_by"])


def siblings(destination: str) -> tuple[str, ...]:
    """The destinations of the same receiver, this one included."""
    return next(destinations for destinations in RECEIVERS.values() if destination in destinations)
