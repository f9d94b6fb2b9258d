# SPDX-License-Identifier: Apache-2.0
"""The flags, routes, metrics and exit codes of every release since 0.5.0 still exist.

released.txt has the names that each release has added. The other tests of this directory compare today's interface.txt and
OpenAPI files with the programs. `test_released.py --record VERSION [COMMIT]` appends a release.
"""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import yaml

from sources import INTERFACE

ROOT = pathlib.Path(__file__).resolve().parents[2]
RELEASED = ROOT / "tests/reference/released.txt"
FILES = {
    "good.yml": "route: {receiver: a}\nreceivers: [{name: a, webhook_configs: [{url: 'http://127.0.0.1:1/'}]}]",
    "unused.yml": "route: {receiver: a, routes: [{receiver: a}, {receiver: b}]}\nreceivers: [{name: a}, {name: b}]",
    "inherits.yml": "route: {receiver: a, routes: [{matchers: [x=y]}, {receiver: b}]}\nreceivers: [{name: a}, {name: b}]",
    "bad.yml": "route: {receiver: missing}",
    "rules.yml": "groups: [{name: g, rules: [{alert: A, expr: up == 0}]}]",
    "bad-rules.yml": "groups: [{name: g, rules: [{alert: A, expr: up ==}]}]",
}
EXIT_CODES = {
    "alertmanager --version": 0,
    "alertmanager --unknown": 1,
    "alertmanager --config.file=bad.yml --cluster.listen-address= --web.listen-address=127.0.0.1:0": 1,
    "amtool unknown": 1,
    "amtool check-config good.yml": 0,
    "amtool check-config bad.yml": 1,
    "amtool check-config unused.yml": 0,
    "amtool check-config --fail-on-warnings good.yml": 0,
    "amtool check-config --fail-on-warnings inherits.yml": 0,
    "amtool check-config --fail-on-warnings unused.yml": 1,
    "amtool config routes test --config.file=good.yml --verify.receivers=a x=y": 0,
    "amtool config routes test --config.file=good.yml --verify.receivers=b x=y": 1,
    "vmalert -version": 0,
    "vmalert -unknown": 2,
    "vmalert -dryRun -rule=rules.yml": 0,
    "vmalert -dryRun -rule=bad-rules.yml": 255,
    "vmalert-tool lint rules.yml": 0,
    "vmalert-tool lint bad-rules.yml": 1,
    "vmalert-tool unittest --files=bad.yml": 1,
}


def routes(program, openapi):
    for path, methods in yaml.safe_load(openapi)["paths"].items():
        yield from (f"route {program} {method} {path}" for method in methods if method != "parameters")


def names(read):
    specifications = {program: read(f"docs/reference/openapi/{program}.yaml") for program in ("alertmanager", "vmalert")}
    return {*(line for line in read(INTERFACE).splitlines() if not line.startswith("#")),
            *(route for program, text in specifications.items() for route in routes(program, text))}


def released():
    return {line for line in RELEASED.read_text().splitlines() if not line.startswith("#")}


def record(version, commit="HEAD"):
    added = names(lambda name: subprocess.check_output(["git", "show", f"{commit}:{name}"], cwd=ROOT, text=True))
    RELEASED.write_text("\n".join([f"{RELEASED.read_text()}# {version}", *sorted(added - released()), ""]))


class Released(unittest.TestCase):
    def test_names_remain(self):
        self.assertEqual({name.split()[0] for name in released()}, {"flag", "metric", "route"})
        self.assertEqual(released() - names(lambda name: (ROOT / name).read_text()), set())

    def test_exit_codes_remain(self):
        programs = pathlib.Path(os.environ["TOCSIN_BIN"]).resolve()
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in FILES.items():
            (directory / name).write_text(text)
        for command, code in EXIT_CODES.items():
            program, *arguments = command.split()
            done = subprocess.run([programs / program, *arguments], cwd=directory, capture_output=True, text=True)
            with self.subTest(command):
                self.assertNotIn("Sanitizer", done.stderr)
                self.assertEqual(done.returncode, code, done.stdout + done.stderr)


if __name__ == "__main__":
    record(*sys.argv[2:]) if sys.argv[1:2] == ["--record"] else unittest.main()
