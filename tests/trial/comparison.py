# SPDX-License-Identifier: Apache-2.0
"""Compares the sides: where Tocsin is worse than upstream, and how many mistakes each has made.

A breach is a mistake of Tocsin's that upstream did not make, or a message that is untrue of its group. The trial waits for
Tocsin at each checkpoint, so a slow machine causes none. The figures use the same margins for both sides, and fail nothing.
They count an episode once, however many destinations it has.
"""

import math
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator

import routes
from incidents import Incidents, Page, end_of_clear_period
from plan import SPLITS
from record import Finding, Notification, Record, Span, cover
from timers import TRANSIT_SECONDS

Episode = tuple[routes.Alert, float]  # with its start


def by_episode(mistakes: Iterable[tuple[Episode, str]]) -> dict[Episode, set[str]]:
    """The destinations at which each episode has the mistake."""
    destinations = defaultdict(set)
    for episode, destination in mistakes:
        destinations[episode].add(destination)
    return destinations


def figure(name: str, *destinations: str) -> str:
    return f"{name}, special" if all(destination in routes.SPECIAL for destination in destinations) else name


class History:
    """One side, judged at each checkpoint."""

    def __init__(self, record: Record):
        self.record = record
        self.moments = [Incidents(record, checkpoint.at) for checkpoint in record.checkpoints] or [Incidents(record, 0)]
        self.last = self.moments[-1]

    def obstacles(self, page: Page) -> list[Span]:
        """What delays a page on either side."""
        last = self.last
        unrouted = [c for c in last.record.configs if page not in last.routed_pages(last.episode(page), c.start, c.start)]
        return last.suppressions(page.alert) + unrouted + self.downtimes(page.destination)

    def downtimes(self, destination: str) -> list[Span]:
        return self.record.stalls + [span for span in self.record.outages if destination in span.subject.destinations]

    def due(self, page: Page, until: float = math.inf) -> float:
        return end_of_clear_period(page.start, until, self.obstacles(page), self.record.timers.delivery)

    def lost(self) -> set[Page]:
        """No checkpoint waits for upstream, so a page counts only if there was time for it."""
        def due(moment: Incidents, page: Page) -> float:
            end = self.last.episode(page).end
            return page.start + self.record.timers.delivery if end <= moment.now else self.due(page, end)

        return {page for moment in self.moments for page in moment.missing_pages()
                if page not in self.last.paged and due(moment, page) <= self.last.now}

    def paged(self) -> set[Episode]:
        return {(page.alert, page.start) for page in self.last.paged}

    def losses(self) -> Iterator[str]:
        """The worst that has happened to each episode with a lost page."""
        paged = self.paged()
        for episode, destinations in by_episode(((page.alert, page.start), page.destination) for page in self.lost()).items():
            if episode not in paged:
                yield "lost everywhere"
            else:
                yield "lost at size limit" if destinations <= routes.SIZE_LIMITS.keys() else "lost somewhere"

    def left_open(self) -> Iterator[tuple[Episode, str]]:
        """The last episodes of incidents that stayed open until they fired again or the trial ended, although there was time."""
        for moment in self.moments:
            for destination, incident, resolved_at in moment.left_open():
                labels, incidents = incident.subject, self.last.receivers[destination].incidents
                until = min((e.start for e in self.last.members(labels) if e.start > moment.now), default=self.last.now)
                if until - resolved_at >= self.record.timers.delivery and any(
                        (i.subject, i.start) == (labels, incident.start) and i.end > until for i in incidents):
                    yield from (((e.subject, e.start), destination) for e in moment.members(labels) if e.end == resolved_at)

    def falsely_resolved(self) -> Iterator[tuple[Episode, str]]:
        return (((alert, episode.start), finding.destination) for finding in self.last.false_resolutions()
                for alert in finding.alerts for episode in self.last.episodes(alert) if episode.covers(finding.at, finding.at))

    def late_pages(self) -> int:
        return sum(at > self.due(page) and not self.last.may_continue(self.last.episode(page))
                   for page, at in self.last.paged.items())

    def late_resolutions(self) -> int:
        def is_late(destination: str, incident: Span) -> bool:
            episodes = [episode for episode in self.last.members(incident.subject) if episode.start < incident.end]
            since = max([incident.start, *(episode.end for episode in episodes)])
            obstacles = self.downtimes(destination) + [span for e in episodes for span in self.last.suppressions(e.subject)]
            return end_of_clear_period(since, incident.end, obstacles, self.record.timers.delivery) < incident.end < math.inf

        return sum(is_late(destination, i) for destination, receiver in self.last.receivers.items() for i in receiver.incidents)

    def duplicates(self) -> Iterator[str]:
        """Of each duplicate, whether it was avoidable, or new to its peer's part of a split cluster."""
        groups: dict[tuple, list[Notification]] = defaultdict(list)
        for n in self.last.requests:
            if n.is_accepted and n.destination not in routes.MAX_ALERTS:  # The change may be in an alert that was cut.
                former = groups[n.destination, n.receiver, n.group_labels]
                if former and self.is_duplicate(n, former[-1]):
                    known = [other for other in former if not self.is_split_between(other, n)]
                    yield figure("avoidable" if known and self.is_duplicate(n, known[-1]) else "split", n.destination)
                former.append(n)

    def is_duplicate(self, notification: Notification, former: Notification) -> bool:
        """Whether it lists nothing new, and is neither a repeat nor the first notification after a muting."""
        content, known = ({(self.last.episode_of(listed), listed.status) for listed in n.alerts} for n in (notification, former))
        is_repeat = (notification.destination in routes.REPEATING and
                     notification.at - former.at >= self.record.timers.repeat - TRANSIT_SECONDS)
        is_unmuted = any(former.at < span.end <= notification.at
                         for alert in notification.firing for span in self.last.suppressions(alert))
        return content <= known and not is_repeat and not is_unmuted

    def is_split_between(self, first: Notification, second: Notification) -> bool:
        for span in self.record.partitions:
            fault, peer = span.subject
            has_lasted = span.covers(first.at + TRANSIT_SECONDS, second.at - TRANSIT_SECONDS)
            if fault in SPLITS and has_lasted and (first.peer == peer) != (second.peer == peer):
                return True
        return False

    def lost_races(self, other: "History") -> set[Episode]:
        """The episodes that only the other side has notified, and that this one did not owe."""
        last = self.last
        notified = {(page.alert, page.start) for page, at in other.last.paged.items() if at + last.timers.delivery <= last.now
                    and not cover(last.suppressions(page.alert), page.start, min(last.episode(page).end, last.now))}
        return notified - self.paged() - {(page.alert, page.start) for page in self.lost()}

    def open_by_timing(self, other: "History") -> int:
        """The incidents that only the other side has closed, and that this one did not have to."""
        last = self.last
        return sum(not cover(last.members(i.subject), last.now, last.now) and not last.resolved_at(destination, i.subject)
                   and has_closed(other.last, destination, i.subject, i.start)
                   for destination, receiver in last.receivers.items() for i in receiver.open.values())

    def figures(self, other: "History") -> Counter[str]:
        counts = Counter({"paged": len(self.paged()), "notifications": sum(n.is_accepted for n in self.last.requests),
                          "late": self.late_pages() + self.late_resolutions(), "lost races": len(self.lost_races(other)),
                          "open by timing": self.open_by_timing(other)})
        counts.update([*self.losses(), *self.duplicates()])
        counts.update(figure("untrue", finding.destination) for finding in self.last.untrue_messages())
        for name, mistakes in (("left open", self.left_open()), ("false resolved", self.falsely_resolved())):
            counts.update(figure(name, *destinations) for destinations in by_episode(mistakes).values())
        return counts


def has_closed(side: Incidents, destination: str, labels: routes.Labels, since: float) -> bool:
    """Whether the side has closed its last incident of these alerts since then."""
    ends = [incident.end for incident in side.receivers[destination].incidents if labels <= incident.subject]
    return since <= max(ends, default=math.inf) < math.inf


def breaches_at(tocsin: Incidents, upstream: Incidents) -> Iterator[Finding]:
    now, missing = tocsin.now, tocsin.missing_pages()
    for page in missing:
        if page in upstream.paged:
            text = f"was notified {f'to {page.recipient} ' if page.recipient else ''}only by upstream"
            yield Finding("lost", now, text, page.destination, (page.alert,))
    for page in tocsin.without_incident():
        if page not in missing and upstream.is_open(page.destination, page.alert, now):
            yield Finding("not-open", now, "fires, and only upstream's incident is open", page.destination, (page.alert,))
    for destination, incident, resolved_at in tocsin.left_open():
        if has_closed(upstream, destination, incident.subject, resolved_at):
            alerts = tuple(sorted({episode.subject for episode in tocsin.members(incident.subject)}))
            yield Finding("left-open", now, "has resolved, and only upstream closed the incident", destination, alerts)


def breaches(tocsin: History, upstream: History) -> Iterator[Finding]:
    for moments in zip(tocsin.moments, upstream.moments):
        yield from breaches_at(*moments)
    upstreams = list(upstream.last.false_resolutions())
    for finding in tocsin.last.false_resolutions():
        shared = {alert for other in upstreams for alert in other.alerts
                  if other.destination == finding.destination and abs(other.at - finding.at) < tocsin.record.timers.delivery}
        if any(upstream.last.is_open(finding.destination, alert, finding.at) for alert in set(finding.alerts) - shared):
            yield finding
    yield from tocsin.last.untrue_messages()
