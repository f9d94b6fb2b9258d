#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs random trials of Tocsin beside upstream. Fails where Tocsin is worse, or contradicts docs/internals/delivery.md.

A seed fixes the plan but not the timing, so a finding may take several runs to come again.
"""

import argparse
import contextlib
import functools
import itertools
import multiprocessing
import os
import shlex
import shutil
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "e2e"))

import harness  # noqa: E402
import network  # noqa: E402
import report  # noqa: E402
from plan import ROUNDS, Plan, make_plan  # noqa: E402
from record import Record, Span  # noqa: E402
from sides import Programs, Tocsin, Upstream  # noqa: E402
from timers import TIMERS  # noqa: E402
from trial import Trial, recording_failure  # noqa: E402


def programs(options: argparse.Namespace) -> tuple[Programs, Programs]:
    return (Programs(f"{options.bin}/alertmanager", f"{options.bin}/vmalert", options.prometheus),
            Programs(options.upstream_alertmanager, options.upstream_vmalert, options.prometheus))


def play(plan: Plan, records: tuple[Record, Record], options: argparse.Namespace) -> list[str]:
    """Fills Tocsin's and upstream's record, and returns their directories."""
    def close(world: harness.World, record: Record) -> None:
        with recording_failure(record):
            world.close()

    if options.network:
        network.become_router()
    lock, sides = threading.Lock(), []
    with ThreadPoolExecutor(1) as upstream_thread, contextlib.ExitStack() as stack:
        for number, (kind, paths, record) in enumerate(zip((Tocsin, Upstream), programs(options), records)):
            world = harness.World(options.bin, options.keep)
            stack.callback(close, world, record)
            hosts = network.Namespaces(world, number) if options.network else network.Loopback()
            sides.append(stack.enter_context(kind(world, hosts, paths, plan, record, lock)))
        with recording_failure(records[0]):
            Trial(plan, *sides, lock, upstream_thread).run()
    return [side.world.folder for side in sides]


def run(seed: int, options: argparse.Namespace) -> report.Result:
    plan, timers, began = make_plan(seed, options.network), TIMERS[options.timers], time.time()
    del plan.rounds[options.rounds:]
    tocsin = Record(timers._replace(settle=options.settle or timers.settle), configs=[Span(frozenset(), 0)])
    upstream = tocsin.other_side()
    directories = play(plan, (tocsin, upstream), options)
    result = report.judge(report.Recording(seed, plan, tocsin, upstream, time.time() - began))
    if result.kinds:
        result.lines.append(f"Replay: {replay_command(seed, options)}")
    if options.keep:
        Path(directories[0], "timeline").write_text(report.timeline(tocsin, upstream) + "\n")
        result.lines.append(f"The logs and the whole timeline are in {directories[0]}, upstream's logs in {directories[1]}")
    return result


def replay_command(seed: int, options: argparse.Namespace) -> str:
    words, parser = [os.path.abspath(__file__), str(seed), "--keep"], make_parser()
    for name, value in vars(options).items():
        if name == "bin" or name not in ("seed", "count", "jobs", "keep") and value != parser.get_default(name):
            words.append("--" + name.replace("_", "-") + ("" if value is True else f"={value}"))
    return shlex.join(words)


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", type=int, nargs="?", default=harness.seed_of_the_run(), help="the first seed")
    parser.add_argument("--count", type=int, default=1, help="the number of seeds")
    parser.add_argument("--jobs", type=int, default=3, help="how many run at the same time")
    for flag, default in (("--bin", os.environ.get("TOCSIN_BIN", "build/dev/bin")),
                          ("--upstream-alertmanager", harness.ALERTMANAGER_PACKAGED),
                          ("--upstream-vmalert", harness.VMALERT_PACKAGED), ("--prometheus", harness.PACKAGED + "/prometheus")):
        parser.add_argument(flag, type=os.path.abspath, default=default, metavar="PATH", help="default: %(default)s")
    parser.add_argument("--timers", choices=TIMERS, default="short")
    parser.add_argument("--network", action="store_true", help="add network faults; needs nftables, and root or user namespaces")
    parser.add_argument("--rounds", type=int, choices=range(1, ROUNDS + 1), default=ROUNDS, help="end after this round")
    parser.add_argument("--settle", type=float, metavar="SECONDS", help="how long a round waits for Tocsin's notifications")
    parser.add_argument("--keep", action="store_true", help="keep the logs and data of the processes")
    return parser


def main() -> int:
    parser = make_parser()
    options = parser.parse_args()
    for program in itertools.chain(*programs(options), network.TOOLS if options.network else ()):
        if not shutil.which(program):
            parser.error(f"{program} is not installed")
    harness.exit_on_sigterm()
    results, seeds = [], range(options.seed, options.seed + options.count)
    # A worker's network namespace serves one trial. Linux shares the CPU among sessions, so without its own a worker's receivers
    # would be slower than the programs on a busy machine.
    with multiprocessing.Pool(min(options.jobs, options.count), initializer=os.setsid, maxtasksperchild=1) as pool:
        for result in pool.imap_unordered(functools.partial(run, options=options), seeds):
            print(*result.lines, sep="\n", flush=True)
            results.append(result)
        pool.close()
        pool.join()
    print(report.summary(results))
    return 1 if any(result.kinds for result in results) else 0


if __name__ == "__main__":
    sys.exit(main())
