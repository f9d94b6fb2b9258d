# SPDX-License-Identifier: Apache-2.0
"""Alertmanager's pages show what the server has done, and their buttons do no more than was meant. All tests share one server."""

import json
import unittest
from typing import Any
from urllib.parse import quote

import browser
from harness import alert, request, rfc3339, wait_for
from night import PageTest, silence

HOUR = 3600


class UiFacts(PageTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.sink = cls.world.sink()
        cls.sink.answers["/hook/broken"] = 503
        hooks = {"team": {}, "broken": {}, "terse": {"send_resolved": False},
                 "phone": {"payload": {"link": "{{ .AckURL }}"}}}
        cls.am = cls.world.alertmanager("am", json.dumps({
            "route": {"receiver": "team", "group_by": ["alertname"], "group_wait": "0s", "routes": [
                {"matchers": ["alertname=Brief"], "group_wait": "1h"},
                *({"matchers": ["to=" + name], "receiver": name} for name in hooks)]},
            "receivers": [{"name": name, "webhook_configs": [{"url": cls.sink.url(name), **more}]}
                          for name, more in hooks.items()],
        }), cluster=False, flags=["--web.enable-receiver-tests"]).start()

    def go(self, address: str, name: str = "ann") -> None:
        self.page.go("about:blank")
        self.page.go(f"http://{self.am.address}/{address}")
        self.page.evaluate(f"localStorage.defaultCreator = '{name}'")

    def open_card(self, name: str) -> None:
        self.go(f"#/alerts?filter={{alertname={name}}}")
        self.page.wait_text("Copy link", ".card")

    def details(self, name: str) -> str:
        return "#/alerts/" + self.am.alerts("?filter=alertname=" + name)[0]["fingerprint"]

    def acknowledgers(self, name: str) -> list[str]:
        return [a["createdBy"] for a in self.am.get("/api/v2/acknowledgements?filter=alertname=" + name).json()]

    def save_silence(self, comment: str, *matchers: dict[str, Any]) -> None:
        body = {"matchers": matchers, "createdBy": "bob", "comment": comment, "startsAt": rfc3339(), "endsAt": rfc3339(HOUR)}
        self.assertEqual(request("POST", self.am.address, "/api/v2/silences", body).status, 200)

    def test_a_double_tap_presses_only_the_first_button(self) -> None:
        def tap(key: str, count: int) -> None:
            self.page.wait(f"""document.querySelector('[data-key={key}]')
                .dispatchEvent(new MouseEvent('click', {{ detail: {count}, bubbles: true, cancelable: true }})) || true""")

        self.am.post_alerts([alert("Tapped")])
        self.go(self.details("Tapped"))
        tap("a", 1)
        self.page.wait_text("Change…")
        tap("s", 2)
        self.assertFalse(self.page.evaluate("Boolean(document.querySelector('dialog[open]'))"))
        self.page.click("Silence")
        self.page.wait_text("New silence", "dialog")

    def test_a_long_summary_leaves_acknowledge_on_a_phones_first_screen(self) -> None:
        summary = "The disk is nearly full. " * 24 + "Amen."
        self.am.post_alerts([{**alert("Wordy", to="phone"), "annotations": {"summary": summary}}])
        link = wait_for("the link", lambda: next((m.body["link"] for m in list(self.sink.messages) if "link" in m.body), None))
        for address in "#/alerts?filter={alertname=Wordy}", self.details("Wordy"), "?" + link.partition("?")[2]:
            self.page.look(browser.NARROW)
            self.go(address)
            bottom = self.page.wait("""[...document.querySelectorAll('main button')]
                .find((e) => e.innerText.startsWith('Acknowledge')).getBoundingClientRect().bottom""")
            self.assertLess(bottom, 600, address)  # what a browser's bars leave of the screen
            self.page.click("Whole summary")
            self.page.wait_text("Amen.")
        self.page.check_barriers()

    def test_details_keeps_the_age_of_an_old_alert_when_it_resolves(self) -> None:
        old = alert("Old", starts_in=-7200)
        self.am.post_alerts([old])
        details = self.details("Old")
        self.am.post_alerts([{**old, "endsAt": rfc3339()}])
        self.go(details)
        self.page.wait_text("It fired for 2 h", ".verdict")
        self.assertIn("Those are its sender's times", self.page.text(".verdict"))

    def test_details_says_that_an_alert_ended_within_group_wait(self) -> None:
        alerts = [alert("Brief", starts_in=0), alert("Told", starts_in=0)]
        self.am.post_alerts(alerts)
        brief, told = self.details("Brief"), self.details("Told")
        wait_for("the delivery", lambda: self.am.get("/api/v2/history?kind=delivered&filter=alertname=Told").json()["events"])
        self.am.post_alerts([{**a, "endsAt": rfc3339()} for a in alerts])
        self.go(told)
        self.page.wait_text("It fired for", ".verdict")
        self.assertNotIn("No notification", self.page.text(".verdict"))
        self.go(brief)
        self.page.wait_text("It fired for", ".verdict")
        self.assertIn("No notification of this episode is recorded. It ended within group_wait (1 h)", self.page.text(".verdict"))
        self.page.check_barriers()

    def test_undoing_a_change_restores_no_acknowledgement_that_was_undone(self) -> None:
        firing = alert("Undone")
        self.am.post_alerts([firing])
        anas = request("POST", self.am.address, "/api/v2/acknowledgements", {"alerts": [firing], "createdBy": "ana"}).json()["id"]
        self.go(self.details("Undone"), "ben")
        self.page.click("Change…")
        self.page.click("Acknowledge", "dialog form")
        self.page.wait_text("acknowledged until", ".notices")
        reply = request("DELETE", self.am.address, f"/api/v2/acknowledgement/{anas}?createdBy=ana")
        self.assertEqual(self.acknowledgers("Undone"), ["ben"])
        self.page.click("Undo", ".notices")
        self.page.wait_gone("acknowledged until", ".notices")
        self.page.wait_gone("Waiting", ".notices")
        self.assertEqual(self.acknowledgers("Undone"), [])
        self.assertIn("does not return", self.page.text(".notices"))
        self.assertEqual((reply.status, reply.json()), (404, "a later acknowledgement has replaced this one, and stays"))

    def test_a_heartbeat_is_not_acknowledged_at_one_click(self) -> None:
        self.am.post_alerts([alert("Watchdog", severity="none", site="a"), alert("HeartbeatLag", severity="warning")])
        self.open_card("HeartbeatLag")
        self.assertIn("Acknowledge 1 h", self.page.text(".card"))
        for address in "#/alerts?filter={alertname=Watchdog}", self.details("Watchdog"):
            self.go(address)
            self.page.wait_text("Copy link")
            self.assertNotIn("Acknowledge 1 h", self.page.text())
        for button in "Comment…", "Silence":
            self.page.press("Escape")
            self.page.click(button)
            self.page.wait_text("looks like a heartbeat", "dialog")
        self.page.check_barriers()

    def test_the_history_finds_words_in_labels(self) -> None:
        self.am.post_alerts([alert("DiskFull", instance=f"{host}:9100") for host in ("db-1", "web-1")] + [alert("Bystander")])
        wait_for("the delivery", lambda: self.am.get("/api/v2/history?kind=delivered&filter=alertname=DiskFull").json()["events"])
        for typed, count in ("disk", 2), ("db-1", 1), ("DISK web", 1):
            self.go("#/history")
            self.page.wait_text("Bystander", ".timeline")
            self.page.fill("#history-filter", typed)
            self.page.press("Enter")
            self.page.wait_gone("Bystander", ".timeline")
            self.assertEqual(self.page.text(".timeline").count("still firing"), count, typed)
            self.assertIn("Delivered to team", self.page.text(".timeline"))
        self.page.check_barriers()
        self.page.reload()
        self.page.click("Noisiest")
        self.page.wait_text("DiskFull", ".noisiest")
        self.assertNotIn("Bystander", self.page.text(".noisiest"))

    def test_the_silences_filter_finds_a_regular_expression_that_covers_the_label(self) -> None:
        for comment, value in ("all databases", "db-.*"), ("all caches", "cache-.*"):
            self.save_silence(comment, {"name": "node", "value": value, "isRegex": True})
        silence(self.am, "one database", node="db-1:9100")
        self.go("#/silences?filter=" + quote("{node=db-1:9100}"))
        self.page.wait_text("one database")
        self.assertEqual([text in self.page.text() for text in ("all databases", "all caches")], [True, False])
        self.assertEqual([s["comment"] for s in self.am.get("/api/v2/silences?filter=node=db-1:9100").json()], ["one database"])

    def test_routes_is_not_green_for_a_failing_receiver(self) -> None:
        self.am.post_alerts([alert("Lost", to="broken")])
        wait_for("the failure", lambda: "503" in self.am.get("/api/v2/pages/failures").text)
        self.go("#/routes?filter={to=broken}")
        self.page.wait_text("Routed to broken")
        self.assertFalse(self.page.evaluate("Boolean(document.querySelector('.verdict .good'))"))
        self.page.wait_text("broken has been failing since", ".verdict")
        self.assertIn("the receiver is failing", self.page.text(".tree"))
        self.page.check_barriers()
        self.go("#/routes?filter={to=team}")
        self.page.wait("document.querySelector('.verdict .good')")

    def test_a_test_notification_obeys_send_resolved_and_is_no_page(self) -> None:
        self.go("#/routes?filter={alertname=Trial,to=terse}")
        self.page.click("Send a test notification")
        self.page.click("Send", "dialog")
        self.page.click("Send the resolved notification", "dialog")
        self.page.wait_gone("Send the resolved notification", "dialog")
        self.assertEqual(len(self.sink.tried("/hook/terse")), 1)
        self.assertIn("Not sent, because send_resolved is false", self.page.text("dialog"))
        self.go("#/history?receiver=terse")
        self.page.wait_text("Delivered to terse test Trial", ".timeline")
        self.page.check_barriers()
        self.assertEqual(self.am.get("/api/v2/history/summary?receiver=terse").json()["receivers"], [])

    def test_a_cards_silence_says_which_labels_limit_it(self) -> None:
        self.am.post_alerts([alert("Limited", severity="warning", instance=host) for host in ("a", "b")])
        self.open_card("Limited")
        self.page.click("Silence", ".card .head")
        self.page.wait_text("new alerts with this name and the severity warning, if they match in instance", "dialog")

    def test_a_pending_silence_shows_its_end(self) -> None:
        silence(self.am, "next week", starts_in=7 * 24 * HOUR, alertname="Planned")
        self.go("#/silences?state=pending")
        self.page.wait_text("next week")
        self.assertRegex(self.page.text(".silence .when"), r"^Starts .*, ends .*\d:\d\d")

    def test_noisiest_says_that_there_are_more_names(self) -> None:
        self.am.post_alerts([alert(f"Noise{i}", site="noisy") for i in range(21)])
        for names, count in ("Noise.*", 21), ("Noise[0-9]|Noise1.", 20):
            self.go("#/history?view=noisiest&filter=" + quote(f'{{alertname=~"{names}"}}'))
            self.page.wait("document.querySelector('.noisiest tbody').rows.length === 20")
            self.assertEqual("These are the first 20. The CSV has all alerts." in self.page.text(), count > 20)

    def test_routes_opens_the_latest_notifications_of_labels_without_a_name(self) -> None:
        self.am.post_alerts([alert("Paged", crew="db")])
        self.go("#/routes?filter={crew=db}")
        self.page.click("Latest notifications")
        self.page.wait_text("Delivered to team Paged", ".timeline")

    def test_a_url_or_a_phrase_finds_its_alert_also_from_the_shared_link(self) -> None:
        url, phrase = "https://shop.example/health?full=1", "Probe failed: code=500"
        self.am.post_alerts([{**alert("Probe", target=url), "annotations": {"summary": phrase}}, alert("Probe", target="other")])
        for typed in url, f'"{phrase}"':
            self.go("#/alerts")
            self.page.fill("#alerts-filter", typed)
            self.page.press("Enter")
            self.page.wait("location.hash.includes('search=')")
            self.page.reload()
            self.page.wait_text("1 alert in 1 group", ".bar")


if __name__ == "__main__":
    unittest.main()
