# SPDX-License-Identifier: Apache-2.0
"""JSON Schemas (draft 7) of the configuration files, from the tables of keys."""
import json
import re

from key_tables import NESTED_TYPES, TYPES, Key, KeyTables, default_text, full_sentence

TITLES = {
    "alertmanager": "alertmanager.yml",
    "alertmanager-include": "file that alertmanager.yml includes",
    "alertmanager-overlay": "Alertmanager overlay file",
    "access": "alertmanager --web.access-file",
    "config-tests": "amtool config test file",
    "rules": "vmalert rule file",
    "unit-tests": "vmalert-tool unit test file",
    "notifiers": "vmalert -notifier.config file",
    "datasources": "vmalert -datasource.config file",
    "web-config": "alertmanager --web.config.file",
}
VARIABLE = {"description": "A value with a variable, for --config.expand-env.", "type": "string", "pattern": r"\$\{"}
LINE_COLUMNS = 200  # a longer object is split into lines, except for the schema of one key


def description(key: Key) -> str:
    text = full_sentence(key) + (" Templated." if key.templated else "")
    if default_text(key) and not key.required:
        text += f" Default: {default_text(key)}."
    return re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", text)


def define(tables: KeyTables, index: int, definitions: dict) -> dict:
    """A reference to the table's schema, which is added to `definitions` with all that it refers to."""
    table = tables.tables[index]
    if table.anchor not in definitions:
        keys = tables.flat_keys(table)
        definitions[table.anchor] = schema = {"type": ["object", "null"], "additionalProperties": False}
        if required := [key.name for key in keys if key.required]:
            schema["required"] = required
        schema["properties"] = {key.name: key_schema(tables, key, definitions) for key in keys}
    return {"$ref": f"#/definitions/{table.anchor}"}


def key_schema(tables: KeyTables, key: Key, definitions: dict) -> dict:
    if key.choices:
        shape = {"enum": [*key.choices, "", None]}
    elif key.table is None:
        shape = TYPES[key.type][1]
    else:
        shape = NESTED_TYPES[key.type][1](define(tables, key.table, definitions))
    return {"description": description(key), **shape, **({} if key.default is None else {"default": key.default})}


def or_manifest(document: dict) -> dict:
    manifest = {"required": ["spec"], "properties": {
        "kind": {"description": "The kind of Kubernetes object.", "enum": ["PrometheusRule", "VMRule"]},
        "spec": {"description": "The rule groups.", "allOf": [document]}}}
    return {"if": {"type": "object", "required": ["kind"]}, "then": manifest, "else": document}


def allow_variables(definitions: dict) -> None:
    """Lets a variable stand wherever a single value is restricted."""
    restricted = [TYPES[name][1]["type"] for name in ("integer", "number", "boolean")]
    for table in definitions.values():
        for name, key in table["properties"].items():
            if "enum" in key or key.get("type") in restricted:
                notes = {word: key.pop(word) for word in ("description", "default") if word in key}
                table["properties"][name] = {**notes, "anyOf": [key, {"$ref": "#/definitions/variable"}]}
    definitions["variable"] = VARIABLE


def to_text(value, indent: str = "") -> str:
    line = json.dumps(value, ensure_ascii=False)
    if not isinstance(value, dict) or isinstance(value.get("description"), str) or len(line) < LINE_COLUMNS:
        return line
    members = (f"{indent}  {json.dumps(name)}: {to_text(member, indent + '  ')}" for name, member in value.items())
    return "{\n" + ",\n".join(members) + f"\n{indent}}}"


def schema(tables: KeyTables, name: str) -> str:
    definitions = {}
    root = define(tables, tables.roots[name], definitions)
    if name in ("alertmanager", "alertmanager-include", "alertmanager-overlay"):
        allow_variables(definitions)
    return to_text({"$schema": "http://json-schema.org/draft-07/schema#", "title": TITLES[name],
                    **(or_manifest(root) if name == "rules" else {"allOf": [root]}), "definitions": definitions}) + "\n"
