# SPDX-License-Identifier: Apache-2.0
"""Compares the sides: where Tocsin is worse than upstream, and how many mistakes each has made.

A breach is a mistake of Tocsin's that upstream did not make, or a message that is untrue of its group. The trial waits for
Tocsin at each checkpoint, so a slow machine causes none. The figures use the same margins for both sides, and fail nothing.
"""

import math
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

import routes
from incidents import Incidents, Page, end_of_clear_period
from record import Finding, Record, Span, cover, overlap
from timers import TRANSIT_SECONDS


class Figures(NamedTuple):
    counts: Counter[str]
    delays: list[float]  # from the start of an episode to its page, where both sides sent it and nothing was in the way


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

    def left_open(self) -> set[tuple[str, routes.Labels, float]]:
        """The incidents that stayed open until their alerts fired again or the trial ended, although there was time."""
        found = set()
        for moment in self.moments:
            for destination, incident, resolved_at in moment.left_open():
                labels, incidents = incident.subject, self.last.receivers[destination].incidents
                until = min((e.start for e in self.last.members(labels) if e.start > moment.now), default=self.last.now)
                if until - resolved_at >= self.record.timers.delivery and any(
                        (i.subject, i.start) == (labels, incident.start) and i.end > until for i in incidents):
                    found.add((destination, labels, incident.start))
        return found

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

    def duplicates(self) -> int:
        """Delivered notifications that list nothing beyond the former one of their group, and are no repeat."""
        count, previous = 0, {}
        for n in self.last.requests:
            if n.is_accepted and n.destination not in routes.MAX_ALERTS:  # The change may be in an alert that was cut.
                group = n.destination, n.receiver, n.group_labels
                content = {(self.last.episode_of(listed), listed.status) for listed in n.alerts}
                at, known = previous.get(group, (0, set()))
                is_repeat = n.destination in routes.REPEATING and n.at - at >= self.record.timers.repeat - TRANSIT_SECONDS
                count += content <= known and not is_repeat
                previous[group] = n.at, content
        return count

    def lost_races(self, other: "History") -> int:
        """Pages and closed incidents that only the other side has, and that this one did not owe."""
        last = self.last
        pages = [page for page in other.last.paged.keys() - last.paged.keys() - self.lost()
                 if other.last.paged[page] + last.timers.delivery <= last.now
                 and not cover(last.suppressions(page.alert), page.start, min(last.episode(page).end, last.now))]
        incidents = [i for destination, receiver in last.receivers.items() for i in receiver.open.values()
                     if not cover(last.members(i.subject), last.now, last.now) and not last.resolved_at(destination, i.subject)
                     and has_closed(other.last, destination, i.subject, i.start)]
        return len(pages) + len(incidents)

    def figures(self, other: "History") -> Figures:
        paged, others = self.last.paged, other.last.paged
        counts = Counter({
            "pages": len(paged), "lost": len(self.lost()), "left open": len(self.left_open()),
            "false resolved": len(list(self.last.false_resolutions())), "untrue": len(list(self.last.untrue_messages())),
            "late": self.late_pages() + self.late_resolutions(),
            "duplicate": self.duplicates(), "lost races": self.lost_races(other)})
        return Figures(counts, [at - page.start for page, at in paged.items()
                                if page in others and not overlap(self.obstacles(page), page.start, max(at, others[page]))])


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
