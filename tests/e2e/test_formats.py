# SPDX-License-Identifier: Apache-2.0
"""A data folder of format 1 opens whole.

data/states-1 is from commit 6ea2156, with the flags and the configuration below. Of each pair of alerts, log entries
and silences one is in the snapshots, by a clean stop, and one in the journals, by a kill.
"""

import pathlib
import shutil
import unittest

from harness import World, alert, am_config, holds

CENTURY = "876000h"
NAMES = ["InJournal", "InSnapshot"]


class Formats(unittest.TestCase):
    def test_format_1(self):
        with World() as world:
            sink = world.sink()
            config = am_config(sink.url("am"), group_wait="0s", group_interval="200ms", repeat_interval=CENTURY)
            am = world.alertmanager("am", config, cluster=False, flags=[f"--data.retention={CENTURY}"])
            shutil.copytree(pathlib.Path(__file__).parent / "data/states-1", am.data)
            am.start()
            self.assertNotIn("level=ERROR", am.log())
            self.assertEqual(sorted(a["labels"]["alertname"] for a in am.alerts()), NAMES)
            self.assertEqual(sorted(s["comment"] for s in am.get("/api/v2/silences").json()), NAMES)
            am.post_alerts([alert(name) for name in (*NAMES, "New")])
            sink.wait(1, name="New", alive=[am])
            holds("nobody is told again", lambda: len(sink.find()) == 1, 1)
            am.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
