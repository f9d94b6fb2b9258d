#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Ours beside upstream's programs: same machine, same minutes, same inputs.

Runs the loads of loads_*.py, for ours and the peer in turn, and prints the tables of docs/performance.md.
Exits with 1 if a load fails, or if a row is beyond its limit (limits.txt) or worse than the baseline.
"""

import argparse
import os
import platform
import re
import signal
import statistics
import subprocess
import sys
import time

import harness
import limits
import loads_alertmanager  # noqa: F401 (adds to LOADS)
import loads_alertmanager_jobs  # noqa: F401
import loads_chain  # noqa: F401
import loads_disk  # noqa: F401
import loads_large_site  # noqa: F401
import loads_page  # noqa: F401
import loads_receivers  # noqa: F401
import loads_replication  # noqa: F401
import loads_storm  # noqa: F401
import loads_vmalert  # noqa: F401
import loads_vmalert_jobs  # noqa: F401
from measuring import LOADS, Load, Row, Side, Trial, TURN_ROWS

# One figure can be noise, so the median of a fixed number of runs counts. The limits have wide margins, and a baseline has not.
REPETITIONS, BASELINE_REPETITIONS = 3, 9


class CutOff(BaseException):
    """The peer's time is over. No Exception, so that nobody on the way takes it for a failure."""


def cut_off(*_: object) -> None:
    raise CutOff


def run_peer(load: Load, programs: dict[Side, str], seconds: int) -> None:
    signal.signal(signal.SIGALRM, cut_off)
    try:
        with harness.World(programs["ours"]) as world:
            signal.alarm(seconds)
            try:
                Trial(load, world, "peer", programs).run()
            except CutOff:
                load.peer_failure = f"cut off after {seconds} s"
            finally:
                signal.alarm(0)
    except (harness.Failure, OSError) as failure:
        print(f"  the peer failed: {failure}", flush=True)
        load.peer_failure = "failed"


def peer_of(load: Load, options: argparse.Namespace) -> str | None:
    peer = getattr(options, "peer_" + load.name.partition("/")[0])
    return os.path.abspath(peer) if load.has_peer and not options.no_peer else None


def run_tocsin(load: Load, side: Side, programs: dict[Side, str]) -> None:
    load.slowness.append(limits.machine_slowness())
    with harness.World(programs[side]) as world:
        Trial(load, world, side, programs).run()
    load.slowness.append(limits.machine_slowness())


def run(load: Load, options: argparse.Namespace) -> list[str]:
    """Returns what fails the run."""
    given: dict[Side, str | None] = {"ours": options.bin, "peer": peer_of(load, options),
                                     "baseline": options.baseline if load.has_baseline else None}
    programs = {side: os.path.abspath(path) for side, path in given.items() if path}
    sides = ["ours"] if load.runs_all_sides else list(programs)
    began = time.monotonic()
    print(load.name, flush=True)
    repetitions = options.repetitions or (BASELINE_REPETITIONS if "baseline" in sides else REPETITIONS)
    for _ in range(1 if load.runs_all_sides else repetitions):
        try:
            run_tocsin(load, "ours", programs)
            if "baseline" in sides:
                run_tocsin(load, "baseline", programs)
        except (harness.Failure, OSError) as failure:
            return [f"{load.name}: {failure}"]
        if "peer" in sides and not load.peer_failure:
            run_peer(load, programs, options.peer_seconds)
    print(f"  ({time.monotonic() - began:.0f} s; the machine's slowness: {statistics.median(load.slowness):.2f})", flush=True)
    return limits.regressions(load) + limits.unlisted_rows(load)


def figure(values: list[float]) -> str:
    middle = statistics.median(values)
    text = f"{middle:,.0f}" if middle >= 100 else f"{middle:.3g}"
    return f"{text} ± {(max(values) - min(values)) / 2 / middle * 100:.0f} %" if len(values) > 1 and middle else text


def goal(row: Row) -> str:
    bounds = (("≤ {:,g}", row.most), ("≥ {:,g}", row.least),
              ("ratio ≤ {:.3g}", row.ratio_most), ("ratio ≥ {:.3g}", row.ratio_least))
    text = ", ".join(form.format(bound) for form, bound in bounds if bound is not None)
    is_unchecked = row.ratio() is None and (row.ratio_most, row.ratio_least) != (None, None)
    return text + " (not checked)" * is_unchecked + " **not met**" * row.misses_goal()


def limit(load: Load, row: Row) -> str:
    return f"{limits.limit_of(load, row) or ''}" + " **FAILED**" * limits.is_beyond_limit(load, row)


def rows_of(loads: list[Load]) -> list[tuple[Load, Row]]:
    return [(load, row) for load in loads for row in load.rows.values() if row.ours]


def print_rows(loads: list[Load]) -> None:
    print("\n| load | figure | Tocsin | upstream | ratio | limit | goal |\n| --- | --- | ---: | ---: | ---: | --- | --- |")
    for load, row in rows_of(loads):
        if row.name not in TURN_ROWS:
            peer = figure(row.peer) if row.peer else load.peer_failure
            ratio = "" if row.ratio() is None else f"{row.ratio():.3g}"
            cells = load.name, f"{row.name}, {row.unit}", figure(row.ours), peer, ratio, limit(load, row), goal(row)
            print(f"| {' | '.join(cells)} |")


def print_turns(loads: list[Load]) -> None:
    print("\n| load |", *(f"{name}, ms (goal ≤ {most}) | limit |" for name, (_, most) in TURN_ROWS.items()))
    print("| --- |" + " ---: | --- |" * len(TURN_ROWS))
    for load in loads:
        if rows := [load.rows[name] for name in TURN_ROWS if name in load.rows]:
            print(f"| {load.name} |",
                  *(f"{figure(row.ours)}{' **not met**' * row.misses_goal()} | {limit(load, row)} |" for row in rows))


def print_baseline(loads: list[Load]) -> None:
    print("\n| load | figure | Tocsin | baseline | ratio |\n| --- | --- | ---: | ---: | ---: |")
    for load, row in rows_of(loads):
        if row.baseline and statistics.median(row.baseline):
            ratio = f"{statistics.median(row.ours) / statistics.median(row.baseline):.2f}"
            ratio += limits.compare_with_baseline(load, row).value
            print(f"| {load.name} | {row.name}, {row.unit} | {figure(row.ours)} | {figure(row.baseline)} | {ratio} |")


def version(program: str) -> str:
    done = subprocess.run([program, "--version"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return " ".join([os.path.basename(program), *re.findall(r"\d+\.\d+\.\d+", done.stdout.partition("\n")[0])[:1]])


def busy_cpus() -> float:
    """During the next second. The load average would still count the build."""
    def idle_seconds() -> float:
        with open("/proc/uptime", encoding="utf-8") as f:
            return float(f.read().split()[1])

    before = idle_seconds()
    time.sleep(1)
    return (os.cpu_count() or 1) - (idle_seconds() - before)


def print_circumstances(loads: list[Load], options: argparse.Namespace) -> None:
    with open("/proc/cpuinfo", encoding="utf-8") as f:
        model = re.findall(r"model name\s*: (.*)", f.read()) or [platform.machine()]
    peers = sorted(filter(None, {peer_of(load, options) for load in loads}))
    print(f"\n{os.cpu_count()} CPUs, {model[0]}, Linux {platform.release()}", *map(version, peers),
          "a repeated figure is the median ± half of the range", sep="; ")


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, epilog="loads: " + " ".join(load.name for load in LOADS))
    parser.add_argument("--bin", required=True, help="folder of the programs of a release build")
    parser.add_argument("--only", default="", metavar="REGEX", help="the loads in whose names it is found")
    parser.add_argument("--quick", action="store_true", help="leave out the long loads")
    parser.add_argument("--repetitions", type=int, help=f"default: {REPETITIONS}, or {BASELINE_REPETITIONS} with a baseline")
    parser.add_argument("--peer-alertmanager", default=harness.ALERTMANAGER_PACKAGED, metavar="PROGRAM")
    parser.add_argument("--peer-vmalert", default=harness.VMALERT_PACKAGED, metavar="PROGRAM")
    parser.add_argument("--victoria-metrics", default=harness.VICTORIA_METRICS, metavar="PROGRAM")
    parser.add_argument("--peer-seconds", type=int, default=30, help="after which a peer's load is cut off")
    parser.add_argument("--baseline", metavar="FOLDER", help="another build of Tocsin to compare with")
    parser.add_argument("--no-peer", action="store_true", help="measure ours alone")
    return parser.parse_args()


def main() -> int:
    options = read_options()
    loads = [load for load in LOADS if re.search(options.only, load.name) and not (options.quick and load.is_long)]
    if not loads:
        sys.exit(f"no load is named like {options.only!r}; --help lists them")
    harness.exit_on_sigterm()
    harness.ALERTMANAGER_PACKAGED = os.path.abspath(options.peer_alertmanager)  # for loads with both programs
    harness.VMALERT_PACKAGED = os.path.abspath(options.peer_vmalert)
    harness.VICTORIA_METRICS = os.path.abspath(options.victoria_metrics)
    others = busy_cpus()
    failures = [failure for load in loads for failure in run(load, options)]
    print_rows(loads)
    print_turns(loads)
    if options.baseline:
        print_baseline(loads)
    print_circumstances(loads, options)
    if others > (os.cpu_count() or 1) / 4:
        print(f"Other programs kept the machine busy ({others:.1f} CPUs before the start): seconds and milliseconds "
              "are too high, and CPU times less exact.")
    for failure in failures:
        print(f"error: {failure}", file=sys.stderr)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
