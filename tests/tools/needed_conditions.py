#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Checks that the unit tests need every condition of the rules that decide what is firing and notified.

A copy of the tree is built once, with a switch in front of the condition of each `if`. The tests then run
once for each condition, with that one forced to false. A condition that no test misses is either dead or untested.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MERGE_TESTS = ["unit_alertmanager", "test_alert_update", "test_alert_replica"]
FILES = {
    "alertmanager/alerts/alert_update.c": MERGE_TESTS,
    "alertmanager/alerts/alert_update_replica.c": MERGE_TESTS,
    "notify/ledger/episode.c": ["unit_notify", "test_episode"],
}
SWITCH = ("#define BANNED_ALLOW_IMPURE\n#include <stdlib.h>\n"
          'static int is_on(int line) { const char *off = getenv("CONDITION_OFF"); return !off || atoi(off) != line; }\n'
          "#line 1\n")
TEST_SECONDS_MAX = 120


def closing_bracket(text: str, opening: int) -> int:
    depth = 0
    for at in range(opening, len(text)):
        depth += {"(": 1, ")": -1}.get(text[at], 0)
        if depth == 0:
            return at
    raise ValueError("unbalanced brackets")


def add_switches(text: str) -> tuple[str, list[int]]:
    """Returns the changed source, and the line of each condition. A failed invariant is no rule."""
    lines = []
    for found in reversed(list(re.finditer(r"^[ }]*(?:else )?if \((?!!?invariant)", text, re.MULTILINE))):
        begin, end = found.end(), closing_bracket(text, found.end() - 1)
        lines.insert(0, text.count("\n", 0, begin) + 1)
        text = f"{text[:begin]}is_on({lines[0]}) && ({text[begin:end]}){text[end:]}"
    return SWITCH + text, lines


def passes(tree: Path, test: list[str], line: int) -> bool:
    try:
        return subprocess.run([tree / "build/bin" / test[0], *test[1:]], env={**os.environ, "CONDITION_OFF": str(line)},
                              capture_output=True, cwd=tree, timeout=TEST_SECONDS_MAX).returncode == 0
    except subprocess.TimeoutExpired:
        return False


def check(tree: Path) -> int:
    shutil.copytree(ROOT, tree, symlinks=True, dirs_exist_ok=True, ignore=shutil.ignore_patterns(".git", "build"))
    conditions = {}
    for name in FILES:
        text, conditions[name] = add_switches((ROOT / name).read_text())
        (tree / name).write_text(text)
    for command in (["cmake", "-B", "build", "-G", "Ninja", "-DBUILD_TESTING=ON", "-DCMAKE_BUILD_TYPE=None"],
                    ["ninja", "-C", "build", *{test[0] for test in FILES.values()}]):
        built = subprocess.run(command, cwd=tree, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if built.returncode != 0:
            sys.exit(built.stdout)
    unneeded = []
    for name, test in FILES.items():
        if not passes(tree, test, 0):
            sys.exit(f"{' '.join(test)} fails with all conditions")
        unneeded += [f"{name}:{line}" for line in conditions[name] if passes(tree, test, line)]
    count = sum(map(len, conditions.values()))
    for place in unneeded:
        print(f"no test needs {place}")
    print(f"{count - len(unneeded)} of {count} conditions are needed")
    return 1 if unneeded else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tree", type=Path, help="a directory for the copy, which makes further runs quick")
    tree = parser.parse_args().tree
    if tree:
        return check(tree)
    with tempfile.TemporaryDirectory() as directory:
        return check(Path(directory))


if __name__ == "__main__":
    sys.exit(main())
