# SPDX-License-Identifier: Apache-2.0
"""Carries out a plan on both sides at once, with one ground truth, and records what happens."""

import contextlib
import http.client
import threading
import time
from collections.abc import Callable, Hashable, Iterator
from concurrent.futures import Executor
from typing import Any

import routes
from checker import Checker
from harness import Failure, under_load
from incidents import Incidents
from plan import Plan, Round, Step
from record import Checkpoint, Finding, Outage, Record, Span, latest
from routes import Alert
from sides import Tocsin, Upstream


@contextlib.contextmanager
def recording_failure(record: Record) -> Iterator[None]:
    try:
        yield
    except (Failure, OSError, http.client.HTTPException) as failure:
        record.failures.append((time.time(), str(failure)))


class Trial:
    """`lock` guards the records: what is dated before a checkpoint is in them by then, and a batch of alerts changes at once.

    `upstream_thread` carries out upstream's steps. It must outlive the processes, which die with the thread that started them.
    """

    def __init__(self, plan: Plan, tocsin: Tocsin, upstream: Upstream, lock: threading.Lock, upstream_thread: Executor):
        self.plan, self.tocsin, self.upstream, self.lock, self.upstream_thread = plan, tocsin, upstream, lock, upstream_thread
        self.record, self.timers = tocsin.record, tocsin.timers
        self.given_up: set[Hashable] = set()  # mistakes for which a checkpoint has waited in vain

    def run(self) -> None:
        self.on_sides("start_all")
        for round_ in self.plan.rounds:
            self.play(round_)
        self.settle(escalated_before=time.time())
        self.tocsin.world.stop_all()

    def on_sides(self, verb: str, *arguments: Any) -> None:
        """Calls the method of each side that has it. After a failure of upstream's, the trial continues without it."""
        def on_upstream() -> None:
            if hasattr(self.upstream, verb) and not self.upstream.record.failures:
                with recording_failure(self.upstream.record):
                    getattr(self.upstream, verb)(*arguments)

        future = self.upstream_thread.submit(on_upstream)
        try:
            getattr(self.tocsin, verb)(*arguments)
        finally:
            future.result()

    # ---- rounds ---------------------------------------------------------------------------------

    def play(self, round_: Round) -> None:
        began = time.time()
        for step in round_.steps:
            sleep_until(began + step.at * self.timers.evaluation)
            self.take(step)
        self.tocsin.end_round()
        self.settle(escalated_before=time.time() - self.timers.escalation)

    def take(self, step: Step) -> None:
        self.record.steps.append((time.time(), str(step)))
        if hasattr(self, step.verb):
            getattr(self, step.verb)(*step.arguments)
        else:
            self.on_sides(step.verb, *step.arguments)

    def polls(self) -> Iterator[bool]:
        """Yields whether the time is up, less often as the wait grows."""
        began = time.monotonic()
        while True:
            waited = time.monotonic() - began
            yield waited > under_load(self.timers.settle)
            time.sleep(min(max(0.5, waited / 15), 10))

    def settle(self, escalated_before: float) -> None:
        """Records a checkpoint as soon as Tocsin has nothing outstanding, or else when the time is up."""
        for is_late in self.polls():
            self.on_sides("check_alive")
            states = {name: self.tocsin.states(peer) for name, peer in self.tocsin.peers.items()}
            with self.lock:
                checkpoint = Checkpoint(time.time(), escalated_before, states)
            if is_late:
                self.record.steps.append((checkpoint.at, "the wait for Tocsin times out"))
                self.given_up.update(self.outstanding(checkpoint))
            if is_late or all(mistake in self.given_up for mistake in self.outstanding(checkpoint)):
                self.record.checkpoints.append(checkpoint)
                return

    def outstanding(self, checkpoint: Checkpoint) -> Iterator[Hashable]:
        yield from map(str, Checker(self.record).outstanding(checkpoint))
        yield from Incidents(self.record, checkpoint.at).mistakes()

    # ---- steps: alerts and people ---------------------------------------------------------------

    def fire(self, *subjects: Alert) -> None:
        with self.lock:
            now = time.time()
            self.record.episodes.extend(Span(subject, now) for subject in subjects)

    def fire_once(self, subject: Alert, intervals: float) -> None:
        with self.lock:
            self.record.episodes.append(self.lasting(subject, intervals))

    def lasting(self, subject: Any, intervals: float) -> Span:
        now = time.time()
        return Span(subject, now, now + intervals * self.timers.evaluation)

    def resolve(self, *subjects: Alert) -> None:
        with self.lock:
            now = time.time()
            for span in self.record.episodes + self.record.acknowledgements:
                if span.subject in subjects:
                    span.end = min(span.end, now)

    def silence(self, matcher: str, peer: str) -> None:
        self.record.silences.append(Span(matcher, time.time()))
        self.on_sides("silence", matcher, peer)

    def expire(self, matcher: str, peer: str) -> None:
        latest(self.record.silences, matcher).end = time.time()
        self.on_sides("expire", matcher, peer)

    # ---- steps: faults --------------------------------------------------------------------------

    def edit(self, edit: str) -> None:
        """Makes the edit, or takes it back. Each peer gets it with its next reload."""
        before = self.record.configs[-1]
        before.end = time.time()
        self.record.configs.append(Span(before.subject ^ {edit}, before.end))

    def fail(self, destination: str) -> None:
        self.record.outages.append(Span(unavailable(destination), time.time()))

    def recover(self, destination: str) -> None:
        latest(self.record.outages, unavailable(destination)).end = time.time()

    def reject(self, code: int, count: float, intervals: float) -> None:
        self.record.outages.append(self.lasting(Outage(routes.TRACKING, code, count), intervals))

    def throttle(self, retry_after: int, intervals: float) -> None:
        self.record.outages.append(self.lasting(Outage(routes.TRACKING, 429, retry_after=retry_after), intervals))

    def await_none(self, missing: Callable[[Checker, float], Iterator[Finding]]) -> float:
        """Returns the moment at which nothing is missing, or else the time is up."""
        for is_late in self.polls():
            with self.lock:
                now = time.time()
            if is_late or not list(missing(Checker(self.record), now)):
                break
        return now

    def await_regions(self) -> None:
        self.record.regions_due.append(self.await_none(Checker.withheld_in_cut))

    def await_fallbacks(self) -> None:
        """The pager recovers once the fallback has got what it has rejected."""
        self.record.fallbacks_due.append(self.await_none(Checker.missing_fallbacks))
        self.recover("pager")

    def disconnect(self, fault: str, victim: str) -> None:
        self.record.partitions.append(Span((fault, victim), time.time()))
        self.on_sides("disconnect", fault, victim)

    def reconnect(self) -> None:
        self.on_sides("reconnect")
        self.record.partitions[-1].end = time.time()


def unavailable(destination: str) -> Outage:
    return Outage((*routes.DESTINATIONS, *routes.TRACKING) if destination == "all" else (destination,), 503)


def sleep_until(at: float) -> None:
    time.sleep(max(0, at - time.time()))
