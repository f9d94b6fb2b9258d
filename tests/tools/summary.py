#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the closing summary of ./check: every skip and failure with its reason, and the totals.

    summary.py <JUnit file written by ctest>

A test reports a skip with an output line "SKIPPED: <reason>". With exit code 77 the whole test counts as skipped;
with exit code 0 it counts as passed and is listed as partly skipped.

With TOCSIN_CI=1, the reason "<program> is not installed" counts as a failure. The exit code is 1 if there is a failure.
"""

import os
import re
import sys
from xml.etree import ElementTree


def outcome_of(test: ElementTree.Element) -> str:
    if test.get("status") == "run":
        return "passed"
    # ctest also writes <skipped> for a test whose build failed or whose program is missing.
    skipped = test.find("skipped")
    return "skipped" if skipped is not None and skipped.get("message", "").startswith("SKIP_") else "failed"


def skip_reasons(output: str) -> list[str]:
    reasons = re.findall(r"^SKIPPED: (.*)", output, re.MULTILINE)
    cmocka_skips = re.findall(r"^\[  SKIPPED \] (\w+)$", output, re.MULTILINE)
    return list(dict.fromkeys(reasons or (f"{name}: no reason given" for name in cmocka_skips)))


def failure_reasons(output: str) -> list[str]:
    """The last exceptions of a Python test, or failed cases of cmocka."""
    lines = re.findall(r"^(?:[\w.]*(?:Error|Failure): |\[  FAILED  \] ).{0,300}", output, re.MULTILINE)
    return ["  " + line for line in dict.fromkeys(lines[-3:])]


def summary(suite: ElementTree.Element, needs_programs: bool) -> tuple[str, bool]:
    """The text, and whether a test has failed."""
    counts = {"passed": 0, "failed": 0, "skipped": 0}
    sections: dict[str, list[str]] = {"Partly skipped": [], "Skipped": [], "Failed": []}
    for test in sorted(suite.iter("testcase"), key=lambda test: test.attrib["name"]):
        name, outcome = test.attrib["name"], outcome_of(test)
        reasons = skip_reasons(test.findtext("system-out", ""))
        missing = [reason for reason in reasons if " is not installed" in reason]
        if missing and needs_programs:
            name, outcome = f"{name}: {missing[0]}", "failed"
        counts[outcome] += 1
        if outcome == "failed":
            sections["Failed"] += [name, *failure_reasons(test.findtext("system-out", ""))]
        elif outcome == "skipped":
            sections["Skipped"] += [f"{name}: {reason}" for reason in reasons or ["no reason given"]]
        else:
            sections["Partly skipped"] += [f"{name}: {reason}" for reason in reasons]
    lists = ["\n  ".join([f"{title}:", *lines]) for title, lines in sections.items() if lines]
    return "\n".join([*lists, ", ".join(f"{count} {outcome}" for outcome, count in counts.items())]), counts["failed"] > 0


if __name__ == "__main__":
    text, has_failed = summary(ElementTree.parse(sys.argv[1]).getroot(), os.environ.get("TOCSIN_CI") == "1")
    print(text)
    sys.exit(1 if has_failed else 0)
