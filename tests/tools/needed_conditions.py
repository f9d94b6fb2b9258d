#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the tests by planted bugs (mutations.py). Code that no test needs is either dead or untested.

By default, unit tests must need every condition of the rules that decide what is firing and notified. With --sample,
all tests run against a seeded sample of the product or of a diff, and the survivors are listed for review. --untried
runs each test once, and lists the statements that never ran and the conditions that never decided anything.
"""

import argparse
import contextlib
import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

import mutations
from mutations import HAS_DIFFERED, IS_ON, IS_REACHED, Mutation

ROOT = Path(__file__).resolve().parents[2]
FOLDERS = ("alertmanager", "base", "gossip", "notify", "rules", "vmalert")
RULE_FILES = ("alertmanager/alerts/alert_update.c", "alertmanager/alerts/alert_update_replica.c", "notify/ledger/episode.c",
              "notify/ledger/episode_merge.c", "notify/ledger/episode_query.c", "notify/ledger/episode_request.c")
RULE_TESTS = ("unit_alertmanager test_alert_update", "unit_alertmanager test_alert_replica", "unit_notify test_episode",
              "unit_notify test_episode_conditions")
WAITING = ("e2e_", "interop_", "trial_")  # tests that mostly wait for timers
WAITING_JOBS = 10
TEST_SECONDS_MAX = 900
# A mutated program may ignore the address of a test's server, or allocate without end.
OWN_NETWORK = ["unshare", "--net", *["--map-root-user"] * (os.getuid() != 0), "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
MEMORY_LIMIT = ["prlimit", f"--data={4 << 30}"]


class Test(NamedTuple):
    name: str
    command: list[str]
    directory: str
    environment: dict[str, str]


def build(tree: Path, planted: list[Mutation], targets: set[str]) -> None:
    """Without sanitizers, so a bug that only they would find survives."""
    def copy(source: str, target: str) -> None:
        name = os.path.relpath(source, ROOT)
        content = mutations.apply(ROOT, name, planted).encode() if name in paths else Path(source).read_bytes()
        if not os.path.exists(target) or Path(target).read_bytes() != content:
            Path(target).write_bytes(content)
            shutil.copymode(source, target)

    paths = {mutation.path for mutation in planted}
    shutil.copytree(ROOT, tree, dirs_exist_ok=True, copy_function=copy, ignore=shutil.ignore_patterns(".git", "build"))
    settings = ["-DBUILD_TESTING=ON", "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_C_FLAGS=-w"]
    for command in ["cmake", "-B", "build", "-G", "Ninja", *settings], ["ninja", "-C", "build", *targets]:
        built = subprocess.run(command, cwd=tree, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if built.returncode != 0:
            sys.exit(built.stdout)


def list_tests(tree: Path) -> list[Test]:
    """Those of ctest, with one for each file of a unit or golden program."""
    tests = []
    for test in json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=tree / "build"))["tests"]:
        name, properties = test["name"], {p["name"]: p["value"] for p in test["properties"]}
        if "command" not in test or "lint" in properties.get("LABELS", []):
            continue
        files = sorted(tree.glob(f"tests/{name.replace('_', '/')}/test_*.c")) if name.startswith(("unit_", "golden_")) else []
        environment = dict(setting.split("=", 1) for setting in properties.get("ENVIRONMENT", []))
        tests += [Test(" ".join([name, *words]), test["command"] + words, properties["WORKING_DIRECTORY"], environment)
                  for words in [[file.stem] for file in files] or [[]]]
    return tests


def for_each_test(tests: list[Test], action: Callable[[Test], object]) -> None:
    for jobs, waits in (os.cpu_count(), False), (WAITING_JOBS, True):
        with ThreadPoolExecutor(jobs) as pool:
            list(pool.map(action, [test for test in tests if test.name.startswith(WAITING) == waits]))


class Search:
    def __init__(self, planted: list[Mutation], prefix: list[str]):
        self.planted, self.prefix = planted, prefix
        self.survivors = set(range(len(planted)))
        self.tried: set[int] = set()  # statements that have run, and conditions that have decided

    def run(self, test: Test, switched_on: list[int], seconds: float) -> set[int] | None:
        """Returns the mutations that the test has reached, or None if it fails."""
        with tempfile.NamedTemporaryFile(buffering=0) as switches:
            switches.write(bytes(IS_ON * (number in switched_on) for number in range(len(self.planted))))
            command = self.prefix + MEMORY_LIMIT * (not test.name.startswith(WAITING)) + test.command
            with subprocess.Popen(command, cwd=test.directory, env={**os.environ, **test.environment, "MUTATIONS": switches.name},
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True) as process:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(seconds)
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
            marks = list(enumerate(Path(switches.name).read_bytes()))
        self.tried |= {n for n, mark in marks if mark & (HAS_DIFFERED if self.planted[n].is_compared else IS_REACHED)}
        return {n for n, mark in marks if mark & IS_REACHED} if process.returncode in (0, 77) else None

    def bisect(self, test: Test, suspects: list[int], seconds: float) -> None:
        """Most tests pass with all survivors at once, and then cost one run. A single mutation must fail twice."""
        suspects = [number for number in suspects if number in self.survivors]
        if not suspects or self.run(test, suspects, seconds) is not None:
            return
        if len(suspects) > 1:
            self.bisect(test, suspects[::2], seconds)
            self.bisect(test, suspects[1::2], seconds)
        elif self.run(test, suspects, seconds) is None:
            self.survivors.discard(suspects[0])
            print(f"{test.name} needs {self.planted[suspects[0]]}", flush=True)

    def try_test(self, test: Test) -> None:
        if test.name.startswith(WAITING) and self.run(test, list(self.survivors), TEST_SECONDS_MAX) is not None:
            return
        began = time.monotonic()
        reached = self.run(test, [], TEST_SECONDS_MAX)
        if reached is None:
            print(f"SKIPPED: {test.name} fails without any mutation", flush=True)
            return
        self.bisect(test, sorted(reached), 10 + 4 * (time.monotonic() - began))

    def try_tests(self, tests: list[Test]) -> None:
        for_each_test(tests, self.try_test)
        for number in sorted(self.survivors):
            print(f"no test {'needs' if number in self.tried else 'tries'} {self.planted[number]}")
        print(f"{len(self.planted) - len(self.survivors)} of {len(self.planted)} mutations are caught")


def check_rules(tree: Path) -> int:
    planted = [mutation for path in RULE_FILES for mutation in mutations.find(ROOT, path) if mutation.kind == "condition"]
    build(tree, planted, {name.split()[0] for name in RULE_TESTS})
    search = Search(planted, [])
    search.try_tests([test for test in list_tests(tree) if test.name in RULE_TESTS])
    return 1 if search.survivors else 0


def all_mutations() -> list[Mutation]:
    paths = sorted(str(path.relative_to(ROOT)) for folder in FOLDERS for path in (ROOT / folder).rglob("*.c"))
    return [mutation for path in paths for mutation in mutations.find(ROOT, path)]


def prepare_all_tests(tree: Path, planted: list[Mutation]) -> Search:
    subprocess.run([*OWN_NETWORK, "true"], check=True)
    build(tree, planted, set())
    return Search(planted, OWN_NETWORK)


def list_untried(tree: Path) -> int:
    def run(test: Test) -> None:
        if search.run(test, [], TEST_SECONDS_MAX) is None:
            print(f"{test.name} has failed, so the list may be too long", flush=True)

    search = prepare_all_tests(tree, [m for m in all_mutations() if m.is_compared or m.kind == "statement"])
    for_each_test(list_tests(tree), run)
    for number in sorted(search.survivors - search.tried):
        print(search.planted[number])
    print(f"{len(search.tried)} of {len(search.planted)} places are tried")
    return 0


def git(*words: str) -> str:
    done = subprocess.run(["git", *words], cwd=ROOT, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        sys.exit(f"git {' '.join(words)}: {done.stderr.strip()}")
    return done.stdout.strip()


def changed_lines(since: str) -> set[tuple[str, int]]:
    """The working tree's lines that are new since that commit. Renaming a file changes none."""
    diff = git("diff", "--unified=0", "--inter-hunk-context=0", "--find-renames", "--diff-algorithm=myers", "--no-prefix",
               "--no-color", "--no-ext-diff", since, "--", *FOLDERS)
    path, lines = "", set()
    for name, first, count in re.findall(r"^\+\+\+ (.*)|^@@ \S+ \+(\d+),?(\d*)", diff, re.MULTILINE):
        if name:
            path = name
        else:
            lines |= {(path, int(first) + n) for n in range(int(count or 1))}
    return lines


def draw_sample(count: int, seed: int, since: str | None) -> tuple[list[Mutation], str]:
    """The sample, and a line with all that is needed to draw it again."""
    origin = f"with the seed {seed}, at commit {git('describe', '--always', '--dirty', '--exclude=*')}"
    population = all_mutations()
    if since:
        lines = changed_lines(since)
        population = [m for m in population if any((m.path, m.line + n) in lines for n in range(m.text.count("\n") + 1))]
        origin += f", from the diff since {git('rev-parse', '--short', since)}"
    if not 0 < count <= len(population):
        sys.exit(f"cannot draw {count} of {len(population)} possible mutations")
    return sorted(random.Random(seed).sample(population, count)), f"{count} of {len(population)} possible mutations, {origin}"


def measure_sample(tree: Path, planted: list[Mutation], origin: str) -> int:
    print(origin, flush=True)
    prepare_all_tests(tree, planted).try_tests(list_tests(tree))
    print(f"the sample was {origin}")
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tree", type=Path, help="a directory for the copy, which makes further runs quick")
    parser.add_argument("--sample", type=int, metavar="COUNT", help="needs root or user namespaces")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--since", metavar="COMMIT", help="samples only from the lines that have changed since then")
    parser.add_argument("--untried", action="store_true", help="needs the same as --sample")
    options = parser.parse_args()
    if options.since and not options.sample:
        parser.error("--since needs --sample")
    with tempfile.TemporaryDirectory() as directory:
        tree = (options.tree or Path(directory)).resolve()
        if options.untried:
            return list_untried(tree)
        if options.sample:
            return measure_sample(tree, *draw_sample(options.sample, options.seed, options.since))
        return check_rules(tree)


if __name__ == "__main__":
    sys.exit(main())
