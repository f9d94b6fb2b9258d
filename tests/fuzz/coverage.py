#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the share of each parser's lines that its fuzzers reach. parsers.txt lists the parsers.

    tests/fuzz/coverage.py build/fuzz/bin [--missed <parser>]

A fuzzer runs its seeds, and the inputs that run.sh has left in <directory>/../fuzz/<target>.
Exit code 1: a parser that runs before authentication is below 85 %.
"""
import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Iterator, NamedTuple

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
PERCENT_MIN = 85


class Parser(NamedTuple):
    name: str
    is_before_authentication: bool
    fuzzers: list[str]
    sources: list[str]


class File(NamedTuple):
    functions: dict[str, int]  # the first line of each
    lines: dict[int, bool]  # whether the line was reached


def read_parsers() -> Iterator[Parser]:
    for row in (HERE / "parsers.txt").read_text().replace("\n    ", " ").splitlines():
        if row and not row.startswith("#"):
            name, when, fuzzers, sources = (cell.strip() for cell in row.split("|"))
            yield Parser(name, {"before": True, "after": False}[when], fuzzers.split(), sources.split())


def expand(source: str) -> list[tuple[str, str]]:
    """Returns pairs of a file and its range of functions, which is empty for the whole file."""
    pattern, _, functions = source.partition(":")
    paths = sorted(ROOT.glob(pattern)) or sys.exit(f"parsers.txt: there is no {pattern}")
    return [(str(path.relative_to(ROOT)), functions) for path in paths]


def measure(program: Path, paths: set[str]) -> dict[str, File]:
    found = program.parent.parent / "fuzz" / program.name
    corpora = [HERE / "corpus" / program.name.removeprefix("fuzz_"), found / "new", found / "corpus"]
    with tempfile.TemporaryDirectory() as scratch:
        raw, merged = f"{scratch}/raw", f"{scratch}/merged"
        subprocess.run([program, "-runs=0", scratch, *filter(Path.is_dir, corpora)], check=True, cwd=scratch,
                       env={**os.environ, "LLVM_PROFILE_FILE": raw}, stderr=subprocess.DEVNULL)
        subprocess.run(["llvm-profdata-22", "merge", "-sparse", raw, "-o", merged], check=True)
        report = subprocess.run(["llvm-cov-22", "export", "-format=lcov", "-skip-expansions", "-instr-profile", merged,
                                 program], check=True, stdout=subprocess.PIPE, text=True).stdout
    files = {}
    for section in report.split("SF:")[1:]:
        name, *rows = section.splitlines()
        path = next((path for path in paths if f"/{name}".endswith(f"/{path}")), None)
        if path:
            functions = [row[3:].split(",") for row in rows if row.startswith("FN:")]
            lines = [row[3:].split(",") for row in rows if row.startswith("DA:")]
            files[path] = File({symbol.rpartition(":")[2]: int(line) for line, symbol in functions},
                               {int(line): count != "0" for line, count in lines})
    return files


def select(file: File, functions: str) -> dict[int, bool]:
    if not functions:
        return file.lines
    names = functions.split("..")
    first, last = file.functions[names[0]], file.functions[names[-1]]
    end = min((line for line in file.functions.values() if line > last), default=sys.maxsize)
    return {line: is_reached for line, is_reached in file.lines.items() if first <= line < end}


def lines_of(parser: Parser, measured: dict[str, dict[str, File]]) -> dict[tuple[str, int], bool]:
    lines: dict[tuple[str, int], bool] = {}
    for path, functions in (pair for source in parser.sources for pair in expand(source)):
        files = [measured[fuzzer][path] for fuzzer in parser.fuzzers if path in measured[fuzzer]]
        for file in files or sys.exit(f"parsers.txt: no fuzzer of {parser.name} contains {path}"):
            for line, is_reached in select(file, functions).items():
                lines[path, line] = is_reached or lines.get((path, line), False)
    return lines


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("directory", type=Path)
    arguments.add_argument("--missed", metavar="parser", help="list the lines that this parser's fuzzers miss")
    options = arguments.parse_args()
    parsers = [parser for parser in read_parsers() if options.missed in (None, parser.name)]
    paths = {path for parser in parsers for source in parser.sources for path, _ in expand(source)}
    measured = {name: measure(options.directory.resolve() / f"fuzz_{name}", paths)
                for name in {name for parser in parsers for name in parser.fuzzers}}
    failed = False
    print(f"{'parser':30}{'before auth':13}{'lines':>5}{'reached':>9}  fuzzers")
    for parser in parsers:
        lines = lines_of(parser, measured)
        percent = 100 * sum(lines.values()) // len(lines)
        is_low = parser.is_before_authentication and percent < PERCENT_MIN
        failed |= is_low
        print(f"{parser.name:30}{'yes' if parser.is_before_authentication else '':13}{len(lines):5}{percent:7} %  "
              f"{' '.join(parser.fuzzers)}{'  TOO LOW' if is_low else ''}")
        for (path, line), is_reached in lines.items():
            if options.missed and not is_reached:
                print(f"{path}:{line}: {(ROOT / path).read_text().splitlines()[line - 1]}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
