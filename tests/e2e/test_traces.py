# SPDX-License-Identifier: Apache-2.0
"""Traces of both programs, as a collector gets them."""

import json
import os
import subprocess
import sys
import unittest

from harness import Process, World, alert, am_config, free_port, request, wait_for

RULES = "groups: [{name: g, interval: 1s, rules: [{alert: Traced, expr: 'vector(1)'}]}]"
FROM_RULE_TO_ANSWER = [
    "rule.evaluate", "HTTP POST", "POST /api/v2/alerts", "api.postAlertsHandler", "provider.mem.Put",
    "dispatch.Dispatcher.routeAlert", "dispatch.Dispatcher.groupAlert", "dispatch.AggregationGroup.insert",
    "dispatch.AggregationGroup.wait", "dispatch.AggregationGroup.flush", "notify.RoutingStage.Exec",
    "notify.RetryStage.Exec", "notify.Integration.Notify", "HTTP POST"]


class Collector(Process):
    def __init__(self, world, transport, refusals=0, tls=()):
        self.address = f"127.0.0.1:{free_port()}"
        script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "collector.py")
        argv = [sys.executable, "-B", script, transport, self.address, str(refusals), *tls]
        super().__init__(world, "collector", argv, ours=False)
        self.start()
        wait_for("the collector", lambda: "listening" in self.log(), alive=[self])

    def spans(self, name=None):
        found = [json.loads(line) for line in self.log().split("\n")[:-1] if line.startswith("{")]
        return [s for s in found if name in (None, s["name"])]

    def way_to(self, span_id):
        """From the root; None while a span is missing."""
        by_id, way = {s["id"]: s for s in self.spans()}, []
        while span_id in by_id:
            way.insert(0, by_id[span_id])
            span_id = way[0]["parent"]
        return None if span_id else way


def traceparent(digit, flags="01"):
    return {"traceparent": f"00-{digit * 32}-{digit * 16}-{flags}"}


class Traces(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()

    def start(self, tracing, **options):
        config = am_config(self.sink.url("secret-path"), more=f"tracing: {{{tracing}}}", **options)
        return self.world.alertmanager("am", config, cluster=False).start()

    def check_one_tree(self, transport):
        collector = Collector(self.world, transport, refusals=1)
        am = self.start(f"endpoint: '{collector.address}', client_type: {transport}, insecure: true, compression: gzip, "
                        "headers: {X-Tenant: {secrets: [ops]}}")
        database = self.world.victoria_metrics().start()
        vmalert = self.world.vmalert("vmalert", RULES, database.address, [am.address], flags=[
            f"-tracing.endpoint={collector.address}", f"-tracing.clientType={transport}", "-tracing.insecure",
            "-tracing.headers=X-Tenant:ops"]).start()
        _, trace, last, _ = self.sink.wait(1, alive=[am, vmalert])[0].headers["traceparent"].split("-")
        way = wait_for("the whole way", lambda: collector.way_to(last), alive=[am, vmalert, collector])
        self.assertEqual([s["name"] for s in way], FROM_RULE_TO_ANSWER)
        self.assertEqual([s["service"] for s in way], ["vmalert"] * 2 + ["alertmanager"] * 12)
        self.assertEqual({(s["trace"], s["tenant"], s["error"]) for s in way}, {(trace, "ops", "")})
        self.assertEqual(way[0]["attributes"]["alerting.rule.name"], "Traced")
        self.assertEqual(way[-1]["attributes"]["http.response.status_code"], 200)
        self.assertEqual({s["name"] for s in collector.spans() if s["trace"] == trace} - set(FROM_RULE_TO_ANSWER), {
            "datasource.query", "notify.MuteStage.Exec", "notify.TimeActiveStage.Exec", "notify.TimeMuteStage.Exec",
            "notify.DedupStage.Exec", "notify.SetNotifiesStage.Exec"})
        for program in (am, vmalert):
            wait_for("an export that counts", lambda p=program: p.metric("tocsin_spans_exported_total") > 0)
            self.assertEqual(program.metric("tocsin_spans_dropped_total"), 0)
        self.world.stop_all()

    def test_one_tree_over_http(self):
        self.check_one_tree("http")

    def test_one_tree_over_grpc(self):
        self.check_one_tree("grpc")

    def test_grpc_over_tls_is_the_default_and_failures_show(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "key", "-out", "crt", "-subj",
                        "/CN=c", "-addext", "subjectAltName=IP:127.0.0.1"], cwd=self.world.folder, check=True,
                       capture_output=True)
        collector = Collector(self.world, "grpc", tls=["key", "crt"])
        self.sink.answers["/hook/secret-path"] = 400
        am = self.start(f"endpoint: '{collector.address}', sampling_fraction: 1, tls_config: {{ca_file: crt}}")
        am.post_alerts([alert("Refused")])
        flush = wait_for("a flush", lambda: collector.spans("dispatch.AggregationGroup.flush"), alive=[am])[0]
        self.assertIn("unexpected status code 400", flush["error"])
        self.assertNotIn("secret-path", collector.log())
        self.assertNotIn("cannot export", am.log())
        self.world.stop_all()

    def test_the_sender_samples_and_later_news_is_linked(self):
        collector = Collector(self.world, "http")
        am = self.start(f"endpoint: '{collector.address}', client_type: http, insecure: true", group_wait="1h")
        for n, headers in enumerate(({}, traceparent("c", "00"), traceparent("a"), traceparent("b"))):
            am.post_alerts([alert("A", n=str(n))], headers=headers)
        self.assertEqual(request("POST", am.address, "/-/reload").status, 200)  # ends the wait
        wait, = wait_for("the wait", lambda: collector.spans("dispatch.AggregationGroup.wait"), alive=[am])
        self.assertEqual((wait["trace"], wait["links"]), ("a" * 32, ["b" * 32]))
        self.world.write("am.yml", am_config(self.sink.url("x")))
        self.assertEqual(request("POST", am.address, "/-/reload", headers=traceparent("d")).status, 200)
        am.post_alerts([alert("B")], headers=traceparent("e"))
        self.assertIsNone(self.sink.wait(1, name="B", alive=[am])[0].headers["traceparent"])
        am.stop()
        self.assertEqual({s["trace"] for s in collector.spans()}, {"a" * 32, "b" * 32})

    def test_nobody_waits_for_a_collector_that_is_away(self):
        am = self.start(f"endpoint: '127.0.0.1:{free_port()}', sampling_fraction: 1")
        am.post_alerts([alert("A")])
        self.sink.wait(1, alive=[am])
        wait_for("a complaint", lambda: "cannot export traces" in am.log(), alive=[am])
        am.stop()
        self.assertEqual(am.log().count("cannot export traces"), 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
