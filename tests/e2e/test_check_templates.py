# SPDX-License-Identifier: Apache-2.0
"""amtool check-config before and after the template files are installed."""

import json
import pathlib
import subprocess
import unittest

from harness import World

CALL = '{{ template "site" . }}'


def receiver(name, title):
    return {"name": name, "slack_configs": [{"api_url": "http://127.0.0.1:1/", "title": title}]}


def config(patterns, title=CALL, **more):
    return json.dumps({"route": {"receiver": "a"}, "receivers": [receiver("a", title)], "templates": patterns, **more})


class Templates(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.write("other.tmpl", '{{ define "other" }}%s{{ end }}' % CALL)

    def write(self, name, text):
        pathlib.Path(self.world.folder, name).write_text(text)
        return name

    def check(self, status, *arguments, stdin=""):
        done = subprocess.run([pathlib.Path(self.world.program("amtool")).resolve(), "check-config", *arguments],
                              cwd=self.world.folder, input=stdin, capture_output=True, text=True)
        self.assertNotIn("Sanitizer", done.stderr)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def test_the_warning_names_the_patterns_without_a_file(self):
        for patterns, named in [(["*.txt"], '"*.txt"'), (["missing/*"], '"missing/*"'), (["site.tmpl"], '"site.tmpl"'),
                                (["x", "y", "*.tmpl"], '"x", "y"'), (["*.tmpl", "x"], '"x"')]:
            with self.subTest(patterns):
                output = self.check(0, self.write("am.yml", config(patterns)))
                self.assertIn("WARNING: am.yml:1:", output)
                self.assertIn(f'; no file matches {named} (receiver "a")\n  SUCCESS', output)

    def test_the_warning_counts_until_the_file_is_installed(self):
        self.write("am.yml", config(["other.tmpl", "site.tmpl", "unneeded/*"], '{{ template "other" . }}'))
        self.check(0, "am.yml")
        self.check(1, "--fail-on-warnings", "am.yml")
        self.write("site.tmpl", '{{ define "site" }}text{{ end }}')
        self.check(0, "--fail-on-warnings", "am.yml")

    def test_standard_input(self):
        self.assertIn("WARNING", self.check(0, stdin=config([f"{self.world.folder}/missing/*"])))

    def test_an_included_file_and_the_overlay(self):
        self.write("am.yml", config(["missing/*"], "", include=["part.yml"]))
        self.write("part.yml", json.dumps({"receivers": [receiver("b", CALL)]}))
        self.write("overlay.yml", json.dumps({"receivers": [receiver("c", CALL)]}))
        output = self.check(0, "am.yml", "--config.overlay-file=overlay.yml")
        self.assertIn("WARNING: part.yml", output)
        self.assertIn("WARNING: overlay.yml", output)

    def test_what_no_missing_file_explains_fails(self):
        self.write("broken.txt", "{{")
        self.write("first.yml", config(["missing/*"]))
        for text in [config([]), config(["*.tmpl"]), config(["["]), config(["x", "broken.txt"]),
                     config(["x"], CALL + "{{"), config(["x"], "{{ .Unknown }}")]:
            with self.subTest(text):
                self.assertEqual(self.check(1, "first.yml", self.write("am.yml", text)).count("FAILED"), 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
