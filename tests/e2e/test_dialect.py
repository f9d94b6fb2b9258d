# SPDX-License-Identifier: Apache-2.0
"""A rule that the datasource cannot run fails -dryRun, lint and its unit test."""

import json
import os
import subprocess
import tempfile
import unittest

from harness import check_exit, under_load

PROMQL, METRICSQL = "rate(errors[5m * 2]) > 0", "rate(errors) > 0"
FILES = {
    "test.yml": {"rule_files": ["rules.yml"], "tests": [{"metricsql_expr_test": [{"expr": "none", "eval_time": 0}]}]},
    "datasources.yml": {"datasources": [{"name": "eu", "url": "http://127.0.0.1:1", "dialect": "prometheus"}]},
}
COMMANDS = (("vmalert", "-dryRun", "-rule=rules.yml"), ("vmalert-tool", "lint", "rules.yml"),
            ("vmalert-tool", "unittest", "--files=test.yml"))


class Dialect(unittest.TestCase):
    def expect(self, expr, flags, passes, text, **group):
        """Each of the three commands passes or fails, and prints the text; None: no objection."""
        folder = self.enterContext(tempfile.TemporaryDirectory())
        rules = {"groups": [{"name": "g", "rules": [{"alert": "A", "expr": expr}], **group}]}
        for name, document in {**FILES, "rules.yml": rules}.items():
            with open(os.path.join(folder, name), "w", encoding="utf-8") as f:
                json.dump(document, f)
        for name, *args in COMMANDS:
            program = os.path.abspath(os.path.join(os.environ.get("TOCSIN_BIN", "build/dev/bin"), name))
            run = subprocess.run([program, *args, *flags], cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                 encoding="utf-8", timeout=under_load(60), check=False)
            check_exit("vmalert", run.returncode, run.stdout)
            self.assertEqual(run.returncode == 0, passes, run.stdout)
            if text:
                self.assertIn(text, run.stdout)
            else:
                self.assertNotIn("cannot run", run.stdout)

    def test_without_a_dialect_both_languages_load(self):
        self.expect(PROMQL, [], True, "only Prometheus has arithmetic on durations")
        self.expect(METRICSQL, [], True, None)

    def test_a_dialect_rejects_the_other_language(self):
        self.expect(PROMQL, ["-datasource.dialect=victoriametrics"], False, "VictoriaMetrics cannot run this")
        self.expect(METRICSQL, ["-datasource.dialect=prometheus"], False, "must be a range vector")
        self.expect(PROMQL, ["-datasource.dialect=prometheus"], True, None)

    def test_a_named_datasource_has_its_own_dialect(self):
        flags = ["-datasource.dialect=victoriametrics", "-datasource.config=datasources.yml"]
        self.expect(PROMQL, flags, True, None, datasource="eu")
        self.expect(METRICSQL, flags, False, "Prometheus cannot run this", datasource="eu")
        self.expect(METRICSQL, flags, True, None)

    def test_an_unknown_dialect_is_an_error(self):
        self.expect(METRICSQL, ["-datasource.dialect=thanos"], False, "want victoriametrics or prometheus")


if __name__ == "__main__":
    unittest.main(verbosity=2)
