# SPDX-License-Identifier: Apache-2.0
"""What Alertmanager's pages state is true of everything that they state it for."""

import json
import subprocess
import unittest
from datetime import datetime, timedelta, timezone

from harness import alert, am_config, request, under_load, wait_for
from night import PageTest, silence

FAST = ["--cluster.settle-timeout=1s", "--cluster.probe-interval=500ms", "--cluster.probe-timeout=250ms"]
PLAIN = "route: {receiver: team}\nreceivers: [{name: team}]\n"


class ThreePeers(PageTest):
    def setUp(self):
        super().setUp()
        self.peers = [self.world.alertmanager(f"{self._testMethodName.split('_')[1]}-{i}", PLAIN, flags=FAST) for i in (1, 2, 3)]
        for am in self.peers:
            am.introduce(self.peers)
            am.start()
        self.addCleanup(self.world.stop_all)
        self.go("peers")
        self.page.wait_text("All 3 peers agree")

    def go(self, page):
        self.page.go(f"http://{self.peers[0].address}/#/{page}")

    def test_killed_peer_is_named(self):
        dead = self.peers[2]
        dead.kill()
        self.page.wait("document.querySelectorAll('.members th[scope=col]').length === 2")
        self.page.wait_text("cannot be reached")
        self.assertIn(f"{dead.name} ({dead.gossip}) is missing", self.page.text(".verdict h2"))
        self.assertNotIn("This peer cannot", self.page.text())
        self.page.check_barriers()

    def test_stopped_peer_is_missing_until_it_returns(self):
        stopped = self.peers[2]
        stopped.stop()
        self.page.wait("document.querySelectorAll('.members th[scope=col]').length === 2")
        self.assertIn(f"{stopped.name} ({stopped.gossip}) is missing", self.page.text(".verdict h2"))
        self.page.wait_text("It was shut down", ".verdict")
        self.assertEqual(self.peers[0].get("/api/v2/troubles").json(), [])  # a rollout must raise no alert
        stopped.start()
        self.page.wait_text("All 3 peers agree")

    def test_status_points_to_other_peers(self):
        _, broken, edited = self.peers
        self.go("status")
        self.page.wait_text(edited.name)
        self.assertNotIn("See Peers", self.page.text())
        self.world.write(broken.name + ".yml", "route: [")
        self.assertEqual(request("POST", broken.address, "/-/reload").status, 500)
        self.page.wait_text(broken.name + " reports a health problem")
        self.page.wait_text("The last reload failed")
        self.world.write(edited.name + ".yml", PLAIN.replace("team", "other"))
        self.assertEqual(request("POST", edited.address, "/-/reload").status, 200)
        self.page.wait_text(edited.name + " differs in configuration")
        self.page.check_barriers()
        self.page.click("See Peers")
        self.page.wait_text("Health problems that each peer reports")


class OnePeer(PageTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.sink = cls.world.sink()
        today = datetime.now(timezone.utc).replace(hour=0, minute=0, second=0, microsecond=0)
        cls.freeze_ends = today + timedelta(days=3)
        days = [(today + timedelta(days=i)).strftime("%A").lower() for i in range(3)]
        receivers = {name: {"name": name, "webhook_configs": [{"url": cls.sink.url(name)}]}
                     for name in ("team", "ann", "bob", "boss")}
        receivers["ann"]["fallback"] = {"receiver": "boss", "after": "7m"}
        cls.am = cls.world.alertmanager("one", json.dumps({
            "route": {"receiver": "team", "group_by": ["alertname"], "group_wait": "0s", "routes": [
                {"matchers": ["alertname=Rota"], "receiver": "bob", "mute_time_intervals": ["freeze"], "continue": True},
                {"matchers": ["alertname=Rota"], "receiver": "ann", "continue": True},
                {"matchers": ["alertname=Rota"], "receiver": "boss", "escalation": True, "group_wait": "1h"},
                {"matchers": ["alertname=Frozen"], "mute_time_intervals": ["freeze"]},
                {"matchers": ["alertname=Pod"], "group_by": ["namespace"]}]},
            "receivers": list(receivers.values()),
            "inhibit_rules": [{"source_matchers": ["alertname=Power"], "target_matchers": ["rack=r1"]}],
            "time_intervals": [{"name": "freeze", "time_intervals": [{"weekdays": days}]}]}), cluster=False).start()

    def open_card(self, name):
        self.page.go(f"http://{self.am.address}/#/alerts?silenced=true&inhibited=true&muted=true&filter={{alertname={name}}}")
        self.page.wait_text(name, ".card")

    def first_answer(self, query):
        return self.am.get("/api/v2/why?filter=" + query).json()["alerts"][0]["destinations"][0]

    def test_one_silence_is_not_stated_for_inhibited_alerts(self):
        silence(self.am, "new disk", host="a")
        self.am.post_alerts([alert("Power"), alert("Mixed", host="a", severity="critical"),
                             *(alert("Mixed", host=host, rack="r1") for host in "bcdef")])
        self.open_card("Mixed")
        self.assertIn("1 silenced, 5 inhibited", self.page.text(".card .head"))
        self.page.check_barriers()
        self.page.click("Why")
        self.page.wait_text("None of the 6 alerts is in a worse state", ".verdict")

    def test_alike_alerts_are_counted_beyond_those_listed(self):
        silence(self.am, "upgrade", alertname="Many")
        self.am.post_alerts([alert("Many", host=str(i)) for i in range(30)])
        self.open_card("Many")
        self.page.click("Why")
        self.page.wait_text("alerts", ".verdict")
        self.assertIn("For all 30 alerts", self.page.text(".verdict"))

    def lists_of_one_silenced_host(self):
        """Opens each list that shows only db-7 of a group of 24 hosts."""
        silence(self.am, "new disk", by="sam", host="db-7")
        self.am.post_alerts([alert("Disk", host=f"db-{i}") for i in range(1, 25)])
        for query in ("filter={host=db-7}", "search=db-7"):
            self.page.go("about:blank")
            self.page.go(f"http://{self.am.address}/#/alerts?silenced=true&{query}")
            self.page.wait_text("1 alert in 1 group", ".bar")
            yield

    def test_the_copied_link_keeps_the_filter_of_the_list(self):
        for _ in self.lists_of_one_silenced_host():
            self.page.evaluate("addEventListener('copy', (e) => { window.copied = e.clipboardData.getData('text/plain'); })")
            self.page.click("Copy link")
            self.assertIn("db-7", self.page.evaluate("copied"))

    def test_why_keeps_the_filter_of_the_list(self):
        for _ in self.lists_of_one_silenced_host():
            self.page.click("Why")
            self.page.wait_text("sam", ".verdict")
            self.assertEqual(self.page.text("h1"), "Disk → team")
            self.page.check_barriers()
            self.page.click("Show all")
            self.page.wait_text("24 alerts", ".verdict")

    def test_why_of_a_silenced_alert_does_not_answer_for_its_failing_group(self):
        self.sink.answers["/hook/pager"] = 503
        am = self.world.alertmanager("pager", am_config(self.sink.url("pager"), group_wait="0s"), cluster=False).start()
        self.addCleanup(am.stop)
        self.addCleanup(self.sink.answers.pop, "/hook/pager")  # before the server stops, which would retry
        silence(am, "new disk", by="sam", host="db-7")
        am.post_alerts([alert("DiskFull", host=f"db-{i}") for i in range(1, 25)])
        wait_for("the failure", lambda: "status code 503" in am.get("/api/v2/pages/failures").text)
        self.page.go(f"http://{am.address}/#/alerts?silenced=true&filter={{host=db-7}}")
        self.page.click("Why")
        self.page.wait_text("What comes next")
        self.assertIn("Silenced by sam", self.page.text(".verdict"))

    def test_why_keeps_the_severity_and_the_states_of_the_list(self):
        silence(self.am, "new fan", by="sam", alertname="Fan", host="a")
        self.am.post_alerts([alert("Fan", host="a", severity="critical"), alert("Fan", host="b", severity="info"),
                             alert("Fan", host="c", severity="info", rack="r1"), alert("Power")])
        for query, reason, text in (("silenced=true&inhibited=true&severity=critical", "Silenced by sam", "only critical"),
                                    ("inhibited=true&active=false", "Inhibited by", "not silenced or muted or active")):
            self.page.go(f"http://{self.am.address}/#/alerts?filter={{alertname=Fan}}&{query}")
            self.page.wait_text("1 alert in 1 group", ".bar")
            self.page.click("Why")
            self.page.wait_text("What comes next")
            self.assertIn(reason, self.page.text(".verdict"))
            self.assertRegex(self.page.text(), "The answers are for 1 of 3 alerts, because of the filter .*" + text)

    def test_why_lists_a_rare_reason_among_many_alerts(self):
        silence(self.am, "upgrade", alertname="Rare", rack="r2")
        self.am.post_alerts([alert("Power"), *(alert("Rare", host=str(i), rack="r1" if i == 25 else "r2") for i in range(200))])
        answers = self.am.get("/api/v2/why?filter=alertname=Rare").json()
        self.assertEqual((answers["total"], len(answers["alerts"])), (200, 20))
        self.assertEqual([a["labels"]["host"] for a in answers["alerts"] if "inhibitedBy" in a["destinations"][0]], ["25"])

    def test_the_later_end_counts(self):
        silence(self.am, "brief", alertname="Frozen")
        self.am.post_alerts([alert("Frozen", host="a"), alert("Frozen", host="b", rack="r1"), alert("Power")])
        self.assertEqual(datetime.fromisoformat(self.first_answer("alertname=Frozen&filter=host=a")["until"]), self.freeze_ends)
        self.assertNotIn("until", self.first_answer("alertname=Frozen&filter=host=b"))  # nobody knows when an inhibition ends
        self.page.go(f"http://{self.am.address}/#/alerts?silenced=true&muted=true&filter={{alertname=Frozen}}")
        self.page.wait("/Silenced by ann until .* Muted during freeze/.test(document.querySelector('.card .head').innerText)")

    def test_a_rotation_begins_with_who_was_notified(self):
        self.am.post_alerts([alert("Rota", host="a"), alert("Rota", host="b")])
        wait_for("the page", lambda: self.am.get("/api/v2/why?filter=alertname=Rota").text.count('"sent"') == 2)
        why = subprocess.check_output([self.world.program("amtool"), f"--alertmanager.url=http://{self.am.address}",
                                       "why", "Rota"], text=True, timeout=under_load(30))
        self.assertIn("ann was notified", why.splitlines()[0])
        self.open_card("Rota")
        self.page.click("Details", ".row")
        self.page.wait_text("ann was notified")
        self.page.click("webhook[0]", ".answers")  # this link has all labels of one alert
        self.page.wait_text("2 of 2 alerts delivered")
        self.assertRegex(self.page.text(".verdict"), r"(?s)^ann was notified.*For all 2 alerts")

    def test_the_link_of_a_group_that_lacks_its_label(self):
        self.am.post_alerts([alert("Pod", host="bare"), alert("Pod", namespace="shop"), alert("Power")])
        self.open_card("Pod")
        self.page.evaluate("addEventListener('copy', (e) => { window.copied = e.clipboardData.getData('text/plain'); })")
        self.page.click("Copy link", ".card", having="bare")
        self.page.go(self.page.evaluate("copied"))
        self.page.wait_text("to team", ".bar")
        self.page.reload()  # the list from before the link is gone then
        self.page.wait_text(" in ", ".bar")
        self.assertIn("1 alert in 1 group", self.page.text(".bar"))
        self.page.wait_text("host=bare")

    def open_routes(self, name, **timers):
        am = self.world.alertmanager(name, am_config(self.sink.url(name), **timers), cluster=False).start()
        self.addCleanup(am.stop)
        self.page.go(f"http://{am.address}/#/routes?filter=%7Bteam%3D%22db%22%7D")
        self.page.wait_text("Routed to")

    def test_routes_states_the_repeats_of_the_dispatcher(self):
        self.open_routes("timers", group_interval="30s", repeat_interval="40s")
        self.page.wait_text("every 1 min, unless acknowledged")

    def test_routes_states_the_groups_of_the_dispatcher(self):
        self.open_routes("grouping")
        self.page.wait_text("There is one group for each alertname.")
        self.page.click("Latest notifications")
        self.page.wait("location.hash.startsWith('#/history') && location.hash.includes('receiver=')")

    def test_routes_shows_the_fallback_and_how_to_test(self):
        self.page.go(f"http://{self.am.address}/#/routes?filter={{alertname=Rota}}")
        self.page.wait_text("Routed to")
        for text in "falls back to boss", "boss, if ann has not accepted the alert within 7 min", "--web.enable-receiver-tests":
            self.assertIn(text, self.page.text())
        self.page.check_barriers()


if __name__ == "__main__":
    unittest.main()
