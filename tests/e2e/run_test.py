# SPDX-License-Identifier: Apache-2.0
"""Runs a Python test file for ctest and reports unittest's skips as tests/tools/summary.py reads them.

    run_test.py [--margin] <test file> [its arguments]

--margin runs the methods margin_test_* instead of test_*. They fail if the machine stalls for seconds.
The exit code is the file's own, 77 if unittest skipped every test, or 1 if the arguments select none.
"""

import os
import runpy
import sys
import unittest

EXIT_SKIPPED = 77


class SkipReportingResult(unittest.TextTestResult):
    has_passed_test = False

    def addSuccess(self, test: unittest.TestCase) -> None:
        super().addSuccess(test)
        self.has_passed_test = True

    def stopTest(self, test: unittest.TestCase) -> None:
        super().stopTest(test)
        if "MUTATIONS" in os.environ and not self.wasSuccessful():  # one failure catches a planted bug
            self.stop()

    def stopTestRun(self) -> None:
        super().stopTestRun()
        is_all_skipped = self.skipped and self.wasSuccessful() and not self.has_passed_test
        for test, reason in self.skipped:
            part = "" if is_all_skipped else test.id().removeprefix("__main__.") + ": "
            print(f"\nSKIPPED: {part}{reason}", flush=True)
        if is_all_skipped:
            sys.exit(EXIT_SKIPPED)
        if self.testsRun == 0 and self.wasSuccessful():
            sys.exit("\nthe arguments select no test; the methods margin_test_* need --margin before the file")


if __name__ == "__main__":
    del sys.argv[0]
    if sys.argv[0] == "--margin":
        del sys.argv[0]
        unittest.TestLoader.testMethodPrefix = "margin_test"
    sys.argv[0] = os.path.abspath(sys.argv[0])  # tests pass paths beside __file__ to programs that run elsewhere
    sys.path.insert(0, os.path.dirname(sys.argv[0]))
    unittest.TextTestRunner.resultclass = SkipReportingResult
    try:
        runpy.run_path(sys.argv[0], run_name="__main__")
    except unittest.SkipTest as skip:  # from a file with a main() of its own
        print(f"\nSKIPPED: {skip}")
        sys.exit(EXIT_SKIPPED)
