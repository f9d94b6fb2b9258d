# SPDX-License-Identifier: Apache-2.0
"""Finds the places for small bugs in C source, and compiles each behind a switch.

A mutation drops a condition, one operand of && or ||, or a statement. The switches are the bytes of the file that the
variable MUTATIONS names, so one build serves all of them. A program also marks there which ones it has reached,
and where the real value has differed from the mutated one.
"""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

IS_ON, IS_REACHED, HAS_DIFFERED = 1, 2, 4
PROLOGUE = f"""#define BANNED_ALLOW_IMPURE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
static volatile char *mutations = MAP_FAILED;
__attribute__((constructor)) static void map_mutations(void)
{{
    int fd = open(getenv("MUTATIONS") ?: "", O_RDWR);
    mutations = mmap(NULL, lseek(fd, 0, SEEK_END), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
}}
static int mark_mutation(int n, int bits)
{{
    if (mutations == MAP_FAILED)
        return 0;
    if (~mutations[n] & bits)
        __atomic_fetch_or(&mutations[n], bits, __ATOMIC_RELAXED);
    return mutations[n];
}}
static int compare_mutation(int n, int mutated, int real)
{{
    if (real != mutated)
        mark_mutation(n, {HAS_DIFFERED});
    return real;
}}
#define IS_MUTATED(n) (mark_mutation(n, {IS_REACHED}) & {IS_ON})
#line 1
"""
NOT_CODE = re.compile(r"""^#(?:.*\\\n)*.*|//.*|/\*[\s\S]*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'""", re.MULTILINE)
CONDITION = re.compile(r"\bif \((?!!?invariant)")
BOOLEAN = re.compile(r"\breturn |\bbool \w+ =\s")
STATEMENT = re.compile(r"(?:[;{})]|\belse|:)\s*?\n +(?=\w+\(|\w+(?:(?:->|\.)\w+)+ [-+|&]?= )")
# A failed check is no behaviour, and LeakSanitizer finds what is not freed.
NOT_MUTATED = re.compile(r"(?:\w*assert|invariant|panic|defer|va_\w+|[A-Z_]+|\w+_(?:free|done|unref))\(")


class Mutation(NamedTuple):
    path: str
    line: int
    begin: int
    end: int
    kind: str  # condition, operand or statement
    value: str  # of a dropped condition or operand
    text: str

    def __str__(self) -> str:
        return f"{self.path}:{self.line}: the {self.kind} {' '.join(self.text.split())}"


def outline(code: str, begin: int) -> str:
    """The expression that begins there, with blanks for all that is in brackets."""
    depth, kept = 0, []
    for at in range(begin, len(code)):
        depth -= code[at] in ")]}"
        if depth < 0 or (depth == 0 and code[at] == ";"):
            break
        kept.append(" " if depth else code[at])
        depth += code[at] in "([{"
    return "".join(kept)


def operands(expression: str, begin: int) -> Iterator[tuple[int, int, str, str]]:
    operator, neutral = ("||", "0") if "||" in expression else ("&&", "1")
    if operator in expression and not re.search(r"[?,]| = ", expression):
        for operand in expression.split(operator):
            yield begin, begin + len(operand), "operand", neutral
            begin += len(operand) + len(operator)


def places(code: str) -> Iterator[tuple[int, int, str, str]]:
    for begin in (found.end() for found in CONDITION.finditer(code)):
        yield begin, begin + len(outline(code, begin)), "condition", "0"
        yield from operands(outline(code, begin), begin)
    for begin in (found.end() for found in BOOLEAN.finditer(code)):
        yield from operands(outline(code, begin), begin)
    for begin in (found.end() for found in STATEMENT.finditer(code)):
        statement = outline(code, begin)
        end = begin + len(statement)
        if code[end:end + 1] == ";" and not NOT_MUTATED.match(statement) and re.fullmatch(r"\w+\( *\)|\S+ .?= [^,]*", statement):
            yield begin, end, "statement", ""


def find(root: Path, path: str) -> list[Mutation]:
    text = (root / path).read_text()
    code = NOT_CODE.sub(lambda found: " " * len(found[0]), text)
    return sorted(Mutation(path, text.count("\n", 0, begin) + 1, begin, end, kind, value, text[begin:end])
                  for begin, end, kind, value in places(code))


def apply(root: Path, path: str, mutations: list[Mutation]) -> str:
    """The file with its share of the mutations, each switched by its index."""
    text, insertions = (root / path).read_text(), []
    for number, m in enumerate(mutations):
        if m.path == path and m.kind == "statement":
            insertions.append((m.begin, -m.end, f"if (IS_MUTATED({number})) {{}} else "))
        elif m.path == path:
            opening = f"(IS_MUTATED({number}) ? {m.value} : compare_mutation({number}, {m.value}, !!("
            insertions += [(m.begin, -m.end, opening), (m.end, 0, ")))")]
    for at, _, piece in sorted(insertions, reverse=True):
        text = text[:at] + piece + text[at:]
    return PROLOGUE + text
