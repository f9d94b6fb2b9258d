# SPDX-License-Identifier: Apache-2.0
"""Finds the places for small bugs in C source, and compiles each behind a switch.

A mutation drops a condition, one operand of && or ||, a statement or a member's initialiser, or it changes a
comparison, an index or a value. The patterns rely on the layout of clang-format.

The switches are the bytes of the file that the variable MUTATIONS names, so one build serves all of them. A program also
marks there which ones it has reached, and where a condition or operand has differed from its mutated value.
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
FUNCTION_BODY = re.compile(r"^\{$[\s\S]*?^\}$", re.MULTILINE)
# Checks, the heads of loop macros, and what the compiler must evaluate: a switch is no constant.
NOT_CHANGED = re.compile(r"\b(?:static [^=;]*\{[^}]*|static |enum \{|\w*assert\(|panic\()[^;]*|\binvariant\([^;{]*"
                         r"|\bcase [^:]*|\w*each\w* \(.*|\[[^]a-z]*\]|\[[^]]*(?:sizeof|ARRAY_LEN)[^]]*\]")
COMPARISON = re.compile(r"(?<= )(?:[<>]=?|[=!]=)(?=\s)")
OTHER_COMPARISON = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": ">=", "!=": "<"}
COMPARISON_BOUNDARY = re.compile(r"&&|\|\||[?:,]| [-+*/|&^=!]?=\s| [&|^]\s|\breturn\b")
# A subscript, or a loop counter as an argument.
INDEX = re.compile(r"(?<=[\w\])]\[)[a-z](?:[a-z\d_.]|->)*(?: [-+] \w+)?(?=\])|(?:(?<=, )|(?<=\w\())[ijk](?=[,)])")
VALUE = re.compile(r"\b(?:true|false)\b|(?:(?<= [-+*/=] )|(?<=return ))(?:0|[1-9]\d*)(?=[\s;,)}])")
INITIALISER = re.compile(r"[{,]\s*(?:\.\w+)+ =\s+(?![\s{]|(?:0|NULL|true|false|\w+_INIT)\b)")

Place = tuple[int, int, str, str]  # as in Mutation: begin, end, kind and value


class Mutation(NamedTuple):
    path: str
    line: int
    begin: int
    end: int
    kind: str  # condition, operand, statement, initialiser, comparison, index or value
    value: str  # the expression that replaces the text
    text: str

    @property
    def is_compared(self) -> bool:
        """Whether a program can mark it with HAS_DIFFERED."""
        return self.kind in ("condition", "operand")

    def __str__(self) -> str:
        change = f" (changed to {self.value})" if self.kind in ("comparison", "index", "value") else ""
        return f"{self.path}:{self.line}: the {self.kind} {' '.join(self.text.split())}{change}"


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


def operands(expression: str, begin: int) -> Iterator[Place]:
    operator, neutral = ("||", "0") if "||" in expression else ("&&", "1")
    if operator in expression and not re.search(r"[?,]| = ", expression):
        for operand in expression.split(operator):
            yield begin, begin + len(operand), "operand", neutral
            begin += len(operand) + len(operator)


def deletions(code: str) -> Iterator[Place]:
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


def one_line(text: str) -> str:
    return re.sub(r"\s*\n\s*", " ", NOT_CODE.sub(lambda found: " " if found[0][0] == "/" else found[0], text)).strip()


def comparisons(text: str, code: str) -> Iterator[Place]:
    mirrored = code[::-1].translate(str.maketrans("([{}])", ")]}{[("))
    for found in COMPARISON.finditer(code):
        left = COMPARISON_BOUNDARY.split(outline(mirrored, len(code) - found.start())[::-1])[-1]
        right = COMPARISON_BOUNDARY.split(outline(code, found.end()))[0]
        begin, end = found.start() - len(left.lstrip()), found.end() + len(right.rstrip())
        changed = text[begin:found.start()] + OTHER_COMPARISON[found[0]] + text[found.end():end]
        yield begin, end, "comparison", one_line(changed)


def changes(text: str, code: str) -> Iterator[Place]:
    yield from comparisons(text, code)
    for found in INDEX.finditer(code):
        yield *found.span(), "index", "0"
    for found in VALUE.finditer(code):
        yield *found.span(), "value", {"true": "false", "false": "true"}.get(found[0]) or str(int(found[0]) + 1)
    for begin in (found.end() for found in INITIALISER.finditer(code)):
        end = begin + len(outline(code, begin).split(",")[0].rstrip())
        if code[begin] != '"':  # a string may initialise an array
            real = one_line(text[begin:end])
            yield begin, end, "initialiser", f"(typeof(1 ? ({real}) : ({real}))){{0}}"  # ?: turns an array into a pointer


def changes_in_functions(text: str) -> Iterator[Place]:
    code = NOT_CODE.sub(lambda found: (found[0][0] if found[0][0] in "\"'" else " ") * len(found[0]), text)
    for body in FUNCTION_BODY.finditer(code):
        unchanged = [range(*found.span()) for found in NOT_CHANGED.finditer(body[0])]
        for begin, end, kind, value in changes(text[body.start():body.end()], body[0]):
            if not any(begin in span for span in unchanged):
                yield body.start() + begin, body.start() + end, kind, value


def find(root: Path, path: str) -> list[Mutation]:
    text = (root / path).read_text()
    code = NOT_CODE.sub(lambda found: " " * len(found[0]), text)
    return sorted(Mutation(path, text.count("\n", 0, begin) + 1, begin, end, kind, value, text[begin:end])
                  for begin, end, kind, value in [*deletions(code), *changes_in_functions(text)])


def apply(root: Path, path: str, mutations: list[Mutation]) -> str:
    """The file with its share of the mutations, each switched by its index."""
    text, insertions = (root / path).read_text(), []
    for number, m in enumerate(mutations):
        if m.path != path:
            continue
        if m.kind == "statement":
            opening, closing = f"if (IS_MUTATED({number})) {{}} else ", ""
        elif m.is_compared:
            opening, closing = f"(IS_MUTATED({number}) ? {m.value} : compare_mutation({number}, {m.value}, !!(", ")))"
        else:
            opening, closing = f"(IS_MUTATED({number}) ? ({m.value}) : (", "))"
        insertions += [(m.begin, -m.end, opening), (m.end, 0, closing)]
    for at, _, piece in sorted(insertions, reverse=True):
        text = text[:at] + piece + text[at:]
    return PROLOGUE + text
