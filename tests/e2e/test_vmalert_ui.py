# SPDX-License-Identifier: Apache-2.0
"""vmalert's pages for people, in a real browser, beside a real VictoriaMetrics."""

import os
import unittest

import browser
from harness import free_port, wait_for
from night import PageTest

RULES = """
groups:
- name: nodes
  interval: 1s
  rules:
  - alert: Down
    expr: up == 0
    labels: {severity: page}
    annotations: {summary: '{{ $labels.instance }} <b>is</b> down', runbook: 'see it'}
  - record: up:count
    expr: count(up)
  - alert: Misspelt
    expr: upp < 1
    for: 5m
    labels: {load: 'é {{ $value }}'}
- name: broken
  interval: 1s
  rules:
  - record: never
    expr: up + on(nothing) group_left() up
"""


class Ui(PageTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        storage = cls.storage = cls.world.victoria_metrics().start()
        storage.write('up{instance="a"} 0', 'up{instance="b"} 1')
        storage.wait_series("up", 2)
        cls.notifier = f"127.0.0.1:{free_port()}"  # nobody is there
        cls.vmalert = cls.world.vmalert("vmalert", RULES, storage.address, [cls.notifier], prefix="/ops",
                                        flags=[f"-remoteWrite.url=http://{storage.address}", "-rule.evalDelay=0s",
                                               "-datasource.queryStep=1h"]).start()  # how long the samples stay visible
        cls.alert = wait_for("an evaluation", lambda: cls.vmalert.get("/api/v1/alerts").json()["data"]["alerts"])[0]
        wait_for("a rule to fail", lambda: '"health":"err"' in cls.vmalert.get("/api/v1/rules").text)
        wait_for("the notifier to fail", lambda: '"lastError":""' not in cls.vmalert.get("/api/v1/notifiers").text)
        cls.url = f"http://{cls.vmalert.address}/ops/"

    def setUp(self):
        super().setUp()
        self.page.go(self.url)
        self.page.wait_text("Version vmalert-")

    def test_the_root_page_leads_to_the_ui(self):
        self.page.wait_text("api/v1/rules")
        self.page.click("Groups", within=".panel", having="Web UI")
        self.page.wait("location.pathname === '/ops/vmalert/groups'")

    def test_skipped_files(self):
        flags = ["-rule.skipInvalidFiles", "-rule=" + self.world.write("typo.yml", "groups: [{nmae: g}]"), "-rule=absent.yml"]
        vmalert = self.world.vmalert("skipping", "groups: []", self.notifier, [], flags=flags).start()
        self.page.go(f"http://{vmalert.address}/vmalert/groups")
        self.page.wait_text("Invalid rule files were skipped")
        self.page.wait_text('typo.yml": line 1: group name must be set')
        self.page.wait_text("Some rules are not loaded")
        self.page.wait_text('absent.yml": the file is not found')
        vmalert.stop()

    def test_groups(self):
        page = self.page
        page.click("Groups", "nav")
        page.wait_text("nodes")
        self.assertEqual(page.evaluate("document.title"), "vmalert - Groups")
        page.wait_text("1 firing")
        page.click("Expand all")
        page.wait_text("alert · for 5 min")
        page.wait("document.querySelector('.rule .error')")
        page.click("Collapse all")
        page.wait_gone("Misspelt")
        for words, found in (('severity="PAGE"', "Down"), ("nodes upp", "Misspelt")):  # a label; a group and an expression
            page.fill("input[type=search]", words)
            page.wait(f"[...document.querySelectorAll('.rule b')].map((e) => e.innerText).join() === '{found}'")
        page.fill("input[type=search]", "up:count")
        page.wait("!document.querySelector('main').innerText.includes('Misspelt')")
        self.assertIn("search=up%3Acount", page.evaluate("location.search"))
        page.go(self.url + "rules?state=unhealthy")
        page.wait_text("broken")
        page.wait("!document.querySelector('main').innerText.includes('nodes')")
        page.go(self.url + "rules?state=nomatch")
        page.wait_text("1 rule, no match")

    def test_a_rule_and_its_updates(self):
        page = self.page
        page.go(self.url + "vmalert/groups?search=Misspelt")
        page.click("Misspelt")
        page.wait_text("Execution timestamp")
        page.wait("/Last [1-9][0-9]*.20 updates/.test(document.querySelector('main').innerText)")
        page.wait_text("5 min")
        self.assertIn("curl", page.evaluate("document.querySelector('.request').value"))
        page.click("nodes")
        page.wait("document.querySelector('.card[data-open]')")
        self.assertIn("#group-", page.evaluate("location.hash"))

    def test_findings_and_durations(self):
        page = self.page
        page.go(self.url + "vmalert/groups")
        page.wait_text("1 with findings", ".long")
        page.wait_text("queries took")
        page.click("Sort by duration")
        page.wait("location.search === '?sort=duration' && document.querySelectorAll('.rule').length === 4")
        self.assertTrue(page.evaluate("""[...document.querySelectorAll('.card')].map((card) => [...card.querySelectorAll('.rule')]
            .map((row) => row.innerText.match(/series · ([0-9.]+) (m?s)/)).map((m) => m ? m[1] * (m[2] === 's' ? 1000 : 1) : 0))
            .every((times) => times.every((time, i) => i === 0 || time <= times[i - 1]))"""))
        page.go(self.url + "vmalert/groups?state=findings")
        page.wait_text("value-in-label")
        self.assertEqual(page.evaluate("[...document.querySelectorAll('.rule b')].map((e) => e.innerText)"), ["Misspelt"])
        page.click("Misspelt")
        page.wait("document.querySelector('mark')?.innerText === '$value'")
        page.wait_text("has matched no series")
        page.click("Run live checks")
        page.wait_text('did you mean "up"?')
        page.wait_text("would not have fired")
        self.assertEqual(page.evaluate("[...document.querySelectorAll('mark')].map((e) => e.innerText)"), ["$value", "upp"])
        page.check_barriers()

    def test_alerts_and_one_alert(self):
        page = self.page
        page.click("Alerts", "nav")
        page.wait_text("instance=a")
        page.click("Details")
        page.wait_text("a <b>is</b> down")
        page.wait_text("up == 0")
        self.assertIsNone(page.evaluate("document.querySelector('dd b')"))
        page.go(self.url + "vmalert/alert?group_id=1&alert_id=2")
        page.wait_text("This alert is not known here")
        page.click("Active alerts")
        page.wait_text("up == 0")

    def test_a_held_alert(self):
        rules = "groups: [{name: g, interval: 1s, rules: [{alert: Held, expr: 'held > 0'}], limit: 1}]"
        self.storage.write('held{n="1"} 1')
        vmalert = self.world.vmalert("held", rules, self.storage.address, [self.notifier], flags=["-rule.evalDelay=0s"]).start()
        alert, = wait_for("the alert", lambda: vmalert.get("/api/v1/alerts").json()["data"]["alerts"])
        self.storage.write('held{n="2"} 1')
        wait_for("the hold", lambda: "heldSince" in vmalert.get("/api/v1/alerts").text)
        self.page.go(f"http://{vmalert.address}/vmalert/alert?group_id={alert['group_id']}&alert_id={alert['id']}")
        self.page.wait_text("Held since")
        self.page.wait_text("its rule cannot be evaluated")
        self.page.go(f"http://{vmalert.address}/vmalert/alerts")
        self.page.wait_text("its rule cannot be evaluated")
        vmalert.stop()

    def test_notifiers(self):
        self.page.click("Notifiers", "nav")
        self.page.wait_text(self.notifier)
        self.page.wait_text("static (1)")
        self.page.wait("document.querySelector('td .error')")

    def test_the_pages_show_what_the_rule_overlay_has_changed(self):
        overlay = self.world.write("overlay.yml", "overrides:\n- {match: {alert: Down}, for: 1h}\n"
                                   "- {match: {group: broken}, disabled: true}\n- {match: {alert: Gone}, for: 1m}\n- {fro: 1m}")
        vmalert = self.world.vmalert("overlaid", RULES, self.storage.address, [], flags=[
            "-notifier.blackhole", "-remoteWrite.blackhole", f"-rule.overlay={overlay}"]).start()
        self.addCleanup(vmalert.stop)
        self.page.go(f"http://{vmalert.address}/vmalert/groups")
        for text in "line 4: this entry selects no rule", "line 5: fro: unknown key", "rule overlay: never (line 3)":
            self.page.wait_text(text)
        rule = vmalert.get("/api/v1/rules").json()["data"]["groups"][-1]["rules"][0]
        self.page.go(f"http://{vmalert.address}/vmalert/rule?group_id={rule['group_id']}&rule_id={rule['id']}")
        self.page.wait_text("Changed by the rule overlay")
        self.assertEqual(self.page.text("table.stacking tbody").split(), ["for", "0s", "1h", "2"])

    def tour(self):
        group = "group_id=" + self.alert["group_id"]
        for path, text in [("groups?search=up", "Misspelt"), ("alerts", "Details"),
                           (f"alert?{group}&alert_id={self.alert['id']}", "Firing"),
                           (f"alert?{group}&alert_id=2", "not known"),
                           (f"rule?{group}&rule_id={self.alert['rule_id']}", "updates"),
                           ("notifiers", "static"), ("", "Version")]:
            self.page.go(self.url + "vmalert/" + path)
            self.page.wait_text(text)
            yield path

    @unittest.skipUnless(os.path.exists(browser.AXE), "axe-core is not installed")
    def test_no_page_has_a_barrier(self):
        for path in self.tour():
            with self.subTest(path):
                self.assertEqual(self.page.barriers(), [])


if __name__ == "__main__":
    unittest.main()
