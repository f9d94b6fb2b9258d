# SPDX-License-Identifier: Apache-2.0
"""The overlay's silences in amtool, in upstream's amtool and in the web UI."""

import json
import os
import subprocess
import unittest

import browser
from harness import ALERTMANAGER_PACKAGED, wait_for
from on_call import FLAGS, OnCall
from test_amtool import REFERENCE
from test_overlay_silences import entry, weekly


class Tools(OnCall):
    def setUp(self):
        super().setUp()
        self.entries = [weekly("db"), entry("web")]
        self.flag = self.overlay(*self.entries, name="overlay.yml")
        self.main = self.world.write("main.yml", self.config())
        self.am = self.world.alertmanager("a", self.config(), flags=[*FLAGS, self.flag]).start()
        self.fire(self.am, "db", "web", "mail")
        self.ids = [s["id"] for s in self.am.get("/api/v2/silences").json()]

    def overlay(self, *entries, name="new.yml"):
        return "--config.overlay-file=" + self.world.write(name, json.dumps({"silences": entries}))

    def amtool(self, *arguments, code=0, program=None, stdout=subprocess.PIPE):
        argv = [program or self.world.program("amtool"), f"--alertmanager.url=http://{self.am.address}", *arguments]
        done = subprocess.run(argv, stdout=stdout, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def join(self, name, *flags, **options):
        return self.world.alertmanager(name, "{route: {receiver: a}, receivers: [name: a]}", [self.am], flags=flags,
                                       **options).start()

    def test_amtool_names_the_entries(self):
        self.assertRegex(self.amtool("silence", "query", "-o", "extended"), r"\(db in \S+overlay.yml\) \(recurs\).*\n.*2200-01")
        self.assertEqual(json.loads(self.amtool("silence", "query", "-o", "json"))[1]["overlay"]["name"], "web")
        screen, terminal = (self.enterContext(open(fd, "rb", 0)) for fd in os.openpty())
        self.amtool("silence", "query", "host=web", stdout=terminal)
        self.assertIn(b"no end", screen.readline() + screen.readline())
        why = self.amtool("why", "host=web")
        self.assertRegex(why, r"Silenced by web in \S+overlay.yml \(no end\)")
        self.assertNotIn("2200-", why)
        wait_for("the history", lambda: len(self.events(self.am, kind="muted")) == 2)
        self.assertRegex(self.amtool("history", "host=web"), r"by web in \S+overlay.yml. no end")

    def test_an_import_skips_the_entries(self):
        stored = self.silence(self.am, "mail")
        listed = [s | {"comment": "imported"} for s in self.am.get("/api/v2/silences").json()[::-1]]
        output = self.amtool("silence", "import", self.world.write("all.json", json.dumps(listed)))
        self.assertEqual(output.count("the server has it in its overlay"), 2)
        wait_for("the import", lambda: "imported" in self.am.get(f"/api/v2/silence/{stored}").text)
        self.assertEqual(len(self.am.get("/api/v2/silences").json()), 3)

    def test_amtool_goes_on_after_a_refusal(self):
        stored = self.silence(self.am, "mail")
        for command, result in ((["update", "--comment=changed", *self.ids, stored], "changed"),
                                (["expire", *self.ids, stored], "expired")):
            self.assertRegex(self.amtool("silence", *command, code=1), r"(?s)defined in \S+overlay.yml.*2 out of 3")
            wait_for(result, lambda: result in self.am.get(f"/api/v2/silence/{stored}").text)

    @unittest.skipUnless(os.path.exists(REFERENCE) and os.path.exists(ALERTMANAGER_PACKAGED), "needs upstream's programs")
    def test_upstream_lists_them_and_is_named_as_a_peer(self):
        self.assertEqual(self.amtool("--no-version-check", "silence", "query", "-q", program=REFERENCE).split(), self.ids)
        peers = self.settle([self.am, self.join("same", self.flag)])
        wait_for("no warning", lambda: "Warning" not in self.amtool("silence", "query"))
        self.settle([*peers, self.join("theirs", packaged=True)])
        wait_for("one warning", lambda: self.amtool("silence", "query").count("may notify despite") == 1)

    def test_config_diff_compares_their_effect(self):
        db, web = self.entries
        old = [f"--old={self.main}", self.flag.replace("--config.overlay-file", "--old-overlay")]
        self.fire(self.am, "mail", name="Slow")
        for entries, changes in (([db, web], []), ([db | {"name": "renamed"}, web, weekly("w", matchers=["host=web"])], []),
                                 ([db, web, entry("mail", ends_at="2020-01-01")], []), ([web], [("added", 1)]),
                                 ([db, web, weekly("mail")], [("muted", 1)] * 2), ([db, weekly("web")], [("added", 1)]),
                                 ([db, weekly("mail")], [("muted", 1), ("muted", 1), ("added", 1)])):
            for source in ([], old):
                output = self.amtool("config", "diff", "-o", "json", "--fail-on=loss", self.overlay(*entries), *source, self.main,
                                     code=int(("muted", 1) in changes))
                self.assertEqual([(c["kind"], c["count"]) for c in json.loads(output)["changes"]], changes, entries)
        self.assertIn("needs --old", self.amtool("config", "diff", old[1], self.main, code=1))

    def test_config_test_obeys_them(self):
        for host, test, code, words in (("web", {"silenced": True, "notified": []}, 0, "SUCCESS"),
                                        ("web", {"silenced": False}, 1, 'silenced by "web"'),
                                        ("web", {"groups": [{"receiver": "team"}]}, 1, "groups"),
                                        ("db", {"receivers": ["team"]}, 0, "SUCCESS"),
                                        ("db", {"notified": []}, 1, "give the test a time"),
                                        ("db", {"notified": [], "time": "now"}, 0, "SUCCESS")):
            path = self.world.write("test.yml", json.dumps({"tests": [{"name": "t", "labels": {"host": host}, **test}]}))
            self.assertIn(words, self.amtool("config", "test", self.flag, f"--config.file={self.main}", path, code=code))

    def test_check_config_notes_doubtful_intervals(self):
        periods = [{"weekdays": ["sunday"]}, {"times": [{"start_time": "22:00", "end_time": "23:59"}]}]
        output = self.amtool("check-config", "--fail-on-warnings", self.overlay(entry("db", time_intervals=periods)), self.main)
        self.assertRegex(output, r"(?s)new.yml.*stray-dash.*doubtful-interval")

    @unittest.skipUnless(browser.is_installed(), "chromium is not installed")
    def test_the_web_ui(self):
        self.silence(self.am, "mail")
        wait_for("the history", lambda: len(self.events(self.am, kind="muted")) >= 2)
        self.settle([self.am, self.join("other")])
        page = self.enterContext(browser.Browser()).open(f"http://{self.am.address}/#/silences")
        page.click("Select these 1")
        self.assertEqual(page.text().count("Edit"), 1)
        web, = (a["fingerprint"] for a in self.am.alerts() if a["labels"]["host"] == "web")
        for fragment, *texts in (("silences", "db in overlay.yml (recurs)", "No end", "may not apply on"),
                                 (f"silences/{self.ids[1]}/edit", "Change or remove it there", "no end", "may not apply on"),
                                 ("alerts?silenced=true&filter={host=\"web\"}", "Silenced by web in overlay.yml, no end"),
                                 (f"alerts/{web}", "overlay.yml (no end)"), ("history", "by web in overlay.yml", "no end"),
                                 ("peers", "only its own overlay's silences")):
            page.evaluate("location.hash = " + json.dumps("#/" + fragment))
            for text in texts:
                page.wait_text(text)
            self.assertNotRegex(page.text(), r"\b2[02]00\b")

        for text in ("no", "it's: #1 \\d \"{a, b}\"", "a\tb\nc\x7f\x85\u2028\ufeff é 🔥"):
            query = json.dumps({"filter": "{host=%s}" % json.dumps(text), "comment": text})
            page.evaluate(f"location.hash = '#/silences/new?' + String(new URLSearchParams({query})).replaceAll('+', '%20')")
            page.wait("document.querySelector('#comment')?.value === " + json.dumps(text))
            page.evaluate("document.querySelector('.entry').open = true")
            page.fill("#start", "tomorrow 9:00")
            page.wait_text("starts_at", ".entry")
            self.world.write("overlay.yml", page.evaluate("document.querySelector('.entry pre').textContent"))
            self.amtool("check-config", self.flag, self.main)
            saved, = wait_for("the entry", lambda: [s for s in self.am.get("/api/v2/silences").json() if s["comment"] == text])
            self.assertEqual((saved["matchers"][0]["value"], saved["status"]["state"]), (text, "pending"))
        self.assertEqual(page.problems(), [])


if __name__ == "__main__":
    unittest.main()
