# SPDX-License-Identifier: Apache-2.0
"""Judges the pages and incidents of either side by the ground truth, at one moment.

A mistake is what no order of flushes, posts and silences explains. Whether it fails the trial is decided in comparison.py.
"""

import math
from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

import routes
from receivers import KINDS, ByAlert
from record import Finding, Notification, Record, Span, cover, overlap
from routes import Alert, Labels
from timers import RECOVERY_SECONDS, TRANSIT_SECONDS
from truth import Truth


class Page(NamedTuple):
    """An episode's "firing" for one recipient."""
    destination: str
    recipient: str
    alert: Alert
    start: float


def end_of_clear_period(since: float, until: float, obstacles: list[Span], length: float) -> float:
    """When a period of this length has first passed without an obstacle, or infinity."""
    starts = sorted([since, *(span.end for span in obstacles if span.end > since)])
    return next((at + length for at in starts if at + length <= until and not overlap(obstacles, at, at + length)), math.inf)


class Incidents(Truth):
    def __init__(self, record: Record, now: float):
        super().__init__(record.as_of(now))
        self.now = now
        self.receivers = {destination: kind() for destination, kind in KINDS.items()}
        self.paged: dict[Page, float] = {}  # with the time of the first delivery
        self.attempted: set[Page] = set()
        self._members: dict[Labels, list[Span]] = {}
        self.requests = sorted((n for n in self.record.notifications if n.destination in KINDS), key=lambda n: n.at)
        for notification in self.requests:
            listed = list(self.pages(notification, self.listed_episodes(notification)))
            self.attempted.update(listed)
            if notification.is_accepted:
                self.receivers[notification.destination].accept(notification)
                for page in (*listed, *self.pages(notification, self.counted_episodes(notification))):
                    self.paged.setdefault(page, notification.at)

    def mistakes(self) -> set[tuple]:
        """What a later notification can still correct, as values that are the same at a later moment."""
        return {*self.missing_pages(), *self.without_incident(),
                *((destination, incident.subject, incident.start) for destination, incident, _ in self.left_open())}

    # ---- the truth -----------------------------------------------------------------------------

    def members(self, labels: Labels) -> list[Span]:
        if labels not in self._members:
            self._members[labels] = [episode for episode in self.record.episodes if labels <= episode.subject.labels()]
        return self._members[labels]

    def episode(self, page: Page) -> Span:
        return next(episode for episode in self.episodes(page.alert) if episode.start == page.start)

    def is_unmuted(self, alert: Alert, since: float, until: float) -> bool:
        return not overlap(self.suppressions(alert), since, until)

    def targets(self, alert: Alert, since: float, until: float) -> Iterator[tuple[routes.Target, ...]]:
        """Those of each configuration of this period."""
        return (routes.all_targets(config.subject, alert) for config in self.record.configs if config.overlaps(since, until))

    def routed_pages(self, episode: Span, since: float, until: float) -> set[Page]:
        """The pages that each configuration of this period requires."""
        return set.intersection(*(
            {Page(t.destination, self.receivers[t.destination].recipient(t.receiver), episode.subject, episode.start)
             for t in targets if t.destination in KINDS} for targets in self.targets(episode.subject, since, until)))

    def known_firing(self, labels: Labels, at: float) -> list[Alert]:
        """The alerts that fire unmuted at every moment that a notification at this time may reflect."""
        since = self.horizon(at)
        return [e.subject for e in self.members(labels) if e.covers(since, at) and self.is_unmuted(e.subject, since, at)]

    # ---- pages ---------------------------------------------------------------------------------

    def pages(self, notification: Notification, episodes: list[Span]) -> Iterator[Page]:
        recipient = self.receivers[notification.destination].recipient(notification.receiver)
        return (Page(notification.destination, recipient, episode.subject, episode.start) for episode in episodes)

    def listed_episodes(self, notification: Notification) -> list[Span]:
        """A peer that has missed a resolution lists the present episode with the former startsAt."""
        return [episode for listed in notification.alerts if listed.status == "firing" for episode in self.episodes(listed.alert)
                if episode.covers(notification.at, notification.at) or episode is self.episode_of(listed)]

    def counted_episodes(self, notification: Notification) -> list[Span]:
        """Those that max_alerts may have cut. The user has asked for no more than their count."""
        if notification.destination not in routes.MAX_ALERTS or not notification.truncated or notification.status != "firing":
            return []
        since, at = self.horizon(notification.at), notification.at
        return [episode for episode in self.members(notification.group_labels)
                if episode.overlaps(since, at) and not cover(self.suppressions(episode.subject), since, at)]

    def missing_pages(self) -> list[Page]:
        return sorted(page for episode in self.record.episodes if not self.may_continue(episode)
                      for page in self.owed(episode) if page not in self.paged)

    def may_continue(self, episode: Span) -> bool:
        """Whether it may be one episode with the former, since no flush lay between them."""
        ends = [other.end for other in self.episodes(episode.subject) if other.start < episode.start]
        return bool(ends) and not self.has_flush(ends[-1], episode.start)

    def has_flush(self, since: float, until: float) -> bool:
        obstacles = [Span(None, span.start, span.end + RECOVERY_SECONDS) for span in self.disturbances]
        return end_of_clear_period(since, until, obstacles + self.record.interruptions, self.timers.delivery) < math.inf

    def owed(self, episode: Span) -> set[Page]:
        if episode.end > self.now:
            is_unmuted = self.is_unmuted(episode.subject, self.now, self.now)
            return self.routed_pages(episode, self.now, self.now) if is_unmuted else set()
        since, until = self.horizon(episode.start), self.round_end(episode.end, self.now)
        if not self.is_unmuted(episode.subject, since, until):
            return set()
        pages = self.routed_pages(episode, since, until)
        if self.has_flush(episode.start, episode.end):
            return pages
        is_due_at_once = self.has_arrived_back_dated(episode.subject)
        return {page for page in pages if page in self.attempted or is_due_at_once and self.opens_group(page)}

    def has_arrived_back_dated(self, alert: Alert) -> bool:
        """Whether a peer has accepted it as firing, and was not killed or frozen right then."""
        return any(not any(span.subject == post.subject[0] and span.overlaps(post.start, post.end + TRANSIT_SECONDS)
                           for span in self.record.interruptions) for post in self.record.posts if post.subject[1] == alert)

    def opens_group(self, page: Page) -> bool:
        """Each back-dated alert has its own service."""
        return all("service" in target.group_by for targets in self.targets(page.alert, self.horizon(page.start), self.now)
                   for target in targets if target.destination == page.destination)

    # ---- incidents -----------------------------------------------------------------------------

    def is_open(self, destination: str, alert: Alert, at: float) -> bool:
        return any(i.covers(at, at) and i.subject <= alert.labels() for i in self.receivers[destination].incidents)

    def without_incident(self) -> Iterator[Page]:
        """What fires unmuted and has no open incident. An alert that max_alerts has cut cannot have its own."""
        for episode in self.record.episodes:
            for page in sorted(self.owed(episode)) if episode.end > self.now else ():
                receiver = self.receivers[page.destination]
                may_be_cut = page.destination in routes.MAX_ALERTS and isinstance(receiver, ByAlert)
                if receiver.has_incidents and not may_be_cut and not self.is_open(page.destination, page.alert, self.now):
                    yield page

    def left_open(self) -> Iterator[tuple[str, Span, float]]:
        """Each destination's incidents that should have closed, with the time of their last resolution."""
        for destination, receiver in self.receivers.items():
            for incident in receiver.open.values():
                if resolved_at := self.resolved_at(destination, incident.subject):
                    yield destination, incident, resolved_at

    def resolved_at(self, destination: str, labels: Labels) -> float | None:
        """When the last notified alert resolved unmuted, if every other one has done so too or has been muted since."""
        members = self.members(labels)
        resolved = [e for e in members
                    if e.end <= self.now and self.is_unmuted(e.subject, self.horizon(e.end), self.round_end(e.end, self.now))]
        last = max((e.end for e in resolved if Page(destination, "", e.subject, e.start) in self.attempted), default=None)
        if last is None:
            return None
        since = self.horizon(last)
        is_over = all(e in resolved or e.end < since or cover(self.suppressions(e.subject), since, self.now) for e in members)
        return last if is_over else None

    def false_resolutions(self) -> Iterator[Finding]:
        for destination, receiver in self.receivers.items():
            closed: dict[float, list[Alert]] = defaultdict(list)
            for incident in receiver.incidents:
                if incident.end <= self.now:
                    closed[incident.end] += [alert for alert in self.known_firing(incident.subject, incident.end)
                                             if not self.is_open(destination, alert, incident.end)]
            yield from (Finding("false-resolved", at, "fires, and its incident was closed", destination, tuple(alerts))
                        for at, alerts in closed.items() if alerts)

    # ---- each message is true of its whole group ------------------------------------------------

    def untrue_messages(self) -> Iterator[Finding]:
        """Escalations and fallbacks are exempt: their groups have only the alerts whose wait is over."""
        for n in self.record.notifications:
            if n.is_accepted and n.destination not in (*routes.ESCALATING, routes.FALLBACK):
                firing = [alert for alert in self.known_firing(n.group_labels, n.at) if self.is_in_group(alert, n)]
                if untruth := self.untruth(n, firing):
                    yield Finding(untruth[0], n.at, untruth[1], n.destination, tuple(firing or n.firing))

    def is_in_group(self, alert: Alert, notification: Notification) -> bool:
        place = notification.destination, notification.group_by
        return all(any((target.destination, target.group_by) == place for target in targets)
                   for targets in self.targets(alert, self.horizon(notification.at), notification.at))

    def untruth(self, notification: Notification, firing: list[Alert]) -> tuple[str, str] | None:
        if (firing or notification.firing) and notification.status != "firing":
            return "group-status", "fires, and the status is resolved"
        if firing and len(notification.alerts) > 1 and not notification.firing:
            return "none-firing", "fires, and only resolved alerts are listed"
        if not all(notification.common_labels <= alert.labels() and
                   notification.common_summary in ("", routes.summary(alert.alertname, alert.node)) for alert in firing):
            return "common-labels", "fires, and lacks a common label or annotation"
        if len(set(firing) - {listed.alert for listed in notification.alerts}) > notification.truncated:
            return "group-count", "fires, and is neither listed nor counted"
        return None
