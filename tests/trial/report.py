# SPDX-License-Identifier: Apache-2.0
"""The verdict on a trial, its timeline, and the table of both sides over all trials."""

import math
import re
from collections import Counter
from datetime import datetime, timezone
from typing import NamedTuple

from checker import Checker
from comparison import History, breaches
from plan import Plan
from record import Finding, Record

FINDINGS_SHOWN = 3  # of each kind
CRASH = re.compile(r"^(\S+) (?:crashed|ended by itself|ended with code)", re.MULTILINE)  # in the failures of harness.Process
SIDES = ("Tocsin", "upstream")
ROWS = {"paged": "Outages that reached a destination",
        "lost everywhere": "Outages that reached none",
        "lost somewhere": "Outages that missed a destination, and reached another",
        "lost at size limit": "Outages that missed only mocks with a size limit",
        "lost races": "Outages that only the other side notified, by timing",
        "left open": "Outages whose incident stayed open",
        "left open, special": "  and others, only at special mocks",
        "false resolved": "Outages whose incident closed while they fired",
        "false resolved, special": "  and others, only at special mocks",
        "notifications": "Notifications, at each destination",
        "avoidable": "Avoidable duplicates",
        "avoidable, special": "  and others, at special mocks",
        "split": "Duplicates from the two parts of a split cluster",
        "split, special": "  and others, at special mocks",
        "untrue": "Notifications that are not true of their whole group",
        "untrue, special": "  and others, at special mocks",
        "late": "Late pages and resolutions, at each destination",
        "open by timing": "Incidents that only the other side closed, near a muting",
        "crashed": "Crashed processes"}


class Result(NamedTuple):
    kinds: set[str]  # of findings; none if the trial passed
    figures: list[Counter[str]]  # of SIDES, by the keys of ROWS
    lines: list[str]


class Recording(NamedTuple):
    seed: int
    plan: Plan
    tocsin: Record
    upstream: Record
    seconds: float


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


def judge(recording: Recording) -> Result:
    seed, plan, tocsin, upstream, seconds = recording
    checker, first, second = Checker(tocsin), History(tocsin), History(upstream)
    findings, skips = checker.findings(), []
    if checker.is_conclusive():
        findings = sorted([*findings, *breaches(first, second)], key=lambda finding: finding.at)
    else:
        skips.append(f"SKIPPED: seed {seed} is only checked for crashes, since the machine stalled for too long")
    if upstream.failures:
        skips.append(f"SKIPPED: seed {seed} is only partly compared, since upstream failed: {upstream.failures[0][1]}")
    figures = [Counter() for _ in SIDES] if skips else [first.figures(second), second.figures(first)]
    for side, record in zip(figures, (tocsin, upstream)):
        side["crashed"] = len({name for _, text in record.failures for name in CRASH.findall(text)})
    headline = (f"seed {seed} {'FAILED' if findings else 'passed'} in {seconds:.0f} s: {plan.sender}; "
                f"{', '.join(map(str, plan.rounds))}; {len(tocsin.episodes)} episodes, "
                f"{sum(n.is_accepted for n in tocsin.notifications)} notifications, {len(tocsin.stalls)} stalls")
    details = describe(findings, tocsin, upstream) if findings else []
    return Result({finding.kind for finding in findings}, figures, [headline, *skips, *details])


def table(rows: list[list[str]]) -> str:
    first, *widths = [max(map(len, column)) for column in zip(*rows)]
    return "\n".join("  ".join([title.ljust(first), *map(str.rjust, cells, widths)]).rstrip() for title, *cells in rows)


def closing_line(kinds_of_seeds: list[set[str]]) -> str:
    counts = Counter(kind for kinds in kinds_of_seeds for kind in sorted(kinds))
    return "; ".join([f"{kinds_of_seeds.count(set())} of {len(kinds_of_seeds)} seeds passed",
                      *(f"{kind} in {count}" for kind, count in counts.most_common())])


def summary(results: list[Result]) -> str:
    totals = [sum(side, Counter()) for side in zip(*(result.figures for result in results))]
    rows = [[title, *(str(side[key]) for side in totals)] for key, title in ROWS.items()]
    return "\n".join([table([["", *SIDES], *rows]), closing_line([result.kinds for result in results])])
