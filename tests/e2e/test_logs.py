# SPDX-License-Identifier: Apache-2.0
"""Rules on logs, against a mock. VICTORIA_LOGS_BIN=<the program victoria-logs>: also against that."""

import datetime
import json
import os
import unittest
import urllib.parse

import mock_http
from harness import Process, World, free_port, request, rfc3339, wait_for

VICTORIA_LOGS = os.environ.get("VICTORIA_LOGS_BIN", "")
SLIP = "_time:5m level=error | stats count() n"
NEWER = "_time:5m | geolocate ip | stats count() n"


def rules(interval="1s", **expressions):
    return f"groups:\n- name: logs\n  type: vlogs\n  interval: {interval}\n  rules:\n" + "".join(
        f"  - alert: {name}\n    expr: {json.dumps(expr)}\n" for name, expr in expressions.items())


class Case(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.addCleanup(self.world.stop_all)

    def vmalert(self, text, datasource):
        return self.world.vmalert("vmalert", text, datasource, [], ["-notifier.blackhole", "-rule.evalDelay=0s"]).start()


class WithMock(Case):
    def serve(self, ranges):
        """Notes the seconds from start to end, or None, for each query."""
        class Handler(mock_http.Handler):
            def do_POST(self):
                params = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
                times = [datetime.datetime.fromisoformat(params[key]) for key in ("start", "end") if key in params]
                ranges[params["query"]] = (times[1] - times[0]).total_seconds() if times else None
                self.respond(200, b'{"status":"success","data":{"resultType":"vector","result":[]}}', sends_length=False)

        return self.enterContext(mock_http.Server(Handler, ignores_errors=True)).address

    def run_program(self, name, *args):
        return self.world.run(name + args[0].strip("-"), [self.world.program(name), *args])

    def test_vmalert_adds_the_interval_and_loads_a_slip(self):
        own, office = "timeout | _time:1h | count()", "_time:day_range[09:00, 17:00) timeout | count()"
        ranges = {}
        v = self.vmalert(rules(Own=own, Office=office, Slip=SLIP), self.serve(ranges))
        wait_for("the queries", lambda: len(ranges) == 3, alive=[v])
        self.assertEqual(ranges, {own: None, office: 1, SLIP: None})
        self.assertRegex(v.log(), r'\twarn\t.*line 10: loading the invalid expression for rule "Slip": at 1:15 near "=error')

    def test_a_slip_fails_the_checks(self):
        path = self.world.write("rules.yml", rules(Slip=SLIP))
        code, output = self.run_program("vmalert", "-dryRun", f"-rule={path}")
        self.assertEqual(code, 255, output)
        self.assertRegex(output, r'line 7: invalid expression for rule "Slip".* at 1:15 near "=error.*missing ":"')
        code, output = self.run_program("vmalert-tool", "lint", path)
        self.assertEqual(code, 1, output)
        self.assertRegex(output, r'rules.yml:7:26: error: missing ":".*\[syntax\]')

    def test_an_unknown_pipe_is_a_warning(self):
        path = self.world.write("rules.yml", rules(Newer=NEWER))
        test = self.world.write("test.yml", "rule_files: [rules.yml]\ntests: []\n")
        for argv in (["vmalert", "-dryRun", f"-rule={path}"], ["vmalert-tool", "lint", path],
                     ["vmalert-tool", "unittest", f"--files={test}"]):
            code, output = self.run_program(*argv)
            self.assertEqual(code, 0, output)
            self.assertRegex(output, 'warn.*unknown pipe "geolocate"')


@unittest.skipUnless(VICTORIA_LOGS, "VICTORIA_LOGS_BIN does not name VictoriaLogs")
class WithVictoriaLogs(Case):
    def setUp(self):
        super().setUp()
        self.address = f"127.0.0.1:{free_port()}"
        argv = [VICTORIA_LOGS, f"-httpListenAddr={self.address}", f"-storageDataPath={self.world.folder}/logs"]
        process = Process(self.world, "victoria-logs", argv, ours=False).start()
        wait_for("VictoriaLogs", lambda: request("GET", self.address, "/health").status == 200, alive=[process])

    def write(self, message, seconds_from_now):
        line = json.dumps({"_msg": message, "_time": rfc3339(seconds_from_now), "host": "a"})
        reply = request("POST", self.address, "/insert/jsonline", line, {"Content-Type": "application/stream+json"})
        self.assertEqual(reply.status, 200)

    def test_alerts_fire_and_resolve(self):
        count = " | stats by (host) count() n | filter n:>0"
        v = self.vmalert(rules(Hour="timeout | _time:1h" + count,
                               Interval="_time:week_range[Sun, Sat] timeout" + count,
                               Unfixed="_time:1h | stats by (host) count() if (timeout) n, count() if (fixed) m"
                                       " | filter n:>0 m:0 | keep host, n",
                               Slip="* | stats cuont() n"), self.address)

        def firing():
            alerts = v.get("/api/v1/alerts").json()["data"]["alerts"] or []
            return {a["name"]: (a["labels"]["host"], a["labels"]["stats_result"], a["value"]) for a in alerts}

        self.write("timeout", -1800)
        self.write("timeout", -7200)
        wait_for("two alerts", lambda: firing() == {"Hour": ("a", "n", "1"), "Unfixed": ("a", "n", "1")}, alive=[v])
        self.write("fixed", -60)
        wait_for("one to resolve", lambda: firing() == {"Hour": ("a", "n", "1")}, alive=[v])
        health = {r["name"]: r["health"] for r in v.get("/api/v1/rules").json()["data"]["groups"][0]["rules"]}
        self.assertEqual(health, {"Hour": "ok", "Interval": "ok", "Unfixed": "ok", "Slip": "err"})


if __name__ == "__main__":
    unittest.main()
