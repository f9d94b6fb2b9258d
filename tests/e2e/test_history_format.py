# SPDX-License-Identifier: Apache-2.0
"""A history of format 1 opens whole.

data/history-1 is from commit c927118: stopped/ after SIGTERM, and killed/ after SIGKILL. events.jsonl is what that release
lists for stopped/. Its last event is the gap that the kill has caused.
"""

import contextlib
import json
import pathlib
import shutil
import sqlite3
import unittest

from harness import wait_for
from on_call import FLAGS, OnCall

DATA = pathlib.Path(__file__).parent / "data" / "history-1"
EVENTS = [json.loads(line) for line in (DATA / "events.jsonl").read_text(encoding="utf-8").splitlines()]


class Format1(OnCall):
    def peer(self, name, data=None, peers=()):
        am = self.world.alertmanager(name, self.config(), peers, flags=[*FLAGS, "--history.retention=36500d"])
        if data:
            shutil.copytree(DATA / data, am.data)
        return am

    def test_every_event_is_kept_also_after_a_restart_and_reaches_a_new_peer(self):
        am = self.peer("a", "stopped").start()
        self.assertEqual(self.events(am), EVENTS)
        self.assertEqual(self.events(am, filter="host=h0", kind="firing,failed"), EVENTS[1:3])
        am.stop()
        self.assertEqual(self.events(am.start()), EVENTS)
        new = self.peer("b", peers=[am]).start()
        wait_for("the events", lambda: self.events(new) == EVENTS, alive=[am, new])

    def test_events_in_the_write_ahead_log_are_kept(self):
        *events, gap = self.events(self.peer("a", "killed").start())
        self.assertEqual((events, gap["cause"]), (EVENTS[:-1], "unclean shutdown"))

    def test_a_large_history_is_kept_with_its_events_of_the_same_instant(self):
        am, copies = self.peer("a", "stopped"), 4_000
        with contextlib.closing(sqlite3.connect(pathlib.Path(am.data, "history.db"))) as db, db:
            rows = db.execute("SELECT * FROM events WHERE kind = 5").fetchall()
            db.executemany("INSERT INTO events VALUES (NULL, ?, ?, ?, ?, ?, ?, ?)",
                           [(kind, subject, at - i // 2 * 10**12, *rest)
                            for i in range(1, copies) for _, kind, subject, at, *rest in rows])
        delivered = sum(e["kind"] == "delivered" for e in EVENTS)
        summary = self.history(am.start(), "/summary", **{"from": "2020-01-01T00:00:00Z"})
        self.assertEqual(sum(r["delivered"] for r in summary["receivers"]), copies * delivered)


if __name__ == "__main__":
    unittest.main()
