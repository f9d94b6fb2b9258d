# SPDX-License-Identifier: Apache-2.0
"""State files that are removed or replaced while a server runs are written again, and a replaced directory is reported."""

import os
import pathlib
import re
import shutil
import unittest

from harness import World, alert, am_config, wait_for
from test_remote_write import Server
from test_storage import problems, silence, silenced


class Removed(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        sink, party = self.world.sink(), Server(self)
        self.am = self.world.alertmanager("am", am_config(sink.url("am"), group_wait="0s"), cluster=False,
                                          flags=["--history.retention=0"]).start()
        self.am.post_alerts([alert("A")])
        silence(self.am, "before")
        self.directories = pathlib.Path(self.am.data), pathlib.Path(self.world.folder, "state")
        self.vmalert = self.world.vmalert("vmalert", "groups: [{name: g, interval: 200ms, rules: [{alert: A, expr: y}]}]",
                                          party.address, [party.address], flags=["-storageDataPath=state"]).start()
        wait_for("the state file", lambda: self.vmalert.metric("tocsin_state_alerts") == 1)
        sink.wait(1)

    def expect_state_after_a_kill(self):
        wait_for("the end of the problems", lambda: problems(self.am) == [])
        self.assertEqual(silence(self.am, "later").status, 200)
        for server in (self.am, self.vmalert):
            server.kill()
            server.start()
        self.assertEqual((silenced(self.am), len(self.am.alerts())), (["before", "later"], 1))
        self.assertIn("restored 1 alerts", self.vmalert.log())
        self.world.stop_all()

    def test_removed_files(self):
        for path in [path for directory in self.directories for path in directory.iterdir()]:
            path.unlink(missing_ok=True)
        expected = {"silences", "nflog", "alerts.state", "acks.state", "ledger.state", "waits.state", "vmalert.state"}
        wait_for("new files", lambda: expected <= {name for directory in self.directories for name in os.listdir(directory)})
        self.expect_state_after_a_kill()

    def test_files_that_are_replaced_by_copies(self):
        wait_for("the first snapshot", (self.directories[0] / "silences").exists)  # no later one is due
        for path in [path for pattern in ("silences", "*.journal*") for path in self.directories[0].glob(pattern)]:
            os.replace(shutil.copy(path, self.world.folder), path)
        wait_for("the new snapshot", lambda: re.search("has everything again.*silences", self.am.log()))
        self.expect_state_after_a_kill()

    def test_the_state_follows_a_replaced_directory_if_its_parent_is_writable(self):
        self.am.stop()
        self.am.argv.append("--sandbox.writable-dir=" + self.world.folder)
        self.am.start()
        self.directories[0].rename(self.am.data + ".moved")
        self.directories[0].mkdir()
        self.am.stop()
        self.assertEqual((silenced(self.am.start()), len(self.am.alerts())), (["before"], 1))
        self.assertTrue((self.directories[0] / "nflog").stat().st_size)
        self.world.stop_all()

    def test_a_replaced_directory(self):
        for directory in self.directories:
            shutil.copytree(directory.rename(f"{directory}.moved"), directory)
        wait_for("the problem", lambda: ("state", self.am.data) in problems(self.am))
        wait_for("the metric", lambda: self.vmalert.metric("tocsin_state_directory_replaced") == 1)
        for directory in self.directories:
            directory.rename(f"{directory}.copy")
            os.rename(f"{directory}.moved", directory)
        wait_for("the metric", lambda: self.vmalert.metric("tocsin_state_directory_replaced") == 0)
        self.expect_state_after_a_kill()


if __name__ == "__main__":
    unittest.main()
