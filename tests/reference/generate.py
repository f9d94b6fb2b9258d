# SPDX-License-Identifier: Apache-2.0
"""Writes the generated files of docs/reference: one for each file in pages/, and the JSON Schemas.

    cmake --build build/dev --target reference

In a page, `@keys` becomes a table of keys (key_tables.py), `@flags COMMAND` that command's help, `@client-flags` the flags
that vmalert's clients share, `@metrics PROGRAM` a table of metrics, and `@{NAME}` the value of a C constant (sources.py).
"""
import os
import pathlib
import re

import flags_page
import metrics_page
import schemas
import sources
from key_tables import KeyTables

COMMAND = "cmake --build build/dev --target reference"
PAGES = pathlib.Path(__file__).parent / "pages"


def read_pages() -> dict:
    return {path.name: path.read_text(encoding="utf-8") for path in sorted(PAGES.glob("*.md"))}


def key_tables(pages: dict) -> KeyTables:
    return KeyTables(os.path.join(os.environ["TOCSIN_BIN"], "reference_keys"), pages)


def files() -> dict:
    """{path below docs/reference: text}"""
    pages = read_pages()
    tables, metrics = key_tables(pages), metrics_page.sections()
    made = {f"schemas/{name}.json": schemas.schema(tables, name) for name in schemas.TITLES}
    for name, text in pages.items():
        text = re.sub(r"@\{(.*?)\}", lambda match: sources.constant(match[1]), tables.expand(name, text))
        text = re.sub(r"^@flags (.*)", lambda match: flags_page.section(match[1]), text, flags=re.MULTILINE)
        text = text.replace("@client-flags", flags_page.clients_table())
        text = re.sub(r"^@metrics (.*)", lambda match: metrics[match[1]], text, flags=re.MULTILINE)
        made[name] = f"<!-- Generated from tests/reference/pages/{name}; see README.md. -->\n{text.rstrip()}\n"
    return made


if __name__ == "__main__":
    for path, content in files().items():
        (sources.REFERENCE / path).write_text(content, encoding="utf-8")
