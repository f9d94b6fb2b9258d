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
import subprocess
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

    def enlarge(self, am, copies):
        """Copies the deliveries and episodes, in pairs of the same instant. Returns the number of deliveries."""
        with contextlib.closing(sqlite3.connect(pathlib.Path(am.data, "history.db"))) as db, db:
            rows = db.execute("SELECT * FROM events WHERE kind IN (1, 5)").fetchall()
            db.executemany("INSERT INTO events VALUES (NULL, ?, ?, ?, ?, ?, ?, ?)",
                           [(kind, subject ^ i // 2 * 0x9e3779b97f4a7c15 % 2**63, at - i // 2 * 10**12, *rest)
                            for i in range(1, copies) for _, kind, subject, at, *rest in rows])
        return copies * sum(e["kind"] == "delivered" for e in EVENTS)

    def count_deliveries(self, am):
        return sum(r["delivered"] for r in self.history(am, "/summary", **{"from": "2020-01-01T00:00:00Z"})["receivers"])

    def test_a_large_history_is_kept_with_its_events_of_the_same_instant(self):
        am = self.peer("a", "stopped")
        count = self.enlarge(am, 2_000)
        am.start()
        wait_for("the migration", lambda: am.metric("tocsin_history_size_bytes"), seconds=120, alive=[am])
        self.assertEqual(self.count_deliveries(am), count)

    def test_the_migration_needs_no_room_on_the_volume(self):
        if subprocess.run(["unshare", "-rm", "true"], check=False, capture_output=True).returncode:
            self.skipTest("no mount namespaces")
        am = self.peer("a", "stopped")
        count = self.enlarge(am, 4_000)
        shutil.move(am.data, am.data + ".old")
        # Of the 256 MiB, 9 stay free: a little more than the history must leave.
        mount = ('mkdir "$0" && mount -t tmpfs -o size=256m tmpfs "$0" && cp "$0.old/history.db" "$0" && '
                 'fallocate -l $(( ($(stat -f -c %a "$0") - 2304) * 4096 )) "$0/filler" && exec "$@"')
        am.argv = ["unshare", "-rm", "sh", "-c", mount, am.data, *am.argv]
        am.start()
        free = []

        def has_migrated():
            free.append(shutil.disk_usage(f"/proc/{am.pid}/root{am.data}").free)
            return am.metric("tocsin_history_size_bytes")
        wait_for("the migration", has_migrated, every=0.01, seconds=120, alive=[am])
        self.assertGreater(min(free), 6 << 20)
        self.assertEqual(self.count_deliveries(am), count)
        for host in "abc":  # Each write checks the size limit.
            self.fire(am, host)
            wait_for("the event", lambda: self.events(am, filter=f"host={host}"))
        self.assertGreater(self.count_deliveries(am), count * 0.98)

    def test_a_damaged_block_loses_only_its_own_events_and_a_peer_restores_them(self):
        am = self.peer("a", "stopped")
        count = self.enlarge(am, 500)
        other = self.peer("b", peers=[am.start()]).start()
        wait_for("the copy", lambda: self.count_deliveries(other) == count, seconds=120)
        self.world.stop_all()
        with contextlib.closing(sqlite3.connect(pathlib.Path(am.data, "history.db"))) as db, db:
            db.execute("UPDATE blocks SET keys = x'00' WHERE seq = (SELECT seq FROM blocks ORDER BY time LIMIT 1 OFFSET 3)")
        am.start()
        wait_for("the repair", lambda: am.get("/api/v2/history/summary?from=2020-01-01T00:00:00Z").status == 200)
        self.assertTrue(count * 0.8 < self.count_deliveries(am) < count)
        self.assertIn("damaged events", [e["cause"] for e in self.events(am, kind="gap")])
        other.start()
        wait_for("the lost events", lambda: self.count_deliveries(am) == count, seconds=120)

    def test_a_removed_file_is_replaced_and_leaves_a_gap(self):
        am = self.peer("a", "stopped").start()
        self.assertEqual(self.events(am), EVENTS)
        pathlib.Path(am.data, "history.db").unlink()
        self.fire(am, "new")
        wait_for("the event", lambda: self.events(am, filter="host=new", kind="firing"))
        am.stop()
        self.assertLessEqual({"gap", "firing"}, {e["kind"] for e in self.events(am.start())})


if __name__ == "__main__":
    unittest.main()
