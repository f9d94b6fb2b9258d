# SPDX-License-Identifier: Apache-2.0
"""From the link in a mail to an acknowledgement, on a phone. With PICTURES=<folder> it saves what the phone shows."""

import html
import json
import os
import re
import time
import unittest
import urllib.parse

import browser
from harness import Process, alert, holds, request, wait_for
from mail_server import MailServer
from on_call import OnCall
from test_ack_links import recipes
from test_acknowledgements import LOGIN, USERS

ESCALATE_AFTER = 25


@unittest.skipUnless(browser.is_installed(), "chromium is not installed")
class UiAckLink(OnCall):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(browser.Browser())

    def start(self, prefix="", flags=(), wait=f"{ESCALATE_AFTER}s", body=None):
        self.mails = self.enterContext(MailServer())
        config = json.loads(self.config(repeat="1h", escalate_after=wait))
        config["receivers"][0] = {"name": "team", "email_configs": recipes(self.sink, self.mails)["email_configs"]}
        if body:
            config["receivers"][0]["email_configs"][0]["html"] = body
        self.phone = self.browser.open("about:blank")
        self.addCleanup(self.phone.close)
        self.addCleanup(lambda: self.assertEqual(self.phone.problems(), []))
        self.phone.look(browser.NARROW)
        self.phone.call("Emulation.setTouchEmulationEnabled", {"enabled": True})
        am = Process.start(self.world.alertmanager("a", json.dumps(config), cluster=False, prefix=prefix, flags=flags))
        wait_for("the server", lambda: am.get("/-/ready", headers=LOGIN).status == 200, alive=[am])
        return am

    def mail(self, count):
        found = wait_for("a mail", lambda: [m for m in list(self.mails.mails) if f"FIRING:{count}" in m.subject])
        return found[0].message.get_body(["html"]).get_content()

    def link(self, count):
        return re.search(r'href="([^"]+)">Acknowledge', self.mail(count))[1]

    def picture(self, name):
        if "PICTURES" in os.environ:
            self.phone.screenshot(os.path.join(os.environ["PICTURES"], name + ".png"))
            self.phone.look(browser.NARROW, "dark")
            self.phone.screenshot(os.path.join(os.environ["PICTURES"], name + "-dark.png"))
            self.phone.look(browser.NARROW)

    def test_two_taps_and_no_escalation(self):
        am, phone = self.start(), self.phone
        self.fire(am, "db-1", "db-2")
        escalates_at = time.time() + ESCALATE_AFTER
        phone.go("data:text/html;charset=utf-8," + urllib.parse.quote(self.mail(2)))
        phone.tap("a")
        phone.wait_text("Acknowledge 2 alerts for 1 h")
        self.assertRegex(phone.text(), r"(?s)db-1 is down.*db-2 is down")
        self.assertEqual(phone.evaluate("document.querySelectorAll('main button.primary').length"), 1)
        self.assertEqual(self.acknowledged(am), [])
        self.picture("acknowledge")
        phone.tap("main button")
        phone.wait_text("2 alerts acknowledged by a recipient of the notification")
        acknowledged_at = time.time()
        self.picture("acknowledged")
        self.assertEqual([phone.clicks, self.acknowledged(am)], [2, ["db-1", "db-2"]])
        holds("no escalation", lambda: all(m.at < acknowledged_at for m in self.sink.messages),
              max(escalates_at - time.time(), 0) + 3)

    def test_what_has_changed_since_the_mail(self):
        am, phone = self.start(wait="1h"), self.phone
        self.fire(am, "db-1", "db-2", "db-3", "db-4")
        link = self.link(4)
        self.acknowledge(am, "db-2", createdBy="bob")
        self.resolve(am, "db-3", "db-4")
        self.fire(am, "db-4", "db-5")
        phone.go(link)
        for text in "Acknowledge 1 alert for", "1 alert acknowledged by bob", "2 alerts resolved since", "1 alert began to fire":
            phone.wait_text(text)
        self.assertRegex(phone.text(".verdict"), r"(?s)2 other unacknowledged alerts.*db-4.*db-5")
        self.picture("changed")
        phone.check_barriers()
        phone.fill("main input", "ann")
        phone.press("Enter")
        phone.wait_text("1 alert acknowledged by ann")
        self.assertEqual(self.acknowledged(am), ["db-1", "db-2"])
        self.assertNotIn("are stopped", phone.text())
        self.picture("others")
        self.fire(am, "db-6", name="OfAnotherGroup")
        self.silence(am, "db-4")
        self.acknowledge(am, "db-5")
        phone.wait_text("Repeats and escalations are stopped")
        self.resolve(am, "db-1", "db-2", "db-4")
        phone.wait_text("Acknowledged and resolved")
        phone.go(link.split("=")[0] + "=" + "01" * 20)  # one alert that this peer never had
        phone.wait_text("This peer does not know 1 alert")
        self.assertNotIn("Nothing to acknowledge", phone.text())
        phone.go(link[:-1])
        phone.wait_text("This link is not known here")

    def test_a_spike_can_be_acknowledged_after_its_end(self):
        am, phone = self.start(wait="1h"), self.phone
        self.fire(am, "db-1")
        link = self.link(1)
        self.resolve(am, "db-1")
        phone.go(link)
        phone.wait_text("Resolved, but not acknowledged")
        self.picture("spike")
        phone.fill("main input", "ann")
        phone.press("Enter")
        phone.wait_text("Acknowledged and resolved")

    def test_the_page_says_what_to_do_and_offers_other_answers(self):
        am, phone = self.start(), self.phone
        am.post_alerts([alert("Down", 3600, host="db-1", job="node", severity="critical", volume=volume) | {
            "generatorURL": "http://graphs.test/1",
            "annotations": {"summary": "A volume is filling up", "description": f"{volume} has 3 % left.",
                            "impact": "Orders will fail.", "runbook_url": "http://wiki.test/disk"},
        } for volume in ("/data", "/wal")])
        self.fire(am, "web-1", name="Slow")
        link = self.link(2)
        phone.go(f"http://{am.address}/#/alerts")
        phone.wait_text("db-1: /data, /wal", ".details")
        self.picture("cards")
        phone.go(link)
        for text in "db-1: /data, /wal", "Orders will fail.", "/wal has 3 % left.", "Runbook", "Source":
            phone.wait_text(text)
        self.picture("described")
        self.addCleanup(phone.evaluate, "localStorage.clear()")
        phone.fill("main input", "ann")
        for duration, left in ("4 h", "[34] h"), ("12 h", "1[12] h"):
            phone.click("Another duration")
            phone.click(duration, "dialog")
            phone.click("Acknowledge", "dialog form")
            wait_for(duration, lambda: re.search(f"2 alerts acknowledged by ann.*, {left}.* left", phone.text()))
        phone.click("Silence…")
        phone.wait_text("It covers 2 alerts now. It will also cover new alerts with this name and ", "dialog")
        phone.press("Escape")
        phone.click("Silence", "main li", having="/wal")
        phone.wait_text("1 alert", "dialog")
        self.picture("silence")
        phone.click("Create silence", "dialog")
        phone.wait_text("Silenced by ann")
        self.assertEqual([a["labels"]["volume"] for a in am.get("/api/v2/alerts?active=false").json()], ["/wal"])

    def test_a_receivers_link_names_its_own_alerts_after_they_have_resolved(self):
        am, phone = self.start(), self.phone
        self.fire(am, "db-1")
        wait_for("the delivery", lambda: self.events(am, kind="delivered"))
        self.silence(am, "db-2")
        self.fire(am, "db-2", name="Unsent")
        self.resolve(am, "db-1", "db-2")
        phone.go(f"http://{am.address}/#/alerts?receiver=team")
        phone.wait_text("Down · db-1", ".recent")
        self.assertNotIn("db-2", phone.text())

    def test_the_link_to_an_alert_needs_no_fragment(self):
        self.fire(self.start("/am"), "db-1")
        link = re.search(r'href="([^"]+)">Down', self.mail(1))[1]
        self.phone.go(urllib.parse.urldefrag(link).url)  # what a login proxy redirects to
        self.phone.wait_text("db-1 is down", "h1")

    def test_the_link_to_a_silence_needs_no_fragment(self):
        am = self.start("/am", wait="1h", body='{{ template "tocsin.email.html" . }}')
        self.fire(am, "db 1+k3s")
        link = html.unescape(re.search(r'href="([^"]+)"[^>]*>Silence', self.mail(1))[1])
        self.addCleanup(self.phone.evaluate, "localStorage.clear()")
        self.phone.go(urllib.parse.urldefrag(link).url)  # what a login proxy redirects to
        self.phone.wait_text("1 alert will be silenced")
        self.phone.fill("#creator", "ann")
        self.phone.fill("#comment", "planned work")
        self.phone.click("Create silence")
        [silence] = wait_for("the silence", lambda: am.get("/api/v2/silences").json())
        self.assertEqual({m["name"]: m["value"] for m in silence["matchers"]},
                         {"alertname": "Down", "host": "db 1+k3s", "severity": ""})

    def test_no_button_silences_a_later_critical_alert(self):
        am, phone = self.start(wait="1h"), self.phone
        am.post_alerts([alert("Down", 3600, host=host, priority="P3") for host in ("db-1", "db-2")])
        phone.go(self.link(2))
        self.addCleanup(phone.evaluate, "localStorage.clear()")
        phone.fill("main input", "ann")
        for button in ("Silence", "main li", "db-1"), ("Silence…",):
            phone.click(*button)
            phone.click("Create silence", "dialog")
            phone.wait("!document.querySelector('dialog[open]')")
        am.post_alerts([alert("Down", 3600, host="db-1", priority="P3", severity="critical")])
        self.assertEqual([a["labels"].get("severity") for a in am.get("/api/v2/alerts?silenced=false").json()], ["critical"])

    def test_the_form_warns_if_a_warning_could_turn_critical_unnoticed(self):
        am = self.start(wait="1h")
        am.post_alerts([alert("Down", 3600, host="db-1", severity="critical"),
                        alert("Down", 3600, host="db-2", severity="warning")])
        self.phone.go(self.link(2))
        self.phone.click("Silence…")
        self.phone.wait_text("even if a less severe alert turns critical", "dialog .caveat")

    def test_a_link_from_a_sites_own_template_keeps_plus_signs_and_spaces(self):
        am = self.start(wait="1h")
        self.fire(am, "db 1+k3s", "C:\\a\tb")
        for encoded in ("%7Bhost%3D%22db+1%2Bk3s%22,alertname%3D%22Down%22%7D",  # as `urlquery` writes it
                        "%7Bhost%3D%22db%201+k3s%22%7D",
                        urllib.parse.quote('{host="C:\\\\a\tb"}')):
            with self.subTest(encoded):
                self.phone.go("about:blank")
                self.phone.go(f"http://{am.address}/#/silences/new?filter={encoded}")
                self.phone.wait_text("1 alert will be silenced")

    def test_the_annotation_title_stands_in_for_a_missing_summary(self):
        am = self.start(wait="1h")
        am.post_alerts([alert("Down", 3600, host="db-1") | {"annotations": {"title": "The database is down"}}])
        self.phone.go(self.link(1))
        self.phone.wait_text("The database is down", "h1")
        self.phone.go(f"http://{am.address}/#/alerts")
        self.phone.wait_text("The database is down", ".card h2")

    def test_behind_a_login_below_a_prefix(self):
        am = self.start("/am", ["--web.config.file=" + self.world.write("web.yml", USERS)])
        am.post_alerts([{"labels": {"alertname": "Down", "host": "db-1"}}], headers=LOGIN)
        link = self.link(1)
        self.assertEqual(request("GET", am.address, link.split(am.address)[1]).status, 401)
        self.phone.go(link.replace("//", "//me:secret@"))
        self.phone.wait_text("in the name of me")
        self.picture("one")
        self.phone.tap("main button")
        self.phone.wait_text("1 alert acknowledged by me")


if __name__ == "__main__":
    unittest.main()
