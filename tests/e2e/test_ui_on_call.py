# SPDX-License-Identifier: Apache-2.0
"""On call with the web UI: acknowledging in a cluster, delivery as any peer knows it, and last night's history."""

import csv
import json
import os
import subprocess
import time
import unittest

import browser
from harness import STALL_SECONDS, Process, alert, holds, request, rfc3339, wait_for
from on_call import FLAGS, OnCall, hosts
from test_acknowledgements import LOGIN, USERS


@unittest.skipUnless(browser.is_installed(), "chromium is not installed")
class UiOnCall(OnCall):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(browser.Browser())

    def open(self, am, fragment="", credentials=""):
        page = self.browser.open(f"http://{credentials}{am.address}{am.prefix}/{fragment}")
        self.addCleanup(page.close)
        self.addCleanup(lambda: self.assertEqual(page.problems(), []))
        return page

    def test_a_blind_vmalert_and_its_held_alerts_are_shown(self):
        am = self.single(self.quiet_config())
        page = self.open(am)
        observed = alert("Down", 1 + STALL_SECONDS, starts_in=-60, host="h1")
        am.post_alerts([observed])
        am.post_alerts([{**observed, "endsAt": rfc3339(3600), "remembered": True, "heldReason": "no_scrapes"},
                        alert("VmalertDatasourceDown", 3600, origin="tocsin", instance="http://vm:8428")])
        page.wait_text("the scrapes of its job have stopped")
        page.wait_text("vmalert cannot query http://vm:8428.", "body")

    def test_a_night_with_three_peers(self):
        hour = time.gmtime().tm_hour
        zone = "Etc/GMT%+d" % ((hour - 2 + 12) % 24 - 12)  # in which it is between 02:00 and 03:00 now
        a, b, c = peers = self.cluster("abc", self.quiet_config())
        on_c, on_a = self.open(c), self.open(a)  # only the tab in front updates at once
        on_a.wait_text("Nothing is firing")
        on_a.evaluate("localStorage.defaultCreator = 'ann'")
        self.fire(a, "h1", "h2")
        on_a.wait_text("2 alerts in 1 group")
        on_a.click("Acknowledge 1 h")
        on_c.call("Page.bringToFront")
        on_c.wait_text("Acknowledged by ann")
        on_c.wait_text("boss (escalation), withheld by an acknowledgement")
        on_c.wait_text("team, notified")
        wait_for("all peers to have both", lambda: all(self.acknowledged(am) and am.knows_a_notification() for am in peers))
        self.reload(self.config(escalate_after="8s"), *peers)
        a.kill()
        since = time.time()
        holds("no repeat and no escalation", lambda: all(m.at < since for m in self.sink.messages), 10,
              seen=lambda: self.sink.messages)
        self.assertEqual(self.sink.find(peer="boss"), [])
        on_c.wait_text("Repeats and escalations may still come from")
        on_c.click("Why", ".card", having="team, notified")
        on_c.wait_text("none while the alerts are acknowledged")
        on_c.wait_text("2 acknowledged", ".steps")

        self.sink.answers["/hook/boss"] = 400
        self.fire(b, "h3")
        wait_for("the team to get h3", lambda: "h3" in hosts(self.sink.find(peer="team")[-1]))
        on_c.click("Alerts", "nav")
        on_c.wait_text("2 of 3 acknowledged")
        on_c.wait_text("boss (escalation), failing since")
        self.resolve(b, "h1", "h2", "h3")
        self.assertEqual(set(hosts(self.sink.wait(1, peer="team", status="resolved")[0])), {"h1", "h2", "h3"})

        b.stop()
        c.stop()
        self.settle([am.start() for am in peers])
        page = self.open(a)
        page.call("Emulation.setTimezoneOverride", {"timezoneId": zone})
        page.reload()
        page.wait_text("Times in " + (zone if zone != "Etc/GMT+0" else ""), "footer")
        page.click("History", "nav")
        page.click("From")
        page.type("02:00")
        page.press("Tab")
        page.type("04:00")
        page.press("Enter")
        page.click("Notifications")
        page.wait_gone("Acknowledged by", ".timeline")
        for text in "Delivered to team Down", "3 resolved", "Not delivered to boss Down · host=h3", "Gap in the history":
            page.wait_text(text, ".timeline")
        self.assertEqual(page.clicks, 3)
        self.assertRegex(page.evaluate("location.hash"), "from=.*&to=.*&kind=delivered%2Cfailed")

        page.click("Down · host=h3", ".timeline")
        page.wait_text("Resolved", ".verdict")
        for text in "h3 is down", "status code 400", "no later delivery is recorded":
            page.wait_text(text)
        page.go(f"http://{a.address}/#/alerts?filter={{host=h1}}")
        page.click("Down · host=h1", ".recent")
        page.wait_text("Acknowledged by ann", ".timeline")

    def test_a_failure_on_another_peer_is_shown_per_integration(self):
        config = json.dumps({"route": {"receiver": "team", "group_wait": "0s", "group_interval": "1h"}, "receivers": [
            {"name": "team", "webhook_configs": [{"url": self.sink.url(name)} for name in ("pager", "chat")]}]})
        self.sink.answers["/hook/pager"] = 400
        flags = ["--cluster.peer-timeout=1h", "--cluster.settle-timeout=1s"]  # b makes no attempt
        a = self.world.alertmanager("a", config, flags=flags).start()
        b = self.world.alertmanager("b", config, [a], flags=flags).start()
        self.settle([a, b])
        self.fire(a, "h1")
        page = self.open(b)
        page.wait_text("team, webhook[0] failing since", ".details")
        page.wait_text("webhook[1] notified", ".body")
        self.assertRegex(page.text(".body"), r"webhook\[0\] failing since .* on a: .*status code 400")
        self.assertEqual(b.get("/api/v2/troubles").json(), [])
        page.click("Details")
        page.wait_text("team was notified", ".answers")
        self.assertRegex(page.text(".answers"), r"(?s)team has been failing since.*status code 400.*team was notified")

    def test_an_alert_on_several_routes_is_in_one_card(self):
        self.sink.answers["/hook/chat"] = lambda m: 400 if "h2" in hosts(m) else 200
        am = self.single(json.dumps({
            "route": {"receiver": "team", "group_by": ["alertname"], "group_wait": "0s", "routes": [
                {"receiver": "boss", "escalation": True, "group_by": ["..."], "group_wait": "5m", "continue": True},
                {"continue": True},
                {"receiver": "chat", "group_by": ["host"], "matchers": ["host=~h1|h2"], "continue": True},
                {"receiver": "night", "mute_time_intervals": ["always"]}]},
            "time_intervals": [{"name": "always", "time_intervals": [{"weekdays": ["sunday:saturday"]}]}],
            "receivers": [{"name": name, "webhook_configs": [{"url": self.sink.url(name)}]}
                          for name in ("team", "boss", "chat", "night")]}))
        self.fire(am, "h1", "h2", "h3")
        self.fire(am, "h4", name="Slow")
        page = self.open(am)
        page.wait_text("4 alerts in 2 groups")
        for text in "Down → chat, failing since", "host=h1, host=h2, host=h3", "2 more receivers", "escalates in 4 min to boss":
            page.wait_text(text, ".details")
        page.click("Down")
        for text in "team, notified", "night, muted during always":
            page.wait_text(text, ".details")
        page.wait_text("chat, 2 of 3 alerts", ".body")
        page.click("boss", ".body")
        page.wait_text("boss (escalation) is waiting until", ".answers")
        page.click("Alerts", "nav")
        page.click("Why")  # of the group at team, which was notified
        page.wait_text("chat has been failing since", ".verdict")

    def test_a_coming_fallback_is_shown(self):
        self.sink.answers["/hook/team"] = 400
        am = self.single(json.dumps({"route": {"receiver": "team", "group_wait": "0s", "group_interval": "1s"}, "receivers": [
            {"name": "team", "webhook_configs": [{"url": self.sink.url("team")}], "fallback": {"receiver": "sms", "after": "4m"}},
            {"name": "sms", "webhook_configs": [{"url": self.sink.url("sms")}]}]}))
        page = self.open(am)
        self.fire(am, "h1")
        page.wait_text("falls back to sms in 3 min", ".details")
        page.click("sms", ".body")
        page.wait_text("sms (fallback) is waiting until", ".answers")
        self.sink.answers["/hook/team"] = 200
        page.wait_text("sms (fallback) is on standby", ".answers")
        page.click("Alerts", "nav")
        page.wait_text("team, notified")
        self.assertNotIn("sms", page.text(".card"))

    def test_more_failing_groups_than_a_peer_can_list(self):
        self.sink.answers["/hook/pager"] = 400
        am = self.single(json.dumps({"route": {"receiver": "team", "group_by": ["host"], "group_wait": "0s"},
                                     "receivers": [{"name": "team", "webhook_configs": [{"url": self.sink.url("pager")}]}]}))
        self.fire(am, "first")
        wait_for("the first failure", lambda: am.get("/api/v2/troubles").json())
        self.fire(am, *map(str, range(400)))
        wait_for("a list that is cut", lambda: "lacksGroups" in am.get("/api/v2/pages/failures").text)
        self.open(am, "#/alerts?filter={host=first}").wait_text("team, failing since")
        self.assertIn('"state":"failing"', am.get("/api/v2/why?filter=host=first").text)

    def test_an_acknowledged_alert_stays_above_less_severe_ones(self):
        am = self.single()
        self.firing = {name: alert(name, 3600, starts_in=0, severity=severity)
                       for name, severity in (("Note", "info"), ("Taken", "critical"), ("Open", "critical"))}
        am.post_alerts(list(self.firing.values()))
        self.acknowledge(am, "Taken")
        for fragment, text in ("", "3 alerts in 3 groups"), ("#/alerts?customGrouping=true&group=none", "3 alerts in 1 group"):
            page = self.open(am, fragment)
            page.wait_text(text)
            self.assertRegex(page.text(".long"), r"(?s)Open.*Taken.*Note")

    def test_the_status_page_names_the_release(self):
        am = self.single()
        version = am.get("/api/v2/pages/members").json()["members"][0]["says"]["version"]
        self.open(am, "#/status").wait_text("Tocsin\n" + version)

    def test_the_noisiest_have_pages_and_the_time_of_firing_alerts(self):
        am = self.single(self.config(repeat="1h").replace('"0s"', '"1s"'))
        self.fire(am, "h0", name="Lasting")
        self.fire(am, "h1", "h2", name="Brief")
        for count, host in (2, "h1"), (3, "h2"):
            self.sink.wait(count)
            self.resolve(am, host)
        wait_for("both resolutions", lambda: len(self.events(am, kind="delivered")) == 4)
        for query in {}, {"from": "2s"}:  # also if it began before the range
            lasting, = self.history(am, "/summary", filter="host=h0", **query)["alerts"]
            self.assertGreaterEqual(lasting["firingSeconds"], 1)
        self.assertEqual(self.history(am, "/summary", to="1h")["alerts"], [])
        team, = self.history(am, "/summary")["receivers"]
        self.assertEqual((team["name"], team["delivered"], team["failed"], team["pages"]), ("team", 4, 0, 2))
        self.open(am, "#/history?view=noisiest").wait(r"/team\s+2\s+0\s+\d\s+0\/2\s+–\s+0\s+4\s+0/.test(document.body.innerText)")

    def test_the_web_ui_and_amtool_give_the_same_report(self):
        am = self.single(self.quiet_config())
        self.fire(am, "h1", name="=1+1")
        wait_for("the page", lambda: self.events(am, kind="delivered"))
        zone = "Etc/GMT%+d" % ((time.gmtime().tm_hour - 2 + 12) % 24 - 12)  # in which it is between 02:00 and 03:00 now

        def amtool(tz, *args):
            return subprocess.run([self.world.program("amtool"), f"--alertmanager.url=http://{am.address}{am.prefix}",
                                   "history", "summary", *args], env={"TZ": tz}, capture_output=True, check=True, timeout=60)

        printed = amtool(zone, "--csv=receivers").stdout.decode()
        self.assertEqual([(r["name"], r["nightPages"]) for r in csv.DictReader(printed.splitlines())], [("team", "1")])
        self.assertIn(b"\r\n\"'=1+1\",", amtool(zone, "--csv=alerts").stdout)
        self.assertIn(b"(UTC+01:00, then UTC+02:00)", amtool("Europe/Berlin", "--from=2025-03-01", "--to=2025-04-01").stdout)

        page = self.open(am, "#/history?view=noisiest")
        page.call("Emulation.setTimezoneOverride", {"timezoneId": "Europe/Berlin"})
        page.reload()
        page.wait_text("Europe/Berlin")
        self.assertEqual(page.evaluate("import(new URL('time.js', document.querySelector('script').src))"
                                       ".then((m) => m.utcOffsets({from: 1740783600e3, to: 1743458400e3}))"),
                         "3600,7200@1743296400")
        page.call("Emulation.setTimezoneOverride", {"timezoneId": zone})
        page.reload()
        page.wait_text("oldest event")
        page.evaluate("URL.createObjectURL = (blob) => { blob.text().then((text) => { window.saved = text; }); return ''; };"
                      "HTMLAnchorElement.prototype.click = () => {}")
        page.click("CSV", ".noisiest section", "Noisiest receivers")
        page.wait("window.saved")
        self.assertEqual(page.evaluate("window.saved"), printed)
        page.click("Last month")
        page.wait_text("None in this range")
        page.wait("/^\\d{4}-\\d\\d-01 00:00$/.test(document.querySelector('#range-to').value)")

    def test_a_silence_shows_its_age_and_what_it_hides(self):
        am = self.single()
        self.fire(am, "h1", "h2", "h3")
        self.resolve(am, "h3")
        for host in "h.", "h2", "h3":
            self.silence(am, host)
        page = self.open(am, "#/silences")
        for text in "Active for", "hides 2 alerts", "hides 1 alert", "hides no alert":
            page.wait_text(text)
        page.click("planned", ".card", having="hides 2")
        page.wait_text("hides 2 alerts", ".verdict")

    def test_an_upstream_peer_is_named(self):
        config = json.dumps({"route": {"receiver": "team"}, "receivers": [{"name": "team"}]})
        ours = self.world.alertmanager("a", config, flags=FLAGS).start()
        theirs = self.world.alertmanager("b", config, [ours], packaged=True, flags=FLAGS).start()
        self.settle([ours, theirs])
        self.fire(ours, "h1")
        self.acknowledge(ours, "h1")
        page, name = self.open(ours), theirs.status()["cluster"]["name"]
        page.wait_text(f"may still come from {name} (upstream")
        page.click("Why")
        for text in "team has no integrations", "No response from " + name:
            page.wait_text(text, ".verdict")
        page.click("History", "nav")
        page.wait_text("No history is shared with " + name)

    def test_a_login_in_the_url_below_a_prefix(self):
        flag = "--web.config.file=" + self.world.write("web.yml", USERS)
        am = Process.start(self.world.alertmanager("a", self.config(repeat="1h"), cluster=False, prefix="/am", flags=[flag]))
        wait_for("the server", lambda: am.get("/-/ready", headers=LOGIN).status == 200, alive=[am])
        am.post_alerts([{"labels": {"alertname": "Disk", "host": str(i)}} for i in range(250)], headers=LOGIN)
        page = self.open(am, "#/silences/new?filter={host=x}", "me:secret@")
        page.wait("document.querySelector('#creator')?.value === 'me'")
        page.fill("#creator", "ann")
        page.fill("#comment", "maintenance")
        page.click("Create silence")
        page.wait("/Saved by\\s+ann\\s+Authenticated user\\s+me/.test(document.querySelector('dl').innerText)")
        page.click("Alerts", "nav")
        page.click("Acknowledge 1 h")
        page.wait_text("Acknowledged by ann (me)")
        page.wait("document.querySelector('.strip .firing')")
        self.assertEqual(page.evaluate("document.querySelector('footer a[target]').pathname"), "/am/manual/")

        page.press("2")
        page.wait_text("200 ×", ".timeline")
        page.click("Older")
        page.wait_text("Silence saved by ann (me)")
        page.click("Newer")
        page.wait_gone("Silence saved")
        page.evaluate("document.querySelector('.bars').focus()")
        page.press("ArrowLeft", "ArrowLeft", "ArrowLeft", "Enter")
        page.wait_text("No such events")
        page.evaluate("history.back()")
        page.wait_text("200 ×", ".timeline")
        page.wait("document.querySelectorAll('.bars > div').length > 40")
        page.evaluate("[...document.querySelectorAll('.bars i')].at(0).click()")
        page.wait("location.hash.includes('to=')")
        page.click("24 h")
        page.click("Noisiest")
        page.wait("/Disk\\s+250\\s/.test(document.querySelector('.noisiest').innerText)")

    def test_the_timeline_of_an_outage(self):
        am = self.single(self.config(repeat="1s", escalate_after="1s"))
        self.fire(am, "h1")
        self.fire(am, "h2", name="Watchdog")
        self.sink.wait(3, name="Watchdog")
        page = self.open(am, "#/history")
        page.wait("/1 firing · escalation · webhook/.test(document.querySelector('.timeline')?.innerText)")
        page.wait("/repeats of heartbeats are left out/.test(document.querySelector('.timeline').innerText)")
        page.go(f"http://{am.address}/#/history?filter={{alertname=Watchdog}}")
        page.wait_gone("left out")
        page.wait_text("repeat", ".timeline")
        page.go(f"http://{am.address}/#/history?from={rfc3339(-1)}&to={rfc3339()}")
        page.click("Alerts", ".timeline")
        page.wait_text("still firing", ".timeline")

    def test_folded_pages_and_resolutions_look_different(self):
        am = self.single(self.quiet_config(routes=[{"matchers": ["alertname=Each"], "group_by": ["host"]}]))
        self.fire(am, "h1", "h2", "h3", name="Each")
        self.sink.wait(3, status="firing")
        self.resolve(am, "h1", "h2", "h3")
        self.sink.wait(3, status="resolved")
        page = self.open(am, "#/history?kind=delivered,failed")
        for cause in "first notification", "all alerts resolved":
            page.wait(f"[...document.querySelectorAll('.timeline summary')].some((s) => /3 ×.*{cause}/s.test(s.innerText))")

    def test_without_the_history(self):
        am = self.single(flags=["--history.retention=0"])
        self.fire(am, "h1")
        page = self.open(am, "#/alerts?expand=all")
        page.click("Details")
        page.wait_text("Firing for", ".verdict")
        page.wait_text("the history is disabled", ".timeline")
        page.click("History", "nav")
        page.wait_text("The history is disabled")
        self.assertEqual(page.text(".live"), "Live")

    def test_with_a_history_that_cannot_be_opened(self):
        am = self.world.alertmanager("a", self.config(), cluster=False)
        os.makedirs(os.path.join(am.data, "history.db"))
        self.fire(am.start(), "h1")
        wait_for("the history to fail", lambda: request("GET", am.address, "/api/v2/history").status == 503)
        page = self.open(am)
        page.wait("document.querySelector('.strip').title.includes('unavailable')")
        page.click("History", "nav")
        page.wait_text("The history cannot be read")
        self.assertEqual(page.text(".live"), "Live")


if __name__ == "__main__":
    unittest.main()
