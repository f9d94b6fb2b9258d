#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""No setting only pretends to be there: each row of a table of flags or of YAML fields fills a member that
the programs read, or docs/reference/compatibility.md lists it. To check a value, or to give it a default, is not to read it.
A test must also name each key.

    check_settings.py <build folder>
"""
import fnmatch
import functools
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ("alertmanager", "base", "gossip", "notify", "rules", "vmalert")
HEADING = "## Accepted, and without effect"
ROWS_MIN = 700  # fewer: the tables are not found any more

ROW = 'hasType(hasUnqualifiedDesugaredType(recordType(hasDeclaration(recordDecl(matchesName("(yaml_field|flag)$"))))))'
ROWS = (f'initListExpr({ROW}, hasType(qualType().bind("type")), hasDescendant(stringLiteral().bind("name")),'
        'hasDescendant(memberExpr(member(fieldDecl().bind("field")))))')
READS = ('memberExpr(member(fieldDecl(hasAnyName({names})).bind("field")), expr().bind("read"),'
         'unless(hasParent(binaryOperator(hasOperatorName("="), hasLHS(expr(equalsBoundNode("read")))))),'
         f'unless(hasAncestor(initListExpr({ROW}))),'
         'hasAncestor(functionDecl(unless(matchesName("{checks}")))))')
CHECKS = "::check|_check$|_defaults$|join_dir$"  # functions; in the files that have tables
# What has its effect by a way that this cannot see: (part of the member's path, setting).
IN_EFFECT = [
    # A check makes of it what is used.
    *(("alertmanager/config", name) for name in ("*match", "*match_re", "*matchers", "*_time", "*_outputs", "brokers")),
    ("base/model/tlsconf.h", "m??_version"),
    # The lists of an included file are merged by their offsets, and the patterns are read from the YAML tree.
    *(("alertmanager/config/config_internal.h", name) for name in ("inhibit_rules", "receivers", "mute_time_intervals")),
    ("alertmanager/config", "include"),
    # The parser of flags looks for these by their names.
    ("vmalert", "envflag.*"), ("base/flags", "help"),
    # Refused.
    ("vmalert", "tlsAutocert*"),
]


def field_of(match):
    """("file:line", member)"""
    place, member = re.search(r"^FieldDecl ([^']*) (\w+) '", match, re.MULTILINE).groups()
    where = re.findall(r"(/[^:]+:\d+)", place)[-1]  # a macro's header may stand before it
    return os.path.relpath(os.path.realpath(where), ROOT), member


def listed():
    """From the page's table, in the form of IN_EFFECT: a row's first word says where the member is."""
    section = (ROOT / "docs/reference/compatibility.md").read_text().partition(HEADING)[2].partition("\n## ")[0]
    return [(where.replace("-", "/"), name) for where, names in re.findall(r"^\| ([\w-]+)[^|]*\|([^|]*)", section, re.MULTILINE)
            for name in re.findall(r"`-*([^`]+)`", names)]


@functools.cache
def database_for_clang() -> pathlib.Path:
    """A folder with the build's compile commands, but without the option that only GCC knows."""
    build = pathlib.Path(sys.argv[1])
    commands = (build / "compile_commands.json").read_text().replace(" -fzero-init-padding-bits=unions", "")
    (build / "for_clang").mkdir(exist_ok=True)
    (build / "for_clang/compile_commands.json").write_text(commands)
    return build / "for_clang"


def matches(matcher, files):
    """The text of each; offsetof is made an expression that names its member."""
    run = subprocess.run(
        ["clang-query-22", "-p", database_for_clang(), "--extra-arg=-w",
         "--extra-arg=-D__builtin_offsetof(t,m)=((size_t)&((t*)0)->m)",
         "-c", "set bind-root false", "-c", "set output dump", "-c", "match " + matcher, *files],
        capture_output=True, text=True, check=False)
    if run.returncode != 0:
        sys.exit(run.stdout + run.stderr)
    return run.stdout.split("\nMatch #")[1:]


@functools.cache
def seen_by(name):
    """The file, and all of ours that it includes."""
    text = (ROOT / name).read_text() if (ROOT / name).exists() else ""
    return {name}.union(*map(seen_by, re.findall(r'^#include "(.*)"', text, re.MULTILINE)))


def find_unread(rows, sources, tables):
    """Files are asked for what nothing has been found to read so far, and only those that could."""
    unread = {field for _, field in rows}
    for path, text in sorted(sources.items(), key=lambda item: "integrations" not in item[0].parts):  # most are there
        seen = seen_by(str(path.relative_to(ROOT)))
        names = {name for where, name in unread if where.partition(":")[0] in seen} & set(re.findall(r"(?:\.|->)(\w+)", text))
        if names:
            matcher = READS.format(names=",".join(f'"{n}"' for n in names), checks=CHECKS if path in tables else "^$")
            unread -= {field_of(m) for m in matches(matcher, [path])}
    return sorted(row for row in rows if row[1] in unread)


def find_untested(keys):
    """A reminder, not a proof: tables share names. The cases in am-config.json only print the configuration back."""
    patterns = ("unit/**/*.[ch]", "sim/**/*.[ch]", "e2e/*.py", "interop/*.py", "golden/cases/**/*.json", "golden/cases/**/*.y*ml")
    text = "".join(path.read_text() for pattern in patterns for path in (ROOT / "tests").glob(pattern)
                   if path.name != "am-config.json")
    words = {"", *re.findall(r"\w+", text.replace("\\n", " "))}
    return sorted(row for row in keys if row[0] not in words)


def rows_named(rows, names):
    return {row for part, name in names for row in rows if part in row[1][0] and fnmatch.fnmatchcase(row[0], name)}


def main():
    sources = {path: path.read_text() for folder in FOLDERS for path in sorted((ROOT / folder).rglob("*.c"))}
    tables = [path for path, text in sources.items() if re.search(r"YAML_FIELD|yaml_field \w+\[|FLAG_(STR|BOOL)\b", text)]
    is_key = {(re.search(r'^StringLiteral .* "(.*)"', m, re.MULTILINE)[1], field_of(m)): "yaml_field" in m
              for m in matches(ROWS, tables)}
    rows = set(is_key)
    known = rows_named(rows, IN_EFFECT + listed())
    bad = find_unread(rows - known, sources, tables)
    for name, (where, member) in bad:
        print(f"{where}: nothing reads {member}, which the setting {name} fills")
    untested = find_untested(filter(is_key.get, rows - rows_named(rows, listed())))
    for name, (where, _) in untested:
        print(f"{where}: no test names the key {name}")
    print(f"settings: {len(rows)} rows, {len(known)} listed, {len(bad)} that nothing reads")
    return 1 if bad or untested or len(rows) < ROWS_MIN else 0


if __name__ == "__main__":
    sys.exit(main())
