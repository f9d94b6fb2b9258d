# SPDX-License-Identifier: Apache-2.0
"""Both servers keep their state on volumes that behave like 9p or SMB."""

import os
import pathlib
import subprocess
import sys
import unittest

from guide_text import examples
from harness import World, alert, am_config, wait_for
from night import silence
from test_sandbox import RULES, has_landlock

VOLUME = pathlib.Path(__file__).with_name("network_volume.py")
WARNING = "Writes are not restricted: Landlock does not work on the file system of "


class NetworkVolumes(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()
        self.disk, self.share = (pathlib.Path(self.world.folder, name) for name in ("disk", "share"))
        (self.disk / "data").mkdir(parents=True)
        self.share.mkdir()
        if subprocess.run(self.on_volume("strict-locks", "true"), capture_output=True).returncode != 0:
            self.skipTest("FUSE cannot be mounted here")

    def on_volume(self, habit, *command):
        return ["unshare", "--map-root-user", "--mount", sys.executable, "-B", str(VOLUME), habit, str(self.disk),
                str(self.share), *command]

    def alertmanager(self, habit):
        am = self.world.alertmanager("am", am_config(self.sink.url("am"), group_wait="0s"), cluster=False)
        am.argv = self.on_volume(habit, *(word.replace(am.data, f"{self.share}/data") for word in am.argv))
        return am.start()

    @unittest.skipUnless(has_landlock(), "this kernel has no Landlock")
    def test_alertmanager_lifts_a_rule_that_would_deny_its_directory(self):
        am = self.alertmanager("fresh-inodes")
        self.assertRegex(am.log(), f"level=WARN .*A seccomp filter denies .*{WARNING}{self.share}/data")
        self.assertIn(WARNING, am.get("/api/v2/pages/sandbox").text)
        silence(am, "This silence outlives a restart.", site="a")
        am.stop()
        self.assertEqual(len(am.start().get("/api/v2/silences").json()), 1)
        self.assertEqual(list(self.disk.rglob(".sandbox-*")), [])

    @unittest.skipUnless(has_landlock(), "this kernel has no Landlock")
    def test_vmalert_lifts_it_too(self):
        vmalert = self.world.vmalert("vmalert", RULES, self.sink.address, [],
                                     [f"-storageDataPath={self.share}/data", "-notifier.blackhole"])
        vmalert.argv = self.on_volume("fresh-inodes", *vmalert.argv)
        vmalert.start().stop()
        self.assertRegex(vmalert.log(), f"\twarn\t.*{WARNING}")
        self.assertIn("vmalert.state", os.listdir(self.disk / "data"))

    @unittest.skipUnless(has_landlock(), "this kernel has no Landlock")
    def test_the_rule_stays_where_it_works(self):
        self.assertRegex(self.alertmanager("strict-locks").log(), "level=INFO .*Landlock allows writes only to")

    def test_the_history_and_its_backup_work_with_strict_locks(self):
        def has_history():
            reply = am.get("/api/v2/history")
            return reply.status == 200 and "DiskFull" in reply.text

        def shell(script):
            subprocess.run(self.on_volume("strict-locks", "sh", "-ec", f"cd {self.share}\n{script}"), check=True)

        am = self.alertmanager("strict-locks")
        silence(am, "This silence is in the backup.", site="a")
        am.post_alerts([alert("DiskFull", 3600)])
        wait_for("the alert in the history", has_history, alive=[am])
        am.stop()
        *_, backup, restore = examples("operations.md", "Backup", "sh")
        shell(backup + "cp -p data/history.db* backup/\nrm data/*\n" + restore)
        am.start()
        wait_for("the restored history", has_history, alive=[am])
        self.assertEqual(len(am.get("/api/v2/silences").json()), 1)
        self.assertGreater((self.disk / "backup/history.db").stat().st_size, 0)


if __name__ == "__main__":
    unittest.main()
