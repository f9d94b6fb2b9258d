# SPDX-License-Identifier: Apache-2.0
"""Two of our vmalerts in front of upstream's Alertmanager, while the queries of one or both fail, or a new one starts."""

import json
import time
import unittest

import mock_http
from harness import World, am_config, holds, request, under_load, wait_for


class Datasource(mock_http.Server):
    """One series while `is_firing`. Each replica has a path of its own, and gets errors while it is in `blind`."""

    def __init__(self):
        self.is_firing, self.blind = True, set()
        source = self

        class Handler(mock_http.Handler):
            def do_POST(self):
                self.read_body()
                result = [{"metric": {"host": "a"}, "value": [time.time(), "1"]}] if source.is_firing else []
                body = json.dumps({"status": "success", "data": {"resultType": "vector", "result": result}}).encode()
                self.respond(503 if self.path.split("/")[1] in source.blind else 200, body)

        super().__init__(Handler)


class BlindReplica(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.source, self.sink = Datasource(), self.world.sink()
        self.addCleanup(self.source.close)
        self.interval = round(under_load(1))
        rules = f"groups: [{{name: g, interval: {self.interval}s, rules: [{{alert: Down, expr: down}}]}}]"
        config = am_config(self.sink.url("packaged"), group_wait="0s", group_interval="1s")
        self.am = self.world.alertmanager("packaged", config, packaged=True, cluster=False).start()
        self.replicas = {
            name: self.world.vmalert(name, rules, f"{self.source.address}/{name}", [self.am.address]).start()
            for name in "ab"}

    def evaluate_twice(self, name, metric="vmalert_execution_total"):
        replica = self.replicas[name]
        count = replica.metric(metric) + 2
        wait_for(f"{metric} of {name} to reach {count}", lambda: replica.metric(metric) >= count, alive=[replica])

    def blind(self, name):
        self.evaluate_twice(name)
        self.source.blind.add(name)
        self.evaluate_twice(name, "vmalert_execution_errors_total")

    def received(self, status):
        return self.am.metric("alertmanager_alerts_received_total", status=status)

    def expect(self, statuses, intervals):
        """These notifications and no more; after the last one, no replica sends the opposite state."""
        self.sink.wait(len(statuses), alive=self.world.running)
        opposite = "resolved" if statuses[-1] == "firing" else "firing"
        before = self.received(opposite)
        holds(f"the notifications are {statuses}", lambda: [m.status for m in self.sink.find()] == statuses,
              intervals * self.interval, seen=self.sink.find)
        self.assertEqual(self.received(opposite), before)

    def test_a_new_replica_continues_a_silenced_alert(self):
        self.sink.wait(1, alive=self.world.running)
        silence = {"matchers": [{"name": "host", "value": "a", "isRegex": False}], "createdBy": "a", "comment": "a",
                   "startsAt": "2020-01-01T00:00:00Z", "endsAt": "2100-01-01T00:00:00Z"}
        self.assertEqual(request("POST", self.am.address, "/api/v2/silences", json.dumps(silence).encode(),
                                 headers={"Content-Type": "application/json"}).status, 200)
        rules = "groups: [{name: g, interval: 1s, rules: [{alert: Down, expr: down, for: 1h}]}]"
        new = self.world.vmalert("new", rules, f"{self.source.address}/new", [self.am.address]).start()
        wait_for("the alert to fire", lambda: new.metric("vmalert_alerts_firing"), alive=[new])

    def test_only_observations_change_an_alert(self):
        self.sink.wait(1, alive=self.world.running)
        self.blind("b")
        self.source.is_firing = False
        self.expect(["firing", "resolved"], intervals=3)

        self.source.blind.clear()
        self.blind("b")  # now it remembers the resolution
        self.source.is_firing = True
        self.expect(["firing", "resolved", "firing"], intervals=2)

        self.source.blind.clear()
        self.blind("b")
        self.source.blind.add("a")
        self.expect(["firing", "resolved", "firing"], intervals=7)  # endsAt is four intervals ahead
        for replica in self.replicas.values():
            self.assertEqual(replica.metric("vmalert_alerts_send_errors_total"), 0)
            self.assertLess(replica.metric("tocsin_notifier_read_errors_total"),
                            replica.metric("tocsin_notifier_reads_total"))
        self.world.stop_all()


if __name__ == "__main__":
    unittest.main(verbosity=2)
