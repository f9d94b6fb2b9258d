# SPDX-License-Identifier: Apache-2.0
"""What somebody hears who asks why he was told, or was not: GET /api/v2/why, /api/v2/decisions and `amtool why`."""

import json
import subprocess
import threading
import unittest

from harness import World, alert, request, wait_for
from on_call import OnCall

CONFIG = """\
route: {{receiver: team, group_by: [alertname], group_wait: 200ms, group_interval: 1s, repeat_interval: 4h}}
receivers:
- name: team
  webhook_configs: [{{url: '{url}'}}]
"""
FLAGS = ["--cluster.settle-timeout=5s", "--cluster.peer-timeout=3s"]


class Why(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()

    def start(self, name, **options):
        return self.world.alertmanager(name, CONFIG.format(url=self.sink.url(name)), **options).start()

    def amtool(self, am, *args):
        run = subprocess.run([self.world.program("amtool"), "--alertmanager.url=http://" + am.address, *args],
                             capture_output=True, encoding="utf-8", timeout=60, check=False)
        self.assertEqual((run.returncode, run.stderr), (0, ""))
        return run.stdout

    def decisions(self, am, *args):
        """Of the only group that fits: what was decided, oldest first."""
        groups = json.loads(self.amtool(am, "-o", "json", "why", *args))
        self.assertLessEqual(len(groups), 1)
        return groups[0]["decisions"] if groups else []

    def wait_for_decision(self, am, kind, *args):
        return wait_for(f"{am.name} to say '{kind}'", lambda: [
            d for d in self.decisions(am, *args) if d["decision"] == kind], alive=[am])[-1]

    def test_each_member_says_its_part(self):
        may_respond = threading.Event()
        self.addCleanup(may_respond.set)
        self.sink = self.world.sink(on_message=lambda _: may_respond.wait())
        a = self.start("a", flags=FLAGS)
        b = self.start("b", flags=FLAGS, peers=[a])
        for am in (a, b):
            wait_for("the cluster to settle", lambda am=am: am.is_settled(2), alive=[a, b])
        firing = [alert("Disk", instance="1"), alert("Disk", instance="2")]
        a.post_alerts(firing)
        self.sink.wait(1, alive=[a, b])
        b.post_alerts(firing)
        wait_for("b to flush before a has a log entry", lambda: b.metric("tocsin_claims_waited_for_total"), alive=[a, b])
        may_respond.set()
        told = self.wait_for_decision(a, "told", "Disk", "instance=1")
        self.assertEqual((told["reason"], told["member"], told["firing"], told["attempts"]),
                         ("first notification", "a", 2, 1))
        heard = self.wait_for_decision(b, "told by another member", "Disk")
        self.assertNotIn("member", heard)  # the log does not say who
        self.assertEqual(heard["firing"], 2)
        self.world.stop_all()

    def test_a_repetition_is_suspected(self):
        """Two that do not know each other tell the same, and meet."""
        flags = [FLAGS[0], "--cluster.peer-timeout=1h"]  # only a repetition within the peers' waits is suspected
        a, b = (self.start(name, flags=flags) for name in "ab")
        a.post_alerts([alert("Disk")])
        self.sink.wait(1, peer="a", alive=[a, b])
        b.post_alerts([alert("Disk")])
        self.sink.wait(1, peer="b", alive=[a, b])
        self.start("c", flags=flags, peers=[a, b])
        name = "tocsin_notifications_suspected_duplicates_total"
        wait_for("the first one to suspect it", lambda: a.metric(name) == 1, alive=[a, b])
        self.assertEqual(b.metric(name), 0)
        self.world.stop_all()

    def test_failures_and_silences(self):
        am = self.start("am", cluster=False)
        self.sink.answers["/hook/am"] = 503
        am.post_alerts([alert("Disk")])
        failed = self.wait_for_decision(am, "failed")
        self.assertIn("503", failed["error"])
        self.assertNotIn(self.sink.address, failed["error"])  # the URL is a secret
        self.sink.answers["/hook/am"] = 200
        self.assertGreater(self.wait_for_decision(am, "told")["attempts"], 1)
        self.amtool(am, "silence", "add", "-a", "me", "-c", "planned", "team=x")
        am.post_alerts([alert("Load", team="x")])
        self.assertEqual(self.wait_for_decision(am, "muted", "Load")["meaning"], "Muted: 1 by silence.")
        self.assertEqual(self.decisions(am, "Other"), [])
        table = self.amtool(am, "why", "-r", "te.*", "Disk")
        self.assertRegex(table, r'team +alertname="Disk" +The notification failed and will be retried\. .*503')
        self.assertRegex(table, r'team +alertname="Disk" +Notified \(first notification\): 1 firing; '
                                r'it took \d+ attempts in this flush\.')
        self.assertEqual(request("GET", am.address, "/api/v2/decisions?filter=x").status, 400)
        self.world.stop_all()


class Answers(OnCall):
    amtool = Why.amtool

    def slow(self, **more):
        """Each group is flushed only once."""
        return self.config(repeat="4h", escalate_after="1h", **more).replace('"1s"', '"1h"')

    def headline(self, am, text, *args):
        return wait_for(text, lambda: text in (out := self.amtool(am, "why", *args)).splitlines()[0] and out, alive=[am])

    def test_alerts_of_one_group_are_told_apart_on_each_peer(self):
        a, *_ = peers = self.cluster("abc", self.slow())
        self.fire(a, "h1", name="Disk")
        self.fire(a, "h0", name="Load")
        for am in peers:
            self.assertNotIn("Load", self.headline(am, 'Disk{host="h1"}: team was notified at 2', "host=h1"))
        self.silence(a, "h3")
        self.fire(a, "h2", "h3", name="Disk")
        for am in peers:
            self.headline(am, 'Disk{host="h2"}: team is waiting until 2', "Disk")
            self.headline(am, "Silenced by ann: planned", "host=h3")
            self.assertNotIn("otified", self.headline(am, "Unknown", "Disk", "host=h9"))
        self.resolve(a, "h1", "h2")
        self.headline(a, "The alert has resolved, which", "host=h1")
        self.headline(a, "team is owed no page", "host=h2")

    def test_the_worst_alerts_are_listed(self):
        am = self.single(self.slow())
        self.silence(am, "h.*")
        self.fire(am, *(f"h{i}" for i in range(2500)), name="Disk")
        self.sink.answers["/hook/team"] = 503
        self.fire(am, "last", name="Load")
        self.assertIn("and 2481 more", self.headline(am, 'Load{host="last"}: team has been failing since 2'))
        self.sink.answers["/hook/team"] = 200
        self.headline(am, "team was notified", "Load")
        for query in "filter=x", "fingerprint=x":
            self.assertEqual(am.get("/api/v2/why?" + query).status, 400)

    def test_an_escalation_waits_until_it_is_acknowledged(self):
        am = self.single(self.slow())
        self.fire(am, "h1")
        self.headline(am, "boss (escalation) is waiting until 2", "Down", "-r", "boss")
        self.assertIn("boss (escalation) is waiting until 2", self.headline(am, "team was notified", "Down"))
        self.acknowledge(am, "h1")
        self.assertRegex(self.headline(am, "team was notified", "Down"), r"is not needed until .* Acknowledged by on-call")

    def test_a_muted_route_counts_unless_another_has_its_receiver(self):
        am = self.single(self.slow(routes=[{"mute_time_intervals": ["always"], "continue": True}, {"matchers": ["host=h1"]}],
                                   time_intervals=[{"name": "always", "time_intervals": [{"weekdays": ["sunday:saturday"]}]}]))
        self.fire(am, "h1", "h2", name="Disk")
        self.headline(am, "team was notified", "host=h1")
        self.headline(am, "team is not notified. Muted during always", "host=h2")

    def test_a_resolved_alert_that_is_still_owed(self):
        config = json.loads(self.config())
        config["receivers"][0]["fallback"] = {"receiver": "boss", "after": "1h"}
        am = self.single(json.dumps(config))
        self.sink.answers["/hook/team"] = 503
        self.fire(am, "h1", name="Disk")
        self.headline(am, "boss (fallback) is waiting until", "-r", "boss")
        self.resolve(am, "h1")
        self.assertIn("boss (fallback) is waiting until", self.headline(am, "team has been failing"))

    def test_an_alert_that_was_only_counted(self):
        am = self.single(self.slow().replace('"url"', '"max_alerts": 1, "url"'))
        self.fire(am, "h1", "h2", name="Disk")
        self.headline(am, "only counted this alert", "host=h2")
        self.assertNotIn("only counted", self.headline(am, "was notified", "host=h1"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
