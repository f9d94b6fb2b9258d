# SPDX-License-Identifier: Apache-2.0
"""A receiver that names an incident by the listed alerts, as GoAlert does, is left with none open."""

import pathlib
import unittest

from harness import holds, request, rfc3339, wait_for
from on_call import FLAGS, OnCall, hosts


class Titles(OnCall):
    def config(self):
        return super().config(repeat="1h", escalate_after="1h")

    def incidents(self):
        return {m.body["commonAnnotations"].get("summary", ",".join(hosts(m))): m.status for m in self.sink.find()}

    def expect(self, incidents):
        wait_for(f"the incidents {incidents}", lambda: self.incidents() == incidents)

    def open_a_minimal_incident(self, am):
        self.sink.answers["/hook/team"] = lambda m: 200 if self.sink.messages or len(hosts(m)) == 1 else 400
        self.fire(am, "a", "b", "c")
        self.expect({"a": "firing", "a,b,c": "firing"})

    def test_a_renamed_receiver_closes_the_incident_of_a_minimal_notification(self):
        am = self.single()
        self.open_a_minimal_incident(am)
        pathlib.Path(am.config_path).write_text(self.config().replace('"team"', '"crew"'))
        self.assertEqual(request("POST", am.address, "/-/reload").status, 200)
        self.sink.wait(3)
        self.resolve(am, "a", "b", "c")
        self.expect({"a": "resolved", "a,b,c": "resolved"})
        self.assertEqual([m.body["receiver"] for m in self.sink.find()], ["team"] * 2 + ["crew"] * 3)

    def test_another_peer_closes_the_incident_of_a_minimal_notification(self):
        first = self.cluster("a")[0]
        self.open_a_minimal_incident(first)
        second = self.world.alertmanager("b", self.config(), [first], flags=FLAGS).start()
        self.settle([first, second])
        wait_for("the replicas", lambda: len(second.alerts()) == 3)
        first.stop()
        self.resolve(second, "a", "b", "c")
        self.expect({"a": "resolved", "a,b,c": "resolved"})
        self.assertEqual(len(self.sink.find()), 4)

    def test_the_resolution_after_a_backlog_lists_the_same_alerts(self):
        am = self.single()
        self.sink.answers["/hook/team"] = lambda m: 503 if self.sink.messages else 200 if len(hosts(m)) == 1 else 400
        self.fire(am, "a", "b", "c", name="NotEscalated")
        self.expect({"a": "firing"})
        self.resolve(am, "a", "b", "c")
        self.sink.answers["/hook/team"] = lambda m: 200 if m.body["alerts"][0]["status"] == "resolved" else 503
        self.expect({"a": "resolved", "a,b,c": "resolved"})
        holds("no further notification", lambda: len(self.sink.find()) == 4, 1.5)
        wait_for("the group to end", lambda: am.metric("alertmanager_dispatcher_aggregation_groups") == 0)

    def test_a_resent_resolution_is_listed_again_and_causes_no_notification(self):
        am = self.single()
        self.fire(am, "a", "b")
        self.sink.wait(1)
        resolution = {**self.firing["a"], "endsAt": rfc3339()}
        am.post_alerts([resolution])
        self.sink.wait(2)
        am.post_alerts([resolution])
        holds("no notification for the resend", lambda: len(self.sink.find()) == 2, 1.5)
        am.post_alerts([resolution, {**self.firing["b"], "endsAt": rfc3339()}])
        self.expect({"a,b": "resolved"})
        self.assertEqual(len(self.sink.find()), 3)


if __name__ == "__main__":
    unittest.main()
