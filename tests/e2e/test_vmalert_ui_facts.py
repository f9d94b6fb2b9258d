# SPDX-License-Identifier: Apache-2.0
"""What vmalert's pages state is true, with a real Prometheus, a real VictoriaMetrics and three Alertmanagers."""

import json
import os
import signal
import socket
import threading
import time
import unittest
import urllib.parse

import browser
import mock_http
from harness import Vmalert, am_config, holds, request, wait_for
from night import PageTest
from past_series import HOUR, MINUTE, NOW, PROMETHEUS, STALE, prometheus_with, victoria_metrics_with, write_now

PICTURES = os.environ.get("TOCSIN_PICTURES")  # a directory for screenshots
FLAGS = ["-notifier.blackhole", "-rule.evalDelay=0s", "-group.maxStartDelay=1s"]


def series(name, value, first=2 * HOUR, last=-20 * MINUTE, **labels):
    return {"__name__": name, **labels}, first, last, value if callable(value) else lambda _: value


SERIES = [series("steady", 95), series("ratio", 0.9999499), series("bytes", 6e9), series("clock", lambda ago: 10000 - ago),
          series("ALERTS", 1, 40 * MINUTE, 30 * MINUTE, alertname="Past", alertgroup="slow", alertstate="firing"),
          series("ALERTS", 1, 40 * MINUTE, 30 * MINUTE, alertname="Namesake", alertgroup="slow", alertstate="firing", a="b"),
          *(series("heat", lambda ago: 60 if ago < 5 * MINUTE else 20, host=f"hot-{i}") for i in range(30)),
          *(series("heat", lambda ago: 99 if 20 * MINUTE < ago < 30 * MINUTE else 20, host=f"well-{i}") for i in range(12)),
          series("spike", lambda ago: {50 * MINUTE + 30: 500, 40 * MINUTE + 30: -300}.get(ago, 10)),
          *(series("node_temp", 71 + i, instance=f"node-{i}:9100") for i in range(20)),
          *(series("pod_temp", 71 + i, exported_pod=f"pod-{i}") for i in range(2)),
          series("used", 95, instance="a", disk="sda"), series("used", 50, instance="b", disk="sda"),
          series("quota", 80, instance="a", disk="sda"), series("quota", 70, instance="b", disk="sda"),
          series("nested", 91, instance="a"), series("nested", 92, instance="a", dev="sda"),
          series("ALERTS", 1, 40 * MINUTE, 30 * MINUTE, alertname="Nested", alertgroup="g", alertstate="firing",
                 instance="a", dev="sda"),
          series("batch", 5, 30 * MINUTE, 20 * MINUTE),
          series("info", 1, instance="a", nodename="alpha"), series("info", 1, instance="b", nodename="beta")]
FAST = {"Firing": "steady > 90", "Quiet": "steady > 99 unless on () maintenance",
        "Misspelt": "staedy > 90", "NoSuchJob": 'rate(steady{job="x"}[5m]) > 1',
        "Ratio": "ratio < 0.99995", "Bytes": "bytes > 5e9", "Clock": "clock < 0", "Hot": "heat > 50",
        "Share": "rate(erors[5m]) / rate(steady[5m]) > 1"}
SHAPES = [{"alert": "Spike", "expr": "spike > 100"}, {"alert": "Swing", "expr": "spike > 100 or spike < 5"},
          {"alert": "Brief", "expr": "brief > 100"}, {"alert": "Constant", "expr": "vector(1)"},
          *({"alert": name, "expr": "node_temp > 70", "labels": {"instance": template}} for name, template in [
              ("Rewritten", "{{ $labels.instance | stripPort }}"), ("Repeated", "{{ $labels.instance }}")]),
          {"alert": "Renamed", "expr": "node_temp > 70", "labels": {"instance": "", "node": "{{ $labels.instance }}"}},
          {"alert": "Exported", "expr": "pod_temp > 70", "labels": {"pod": "{{ $labels.exported_pod }}"}},
          {"alert": "Nested", "expr": "nested > 90"}, {"alert": "Infinite", "expr": "steady / 0 > 1 and steady / 0 > 2"},
          {"alert": "Vanishing", "expr": "vanishing > 50"}, {"alert": "TargetDown", "expr": "count(target_up == 0) > 0"},
          {"alert": "Bool", "expr": "steady > bool 5"}, {"alert": "Absent", "expr": "absent(returning) == 1"},
          {"alert": "OverQuota", "expr": "used > quota"},
          {"alert": "Joined", "expr": "(used > 90) * on (instance) group_left (nodename) info",
           "annotations": {"summary": "The disk of {{ $labels.nodename }} fills up"}}]
# Keeps the page's last graph in `lastGraph`, for the times at the ends of its axis.
KEEP_GRAPH = """window.fetch = ((real) => async (url, options) => {
    const response = await real(url, options);
    if (String(url).includes("/graph?")) { window.lastGraph = await response.clone().json(); }
    return response;
})(window.fetch)"""


def one_group(rules: list[dict], interval: str = "1s") -> str:
    return json.dumps({"groups": [{"name": "g", "interval": interval, "rules": rules}]})


def rules(interval="1s"):
    return json.dumps({"groups": [
        {"name": "fast", "interval": interval, "rules": [{"alert": name, "expr": expr} for name, expr in FAST.items()] + [
            {"alert": "Patient", "expr": "steady > 90", "for": "3h"}]},
        {"name": "slow", "interval": "30s", "rules": [
            {"alert": "Past", "expr": "steady > 99"},
            {"alert": "Namesake", "expr": "steady > 200"}, {"alert": "Namesake", "expr": "steady > 99", "labels": {"a": "b"}}]}]})


class Pages(PageTest):
    def rule(self, name, vmalert=None):
        groups = (vmalert or self.vmalert).get("/api/v1/rules").json()["data"]["groups"]
        return next(r for g in groups for r in g["rules"] if r["name"] == name)

    def alert(self, name, vmalert=None):
        return wait_for("the alert", lambda: self.rule(name, vmalert).get("alerts"))[0]

    def go(self, path, vmalert=None):
        vmalert = vmalert or self.vmalert
        self.page.go(f"http://{vmalert.address}{vmalert.prefix}/vmalert/{path}")

    def go_to_rule(self, name, vmalert=None):
        rule = self.rule(name, vmalert)
        self.go(f"rule?group_id={rule['group_id']}&rule_id={rule['id']}", vmalert)
        self.page.wait("document.querySelector('.graph svg')")

    def go_to_alert(self, alert: dict, vmalert: Vmalert) -> None:
        self.go(f"alert?group_id={alert['group_id']}&alert_id={alert['id']}", vmalert)
        self.page.wait("document.querySelector('.graph svg')")

    def edit(self, vmalert: Vmalert, text: str) -> None:
        self.world.write(vmalert.name + ".rules.yml", text)
        self.assertEqual(request("POST", vmalert.address, "/-/reload").status, 200)

    def plot_peaks(self, range_name: str) -> list[str]:
        """Returns the ticks of the axis. Asks again if the machine was too slow for peaks."""
        def ticks() -> list[str]:
            self.page.click(range_name)
            self.page.wait(f"document.querySelector('.ranges [aria-pressed=true]').innerText === '{range_name}'"
                           " && document.querySelector('svg .series')")
            return [] if "A peak between two steps may be missing" in self.page.text() else self.texts("text.value")
        return wait_for("a graph with peaks", ticks)

    def texts(self, selector):
        return self.page.evaluate(f"[...document.querySelectorAll({json.dumps(selector)})].map((e) => e.textContent)")

    def wait_total(self, name, count):
        self.page.wait(f"[...document.querySelectorAll('.total')].some((e) => e.textContent === '{count}{name}')")

    def check_looks(self, name):
        self.page.check_barriers()
        for size in (browser.NARROW, browser.WIDE) if PICTURES else ():
            self.page.look(size)
            self.page.wait("[...document.querySelectorAll('.graph svg')].every((g) => g.viewBox.baseVal.width === g.clientWidth)")
            self.page.screenshot(os.path.join(PICTURES, f"{type(self).__name__}-{name}-{size[0]}.png"))


class EitherServer:
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.source = cls.start_source(cls.world, SERIES)
        cls.vmalert = cls.start("vmalert", rules())
        cls.shapes = cls.start("shapes", one_group(SHAPES))

    @classmethod
    def start(cls, name, text, **options):
        return cls.world.vmalert(name, text, cls.source.address, [], flags=FLAGS, **options).start()

    def periods(self, state):
        """Each as its two ends, in shares of the plot's width."""
        return self.page.evaluate("""((grid, d) => [...d.matchAll(/M([-0-9.]+) [0-9]+H([0-9.]+)/g)].map((m) => [m[1], m[2]]
            .map((x) => Math.round((x - grid.x) / grid.width * 10) / 10 + 0)))
            (document.querySelector('.grid').getBBox(), document.querySelector('.period.%s').getAttribute('d'))""" % state)

    def test_rules_that_match_no_series(self):
        self.alert("Patient")
        self.go("groups?state=nomatch")
        self.page.wait_text("3 rules in 1 group")
        self.assertEqual(self.texts(".rule b"), ["Misspelt", "NoSuchJob", "Share"])
        self.page.wait_text("such as one side of")
        self.check_looks("nomatch")
        self.go_to_rule("Misspelt")
        self.page.wait_text("the expression needs has matched no series")
        self.assertIn("normal for a series that exists only at times", self.page.text(".verdict"))
        self.assertEqual(self.texts(".verdict[data-kind=good]"), [])
        self.go_to_rule("Quiet")
        self.page.wait_text("The rule has further conditions")
        self.page.wait_text("Inactive", ".verdict[data-kind=good]")

    def test_no_match_covers_a_large_group_with_a_rule_that_the_datasource_rejects(self):
        source = self.source.address

        class Handler(mock_http.Handler):
            def do_POST(self):
                reply = request("POST", source, self.path, self.read_body())
                is_too_wide = "label_replace" in self.path and "too_wide" in self.path
                self.respond(*((422, b"too many series") if is_too_wide else (reply.status, reply.body)))

        proxy = mock_http.Server(Handler, ignores_errors=True)
        self.addCleanup(proxy.close)
        ratios = [{"alert": f"Ratio{i}", "expr": f'rate(steady{{job!="j{i}"}}[5m]) / rate(clock{{job!="j{i}"}}[5m]) > 1e9'}
                  for i in range(100)]
        ratios[7]["expr"], ratios[99]["expr"] = "too_wide > 1", "staedy > 1"
        vmalert = self.world.vmalert("large", json.dumps({"groups": [{"name": "g", "interval": "1h", "rules": ratios}]}),
                                     proxy.address, [], flags=["-notifier.blackhole", "-group.maxStartDelay=1s"]).start()
        self.addCleanup(vmalert.stop)
        self.go("groups?state=nomatch", vmalert)
        self.page.wait_text("Ratio99")
        wide, misspelt = self.rule("Ratio7", vmalert), self.rule("Ratio99", vmalert)
        found = vmalert.get(f"/api/v1/matches?group_id={wide['group_id']}").json()
        self.assertEqual((found["unmatched"], list(found["errors"])), ([misspelt["id"]], [wide["id"]]))
        self.go_to_rule("Ratio7", vmalert)
        self.page.wait_text("too many series")

    def start_with_series_fetched(self, count, exprs):
        """Returns a vmalert whose datasource reports count() for each query, and the list of its queries for "No match"."""
        source, questions = self.source.address, []

        class Handler(mock_http.Handler):
            def do_POST(self):
                questions.extend([urllib.parse.unquote(self.path)] if "label_replace" in self.path else [])
                reply = request("POST", source, self.path, self.read_body())
                self.respond(reply.status, json.dumps({**reply.json(), "stats": {"seriesFetched": str(count())}}).encode())

        proxy = mock_http.Server(Handler, ignores_errors=True)
        self.addCleanup(proxy.close)
        vmalert = self.world.vmalert(self._testMethodName, one_group([{"alert": name, "expr": e} for name, e in exprs.items()]),
                                     proxy.address, [], flags=FLAGS).start()
        self.addCleanup(vmalert.stop)
        wait_for("the evaluations", lambda: all("lastSeriesFetched" in self.rule(name, vmalert) for name in exprs))
        return vmalert, questions

    def test_no_match_finds_a_misspelt_operand_if_the_datasource_counts_the_series_of_the_other(self):
        exprs = {"Share": FAST["Share"], "Sound": "bytes / steady < 1", "Plain": "clock < 0"}
        vmalert, questions = self.start_with_series_fetched(lambda: 1, exprs)
        self.go("groups?state=nomatch", vmalert)
        self.wait_total("no match", 1)
        self.assertEqual(self.texts(".rule b"), ["Share"])
        self.assertEqual([q for q in questions if "clock" in q], [])

    def test_no_match_spares_a_rule_that_needs_no_series(self):
        exprs = {"Misspelt": FAST["Misspelt"], "Timed": "vector(1) and on() hour() > 24",
                 "Gone": "absent(x) and on() hour() > 24"}
        vmalert, _ = self.start_with_series_fetched(lambda: 0, exprs)
        self.go("groups?state=nomatch", vmalert)
        self.wait_total("no match", 1)
        self.assertEqual(self.texts(".rule b"), ["Misspelt"])

    def test_no_match_looks_into_the_window_of_a_subquery(self):
        exprs = {"Sum": "max_over_time(sum(batch)[1h:1m]) > 100", "Ratio": "max_over_time((batch / steady)[1h:]) > 100",
                 "Misspelt": "max_over_time(sum(bacth)[1h:1m]) > 100", "Short": "max_over_time(sum(batch)[5m:1m]) > 100"}
        vmalert, _ = self.start_with_series_fetched(lambda: 0, exprs)
        rules = {name: self.rule(name, vmalert) for name in exprs}
        found = vmalert.get(f"/api/v1/matches?group_id={rules['Sum']['group_id']}").json()
        self.assertEqual((sorted(found["unmatched"]), found["errors"]),
                         (sorted(rules[name]["id"] for name in ("Misspelt", "Short")), {}))

    def test_no_match_ends_when_the_datasource_counts_a_series(self):
        """The page's clock stands still, so the question that it repeats every minute never comes."""
        fetched = 0
        vmalert, _ = self.start_with_series_fetched(lambda: fetched, {"Repaired": "repaired > 90"})
        self.go("groups", vmalert)
        self.wait_total("no match", 1)
        self.page.evaluate("Date.now = ((now) => () => now)(Date.now())")
        write_now(self.source, {"__name__": "repaired"}, 1)
        wait_for("the sample", lambda: "repaired" in request("GET", self.source.address, "/api/v1/query?query=repaired").text)
        fetched = 1
        self.wait_total("no match", 0)

    def test_a_rule_that_has_never_fired_is_not_painted_red(self):
        self.alert("Patient")
        self.go_to_rule("Patient")
        (begin, end), = self.periods("pending")
        self.assertEqual((self.periods("firing"), end), ([], 1))
        self.assertGreater(begin, 0.7)  # with this vmalert, which the tests before may have kept running for minutes
        self.page.wait_text("Earlier periods may be missing")

    def test_earlier_periods_come_from_the_series_alerts(self):
        self.go_to_rule("Past")
        (begin, end), = self.periods("firing")
        shift = (time.time() - NOW) / HOUR
        self.assertAlmostEqual(begin, 20 / 60 - shift, delta=0.07)
        self.assertAlmostEqual(end, 30 / 60 - shift, delta=0.07)
        self.page.click("6h")
        self.page.wait_text("in steps of 1 min")
        self.assertEqual(len(self.periods("firing")), 1)

    def test_a_period_begins_with_its_first_sample(self):
        self.page.call("Page.addScriptToEvaluateOnNewDocument", {"source": KEEP_GRAPH})
        self.go_to_rule("Past")
        begin, step, pixel = self.page.evaluate("""((grid, d, { start, now, step }) => {
            const pixel = (now - start) / grid.width;
            return [start + (/M([0-9.]+)/.exec(d)[1] - grid.x) * pixel, step, pixel];
        })(document.querySelector('.grid').getBBox(), document.querySelector('.period.firing').getAttribute('d'), lastGraph)""")
        self.assertGreaterEqual(begin - (NOW - 40 * MINUTE), -pixel)
        self.assertLessEqual(begin - (NOW - 40 * MINUTE), step + pixel)

    def test_a_peak_of_30_seconds_shows_at_every_range(self) -> None:
        self.go_to_rule("Spike", self.shapes)
        for name, step in ("24h", "4 min"), ("7d", "28 min"):
            self.assertIn("600", self.plot_peaks(name))
            self.page.wait_text(f"the highest value of the {step} before it")
        self.go_to_rule("Swing", self.shapes)
        self.assertEqual(self.texts("text.threshold"), ["> 100", "< 5"])
        self.assertLessEqual({"-400", "600"}, set(self.plot_peaks("24h")))
        self.page.wait_text("the highest or lowest value of the 4 min before it")
        self.check_looks("peaks")

    def test_the_link_of_a_resolved_alert_opens_on_its_episode(self) -> None:
        write_now(self.source, {"__name__": "brief"}, 500)
        alert = self.alert("Brief", self.shapes)
        write_now(self.source, {"__name__": "brief"}, 10)
        wait_for("the resolution", lambda: not self.rule("Brief", self.shapes).get("alerts"))
        self.go_to_alert(alert, self.shapes)
        self.assertRegex(self.page.text(".verdict"), r"This alert has resolved\s+Fired at [-0-9: ]+, resolved at [-0-9: ]+\.")
        self.assertEqual(self.texts(".ranges [aria-pressed=true]"), ["Episode"])
        wait_for("the peak", lambda: "600" in self.plot_peaks("Episode"))  # VictoriaMetrics hides the last second
        self.assertEqual((self.texts(".legend b"), len(self.periods("firing"))), (["10"], 1))
        self.page.wait("document.querySelector('.verdict[data-kind=good]')")
        self.page.wait_text("They may have been edited since this episode")
        self.check_looks("resolved")

    def test_an_alert_whose_series_has_vanished_is_not_green(self) -> None:
        for host in "a", "b":
            write_now(self.source, {"__name__": "vanishing", "host": host}, 99 if host == "a" else 10)
        alert = self.alert("Vanishing", self.shapes)
        write_now(self.source, {"__name__": "vanishing", "host": "a"}, STALE)
        wait_for("the resolution", lambda: not self.rule("Vanishing", self.shapes).get("alerts"))
        self.go_to_alert(alert, self.shapes)
        self.page.wait_text("Its series has no value")
        self.assertEqual(self.texts(".verdict[data-kind=good]"), [])

    def test_a_recovery_that_empties_a_filter_is_green(self) -> None:
        write_now(self.source, {"__name__": "target_up"}, 0)
        alert = self.alert("TargetDown", self.shapes)
        write_now(self.source, {"__name__": "target_up"}, 1)
        wait_for("the resolution", lambda: not self.rule("TargetDown", self.shapes).get("alerts"))
        self.go_to_alert(alert, self.shapes)
        self.page.wait("document.querySelector('.verdict[data-kind=good]')")
        self.assertNotIn("has no value", self.page.text())

    def test_the_return_of_an_absent_series_is_green(self) -> None:
        alert = self.alert("Absent", self.shapes)
        write_now(self.source, {"__name__": "returning"}, 1)
        wait_for("the resolution", lambda: not self.rule("Absent", self.shapes).get("alerts"))
        self.go_to_alert(alert, self.shapes)
        self.page.wait("document.querySelector('.verdict[data-kind=good]')")

    def test_an_alert_is_not_shown_with_one_that_has_more_labels(self) -> None:
        self.alert("Nested", self.shapes)
        for alert in self.rule("Nested", self.shapes)["alerts"]:
            self.go_to_alert(alert, self.shapes)
            self.assertEqual(self.texts(".legend b"), [alert["value"]])
            self.assertEqual(len(self.periods("firing")) > 1, "dev" in alert["labels"])

    def test_an_infinite_value_is_drawn(self) -> None:
        self.go_to_rule("Infinite", self.shapes)
        self.assertEqual((self.texts(".legend b"), self.texts("text.threshold")), (["+Inf"], ["> 1", "> 2"]))
        self.assertRegex(self.page.evaluate("document.querySelector('svg .series').getAttribute('d')"), r"^M[0-9.]+ 10\.0h0L")
        self.assertNotIn("further conditions", self.page.text())

    def test_an_alert_has_its_own_series_whatever_labels_its_rule_sets(self) -> None:
        for name in "Rewritten", "Repeated", "Renamed", "Exported":
            with self.subTest(name):
                self.alert(name, self.shapes)
                coolest = wait_for("the coolest",
                                   lambda: [a for a in self.rule(name, self.shapes)["alerts"] if a["value"] == "71"])
                self.go_to_alert(coolest[0], self.shapes)
                self.assertEqual(self.texts(".legend b"), ["71"])

    def test_common_rules_have_a_threshold(self) -> None:
        self.go_to_alert(self.alert("Joined", self.shapes), self.shapes)
        self.assertEqual((self.texts("text.threshold"), self.texts(".legend b")), (["> 90"], ["95"]))
        self.go_to_rule("OverQuota", self.shapes)
        self.assertCountEqual(self.texts(".legend li"), ["a95limit 80", "b50limit 70"])
        self.assertEqual(len(self.texts("path.limit")), 2)
        self.page.wait_text("The dashed lines show the limit: > quota")
        self.check_looks("limits")
        self.page.click("24h")
        self.page.wait_text("The lines and their limits have one value every 4 min")

    def test_the_periods_of_a_namesake_are_not_painted(self):
        self.go_to_rule("Namesake")
        self.assertEqual(self.periods("firing"), [])
        self.page.wait_text("a rule of the same name")

    def test_thresholds_and_values_keep_their_digits(self):
        self.go_to_rule("Ratio")
        self.assertEqual((self.texts("text.threshold"), self.texts(".legend b")), (["< 0.99995"], ["0.9999499"]))
        ticks = self.texts("text.value")
        self.assertEqual(len(set(ticks)), len(ticks))
        self.check_looks("ratio")
        self.go_to_rule("Bytes")
        self.assertEqual(self.texts("text.threshold"), ["> 5,000,000,000"])
        self.assertIn("5G", self.texts("text.value"))

    def test_the_latest_values_of_a_week_are_current(self):
        self.go_to_rule("Clock")
        began = time.time()
        self.page.click("7d")
        self.page.wait_text("28 min")
        value, = self.texts(".legend b")
        self.assertRegex(value, "^[0-9,]+$")
        self.assertGreaterEqual(int(value.replace(",", "")), 10000 + began - NOW - MINUTE)

    def test_the_series_that_fire_now_are_drawn(self):
        self.go_to_rule("Hot")
        self.assertEqual([name.split("-")[0] for name in self.texts(".legend span")], ["host=hot"] * 12)
        self.page.wait_text("30 of 42 series meet the condition")
        self.check_looks("wide")

    def test_without_the_datasource(self):
        self.alert("Patient")
        self.go_to_rule("Firing")
        self.source.stop()
        self.addCleanup(lambda: wait_for("the rules", lambda: self.rule("Patient")["health"] == "ok"))
        self.addCleanup(self.source.start)
        with self.subTest("the former plot goes"):
            self.page.click("6h")
            self.page.wait_text("The graph cannot be shown")
            self.assertEqual(self.texts(".graph svg"), [])
        wait_for("the last rule to fail", lambda: self.rule("Patient")["health"] == "err")
        with self.subTest("rules with alerts are unhealthy too"):
            self.go("groups?state=unhealthy&search=fast")
            self.wait_total("unhealthy", len(FAST) + 1)
            self.wait_total("firing", 4)
            self.assertEqual(len(self.texts(".rule")), len(FAST) + 1)
            groups = self.vmalert.get("/api/v1/rules?state=unhealthy&rule_group[]=fast").json()["data"]["groups"]
            self.assertEqual(len(groups[0]["rules"]), len(FAST) + 1)
        with self.subTest("Groups has a banner"):
            self.page.wait_text("Evaluation fails for", ".verdict")
            self.check_looks("unhealthy")


@unittest.skipUnless(os.path.exists(PROMETHEUS), "Prometheus is not installed")
class AgainstPrometheus(EitherServer, Pages):
    start_source = staticmethod(prometheus_with)

    def test_a_misspelling_edit_is_no_resolution(self) -> None:
        vmalert = self.start("misspelt", one_group([{"alert": "Firing", "expr": "steady > 90"}]))
        self.addCleanup(vmalert.stop)
        alert = self.alert("Firing", vmalert)
        self.go_to_rule("Firing", vmalert)
        self.edit(vmalert, one_group([{"alert": "Firing", "expr": "staedy > 90"}]))
        with self.subTest("the open page of the rule leads to its new version"):
            self.page.wait_text("now has staedy > 90")
            self.check_looks("edited-rule")
            self.page.click("Firing in g")
            self.page.wait_text("the expression needs has matched no series")
        wait_for("the alert's end", lambda: not self.rule("Firing", vmalert).get("alerts"))
        self.go_to_alert(alert, vmalert)
        self.page.wait_text("Its rule now matches no series")
        self.assertIn("This alert ended when its rule was edited", self.page.text())
        self.assertEqual(self.texts(".verdict[data-kind=good]"), [])
        self.page.wait_text("returns no series with this alert's labels")
        self.check_looks("edited-alert")

    def test_a_failing_rule_shows_its_cause_also_after_a_reload(self) -> None:
        """The group's next evaluation never comes, because the datasource stops responding."""
        source, is_frozen, is_over = self.source.address, threading.Event(), threading.Event()

        class Handler(mock_http.Handler):
            def do_POST(self) -> None:
                body = self.read_body()
                if is_frozen.is_set():
                    is_over.wait()
                reply = request("POST", source, self.path, body)
                self.respond(reply.status, reply.body)

        proxy = mock_http.Server(Handler, ignores_errors=True)
        self.addCleanup(proxy.close)
        self.addCleanup(is_over.set)
        failing = {"alert": "Failing", "expr": "heat * on () heat"}
        vmalert = self.world.vmalert("failing", one_group([failing], "1h"), proxy.address, [],
                                     flags=["-notifier.blackhole", "-group.maxStartDelay=1s"]).start()
        self.addCleanup(vmalert.stop)
        wait_for("the failure", lambda: self.rule("Failing", vmalert)["health"] == "err")
        is_frozen.set()
        self.edit(vmalert, one_group([{**failing, "for": "1m"}], "1h"))
        self.go("groups", vmalert)
        self.wait_total("unhealthy", 1)
        self.go("groups?search=duplicate+series", vmalert)
        self.page.wait("document.querySelector('.rule .error')")
        self.assertRegex(self.page.text(".rule .error"), "^found duplicate series")
        self.assertRegex(self.page.text(".verdict code"), "^found duplicate series")
        self.check_looks("cause")
        self.edit(vmalert, one_group([{**failing, "expr": failing["expr"] + " > 1"}], "1h"))
        self.go("groups", vmalert)
        self.wait_total("unhealthy", "?")

    def test_no_match_is_asked_again_a_minute_after_a_hang(self) -> None:
        source, is_asked, is_back = self.source.address, threading.Event(), threading.Event()

        class Handler(mock_http.Handler):
            def do_POST(self) -> None:
                reply = request("POST", source, self.path, self.read_body())
                hangs = "label_replace" in self.path and not is_back.is_set()
                if hangs:
                    is_asked.set()
                    is_back.wait()
                self.respond(*((503, b"overloaded") if hangs else (reply.status, reply.body)))

        def move_clock(seconds: int) -> None:
            self.page.evaluate(f"Date.now = ((now) => () => now() + {seconds * 1000})(Date.now)")

        proxy = mock_http.Server(Handler, ignores_errors=True)
        self.addCleanup(proxy.close)
        self.addCleanup(is_back.set)
        vmalert = self.world.vmalert("hung", one_group([{"alert": "Misspelt", "expr": "staedy > 1"}], "1h"), proxy.address, [],
                                     flags=["-notifier.blackhole", "-group.maxStartDelay=1s"]).start()
        self.addCleanup(vmalert.stop)
        wait_for("the evaluation", lambda: not self.rule("Misspelt", vmalert)["lastEvaluation"].startswith("0001"))
        self.go("groups?search=staedy", vmalert)
        wait_for("the question", is_asked.is_set)
        move_clock(80)
        is_back.set()
        with self.subTest("the failure is shown"):
            self.page.wait_text("It is not known whether this rule matches any series")
        move_clock(61)
        self.wait_total("no match", 1)

    def test_no_match_does_not_return_after_the_rule_has_had_a_result(self) -> None:
        """The page's clock stands still, so the question that it repeats every minute never comes."""
        vmalert = self.start("newcomer", one_group([{"alert": "Newcomer", "expr": "newcomer > 90"}]))
        self.addCleanup(vmalert.stop)
        self.go("groups", vmalert)
        self.wait_total("no match", 1)
        self.page.evaluate("Date.now = ((now) => () => now)(Date.now())")
        write_now(self.source, {"__name__": "newcomer"}, 95)
        self.wait_total("firing", 1)
        self.assertIn("0no match", self.texts(".total"))
        write_now(self.source, {"__name__": "newcomer"}, 10)
        self.wait_total("firing", 0)
        self.assertNotIn("1no match", self.texts(".total"))
        self.wait_total("no match", 0)

    def test_the_last_minute_before_a_start_has_its_periods(self) -> None:
        labels = {"__name__": "ALERTS", "alertname": "Earlier", "alertgroup": "g", "alertstate": "firing"}
        write_now(self.source, labels, 1)
        written_at = time.time()
        wait_for("the next step of the graph", lambda: time.time() > written_at + 3)
        vmalert = self.start("earlier", one_group([{"alert": "Earlier", "expr": "steady > 99"}]))
        self.addCleanup(vmalert.stop)
        rule = self.rule("Earlier", vmalert)
        graph = vmalert.get(f"/api/v1/graph?group_id={rule['group_id']}&rule_id={rule['id']}&range=5m").json()
        self.assertEqual([period["state"] for period in graph["periods"]], ["firing"])

    def test_a_restored_alert_is_not_said_to_have_fired_at_the_restart(self) -> None:
        write_now(self.source, {"__name__": "lasting"}, 95)
        flags = [*FLAGS, f"-storageDataPath={self.world.folder}/lasting"]
        vmalert = self.world.vmalert("lasting", one_group([{"alert": "Lasting", "expr": "lasting > 90", "for": "1s"}]),
                                     self.source.address, [], flags=flags).start()
        self.addCleanup(vmalert.stop)
        wait_for("the alert to fire", lambda: self.alert("Lasting", vmalert)["state"] == "firing")
        vmalert.stop()
        alert = self.alert("Lasting", vmalert.start())
        write_now(self.source, {"__name__": "lasting"}, 10)
        wait_for("the resolution", lambda: not self.rule("Lasting", vmalert).get("alerts"))
        self.go_to_alert(alert, vmalert)
        self.assertRegex(self.page.text(".verdict"), r"Active since [-0-9: ]+, resolved at")
        self.assertIn("Its start may be an estimate", self.page.text(".verdict"))

    def test_a_recording_rule_says_that_remote_write_is_failing(self) -> None:
        down = {"/a", "/b"}

        class Handler(mock_http.Handler):
            def do_POST(self) -> None:
                self.read_body()
                self.respond(503 if self.path.removesuffix("/api/v1/write") in down else 200, b"")

        storage = mock_http.Server(Handler, ignores_errors=True)
        self.addCleanup(storage.close)
        flags = ["-notifier.blackhole", "-group.maxStartDelay=1s", "-remoteWrite.flushInterval=100ms",
                 "-remoteWrite.retryMaxTime=1s", *(f"-remoteWrite.url={storage.url}{path}" for path in sorted(down))]
        vmalert = self.world.vmalert("recorder", one_group([{"record": "copy", "expr": "steady"}]), self.source.address, [],
                                     flags=flags).start()
        self.addCleanup(vmalert.stop)
        self.go_to_rule("copy", vmalert)
        self.page.wait_text("The rule's new samples are not being stored", ".verdict")
        self.assertEqual(self.texts(".verdict[data-kind=good]"), [])
        self.check_looks("unstored")
        self.go("groups?search=copy", vmalert)
        self.page.wait_text("The rule's new samples are not being stored", ".rule")
        self.go_to_rule("copy", vmalert)
        down.remove("/a")
        self.page.wait_text("1 of 2 remote write targets", ".verdict")
        down.clear()
        self.page.wait_gone("emote write")

    def test_the_search_finds_summaries(self) -> None:
        self.alert("Joined", self.shapes)
        self.go("alerts?search=alpha+fills", self.shapes)
        self.page.wait_text("1 alert in 1 rule")
        self.go("groups?search=fills+up", self.shapes)
        self.page.wait_text("1 rule in 1 group")
        self.go("groups?search=alertname%3DJoined", self.shapes)
        self.page.wait_text("1 rule in 1 group")

    def test_the_search_says_that_it_takes_no_matchers(self) -> None:
        self.alert("Joined", self.shapes)
        for search in "nodename!=beta", 'nodename=~"alpha|beta"', "nodename!~b.*":
            self.go("alerts?search=" + urllib.parse.quote(search), self.shapes)
            self.page.wait_text("Nothing matches")
            self.assertIn("does not evaluate the matchers", self.page.text())
        self.go("alerts?search=nodename%3Dalpha", self.shapes)
        self.page.wait_text("1 alert in 1 rule")
        self.assertNotIn("does not evaluate the matchers", self.page.text())

    def test_a_rounded_value_is_not_called_the_returned_one(self) -> None:
        vmalert = self.start("rounded", one_group([{"alert": "Large", "expr": "vector(16777217) > 16777216"}]))
        self.addCleanup(vmalert.stop)
        self.go_to_alert(self.alert("Large", vmalert), vmalert)
        self.assertIn("16777216 (the last value that an evaluation has returned for this alert, rounded", self.page.text())

    def test_a_rule_with_a_finding_is_not_called_clean(self) -> None:
        self.go_to_rule("Bool", self.shapes)
        self.page.wait("document.querySelector('.findings')")
        self.assertNotIn("found no problem", self.page.text())

    def test_an_alert_says_that_its_times_are_queried_times(self) -> None:
        group = {"name": "g", "interval": "1s", "eval_delay": "6m", "rules": [{"alert": "Firing", "expr": "steady > 90"}]}
        vmalert = self.start("delayed", json.dumps({"groups": [group]}))
        self.addCleanup(vmalert.stop)
        self.go_to_alert(self.alert("Firing", vmalert), vmalert)
        self.page.wait_text("The rule queries the past")
        self.page.wait_text("95 (the last value that an evaluation has returned")

    def test_a_page_is_not_live_while_vmalert_hangs(self) -> None:
        vmalert = self.start("frozen", "groups: []")
        self.addCleanup(vmalert.stop)
        self.go("groups", vmalert)
        self.page.wait_text("There are no rules")
        os.kill(vmalert.pid, signal.SIGSTOP)
        try:
            self.page.wait_text("The server has not responded yet", "body")
            self.assertEqual(self.page.text(".live"), "Waiting")
        finally:
            os.kill(vmalert.pid, signal.SIGCONT)
        self.page.wait_text("Live", ".live")

    def test_a_link_with_an_unknown_alert(self):
        alert = self.alert("Firing")
        for alert_id in alert["id"][:-3], "":
            self.go(f"alert?group_id={alert['group_id']}&alert_id={alert_id}")
            self.page.wait("document.querySelector('main h2')")
            self.assertEqual(self.texts("main h2"), ["This alert is not known here"])
        self.check_looks("unknown")

    def test_links_outlast_a_change_of_the_interval(self):
        vmalert = self.start("edited", rules())
        self.addCleanup(vmalert.stop)
        alert = self.alert("Firing", vmalert)
        self.world.write("edited.rules.yml", rules("2s"))
        self.assertEqual(request("POST", vmalert.address, "/-/reload").status, 200)
        wait_for("the new group", lambda: self.alert("Firing", vmalert)["group_id"] != alert["group_id"])
        for path in f"alert?alert_id={alert['id']}", f"rule?rule_id={alert['rule_id']}":
            self.go(f"{path}&group_id={alert['group_id']}", vmalert)
            self.page.wait_text("Firing", ".verdict")
            self.page.wait("document.querySelector('svg .series')")
        self.check_looks("moved")

    def test_a_link_has_the_path_prefix(self):
        vmalert = self.start("prefixed", rules(), prefix="/ops")
        self.addCleanup(vmalert.stop)
        link = urllib.parse.urlsplit(self.alert("Firing", vmalert)["source"])
        self.page.go(f"http://{vmalert.address}{link.path}?{link.query}")
        self.page.wait_text("Firing, active for", "body")

    def test_notifiers_while_no_alert_is_sent(self):
        sink = self.world.sink()
        peers = [self.world.alertmanager(f"am{i}", am_config(sink.url("team"))) for i in range(3)]
        for peer in peers:
            peer.introduce([p for p in peers if p is not peer])
            peer.start()
        quiet = json.dumps({"groups": [{"name": "g", "interval": "1s", "rules": [{"alert": "Quiet", "expr": "steady > 99"}]}]})
        vmalert = self.world.vmalert("sender", quiet, self.source.address, [p.address for p in peers]).start()
        self.addCleanup(vmalert.stop)
        ticks = "document.querySelectorAll('td .shape.good').length === %d"
        self.go("notifiers", vmalert)
        self.page.wait(ticks % 3)
        peers[2].kill()
        self.page.wait(ticks % 2)
        self.check_looks("notifiers")
        self.go("groups", vmalert)
        self.page.wait_text("Sending alerts fails for 1 of 3 notifiers")

        self.world.write("sender.rules.yml", quiet.replace("99", "90"))
        request("POST", vmalert.address, "/-/reload")
        wait_for("an alert to fail", lambda: "refused" in vmalert.get("/api/v1/notifiers").text)
        self.world.write("sender.rules.yml", quiet.replace("Quiet", "Other"))
        request("POST", vmalert.address, "/-/reload")
        peers[2].start()
        self.go("notifiers", vmalert)
        self.page.wait(ticks % 3)

    def test_a_hanging_notifier_fails_without_a_break(self) -> None:
        hanging = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        vmalert = self.world.vmalert("hanging", one_group([{"alert": "Firing", "expr": "steady > 90"}], "200ms"),
                                     self.source.address, [f"127.0.0.1:{hanging.getsockname()[1]}"],
                                     flags=["-notifier.restoreAlerts=false", "-notifier.sendTimeout=2s"]).start()
        self.addCleanup(vmalert.kill)

        def is_failing() -> bool:
            return '"health":"err"' in vmalert.get("/api/v1/notifiers?check=true").text
        wait_for("the timeout", lambda: "deadline exceeded" in vmalert.get("/api/v1/notifiers").text)
        holds("the failure", is_failing, 1.5)

    def test_one_tenant_does_not_hide_the_failure_of_another(self):
        class Handler(mock_http.Handler):
            def do_POST(self):
                self.read_body()
                self.respond(401 if self.headers["X-Tenant"] == "b" else 200, b"")

        notifier = mock_http.Server(Handler)
        self.addCleanup(notifier.close)
        groups = [{"name": name, "interval": "1s", "notifier_headers": ["X-Tenant: " + name],
                   "rules": [{"alert": "Firing", "expr": "steady > 90"}]} for name in "ab"]
        vmalert = self.world.vmalert("tenants", json.dumps({"groups": groups}), self.source.address,
                                     [notifier.url.removeprefix("http://")], flags=["-notifier.restoreAlerts=false"]).start()
        self.addCleanup(vmalert.stop)
        self.go("notifiers", vmalert)
        self.page.wait_text("401")
        holds("the failure", lambda: '"health":"err"' in vmalert.get("/api/v1/notifiers?check=true").text, 1.5)


class AgainstVictoriaMetrics(EitherServer, Pages):
    start_source = staticmethod(victoria_metrics_with)

    def test_a_line_has_the_lookback_of_its_rule(self):
        """The samples have a gap of two minutes, and the last one is a minute old."""
        now = int(time.time())
        self.source.write(*(f'gappy 97 {now - ago}000' for ago in [*range(900, 420, -10), *range(300, 50, -10)]))
        request("GET", self.source.address, "/internal/force_flush")
        self.source.wait_series("gappy", 1)
        vmalert = self.start("gappy", json.dumps({"groups": [{"name": "g", "interval": "1s", "rules": [
            {"alert": "Gappy", "expr": "gappy > 90"}]}]}))
        self.addCleanup(vmalert.stop)
        self.alert("Gappy", vmalert)
        self.go_to_rule("Gappy", vmalert)
        self.assertEqual(self.page.evaluate("document.querySelector('svg .series').getAttribute('d').split('M').length"), 2)
        self.assertEqual(self.periods("firing"), [[1, 1]])
        self.check_looks("gap")

    def test_a_graph_warns_of_functions_that_use_its_whole_range(self) -> None:
        """The line of Sum is far above its threshold, although each evaluation gets 95."""
        warned = {"Sum": "running_sum(steady) > 100", "Max": "RANGE_MAX(spike) > 100", "Top": "topk_max(1, heat) > 70",
                  "Kept": "steady > 90 and keep_last_value(ratio)", "Template": "ttf(clock) < 60"}
        exact = {"Window": "range_over_time(spike[5m]) > 100", "Plain": "topk(1, heat) > 70"}
        vmalert = self.start("ranges", one_group([{"alert": name, "expr": expr} for name, expr in (warned | exact).items()]))
        self.addCleanup(vmalert.stop)
        for name in warned | exact:
            self.go_to_rule(name, vmalert)
            self.assertEqual("whole time range of a query" in self.page.text(), name in warned, name)

    def test_a_duration_is_a_threshold(self) -> None:
        vmalert = self.start("late", one_group([{"alert": "Late", "expr": "lag(steady[7d]) > 26h"}]))
        self.addCleanup(vmalert.stop)
        self.go_to_rule("Late", vmalert)
        self.assertEqual(self.texts("text.threshold"), ["> 93,600"])

    def test_a_result_without_a_selector_is_not_suspect(self) -> None:
        self.alert("Constant", self.shapes)
        self.go_to_rule("Constant", self.shapes)
        self.assertNotIn("found no series", self.page.text())


if __name__ == "__main__":
    unittest.main()
