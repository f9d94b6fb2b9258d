#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Counts instructions on the hot paths of a program (paths.h), and fails if one needs a tenth more than recorded.

The counts are those of the opt preset with GCC 16 and Debian 12's libraries on x86-64, on any such machine and
however busy it is. Elsewhere they are shown and not judged.
"""

import argparse
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile

SPARE = 0.10
# From 2 KB on, memset uses `rep stosb`, which valgrind counts as one instruction for each byte.
WITHOUT_REP = {"GLIBC_TUNABLES": f"glibc.cpu.x86_rep_stosb_threshold={1 << 30}"}


def numbered(text: str) -> dict[str, int]:
    """Lines of "<number> <name>"."""
    return {name: int(number) for number, name in (line.split(maxsplit=1) for line in text.splitlines())}


def count(program: str, folder: pathlib.Path) -> dict[str, int]:
    """Instructions per unit. The profile of the nth path is left as <folder>/path.<n>."""
    done = subprocess.run(["valgrind", "--quiet", "--tool=callgrind", "--zero-before=path_begins*",
                           "--dump-before=path_ends*", f"--callgrind-out-file={folder}/path", program],
                          env=os.environ | WITHOUT_REP, stdout=subprocess.PIPE, text=True, check=True)
    counts = {}
    for n, (name, units) in enumerate(numbered(done.stdout).items(), 1):
        profile = folder / f"path.{n}"
        text = profile.read_text()
        profile.write_text(text.replace("\ncalls=0 ", "\ncalls=1 "))  # or callgrind_annotate gives all to main's callers
        counts[name] = round(int(re.findall(r"\ntotals: (\d+)", text)[0]) / units)
    return counts


def is_comparable() -> bool:
    return platform.machine() == "x86_64" and platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="paths_alertmanager or paths_vmalert of the opt preset")
    parser.add_argument("--record", action="store_true", help="make these counts the ones to keep to")
    parser.add_argument("--profiles", metavar="FOLDER", help="keeps them there, for callgrind_annotate")
    options = parser.parse_args()
    if not shutil.which("valgrind"):
        parser.exit(77, "SKIPPED: valgrind is not installed\n")
    record = pathlib.Path(__file__).with_name(pathlib.Path(options.program).name + ".txt")
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(options.profiles or scratch)
        folder.mkdir(exist_ok=True)
        counts = count(options.program, folder)
    if options.record:
        record.write_text("".join(f"{n:7} {name}\n" for name, n in counts.items()))
    recorded = numbered(record.read_text())
    if counts.keys() != recorded.keys():
        sys.exit(f"the paths are not those of {record}; --record writes it anew")
    for name, n in counts.items():
        print(f"{n:7} {n / recorded[name] - 1:+6.1%} {name}")
    slower = [name for name, n in counts.items() if n > recorded[name] * (1 + SPARE)]
    if not is_comparable():
        print("SKIPPED: the recorded counts hold only for Debian 12 on x86-64")
        return 77
    if slower:
        sys.exit(f"slower than recorded: {'; '.join(slower)}. --profiles shows why; --record accepts it.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
