#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each kind of test result reaches the closing summary, through the real ctest and run_test.py."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

TOOLS = pathlib.Path(__file__).resolve().parent
SAMPLE = """\
import harness, unittest
class T(unittest.TestCase):
    def test_pass(self): pass
    def test_fail(self): self.fail()
    def test_skip(self): self.skipTest("needs root")
    def test_absent(self): harness.need_program("./absent")
unittest.main()
"""
RUN_SAMPLE = f'"{sys.executable}" "{TOOLS.parent}/e2e/run_test.py" sample.py'
TESTS = f"""\
add_test(passes {RUN_SAMPLE} T.test_pass)
add_test(skips {RUN_SAMPLE} T.test_skip)
add_test(skips_part {RUN_SAMPLE} T.test_pass T.test_skip)
add_test(fails {RUN_SAMPLE} T.test_fail T.test_skip)
add_test(cmocka echo "[  SKIPPED ] one_case")
add_test(missing ./missing)
add_test(unbuilt true)
set_tests_properties(passes skips skips_part fails PROPERTIES SKIP_RETURN_CODE 77)
set_tests_properties(fails PROPERTIES FIXTURES_SETUP build)
set_tests_properties(unbuilt PROPERTIES FIXTURES_REQUIRED build)
"""
EXPECTED = """\
Partly skipped:
  cmocka: one_case: no reason given
  skips_part: T.test_skip: needs root
Skipped:
  skips: needs root
Failed:
  fails
    AssertionError: None
  missing
  unbuilt
3 passed, 3 failed, 1 skipped
"""


class Summary(unittest.TestCase):
    def summarise(self, tests, ci):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "sample.py").write_text(SAMPLE)
        (directory / "CTestTestfile.cmake").write_text(tests)
        results = directory / "results.xml"
        subprocess.run(["ctest", "--output-junit", results], cwd=directory, capture_output=True, check=False,
                       env={**os.environ, "PYTHONPATH": str(TOOLS.parent / "e2e"), "PYTHONDONTWRITEBYTECODE": "1"})
        done = subprocess.run([TOOLS / "summary.py", results], env={**os.environ, "TOCSIN_CI": ci}, capture_output=True)
        return done.returncode, done.stdout.decode()

    def test_every_outcome(self):
        self.assertEqual(self.summarise(TESTS, ci="1"), (1, EXPECTED))

    def test_a_missing_program_fails_only_in_ci(self):
        tests = f"add_test(a {RUN_SAMPLE} T.test_pass T.test_absent)"
        line = "a: T.test_absent: ./absent is not installed"
        self.assertEqual(self.summarise(tests, ci=""), (0, f"Partly skipped:\n  {line}\n1 passed, 0 failed, 0 skipped\n"))
        self.assertEqual(self.summarise(tests, ci="1"), (1, f"Failed:\n  {line}\n0 passed, 1 failed, 0 skipped\n"))

    def test_an_empty_selection_does_not_pass_inside_namespaces(self):
        e2e = TOOLS.parent / "e2e"
        done = subprocess.run([sys.executable, "-B", e2e / "run_test.py", e2e / "test_dns.py", "-k", "no_such_name"],
                              capture_output=True, text=True, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stdout + done.stderr, "the arguments select no test|SKIPPED: ")


if __name__ == "__main__":
    unittest.main()
