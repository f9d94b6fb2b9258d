# SPDX-License-Identifier: Apache-2.0
"""What the rows of both programs are made with.

A Row is a line of the table. A load is a function that fills rows: it gets a Trial, which is one run
for one side, with fresh processes and an empty folder.
"""

import re
import shutil
import signal
import statistics
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Literal

import harness
from harness import wait_for

STARTS = 7
SETTLE_SECONDS = 1  # in which a runtime may give back what its start took
TURN_ROWS = {"event loop iteration, p99.9": (.999, 5), "event loop iteration, maximum": (1, 20)}  # quantile, and goal in ms

Side = Literal["ours", "peer", "baseline"]  # the peer is upstream; the baseline is another build of Tocsin


@dataclass
class Row:
    name: str
    unit: str
    # The goals. They fail no run; the limits in limits.txt do.
    most: float | None = None
    least: float | None = None
    ratio_most: float | None = None  # for ours / the peer's
    ratio_least: float | None = None
    ours: list[float] = field(default_factory=list)
    peer: list[float] = field(default_factory=list)
    baseline: list[float] = field(default_factory=list)

    def ratio(self) -> float | None:
        """Of the medians; None without a figure of the peer."""
        peer = statistics.median(self.peer) if self.peer else 0
        return statistics.median(self.ours) / peer if peer else None

    def misses_goal(self) -> bool:
        ratio = self.ratio()
        return (is_outside(statistics.median(self.ours), self.least, self.most)
                or (ratio is not None and is_outside(ratio, self.ratio_least, self.ratio_most)))


def is_outside(value: float, least: float | None, most: float | None) -> bool:
    return (most is not None and value > most) or (least is not None and value < least)


@dataclass
class Load:
    name: str
    run: Callable[["Trial"], None]
    has_peer: bool
    has_baseline: bool  # false if the last release would need gigabytes or many minutes
    is_long: bool  # --quick leaves it out
    runs_all_sides: bool  # one trial measures upstream and the baseline too
    is_timer_bound: bool  # timers decide its times, so a slower machine has the same limits
    rows: dict[str, Row] = field(default_factory=dict)
    slowness: list[float] = field(default_factory=list)  # of the machine, before and after each trial
    peer_failure: str = ""


LOADS: list[Load] = []


def load(name: str, has_peer: bool = True, is_long: bool = False, runs_all_sides: bool = False,
         is_timer_bound: bool = False, has_baseline: bool = True) -> Callable:
    """Makes a function a load. `name` is "<program>/<word>"."""
    def register(run: Callable[["Trial"], None]) -> Callable:
        LOADS.append(Load(name, run, has_peer, has_baseline, is_long, runs_all_sides, is_timer_bound))
        return run
    return register


def cpu_seconds(process: harness.Process) -> float:
    """User and system time of all its threads, to the nanosecond: clock_getcpuclockid(3)."""
    return time.clock_gettime(~process.pid << 3 | 2)


def core_thread_seconds(process: harness.Process) -> float:
    with open(f"/proc/{process.pid}/schedstat", encoding="ascii") as f:
        return int(f.read().split()[0]) / 1e9


def memory_mb(process: harness.Process) -> float:
    return process.memory_kb() / 1024


def peak_mb(process: harness.Process) -> float:
    with open(f"/proc/{process.pid}/status", encoding="ascii") as f:
        return int(re.findall(r"VmHWM:\s+(\d+)", f.read())[0]) / 1024


def start_seconds(process: harness.Alertmanager | harness.Vmalert) -> float:
    """Starts it; how long it takes until it says that it is ready."""
    path = "/-/ready" if isinstance(process, harness.Alertmanager) else "/health"
    harness.Process.start(process)
    began = time.monotonic()
    wait_for("the start", lambda: process.get(path).status == 200, every=0.0002, alive=[process])
    return time.monotonic() - began


class Stub(harness.Process):
    """stub.c, running: a datasource, notifier and receiver that costs next to nothing."""

    def __init__(self, world: harness.World, series: int = 0):
        super().__init__(world, f"stub{len(world.running)}", [world.program("bench_stub"), "--series", str(series)],
                         ours=True)
        self.start()
        self.address: str = wait_for("the stub's address", lambda: self.log().strip(), every=0.005, alive=[self])

    def counts(self) -> list[str]:
        before = self.log().count("\n")
        self.popen.send_signal(signal.SIGUSR1)
        return wait_for("the stub's count", lambda: self.log().split("\n")[before:-1], every=0.005)[0].split()

    def queries(self) -> int:
        return int(self.counts()[1])

    def other_requests(self) -> int:
        return int(self.counts()[3])


def run_tool(world: harness.World, name: str, *arguments: object) -> str:
    """What bench_<name> prints."""
    done = subprocess.run([world.program("bench_" + name), *map(str, arguments)], capture_output=True, text=True)
    if done.returncode != 0:
        raise harness.Failure(f"bench_{name} failed: {done.stderr}")
    return done.stdout


@dataclass
class Trial:
    load: Load
    world: harness.World
    side: Side
    programs: dict[Side, str]  # of the sides that take part: the peer's program, the others' folders
    turns: list[list[float]] = field(default_factory=list)  # ms, for each row of TURN_ROWS

    @property
    def peer(self) -> str | None:
        """The peer's program, in the peer's trial."""
        return self.programs["peer"] if self.side == "peer" else None

    def run(self) -> None:
        self.load.run(self)
        for (name, (_, goal)), values in zip(TURN_ROWS.items(), zip(*self.turns)):
            self.add(name, "ms", max(values), most=goal)

    def add(self, name: str, unit: str, value: float, **goals: float | None) -> None:
        """A figure for the row of that name. The goals are those of Row."""
        row = self.load.rows.setdefault(name, Row(name, unit, ours=[], peer=[], baseline=[], **goals))
        getattr(row, self.side).append(value)
        print(f"  {name}: {self.side} {value:.4g} {unit}", flush=True)

    def add_floor(self, url: str, count: int) -> None:
        """Adds what libcurl alone costs for a request to that URL (bare.c)."""
        if self.side == "ours":
            self.add("floor: CPU per request of a bare libcurl program", "µs", float(run_tool(self.world, "bare", url, count)))

    def add_turns(self, address: str, before: dict[float, float] | None = None) -> None:
        """Notes the turns of our loop since the start, or since harness.turns() gave `before`."""
        if self.peer:
            return
        after = harness.turns(address)
        self.turns.append([harness.turn_quantile(quantile, before or {}, after) * 1e3 for quantile, _ in TURN_ROWS.values()])

    def add_idle(self, process: harness.Alertmanager | harness.Vmalert) -> None:
        """The rows of a program that has nothing to do; `process` has not been started."""
        memory_ratio, start_ratio = (0.38, 0.25) if isinstance(process, harness.Alertmanager) else (0.83, 1.9)
        # How much code is resident depends on the state of the page cache, so each side runs a new copy.
        process.argv[0] = shutil.copy(process.argv[0], self.world.folder + "/program")
        starts = [start_seconds(process)]
        time.sleep(SETTLE_SECONDS)
        self.add("memory when idle", "MB", memory_mb(process), ratio_most=memory_ratio)
        while len(starts) < STARTS:
            process.kill()
            starts.append(start_seconds(process))
        self.add("time until ready", "ms", statistics.median(starts) * 1e3, ratio_most=start_ratio)
