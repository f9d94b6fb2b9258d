#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs random trials of Tocsin beside upstream. Fails where Tocsin is worse, or contradicts docs/internals/delivery.md.

With --quiet-day nothing fails, and Tocsin must send the same messages as upstream, at the same times.

A seed fixes the plan but not the timing, so a finding may take several runs to come again.
"""

import argparse
import contextlib
import functools
import itertools
import multiprocessing
import os
import pickle
import shlex
import shutil
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "e2e"))

import backlogs  # noqa: E402
import harness  # noqa: E402
import network  # noqa: E402
import quiet_report  # noqa: E402
import report  # noqa: E402
from plan import ROUNDS, Plan, make_plan, make_regional_plan  # noqa: E402
from quiet_day import QuietDay  # noqa: E402
from quiet_record import Day  # noqa: E402
from record import Record, Span  # noqa: E402
from scenes import make_scenes  # noqa: E402
from sides import Programs, Tocsin, Upstream  # noqa: E402
from timers import PACES, TIMERS  # noqa: E402
from trial import Trial, recording_failure  # noqa: E402

RECORDING = "recording.pickle"
Result = report.Result | quiet_report.Result | backlogs.Result


def programs(options: argparse.Namespace) -> tuple[Programs, Programs]:
    return (Programs(f"{options.bin}/alertmanager", f"{options.bin}/vmalert", options.prometheus),
            Programs(options.upstream_alertmanager, options.upstream_vmalert, options.prometheus))


def close(world: harness.World, record: Record) -> None:
    with recording_failure(record):
        world.close()


def play(seed: int, plan: Plan, records: tuple[Record, Record], options: argparse.Namespace) -> list[str]:
    """Fills Tocsin's and upstream's record, and returns their directories."""
    if options.network:
        network.become_router()
    lock, sides = threading.Lock(), []
    kinds = (backlogs.Tocsin, backlogs.Upstream) if options.backlog else (Tocsin, Upstream)
    with ThreadPoolExecutor(1) as upstream_thread, contextlib.ExitStack() as stack:
        for number, (kind, paths, record) in enumerate(zip(kinds, programs(options), records)):
            world = harness.World(options.bin, options.keep)
            stack.callback(close, world, record)
            hosts = network.Namespaces(world, number) if options.network else network.Loopback()
            sides.append(stack.enter_context(kind(world, hosts, paths, plan, record, lock)))
        with recording_failure(records[0]):
            if options.backlog:
                backlogs.BacklogTrial(plan, *sides, lock, upstream_thread).run_scene(options.backlog, seed)
            else:
                Trial(plan, *sides, lock, upstream_thread).run()
    return [side.world.folder for side in sides]


def record_faults(seed: int, options: argparse.Namespace) -> tuple[report.Recording, list[str]]:
    timers, began = TIMERS[options.timers], time.time()
    plan = make_regional_plan(seed, timers) if options.regions else make_plan(seed, options.network)
    del plan.rounds[options.rounds:]
    tocsin = Record(timers._replace(settle=options.settle or timers.settle), configs=[Span(frozenset(), 0)])
    upstream = tocsin.other_side()
    directories = play(seed, plan, (tocsin, upstream), options)
    if options.keep:
        Path(directories[0], "timeline").write_text(report.timeline(tocsin, upstream) + "\n")
    return report.Recording(seed, plan, tocsin, upstream, time.time() - began), directories


def record_backlog(seed: int, options: argparse.Namespace) -> tuple[backlogs.Recording, list[str]]:
    tocsin = Record(backlogs.TIMERS[options.timers])
    records = tocsin, tocsin.other_side()
    return backlogs.Recording(seed, options.backlog, *records), play(seed, Plan("script", False, []), records, options)


def record_quiet_day(seed: int, options: argparse.Namespace) -> tuple[Day, list[str]]:
    day, world = Day(seed, PACES[options.timers], make_scenes(seed)), harness.World(options.bin, options.keep)
    with contextlib.ExitStack() as stack:
        stack.callback(close, world, day.record)
        with recording_failure(day.record):
            stack.enter_context(QuietDay(world, day, *programs(options))).run()
    return day, [world.folder]


def judge(recording: report.Recording | backlogs.Recording | Day, options: argparse.Namespace) -> Result:
    if isinstance(recording, backlogs.Recording):
        return backlogs.judge(recording)
    return quiet_report.judge(recording, options.scene) if isinstance(recording, Day) else report.judge(recording)


def run(seed: int, options: argparse.Namespace) -> Result:
    record = record_quiet_day if options.quiet_day else record_backlog if options.backlog else record_faults
    recording, directories = record(seed, options)
    if options.keep:  # This comes first, so that an error in the judge does not cost the run.
        Path(directories[0], RECORDING).write_bytes(pickle.dumps(recording))
        print(f"seed {seed}: the recording and the logs are in", ", upstream's logs in ".join(directories), flush=True)
    result = judge(recording, options)
    if result.kinds:
        result.lines.append(f"Replay: {replay_command(seed, options)}")
    return result


def run_all(options: argparse.Namespace) -> Iterator[Result]:
    # A worker's network namespace serves one trial. Linux shares the CPU among sessions, so without its own a worker's receivers
    # would be slower than the programs on a busy machine.
    with multiprocessing.Pool(min(options.jobs, options.count), initializer=os.setsid, maxtasksperchild=1) as pool:
        yield from pool.imap_unordered(functools.partial(run, options=options), range(options.seed, options.seed + options.count))
        pool.close()
        pool.join()


def judge_kept(options: argparse.Namespace) -> Iterator[Result]:
    for directory in options.judge:
        yield judge(pickle.loads(Path(directory, RECORDING).read_bytes()), options)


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
    parser.add_argument("--regions", action="store_true", help="with --network: regional senders, and a long cut")
    parser.add_argument("--rounds", type=int, choices=range(1, ROUNDS + 1), default=ROUNDS, help="end after this round")
    parser.add_argument("--settle", type=float, metavar="SECONDS", help="how long a round waits for Tocsin's notifications")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--backlog", choices=backlogs.SCENES, help="play this scene with many resolved groups")
    mode.add_argument("--quiet-day", action="store_true", help="play everyday scenes without faults")
    parser.add_argument("--scene", metavar="NAME", help="print the timeline of this scene of a quiet day, such as flapping-3")
    parser.add_argument("--keep", action="store_true", help="keep the recording, and the logs and data of the processes")
    parser.add_argument("--judge", nargs="+", metavar="DIRECTORY",
                        help="judge kept recordings again; they are Python pickles, so use only your own")
    return parser


def parse_options() -> argparse.Namespace:
    parser = make_parser()
    options = parser.parse_args()
    if (options.quiet_day or options.backlog) and (options.network or options.settle or options.rounds != ROUNDS):
        parser.error("a quiet day or a backlog has no --network, --rounds or --settle")
    if options.regions and not options.network:
        parser.error("--regions needs --network")
    for directory in options.judge or ():
        if not Path(directory, RECORDING).is_file():
            parser.error(f"{directory} has no {RECORDING}")
    for program in itertools.chain(*programs(options), network.TOOLS if options.network else ()):
        if not options.judge and not shutil.which(program):
            if os.path.dirname(program) in ("", harness.PACKAGED):
                parser.exit(77, f"SKIPPED: {program} is not installed\n")
            parser.error(f"{program} is not installed")
    return options


def main() -> int:
    options, results = parse_options(), []
    harness.exit_on_sigterm()
    with contextlib.closing(judge_kept(options) if options.judge else run_all(options)) as pending:
        for result in pending:
            print(*result.lines, sep="\n", flush=True)
            results.append(result)
    for mode in (report, quiet_report, backlogs):
        if of_mode := [result for result in results if isinstance(result, mode.Result)]:
            print(mode.summary(of_mode))
    return 1 if any(result.kinds for result in results) else 0


if __name__ == "__main__":
    sys.exit(main())
