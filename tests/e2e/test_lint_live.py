# SPDX-License-Identifier: Apache-2.0
"""The linter's live checks against a real Prometheus and a real VictoriaMetrics, and their route in vmalert."""

import base64
import concurrent.futures
import json
import os
import re
import signal
import socket
import unittest

from harness import World, free_port, request, wait_for
from past_series import HOUR, MINUTE, PROMETHEUS, prometheus_with, victoria_metrics_with

# The newest samples lie ahead, so that they last for the test.
SERIES = [
    ({"__name__": "renamed"}, 20 * HOUR, 19 * HOUR, lambda _: 1),
    ({"__name__": "probe_ok", "job": "api", "instance": "a"}, 2 * HOUR, -10 * MINUTE,
     lambda ago: 0 if 20 * MINUTE <= ago <= 30 * MINUTE or 55 * MINUTE <= ago <= 70 * MINUTE else 1),
    ({"__name__": "http_requests_total", "job": "api", "code": "200"}, 2 * HOUR, -10 * MINUTE, lambda ago: 9000 - ago),
    ({"__name__": "temperature"}, 2 * HOUR, -10 * MINUTE, lambda ago: ago // 30 % 3),
    ({"__name__": "owner", "job": "api", "team": "x"}, HOUR, -10 * MINUTE, lambda _: 1),
    ({"__name__": "owner", "job": "api", "team": "y"}, HOUR, -10 * MINUTE, lambda _: 1),
]

# An expression, and its one finding beside the firing count: check, severity, a part of its text.
CASES = [
    ("http_request_total > 0", "no-series", "warning", 'did you mean "http_requests_total"?'),
    ('probe_ok{instnace="a"}', "no-series", "warning", 'did you mean "instance"?'),
    ('probe_ok{job="apu"}', "no-series", "warning", 'did you mean "api"?'),
    ("renamed > 1", "no-series", "warning", "has no series now, but had in the last week"),
    ("probe_ok * on (job) group_left () owner", "many-to-many", "error", 'has 2 series for {job="api"}'),
    ("(probe_ok == 7) * on (job) group_left () owner", "many-to-many", "warning", "will fail"),
    ("(owner > 5) * on (job) probe_ok", "many-to-many", "warning", "add group_left"),
    ("http_requests_total / probe_ok > 1", "no-match", "warning", 'only the left side has label "code"'),
    ("probe_ok == 0 and on (instance) owner", "no-match", "warning", 'only the left side has label "instance"'),
    ("probe_ok == 7 and on (job) owner",), ("time() - probe_ok < 0",), ("probe_ok / on (job) http_requests_total > 9",),
    ("rate(temperature[5m]) > 9", "rate-of-gauge", "warning", "times in the last hour"),
    ("rate(http_requests_total[45s]) > 9", "short-range", "warning", "about every 30s"),
    ("probe_ok + 1 > abs(probe_ok, 0.9)", "datasource", "error", "rejects the query: HTTP 4"),
    ('absent(probe_ok{job="db"})',), ("probe_ok > 1 unless on () maintenance",), ('ALERTS{alertname="X"}',),
    ('rate(http_requests_total{code=~"5.."}[1m]) > 0',), ("job:recorded:sum > 1",), ("max_over_time(renamed[1d]) > 1",),
    ("owner * on (job) group_left () probe_ok > 1",), ("deriv(temperature[1m]) > 9",),
]


def rules(*groups):
    return json.dumps({"groups": [{"name": f"g{i}", **group} for i, group in enumerate(groups)]}, indent=1)


def alerts(*expressions, **more):
    return {"rules": [{"alert": f"A{i}", "expr": expr} for i, expr in enumerate(expressions)], **more}


class Case(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.world = World()
        cls.addClassCleanup(cls.world.close)
        cls.addClassCleanup(cls.world.stop_all)

    def lint(self, text, address):
        """The exit code, and the findings."""
        name = f"lint-{free_port()}"
        code, output = self.world.run(name, [self.world.program("vmalert-tool"), "lint", "-format=json",
                                             f"-datasource.url=http://{address}", self.world.write(name + ".yml", text)])
        return code, json.loads(output)["findings"]


class EitherServer:
    def test_each_check_and_its_near_misses(self):
        recording = {"rules": [{"record": "job:recorded:sum", "expr": "sum(probe_ok)"}]}
        code, findings = self.lint(rules(recording, alerts(*(case[0] for case in CASES))), self.address)
        self.assertEqual(code, 1)
        for i, (expr, *want) in enumerate(CASES):
            with self.subTest(expr):
                own = [f for f in findings if f["rule"] == f"A{i}" and f["check"] != "firing-count"]
                self.assertEqual([[f["check"], f["severity"]] for f in own], [want[:2]] if want else [], own)
                for f in own:
                    self.assertIn(want[2], f["message"] + f.get("advice", ""))

    def test_how_often_it_would_have_fired(self):
        group = {"rules": [{"alert": f"A{wait}", "expr": "probe_ok == 0", "for": wait} for wait in ("5m", "12m", "1h")]}
        code, findings = self.lint(rules(group), self.address)
        self.assertEqual((code, [re.sub("2h(5m)? with data", "2h", f["message"]) for f in findings]), (0, [
            "the alert would have fired 2 times in the last 2h, for up to 11m",
            "the alert would have fired once in the last 2h, for up to 4m",
            "the alert would not have fired in the last 2h: it was pending 2 times, for up to 15m of the required 1h"]))

    def test_alerts_that_would_not_have_fired_share_a_line(self):
        text = rules(alerts("probe_ok > 1", "owner > 1", "absent(probe_ok)", "ALERTS > 1"))
        code, output = self.world.run("quiet", [self.world.program("vmalert-tool"), "lint",
                                                f"-datasource.url=http://{self.address}", self.world.write("quiet.yml", text)])
        self.assertEqual(code, 0)
        self.assertRegex(output, r"^4 alerts would not have fired in the last 1h(5m)? to 2h(5m)? with data; "
                                 r"1 of them had no data.\nChecked 4 rules")

    def test_a_label_that_the_data_lacks(self):
        group = {"rules": [{"alert": "A", "expr": expr, "annotations": {"a": "{{ $labels.job }} {{ $labels.instanse }}"}}
                           for expr in ("probe_ok > 1", "never_failed_total > 1")]}
        code, findings = self.lint(rules(group), self.address)
        self.assertEqual((code, [(f["check"], f["advice"]) for f in findings if f["severity"] != "info"]),
                         (0, [("no-label", 'did you mean "instance"?')]))

    def test_a_wrong_path_is_one_error(self):
        code, findings = self.lint(rules(alerts("a", "b", "c")), self.address + "/wrong")
        self.assertEqual((code, [f["check"] for f in findings]), (1, ["datasource"]))
        self.assertIn("this rule and 2 more could not be checked: HTTP 40", findings[0]["message"])


@unittest.skipUnless(os.path.exists(PROMETHEUS), "Prometheus is not installed")
class AgainstPrometheus(EitherServer, Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.server = prometheus_with(cls.world, SERIES)
        cls.address = cls.server.address
        cls.world.write("prometheus.yml", "scrape_configs: [{job_name: self, scrape_interval: 1s, "
                        "static_configs: [{targets: ['%s']}]}]" % cls.address)
        os.kill(cls.server.pid, signal.SIGHUP)  # only now: after a scrape it rejects old samples

    def test_metadata_names_a_gauge(self):
        older = "/api/v1/query?query=go_threads+offset+1s"  # queries name whole seconds
        wait_for("a scrape", lambda: "go_threads" in request("GET", self.address, older).text)
        _, findings = self.lint(rules(alerts("rate(go_threads[1m]) > 1", "rate(go_memstats_frees_total[1m]) < 0")), self.address)
        self.assertEqual([f["message"] for f in findings if f["severity"] != "info"],
                         ['rate() needs a counter, but "go_threads" is a gauge: its metadata says so'])


class AgainstVictoriaMetrics(EitherServer, Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.address = victoria_metrics_with(cls.world, SERIES).address

    def test_the_params_of_a_group_apply(self):
        _, findings = self.lint(rules(alerts("probe_ok > 1", params={"extra_label": ["job=db"]}), alerts("probe_ok > 1")),
                                self.address)
        self.assertEqual([(f["group"], f["message"]) for f in findings if f["severity"] != "info"],
                         [("g0", 'metric "probe_ok" had no series in the last week')])


class InVmalert(Case):
    """The datasource accepts connections and never responds, until it is closed."""
    AUTH = {"Authorization": "Basic " + base64.b64encode(b"ops:pw").decode()}
    WRONG = {"alert": "A", "expr": "sum(up) == 0", "annotations": {"text": '{{ template "t" . }}'}}

    def setUp(self):
        self.silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        self.set_template("{{ .Labels.instance }}")
        self.v = self.world.vmalert(
            self.id(), rules({"interval": "1000h", "rules": [self.WRONG]}), "127.0.0.1:%d" % self.silent.getsockname()[1], [],
            flags=["-notifier.blackhole", "-httpAuth.username=ops", "-httpAuth.password=pw", "-rule.templates=t.tpl",
                   "-group.maxStartDelay=1000h"]).start()
        self.addCleanup(lambda: self.v in self.world.running and self.v.stop())
        rule = self.call("GET", "rules").json()["data"]["groups"][0]["rules"][0]
        self.ids = f"group_id={rule['group_id']}&rule_id={rule['id']}"

    def set_template(self, text):
        self.world.write("t.tpl", '{{ define "t" }}%s{{ end }}' % text)

    def call(self, method, path):
        return request(method, self.v.address, "/vmalert/api/v1/" + path, headers=self.AUTH)

    def offline(self, query=""):
        return [f["check"] for f in self.call("GET", "lint?" + query).json()["data"]["findings"]]

    def reload(self, text=None):
        if text:
            self.world.write(os.path.basename(self.v.rules_path), text)
        os.kill(self.v.pid, signal.SIGHUP)

    def start_live(self):
        """Returns once its first query has arrived."""
        reply = self.pool.submit(self.call, "POST", "lint/live?" + self.ids)
        return reply, self.enterContext(self.silent.accept()[0])

    def test_offline_findings_follow_reloads(self):
        self.assertEqual([self.offline(), self.offline(self.ids), self.offline("group_id=1")],
                         [["template-label"], ["template-label"], []])
        self.assertNotIn("template-label", self.call("GET", "rules").text)
        self.set_template("{{ .Value }}")
        self.reload()
        wait_for("the fixed template", lambda: self.offline() == [])
        yaml = "groups:\n- name: g\n  rules:\n  %s\n  - {alert: A, expr: up, labels: {v: '{{ $value }}'}}\n"
        self.reload(yaml % "")
        wait_for("the new rule", lambda: self.offline() == ["value-in-label"])
        self.reload(yaml % "# lint disable value-in-label")
        wait_for("the comment", lambda: self.offline() == [])

    def test_reloads_and_a_shutdown_during_the_offline_checks(self):
        many = [{**self.WRONG, "alert": f"A{i}"} for i in range(3000)]
        self.reload(rules({"interval": "1000h", "rules": many}))
        wait_for("the rules", lambda: len(self.offline()) == len(many))
        for i in range(5):
            self.set_template("{{ .Labels.instance }}" + " " * i)
            self.reload()
            self.assertEqual(len(self.offline()), len(many))
        self.reload(rules({"interval": "1000h", "rules": many[1:]}))
        self.pool.submit(lambda: [self.offline() for _ in range(100)])
        self.v.stop()

    def test_requests_that_are_rejected(self):
        self.assertEqual([request("POST", self.v.address, "/api/v1/lint/live?" + self.ids).status,
                          request("GET", self.v.address, "/api/v1/lint").status,
                          self.call("GET", "lint/live?" + self.ids).status, self.call("POST", "lint/live").status,
                          self.call("POST", "lint/live?group_id=1&rule_id=1").status, self.call("GET", "lint?rule_id=x").status],
                         [401, 401, 405, 400, 404, 400])

    def test_live_checks_are_bounded_and_outlast_their_rule_and_client(self):
        reply, query = self.start_live()
        with socket.create_connection(tuple(self.v.address.split(":"))) as client:
            client.sendall(f"POST /api/v1/lint/live?{self.ids} HTTP/1.1\r\nHost: v\r\n"
                           f"Authorization: {self.AUTH['Authorization']}\r\n\r\n".encode())
            other_query = self.silent.accept()[0]
        self.assertEqual(self.call("POST", "lint/live?" + self.ids).status, 429)
        self.reload(rules({"interval": "999h", "rules": []}))
        wait_for("the reload", lambda: self.offline() == [])
        for connection in (self.silent, query, other_query):
            connection.close()
        self.assertEqual([(f["check"], f["severity"]) for f in reply.result().json()["data"]["findings"]],
                         [("datasource", "error")])

    def test_a_shutdown_ends_live_checks(self):
        reply, _ = self.start_live()
        self.v.stop()
        self.assertEqual(reply.result().status, 503)


if __name__ == "__main__":
    unittest.main()
