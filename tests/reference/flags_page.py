# SPDX-License-Identifier: Apache-2.0
"""The flags of a program as Markdown, from its help."""
import os
import re
import subprocess

FLAG = re.compile(r" {2,10}(-.+?)(?:  +(.*))?")
COMMAND = re.compile(r"[a-z][a-z-]*(?: [a-z-]+)*\*?(?: [\[<-]\S+| \.\.\.)*")
GO_INDENT = "    \t"
# pages/flags.md says these once.
GO_BOILERPLATE = ("Supports an array of values", "Supports array of values", "Each array item can contain")


def help_text(program: str, arguments: list) -> str:
    path = os.path.join(os.environ["TOCSIN_BIN"], program)
    run = subprocess.run([path, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={}, text=True, check=True)
    return run.stdout


def escaped(text: str) -> str:
    """Outside of code spans, help is plain text."""
    parts = re.split(r"(`[^`]*`)", text)
    return "".join(part if part.startswith("`") else re.sub(r"([<*~\[\\])", r"\\\1", part) for part in parts)


def table(lines: list) -> str:
    rows = []
    for line in lines:
        if not line.startswith(GO_INDENT) and (match := FLAG.fullmatch(line.rstrip())):
            rows.append([match[1], match[2] or ""])
        elif not line.strip().startswith(GO_BOILERPLATE):
            ends_sentence = line.startswith(GO_INDENT) and rows[-1][1] and not rows[-1][1].endswith(".")
            rows[-1][1] += (". " if ends_sentence else " ") + line.strip()
    cells = (("`%s`" % re.sub(r" \[ .* \]$", " ...", flag), escaped(text.strip())) for flag, text in rows)
    return "| Flag | Description |\n| --- | --- |\n" + "\n".join(
        "| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |" for row in cells)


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
    first_flag = next((i for i, line in enumerate(lines) if FLAG.fullmatch(line.rstrip())), len(lines))
    if prose := " ".join(line.strip() for line in lines[:first_flag]):
        usage = re.fullmatch(r"(?i:usage: )(.*)|(\S+ .*\[(?:options|flags)\].*)", prose)
        parts.append(f"`{usage[1] or usage[2]}`" if usage else escaped(prose))
    return parts + ([table(lines[first_flag:])] if lines[first_flag:] else [])


def section(command: str) -> str:
    program, *arguments = command.split()
    paragraphs = [text.strip("\n").splitlines() for text in re.split(r"\n\s*\n(?=.)", help_text(program, arguments))]
    return "\n\n".join(part for lines in paragraphs if lines for part in paragraph(program, lines, program == "vmalert"))
