# SPDX-License-Identifier: Apache-2.0
"""The flags of a program as Markdown, from its help."""
import functools
import os
import re
import subprocess

FLAG = re.compile(r" {2,10}(-.+?)(?:  +(.*))?")
COMMAND = re.compile(r"[a-z][a-z-]*(?: [a-z-]+)*\*?(?: [\[<-]\S+| \.\.\.)*")
GO_INDENT = "    \t"
# pages/flags.md says these once.
GO_BOILERPLATE = "A list: "
SAID_ONCE = (
    " Each argument is one matcher: name=value, name!=value, name=~regex or name!~regex."
    " A first argument that is none of these is the value of alertname.",
    " As RFC 3339, for instance 2006-01-02T15:04:05-07:00.",
    " A local time such as 02:00, 'yesterday 22:00' or 2026-03-01, RFC 3339, or a duration before now such as 90m or 7d.",
    ". In bytes, or with a unit from KB to TB or from KiB to TiB.",
    " Repeatable.",
    "; repeatable",
    ": 'name:value', several separated by '^^'",
    "; it overrides -httpAuth.*. May be file:///path or an http(s) URL",
)
# Ends the help of the flags that each of vmalert's HTTP clients has.
OF_CLIENT = re.compile(r", for requests to (?:the corresponding )?-\w+\.\w+$")


def help_paragraphs(program: str, arguments: list) -> list:
    path = os.path.join(os.environ["TOCSIN_BIN"], program)
    run = subprocess.run([path, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={}, text=True, check=True)
    return [lines for text in re.split(r"\n\s*\n(?=.)", run.stdout) if (lines := text.strip("\n").splitlines())]


def without_repeats(text: str) -> str:
    text = re.sub(r"^Whether to (\w)", lambda match: match[1].upper(), text)  # a switch
    return re.sub("|".join(map(re.escape, SAID_ONCE)), "", text)


def escaped(text: str) -> str:
    """Outside of code spans, help is plain text."""
    parts = re.split(r"(`[^`]*`)", text)
    return "".join(part if part.startswith("`") else re.sub(r"([<*~\[\\])", r"\\\1", part) for part in parts)


def first_flag(lines: list) -> int:
    return next((i for i, line in enumerate(lines) if FLAG.fullmatch(line.rstrip())), len(lines))


def read_flags(lines: list) -> list:
    """[(flag with its type or default, description), …] of a paragraph."""
    rows = []
    for line in lines[first_flag(lines):]:
        if not line.startswith(GO_INDENT) and (match := FLAG.fullmatch(line.rstrip())):
            rows.append([match[1], match[2] or ""])
        elif not line.strip().startswith(GO_BOILERPLATE):
            ends_sentence = line.startswith(GO_INDENT) and rows[-1][1] and not rows[-1][1].endswith(".")
            rows[-1][1] += (". " if ends_sentence else " ") + line.strip()
    return [(re.sub(r" \[ .* \]$", " ...", flag), escaped(without_repeats(text.strip()))) for flag, text in rows]


@functools.cache
def vmalert_flags() -> list:
    return [row for lines in help_paragraphs("vmalert", ["-help"]) for row in read_flags(lines)]


def table(rows: list) -> str:
    """Flags with one description share a row."""
    flags = {}
    for flag, text in rows:
        flags.setdefault(text, []).append(f"`{flag}`")
    return "| Flag | Description |\n| --- | --- |\n" + "\n".join(
        "| " + " | ".join(cell.replace("|", "\\|") for cell in (", ".join(names), text)) + " |" for text, names in flags.items())


def clients_table() -> str:
    return table([(flag.split()[0], OF_CLIENT.sub("", text)) for flag, text in vmalert_flags() if OF_CLIENT.search(text)])


def own_table(program: str, rows: list) -> str:
    """Refers to another table for the flags that it describes."""
    if all(text.startswith("Accepted for compatibility") for _, text in rows):
        return table([(flag, "[No effect](compatibility.md#accepted-and-without-effect)") for flag, _ in rows])
    if program == "vmalert":
        own = [row for row in rows if not OF_CLIENT.search(row[1])]
        return table(own) + ("" if own == rows else "\n\nSee also [Credentials and TLS](#credentials-and-tls).")
    inherited = [(row[0].split()[0], "As in [vmalert](#vmalert)") for row in rows if row in vmalert_flags()]
    return table([row for row in rows if row not in vmalert_flags()] + inherited)


def paragraph(program: str, lines: list, has_topics: bool) -> list:
    """A paragraph of help is an optional heading, optional prose, and optional flags."""
    parts = []
    if lines[0] == "Checks:":
        return ["The [checks](lint.md) are " + ", ".join(f"`{line.strip()}`" for line in lines[1:]) + "."]
    if lines[0] == "Commands:":
        lines = lines[1:]
    if len(lines) > 1 and lines[1].startswith(" ") and COMMAND.fullmatch(lines[0]):
        name = re.match(r"[a-z-]+(?: [a-z][a-z-]*)*", lines[0])[0]
        parts += [f"### {program} {name}", f"`{program} {lines[0]}`"]
        lines = lines[1:]
    elif re.fullmatch(r"[A-Z][^.]*:", lines[0]):
        parts += [f"### {lines[0][:-1]}"] if has_topics else []
        lines = lines[1:]
    if prose := " ".join(line.strip() for line in lines[:first_flag(lines)]):
        usage = re.fullmatch(r"(?i:usage: )(.*)|(\S+ .*\[(?:options|flags)\].*)", prose)
        parts.append(f"`{usage[1] or usage[2]}`" if usage else escaped(without_repeats(prose)))
    return parts + ([own_table(program, rows)] if (rows := read_flags(lines)) else [])


def section(command: str) -> str:
    program, *arguments = command.split()
    paragraphs = help_paragraphs(program, arguments)
    return "\n\n".join(part for lines in paragraphs for part in paragraph(program, lines, program == "vmalert"))
