# SPDX-License-Identifier: Apache-2.0
"""Several servers, freshness checks and late reads of logs. tests/sim/vmalert has the long faults."""

import datetime
import time
import unittest
import urllib.parse

import json_server
from harness import wait_for
from test_datasources import Case, group


class MissingData(Case):
    def serve(self, value_of):
        """value_of(parameters) returns the one series' value as text, None for no series, or an error status."""
        def respond(url, _headers, _body):
            value = value_of(dict(urllib.parse.parse_qsl(url.query)))
            if isinstance(value, int):
                return value, {}
            result = [{"metric": {"from": "first"}, "value": [time.time(), value]}] if value else []
            return 200, {"status": "success", "data": {"resultType": "vector", "result": result}}
        return json_server.serve(self, respond)

    def test_a_429_goes_to_the_replica(self):
        self.vmalert(self.write_groups(group("A")), "-datasource.replicaURL=" + self.eu.url,
                     datasource=self.serve(lambda _: 429)).start()
        self.wait_firing({"A": "eu"})

    def margin_test_one_slow_rule_moves_no_other(self):
        first = self.serve(lambda p: time.sleep(2) if p["query"] == "heavy" else "1")
        rules = self.write_groups(*(group(name) for name in "ABC"), group("Heavy", "heavy"))
        v = self.vmalert(rules, "-datasource.replicaURL=" + self.eu.url, datasource=first).start()
        wait_for("four queries at the replica", lambda: len(self.eu.queries) >= 4)
        self.assertEqual(v.metric("tocsin_datasource_server"), 1)

    def test_a_named_datasource_leaves_its_stale_server(self):
        config = self.configure({"name": "pair", "url": "http://" + self.serve(lambda _: None), "replica_urls": [self.eu.url],
                                 "freshness_query": "* | stats count()", "freshness_type": "vlogs"})
        self.vmalert(config, self.write_groups(group("A", datasource="pair"))).start()
        self.wait_firing({"A": "eu"})
        self.assertIn("/select/logsql/stats_query", {path for path, *_ in self.eu.queries})

    def test_freshness_is_checked_before_a_rule_needs_it(self):
        config = self.configure({"name": "unused", "url": self.eu.url, "freshness_query": "up"})
        v = self.vmalert(config, self.write_groups(group("A"))).start()
        wait_for("the check", lambda: self.eu.queries, alive=[v])

    def test_the_last_of_several_urls_counts(self):
        v = self.vmalert(self.write_groups(group("A")), "-datasource.url=" + self.eu.url).start()
        self.wait_firing({"A": "eu"})
        self.assertIn("-datasource.replicaURL", v.log())

    def test_a_deadline_is_no_heartbeat(self):
        values = iter([None, None])
        first = self.serve(lambda p: None if p["query"] == "up" else next(values, "1"))
        self.vmalert(self.write_groups(group("Licence", "vector(time()) > 1")), "-datasource.freshnessQuery=up",
                     datasource=first).start()
        self.wait_firing({"Licence": "first"})

    def test_one_failing_write_target_holds_no_alert(self):
        writes = []
        failing = self.serve(lambda p: writes.append(p) or 503)
        first = self.serve(lambda p: "1" if p["query"] == "up" or len(writes) < 3 or not self.notifier.alerts else None)
        records = {"name": "records", "interval": "1s", "rules": [{"record": "job:up", "expr": "up"}]}
        v = self.vmalert(self.write_groups(records, group("A", "job:up")), "-remoteWrite.url=" + self.main.url,
                         "-remoteWrite.url=http://" + failing, datasource=first).start()
        wait_for("the resolution", lambda: "A" in self.notifier.resolved)
        v.kill()  # a stop would wait for the failing target

    def margin_test_a_slow_server_is_read_late_and_a_count_of_0_is_no_event(self):
        missed, reads = {}, []

        def value_of(p):
            name, end = p["query"].split()[0], datetime.datetime.fromisoformat(p["end"])
            if name not in missed:
                missed[name] = end
                return 503
            time.sleep(0.6)  # two queries do not fit into an interval
            reads.append((name, end == missed[name]))
            return {"Event": "1", "NoLogs": "0"}[name] if end == missed[name] else None

        rules = self.write_groups(group("Event", "Event | stats count() n | filter n:>0", type="vlogs"),
                                  group("NoLogs", "NoLogs | stats count() n | filter n:<1", type="vlogs"))
        self.vmalert(rules, datasource=self.serve(value_of)).start()
        wait_for("the late reads", lambda: ("NoLogs", True) in reads[:-3] and "Event" in self.notifier.resolved)
        self.assertNotIn("NoLogs", {*self.notifier.alerts, *self.notifier.resolved})


if __name__ == "__main__":
    unittest.main()
