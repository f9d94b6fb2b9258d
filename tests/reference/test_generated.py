# SPDX-License-Identifier: Apache-2.0
"""The generated pages are current, and name everything that the programs' sources declare."""
import difflib
import re
import unittest

import generate
import sources
from key_tables import COMMON, Incomplete

# Strings that look like the name of a metric family, and are not.
NOT_FAMILIES = {"tocsin_datasource", "tocsin_deferred", "tocsin_recovery_threshold", "tocsin_recovery_value",
                "alertmanager_startup_event", "alertmanager_shutdown_event", "tocsin_muted",
                "vm_account_id", "vm_project_id"}


def page(name: str) -> str:
    return sources.read("docs/reference/" + name)


def metric_names(text: str) -> set:
    """A name is one literal, or a macro with its prefix followed by one."""
    for macro, prefix in re.findall(r'^#define (\w+) +"((?:alertmanager|tocsin)_\w+)"', text, re.MULTILINE):
        if re.search(rf'\b{macro} "_|[(,] *{macro}[,)]', text):
            text = re.sub(rf"^#define {macro} .*", "", text, flags=re.MULTILINE).replace(f'{macro} "_', f'"{prefix}_')
    return set(re.findall(r'"((?:alertmanager|tocsin|vmalert|vm|process|promhttp)_\w+)"', text))


class Generated(unittest.TestCase):
    def test_committed_files_are_current(self):
        for name, text in generate.files().items():
            if difference := "".join(difflib.unified_diff(sources.read(name).splitlines(True), text.splitlines(True), n=0)):
                self.fail(f"{name} is stale; run: {generate.COMMAND}\n{difference[:2000]}")

    def test_keys_and_sentences_must_match(self):
        pages = generate.read_pages()
        for old, new, error in (("\nshard_key: ", "\nshard_key, shard: ", "rules.groups has no key shard"),
                                ("\nfile, checksum: ", "\nfile: ", "rules.groups has no sentence for checksum")):
            with self.assertRaisesRegex(Incomplete, error):
                generate.key_tables(pages | {"rule-files.md": pages["rule-files.md"].replace(old, new)})

    def test_every_table_of_keys_is_reached(self):
        declared = sum(len(re.findall(r"struct yaml_field \w+\[\] =", text)) for text in sources.product().values())
        declared += 1  # The client's TLS keys have two sections: see identity_of in keys.c.
        self.assertEqual(len(generate.key_tables(generate.read_pages()).tables), declared, "add the file to ROOTS in keys.c")

    def test_every_key_is_named_in_its_section(self):
        pages = generate.read_pages()
        for table in generate.key_tables(pages).tables:
            section = re.search(rf"^#+ {re.escape(table.heading)}\n((?:(?!##).*\n)*)", page(table.page), re.MULTILINE)[1]
            self.assertEqual(table.without_row - set(re.findall(r"`(\w+)`", section)), set(), table.title)
            if table.title == table.heading:
                rows = "".join(re.findall(r"^\| `[^|]*(?=(?:\|.*){3})|^As in .*", section, re.MULTILINE))  # three cells or more
                common = {name for _, names in COMMON.findall(pages[table.page]) for name in names.split()}
                keys = {key.name for key in table.keys if key.name} - table.without_row - common
                self.assertCountEqual([name for name in re.findall(r"`(\w+)`", rows) if name not in common], keys, table.title)

    def test_every_metric_is_listed(self):
        declared = set().union(*map(metric_names, sources.product().values())) - NOT_FAMILIES
        self.assertGreater(len(declared), 200)
        listed = {name for name, *_ in sources.interface("metric")}
        self.assertEqual(declared - listed, set(), "enable their feature in metrics_page.py")

    def test_every_flag_is_listed(self):
        declared = {name for text in sources.product().values()
                    for name in re.findall(r'[({](?:\.name = )?"([\w.-]+)",\s+(?:\.type = )?FLAG_[A-Z]+,', text)}
        self.assertGreater(len(declared), 150)
        listed = {flag.lstrip("-") for *_, flag in sources.interface("flag")}
        listed |= set(re.findall(r"`--?(?:no-)?([\w.-]*\w)", page("flags.md")))  # It names the flags that the help hides.
        self.assertEqual(declared - listed, set())

    def test_links_lead_somewhere(self):
        for path in sources.REFERENCE.glob("*.md"):
            for file, anchor in re.findall(r"\]\(([^)#]*)#?([^)]*)\)", path.read_text(encoding="utf-8")):
                target = path.parent / (file or path.name)
                self.assertTrue(target.exists(), f"{path.name} links to {file}")
                if anchor:
                    titles = re.findall(r"^#+ (.*)", target.read_text(encoding="utf-8"), re.MULTILINE)
                    self.assertIn(anchor, [sources.anchor(title) for title in titles], f"{path.name} links to {file}")


if __name__ == "__main__":
    unittest.main()
