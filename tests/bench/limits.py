# SPDX-License-Identifier: Apache-2.0
"""What fails a run: a row beyond its limit in limits.txt, or a row that is worse than the baseline's."""

import enum
import functools
import mmap
import pathlib
import random
import statistics
import time
import zlib
from dataclasses import dataclass

from measuring import TURN_ROWS, Load, Row

REFERENCE_SECONDS = 0.035  # the CPU time of reference_seconds' work on the machine where the limits were set
TIME_EXPONENTS = {"µs": 1, "ms": 1, "s": 1, "1/s": -1}  # how a figure of this unit follows the machine's slowness
BASELINE_TOLERANCE = 0.15
BASELINE_RUNS_MIN = 3


class Comparison(enum.Enum):  # the values are what the table shows
    NO_WORSE = ""
    WORSE = " **FAILED**"
    UNDECIDED = " (too noisy; see the instruction counts)"


@dataclass
class Limit:
    sign: int  # 1: the most that is allowed; -1: the least; 0: the row describes the circumstances, not Tocsin
    bound: float = 0

    def __str__(self) -> str:
        return f"{'≤' if self.sign > 0 else '≥'} {float(f'{self.bound:.3g}'):,g}" if self.sign else ""


def reference_seconds() -> float:
    """Fixed work that uses no code of Tocsin: computing, and page faults."""
    data = random.Random(1).randbytes(1 << 18).hex().encode()
    began = time.thread_time()
    zlib.compress(data)
    with mmap.mmap(-1, 32 * len(data), mmap.MAP_PRIVATE) as pages:
        for _ in range(32):
            pages.write(data)
    return time.thread_time() - began


def machine_slowness() -> float:
    return statistics.median(reference_seconds() for _ in range(3)) / REFERENCE_SECONDS


@functools.cache
def read_limits() -> dict[tuple[str, str], Limit]:
    limits, load = {}, ""
    for line in pathlib.Path(__file__).with_suffix(".txt").read_text(encoding="utf-8").splitlines():
        if line.startswith(" "):
            limit, row = line.split(maxsplit=1)
            limits[load, row] = Limit(0) if limit == "none" else Limit({"<=": 1, ">=": -1}[limit[:2]], float(limit[2:]))
        elif not line.startswith("#"):
            load = line
    return limits


def limit_of(load: Load, row: Row) -> Limit | None:
    """A slower machine gets more time, unless timers decide the load's times."""
    limit = read_limits().get((load.name, row.name))
    slowness = 1 if load.is_timer_bound else max(1, statistics.median(load.slowness))
    return limit and Limit(limit.sign, limit.bound * slowness ** TIME_EXPONENTS.get(row.unit, 0))


def is_beyond_limit(load: Load, row: Row) -> bool:
    limit = limit_of(load, row)
    return limit is not None and limit.sign * (statistics.median(row.ours) - limit.bound) > 0


def compare_costs(ours: list[float], baseline: list[float]) -> Comparison:
    """The medians decide, unless there are too few runs, or the middle halves of both sides' runs overlap."""
    if statistics.median(ours) - statistics.median(baseline) <= BASELINE_TOLERANCE * abs(statistics.median(baseline)):
        return Comparison.NO_WORSE
    if len(ours) < BASELINE_RUNS_MIN:
        return Comparison.UNDECIDED
    our_quartiles, baseline_quartiles = (statistics.quantiles(runs, method="inclusive") for runs in (ours, baseline))
    return Comparison.WORSE if our_quartiles[0] > baseline_quartiles[2] else Comparison.UNDECIDED


def compare_with_baseline(load: Load, row: Row) -> Comparison:
    """The longest iterations of the event loop depend on the scheduler, so only their limits apply."""
    limit = limit_of(load, row)
    if not limit or not row.baseline or row.name in TURN_ROWS:
        return Comparison.NO_WORSE
    return compare_costs([limit.sign * x for x in row.ours], [limit.sign * x for x in row.baseline])


def is_worse_than_baseline(load: Load, row: Row) -> bool:
    return compare_with_baseline(load, row) is Comparison.WORSE


def regressions(load: Load) -> list[str]:
    checks = ((is_beyond_limit, "beyond its limit"), (is_worse_than_baseline, "worse than the baseline"))
    return [f"{load.name}: {row.name}: {text}" for row in load.rows.values() if row.ours
            for check, text in checks if check(load, row)]


def unlisted_rows(load: Load) -> list[str]:
    return [f"{load.name}: {row.name}: not in limits.txt" for row in load.rows.values() if not limit_of(load, row)]
