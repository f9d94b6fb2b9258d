# SPDX-License-Identifier: Apache-2.0
"""A disk that hangs or fails: alerts are taken and told all the same, nothing is promised that is not so, and
once the disk is back it has everything."""

import pathlib
import resource
import threading
import time
import unittest

from hanging_disk import TEMPORARY, FailingSyncs, HangingDisk
from harness import World, alert, am_config, holds, request, rfc3339, under_load, wait_for

ANSWER_MAX = 5  # seconds that the disk is given
SOON = 2  # an answer that does not wait for it
SYNC_SECONDS = 1  # less than any deadline for the disk


def silence(am, name):
    return request("POST", am.address, "/api/v2/silences", {
        "matchers": [{"name": "alertname", "value": name, "isRegex": False}],
        "startsAt": rfc3339(), "endsAt": rfc3339(3600), "createdBy": "test", "comment": "test"})


def broken(am):
    return am.metric("tocsin_journal_broken")


class Disk(unittest.TestCase):
    def took(self, seconds, act):
        start = time.monotonic()
        result = act()
        self.assertLess(time.monotonic() - start, under_load(seconds))
        return result

    def start(self, world, sink):
        config = am_config(sink.url("am"), group_wait="100ms", group_interval="1s")
        am = world.alertmanager("am", config, cluster=False)
        disk = HangingDisk(world, am)
        self.addCleanup(disk.go_on)
        am.start()
        am.post_alerts([alert("Before", ends_in=600)])
        sink.wait(1, alive=[am])
        disk.hang()
        return am, disk

    def test_a_limit_on_the_size_of_files_stops_no_notification(self):
        with World() as world:
            sink = world.sink()
            am = world.alertmanager("am", am_config(sink.url("am"), group_wait="100ms"), cluster=False).start()
            resource.prlimit(am.pid, resource.RLIMIT_FSIZE, (1 << 16, 1 << 16))
            am.post_alerts([{**alert("Large", ends_in=600), "annotations": {"text": "x" * (1 << 17)}}])
            sink.wait(1, alive=[am])
            wait_for("the failed write", lambda: broken(am) > 0, alive=[am])
            am.kill()

    def test_a_disk_that_hangs_for_a_while(self):
        with World() as world:
            sink = world.sink()
            am, disk = self.start(world, sink)
            self.took(ANSWER_MAX + SOON, lambda: am.post_alerts([alert("First", ends_in=600)]))
            self.took(SOON, lambda: am.post_alerts([alert("Second", ends_in=600)]))
            self.assertEqual(len(self.took(SOON, am.alerts)), 3)
            sink.wait(3, seconds=ANSWER_MAX + SOON, alive=[am])
            reply = self.took(ANSWER_MAX + SOON, lambda: silence(am, "Refused"))
            self.assertEqual(reply.status, 500, reply.text)
            self.assertEqual(am.get("/api/v2/silences").json(), [])
            wait_for("all four states to be in trouble", lambda: broken(am) == 4, alive=[am])

            disk.go_on()
            wait_for("the disk to have everything", lambda: broken(am) == 0, alive=[am])
            self.assertEqual(silence(am, "Kept").status, 200)
            am.kill()
            am.start()
            self.assertEqual(len(am.alerts()), 3)
            self.assertEqual(len(am.get("/api/v2/silences").json()), 1)
            am.post_alerts([alert(name, ends_in=600) for name in ("Before", "First", "Second")])
            holds("one message per alert", lambda: len(sink.find()) == 3, 3, seen=sink.find)
            am.stop()

    def test_a_silence_is_expired_meanwhile(self):
        with World() as world:
            sink = world.sink()
            am, disk = self.start(world, sink)
            disk.go_on()
            path = "/api/v2/silence/" + silence(am, "Muted").json()["silenceID"]
            am.post_alerts([alert("Muted", ends_in=600)])
            disk.hang()
            self.assertEqual(request("DELETE", am.address, path).status, 200)
            sink.wait(1, alive=[am], name="Muted")
            disk.go_on()
            wait_for("the disk to have everything", lambda: broken(am) == 0, alive=[am])
            am.kill()
            self.assertEqual(am.start().get(path).json()["status"]["state"], "expired")
            am.stop()

    def test_an_end_does_not_wait_for_it(self):
        with World() as world:
            am, _ = self.start(world, world.sink())
            am.terminate()
            self.assertEqual(am.wait_exit(ANSWER_MAX + 3 * SOON), 1)
            self.assertIn("The disk does not respond", am.log())


class Syncs(unittest.TestCase):
    """Each state is durable when docs/internals/storage.md says so. Only the syncs of its journal hang."""

    def start(self, state):
        world = self.enterContext(World())
        self.sink = world.sink()
        config = am_config(self.sink.url("am"), group_wait="10ms", group_interval="100ms")
        self.am = world.alertmanager("am", config, cluster=False)
        self.disk = HangingDisk(world, self.am, f"{state}.journal", calls="syncs")
        self.addCleanup(self.am.start().stop)

    def check_waits(self, act):
        """Load only makes `act` slower, so it cannot fail this check."""
        act("First")  # After this the journal is open, which takes syncs too.
        self.disk.hang()
        start = time.monotonic()
        recovery = threading.Timer(SYNC_SECONDS, self.disk.go_on)
        recovery.start()
        self.addCleanup(recovery.join)
        act("Second")
        self.assertGreaterEqual(time.monotonic() - start, SYNC_SECONDS)

    def notify(self, name, count=1):
        for i in range(count):
            self.am.post_alerts([alert(name, ends_in=600, host=str(i))])
            self.sink.wait(i + 1, alive=[self.am], name=name)

    def test_a_silence_before_the_response(self):
        self.start("silences")
        self.check_waits(lambda name: silence(self.am, name))

    def test_an_acknowledgement_before_the_response(self):
        self.start("acks.state")
        alerts = {name: alert(name, ends_in=600) for name in ("First", "Second")}
        self.am.post_alerts(list(alerts.values()))
        self.check_waits(lambda name: request("POST", self.am.address, "/api/v2/acknowledgements",
                                              {"alerts": [alerts[name]], "createdBy": "test"}))

    def test_an_alert_before_the_response(self):
        self.start("alerts.state")
        self.check_waits(lambda name: self.am.post_alerts([alert(name, ends_in=600)]))

    def test_the_ledger_before_a_notification(self):
        self.start("ledger.state")
        self.check_waits(self.notify)

    def test_the_notification_log_before_the_next_notification(self):
        self.start("nflog")
        self.check_waits(lambda name: self.notify(name, count=2))


class FailedSyncs(unittest.TestCase):
    """A write that succeeds counts for nothing if its sync fails."""

    def start(self, pattern):
        world = self.enterContext(World())
        self.sink = world.sink()
        am = world.alertmanager("am", am_config(self.sink.url("am"), group_wait="10ms"), cluster=False)
        failing = FailingSyncs(world, am, pattern)
        return am.start(), failing

    def test_alerts_are_notified_but_nothing_is_muted(self):
        am, failing = self.start("*.journal*")

        def change_each_state(name):
            firing = alert(name, ends_in=600)
            am.post_alerts([firing])
            self.sink.wait(1, alive=[am], name=name)
            ack = request("POST", am.address, "/api/v2/acknowledgements", {"alerts": [firing], "createdBy": "test"})
            return ack.status, silence(am, name).status

        self.assertEqual(change_each_state("First"), (200, 200))  # After this the journals are open.
        with failing:
            self.assertEqual(change_each_state("Second"), (500, 500))
            self.assertEqual(len(am.get("/api/v2/silences").json()), 1)
            self.assertEqual(len(am.get("/api/v2/acknowledgements").json()), 1)
            for state in ("silences", "acks.state", "alerts.state", "ledger.state", "nflog"):
                wait_for(f"the error of {state}", lambda: f"sync {am.data}/{state}.journal" in am.log(), alive=[am])
            am.kill()

    def check_journal_outlives_snapshot(self, pattern):
        am, failing = self.start(pattern)
        snapshot = pathlib.Path(am.data, "silences")
        self.assertEqual(silence(am, "First").status, 200)
        with failing:
            path = "/api/v2/silence/" + silence(am, "Second").json()["silenceID"]
            am.terminate()
            am.wait_exit()
        self.assertIn("input/output error", am.log().lower())
        snapshot.unlink(missing_ok=True)  # A power cut loses what was not synced.
        self.assertEqual(am.start().get(path).status, 200)
        am.stop()

    def test_the_journal_stays_until_the_snapshot_is_synced(self):
        self.check_journal_outlives_snapshot("silences" + TEMPORARY)

    def test_the_journal_stays_until_the_directory_is_synced(self):
        self.check_journal_outlives_snapshot("am.data")


if __name__ == "__main__":
    unittest.main(verbosity=2)
