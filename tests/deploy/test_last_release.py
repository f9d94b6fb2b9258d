# SPDX-License-Identifier: Apache-2.0
"""The last release's servers write every kind of state file, and this tree's continue from them.

TOCSIN_BIN names the new programs. Without it the test builds them.
"""

import os
import pathlib
import signal
import unittest

from deploying import LAST_RELEASE, release_build
from harness import Process, exit_on_sigterm, holds, wait_for
from on_call import OnCall, due_times, hosts
from test_remote_write import FOLDER, QUICK, Server, of_target, stored

RULES = """groups:
- name: g
  interval: 1s
  rules: [{record: r, expr: x}, {alert: Firing, expr: y}, {alert: Pending, expr: y, for: 1h}]
"""


def escalation_times(am):
    return [at for _, at in due_times(am)]


def api_objects(am):
    objects = {kind: am.get(f"/api/v2/{kind}").json() for kind in ("alerts", "silences", "acknowledgements")}
    for found in objects["alerts"]:
        del found["endsAt"]  # Every start extends it, so that the sender has time to post again.
    return objects


def rule_states(vmalert):
    return {a["name"]: (a["state"], a["activeAt"]) for a in vmalert.get("/api/v1/alerts").json()["data"]["alerts"]}


class LastRelease(OnCall):
    @classmethod
    def setUpClass(cls):
        cls.old_programs = release_build(LAST_RELEASE) / "bin"
        cls.new_programs = os.path.abspath(os.environ.get("TOCSIN_BIN") or release_build() / "bin")

    def setUp(self):
        super().setUp()
        self.world.programs = self.old_programs

    def start_upgraded(self, server):
        server.argv[0] = os.path.join(self.new_programs, os.path.basename(server.argv[0]))
        return server.start()

    def expect_notifications(self, count):
        self.sink.wait(count)
        holds("no further notification", lambda: len(self.sink.messages) == count, 3, seen=self.sink.find)

    def check_alertmanager(self, end):
        am = self.single(self.config(repeat="4h", escalate_after="1h"))
        self.silence(am, "silenced")
        self.fire(am, "silenced", "acknowledged", "escalating")
        self.sink.wait(1)
        self.acknowledge(am, "acknowledged")
        self.sink.answers["/hook/team"] = 503
        self.fire(am, "undelivered", name="Brief")
        wait_for("a rejected notification", lambda: len(self.sink.attempts) > 1)
        self.resolve(am, "undelivered")
        self.expect_notifications(1)
        objects, events, (escalates_at,) = api_objects(am), self.events(am), escalation_times(am)
        self.assertTrue(all([*objects.values(), events]))
        end(am)

        self.start_upgraded(am)
        self.assertEqual(api_objects(am), objects)
        self.assertEqual(self.events(am)[:len(events)], events)
        self.sink.answers.clear()
        am.post_alerts([self.firing[host] for host in ("silenced", "acknowledged", "escalating")])
        self.expect_notifications(3)
        self.assertEqual([hosts(m) for m in self.sink.find(name="Brief")],
                         [{"undelivered": "firing"}, {"undelivered": "resolved"}])
        self.assertAlmostEqual(*escalation_times(am), escalates_at, delta=1)
        self.resolve(am, "acknowledged", "escalating")
        self.sink.wait(1, name="Down", status="resolved")
        am.stop()

    def test_a_stopped_alertmanager(self):
        self.check_alertmanager(Process.stop)

    def test_a_killed_alertmanager(self):
        self.check_alertmanager(Process.kill)

    def test_the_notification_log_prevents_a_duplicate_without_the_ledger(self):
        am = self.single(self.config(repeat="4h", escalate_after="1h"))
        self.fire(am, "notified")
        self.expect_notifications(1)
        am.stop()
        for path in pathlib.Path(am.data).glob("ledger.state*"):
            path.unlink()
        self.start_upgraded(am).post_alerts([self.firing["notified"]])
        self.expect_notifications(1)

    def test_crashes_lead_to_safe_mode(self):
        am = self.world.alertmanager("a", self.config(), cluster=False)
        for _ in range(3):
            am.start().kill(signal.SIGSEGV)
        self.assertEqual(self.start_upgraded(am).metric("tocsin_safe_mode"), 1)

    def check_vmalert(self, end):
        source, database = Server(self), self.world.victoria_metrics()
        flags = [*QUICK, FOLDER, f"-remoteWrite.url=http://{database.address}", "-storageDataPath=state"]
        vmalert = self.world.vmalert("vmalert", RULES, source.address, [source.address], flags=flags).start()
        wait_for("three complete evaluations", lambda: source.answers > 3)
        wait_for("the queue's file", lambda: of_target(vmalert, "unsaved_rows") == 0)
        wait_for("the state file", lambda: vmalert.metric("tocsin_state_alerts") == 2)
        states = rule_states(vmalert)
        self.assertEqual(states.keys(), {"Firing", "Pending"})
        end(vmalert)

        database.start()
        self.start_upgraded(vmalert)
        new_sample = source.answers + 2
        wait_for("the queued samples and a new one", lambda: {1, 2, 3, new_sample} <= stored(database, "r").keys(), 60)
        self.assertEqual(rule_states(vmalert), states)
        vmalert.stop()

    def test_a_stopped_vmalert(self):
        self.check_vmalert(Process.stop)

    def test_a_killed_vmalert(self):
        self.check_vmalert(Process.kill)


if __name__ == "__main__":
    exit_on_sigterm()
    unittest.main()
