# SPDX-License-Identifier: Apache-2.0
"""Models of real receivers: how they respond, and which incidents a notification opens and closes there."""

import math
from collections import Counter
from collections.abc import Hashable

import routes
from record import Notification, Span
from routes import Labels

BURST, REQUESTS_PER_INTERVAL = 8, 4  # the allowance of the destination "limited"


class Responder:
    """Decides the responses of one side's destinations."""

    def __init__(self, outages: list[Span], interval: float):
        self.outages, self.rate, self.burst = outages, REQUESTS_PER_INTERVAL / interval, float(BURST)
        self.requests: Counter[tuple[Span, str, Labels]] = Counter()
        self.allowance, self.refilled_at = self.burst, 0.0

    def respond(self, notification: Notification) -> dict[str, str]:
        """Sets the notification's outcome, and returns the headers. A relay's 400 is about one dead recipient of several."""
        code, retry_after = self.rate_limit(notification) or self.outage(notification) or self.size_limit(notification)
        notification.response = code
        notification.is_accepted = code == 200 or (notification.destination, code) == ("relay", 400)
        return {"Retry-After": str(retry_after)} if retry_after else {}

    def rate_limit(self, notification: Notification) -> tuple[int, int] | None:
        """Like ntfy's: all groups share the allowance, and a request that fails afterwards has used it too."""
        if notification.destination != "limited":
            return None
        self.allowance = min(self.burst, self.allowance + (notification.at - self.refilled_at) * self.rate)
        self.refilled_at = notification.at
        if self.allowance < 1:
            return 429, math.ceil((1 - self.allowance) / self.rate)
        self.allowance -= 1
        return None

    def outage(self, notification: Notification) -> tuple[int, int] | None:
        for span in self.outages:
            if span.covers(notification.at, notification.at) and notification.destination in span.subject.destinations:
                key = span, notification.destination, notification.group_labels
                self.requests[key] += 1
                if self.requests[key] <= span.subject.count:
                    return span.subject.code, span.subject.retry_after
        return None

    def size_limit(self, notification: Notification) -> tuple[int, int]:
        return 413 if len(notification.alerts) > routes.SIZE_LIMITS.get(notification.destination, math.inf) else 200, 0


class Receiver:
    """Passes messages on, and has no incidents. In subclasses, an incident's subject is the labels that its alerts share."""
    has_incidents = False

    def __init__(self) -> None:
        self.incidents: list[Span] = []
        self.open: dict[Hashable, Span] = {}

    def recipient(self, receiver_name: str) -> str:
        return ""

    def accept(self, notification: Notification) -> None:
        pass


class Relay(Receiver):
    """Like sachet, it chooses the recipient by the receiver's name."""

    def recipient(self, receiver_name: str) -> str:
        return receiver_name


class Tracker(Receiver):
    has_incidents = True

    def update(self, key: Hashable, labels: Labels, is_firing: bool, at: float) -> None:
        if is_firing and key not in self.open:
            self.open[key] = Span(labels, at)
            self.incidents.append(self.open[key])
        elif not is_firing and key in self.open:
            self.open.pop(key).end = at


class ByKey(Tracker):
    """Like PagerDuty: an incident is a group key, and follows the status."""

    def accept(self, notification: Notification) -> None:
        self.update(notification.group_key, notification.group_labels, notification.status == "firing", notification.at)


class ByLabels(Tracker):
    """Like jiralert: an incident is the group labels, and closes when no firing alert is listed."""

    def accept(self, notification: Notification) -> None:
        self.update(notification.group_labels, notification.group_labels, bool(notification.firing), notification.at)


class BySummary(Tracker):
    """Like GoAlert: an incident is the common summary, or else the list of instances, and follows the status."""

    def accept(self, notification: Notification) -> None:
        title = notification.common_summary or ",".join(listed.alert.node for listed in notification.alerts)
        labels = notification.group_labels
        self.update((labels, title), labels, notification.status == "firing", notification.at)


class ByAlert(Tracker):
    """Like Alerta: an incident is a label set, and closes when that alert is listed as resolved."""

    def accept(self, notification: Notification) -> None:
        for listed in notification.alerts:
            self.update(listed.alert, listed.alert.labels(), listed.status == "firing", notification.at)


class Overwriting(Tracker):
    """Like a Jira description: a group has one text. An alert is an incident while that lists it as firing, or counts it."""

    def accept(self, notification: Notification) -> None:
        group, shown = notification.group_labels, {alert.labels() for alert in notification.firing}
        if notification.truncated and notification.status == "firing":
            shown.add(group)
        for labels in shown | {incident.subject for incident in self.open.values() if group <= incident.subject}:
            self.update(labels, labels, labels in shown, notification.at)


# The destinations at which the sides are compared. The others need features that upstream lacks.
KINDS: dict[str, type[Receiver]] = {
    "by-key": ByKey, "by-key-cut": ByKey, "by-labels": ByLabels, "by-labels-cut": ByLabels, "by-labels-small": ByLabels,
    "by-summary": BySummary, "by-alert": ByAlert, "by-alert-cut": ByAlert, "by-alert-small": ByAlert, "overwriting": Overwriting,
    "relay": Relay, "limited": Receiver, "pager": ByKey, "sms": Receiver, "chat": ByAlert, "mail": Receiver,
    "dba-chat": ByAlert, "dba-mail": ByAlert}
