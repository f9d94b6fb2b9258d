#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the line coverage of MetricsQL and templates by the unit tests; fails below 85 %.

Builds two unit test programs with the preset `cov`. They read nothing outside the repository.
"""
import argparse
import json
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / "build/cov"
PERCENT_MIN = 85
PROGRAMS = ["unit_rules", "unit_base_text"]
LIBRARIES = {"base/text/metricsql": "base_text", "rules/metricsql": "rules", "base/text/gotpl": "base_text"}  # by directory


def run(*command: str | Path) -> str:
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        sys.exit(f"{done.stdout}{done.stderr}coverage: {command[0]} failed")
    return done.stdout


def measure(source: Path, library: str) -> dict[int, bool]:
    """Returns for each executable line whether it ran. No line ran in a file that is not linked."""
    report = json.loads(run("gcov", "--json-format", "--stdout", BUILD / f"CMakeFiles/{library}.dir/{source}.o"))
    lines: dict[int, bool] = {}
    for file in report["files"]:
        if file["file"].endswith(str(source)):
            for line in file["lines"]:
                number = line["line_number"]
                lines[number] = lines.get(number, False) or line["count"] > 0
    return lines


def check(directory: str, library: str, lists_missed: bool) -> bool:
    covered = total = 0
    for path in sorted((ROOT / directory).rglob("*.c")):
        source = path.relative_to(ROOT)
        lines = measure(source, library)
        covered += sum(lines.values())
        total += len(lines)
        if lists_missed and not all(lines.values()):
            print(f"{source}:", *sorted(number for number, has_run in lines.items() if not has_run))
    percent = 100 * covered / max(total, 1)
    print(f"coverage: {directory} {percent:.1f} % ({covered} of {total} lines; minimum {PERCENT_MIN} %)")
    return percent >= PERCENT_MIN


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--missed", action="store_true", help="list the lines that no test runs")
    arguments = parser.parse_args()
    run("cmake", "--preset", "cov")
    run("cmake", "--build", "--preset", "cov", "--target", *PROGRAMS)
    for counts in BUILD.rglob("*.gcda"):
        counts.unlink()
    for program in PROGRAMS:
        run(BUILD / "bin" / program)
    verdicts = [check(directory, library, arguments.missed) for directory, library in LIBRARIES.items()]
    return 0 if all(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
