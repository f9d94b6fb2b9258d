# SPDX-License-Identifier: Apache-2.0
"""The harness fails a test whose process exits by itself or reports a crash."""

import os
import signal
import unittest

from harness import Failure, Process, World, check_exit, wait_for

WAIT = "echo ready; while :; do sleep 0.1; done"


class Exits(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())

    def exited(self, script: str, ours: bool = True) -> Process:
        process = Process(self.world, "exited", ["sh", "-c", script], ours).start()
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        return process

    def running(self, script: str = ":") -> Process:
        process = Process(self.world, "running", ["sh", "-c", f"{script}; {WAIT}"], ours=True).start()
        wait_for("the script", lambda: "ready" in process.log(process.log_offset))
        return process

    def test_closing_reports_an_exit_and_still_removes_everything(self):
        other = self.running()
        self.exited("exit 0", ours=False)
        self.assertRaisesRegex(Failure, "exited ended by itself with code 0", self.world.close)
        self.assertEqual(other.popen.returncode, -signal.SIGKILL)
        self.assertFalse(os.path.exists(self.world.folder))

    def test_leaving_the_block_reports_an_exit(self):
        with self.assertRaisesRegex(Failure, "by itself with code 3"), World() as self.world:
            self.exited("exit 3")

    def test_kill_reports_an_earlier_exit(self):
        self.assertRaisesRegex(Failure, "by itself with code -9", self.exited("kill -KILL $$").kill)

    def test_a_restart_reports_an_earlier_exit(self):
        process = self.exited("exit 1")
        self.assertRaisesRegex(Failure, "by itself", process.start)
        process.wait_exit()

    def test_an_expected_exit_passes(self):
        process = self.exited("exit 3")
        self.assertEqual(process.wait_exit(), 3)
        process.kill()

    def test_a_crash_is_no_expected_exit(self):
        self.assertRaisesRegex(Failure, "code -11", self.exited("kill -SEGV $$").wait_exit)
        self.assertRaisesRegex(Failure, "crashed", self.exited("echo 'fatal: out of memory'; exit 1").wait_exit)
        self.assertRaisesRegex(Failure, "crashed", check_exit, "tool", -signal.SIGSEGV, "")
        self.assertRaisesRegex(Failure, "crashed", check_exit, "tool", 1, "==1==ERROR: LeakSanitizer")

    def test_a_report_fails_a_process_that_still_runs(self):
        self.running("echo 'a.c:1:1: runtime error: overflow'")
        self.assertRaisesRegex(Failure, "running crashed", self.world.close)

    def test_a_deliberate_crash_passes_also_after_a_restart(self):
        process = self.running("trap 'echo fatal signal 6; exit 1' ABRT")
        process.kill(signal.SIGABRT)
        self.assertIn("fatal signal", process.log())
        process.start().check_alive()

    def test_bookkeeping_errors_are_fatal(self):
        self.assertEqual(self.world.run("env", ["printenv", "TOCSIN_ABORT_ON_BUG"]), (0, "1\n"))


if __name__ == "__main__":
    unittest.main()
