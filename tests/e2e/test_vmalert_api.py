# SPDX-License-Identifier: Apache-2.0
"""What vmalert asks of its datasource, and what it says about its rules."""

import json
import unittest
import urllib.parse

from harness import World, wait_for
from test_vmalert_input import Notifier, Stub

LONG = "up{host=~\"" + "|".join(f"web-{i}" for i in range(600)) + "\"}"

RULES = f"""\
groups:
- name: alerts
  interval: 1s
  rules:
  - {{alert: Quiet, expr: nothing}}
  - {{alert: Refused, expr: refused}}
  - {{alert: Noted, expr: noted}}
- name: records
  interval: 1s
  rules:
  - {{record: quiet, expr: nothing}}
  - {{record: refused, expr: refused}}
  - {{record: long, expr: '{LONG}'}}
"""


class Datasource(Stub):
    """Finds nothing. Keeps the last request for each expression."""

    def __init__(self):
        self.asked = {}
        super().__init__()

    def answer_request(self, request, body):
        url = urllib.parse.parse_qs(urllib.parse.urlsplit(request.path).query)
        form = urllib.parse.parse_qs(body.decode())
        (expr,) = url.get("query", []) + form.get("query", [])
        self.asked[expr] = (url, form, request.headers)
        if expr == "refused":
            return 422, "no"
        notes = {"warnings": ["one shard is slow"], "infos": ["not a counter"]} if expr == "noted" else {}
        return 200, json.dumps({"status": "success", "data": {"resultType": "vector", "result": []},
                                "stats": {"seriesFetched": "0"}, **notes})


class Writer(Stub):
    """Takes what is recorded."""

    def answer(self, *_):
        return 204, ""


class Api(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.datasource, notifier, writer = stubs = Datasource(), Notifier(), Writer()
        for stub in stubs:
            self.addCleanup(stub.close)
        self.v = self.world.vmalert("v", RULES, self.datasource.address + "/ds?authKey=K1", [notifier.address],
                                    flags=["-rule.evalDelay=0", "-datasource.freshnessQuery=",
                                           f"-remoteWrite.url=http://{writer.address}"]).start()
        wait_for("an evaluation of each rule", lambda: len(self.datasource.asked) == 4 and all(
            r["lastEvaluation"] > "1" for g in self.groups() for r in g["rules"]), alive=[self.v])

    def groups(self, query=""):
        return json.loads(self.v.get("/api/v1/rules" + query).text)["data"]["groups"]

    def rules(self):
        return {(g["name"], r["name"]): r for g in self.groups() for r in g["rules"]}

    def test_long_queries_come_as_a_form(self):
        for expr, (url, form, headers) in self.datasource.asked.items():
            self.assertEqual("query" in form, expr == LONG)
            self.assertEqual("query" in url, expr != LONG)
            self.assertEqual(url["authKey"], ["K1"])
            self.assertIn("time", url)
            self.assertEqual(headers["Content-Type"],
                             "application/x-www-form-urlencoded" if form else "application/json")
            self.assertTrue(headers["User-Agent"].startswith("vmalert-"))

    def test_states_are_those_that_rules_show(self):
        self.assertEqual({g["name"]: g["states"] for g in self.groups()},
                         {"alerts": {"inactive": 3}, "records": {"": 3}})
        self.assertEqual({g["name"]: g["states"] for g in self.groups("?extended_states=1")},
                         {"alerts": {"nomatch": 2, "unhealthy": 1}, "records": {"nomatch": 2, "unhealthy": 1}})
        for query, names in (("state=inactive", ["alerts"]), ("state=nomatch", ["alerts", "records"]),
                             ("filter=unhealthy", ["alerts", "records"]),
                             ("state=nomatch&extended_states=1", ["alerts", "records"])):
            self.assertEqual([g["name"] for g in self.groups("?" + query)], names, query)

    def test_errors_and_notes(self):
        rules = self.rules()
        error = rules["alerts", "Refused"]["lastError"]
        self.assertTrue(error.startswith("unexpected response code 422 for http://"), error)
        self.assertIn("&<secret>", error)
        self.assertTrue(rules["records", "refused"]["lastError"].startswith(
            'failed to execute query "refused": unexpected response code 422 for http://'))
        noted = rules["alerts", "Noted"]
        self.assertEqual((noted["warnings"], noted["infos"]), (["one shard is slow"], ["not a counter"]))
        self.assertNotIn("warnings", rules["alerts", "Quiet"])
        wait_for("a second evaluation", lambda: self.rules()["alerts", "Noted"]["lastEvaluation"] !=
                 noted["lastEvaluation"], alive=[self.v])
        self.v.stop()
        self.assertEqual(self.v.log().count("one shard is slow"), 1)
        self.assertNotIn("K1", self.v.log())

    def test_notifiers_have_labels(self):
        (kind,) = json.loads(self.v.get("/api/v1/notifiers").text)["data"]["notifiers"]
        self.assertEqual(kind["targets"][0]["labels"], {})


if __name__ == "__main__":
    unittest.main()
