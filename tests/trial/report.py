# SPDX-License-Identifier: Apache-2.0
"""The verdict on a trial, its timeline, and the table of both sides over all trials."""

import math
import re
from collections import Counter
from datetime import datetime, timezone
from typing import NamedTuple

from checker import Checker
from comparison import Figures, History, breaches
from plan import Plan
from record import Finding, Record

FINDINGS_SHOWN = 3  # of each kind
CRASH = re.compile(r"^(\S+) (?:crashed|ended by itself|ended with code)", re.MULTILINE)  # in the failures of harness.Process
SIDES = ("Tocsin", "upstream")
COLUMNS = ("pages", "lost", "left open", "false resolved", "untrue", "late", "duplicate", "crashed", "lost races")


class Result(NamedTuple):
    kinds: set[str]  # of findings; none if the trial passed
    figures: list[Figures]  # of SIDES
    lines: list[str]


def clock(at: float) -> str:
    """The time of day in UTC, as the logs of the programs have it."""
    return datetime.fromtimestamp(at, timezone.utc).time().isoformat("milliseconds")


def timeline(tocsin: Record, upstream: Record, finding: Finding | None = None) -> str:
    """Everything, or the faults and what concerns the groups of a finding at its destination."""
    everything = {episode.subject for episode in tocsin.episodes}
    alerts, destination, until = (finding.alerts, finding.destination, finding.at) if finding else (everything, "", math.inf)
    others = [str(other) for other in everything
              if not any((other.alertname, other.service) == (a.alertname, a.service) or other.inhibits(a) for a in alerts)]
    lines = [(at, text) for at, text in tocsin.steps if not any(other in text for other in others)]
    lines += [(checkpoint.at, "checkpoint") for checkpoint in tocsin.checkpoints]
    lines += [(stall.start, f"{stall.subject} stalls for {stall.end - stall.start:.1f} s") for stall in tocsin.stalls]
    lines += [(n.at, f"  {side:8} {n}") for side, record in zip(SIDES, (tocsin, upstream)) for n in record.notifications
              if destination in ("", n.destination) and any(n.group_labels <= alert.labels() for alert in alerts)]
    return "\n".join(f"{clock(at)} {text}" for at, text in sorted(lines) if at <= until)


def describe(findings: list[Finding], tocsin: Record, upstream: Record) -> list[str]:
    lines, counts = [], Counter()
    for finding in findings:
        counts[finding.kind] += 1
        if counts[finding.kind] <= FINDINGS_SHOWN:
            lines.append(f"{clock(finding.at)} {finding}")
    return [*lines, f"The timeline of the first of {len(findings)} findings:", timeline(tocsin, upstream, findings[0])]


def judge(seed: int, plan: Plan, tocsin: Record, upstream: Record, seconds: float) -> Result:
    checker, first, second = Checker(tocsin), History(tocsin), History(upstream)
    findings, skips = checker.findings(), []
    if checker.is_conclusive():
        findings = sorted([*findings, *breaches(first, second)], key=lambda finding: finding.at)
    else:
        skips.append(f"SKIPPED: seed {seed} is only checked for crashes, since the machine stalled for too long")
    if upstream.failures:
        skips.append(f"SKIPPED: seed {seed} is only partly compared, since upstream failed: {upstream.failures[0][1]}")
    figures = [Figures(Counter(), []) for _ in SIDES] if skips else [first.figures(second), second.figures(first)]
    for side, record in zip(figures, (tocsin, upstream)):
        side.counts["crashed"] = len({name for _, text in record.failures for name in CRASH.findall(text)})
    headline = (f"seed {seed} {'FAILED' if findings else 'passed'} in {seconds:.0f} s: {plan.sender}; "
                f"{', '.join(map(str, plan.rounds))}; {len(tocsin.episodes)} episodes, "
                f"{sum(n.is_accepted for n in tocsin.notifications)} notifications, {len(tocsin.stalls)} stalls")
    details = describe(findings, tocsin, upstream) if findings else []
    return Result({finding.kind for finding in findings}, figures, [headline, *skips, *details])


def summary(results: list[Result]) -> str:
    rows = [["", *COLUMNS, "median delay", "p95 delay"]]
    for i, side in enumerate(SIDES):
        counts = sum((result.figures[i].counts for result in results), Counter())
        delays = sorted(delay for result in results for delay in result.figures[i].delays)
        rows.append([side, *(str(counts[column]) for column in COLUMNS),
                     *(f"{delays[int(len(delays) * share)]:.1f} s" if delays else "-" for share in (0.5, 0.95))])
    widths = [max(map(len, column)) for column in zip(*rows)]
    kinds = Counter(kind for result in results for kind in sorted(result.kinds))
    verdict = [f"{sum(not result.kinds for result in results)} of {len(results)} seeds passed",
               *(f"{kind} in {count}" for kind, count in kinds.most_common())]
    return "\n".join([*("  ".join(map(str.rjust, row, widths)) for row in rows), "; ".join(verdict)])
