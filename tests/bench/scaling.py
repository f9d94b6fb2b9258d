# SPDX-License-Identifier: Apache-2.0
"""Prints the table of tests/bench/README.md: what a member costs. It takes about eleven minutes.

    TOCSIN_BIN=$PWD/build/release/bin PYTHONPATH=tests/e2e python3 -B tests/bench/scaling.py
"""

import time

from harness import World, exit_on_sigterm, wait_for
from loads_vmalert import rules
from measuring import Stub, cpu_seconds, memory_mb, peak_mb

INTERVAL = 60
# groups, rules, series of each, whether they are recorded rather than alerts, members, replicas
SIZES = [(100, 1_000, 1, False, 2, 2), (1_000, 10_000, 10, False, 2, 2), (10_000, 50_000, 0, False, 3, 2),
         (10_000, 10_000, 100, False, 3, 1), (10_000, 10_000, 200, True, 3, 1)]


def recordings(count: int) -> str:
    return "groups:\n" + "".join(f"- {{name: g{i}, interval: {INTERVAL}s, rules: [{{record: r{i}, expr: m{i}}}]}}\n"
                                 for i in range(count))


def measure(world: World, groups: int, count: int, series: int, records: bool, size: int, replicas: int) -> list[str]:
    path = world.write("rules.yml", recordings(count) if records else rules(count, f"{INTERVAL}s", count // groups))
    stubs = [Stub(world, series) for _ in range(size)]
    members = [world.vmalert(f"vmalert-{i}", "", stub.address, [stub.address], flags=[
        "-rule=" + path, "-loggerLevel=WARN", f"-remoteWrite.url=http://{stub.address}", f"-cluster.memberNum={i}",
        f"-cluster.membersCount={size}", f"-cluster.replicationFactor={replicas}"]) for i, stub in enumerate(stubs)]
    for v in members:
        v.argv.append("-cluster.peer=" + ",".join(peer.address for peer in members))
        v.start()
    wait_for("a first round", lambda: sum(s.queries() for s in stubs) >= 1.1 * count * replicas, 4 * INTERVAL, 1, members)
    before = sum(map(cpu_seconds, members))
    time.sleep(INTERVAL)
    cpu = sum(map(cpu_seconds, members)) - before
    memory, peak = max(map(memory_mb, members)), max(map(peak_mb, members))
    assert not any(v.metric(name) for v in members
                   for name in ("vmalert_iteration_missed_total", "vmalert_remotewrite_dropped_rows_total"))
    return [f"{groups:,}", f"{count:,}", f"{count * series:,} {'series' if records else 'alerts'}", str(size), str(replicas),
            f"{100 * cpu / INTERVAL / size:.1f} %", f"{memory:.0f} ({peak:.0f}) MB", f"{cpu / count / replicas * 1e6:.0f} µs"]


def main() -> None:
    exit_on_sigterm()
    print("| groups | rules | results | members | replicas | of a core, each | memory (peak), each | per evaluation |")
    print("| --- " * 8 + "|")
    for size in SIZES:
        with World() as world:
            print("|", " | ".join(measure(world, *size)), "|", flush=True)


if __name__ == "__main__":
    main()
