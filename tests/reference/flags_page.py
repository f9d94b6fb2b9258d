# SPDX-License-Identifier: Apache-2.0
"""The flags of the programs, from their help: a list of all, and the servers' tables for the manual."""
import fnmatch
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
    ". In bytes, or with a unit from KB to TB or from KiB to TiB.",
    " Repeatable.",
    "; repeatable",
    ": 'name:value', several separated by '^^'",
    "; it overrides -httpAuth.*. May be file:///path or an http(s) URL",
)
# Ends the help of the flags that each of vmalert's HTTP clients has.
OF_CLIENT = re.compile(r", for requests to (?:the corresponding )?-\w+\.\w+$")
HELP = {"alertmanager": "--help", "amtool": "--help-long", "vmalert": "-help", "vmalert-tool unittest": "--help",
        "vmalert-tool lint": "-help", "vmalert-tool compare": "-help"}


@functools.cache
def help_paragraphs(command: str) -> list:
    program, *arguments = *command.split(), HELP[command]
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


def names(flag: str) -> list:
    """`-o, --[no-]output=simple` gives `-o` and `--output`."""
    return re.findall(r"(?:^| )(-[\w.-]+)", re.sub(r"=.*|\[no-]", "", flag))


def all_flags() -> list:
    """[(command, name, description), …] of all programs."""
    found = []
    for program in HELP:
        command = program
        for lines in help_paragraphs(program):
            lines = lines[1:] if lines[0] == "Commands:" else lines
            if len(lines) > 1 and lines[1].startswith(" ") and COMMAND.fullmatch(lines[0]):
                command = program + " " + re.match(r"[a-z-]+(?: [a-z][a-z-]*)*", lines[0])[0]
            found += [(command, name, text) for flag, text in read_flags(lines) for name in names(flag)]
    return found


def listing(words: list) -> str:
    return ", ".join(f"`{word}`" for word in dict.fromkeys(words))


def client_flags() -> str:
    """The flags that each of vmalert's clients has, without their prefix."""
    return listing([name.partition(".")[2] for command, name, text in all_flags()
                    if command == "vmalert" and OF_CLIENT.search(text)])


def section(program: str, only_named: list) -> str:
    """A table for each paragraph of a server's help. A flag that matches a pattern in `only_named` gets no row."""
    parts, unused = [], set(only_named)
    for lines in help_paragraphs(program):
        rows, named = [], []
        for flag, text in read_flags(lines):
            patterns = {pattern for pattern in only_named if fnmatch.fnmatchcase(names(flag)[-1], pattern)}
            unused -= patterns
            if OF_CLIENT.search(text) or text.startswith("Accepted for compatibility"):
                continue  # The page says where these are.
            if patterns:
                named.append(names(flag)[-1])
            else:
                rows.append("| " + " | ".join(cell.replace("|", "\\|") for cell in (f"`{flag}`", text)) + " |")
        if program == "vmalert" and (rows or named):
            parts.append(f"### {lines[0].removesuffix(':')}")
        if rows:
            parts.append("\n".join(["| Flag | Description |", "| --- | --- |", *rows]))
        if named:
            parts.append(f"{'Further flags' if rows else 'Flags'}: {listing(named)}.")
    assert not unused, f"{program} has no flag like {unused}"
    return "\n\n".join(parts)
