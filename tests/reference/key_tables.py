# SPDX-License-Identifier: Apache-2.0
"""The configuration keys: what the parsers' tables say (keys.c), joined with the sentences in pages/.

A page is Markdown in which a block, up to the next empty line, becomes the table of its heading:

    @keys alertmanager.route.routes [like OTHER.PATH] [as TITLE]
    key, other_key [attribute; attribute]: A sentence. $BASE is the key's name without _file.
    - key, other_key

The path leads from a file to the table. A table whose keys are merged into its parent is named `+` and
its first key. `like` takes the lines for missing keys from an earlier block, and a block `@shared`, which prints
nothing, has lines for all later blocks of its page.

A row is printed once. A line `@common PATH KEY...` prints those rows of a table under its own heading, and says which of the
page's tables have them. A table only names a key whose row is in the table that it is `like`.
A key `x_file` shares the row of `x`.

The keys after `-` get no row, and their sentences appear only in the JSON Schema. The section's text must name them instead.
A table with `as` has no rows and no heading of its own, so the text must name all its keys.

Attributes add what the parser's table does not know: `required`, `secret`, `templated`, `plain` (not templated),
`type T` (of a custom binder), `one of A B` and `default TEXT` (applied after parsing).
"""
import dataclasses
import json
import re
import subprocess

import yaml

import sources

SCALAR = ["string", "number", "boolean", "null"]  # the parsers read any scalar as a string, and null as "not set"
STRINGS = {"type": ["array", "null"], "items": {"type": SCALAR}}
DURATION = {"type": ["string", "number", "null"]}


def mapping_of(values):
    return {"type": ["object", "null"], "additionalProperties": values}


# {type: (its name in the pages, its JSON Schema)}
TYPES = {
    "string": ("string", {"type": SCALAR}),
    "boolean": ("boolean", {"type": ["boolean", "null"]}),
    "integer": ("integer", {"type": ["integer", "null"]}),
    "number": ("number", {"type": ["number", "null"]}),
    "url": ("URL", {"type": ["string", "null"]}),
    "host:port": ("host:port", {"type": ["string", "null"]}),
    "duration": ("[duration](README.md#types)", DURATION),
    "go-duration": ("[Go duration](README.md#types)", DURATION),
    "vm-duration": ("[rule duration](README.md#types)", DURATION),
    "strings": ("list of strings", STRINGS),
    "string-or-strings": ("string or list of strings", {**STRINGS, "type": [*SCALAR, "array"]}),
    "matchers": ("list of [matchers](README.md#matchers)", STRINGS),
    "map": ("map of strings", mapping_of({"type": SCALAR})),
    "maps": ("list of maps of strings", {"type": ["array", "null"], "items": mapping_of({"type": SCALAR})}),
    "map-of-lists": ("map of lists of strings", mapping_of(STRINGS)),
    "any-map": ("map", mapping_of({})),
    "any-maps": ("list of maps", {"type": ["array", "null"], "items": {"type": "object"}}),
    "any": ("any", {}),
}
# The same for keys that hold a table, as functions of the link and the reference to it.
NESTED_TYPES = {
    "table": ("{}", lambda table: {"allOf": [table]}),
    "tables": ("list of {}", lambda table: {"type": ["array", "null"], "items": table}),
    "named-tables": ("map of {}", mapping_of),
    "string-or-table": ("string or {}", lambda table: {"anyOf": [{"type": SCALAR}, table]}),
    "strings-or-tables": ("list of strings or {}", lambda table: {**STRINGS, "items": {"anyOf": [{"type": SCALAR}, table]}}),
    "strings-or-table": ("list of strings, or {}", lambda table: {"anyOf": [STRINGS, table]}),
}
BLOCK = re.compile(r"^@(keys|shared) ?(\S*)(?: like (\S+))?(?: as (.+))?\n((?:.+\n)*)\n?", re.MULTILINE)
NO_ROWS = re.compile(r"^- (.*(?:\n +.*)*)\n", re.MULTILINE)
COMMON = re.compile(r"^@common (\S+) (.*)\n\n", re.MULTILINE)
LINE = re.compile(r"([\w, ]+?)(?: \[(.*?)\])?: (.+\.)")
ATTRIBUTE = re.compile(r"(required|secret|templated|plain|type|one of|default) ?(.*)")


class Incomplete(Exception):
    """The pages do not describe exactly what the parsers accept."""


@dataclasses.dataclass
class Key:
    name: str
    type: str
    secret: bool
    templated: bool
    table: int = None
    default: object = None  # of the parser
    stated_default: str = ""  # of the page, in Markdown
    required: bool = False
    choices: list = None
    sentence: str = ""

    def describe(self, attributes: dict, sentence: str, is_in_template: bool) -> None:
        if "default" in attributes and self.default is not None:
            raise Incomplete(f"{self.name}: the parser has a default, so the page must not state one")
        self.type = attributes.get("type", self.type)
        if not self.type:
            raise Incomplete(f"{self.name} has a custom binder, so the page must state its type")
        if self.type in TYPES:
            self.table = None
        self.stated_default = attributes.get("default", "")
        self.required = "required" in attributes
        self.secret |= "secret" in attributes
        self.templated |= "templated" in attributes or (is_in_template and self.type == "string")
        self.templated &= "plain" not in attributes
        self.choices = attributes.get("one of", "").split()
        self.sentence = sentence.replace("$BASE", "`%s`" % self.name.removesuffix("_file"))


@dataclasses.dataclass
class Table:
    keys: list
    page: str = ""
    title: str = ""
    heading: str = ""  # of the section that describes it
    without_row: set = dataclasses.field(default_factory=set)  # names of keys
    lines: dict = None  # {key's name: (attributes, sentence)}

    @property
    def anchor(self) -> str:
        return sources.anchor(self.title)

    def link(self, from_page: str) -> str:
        return f"[{self.title}]({'' if self.page == from_page else self.page}#{sources.anchor(self.heading)})"


def read_key(printed: dict) -> Key:
    printed["default"] = yaml.safe_load(printed.get("default", "{}")).get(printed["name"])
    if printed["type"] == "string-or-table" and printed["default"]:
        printed["default"], = printed["default"].values()  # printed as the table
    return Key(**printed)


def heading_above(match: re.Match) -> str:
    return re.findall(r"^#+ (.*)", match.string[:match.start()], re.MULTILINE)[-1]


def read_lines(block: str) -> dict:
    lines = {}
    for line in re.sub(r"\n +", " ", block).splitlines():
        if not (match := LINE.fullmatch(line)):
            raise Incomplete(f"cannot read the line {line!r}")
        attributes = dict(ATTRIBUTE.fullmatch(a).groups() for a in match[2].split("; ")) if match[2] else {}
        lines |= dict.fromkeys(match[1].split(", "), (attributes, match[3]))
    return lines


class KeyTables:
    def __init__(self, program: str, pages: dict):
        """pages: {file name: text}. Raises Incomplete."""
        printed = json.loads(subprocess.run([program], stdout=subprocess.PIPE, check=True).stdout)
        self.roots = printed["roots"]
        self.tables = [Table([read_key(key) for key in keys]) for keys in printed["tables"]]
        for name, text in pages.items():
            self._read_page(name, text)
        for table in self.tables:
            if not table.title:
                raise Incomplete(f"no page describes the table of {', '.join(key.name for key in table.keys)}")

    def find(self, path: str) -> tuple:
        """The table, and whether a templated key leads to it."""
        root, *steps = path.split(".")
        table, is_in_template = self.tables[self.roots[root]], False
        for step in steps:
            key = next((key for key in table.keys if key.table is not None and self._step(key) == step), None)
            if not key:
                raise Incomplete(f"{path}: no table is named {step}")
            table, is_in_template = self.tables[key.table], is_in_template or key.templated
        return table, is_in_template

    def _step(self, key: Key) -> str:
        return key.name or "+" + self.flat_keys(self.tables[key.table])[0].name

    def flat_keys(self, table: Table) -> list:
        return [flat for key in table.keys for flat in ([key] if key.name else self.flat_keys(self.tables[key.table]))]

    def _read_page(self, page: str, text: str) -> None:
        shared, used = {}, set()
        for block in BLOCK.finditer(text):
            own = read_lines(NO_ROWS.sub("", block[5]))
            if block[1] == "shared":
                shared |= own
                continue
            table, is_in_template = self.find(block[2])
            table.page, table.heading, table.title = page, heading_above(block), block[4] or heading_above(block)
            table.lines = (self.find(block[3])[0].lines if block[3] else {}) | own
            lines, names = shared | table.lines, {key.name for key in table.keys if key.name}
            table.without_row = names if block[4] else set(re.findall(r"\w+", " ".join(NO_ROWS.findall(block[5]))))
            if missing := names - set(lines):
                raise Incomplete(f"pages/{page}: {block[2]} has no sentence for {', '.join(sorted(missing))}")
            if unknown := (set(own) | table.without_row) - names:
                raise Incomplete(f"pages/{page}: {block[2]} has no key {', '.join(sorted(unknown))}")
            used |= names - set(table.lines)
            for key in table.keys:
                if key.name:
                    key.describe(*lines[key.name], is_in_template)
        if unused := set(shared) - used:
            raise Incomplete(f"pages/{page}: no table uses the shared sentence for {', '.join(sorted(unused))}")

    # ---- Markdown ------------------------------------------------------------------------------

    def expand(self, page: str, text: str) -> str:
        common = {}
        for line in COMMON.finditer(text):
            common |= self._rows(page, self._common(page, line))

        def expand_block(block: re.Match) -> str:
            like = self.find(block[3])[0] if block[3] else None
            return self._markdown(page, self.find(block[2])[0], common, like) if block[2] else ""

        def expand_common(line: re.Match) -> str:
            return markdown_table(self._rows(page, self._common(page, line))) + self._who_has(page, line[2].split(), common)

        return COMMON.sub(expand_common, BLOCK.sub(expand_block, text))

    def _who_has(self, page: str, names: list, common: dict) -> str:
        """A sentence for each common key that some table with common rows lacks."""
        users = [table for table in self.tables if table.page == page and self._rows(page, table).items() & common.items()]
        sentences = []
        for name in names:
            having = {table.title for table in users if any(key.name == name for key in table.keys)}
            lacking = {table.title for table in users} - having
            if len(lacking) > len(having):
                sentences.append(f"- `{name}` exists only in {', '.join(sorted(having))}.\n")
            elif lacking:
                sentences.append(f"- `{name}` does not exist in {', '.join(sorted(lacking))}.\n")
        return "".join(sentences) + "\n" if sentences else ""

    def _common(self, page: str, line: re.Match) -> Table:
        keys = {key.name: key for key in self.find(line[1])[0].keys}
        return Table([keys[name] for name in line[2].split()], page, heading_above(line), heading_above(line))

    def _cells(self, page: str, key: Key) -> tuple:
        kind = TYPES[key.type][0] if key.table is None else NESTED_TYPES[key.type][0].format(self.tables[key.table].link(page))
        kind += "".join(f", {mark}" for mark in ("templated", "secret") if getattr(key, mark))
        # A key shares its row with its `_file`, so "required" covers the pair.
        sentence, needs_one = re.subn(rf" This or `{key.name}_file` is required\.", "", full_sentence(key))
        kind = re.sub(r"^string, templated", "template", kind) + (", **required**" if key.required or needs_one else "")
        default = re.sub(r'^`\{\{ template "([\w.]+)" \. ?}}`$', r"`\1`", default_text(key))
        if key.required or (default == "`false`" and key.name != "send_resolved"):  # its common row says `true`
            default = ""
        return kind, default, sentence

    def _rows(self, page: str, table: Table) -> dict:
        """{first cell: the others}"""
        cells = {key.name: self._cells(page, key) for key in table.keys if key.name and key.name not in table.without_row}
        files = {name + "_file" for name in cells if cells.get(name + "_file") == ("string", "", f"File to read `{name}` from.")}
        return {f"`{name}` or `{name}_file`" if name + "_file" in files else f"`{name}`": its
                for name, its in cells.items() if name not in files}

    def _markdown(self, page: str, table: Table, common: dict, like: Table | None) -> str:
        rows, notes = {name: cells for name, cells in self._rows(page, table).items() if common.get(name) != cells}, ""
        if like and (same := [name for name, cells in self._rows(page, like).items() if rows.get(name) == cells]):
            rows = {name: cells for name, cells in rows.items() if name not in same}
            notes = f"As in {like.link(page)}: {', '.join(same)}.\n\n"
        notes += "".join(f"It also takes the keys of {self.tables[key.table].link(page)}.\n\n"
                         for key in table.keys if not key.name)
        return (markdown_table(rows) if rows else "") + notes


def markdown_table(rows: dict) -> str:
    """Keys that differ only in their name share a row. Defaults have a column if most rows have one."""
    names = {}
    for name, cells in rows.items():
        names.setdefault(cells, []).append(name)
    header, body = ("Key", "Type", "Default", "Description"), [(", ".join(its), *cells) for cells, its in names.items()]
    if 2 * sum(bool(default) for _, default, _ in names) <= len(names):
        header = ("Key", "Type", "Description")
        body = [(name, kind, text + (f" Default: {default}." if default else "")) for name, kind, default, text in body]
    lines = (header, ["---"] * len(header), *body)
    return "".join("| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |\n" for line in lines) + "\n"


def default_text(key: Key) -> str:
    if key.default is not None:
        return f"`{key.default if isinstance(key.default, str) else json.dumps(key.default)}`"
    return key.stated_default or ("`false`" if key.type == "boolean" else "")


def full_sentence(key: Key) -> str:
    return key.sentence + (f" One of {', '.join(f'`{choice}`' for choice in key.choices)}." if key.choices else "")
