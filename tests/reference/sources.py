# SPDX-License-Identifier: Apache-2.0
"""The repository's files, and the values of the constants in its C sources."""
import functools
import pathlib
import re
import textwrap

ROOT = pathlib.Path(__file__).resolve().parents[2]
REFERENCE = ROOT / "docs" / "reference"
INTERFACE = "tests/reference/interface.txt"  # every flag and metric of the programs
SECONDS = {"MS": 0.001, "SECONDS": 1, "MINUTES": 60, "HOURS": 3600, "DAYS": 86400}


def read(path: str) -> str:
    return (ROOT / path).read_text(encoding="utf-8")


def interface(kind: str) -> list:
    """The words of each line about a "flag" or a "metric", without the first."""
    return [words[1:] for words in map(str.split, read(INTERFACE).splitlines()) if words[0] == kind]


def anchor(title: str) -> str:
    """The fragment that links to a Markdown heading."""
    return re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")


def code_blocks(text: str, language: str) -> list:
    """The blocks whose language matches a regular expression: [(line number, the line before the block, its content), …]"""
    lines = text.splitlines(keepends=True)
    fences = [i for i, line in enumerate(lines) if line.lstrip().startswith("```")]
    return [(first + 1, lines[first - 1].strip(), textwrap.dedent("".join(lines[first + 1:last])))
            for first, last in zip(fences[::2], fences[1::2]) if re.fullmatch("```" + language, lines[first].strip())]


@functools.cache
def product() -> dict:
    """{path: text} of the C sources and headers of the programs."""
    return {str(path.relative_to(ROOT)): path.read_text(encoding="utf-8")
            for directory in ("base", "gossip", "rules", "notify", "alertmanager", "vmalert")
            for path in sorted((ROOT / directory).rglob("*.[ch]"))}


@functools.cache
def macros() -> dict:
    """{name: [(path, replacement text), …]}"""
    found = {}
    for path, text in product().items():
        for name, value in re.findall(r"^#define (\w+) +(.+?) *(?://.*)?$", text, re.MULTILINE):
            found.setdefault(name, []).append((path, value))
    return found


def macro(name: str) -> str:
    """The replacement text of NAME, or of directory-or-file:NAME where the name is not unique."""
    prefix, _, name = name.rpartition(":")
    values = [value for path, value in macros().get(name, []) if path.startswith(prefix)]
    if len(values) != 1:
        raise LookupError(f"{len(values)} constants are named {name} in {prefix or 'the sources'}")
    return values[0]


def with_unit(amount: int, units: tuple) -> str:
    size, unit = next((size, unit) for size, unit in units if amount % size == 0)
    return f"{amount // size:,}{unit}"


def constant(name: str) -> str:
    """A constant as the pages print it: 1,024, 64 MiB, 30 s."""
    value = re.sub(r"\((?:size_t|uint\d+_t)\)|[() ]", "", macro(name))
    if match := re.fullmatch(r"DUR_([A-Z]+)(\d+)", value):
        return with_unit(int(match[2]) * SECONDS[match[1]], ((86400, " days"), (3600, " h"), (60, " min"), (1, " s")))
    number, _, shift = value.partition("<<")
    units = ((1 << 30, " GiB"), (1 << 20, " MiB"), (1 << 10, " KiB"), (1, " bytes")) if "BYTES" in name else ((1, ""),)
    return with_unit(int(number) << int(shift or 0), units)


def implied_type(metric: str) -> str:
    """The type of a family for which metrics.md states none."""
    return "counter" if metric.endswith("_total") else "gauge"
