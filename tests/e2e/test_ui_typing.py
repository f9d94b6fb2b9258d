# SPDX-License-Identifier: Apache-2.0
"""What a person types into Alertmanager's pages is understood as it was meant."""

import json
import unittest

import browser
from harness import alert, am_config, rfc3339
from night import PageTest

TUESDAY_NOON = "Date.UTC(2030, 0, 8, 11)"  # in Berlin
CHIPS = "[...document.querySelectorAll('.search .chip')].map((c) => c.firstChild.innerText).join()"


@unittest.skipUnless(browser.is_installed(), "chromium is not installed")
class Typing(PageTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.am = cls.world.alertmanager("am", am_config(cls.world.sink().url("team")), cluster=False).start()
        cls.am.post_alerts([
            alert("Busy", 3600, host="node-1", env="prod"),
            *(alert(name, 3600, host=f"node-{i}", env="test") for i in range(10, 30) for name in ("Slow", "Full")),
            *(alert(name, 3600, host=f"node-{i}", env="test") for i in range(100, 105) for name in ("Slow", "Full")),
            {**alert("Refused", 3600), "annotations": {"summary": "dial error: connection refused"}}])

    def go(self, fragment, field):
        self.page.go(f"http://{self.am.address}/{fragment}")
        self.page.wait(f"document.querySelector('{field}')")

    def call(self, module, expression):
        return self.page.evaluate(f"import(new URL('{module}', document.querySelector('script').src)).then((m) => {expression})")

    def read_at_noon(self, expression):
        self.call("settings.js", "m.setTimeZone('Europe/Berlin')")
        self.addCleanup(self.page.evaluate, "localStorage.clear()")
        return self.call("time.js", f"(m.setServerTime({TUESDAY_NOON}), [{expression}].map((t) => t ? m.written(t) : null)[0])")

    def test_coming_times(self):
        self.go("#/settings", "main h1")
        for text, meant in {
            "next Tuesday 22:00": "2030-01-15 22:00", "Tuesday 22:00": "2030-01-08 22:00", "next wed": "2030-01-09 09:00",
            "Sat 12 Jan 09:30": "2030-01-12 09:30", "Mon 7 Jan 09:30, Europe/Berlin": "2030-01-07 09:30",
            "Thu 8 Aug 2030 10:00, after 212 d": "2030-08-08 10:00", "2 January": "2031-01-02 09:00", "31 Feb": None,
        }.items():
            self.assertEqual(self.read_at_noon(f"m.readMoment({json.dumps(text)}, m.now())"), meant, text)
        for days in (-200, -3, -1, 0, 1, 6, 100, 200):
            moment = f"{TUESDAY_NOON} + {days} * 864e5"
            self.assertEqual(self.read_at_noon(f"m.readMoment(m.said({moment}), m.now())"), self.read_at_noon(moment))

    def test_an_end_jumps_by_no_week_and_no_year(self):
        self.go("#/settings", "main h1")
        for start, end, meant in (
                ("next Tuesday 22:00", "next Tuesday 23:30", "2030-01-15 23:30"),
                ("Tuesday 22:00", "Tuesday 02:00", "2030-01-08 02:00"),
                ("12 Jan 22:00", "12 Jan 02:00", "2030-01-12 02:00"), ("12 Jan 22:00", "11 Jan 23:00", "2030-01-11 23:00"),
                ("Sunday 22:00", "Wednesday 9:00", "2030-01-16 09:00"), ("today 22:00", "next Tuesday 9:00", "2030-01-15 09:00"),
                ("Saturday 22:00", "02:00", "2030-01-13 02:00"), ("now", "Tuesday 9:00", "2030-01-15 09:00")):
            self.assertEqual(self.read_at_noon(f"m.readMoment('{end}', m.readMoment('{start}', m.now()))"), meant, (start, end))
        self.assertEqual(self.call("words.js", "m.exactSpan(33 * m.HOUR + 33 * m.MINUTE)"), "1 d 9 h 33 min")

    def test_a_start_in_the_past_is_shown_as_now(self):
        self.go("#/silences/new", "#start")
        self.page.fill("#start", "yesterday 22:00")
        self.page.wait_text("now, since a silence cannot begin in the past")

    def test_a_phrase_or_a_url_stays_text(self):
        self.go("#/settings", "main h1")
        for typed, word in ((url := "https://shop.example/health?full=1", url), ('"code=500"', "code=500"),
                            ("'Probe failed: connection refused'", "Probe failed: connection refused")):
            shared = f"m.printWords(m.understand({json.dumps(typed)}).words)"
            found = self.call("understand.js", f"m.understand({shared})")
            self.assertEqual((found["words"], found["matchers"]), ([word], []))
        self.assertEqual(self.call("understand.js", """m.understand('"k8s.pod"="a b').matchers"""),
                         [{"name": "k8s.pod", "op": "=", "value": "a b"}])

    def test_a_past_day_is_whole(self):
        self.go("#/settings", "main h1")
        for text, meant in {"today": "2030-01-08 00:00", "monday": "2030-01-07 00:00", "24 dec": "2029-12-24 00:00"}.items():
            self.assertEqual(self.read_at_noon(f"m.readPast({json.dumps(text)})"), meant, text)
        for text, meant in {"yesterday": "2030-01-08 00:00", "2:00": "2030-01-08 02:00", "1h ago": "2030-01-08 11:00"}.items():
            self.assertEqual(self.read_at_noon(f"m.readPastEnd({json.dumps(text)}, m.readPast('yesterday 22:00'))"), meant, text)

    def test_an_open_range_begins_at_its_start(self):
        self.go("#/history", "#range-from")
        start = rfc3339(-5000)
        for text, expected in ((start, f"Date.parse('{start}')"), ("30d", "Date.now() - 30 * 864e5")):
            error = self.call("history_range.js", f"m.resolveRange({{from: '{text}', to: ''}}).from - ({expected})")
            self.assertLess(abs(error), 2000)

    def test_a_colon_makes_a_matcher_only_after_a_label(self):
        for text, chips, shown in (("error: connection refused", "", "Refused"), ("env: prod", "env=prod", "Busy")):
            self.page.go("about:blank")
            self.go("#/alerts", "#alerts-filter")
            self.page.fill("#alerts-filter", text)
            self.page.press("Enter")
            self.page.wait_text("1 alert in 1 group")
            self.assertIn(shown, self.page.text(".card"))
            self.assertEqual(self.page.evaluate(CHIPS), chips)

    def test_the_typed_value_itself_is_offered_first(self):
        self.go("#/alerts", "#alerts-filter")
        self.page.fill("#alerts-filter", "node-1")
        self.page.wait("document.querySelector('[role=option] span')?.innerText === 'host=node-1'")

    def test_a_word_boundary_stays_one(self):
        self.go("#/alerts", "#alerts-filter")
        self.page.fill("#alerts-filter", r'host=~"node-1\b.*"')
        self.page.press("Enter")
        self.page.wait_text("1 alert in 1 group")

    def test_the_navigation_has_room_for_large_text(self):
        self.page.call("Page.setFontSizes", {"fontSizes": {"standard": 32}})
        self.page.look(browser.NARROW)
        self.go("#/alerts", "nav a")
        self.assertTrue(self.page.evaluate("""[...document.querySelectorAll('nav a')].every((a) =>
            a.scrollWidth <= a.clientWidth && a.getBoundingClientRect().right <= innerWidth)"""))


if __name__ == "__main__":
    unittest.main()
