# SPDX-License-Identifier: Apache-2.0
"""A replay writes the same samples as upstream's, as read back from VictoriaMetrics and from Prometheus.

UPSTREAM_VMALERT names a newer vmalert than Debian's. The rules are then replayed in several range queries,
across which Debian's vmalert would forget the alerts' state.
"""

import json
import os
import random
import time
import unittest
import urllib.parse

from harness import VMALERT_PACKAGED, Process, World, request, wait_for
from test_alert_state import start_prometheus

UPSTREAM = os.environ.get("UPSTREAM_VMALERT") or VMALERT_PACKAGED
INTERVAL = "1m" if UPSTREAM == VMALERT_PACKAGED else "10s"
HOSTS = 40
MINUTES = 175  # With three hours, Prometheus 2.42 compacts its head, and can lose the old samples that arrive meanwhile.
RULES = f"""\
groups:
- name: records
  interval: {INTERVAL}
  rules:
  - {{record: "host:load:third", expr: load / 3, labels: {{team: a}}}}
- name: alerts
  interval: {INTERVAL}
  rules:
  - {{alert: Busy, expr: load > 20, for: 3m, labels: {{where: "{{{{ $labels.host }}}}"}}}}
  - {{alert: Overloaded, expr: load > 90, for: 1m}}
"""


def samples_by(database, writer, end):
    """The set of samples for each series. Two range queries share a timestamp, which VictoriaMetrics stores twice."""
    query = urllib.parse.urlencode({"query": f'{{by="{writer}"}}[{MINUTES + 10}m]', "time": end, "nocache": 1})
    result = request("GET", database.address, "/api/v1/query?" + query).json()["data"]["result"]
    return {tuple(sorted((s["metric"] | {"by": ""}).items())): set(map(tuple, s["values"])) for s in result}


class Replay(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.end = int(time.time()) // 60 * 60 - 600
        self.source = self.world.victoria_metrics().start()
        draw = random.Random(1)
        times = [(self.end - 60 * i) * 1000 for i in reversed(range(MINUTES))]
        lines = [json.dumps({"metric": {"__name__": "load", "host": f"h{i}"}, "timestamps": times,
                             "values": [draw.randrange(100) for _ in times]}) for i in range(HOSTS)]
        self.assertEqual(request("POST", self.source.address, "/api/v1/import", "\n".join(lines)).status, 204)
        request("GET", self.source.address, "/internal/force_flush")
        self.source.wait_series("last_over_time(load[1h])", HOSTS)

    def replay(self, program, writer, database, *flags):
        def stamp(seconds):
            return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))

        process = Process(self.world, writer, [
            program, "-rule=" + self.world.write("rules.yml", RULES), f"-datasource.url=http://{self.source.address}",
            f"-remoteWrite.url=http://{database.address}", f"-external.label=by={writer}", "-replay.rulesDelay=0s",
            f"-replay.timeFrom={stamp(self.end - 60 * MINUTES)}", f"-replay.timeTo={stamp(self.end)}",
            "-replay.disableProgressBar", *flags], ours=program != UPSTREAM).start()
        self.assertEqual(process.wait_exit(), 0, process.log())

    def compare(self, database):
        self.replay(UPSTREAM, "upstream", database, "-remoteWrite.concurrency=1", "-remoteWrite.maxQueueSize=1000000",
                    "-datasource.queryStep=" + INTERVAL)  # Debian's vmalert would use 5m instead of the interval.
        ours = {"memory": [], "disk": ["-remoteWrite.tmpDataPath=queue"], "small": ["-remoteWrite.maxBatchSize=7"]}
        for writer, flags in ours.items():
            self.replay(self.world.program("vmalert"), writer, database, *flags)
        for writer in ours:
            def is_same():
                request("GET", database.address, "/internal/force_flush")  # Prometheus needs none
                want = samples_by(database, "upstream", self.end)
                # Each host has the record, and each of the two alerts as pending and with its start.
                return len(want) > 5 * HOSTS and samples_by(database, writer, self.end) == want

            wait_for(f"upstream's samples from the replay '{writer}'", is_same, every=0.5)

    def test_victoria_metrics(self):
        self.compare(self.source)

    def test_prometheus(self):
        config = self.world.write("prometheus.yml", "storage: {tsdb: {out_of_order_time_window: 1d}}")
        self.compare(start_prometheus(self.world, config))


if __name__ == "__main__":
    unittest.main()
