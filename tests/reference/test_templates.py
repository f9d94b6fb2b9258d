# SPDX-License-Identifier: Apache-2.0
"""templates.md names all data and functions, and each of its examples gives the printed result."""
import json
import re
import unittest

import sources
from harness import World

PAGE = sources.read("docs/reference/templates.md")
SECTIONS = dict(re.findall(r"^## (.*)\n((?:(?!## ).*\n)*)", PAGE, re.MULTILINE))
NOTIFICATIONS, RULES, BOTH = (SECTIONS[name] for name in ("Notification templates", "Rule templates", "In both programs"))
INTERNAL = {"routeLabelsRendered", "AlertTplData"}  # a hidden field, and the struct that embeds a rule's data


def examples(section: str) -> list:
    rows = re.findall(r"^\|.* \| `(\{\{.*)` \| `(.*)` \|$", section + BOTH, re.MULTILINE)
    assert len(rows) == len(re.findall(r"^\| `(?:.* \| ){3}", section + BOTH, re.MULTILINE)), "a row of four cells has no example"
    return [(text.replace("\\|", "|"), result) for text, result in rows]


class Templates(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())

    def test_every_name_is_described(self):
        for path, section in (("notify/templates/tplfuncs.c", NOTIFICATIONS), ("notify/templates/tpldata.c", NOTIFICATIONS),
                              ("rules/templates/tplfuncs.c", RULES), ("rules/templates/tpldata.c", RULES),
                              ("base/text/gotpl/gotpl_funcs.c", BOTH)):
            declared = set(re.findall(r'(?:NAME\("|\{\{ \$)(\w+)(?:"\)| :=)', sources.read(path))) - INTERNAL
            spans = " ".join(span for span in re.findall(r"`([^`\n]+)`", section + BOTH) if "{{" not in span)
            self.assertGreater(len(declared), 10, path)
            self.assertEqual(declared - set(re.findall(r"\w+", spans)), set(), path)

    def test_notification_examples(self):
        texts, results = zip(*examples(NOTIFICATIONS))
        (_, _, payload), = sources.code_blocks(sources.read("docs/reference/api.md"), "json")
        code, output = self.world.run("amtool", [
            self.world.program("amtool"), "template", "render", "--template.glob=" + self.world.write("empty.tmpl", ""),
            "--template.data=" + self.world.write("data.json", payload), "--template.text=" + "\n".join(texts)])
        self.assertEqual(code, 0, output)
        self.assertEqual(list(zip(texts, output.splitlines())), list(zip(texts, results)))

    def test_rule_examples(self):
        cases = {f"example{i}": case for i, case in enumerate(examples(RULES))}
        labels = {"instance": "db-1.example:9100", "job": "node", "cluster": "eu"}
        rule = {"alert": "Down", "expr": "up == 0", "for": "1m", "annotations": {name: cases[name][0] for name in cases}}
        self.world.write("rules.yml", json.dumps({"groups": [{"name": "g", "interval": "30s", "rules": [rule]}]}))
        test = self.world.write("test.yml", json.dumps({"rule_files": ["rules.yml"], "tests": [{
            "input_series": [{"series": 'up{instance="db-1.example:9100",job="node"}', "values": "0x3"}],
            "alert_rule_test": [{"eval_time": "2m", "groupname": "g", "alertname": "Down", "exp_alerts": [
                {"exp_labels": labels, "exp_annotations": {name: cases[name][1] for name in cases}}]}]}]}))
        code, output = self.world.run("vmalert-tool", [
            self.world.program("vmalert-tool"), "unittest", f"--files={test}", "--external.label=cluster=eu",
            "--external.url=http://vmalert.example/ops"])
        self.assertEqual(code, 0, output)


if __name__ == "__main__":
    unittest.main()
