# SPDX-License-Identifier: Apache-2.0
"""The event recorder: both schemas, every kind of output, and outputs that fail."""

import collections
import json
import os
import pathlib
import unittest

import mock_http
from event_story import ALERTS, FEATURE, of_kind, read_events, tell
from harness import World, alert, am_config, request, wait_for
from kafka_mock import Broker
from protobuf import dig, fields

WAITING = "alertmanager_event_recorder_queue_length"
DROPS = "alertmanager_event_output_drops_total"
MIB = 1 << 20


class Hook(mock_http.Handler):
    """Keeps bodies by path. Refuses the first request to each, and all to /never."""

    def do_POST(self):
        body = json.loads(self.read_body(needs_length=True))
        self.server.bodies[self.path].append(body)
        self.send_response_only(503 if self.path == "/never" or len(self.server.bodies[self.path]) == 1 else 204)
        self.end_headers()


class Events(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()

    def hook(self):
        server = self.enterContext(mock_http.Server(Hook, is_serial=True))
        server.bodies = collections.defaultdict(list)
        return server.url, server.bodies

    def config(self, **outputs):
        return am_config(self.sink.url("am"), group_wait="0s", more="event_recorder: " + json.dumps(outputs))

    def start(self, flags=(FEATURE,), **outputs):
        return self.world.alertmanager("am", self.config(**outputs), cluster=False, flags=flags).start()

    def reload(self, am, **outputs):
        self.world.write("am.yml", self.config(**outputs))
        return request("POST", am.address, "/-/reload")

    def flood(self, am):
        """With 24 MiB of events, which are all about one alert."""
        for _ in range(48):
            am.post_alerts([{**alert("Large"), "annotations": {"text": "x" * (MIB // 2)}}])

    def test_every_output_has_every_event(self):
        url, bodies = self.hook()
        broker = self.enterContext(Broker("json", "bytes"))
        am, path = tell(self.world, "am", is_named=True, stdout_outputs=[{}], webhook_outputs=[
            {"name": "each", "url": url + "/each", "workers": 1},
            {"name": "lists", "url": url + "/lists", "workers": 2, "batch": True, "batch_max_events": 7},
        ], kafka_outputs=[
            {"name": "json", "brokers": [broker.address], "topic": "json", "acks": "all", "compression": "gzip"},
            {"name": "bytes", "brokers": [broker.address], "topic": "bytes", "format": "protobuf"}])
        sent = read_events(path)  # later ones have only a moment to leave, when it stops
        wait_for("all to be sent", lambda: am.metric(WAITING) == 0, alive=[am])
        self.assertEqual(am.metric("alertmanager_events_recorded_total", output="file:audit", event_type="alert_created"), 50)
        decisions = [d for group in am.get("/api/v2/decisions").json() for d in group["decisions"]]
        am.stop()

        events = read_events(path)
        kinds = [next(iter(e["data"])) for e in events]
        self.assertEqual(kinds[:5] + kinds[-1:], ["alertmanagerStartupEvent", "silenceCreated", "silenceUpdated",
                                                  "alertCreated", "alertGrouped", "alertmanagerShutdownEvent"])
        self.assertEqual([kinds.count(k) for k in ("alertCreated", "alertGrouped", "alertResolved")], [50, 62, 11])
        self.assertEqual(kinds.count("notification"), sum(d["decision"] == "told" for d in decisions))
        self.check_new_schema(events)
        self.check_old_schema(read_events(am.log_path), kinds)
        self.assertEqual(bodies["/each"][1:][:len(sent)], sent)
        self.assertCountEqual([e for batch in bodies["/lists"][1:] for e in batch if e in sent], sent)
        self.assertEqual(max(map(len, bodies["/lists"])), 7)
        self.assertEqual([(key, json.loads(value)) for key, value in broker.records("json")][:len(sent)],
                         [(e["instance"], e) for e in sent])
        created = [a for _, value in broker.records("bytes") for a in dig(value, 3, 3, 1)]
        self.assertEqual([{f[1][0].decode(): f[2][0].decode() for f in map(fields, dig(a, 3))} for a in created],
                         [a["labels"] for a in ALERTS])

    def check_new_schema(self, events):
        created = [e["alert"] for e in of_kind(events, "alertCreated")]
        self.assertEqual([{"labels": a["labels"], "annotations": a.get("annotations", {})} for a in created], ALERTS)
        told, = [n for n in of_kind(events, "notification") if n["groupInfo"]["groupLabels"] == {"alertname": "A2"}]
        self.assertEqual((len(told["alerts"]), len(told["firingAlerts"]), told["reason"], told["repeatInterval"]),
                         (10, 8, "NOTIFY_REASON_FIRST_NOTIFICATION", "3600.500s"))
        self.assertCountEqual(told["mutedAlerts"], [{"fingerprint": created[n]["fingerprint"]} for n in (2, 7)])
        self.assertEqual({(e["mutedAlert"]["labels"]["n"], e["silence"]["annotations"]["ticket"])
                          for e in of_kind(events, "silenceMutedAlert")}, {("2", "42"), ("7", "42")})
        self.assertEqual({(e["mutedAlert"]["labels"]["n"], e["inhibitRules"][0]["name"], *e["inhibitingFingerprints"])
                          for e in of_kind(events, "inhibitionMutedAlert")},
                         {(n, "rack", created[0]["fingerprint"]) for n in "16"})

    def check_old_schema(self, events, kinds):
        self.assertEqual([next(iter(e["data"])) for e in events], kinds)
        first = of_kind(events, "alertGrouped")[0]
        self.assertEqual(list(first["alert"]), ["hash", "details"])
        self.assertEqual(first["groupInfo"]["groupLabels"], {"labels": [{"key": "alertname", "value": "A0"}]})

    def test_a_broker_that_is_away(self):
        broker = self.enterContext(Broker("t"))
        broker.go_away()
        kafka = [{"name": "k", "brokers": [broker.address], "topic": "t", "compression": "lz4"}]
        am = self.start(kafka_outputs=kafka)
        self.flood(am)
        am.post_alerts([alert("Urgent")])
        self.sink.wait(1, name="Urgent", alive=[am])
        self.assertGreater(am.metric(DROPS, output="kafka:k"), 0)
        self.assertLessEqual(am.metric("alertmanager_event_recorder_bytes_written_total"), 16 * MIB)
        self.assertEqual(self.reload(am, kafka_outputs=kafka).status, 200)
        self.assertGreater(am.metric(WAITING), 30)
        broker.come_back()
        wait_for("what has waited", lambda: am.metric(WAITING) == 0, seconds=60, alive=[am])
        self.assertIn(b"alertmanagerStartupEvent", broker.records("t")[0][1])
        broker.go_away()
        am.stop()
        self.assertIn("Dropping events", am.log())

    def test_a_reader_that_takes_nothing(self):
        path = os.path.join(self.world.folder, "pipe")
        os.mkfifo(path)
        self.addCleanup(os.close, os.open(path, os.O_RDWR))
        am = self.start(file_outputs=[{"name": "f", "path": path}])
        self.flood(am)
        self.sink.wait(1, alive=[am])
        self.assertGreater(am.metric(DROPS, output="file:f"), 0)
        am.stop()

    def test_a_file_is_followed_and_losses_are_counted(self):
        url, bodies = self.hook()
        am = self.start(file_outputs=[{"name": "f", "path": "later/events"}],
                        webhook_outputs=[{"name": "w", "url": url + "/never", "max_retries": 2, "retry_backoff": "1ms"}])
        wait_for("the first event to be lost twice", lambda: am.metric(DROPS) == 2, alive=[am])
        self.assertEqual(len(bodies["/never"]), 2)
        self.assertIn("no such file or directory", am.log())
        path = pathlib.Path(self.world.folder, "later", "events")
        path.parent.mkdir()
        for name in ("Before", "Recreated", "After"):
            am.post_alerts([alert(name)])
            created = wait_for(name, lambda: of_kind(read_events(path), "alertCreated"), alive=[am])
            self.assertEqual([e["alert"]["name"] for e in created], [name])
            path.rename(path.with_name(name))
            if name == "Before":  # as logrotate's `create` does
                path.touch()
        self.assertNotIn("librdkafka", pathlib.Path(f"/proc/{am.pid}/maps").read_text())
        self.assertIn("two stdout outputs", self.reload(am, stdout_outputs=[{"name": "x"}] * 2).text)
        self.assertEqual(self.reload(am, stdout_outputs=[None]).status, 200)
        am.stop()
        self.assertEqual(of_kind(read_events(am.log_path), "alertmanagerShutdownEvent"), [{}])

    def test_nothing_without_the_feature(self):
        am = self.start(flags=[], stdout_outputs=[{"name": "s"}])
        self.assertNotIn("alertmanager_event", am.get("/metrics").text)
        am.stop()
        self.assertEqual(read_events(am.log_path), [])
        self.assertIn("does nothing without " + FEATURE, am.log())


if __name__ == "__main__":
    unittest.main(verbosity=2)
