# SPDX-License-Identifier: Apache-2.0
"""What people come to Alertmanager's pages for, each from the first page on and with its clicks counted;
and that no view has a barrier."""

import os
import unittest
from datetime import datetime, timedelta, timezone

import browser
from night import Night, PageTest

MISTAKEN = """
global: {smtp_auth_password: '${SMTP_PASSWORD}'}
route:
  receiver: on-call
  routes:
  - {matchers: [severity=page]}
  - {matchers: [severity=page], receiver: lead, escalation: true, group_wait: 15m}
receivers: [{name: on-call}, {name: lead}, {name: spare, webhook_configs: [{url: 'http://127.0.0.1:1/'}]}]
"""


class Walks(PageTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.night = Night(cls.world, 3)

    def setUp(self):
        super().setUp()
        self.page.go(self.night.url)
        self.page.wait_text("db-pager, notified")

    def test_page_at_night(self):
        page = self.page
        page.click("PostgreSQL does not answer", ".card:first-of-type")
        page.wait_text("Orders cannot be written")
        page.wait_text("Runbook", "a[href='http://wiki.example/postgres']")
        page.evaluate("addEventListener('copy', (e) => { window.copied = e.clipboardData.getData('text/plain'); })")
        page.click("Copy link")
        page.click("Silence", ".card")
        page.wait_text("3 alerts will be silenced", "dialog")
        page.type("web-on-call")  # once for each browser
        page.click("Create silence", "dialog")
        page.wait_text("21 suppressed")
        self.assertEqual(page.clicks, 4)
        page.go(page.evaluate("copied"))
        page.wait_text("Silenced by web-on-call until", ".body")
        page.click("Undo", ".notices")
        page.wait_gone("Silenced by")

    def test_plan_a_maintenance(self):
        page = self.page
        page.evaluate("localStorage.timeZone = '\"Asia/Tokyo\"'")
        page.click("New silence", "header")
        page.wait("document.activeElement.id === 'silence-matchers'")
        page.type("instance=edge-*")
        page.wait_text("4 alerts will be silenced")
        page.press("Tab")
        page.type("2040-06-02 22:00")
        page.click("Monday 9:00")
        page.click("Comment")
        page.type("New switches")
        page.click("Create silence")
        page.wait_text("Mon 4 Jun 2040 09:00", "dl")
        self.assertEqual(page.clicks, 4)
        (made,) = self.night.am.get("/api/v2/silences?active=false&expired=false").json()
        times = [datetime.fromisoformat(made[k]).astimezone(timezone(timedelta(hours=9))).strftime("%a %H:%M")
                 for k in ("startsAt", "endsAt")]
        self.assertEqual((made["comment"], times), ("New switches", ["Sat 22:00", "Mon 09:00"]))

    def test_why_somebody_was_not_notified(self):
        page = self.page
        page.click("18 suppressed: show")
        page.click("Why", ".card", having="Node is rebooting")
        page.wait_text("ops is not notified until", ".verdict")
        page.wait_text("Kernel upgrade, rack 12", ".verdict")
        page.wait_text("Muted: 9 by silence", ".steps")
        self.assertEqual(page.clicks, 2)

    def test_each_peer_shows_who_notified(self):
        page = self.page
        page.go(f"http://{self.night.members[2].address}/am/")
        page.wait_text("21 alerts")
        page.click("Why")
        page.wait_text("was notified", ".answers")
        page.wait_text("am-1", ".steps")
        page.wait_text("[FIRING] PostgreSQL does not answer")
        page.fill("textarea", "{{ len .Alerts }} of {{ .CommonLabels.team }}")
        page.wait_text("3 of db")
        page.type("{{ nothing }}")
        page.wait_text('function "nothing" not defined')

    def test_try_a_route(self):
        page = self.page
        page.click("Routes", "nav")
        page.wait("document.activeElement.id === 'route-labels'")
        page.type("team=web severity=critical Trial")
        page.press("Enter")
        page.wait_text("Routed to web-chat")
        page.wait_text("an earlier route matched")
        page.click("Send a test notification")
        page.click("Send", "dialog")
        page.wait_text("Delivered", "dialog")
        self.assertEqual(page.clicks, 3)
        page.click("Send the resolved", "dialog")
        self.assertEqual([m.status for m in self.night.sink.wait(2, name="Trial", peer="web-chat")], ["firing", "resolved"])

    def test_find_out_why_a_route_gets_nothing(self):
        am = self.world.alertmanager("mistaken", MISTAKEN).start()
        self.addCleanup(am.stop)
        self.assertIn("check=shadowed-route", am.log())
        self.assertNotIn("check=unused-receiver", am.log())
        page = self.page
        page.go(f"http://{am.address}/#/routes")
        page.wait_text('No alert reaches this escalation to "lead"', ".tree li li:nth-child(2)")
        page.wait_text("The variable SMTP_PASSWORD was not replaced", ".panel > .finding")
        page.wait_text("The tree shows 1 warning")
        self.assertEqual(page.evaluate("document.querySelectorAll('.finding').length"), 3)
        page.check_barriers()

    def test_compare_peers(self):
        self.page.click("Peers", "nav")
        self.page.wait_text("am-3 differs in alerts")
        self.page.wait("document.querySelector('.part').innerText.trim().split(/\\s+/).join() === 'BackupMissing,1,1,0'")
        self.assertEqual(self.page.clicks, 1)

    @unittest.skipUnless(os.path.exists(browser.AXE), "axe-core is not installed")
    def test_no_view_has_a_barrier(self):
        for name in self.night.tour(self.page):
            with self.subTest(name):
                self.assertEqual(self.page.barriers(), [])


if __name__ == "__main__":
    unittest.main()
