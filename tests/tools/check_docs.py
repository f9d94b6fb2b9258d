#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Checks the manual's links and index, the tests that the delivery rules name, and the vocabulary of docs and comments."""

import functools
import pathlib
import re
import sys
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
CHANGELOG = ROOT / "CHANGELOG.md"

FENCED = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
CODE_SPAN = re.compile(r"`[^`\n]*`")
PRODUCT = ["alertmanager", "base", "gossip", "notify", "rules", "vmalert"]
COMMENT_OR_LITERAL = re.compile(r"""//.*|/\*[\s\S]*?\*/|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'""")
BETWEEN_LITERALS = re.compile(r'"[ \\]*\n *"')
QUOTED = re.compile(r'`[^`]*`|"[^"]*"|\S*[/_]\S*|--\S+|\w+\.[ch]\b')  # and paths, identifiers and flags
LINK = re.compile(r"\]\(([^)\s]+)\)")

# Words to avoid in prose, and the field's own. Released names that contain one go in code spans.
VOCABULARY = {
    r"tells?|telling|told": "notify, or send",
    r"troubles?": "health problem",
    r"repetitions?": "duplicate, repeat or resend",
    r"folders?": "directory",
    r"processors?": "CPU",
    r"ours": "Tocsin's",
    r"anew": "again",
    r"mend(s|ed)?": "fix",
    r"in force": "active",
    r"for good": "permanently",
    r"(is|are) refused": "rejected",
    r"pages for people": "web UI",
    r"seam": "I/O interface",
    r"debts?|creditors?": "owed page, destination",
    r"twins?": "same-key route, or duplicate",
    r"doubt(s|ed)?": "untrusted response, provisional end, or the fact itself",
    r"veto": "stored-alert check",
}
COMMENT_VOCABULARY = VOCABULARY | {
    r"spec": "the fact itself",
    r"whoever|somebody|nobody": "the caller, the client, no peer",
    r"news": "update, change",
}


def blank(pattern: re.Pattern[str], text: str) -> str:
    """Removes the matches, and keeps line numbers."""
    return pattern.sub(lambda match: "\n" * match.group().count("\n"), text)


@functools.cache
def without_blocks(page: pathlib.Path) -> str:
    return blank(FENCED, page.read_text(encoding="utf-8"))


def prose(page: pathlib.Path) -> Iterator[tuple[str, str]]:
    """("file:line", the line without code)"""
    for number, line in enumerate(blank(CODE_SPAN, without_blocks(page)).splitlines(), 1):
        yield f"{page.relative_to(ROOT)}:{number}", line


@functools.cache
def anchors(page: pathlib.Path) -> set[str]:
    """As GitHub derives them from headings."""
    found: set[str] = set()
    for heading in re.findall(r"^#+ (.*)", without_blocks(page), re.MULTILINE):
        anchor = re.sub(r"[^\w\- ]", "", LINK.sub("", heading).lower()).replace(" ", "-")
        found.add(next(name for n in range(len(found) + 1) if (name := f"{anchor}-{n}" if n else anchor) not in found))
    return found


def links(page: pathlib.Path) -> Iterator[tuple[str, str, pathlib.Path, str]]:
    """("file:line", link, file, anchor) of each relative link."""
    for where, line in prose(page):
        for link in LINK.findall(line):
            if not re.match(r"[a-z]+:", link):
                path, _, anchor = link.partition("#")
                yield where, link, (page.parent / path).resolve() if path else page, anchor


def is_served(path: pathlib.Path) -> bool:
    return path.is_relative_to(DOCS) or path == CHANGELOG


def check_links(page: pathlib.Path) -> Iterator[str]:
    for where, link, target, anchor in links(page):
        if is_served(page) and not is_served(target):
            yield f"{where}: {link} leaves docs/ and the changelog, which are all that the programs serve"
        elif not target.exists():
            yield f"{where}: {link} does not exist"
        elif anchor and anchor not in anchors(target):
            yield f"{where}: {link} names no heading"


def comments(source: pathlib.Path) -> Iterator[tuple[str, str]]:
    """("file:line", a comment without code)"""
    text, number, counted = source.read_text(encoding="utf-8"), 1, 0
    for match in COMMENT_OR_LITERAL.finditer(text):
        if match.group().startswith("/"):
            number, counted = number + text.count("\n", counted, match.start()), match.start()
            yield f"{source.relative_to(ROOT)}:{number}", QUOTED.sub("", match.group()[2:])


def check_words(lines: Iterator[tuple[str, str]], vocabulary: dict[str, str]) -> Iterator[str]:
    for where, line in lines:
        for words, better in vocabulary.items():
            if match := re.search(rf"\b({words})\b", LINK.sub("", line), re.IGNORECASE):
                yield f'{where}: instead of "{match.group()}", write: {better}'


def check_vocabulary(page: pathlib.Path) -> Iterator[str]:
    return check_words(prose(page), VOCABULARY)


def check_comments() -> Iterator[str]:
    for directory in PRODUCT:
        for source in sorted((ROOT / directory).rglob("*")):
            if source.suffix in (".c", ".h", ".cc"):
                yield from check_words(comments(source), COMMENT_VOCABULARY)


def exists(link: str) -> bool:
    """The link starts at docs/."""
    path, _, anchor = link.partition("#")
    return (DOCS / path).is_file() and (not anchor or anchor in anchors(DOCS / path))


def check_messages() -> Iterator[str]:
    """The pages and sections that the programs' messages name exist."""
    for directory in PRODUCT:
        for source in sorted((ROOT / directory).rglob("*.[ch]")):
            text = BETWEEN_LITERALS.sub("", source.read_text(encoding="utf-8"))
            for link in re.findall(r"see (\S+) in the manual", text):
                if not exists(link):
                    yield f"{source.relative_to(ROOT)}: the manual has no {link}"


def check_index(pages: list[pathlib.Path]) -> Iterator[str]:
    indexes = [page for page in pages if page.name == "README.md"]
    listed = {target for index in indexes for _, _, target, _ in links(index)}
    for page in pages:
        if page not in listed and page not in indexes:
            yield f"{page.relative_to(ROOT)} is in no index"


def is_reported(violation: str, checker: str) -> bool:
    """The checker spells a name out, or composes it as in "lost-%s" with "firing"."""
    first, _, second = violation.partition("-")
    return f'"{violation}"' in checker or (f'"{first}-%s"' in checker and f'"{second}"' in checker)


def check_guarantees() -> Iterator[str]:
    """Each guarantee has a row that names violations of the simulation's checker, and end-to-end tests."""
    text = (DOCS / "internals/delivery.md").read_text(encoding="utf-8")
    checker = "".join(path.read_text(encoding="utf-8") for path in ROOT.glob("tests/sim/alertmanager/*.c"))
    rows = {name: cells for name, *cells in re.findall(r"^\| (G\d+) \|(.*)\|(.*)\|$", text, re.MULTILINE)}
    if set(rows) != set(re.findall(r"^\| (G\d+) \w", text, re.MULTILINE)) or not rows:
        yield "docs/internals/delivery.md: the tables of guarantees and of tests have different rows"
    for name, (violations, tests) in rows.items():
        for violation in re.findall(r"`(.*?)`", violations):
            if not is_reported(violation, checker):
                yield f"docs/internals/delivery.md: {name}: the simulation reports no {violation}"
        for test in re.findall(r"`(.*?)`", tests):
            file, _, method = test.partition("::")
            path = ROOT / "tests/e2e" / file
            if not path.exists() or f"def {method}(" not in path.read_text(encoding="utf-8"):
                yield f"docs/internals/delivery.md: {name}: {test} does not exist"


def main() -> int:
    manual = sorted(DOCS.rglob("*.md"))
    beside_tests = [*ROOT.glob("tests/README.md"), *sorted(ROOT.glob("tests/*/README.md"))]
    pages = [ROOT / "README.md", ROOT / "CONTRIBUTING.md", ROOT / "SECURITY.md", CHANGELOG, ROOT / "docker/README.md",
             ROOT / "docker/production/README.md", *beside_tests, *manual]
    problems = [problem for page in pages for check in (check_links, check_vocabulary) for problem in check(page)]
    problems += [*check_index(manual), *check_guarantees(), *check_comments(), *check_messages()]
    print(*problems, f"{len(pages)} pages, {len(problems)} problems", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
