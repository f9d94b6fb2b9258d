#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs random trials of three real Alertmanagers, and checks what their receivers get against docs/internals/delivery.md.

A seed fixes the plan but not the timing, so a finding may take several runs to come again.
"""

import argparse
import contextlib
import functools
import http.client
import math
import multiprocessing
import os
import sys
import time
from collections.abc import Collection, Iterator
from datetime import datetime, timezone
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "e2e"))

import harness  # noqa: E402
from checker import Checker  # noqa: E402
from plan import ALERTS, make_plan  # noqa: E402
from record import Record  # noqa: E402
from routes import Alert  # noqa: E402
from trial import Trial  # noqa: E402

FINDINGS_SHOWN = 10


def timeline(record: Record, alerts: Collection[Alert], destination: str = "", until: float = math.inf) -> str:
    """The faults, and what concerns these alerts at one destination or at all."""
    others = [str(other) for other in ALERTS if not any(other == alert or other.inhibits(alert) for alert in alerts)]
    lines = [(at, text) for at, text in record.steps if not any(other in text for other in others)]
    lines += [(checkpoint.at, "checkpoint") for checkpoint in record.checkpoints]
    lines += [(stall.start, f"{stall.subject} stalls for {stall.end - stall.start:.1f} s") for stall in record.stalls]
    lines += [(n.at, f"  {n}") for n in record.notifications
              if destination in ("", n.destination) and any(listed.alert in alerts for listed in n.alerts)]
    return "\n".join(f"{clock(at)} {text}" for at, text in sorted(lines) if at <= until)


def clock(at: float) -> str:
    """The time of day in UTC, as the logs of the programs have it."""
    return datetime.fromtimestamp(at, timezone.utc).time().isoformat("milliseconds")


@contextlib.contextmanager
def recording_failure(record: Record) -> Iterator[None]:
    try:
        yield
    except (harness.Failure, OSError, http.client.HTTPException) as failure:
        record.failures.append((time.time(), str(failure)))


def run(seed: int, programs: str, keep: bool) -> tuple[bool, str]:
    """Returns whether the trial passed, and its report."""
    plan, record, began = make_plan(seed), Record(), time.time()
    with recording_failure(record), harness.World(programs, keep) as world, recording_failure(record):
        Trial(world, plan, record).run()
    checker = Checker(record)
    findings = checker.findings()
    lines = [f"seed {seed} {'FAILED' if findings else 'passed'} in {time.time() - began:.0f} s: {plan.sender}; "
             f"{', '.join(round_.fault for round_ in plan.rounds)}; {len(record.episodes)} episodes, "
             f"{len(checker.accepted)} notifications, {len(record.stalls)} stalls"]
    if not checker.is_conclusive():
        lines.append(f"SKIPPED: seed {seed} is only checked for crashes, since the machine stalled for too long")
    if findings:
        first = findings[0]
        lines += [f"{clock(finding.at)} {finding}" for finding in findings[:FINDINGS_SHOWN]]
        lines += [f"The timeline of the first of {len(findings)} findings:",
                  timeline(record, first.alerts, first.destination, first.at),
                  f"Replay: {os.path.abspath(__file__)} {seed} --bin {world.programs} --keep"]
    if keep:
        world.write("timeline", timeline(record, ALERTS) + "\n")
        lines.append(f"The logs and the whole timeline are in {world.folder}")
    return not findings, "\n".join(lines)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", type=int, nargs="?", default=harness.seed_of_the_run(), help="the first seed")
    parser.add_argument("--count", type=int, default=1, help="the number of seeds")
    parser.add_argument("--jobs", type=int, default=4, help="how many run at the same time")
    parser.add_argument("--bin", default=os.environ.get("TOCSIN_BIN", "build/dev/bin"), help="the directory of the programs")
    parser.add_argument("--keep", action="store_true", help="keep the logs and data of the processes")
    options = parser.parse_args()
    harness.exit_on_sigterm()
    has_passed = True
    seeds = range(options.seed, options.seed + options.count)
    with multiprocessing.Pool(min(options.jobs, options.count)) as pool:
        for is_clean, report in pool.imap_unordered(functools.partial(run, programs=options.bin, keep=options.keep), seeds):
            print(report, flush=True)
            has_passed &= is_clean
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())
