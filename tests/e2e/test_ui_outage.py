# SPDX-License-Identifier: Apache-2.0
"""The alert list in a large outage, and the silences that its cards propose."""

import unittest

import browser
import json_server
from harness import alert, request, rfc3339, wait_for
from night import PageTest

CONFIG = """
route:
  receiver: chat
  group_by: [namespace]
  group_wait: 1s
  routes: [{matchers: [namespace="payments"], receiver: pager}]
receivers:
- {name: chat, webhook_configs: [{url: "http://SINK/chat"}]}
- {name: pager, webhook_configs: [{url: "http://SINK/broken"}]}
"""
NAMESPACES = ["payments", *(f"team-{i}" for i in range(13))]
BY_NAME = "#/alerts?group=alertname&customGrouping"
IN_SIGHT = "[...document.querySelectorAll('.card')].filter((c) => c.getBoundingClientRect().bottom <= innerHeight).length"


def firing(name, severity, namespace="auth", **labels):
    return alert(name, 3600, namespace=namespace, **({"severity": severity} if severity else {}), **labels)


def outage():
    return [firing("RequestsFailing", "critical", "payments", pod="charge"),
            *(firing(name, "warning", namespace, pod=f"pod-{i}")
              for namespace in NAMESPACES for name, count in (("PodRestarting", 10), ("PodNotReady", 6)) for i in range(count))]


@unittest.skipUnless(browser.is_installed(), "chromium is not installed")
class Outage(PageTest):
    def start(self, alerts, fragment=""):
        sink = json_server.serve(self, lambda url, headers, body: (404 if "broken" in str(url) else 200, {}))
        self.am = self.world.alertmanager(self._testMethodName, CONFIG.replace("SINK", sink), cluster=False).start()
        self.am.post_alerts(alerts)
        self.page.go(f"http://{self.am.address}/{fragment}")
        self.page.evaluate("localStorage.defaultCreator = 'ann'")

    def silence_first_card(self, says):
        self.page.wait("document.querySelector('.card')")
        self.page.press("j", "s")
        self.page.wait_text(says, "dialog .reach")
        self.page.check_barriers()
        self.page.evaluate("document.querySelector('dialog form').requestSubmit()")
        wait_for("the silence", lambda: self.am.get("/api/v2/silences").json())

    def check_silenced(self, covered, spared):
        self.am.post_alerts(covered + spared)
        active = self.am.get("/api/v2/alerts?silenced=false").json()
        self.assertCountEqual([a["labels"] for a in active], [a["labels"] for a in spared])

    def test_the_first_screen_tells_the_outage(self):
        alerts, page = outage(), self.page
        self.start(alerts)
        request("POST", self.am.address, "/api/v2/acknowledgements",
                {"alerts": [{"labels": alerts[0]["labels"], "startsAt": alerts[0]["startsAt"]}],
                 "createdBy": "maria", "comment": "", "endsAt": rfc3339(3600)})
        page.look((1440, 900))
        for text in ("3 alert names in 14 namespaces. Most frequent: PodRestarting, 140 of 225.",
                     "pager is failing; 17 alerts routed there.", "1 alert acknowledged by maria: RequestsFailing."):
            page.wait_text(text, ".overview")
        page.wait(IN_SIGHT + " >= 12")
        self.assertRegex(page.text(".card"), r"payments\s+RequestsFailing charge\s+PodRestarting ×10\s+PodNotReady ×6")
        self.page.check_barriers()
        page.click("By alert name")
        page.wait_text("14 namespaces")
        page.wait(r"/pager, failing since .* \(10 alerts\)/.test(document.body.innerText)")
        self.page.check_barriers()
        page.click("By route")
        page.wait_text("in 14 groups")
        page.press("j", "w")
        page.wait_text("0 of 17 alerts delivered")
        self.page.check_barriers()

    def test_a_silence_spares_other_names_and_severities(self):
        self.start([*(firing("Pod.Restarting", "warning", pod=str(i)) for i in range(9)), firing("Throttled", None)])
        self.silence_first_card("new alerts with these 2 names and the severity warning, or none")
        self.check_silenced([firing("Pod.Restarting", "warning", pod="new")],
                            [firing("Pod.Restarting", "critical"), firing("Pod-Restarting", "warning"),
                             firing("Down", "warning")])

    def test_a_silence_of_alerts_without_a_severity_spares_critical_ones(self):
        self.start([firing("A", None), firing("B", None)])
        self.silence_first_card("and no severity")
        self.check_silenced([], [firing("A", "critical")])

    def test_a_silence_of_a_group_without_its_label_spares_the_other_groups(self):
        self.start([alert("A", 3600, severity="warning")])
        self.silence_first_card("It covers 1 alert now.")
        self.check_silenced([], [firing("A", "warning")])

    def test_a_silence_by_name_spares_other_places(self):
        self.start([firing("A", "warning", namespace) for namespace in "ab"], BY_NAME)
        self.silence_first_card("It covers 2 alerts now.")
        self.check_silenced([firing("A", "warning", "a", pod="new")], [firing("A", "warning", "c")])

    def test_a_silence_of_many_places_has_all_their_severities(self):
        self.start([*(firing("A", "warning", f"n{i}") for i in range(30)), firing("A", "info")], BY_NAME)
        self.silence_first_card("It covers 31 alerts now.")
        self.check_silenced([firing("A", "warning", "new")], [firing("A", "critical")])

    def test_many_warnings_do_not_hide_a_critical_alert(self):
        self.start([*(firing(f"Rule{i}", "warning") for i in range(1100)), firing("Down", "critical")])
        breakdown = self.am.get("/api/v2/pages/alerts").json()["items"][0]["breakdown"]
        self.assertEqual((len(breakdown["parts"]), breakdown["lacksKinds"]), (24, True))
        self.assertEqual(breakdown["parts"][0]["labels"], {"alertname": "Down", "severity": "critical"})
        self.page.wait_text("Down", ".card")
        self.page.press("j", "s")
        self.page.wait_text("It covers 24 alerts now, though the card has 1,101.", "dialog")


if __name__ == "__main__":
    unittest.main(verbosity=2)
