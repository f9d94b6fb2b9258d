# SPDX-License-Identifier: Apache-2.0
"""Crash reports and safe mode. A signal from the test stands for a bug."""

import pathlib
import shutil
import signal
import time
import unittest

import test_vmalert_state
from harness import EXPIRY_SECONDS, STALL_SECONDS, World, alert, holds, rfc3339, wait_for
from on_call import FLAGS, OnCall, hosts


def crash(program, times=1):
    for _ in range(times):
        program.kill(signal.SIGABRT)
        program.start()


def contents(directory, pattern):
    return {path.name: path.read_bytes() for path in pathlib.Path(directory).glob(pattern)}


def problems(am):
    return {problem["kind"]: problem["meaning"] for problem in am.get("/api/v2/troubles").json()}


class Alertmanager(OnCall):
    def config(self):
        return super().config(repeat="1h", escalate_after="1h")

    def listed(self, am):
        return sorted(a["labels"]["host"] for a in am.alerts())

    def test_a_crash_is_reported_and_only_crashes_count(self):
        am = self.single()
        am.kill(signal.SIGABRT)
        self.assertEqual(am.popen.returncode, -signal.SIGABRT)
        frame = r"(.*\[0x\w+\]|\(\+0x\w+\))\n"  # a static program prints only the offset
        self.assertRegex(am.log(),
                         r"fatal signal SIGABRT in alertmanager \d+\.\d+\.\d+(-dev)?, commit \S+\. .*\n(" + frame + "){4}")
        crash(am.start())
        for _ in range(2):
            am.kill()
            am.start().stop()
            am.start()
        self.assertEqual((am.metric("tocsin_safe_mode"), problems(am)), (0, {}))
        am.kill(signal.SIGSEGV)
        self.assertEqual(am.start().metric("tocsin_safe_mode"), 1)

    def test_a_start_after_an_hour_without_a_crash_is_normal(self):
        am = self.single()
        for age, mode in ((3000, 2), (3700, 0)):
            am.kill()
            pathlib.Path(am.data, "crashes").write_text(f"{int(time.time()) - age}\n" * 4)
            self.assertEqual(am.start().metric("tocsin_safe_mode"), mode)
        crash(am)
        self.assertEqual(am.metric("tocsin_safe_mode"), 0)

    def test_both_levels_and_the_way_back(self):
        am = self.single()
        self.fire(am, "a", "b", "c")
        wait_for("the notification", lambda: any(len(hosts(m)) == 3 for m in self.sink.find()))
        self.resolve(am, "c")
        wait_for("the resolution", lambda: hosts(self.sink.find()[-1]).get("c") == "resolved")
        self.acknowledge(am, "a")
        am.stop()
        crash(am.start(), 2)
        am.kill(signal.SIGABRT)
        stored, count = contents(am.data, "*"), len(self.sink.find())

        am.start()
        self.assertIn("SIGTERM", problems(am).pop("safe_mode"))
        self.assertEqual((list(problems(am)), self.listed(am)), (["safe_mode"], ["a", "b"]))
        self.assertIn("Safe mode", am.log())
        self.acknowledge(am, "b", status=503)
        holds("no duplicate", lambda: len(self.sink.find()) == count, 2)
        self.fire(am, "d")
        wait_for("the new alert", lambda: "d" in hosts(self.sink.find()[-1]))
        wait_for("the copies", lambda: len(contents(am.data, "*.set-aside.1.until")) == 3)
        am.kill()
        self.assertEqual((am.start().metric("tocsin_safe_mode"), self.listed(am)), (1, ["a", "b", "d"]))

        crash(am)
        self.assertEqual((am.metric("tocsin_safe_mode"), self.listed(am)), (2, []))
        self.fire(am, "e")
        wait_for("the new alert", lambda: "e" in hosts(self.sink.find()[-1]))
        am.stop()
        now = contents(am.data, "*")
        for name in ("alerts.state", "ledger.state"):
            self.assertEqual(now[name + ".set-aside.1"], stored[name])
        for name in ("acks.state", "history.db"):
            self.assertEqual(now[name], stored[name])

        crash(am.start())
        self.assertEqual((am.metric("tocsin_safe_mode"), problems(am), self.listed(am)), (0, {}, ["e"]))

    def test_a_single_server_notifies_an_expiry(self):
        am = self.world.alertmanager("a", self.config(), flags=FLAGS).start()
        crash(am, 3)
        self.settle([am])[0].post_alerts([alert("Down", 2 + STALL_SECONDS, host="a")])
        self.sink.wait(1, seconds=EXPIRY_SECONDS, status="resolved")

    def test_an_alert_that_expired_between_two_crashes_closes_its_incident(self):
        am = self.single()
        for count, (age, mode) in enumerate(((0, 1), (200 * 86400, 0)), 1):
            am.post_alerts([alert("Down", 3 + STALL_SECONDS, host=str(age))])
            expiry = time.time() + 3 + STALL_SECONDS
            self.sink.wait(count, status="firing")
            am.stop()
            wait_for("the expiry", lambda at=expiry: time.time() > at)
            pathlib.Path(am.data, "crashes").write_text(f"{int(time.time()) - age}\n" * 3)
            self.assertEqual(am.start().metric("tocsin_safe_mode"), mode)
            self.sink.wait(count, seconds=EXPIRY_SECONDS, status="resolved")

    def test_an_alert_whose_stored_end_has_passed_waits_for_its_sender(self):
        am = self.single()
        report, expiry = alert("Down", 3 + STALL_SECONDS, host="a"), time.time() + 3 + STALL_SECONDS
        am.post_alerts([report])
        self.sink.wait(1)
        am.stop()
        wait_for("the stored endsAt", lambda: time.time() > expiry)
        pathlib.Path(am.data, "crashes").write_text(f"{int(time.time())}\n" * 3)
        am.start()
        holds("no resolved notification", lambda: len(self.sink.find()) == 1, 6)
        am.post_alerts([{**report, "endsAt": rfc3339(600)}])
        holds("no second page", lambda: len(self.sink.find()) == 1, 2)

    def test_a_normal_start_notifies_what_expired_in_safe_mode(self):
        a, b = self.cluster("ab", super().config(repeat="1h", escalate_after="1h", **{"global": {"resolve_timeout": "3s"}}))
        crash(a, 3)
        self.settle([a, b])
        a.post_alerts([alert("Down", 2 + STALL_SECONDS, host="a")])
        self.sink.wait(1)
        wait_for("the expiry", lambda: not a.alerts())
        holds("no resolved notification", lambda: not self.sink.find(status="resolved"), 2)
        a.kill()
        self.assertEqual(a.start().metric("tocsin_safe_mode"), 1)
        a.stop()
        a.start()
        self.sink.wait(1, seconds=EXPIRY_SECONDS, status="resolved")

    def test_peers_in_safe_mode_notify_an_expiry_after_the_hold(self):
        peers = self.cluster("ab")
        for am in peers:
            crash(am, 3)
        self.settle(peers)[0].post_alerts([alert("Down", 2 + STALL_SECONDS, host="a")])
        self.sink.wait(1, seconds=EXPIRY_SECONDS, status="resolved")

    def test_a_peer_takes_no_alerts_and_notifies_no_expiry(self):
        a, b = self.cluster("ab")
        crash(a, 3)
        self.settle([a, b])
        self.fire(b, "elsewhere", name="Other")
        self.sink.wait(1, name="Other")
        a.post_alerts([alert("Down", 2 + STALL_SECONDS, host="a")])
        self.sink.wait(1, name="Down")
        wait_for("the expiry", lambda: not a.alerts())
        holds("no resolved notification", lambda: not self.sink.find(status="resolved"), 3)
        self.fire(a, "a")
        self.sink.wait(2, name="Down", status="firing")
        self.resolve(a, "a")
        self.sink.wait(1, name="Down", status="resolved")


class Vmalert(unittest.TestCase):
    def test_the_state_file_is_set_aside(self):
        world = self.enterContext(World())
        vmalert = test_vmalert_state.stored(world, "vmalert")
        shutil.copytree(test_vmalert_state.DATA / "vmalert-1", vmalert.data)
        crash(vmalert.start(), 2)
        self.assertIn("fatal signal SIGABRT in vmalert", vmalert.log())
        self.assertEqual(len(test_vmalert_state.alerts(vmalert)), 4)
        vmalert.kill(signal.SIGABRT)
        stored = contents(vmalert.data, "vmalert.state")["vmalert.state"]

        self.assertEqual((vmalert.start().metric("tocsin_safe_mode"), test_vmalert_state.alerts(vmalert)), (1, {}))
        self.assertIn('data-safe-mode="true"', vmalert.get("/vmalert/").text)
        wait_for("a new state file", lambda: vmalert.metric("tocsin_state_writes_total"))
        vmalert.kill()
        crash(vmalert.start())
        vmalert.stop()
        self.assertIn(stored, contents(vmalert.data, "vmalert.state.set-aside*").values())
        self.assertEqual(vmalert.start().metric("tocsin_safe_mode"), 0)


if __name__ == "__main__":
    unittest.main()
