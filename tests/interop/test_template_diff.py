#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`amtool template render` beside the packaged one: random templates and data, text and HTML, must
give the same bytes or fail in both.

    test_template_diff.py [--count N] [--seed S]        TOCSIN_BIN names the folder of our programs

Starting a process costs more than rendering, so well-formed templates go in groups through one
process; where a group fails or differs, each of it is tried alone. Prints the seed; a difference is
shown with what is needed to repeat it.
"""
import argparse
import concurrent.futures
import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time

from harness import CRASH, seed_of_the_run
from template_gen import Gen

THEIRS = "/usr/bin/amtool"
GROUP = 25
DAMAGED_PERCENT = 8
SHOWN_MAX = 5


class Case:
    def __init__(self, defines, text, is_damaged=False):
        self.defines, self.text, self.is_damaged = defines, text, is_damaged

    def whole(self):
        return self.defines + self.text


def render(program, text, is_html, data_file, home, glob="/none"):
    """(output, None), or (None, error) after a failure; a crash is an exception."""
    run = subprocess.run(
        [program, "template", "render", "--template.glob=" + glob, "--template.text=" + text,
         "--template.type=" + ("html" if is_html else "text"), "--template.data=" + data_file],
        env={"HOME": home, "TZ": "UTC", "GOMAXPROCS": "1"}, capture_output=True, timeout=60)
    error = run.stderr.decode(errors="replace").strip()
    if run.returncode not in (0, 1) or CRASH.search(error):
        raise RuntimeError("%s ended with %d: %s\ntemplate: %r" % (program, run.returncode, error, text))
    return (run.stdout, None) if run.returncode == 0 else (None, error)


class Tally:
    def __init__(self):
        self.failed = 0  # in both
        self.differences = []


class Differ:
    def __init__(self, ours, home, seed):
        self.ours, self.home, self.seed = ours, home, seed

    def both(self, text, is_html, data_file):
        return (render(self.ours, text, is_html, data_file, self.home),
                render(THEIRS, text, is_html, data_file, self.home))

    def compare(self, cases, is_html, data_file, tally):
        """Tries them together, then in halves. A damaged one is always alone."""
        text = cases[0].whole()
        if len(cases) > 1:
            text = "".join(c.defines for c in cases)
            text += "".join("{{ with $ }}%s{{ end }}\n=====\n" % c.text for c in cases)
        (ours, our_error), (theirs, their_error) = self.both(text, is_html, data_file)
        if ours is not None and ours == theirs:
            return
        if cases[0].is_damaged and theirs and b"map[" in theirs:
            return  # it happens to print a KV, which has a String method in 0.34
        before = len(tally.differences)
        if len(cases) > 1:
            half = len(cases) // 2
            self.compare(cases[:half], is_html, data_file, tally)
            self.compare(cases[half:], is_html, data_file, tally)
        elif ours is None and theirs is None:
            tally.failed += 1
        if ours != theirs and len(tally.differences) == before:
            tally.differences.append((is_html, text, data_file, ours, our_error, theirs, their_error))

    def group(self, number):
        rng = random.Random("%s/%d" % (self.seed, number))
        is_html = number % 2 == 1
        data_file = os.path.join(self.home, "%d.json" % number)
        data = Gen(rng, is_html).data()
        with open(data_file, "w") as f:
            json.dump(data, f)
        well_formed, damaged = [], []
        for _ in range(GROUP):
            gen = Gen(rng, is_html, bool(data.get("alerts")))
            defines, text = gen.template_text()
            if rng.randrange(100) < DAMAGED_PERCENT and gen.can_damage(defines + text):
                damaged.append(Case("", gen.damage(defines + text), True))
            else:
                well_formed.append(Case(defines, text))
        tally = Tally()
        for cases in [well_formed] + [[c] for c in damaged]:
            if cases:
                self.compare(cases, is_html, data_file, tally)
        if not tally.differences:
            os.remove(data_file)
        return tally


def show(d):
    is_html, text, data_file, ours, our_error, theirs, their_error = d
    print("DIFFERENT (%s)\n  template: %r\n  data: %s" % ("html" if is_html else "text", text, open(data_file).read()))
    print("  ours:   %r" % (our_error if ours is None else ours))
    print("  theirs: %r" % (their_error if theirs is None else theirs))


def main():
    args = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    args.add_argument("--count", type=int, default=2000 if os.environ.get("TOCSIN_NIGHTLY") == "1" else 500)
    args.add_argument("--seed", default=str(seed_of_the_run()))
    args = args.parse_args()
    if not os.path.exists(THEIRS):
        print("SKIPPED: %s is not installed" % THEIRS)
        return 77
    print("seed %s" % args.seed, flush=True)
    home = tempfile.mkdtemp(prefix="template-diff-")
    differ = Differ(os.path.join(os.environ.get("TOCSIN_BIN", "build/dev/bin"), "amtool"), home, args.seed)
    began, failed, differences = time.monotonic(), 0, []
    groups = (args.count + GROUP - 1) // GROUP
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count() or 2) as pool:
        for tally in pool.map(differ.group, range(groups)):
            failed += tally.failed
            differences += tally.differences
    for d in differences[:SHOWN_MAX]:
        show(d)
    shutil.rmtree(home)
    print("%d templates in %.0f s: %d failed in both, %d differences" % (groups * GROUP, time.monotonic() - began, failed, len(differences)))
    return 1 if differences else 0


if __name__ == "__main__":
    sys.exit(main())
