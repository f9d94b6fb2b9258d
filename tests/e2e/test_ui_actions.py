# SPDX-License-Identifier: Apache-2.0
"""Each button that acknowledges or silences does only what it says. With PICTURES=<folder> it saves what the pages show."""

import json
import os
import time
import unittest
from datetime import datetime
from urllib.parse import quote

import browser
from harness import alert, request, rfc3339, under_load, wait_for
from on_call import OnCall

HOUR, DAY = 3600, 86400

# The page's next POST reaches the server. Its response is then held until `release()`, or lost.
INTERCEPT = """{
    const real = window.fetch;
    window.fetch = async (url, options) => {
        if (options.method !== "POST") { return real(url, options); }
        window.fetch = real;
        const response = await real(url, options);
        if (%s) { throw new TypeError("lost"); }
        await new Promise((resolve) => { window.release = resolve; });
        return response;
    };
}"""

# Somebody else's acknowledgement reaches the server during the next click, too late for the page to learn of it.
ACKNOWLEDGE_BEFORE_CLICK = """document.addEventListener("click", () => {
    const request = new XMLHttpRequest();
    request.open("POST", "/api/v2/acknowledgements", false);
    request.setRequestHeader("Content-Type", "application/json");
    request.send(JSON.stringify(%s));
}, { capture: true, once: true })"""


def seconds(text):
    return datetime.fromisoformat(text).timestamp()


@unittest.skipUnless(browser.is_installed(), "chromium is not installed")
class UiActions(OnCall):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(browser.Browser())

    def setUp(self):
        super().setUp()
        self.page = self.browser.open("about:blank")
        self.addCleanup(self.page.close)
        self.addCleanup(lambda: self.assertEqual(self.page.problems(), []))

    def by_team(self):
        """The groups are by team, and each notification has its link."""
        return json.dumps({
            "route": {"receiver": "chat", "group_by": ["team"], "group_wait": "0s", "group_interval": "1s"},
            "receivers": [{"name": "chat", "webhook_configs": [
                {"url": self.sink.url("chat"), "payload": {"team": "{{ .GroupLabels.team }}", "link": "{{ .AckURL }}"}}]}]})

    def start(self, flags=()):
        self.am = self.single(self.by_team(), flags)

    def post(self, team, count, **labels):
        alerts = {f"{team}-{i}": alert("Down", HOUR, starts_in=0, team=team, host=f"{team}-{i}", **labels) for i in range(count)}
        self.firing |= alerts
        self.am.post_alerts(list(alerts.values()))
        return list(alerts)

    def link(self, team):
        def find():
            return next((m.body["link"] for m in list(self.sink.messages) if m.body["team"] == team), None)
        return "?" + wait_for("the notification", find).partition("?")[2]

    def go(self, address, name="ann"):
        self.page.go("about:blank")
        self.page.go(f"http://{self.am.address}/{address}")
        self.page.evaluate(f"localStorage.defaultCreator = '{name}'")

    def check_look(self, name):
        self.page.check_barriers()
        for size in (browser.NARROW, browser.WIDE) if "PICTURES" in os.environ else ():
            self.page.look(size)
            self.page.screenshot(os.path.join(os.environ["PICTURES"], f"{name}-{size[0]}.png"))

    def value(self, selector):
        return self.page.wait(f"document.querySelector('{selector}') && [document.querySelector('{selector}').value]")[0]

    def acks(self):
        found = self.am.get("/api/v2/acknowledgements").json()
        return {a["labels"]["host"]: (a["createdBy"], a["comment"], a["endsAt"]) for a in found}

    def save_silence(self, **fields):
        body = {"matchers": [{"name": "team", "value": "db", "isRegex": False}], "createdBy": "bob", "comment": "planned",
                "startsAt": rfc3339(), "endsAt": rfc3339(5 * HOUR), **fields}
        reply = request("POST", self.am.address, "/api/v2/silences", body)
        return self.am.get("/api/v2/silence/" + reply.json()["silenceID"]).json()

    def expire(self, silence):
        self.assertEqual(request("DELETE", self.am.address, "/api/v2/silence/" + silence["id"]).status, 200)

    def silences(self):
        return [s for s in self.am.get("/api/v2/silences").json() if s["status"]["state"] != "expired"]

    # ---- acknowledgements ----

    def test_undoing_concerns_only_the_displayed_alerts_on_all_peers(self):
        self.am, other = self.cluster("ab", self.by_team())
        db, web = self.post("db", 3), self.post("web", 9)
        card = "#/alerts?filter=" + quote("{team=db}")
        for address, buttons in (card, ["Unacknowledge"]), (card, ["Undo"]), (card, ["Why", "Undo"]), (self.link("db"), ["Undo"]):
            self.acknowledge(self.am, *db, *web)
            wait_for("the other peer", lambda: len(self.acknowledged(other)) == 12)
            self.go(address)
            for button in buttons:
                self.page.click(button)
                if button == "Why":
                    self.page.wait_text("3 alerts acknowledged")
            self.page.wait_text("Acknowledgement undone", ".notices")
            self.assertEqual(self.acknowledged(self.am), web)
            wait_for("the other peer", lambda: self.acknowledged(other) == web)
        undone = {e["labels"]["host"] for e in self.events(self.am, kind="acknowledgement") if e["outcome"] == "undone"}
        self.assertEqual(undone, set(db))

    def test_unacknowledge_undoes_all_that_was_seen_and_nothing_newer(self):
        self.start()
        hosts = self.post("db", 11)
        for host in hosts:
            self.acknowledge(self.am, host)
        self.go("")
        self.page.click("Unacknowledge")
        self.page.wait_text("Acknowledgement undone", ".notices")
        self.assertEqual(self.acks(), {})
        self.page.wait_gone("Acknowledged by on-call")

        self.acknowledge(self.am, *hosts)
        self.page.wait_text("Acknowledged by on-call")
        self.page.evaluate(ACKNOWLEDGE_BEFORE_CLICK % json.dumps({"alerts": [self.firing[hosts[0]]], "createdBy": "bob"}))
        self.page.click("Unacknowledge")
        self.page.wait_text("the acknowledgements have changed", ".notices")
        self.assertEqual(len(self.acks()), 11)

    def test_a_change_begins_with_the_present_terms_and_its_undo_restores_them(self):
        self.start()
        self.acknowledge(self.am, *self.post("db", 2), *self.post("web", 1), comment="disk is ordered", duration="9h")
        before = self.acks()
        fingerprint = self.am.alerts("?filter=host=db-0")[0]["fingerprint"]
        for address, button, changed in (("#/alerts?filter=" + quote("{team=db}"), "Change…", ["db-0", "db-1"]),
                                         (self.link("db"), "Another duration…", ["db-0", "db-1"]),
                                         ("#/alerts/" + fingerprint, "Change…", ["db-0"])):
            self.go(address)
            self.page.click(button)
            self.assertEqual(self.value("#comment"), "disk is ordered")
            self.page.click("Acknowledge", "dialog form")
            self.page.wait_text("acknowledged until", ".notices")
            self.assertEqual(self.acks(), before | {host: ("ann", *before[host][1:]) for host in changed})
            self.page.click("Undo", ".notices")
            self.page.wait_text("apply again", ".notices")
            self.assertEqual(self.acks(), before)

    def test_a_form_does_not_replace_an_acknowledgement_that_came_later(self):
        self.start()
        self.post("db", 2)
        self.go("")
        self.page.click("Comment…")
        self.acknowledge(self.am, "db-0", createdBy="bob")
        self.page.click("Acknowledge", "dialog form")
        self.page.wait_text("1 had changed", ".notices")
        self.assertEqual([self.acks()[host][0] for host in ("db-0", "db-1")], ["bob", "ann"])

        self.page.click("Change…")
        self.page.fill("#comment", "typed")
        self.acknowledge(self.am, "db-0", createdBy="cleo")
        self.page.click("Acknowledge", "dialog form")
        self.page.wait_text("the acknowledgements have changed", "dialog")
        self.check_look("change")
        self.page.press("Escape")
        self.page.wait_text("cleo")
        self.page.click("Change…")
        self.assertEqual(self.value("#comment"), "typed")

    def test_a_slow_response_delays_no_other_card_and_closes_no_other_dialog(self):
        self.start()
        for team in "db", "web", "mail":
            self.post(team, 1)
        self.go("")
        self.page.evaluate(INTERCEPT % "false")
        self.page.click("Comment…", ".card", having="db-0")
        self.page.click("Acknowledge", "dialog form")
        self.page.wait("window.release && true")
        self.page.press("Escape")
        self.page.click("Acknowledge 1 h", ".card", having="web-0")
        wait_for("both", lambda: self.acknowledged(self.am) == ["db-0", "web-0"])
        self.page.wait_text("Waiting for the server", ".notices")
        self.page.click("Comment…", ".card", having="mail-0")
        self.page.fill("#comment", "typed")
        self.page.evaluate("release()")
        self.page.wait_gone("Waiting for the server", ".notices")
        self.assertEqual(self.value("dialog[open] #comment"), "typed")
        self.page.press("Escape")
        self.assertRegex(self.page.text(".notices"), "(?s)db-0.*web-0")
        self.check_look("outcomes")

    def test_a_link_says_when_an_alert_resolved_that_only_the_history_knows(self):
        self.start(["--alerts.gc-interval=1s"])
        hosts = self.post("db", 7)
        link = self.link("db")
        view = "/api/v2/pages/alerts?link=" + link.partition("=")[2]
        for ended, text in (hosts[:6], "6 alerts resolved since"), (hosts[6:], "All alerts of this notification have resolved"):
            self.resolve(self.am, *ended)
            wait_for("the alerts to be deleted", lambda: self.am.get(view).json()["link"]["resolved"] == 0)
            self.go(link)
            self.page.wait_text("notification of 7 firing alerts")
            self.page.wait("/resolved since|does not know/.test(document.body.innerText)")
            self.assertNotIn("does not know", self.page.text())
            self.page.wait_text(text)
        self.assertRegex(self.page.text(), r"db-\d.* resolved \w+ \d\d:\d\d")
        self.check_look("resolved")

    # ---- silences ----

    def test_an_edit_says_what_somebody_else_has_changed(self):
        self.start()
        silence = self.save_silence()
        self.go(f"#/silences/{silence['id']}/edit")
        self.page.fill("#comment", "typed")
        self.page.fill("#creator", "ann")
        extended = self.save_silence(**silence | {"endsAt": rfc3339(2 * DAY), "createdBy": "cleo"})
        self.page.click("Update silence")
        self.page.wait("/has changed|Details/.test(document.body.innerText)")
        self.assertEqual(self.silences(), [extended])
        self.page.wait_text("cleo has changed this silence meanwhile. It now ends")
        self.check_look("conflict")
        self.page.click("Update silence")
        self.page.wait_text("Details")
        self.assertEqual([(s["id"], s["comment"], s["endsAt"]) for s in self.silences()],
                         [(silence["id"], "typed", extended["endsAt"])])

        self.page.click("Edit")
        self.page.fill("#comment", "typed again")
        self.expire(silence)
        self.page.click("Update silence")
        self.page.wait_text("this silence expired or was replaced")
        self.assertEqual(self.silences(), [])
        self.page.click("Create silence")
        self.page.wait_text("Details")
        self.assertEqual([s["comment"] for s in self.silences()], ["typed again"])

    def test_extend_revives_nothing(self):
        self.start()
        silence = self.save_silence()
        self.go("#/silences")
        self.page.click("Extend")
        self.expire(silence)
        self.page.click("1 h", "dialog")
        self.page.wait("/Extended until|was replaced/.test(document.body.innerText)")
        self.assertEqual(self.silences(), [])

    def test_expire_spares_a_silence_that_has_changed(self):
        self.start()
        for change in ({"comment": "keep it"}, {"matchers": [{"name": "team", "value": "web", "isRegex": False}]}):
            silence = self.save_silence()
            self.go("#/silences")
            self.page.click("Expire", ".card")
            changed = self.save_silence(id=silence["id"], startsAt=silence["startsAt"], endsAt=silence["endsAt"], **change)
            self.page.click("Confirm", "dialog")
            self.page.wait_text("Not expired: 1 silence", ".notices")
            self.assertEqual(self.silences(), [changed])
            self.expire(changed)

    def test_expire_reports_no_success_for_a_silence_that_has_ended(self):
        self.start()
        silence = self.save_silence()
        self.go("#/silences")
        self.page.click("Expire", ".card")
        self.expire(silence)
        self.page.click("Confirm", "dialog")
        self.page.wait_text("Not expired: 1 silence", ".notices")

    def test_expire_reports_no_success_for_a_silence_that_has_run_out(self):
        self.start()
        self.go("#/silences")
        self.page.wait_text("No active silences")
        self.save_silence(endsAt=rfc3339(under_load(8)))
        self.page.click("Expire", ".card")
        wait_for("the silence's end", lambda: not self.silences())
        self.page.click("Confirm", "dialog")
        self.page.wait_text("Not expired: 1 silence", ".notices")

    def test_a_link_to_a_group_without_its_label_silences_no_other_group(self):
        self.start()
        self.post("db", 3)
        self.am.post_alerts([alert("Down", HOUR, starts_in=0, host=host) for host in "ab"])
        self.go(self.link(None))
        self.page.click("Silence…")
        self.page.wait_text("It covers 2 alerts now.", "dialog")

    def test_a_change_says_that_it_shortens_an_acknowledgement(self):
        self.start()
        short, *long = self.post("db", 3)
        self.acknowledge(self.am, short, duration="10m")
        self.acknowledge(self.am, *long, duration="9h")
        self.go("#/alerts")
        self.page.click("Change…")
        self.page.wait_text("This shortens the acknowledgement of 2 alerts.", "dialog")

    def test_creating_again_after_a_lost_response_makes_one_silence(self):
        self.start()
        for comment in "first", "changed":
            self.go("#/silences/new?comment=first&filter=" + quote("{team=db}"))
            self.page.evaluate(INTERCEPT % "true")
            self.page.click("Create silence")
            self.page.wait_text("The server is unreachable")
            self.page.fill("#comment", comment)
            self.page.click("Create silence")
            if comment == "changed":
                self.page.wait_text("Your earlier attempt has been saved")
                self.page.click("Update silence")
            self.page.wait_text("Details")
            self.assertEqual([s["comment"] for s in self.silences()], [comment])
            self.expire(self.silences()[0])

    def test_extending_again_after_a_lost_response_blames_nobody(self):
        self.start()
        end = seconds(self.save_silence()["endsAt"])
        for again, outcome in ("1 h", "Extended until"), ("4 h", "your earlier attempt has been saved"):
            self.go("#/silences")
            self.page.click("Extend")
            self.page.evaluate(INTERCEPT % "true")
            self.page.click("1 h", "dialog")
            self.page.wait_text("The server is unreachable", "dialog")
            self.page.click(again, "dialog")
            self.page.wait("/Extended until|Nothing was/.test(document.body.innerText)")
            self.assertIn(outcome, self.page.text("body"))
            end += HOUR
            self.assertAlmostEqual(seconds(self.silences()[0]["endsAt"]), end, delta=1)

    def test_silence_these_covers_only_the_list(self):
        self.start()
        self.post("db", 1, severity="info")
        self.post("web", 2, severity="critical")
        listed = "#/alerts?filter=" + quote("{alertname=Down}")
        self.go(listed + "&severity=info")
        self.page.click("Silence these")
        self.page.wait_text("will be silenced", "dialog")
        self.assertIn("1 alert will be silenced", self.page.text("dialog"))
        self.page.click("Create silence", "dialog")
        self.page.wait_text("Silenced until", ".notices")
        self.assertEqual([a["labels"]["host"] for a in self.am.alerts("?active=false")], ["db-0"])
        self.go(listed + "&search=web-1")
        self.page.wait_text("1 alert in 1 group")
        self.assertNotIn("Silence these", self.page.text())

    def test_recreate_proposes_what_was_planned(self):
        self.start()
        self.expire(self.save_silence(comment="running", endsAt=rfc3339(DAY + 9 * HOUR + 33 * 60 + 25)))
        planned = self.save_silence(comment="next week", startsAt=rfc3339(7 * DAY), endsAt=rfc3339(8 * DAY))
        self.expire(planned)
        self.go("#/silences?state=expired")
        self.page.click("Recreate", ".card", having="running")
        self.assertEqual([self.value("#start"), self.value("#end")], ["now", "1 d 9 h 33 min"])
        self.page.press("Escape")
        self.page.click("Recreate", ".card", having="next week")
        self.page.click("Create silence", "dialog")
        self.page.wait_text("Undo", ".notices")
        self.assertEqual([(s["startsAt"], s["endsAt"]) for s in self.silences()], [(planned["startsAt"], planned["endsAt"])])

    def test_recreate_without_a_history_guesses_no_start(self):
        self.start(["--history.retention=0"])
        self.expire(self.save_silence(startsAt=rfc3339(7 * DAY), endsAt=rfc3339(8 * DAY)))
        self.go("#/silences?state=expired")
        self.page.click("Recreate")
        self.assertEqual(self.value("#start"), "")
        self.page.wait_text("its planned times are not known", "dialog")
        self.page.click("Create silence", "dialog")
        self.page.wait("document.activeElement.id === 'start'")
        self.check_look("recreate")

    def test_edit_and_extend_are_saved_in_the_name_of_who_does_it(self):
        self.start()
        silence = self.save_silence()
        self.go("#/silences", name="ann")
        self.page.click("Extend")
        self.page.click("1 h", "dialog")
        self.page.wait_text("Extended until", ".notices")
        self.assertEqual([(s["createdBy"], seconds(s["endsAt"]) - seconds(silence["endsAt"])) for s in self.silences()],
                         [("ann", HOUR)])
        self.go("#/silences", name="cleo")
        self.page.click("Edit")
        self.page.click("Update silence")
        self.page.wait_text("Details")
        self.assertEqual([s["createdBy"] for s in self.silences()], ["cleo"])
        self.go("#/silences", name="")
        self.page.click("Extend")
        self.page.fill("#creator", "dora")
        self.check_look("extend")
        self.page.click("1 h", "dialog")
        self.page.wait_text("dora")
        self.page.click("Expire", ".card")
        self.page.wait_text('{team="db"} planned', "dialog")
        self.check_look("expire")

    def test_a_later_silence_is_announced_with_its_start(self):
        self.start()
        self.post("db", 1)
        self.go("")
        self.page.click("Silence", ".card")
        self.page.fill("#start", time.strftime("%Y-%m-%d 22:00", time.gmtime(time.time() + 7 * DAY)))
        self.page.click("Create silence", "dialog")
        self.page.wait_text("Undo", ".notices")
        self.assertRegex(self.page.text(".notices"), "Silence scheduled from .* 22:00 to")

    def test_a_silence_from_now_is_not_announced_as_a_later_one(self):
        """A slow response sets the page's idea of the server's clock back."""
        self.start()
        self.post("db", 1)
        self.go("#/alerts")
        self.page.click("Silence", ".card")
        self.page.wait_text("1 alert will be silenced", "dialog")
        self.page.evaluate(INTERCEPT % "false")
        self.page.click("Create silence", "dialog")
        self.page.wait("Boolean(window.release)")
        self.page.evaluate("""import(new URL('time.js', document.querySelector('script').src))
            .then((m) => { m.setServerTime(m.now() - 20000); release(); })""")
        self.page.wait("/Silenced until|scheduled/.test(document.querySelector('.notices').innerText)")
        self.assertIn("Silenced until", self.page.text(".notices"))

    def test_what_the_server_would_reject_has_no_count(self):
        self.start()
        self.post("db", 2)
        self.save_silence(matchers=[{"name": "team", "value": "web", "isRegex": False}])
        self.go("#/silences/new")
        self.page.fill("#silence-matchers", 'host=~".*"')
        self.page.wait("/will be silenced|empty string/.test(document.querySelector('.preview').innerText)")
        self.assertNotIn("2 alerts", self.page.text())
        for address, field, former in (("#/silences/new?filter=" + quote("{team=db}"), "#silence-matchers", "2 alerts"),
                                       ("#/alerts", "#alerts-filter", "db-0"), ("#/silences", "#silences-filter", "planned")):
            self.go(address)
            self.page.wait_text(former)
            self.page.fill(field, 'host=~"("')
            self.page.press("Enter")
            self.page.wait("document.querySelector('main .error')")
            self.assertNotIn(former, self.page.text())
            self.check_look("invalid-" + field[1:])


if __name__ == "__main__":
    unittest.main()
