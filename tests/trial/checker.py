# SPDX-License-Identifier: Apache-2.0
"""Judges Tocsin's API responses and its notifications to routes.DESTINATIONS by docs/internals/delivery.md.

Nothing here is a deadline. What must have happened is judged at checkpoints, for which the trial waits. What must not
happen is judged against the last checkpoint, at which every peer's API showed the truth: a notification may reflect
any moment since then.
"""

from collections import defaultdict
from collections.abc import Iterator

import routes
from plan import is_remote
from record import Checkpoint, Finding, Listed, Notification, Record, Span, cover, overlap
from routes import Alert
from timers import RECOVERY_SECONDS, TRANSIT_SECONDS
from truth import Truth

STALL_SECONDS_MAX = 15  # In a longer stall alerts may expire, so that only crashes can be judged.


class Checker(Truth):
    def __init__(self, record: Record):
        super().__init__(record)
        self.requests = sorted((n for n in record.notifications if n.destination in routes.DESTINATIONS), key=lambda n: n.at)
        self.accepted = [notification for notification in self.requests if notification.is_accepted]
        self.listings: dict[tuple[str, Alert], list[tuple[Notification, Listed]]] = defaultdict(list)
        for notification in self.requests:
            for listed in notification.alerts:
                self.listings[notification.destination, listed.alert].append((notification, listed))

    def findings(self) -> list[Finding]:
        found = [Finding("process", at, text) for at, text in self.record.failures]
        if self.is_conclusive():
            found += [finding for checkpoint in self.record.checkpoints for finding in self.outstanding(checkpoint)]
            found += [finding for at in self.record.fallbacks_due for finding in self.missing_fallbacks(at)]
            found += [finding for at in self.record.regions_due for finding in self.withheld_in_cut(at)]
            found += [finding for notification in self.accepted for finding in self.wrong(notification)]
        return sorted(found, key=lambda finding: finding.at)

    def is_conclusive(self) -> bool:
        return all(stall.end - stall.start <= STALL_SECONDS_MAX for stall in self.record.stalls)

    def history(self, destination: str, alert: Alert, before: float) -> list[tuple[Notification, Listed]]:
        """Where the destination had accepted the alert until then."""
        return [(n, listed) for n, listed in self.listings[destination, alert] if n.is_accepted and n.at < before]

    def group_history(self, notification: Notification, alert: Alert) -> list[tuple[Notification, Listed]]:
        """Where the destination had accepted the alert before this notification, under the same group key."""
        return [(n, listed) for n, listed in self.history(notification.destination, alert, notification.at)
                if n.group_key == notification.group_key]

    # ---- what must have happened ---------------------------------------------------------------

    def outstanding(self, checkpoint: Checkpoint) -> list[Finding]:
        return [*self.unnotified(checkpoint), *self.lost_backlog(checkpoint.at), *self.unclosed(checkpoint.at),
                *self.false_responses(checkpoint)]

    def unnotified(self, checkpoint: Checkpoint) -> Iterator[Finding]:
        """G1, G2 and G7: an episode that fires and is not suppressed has reached each destination, in its present group."""
        at = checkpoint.at
        edits = next(config.subject for config in self.record.configs if config.covers(at, at))
        for episode in self.record.episodes:
            alert, state = episode.subject, self.state(episode.subject, at)
            if not episode.covers(at, at) or state.is_suppressed:
                continue
            for destination, group_by in routes.targets(edits, alert):
                is_escalation = destination in routes.ESCALATING
                if is_escalation and (state.is_acknowledged or episode.start >= checkpoint.escalated_before):
                    continue
                history = [(n, listed) for n, listed in self.history(destination, alert, at) if n.group_by == group_by]
                if not history or not self.announces(*history[-1], episode):
                    yield Finding("missing-escalation" if is_escalation else "lost-page", at, "fires", destination, (alert,))

    def announces(self, notification: Notification, listed: Listed, episode: Span) -> bool:
        """An earlier episode's "firing" also counts, unless a flush of that group is known to have seen it resolved."""
        resolutions = (n for destination in routes.siblings(notification.destination)
                       for n, other in self.listings[destination, listed.alert]
                       if other.status == "resolved" and n.group_key == notification.group_key)
        return listed.status == "firing" and (self.episode_of(listed) is episode or
                                              not any(notification.at < n.at < episode.start for n in resolutions))

    def lost_backlog(self, at: float) -> Iterator[Finding]:
        """G1: an episode whose "firing" was rejected still arrives as firing after it has resolved.

        G8: the fallback is owed nothing once the first receiver has accepted the episode."""
        for (destination, alert), listings in list(self.listings.items()):
            attempts = [(n, self.episode_of(listed)) for n, listed in listings if listed.status == "firing" and n.at < at]
            excuses = self.suppressions(alert) + (self.acknowledgements(alert) if destination in routes.ESCALATING else [])
            for episode, last in {episode: n for n, episode in attempts if episode and episode.end < at}.items():
                if overlap(excuses, episode.start, self.round_end(max(episode.end, last.at), at)):
                    continue
                is_replaced = destination == routes.FALLBACK and all(self.has_got(d, episode, at) for d in routes.ON_CALL)
                if not (is_replaced or self.has_got(destination, episode, at)):
                    yield Finding("lost-page", at, "was rejected, and has resolved since", destination, (alert,))

    def has_got(self, destination: str, episode: Span, before: float, status: str = "firing") -> bool:
        return any(listed.status == status and self.episode_of(listed) is episode
                   for _, listed in self.history(destination, episode.subject, before))

    def missing_fallbacks(self, at: float) -> Iterator[Finding]:
        """G8: an episode that the pager has only rejected has reached the fallback, even if it has resolved since."""
        for (destination, alert), listings in list(self.listings.items()):
            attempts = [(n, self.episode_of(listed)) for n, listed in listings if listed.status == "firing" and n.at < at]
            last, episode = attempts[-1] if attempts and destination == "pager" else (None, None)
            if not episode or overlap(self.suppressions(alert), episode.start, at):
                continue
            first = next(n for n, other in attempts if other is episode)
            was_shown = [listed.status for _, listed in self.history(destination, alert, last.at)][-1:] == ["firing"]
            has_fallen_back = any(n.at > first.at for n, _ in self.history(routes.FALLBACK, alert, at))
            if not (last.is_accepted or was_shown or has_fallen_back):
                yield Finding("missing-fallback", at, "is rejected by the pager", routes.FALLBACK, (alert,))

    def withheld_in_cut(self, at: float) -> Iterator[Finding]:
        """G1 and G3: what was posted to a region is notified while the cut lasts.

        It need not be the last notification, since the other region lists what it holds as firing."""
        since = self.horizon(at)
        for episode in self.record.episodes:
            alert, is_firing = episode.subject, episode.end > at
            if not episode.overlaps(since, at) or overlap(self.suppressions(alert), since, at):
                continue
            for destination, _ in routes.targets(frozenset(), alert):
                is_paged, is_closed = (self.has_got(destination, episode, at, status) for status in ("firing", "resolved"))
                if is_firing and not is_paged and destination not in routes.ESCALATING:
                    yield Finding("lost-page", at, "fires during the cut", destination, (alert,))
                lacks_resolved = not (is_firing or is_closed or destination in routes.WITHOUT_RESOLVED)
                if lacks_resolved and self.is_page_known_in_region(destination, episode, at):
                    yield Finding("unclosed-incident", at, "has resolved during the cut", destination, (alert,))

    def is_page_known_in_region(self, destination: str, episode: Span, at: float) -> bool:
        """If only the other region has paged, during the cut, no peer knows of both the page and the resolution."""
        cut = next(span for span in self.record.partitions if span.covers(at, at))
        _, remote_peer = cut.subject
        return any(n.at < cut.start or is_remote(n.peer, remote_peer) == is_remote(episode.subject, remote_peer)
                   for n, listed in self.history(destination, episode.subject, at)
                   if listed.status == "firing" and self.episode_of(listed) is episode)

    def unclosed(self, at: float) -> Iterator[Finding]:
        """G3: a destination has got "resolved" under each group key under which it got "firing"."""
        for destination, alert in list(self.listings):
            if destination in routes.WITHOUT_RESOLVED or cover(self.episodes(alert), at, at):
                continue
            for last, listed in {n.group_key: (n, listed) for n, listed in self.history(destination, alert, at)}.values():
                if listed.status == "resolved" or not (episode := self.episode_of(listed)):
                    continue
                since, until = self.horizon(episode.end), self.round_end(max(episode.end, last.at), at)
                is_excused = overlap(self.suppressions(alert), since, until)
                if destination in routes.RESOLVED_WHEN_MUTED:
                    is_excused = (is_excused or self.has_left(alert, last, since, until)) and self.is_kept_open(last, at)
                if not is_excused:
                    yield Finding("unclosed-incident", at, f"is open under {last.group_key}", destination, (alert,))

    def has_left(self, alert: Alert, notification: Notification, since: float, until: float) -> bool:
        """Whether a configuration of this period has the alert in another group than the notification's."""
        return any((notification.destination, notification.group_by) not in routes.targets(config.subject, alert)
                   for config in self.record.configs if config.overlaps(since, until))

    def is_kept_open(self, notification: Notification, at: float) -> bool:
        """Whether a notified alert of its group fires muted. A notification without a firing alert could close that incident."""
        shown = {listed.alert: listed.status for n in self.accepted for listed in n.alerts
                 if n.at < at and (n.destination, n.group_key) == (notification.destination, notification.group_key)}
        return any(status == "firing" and cover(self.episodes(alert), at, at) and self.state(alert, at).is_suppressed
                   for alert, status in shown.items())

    def false_responses(self, checkpoint: Checkpoint) -> Iterator[Finding]:
        at = checkpoint.at
        truth = {episode.subject: self.state(episode.subject, at) for episode in self.record.episodes if episode.covers(at, at)}
        for peer, states in checkpoint.states.items():
            for alert in sorted(truth.keys() | states.keys()):
                if states.get(alert) != truth.get(alert):
                    yield Finding("false-state", at, f"is {states.get(alert)} at {peer}, not {truth.get(alert)}", alerts=(alert,))

    # ---- what must not happen ------------------------------------------------------------------

    def wrong(self, notification: Notification) -> Iterator[Finding]:
        at, destination = notification.at, notification.destination
        since = self.horizon(at)
        for listed in notification.alerts:
            if text := self.falsehood(notification, listed):
                yield Finding("false-state", at, text, destination, (listed.alert,))
            if kind := self.earliness(notification, listed):
                yield Finding(kind, at, "has not had its whole wait", destination, (listed.alert,))

        firing = tuple(listed.alert for listed in notification.alerts if listed.status == "firing")
        is_acknowledged = firing and all(cover(self.acknowledgements(alert), since, at) for alert in firing)
        if is_acknowledged and destination in routes.ESCALATING:
            yield Finding("acknowledged-escalation", at, "is acknowledged", destination, firing)
        elif any(self.is_change(notification, listed) for listed in notification.alerts) or self.may_duplicate(notification):
            return
        elif not (firing and (self.is_repeat_due(notification) or self.is_reminder(notification, firing))):
            alerts = tuple(listed.alert for listed in notification.alerts)
            yield Finding("duplicate", at, "has not changed", destination, alerts)
        elif is_acknowledged:
            yield Finding("acknowledged-repeat", at, "is acknowledged", destination, firing)

    def earliness(self, notification: Notification, listed: Listed) -> str | None:
        """G7 and G8, for an alert that the destination does not show as firing."""
        at, destination, alert = notification.at, notification.destination, listed.alert
        shown = [other.status for _, other in self.history(destination, alert, at)][-1:] == ["firing"]
        if listed.status != "firing" or shown or overlap(self.disturbances, at - 2 * RECOVERY_SECONDS, at):
            return None
        if destination in routes.ESCALATING and self.served_at_most(alert, at) < self.timers.escalation:
            return "early-escalation"
        if destination == routes.FALLBACK and not any(self.may_have_waited(other, alert, at) for other in routes.ON_CALL):
            return "needless-fallback"
        return None

    def served_at_most(self, alert: Alert, at: float) -> float:
        """The time since the last answer, or the last gap as long as the wait. Each change reaches the peers late."""
        since, lag = at, self.timers.detection
        for episode in reversed([episode for episode in self.episodes(alert) if episode.start <= at]):
            if since < at and since - episode.end > self.timers.escalation + lag:
                break
            answers = [min(span.end, episode.end) for span in self.suppressions(alert)
                       if max(span.start, episode.start) + 2 * lag < min(span.end, episode.end) and span.end < at]
            if answers and not (overlap(self.record.interruptions, episode.start, at) or
                                any(episode.start < t < at for t in self.record.starts)):
                return at - max(answers)
            since = episode.start
        return at - since

    def may_have_waited(self, destination: str, alert: Alert, at: float) -> bool:
        """Whether the destination accepted no "firing" for a whole wait after the alert began or was unsuppressed."""
        accepted = [n.at for n, listed in self.history(destination, alert, at) if listed.status == "firing"]
        beginnings = [episode.start for episode in self.episodes(alert)] + [span.end for span in self.suppressions(alert)]
        return any(self.horizon(at - 2 * RECOVERY_SECONDS) <= began <= at - self.timers.fallback and
                   not any(began < t < began + self.timers.fallback - TRANSIT_SECONDS for t in accepted)
                   for began in beginnings) or overlap(self.record.interruptions, at - RECOVERY_SECONDS, at)

    def falsehood(self, notification: Notification, listed: Listed) -> str | None:
        """G4. The first "firing" of an episode may be a backlog, even after a mention as resolved, which settles nothing.

        Senders may disagree once about its resolution."""
        at, since, episode = notification.at, self.horizon(notification.at), self.episode_of(listed)
        if not episode or at < episode.start:
            return "is no episode"
        if listed.status == "resolved":
            return "is firing" if at < episode.end or cover(self.episodes(listed.alert), since, at) else None
        if cover(self.suppressions(listed.alert), since, at):
            return "is suppressed"
        statuses = self.statuses(notification, listed)
        reopenings = list(zip(statuses, statuses[1:] + ["firing"])).count(("resolved", "firing"))
        if ("firing" in statuses and episode.end <= since or reopenings > 1) and not self.may_duplicate(notification):
            return "has resolved"
        return None

    def statuses(self, notification: Notification, listed: Listed) -> list[str]:
        """What the destination had accepted of this episode under this group key."""
        return [other.status for _, other in self.group_history(notification, listed.alert)
                if self.episode_of(other) is self.episode_of(listed)]

    def previous(self, notification: Notification) -> Notification | None:
        return next((n for n in reversed(self.accepted) if n.at < notification.at and
                     (n.destination, n.group_key) == (notification.destination, notification.group_key)), None)

    def is_change(self, notification: Notification, listed: Listed) -> bool:
        if listed.status == "resolved":
            is_shown = [other.status for _, other in self.group_history(notification, listed.alert)][-1:] == ["firing"]
            return is_shown or self.is_between_flushes(notification, listed) or self.may_be_shown(notification, listed)
        previous, episode = self.previous(notification), self.episode_of(listed)
        is_known = previous and any(other.status == "firing" and self.episode_of(other) is episode for other in previous.alerts)
        return not is_known or self.may_be_contested(notification, listed)

    def is_between_flushes(self, notification: Notification, listed: Listed) -> bool:
        """An episode that no flush saw firing is listed once as resolved, if its group's incident is open."""
        previous = self.previous(notification)
        return bool(previous and previous.status == "firing" and not self.statuses(notification, listed))

    def may_be_shown(self, notification: Notification, listed: Listed) -> bool:
        """G3: its peer was killed or frozen, and cannot know whether the destination shows the alert as firing.

        Either a first "firing" may have been under way, and a later suppression kept the peer from sending it again.
        Or the peer's last "firing" may have arrived after another's "resolved"."""
        interruptions = [span for span in self.record.interruptions
                         if span.subject == notification.peer and span.end < notification.at]
        if not self.statuses(notification, listed):
            episode, suppressions = self.episode_of(listed), self.suppressions(listed.alert)
            return any(episode and episode.covers(span.start, span.start) and
                       not cover(suppressions, span.start - TRANSIT_SECONDS, span.start) and
                       overlap(suppressions, span.start, notification.at) for span in interruptions)
        history = [n for n, _ in self.group_history(notification, listed.alert)]
        own = next((n for n in reversed(history) if n.peer == notification.peer), None)
        return bool(own and listed.alert in own.firing and cover(interruptions, own.at + TRANSIT_SECONDS, history[-1].at))

    def may_be_contested(self, notification: Notification, listed: Listed) -> bool:
        """Without send_resolved, the pair of a contested episode is one more "firing" after a first that may be late."""
        episode = self.episode_of(listed)
        if notification.destination not in routes.WITHOUT_RESOLVED or not episode or notification.at < episode.end:
            return False
        return sum(n.at > episode.end for n, _ in self.group_history(notification, listed.alert)) <= 1

    def is_repeat_due(self, notification: Notification) -> bool:
        previous = self.previous(notification)
        return bool(notification.destination in routes.REPEATING and previous and
                    notification.at - previous.at >= self.timers.repeat - TRANSIT_SECONDS)

    def is_reminder(self, notification: Notification, firing: tuple[Alert, ...]) -> bool:
        """G7: an alert that has an escalation is paged again when it is no longer suppressed."""
        previous = self.previous(notification)
        return bool(previous and any(alert.severity == "page" and overlap(self.suppressions(alert), previous.at, notification.at)
                                     for alert in firing))

    def may_duplicate(self, notification: Notification) -> bool:
        """G6's exceptions: a stall, a network fault, or a request under way when its peer died or paused.

        Such a request is repeated with the same idempotency key, unless the group's alerts have changed since.
        """
        if overlap(self.disturbances, notification.at - RECOVERY_SECONDS, notification.at):
            return True
        previous = self.previous(notification)
        if previous and self.is_interrupted(previous) and set(previous.alerts) != set(notification.alerts):
            return True
        copies = [n for n in self.accepted if n.at <= notification.at and n.idempotency_key == notification.idempotency_key]
        return len(copies) > 1 and any(map(self.is_interrupted, copies))

    def is_interrupted(self, notification: Notification) -> bool:
        """Whether its peer was killed or frozen around its arrival."""
        spans = [span for span in self.record.interruptions if span.subject == notification.peer]
        return overlap(spans, notification.at - TRANSIT_SECONDS, notification.at + TRANSIT_SECONDS)
