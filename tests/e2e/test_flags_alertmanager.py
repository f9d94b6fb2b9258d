# SPDX-License-Identifier: Apache-2.0
"""The effects of the flags of a single Alertmanager; see flag_case.py."""

import concurrent.futures
import json
import re
import unittest

from flag_case import SOON, FlagCase, Mock
from harness import alert, am_config, holds, request, rfc3339


def post_silence(am, comment="planned"):
    return request("POST", am.address, "/api/v2/silences", {
        "matchers": [{"name": "a", "value": "b", "isRegex": False}], "createdBy": "ann", "comment": comment,
        "startsAt": rfc3339(), "endsAt": rfc3339(3600)})


class Flags(FlagCase):
    def alertmanager(self, *flags, group_wait="1h", **timers):
        self.sink = self.world.sink()
        config = am_config(self.sink.url("am"), group_wait=group_wait, **timers)
        return self.world.alertmanager(next(self.names), config, cluster=False, flags=flags)

    def test_silences_are_limited_logged_and_removed(self):
        am = self.alertmanager("--silences.max-silences=1", "--silences.max-silence-size-bytes=500", "--log.silences",
                               "--log.format=json", "--data.retention=1ms", "--data.maintenance-interval=200ms").start()
        self.assertIn("exceeded maximum size", post_silence(am, "x" * 500).text)
        silence = post_silence(am).json()["silenceID"]
        self.assertIn("exceeded maximum number", post_silence(am).text)
        self.assertTrue(any(silence in json.loads(line).values() for line in am.log().splitlines()), am.log())
        request("DELETE", am.address, f"/api/v2/silence/{silence}")
        self.until("its removal", lambda: am.get("/api/v2/silences").json() == [])

    def test_alerts_are_limited(self):
        am = self.alertmanager("--alerts.per-alertname-limit=2").start()
        am.post_alerts([alert("Many", host=host) for host in "abc"] + [alert("One")])
        self.assertCountEqual([a["labels"]["alertname"] for a in am.alerts()], ["Many", "Many", "One"])

    def test_resolved_alerts_are_dropped(self):
        am = self.alertmanager("--alerts.gc-interval=50ms", group_wait="0s").start()
        am.post_alerts([alert("Firing"), alert("Resolved", starts_in=-7200, ends_in=-3600)])
        self.until("the collection", lambda: am.metric("tocsin_alerts_stored") == 1)

    def test_an_old_alert_skips_group_wait(self):
        am = self.alertmanager("--dispatch.old-alerts-skip-wait").start()
        am.post_alerts([alert("Old", starts_in=-7200)])
        self.assertEqual(self.sink.wait(1, alive=[am])[0].body["externalURL"], f"http://{am.address}")

    def test_the_first_notification_is_delayed(self):
        am = self.alertmanager("--dispatch.start-delay=1h", group_wait="0s").start()
        am.post_alerts([alert("Early")])
        holds("no notification", lambda: not self.sink.attempts, 1)

    def test_the_page_after_a_silence_is_not_delayed(self):
        am = self.alertmanager("--dispatch.max-unmute-delay=0s", group_wait="0s", group_interval="1h").start()
        silence = post_silence(am).json()["silenceID"]
        am.post_alerts([alert("Muted", a="b")])
        holds("no notification", lambda: not self.sink.attempts, 1)
        request("DELETE", am.address, f"/api/v2/silence/{silence}")
        self.assertEqual(self.sink.wait(1, alive=[am])[0].status, "firing")

    def test_the_prefix_and_other_origins(self):
        am = self.alertmanager("--web.route-prefix=/inner", "--web.cors.origin=https://(a|b).example")
        am.prefix = "/inner"
        am.start()
        replies = [am.get("/api/v2/status", headers={"Origin": f"https://{site}.example"}) for site in "ac"]
        self.assertEqual([r.headers["Access-Control-Allow-Origin"] for r in replies], ["https://a.example", None])

    def test_a_slow_request_times_out(self):
        am = self.alertmanager("--web.timeout=100ms", "--web.enable-receiver-tests").start()
        self.sink.answers["/hook/am"] = "never"
        reply = request("POST", am.address, "/api/v2/receivers/test?receiver=team", [alert("A")])
        self.assertEqual((reply.status, reply.text), (503, "Exceeded configured timeout of 100ms.\n"))

    def test_concurrent_requests_are_rejected(self):
        am = self.alertmanager("--web.get-concurrency=1").start()
        am.post_alerts([alert("Many", host=str(i)) for i in range(1000)])  # a list that takes several turns of the loop
        clients = self.enterContext(concurrent.futures.ThreadPoolExecutor(4))
        self.until("a rejection", lambda: 503 in [r.status for r in clients.map(am.get, ["/api/v2/alerts"] * 4)])

    def test_the_memory_budget(self):
        am = self.alertmanager("--auto-gomemlimit.ratio=0.25")
        am.argv[:0] = ["env", "GOMEMLIMIT=1GiB"]
        self.assertEqual(am.start().metric("tocsin_memory_budget_bytes"), 256 << 20)

    def test_the_polls_of_a_shadow(self):
        source = Mock(self, [])
        self.world.write("http.yml", "authorization: {credentials: token}")
        self.alertmanager(f"--shadow.of={source.url}", "--shadow.http-config-file=http.yml",
                          "--shadow.poll-interval=100ms").start()
        self.assertEqual({r.headers["Authorization"] for r in self.requests(source, 10, seconds=SOON)}, {"Bearer token"})

    def test_the_version(self):
        output = self.output("alertmanager", "--version")
        self.assertRegex(output, "^alertmanager, version ")
        own = re.search(r"tocsin version: +([^,]+),", output)[1]
        self.assertRegex(self.alertmanager().start().log(), f"Starting Alertmanager.* tocsin={re.escape(own)}")


if __name__ == "__main__":
    unittest.main(verbosity=2)
