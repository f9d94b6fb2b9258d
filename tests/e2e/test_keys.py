# SPDX-License-Identifier: Apache-2.0
"""Keys of configuration files whose effect only a whole program shows."""

import datetime
import json
import re
import socket
import socketserver
import threading
import time
import unittest
import urllib.parse

import json_server
from harness import World, alert, am_config, wait_for
from kafka_mock import Broker


def group(name, rule=None, **keys):
    return {"name": name, "interval": "1s", "rules": [{"alert": name, "expr": name, **(rule or {})}], **keys}


class Vmalert(unittest.TestCase):
    """One mock is the datasource and the notifier. Each query has two series, except that `hangs` has no response."""

    def setUp(self):
        self.queries, self.alerts, self.series, self.ended = {}, {}, "12", threading.Event()
        self.address = json_server.serve(self, self.respond)
        self.world = self.enterContext(World())
        self.addCleanup(self.world.stop_all)
        self.addCleanup(self.ended.set)

    def respond(self, url, headers, body):
        if url.path == "/api/v2/alerts":
            self.alerts.update({a["labels"]["alertname"]: {**headers, **a["labels"]} for a in json.loads(body or "[]")})
            return 200, []
        args = dict(urllib.parse.parse_qsl(url.query))
        self.queries[args["query"]] = {"path": url.path, **headers, **args}
        if args["query"] == "hangs":
            self.ended.wait()
        result = [{"metric": {"n": n}, "value": [time.time(), "1"]} for n in self.series]
        return 200, {"status": "success", "data": {"resultType": "vector", "result": result}}

    def start(self, groups, *flags):
        self.v = self.world.vmalert("vmalert", json.dumps({"groups": groups}), self.address, [self.address],
                                    ["-group.maxStartDelay=1ms", "-datasource.queryTimeout=1h", *flags]).start()

    def wait(self, what, found):
        return wait_for(what, found, alive=[self.v])

    def query(self, name):
        return self.wait("the query " + name, lambda: self.queries.get(name))

    def query_time(self, name):
        return datetime.datetime.fromisoformat(self.query(name)["time"]).timestamp()

    def rule(self, name):
        return next(g["rules"][0] for g in self.v.get("/api/v1/rules").json()["data"]["groups"] if g["name"] == name)

    def test_groups_and_rules(self):
        began = int(time.time())
        self.start([
            group("sent", labels={"team": "db"}, headers=["X-Query: q"], notifier_headers=["X-Alert: a"]),
            group("limited", {"update_entries_limit": 7}, limit=1),
            group("delayed", eval_delay="24h"),
            group("unaligned", interval="1000h", eval_delay="0s", eval_alignment=False),
            group("offset", interval="2s", eval_offset="1s"),
            group("two", concurrency=2, rules=[{"alert": "A", "expr": "hangs"}, {"alert": "B", "expr": "beside"}])])
        sent = self.wait("an alert", lambda: self.alerts.get("sent"))
        self.assertEqual((sent["team"], sent["X-Alert"], self.query("sent")["X-Query"]), ("db", "a", "q"))
        self.wait("the limit", lambda: "limit of 1" in self.rule("limited")["lastError"])
        self.assertEqual(self.rule("limited")["max_updates_entries"], 7)
        self.assertAlmostEqual(self.query_time("delayed"), began - 24 * 3600, delta=3600)
        self.assertGreaterEqual(self.query_time("unaligned"), began)
        self.assertEqual(self.query_time("offset") % 2, 1)
        self.query("beside")

    def test_debug(self):
        self.start([group("own", {"debug": True, "keep_firing_for": "1ms"}), group("inherited", {"for": "1h"}, debug=True),
                    group("quiet", {"debug": False}, debug=True)])

        def changes(name):
            return re.findall(f'DEBUG alerting rule .*"{name}" .*n="2"}} (.*)', self.v.log())

        self.wait("all alerts", lambda: len(self.alerts) == 2 and changes("inherited"))
        self.series = ""
        self.wait("their ends", lambda: len(changes("own") + changes("inherited")) >= 6)
        self.assertEqual(changes("own"), ["INACTIVE => PENDING", "PENDING => FIRING", "KEEP_FIRING", "FIRING => INACTIVE"])
        self.assertEqual(changes("inherited"), ["INACTIVE => PENDING", "PENDING => DELETED"])
        self.assertRegex(self.v.log(), r'"own" .*: query returned 2 series \(elapsed: .*s, isPartial: false\)')
        self.assertNotRegex(self.v.log(), "DEBUG .*quiet")

    def test_datasources(self):
        keys = {"stepped": {"query_step": "7s"}, "stepless": {"disable_step_param": True},
                "prefixed": {"append_type_prefix": True}, "hangs": {"query_timeout": "10ms"}}
        config = {"datasources": [{"name": name, "url": "http://" + self.address, **keys[name]} for name in keys]}
        self.start([group(name, datasource=name, interval="1h") for name in keys],
                   "-datasource.config=" + self.world.write("datasources.yml", json.dumps(config)))
        self.assertEqual(self.query("stepped")["step"], "7s")
        self.assertNotIn("step", self.query("stepless"))
        self.assertEqual(self.query("prefixed")["path"], "/prometheus/api/v1/query")
        self.wait("the timeout", lambda: self.rule("hangs")["lastError"])


class Tap(socketserver.StreamRequestHandler):
    """Stands before a Kafka broker, has its own port advertised, and keeps the Produce requests."""

    def handle(self):
        ports = [b"127.0.0.1" + port.to_bytes(4) for port in (self.server.broker_port, self.server.server_address[1])]
        with socket.create_connection(("127.0.0.1", self.server.broker_port)) as broker, broker.makefile("rb") as responses:
            while size := self.rfile.read(4):
                request = self.rfile.read(int.from_bytes(size))
                if request.startswith(b"\0\0"):
                    self.server.produced.append(request)
                broker.sendall(size + request)
                size = responses.read(4)
                self.wfile.write(size + responses.read(int.from_bytes(size)).replace(*ports))


class Kafka(unittest.TestCase):
    def test_produce_requests(self):
        broker = self.enterContext(Broker("t"))
        tap = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Tap))
        tap.broker_port, tap.produced = int(broker.address.split(":")[1]), []
        threading.Thread(target=tap.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(tap.shutdown)
        world = self.enterContext(World())
        output = {"brokers": [f"127.0.0.1:{tap.server_address[1]}"], "topic": "t",
                  "client_id": "own", "acks": "all", "compression": "gzip"}
        config = am_config(world.sink().url("am"), more="event_recorder: " + json.dumps({"kafka_outputs": [output]}))
        am = world.alertmanager("am", config, cluster=False, flags=["--enable-feature=event-recorder"]).start()
        am.post_alerts([alert("Compressible" * 100)])
        request = wait_for("gzip", lambda: [r for r in tap.produced if b"\x1f\x8b\x08" in r], alive=[am])[0]
        self.assertRegex(request, b"\0\3own..\xff\xff")  # the client, no transaction, and acks = -1
        am.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
