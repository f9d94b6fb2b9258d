# SPDX-License-Identifier: Apache-2.0
"""What the card, Why and the report state about notifications is what the receivers get. sim/screens draws random cases."""

import json
import os
import socket
import subprocess
import threading
import time
import unittest
from datetime import UTC, datetime, timedelta
from urllib.parse import quote

import history_journal
from harness import alert, am_config, request, rfc3339, wait_for
from night import PageTest, silence

MINUTE_NS = 60 * 10**9


class Deliveries(PageTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.sink = cls.world.sink()

    def config(self, *routes, team=("team",), **options):
        receivers = [{"name": name, "webhook_configs": [{"url": self.sink.url(hook), **options} for hook in hooks]}
                     for name, hooks in {"team": team, "lead": ["lead"]}.items()]
        route = {"receiver": "team", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1s", "routes": routes}
        return json.dumps({"route": route, "receivers": receivers})

    def alertmanager(self, name, config):
        am = self.world.alertmanager(name, config, cluster=False)
        self.addCleanup(am.stop)
        return am

    def answer(self, am, receiver):
        return am.get(f"/api/v2/why?receiver={receiver}").json()["alerts"][0]["destinations"][0]

    def after_an_expired_acknowledgement(self, name):
        """Returns a server whose alert had escalated before it was acknowledged, and whose reminder has been sent."""
        def escalating_after(wait):
            return self.config({"continue": True}, {"receiver": "lead", "escalation": True, "group_wait": wait})

        am = self.alertmanager(name, escalating_after("1s")).start()
        down = alert(name)
        am.post_alerts([down])
        self.sink.wait(1, name=name, peer="lead")
        self.world.write(am.name + ".yml", escalating_after("1h"))  # so that the second wait does not run out
        self.assertEqual(request("POST", am.address, "/-/reload").status, 200)
        acknowledgement = {"alerts": [down], "createdBy": "ana", "duration": "3s"}
        self.assertEqual(request("POST", am.address, "/api/v2/acknowledgements", acknowledgement).status, 200)
        reminder = self.sink.wait(2, name=name, peer="team")[1]
        self.assertEqual(reminder.body["notification_reason"], "repeat interval elapsed")
        return am

    def test_the_card_announces_the_second_escalation(self):
        am = self.after_an_expired_acknowledgement("Again")
        self.page.go(f"http://{am.address}/#/alerts")
        self.page.wait("/escalates in (1 h|\\d\\d min) to lead/.test(document.querySelector('.card')?.innerText)")
        self.page.check_barriers()

    def test_a_reminder_is_named(self):
        am = self.after_an_expired_acknowledgement("Down")
        self.page.go(f"http://{am.address}/#/alerts")
        self.page.click("Why")
        self.page.wait_text("Notified (reminder)")
        self.page.go(f"http://{am.address}/#/history")
        self.page.wait_text("reminder")

    def test_why_states_no_notification_that_was_not_sent(self):
        am = self.alertmanager("unsent", self.config(send_resolved=False)).start()
        brief = alert("Brief")
        am.post_alerts([brief])
        self.sink.wait(1, name="Brief")
        self.page.go(f"http://{am.address}/#/alerts")
        self.page.click("Why")
        self.page.wait_text("Last notification to team")
        am.post_alerts([{**brief, "endsAt": rfc3339()}])
        self.page.wait_text("send_resolved is off")
        self.assertNotIn("1 resolved", self.page.text())
        self.page.check_barriers()

    def test_why_of_a_new_group_blames_no_restart(self):
        am = self.alertmanager("new", self.config({"group_wait": "1h"})).start()
        am.post_alerts([alert("New")])
        self.page.go(f"http://{am.address}/#/alerts")
        self.page.click("Why")
        self.page.wait_text("No decision is recorded yet")

    def test_a_wait_that_ends_in_a_time_interval_lasts_until_that_is_over(self):
        begins = (datetime.now(UTC) + timedelta(days=2)).replace(hour=0, minute=0, second=0, microsecond=0)
        wait = f"{(begins + timedelta(hours=1) - datetime.now(UTC)).total_seconds():.0f}s"
        config = json.loads(self.config({"continue": True}, {"receiver": "lead", "escalation": True, "group_wait": wait,
                                                             "mute_time_intervals": ["holiday"]}))
        config["time_intervals"] = [{"name": "holiday", "time_intervals": [{"weekdays": [f"{begins:%A}".lower()]}]}]
        am = self.alertmanager("holiday", json.dumps(config)).start()
        am.post_alerts([alert("Holiday")])
        self.sink.wait(1, name="Holiday")
        ends = begins + timedelta(days=1)

        def announced():
            return [route.get("dueAt") for route in am.get("/api/v2/pages/alerts").json()["items"][0]["routes"]]

        wait_for("the card's time", lambda: announced() == [None, ends.timestamp() * 1000])
        self.assertEqual(datetime.fromisoformat(self.answer(am, "lead")["until"]), ends)

    def test_a_pending_silence_makes_the_cards_time_only_the_earliest(self):
        config = self.config({"continue": True}, {"receiver": "lead", "escalation": True, "group_wait": "1h"})
        am = self.alertmanager("pending", config).start()
        silence(am, "planned", starts_in=1800, alertname="Planned")
        am.post_alerts([alert("Planned")])
        self.page.go(f"http://{am.address}/#/alerts")
        self.page.wait_text("or later to lead", ".card")
        self.page.go(f"http://{am.address}/#/why?route={quote(self.answer(am, 'lead')['route'])}&filter={{alertname=Planned}}")
        self.page.wait_text("or later, because of a silence")

    def test_a_restarted_peer_announces_the_stored_escalation_before_the_cluster_has_settled(self):
        def due_at(am):
            cards = am.get("/api/v2/pages/alerts").json()["items"]
            return cards and cards[0]["routes"][-1].get("dueAt")

        config = self.config({"continue": True}, {"receiver": "lead", "escalation": True, "group_wait": "1h"})
        am = self.world.alertmanager("restarted", config, flags=["--cluster.settle-timeout=1s"]).start()
        self.addCleanup(am.stop)
        am.post_alerts([alert("Stored", 7200)])
        self.sink.wait(1, name="Stored")
        wait_for("three seconds of the wait", lambda: due_at(am) / 1000 < time.time() + 3597)
        before = due_at(am)
        am.stop()
        am.start()
        self.assertAlmostEqual(wait_for("the card", lambda: due_at(am)), before, delta=1000)

    def test_a_pager_that_never_responds_is_failing(self):
        pager = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        am = self.alertmanager("hanging", am_config(f"http://127.0.0.1:{pager.getsockname()[1]}", group_wait="0s")).start()
        self.addCleanup(pager.close)  # before the server stops, which would await the response
        am.post_alerts([alert("Hanging")])
        self.page.go(f"http://{am.address}/#/alerts")
        self.page.wait_text("not notified yet", ".card")
        wait_for("the request to hang", lambda: "hangs" in am.get("/api/v2/pages/failures").text)
        self.page.wait_text("failing since", ".card")
        self.page.wait_text("1 integration failing", "header")
        self.page.click("Why")
        self.page.wait_text("the request hangs", ".verdict")
        self.page.go(f"http://{am.address}/#/routes?filter={{alertname=Hanging}}")
        self.page.wait_text("Routed to", ".verdict")
        self.page.wait_text("the request hangs", ".verdict")

    def test_a_delay_counts_from_the_request_that_got_no_response(self):
        def second_only(_):
            if not asked.is_set():
                asked.set()
                retried.wait(60)
            retried.set()
            return 200

        asked, retried = threading.Event(), threading.Event()
        self.sink.answers["/hook/silent"] = second_only
        am = self.alertmanager("delayed", self.config(team=["silent"], timeout="2s")).start()
        am.post_alerts([alert("Delayed")])
        self.page.go(f"http://{am.address}/#/history")
        self.page.wait_text("Delayed to team")
        failure = am.get("/api/v2/history?kind=failed").json()["events"][0]
        began_at, ended_at = (datetime.fromisoformat(failure[name]) for name in ("time", "lastAttemptAt"))
        self.assertGreater(ended_at - began_at, timedelta(seconds=1.9))

    def test_a_slow_duplicate_of_a_delivered_page_is_no_failure(self):
        def first_only(_):
            if arrivals.acquire(blocking=False):
                duplicated.wait(60)
                return 200
            duplicated.set()
            return "never"

        arrivals, duplicated, sink = threading.Semaphore(1), threading.Event(), self.world.sink()
        sink.answers["/hook/team"] = first_only
        config, flags = am_config(sink.url("team"), group_wait="0s"), ["--cluster.settle-timeout=1s", "--cluster.peer-timeout=1s"]
        first = self.world.alertmanager("quick", config, flags=flags).start()
        second = self.world.alertmanager("second-try", config, [first], flags=flags).start()
        for am in first, second:
            self.addCleanup(am.kill)
            wait_for("the cluster", lambda am=am: am.is_settled(2))
        first.post_alerts([alert("Slow")])
        sink.wait(1, name="Slow")
        self.page.go(f"http://{first.address}/#/alerts")
        self.page.wait("/notified ([2-9][0-9] s|[0-9]+ min) ago/.test(document.querySelector('.card')?.innerText)")
        self.assertNotIn("hangs", first.get("/api/v2/pages/failures").text)

    def open_without_the_peers_failures(self, am):
        self.page.call("Network.enable")
        self.page.call("Network.setBlockedURLs", {"urls": ["*pages/failures*"]})
        self.page.go(f"http://{am.address}/#/alerts")
        self.page.wait_text("team", ".card")

    def test_a_card_comes_with_the_failures_of_its_own_peer(self):
        self.sink.answers["/hook/refusing"] = 400
        am = self.alertmanager("refused", self.config(team=["refusing"])).start()
        am.post_alerts([alert("Refused")])
        wait_for("the failure", lambda: "status code 400" in am.get("/api/v2/pages/failures").text)
        self.open_without_the_peers_failures(am)
        self.assertRegex(self.page.text(".card"), r"failing since .*status code 400")
        self.assertNotIn("not notified", self.page.text(".card"))

    def test_a_card_says_that_the_failures_of_other_peers_are_not_known_yet(self):
        config, flags = self.config({"group_wait": "1h"}), ["--cluster.settle-timeout=1s"]
        first = self.world.alertmanager("first", config, flags=flags).start()
        self.addCleanup(first.stop)
        second = self.world.alertmanager("second", config, [first], flags=flags).start()
        self.addCleanup(second.stop)
        wait_for("the cluster", lambda: first.is_settled(2))
        first.post_alerts([alert("Unknown")])
        self.open_without_the_peers_failures(first)
        self.assertIn("asking the peers for failures", self.page.text(".card"))
        self.page.call("Network.setBlockedURLs", {"urls": []})
        self.page.wait_text("not notified yet", ".card")

    def test_a_silence_that_follows_another_counts(self):
        am = self.alertmanager("chain", self.config()).start()
        silence(am, "first", alertname="Chain")
        second = silence(am, "second", starts_in=8000, alertname="Chain")
        am.post_alerts([alert("Chain")])
        self.assertEqual(datetime.fromisoformat(self.answer(am, "team")["until"]),
                         datetime.fromisoformat(am.get(f"/api/v2/silence/{second}").json()["endsAt"]))

    def test_why_and_the_history_say_how_many_alerts_were_only_counted(self):
        am = self.alertmanager("short", self.config({"group_wait": "1s"}, max_alerts=2)).start()
        am.post_alerts([alert("Short", host=host) for host in "abcde"])
        self.sink.wait(1, name="Short")
        self.page.go(f"http://{am.address}/#/alerts")
        self.page.click("Why")
        self.page.wait_text("3 of them only counted")
        self.page.go(f"http://{am.address}/#/history")
        self.page.wait_text("5 firing · 3 of them only counted")
        amtool = [self.world.program("amtool"), f"--alertmanager.url=http://{am.address}", "history"]
        self.assertIn("3 of them only counted", subprocess.check_output(amtool, text=True))

    def test_an_alert_without_a_start_has_fired_since_its_arrival(self):
        am = self.alertmanager("startless", self.config()).start()
        am.post_alerts([{"labels": {"alertname": "Startless"}, "endsAt": rfc3339(3600)}])
        self.page.go(f"http://{am.address}/#/alerts")
        self.page.wait("/^[1-9]/.test(document.querySelector('.card .when')?.innerText)")
        self.page.evaluate("localStorage.defaultCreator = 'ann'")
        self.page.click("Acknowledge 1 h")
        wait_for("the acknowledgement", lambda: am.get("/api/v2/acknowledgements").json())

    def test_the_history_says_when_a_rejected_notification_is_retried(self):
        self.sink.answers["/hook/rejecting"] = 400
        am = self.alertmanager("rejected", self.config(team=["rejecting"])).start()
        am.post_alerts([alert("Rejected")])
        self.page.go(f"http://{am.address}/#/history")
        self.page.wait_text("not retried before the next flush")

    def test_the_history_says_when_a_planned_silence_begins(self):
        am = self.alertmanager("planning", self.config()).start()
        silence(am, "maintenance", starts_in=8000, alertname="Later")
        self.page.go(f"http://{am.address}/#/history")
        self.page.wait_text("Silence saved")
        self.assertRegex(self.page.text(".event"), "from .* until ")

    def test_the_successor_of_a_deleted_integration_is_not_failing(self):
        self.sink.answers["/hook/dead"] = 503
        am = self.alertmanager("deleted", self.config(team=["dead", "alive"])).start()
        am.post_alerts([alert("Deleted")])
        wait_for("the failure", lambda: "webhook[0]" in am.get("/api/v2/troubles").text)
        self.world.write(am.name + ".yml", self.config(team=["alive"]))
        self.assertEqual(request("POST", am.address, "/-/reload").status, 200)
        self.assertEqual(am.get("/api/v2/troubles").json(), [])

    def test_a_late_integration_adds_no_page(self):
        config = self.config(team=["pager", "chat"])
        am = self.alertmanager("punctual", config).start()
        am.post_alerts([alert("Late")])
        wait_for("both deliveries", lambda: len(am.get("/api/v2/history?kind=delivered").json()["events"]) == 2)
        deliveries = [e for e in history_journal.read(am) if e.kind == history_journal.DELIVERED]

        late = self.alertmanager("late", config)
        os.makedirs(late.data, exist_ok=True)
        history_journal.write(late, [e.moved(lambda at, by=minutes * MINUTE_NS: at - by)
                                     for e, minutes in zip(deliveries, (20, 6), strict=True)])
        late.start()
        self.page.go(f"http://{late.address}/#/history?view=noisiest")
        self.page.wait_text("Pages")
        row = self.page.evaluate("[...document.querySelector('tbody tr').cells].map((cell) => cell.innerText)")
        titles = self.page.evaluate("[...document.querySelector('thead tr').cells].map((cell) => cell.innerText)")
        figures = dict(zip(titles, row, strict=True))
        self.assertEqual((figures["Pages"], figures["Delivered"]), ("1", "2"))


if __name__ == "__main__":
    unittest.main()
