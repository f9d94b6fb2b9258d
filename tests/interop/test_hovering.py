# SPDX-License-Identifier: Apache-2.0
"""A series that hovers around its threshold pages once, with real datasources, two replicas and a rollout without state."""

import os
import struct
import subprocess
import time
import unittest

from harness import VMALERT_PACKAGED, World, am_config, need_program, request, under_load, wait_for
from test_alert_state import alerts, remote_write, start_prometheus

CROSSINGS = 20 if os.environ.get("TOCSIN_NIGHTLY") == "1" else 2  # upwards, and as many downwards
RULES = """\
groups:
- name: disks
  interval: %ds
  params: {nocache: ["1"]}
  rules:
  - alert: DiskFull
    expr: disk_used_percent > 90
    annotations: {tocsin_recovery_threshold: "80"}
"""
FLAGS = ["-rule.recoveryValue", "-rule.evalDelay=0s", "-rule.resendDelay=0s", "-external.alert.source={{ $expr | queryEscape }}"]


class Hovering(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.rules = RULES % round(under_load(1))

    def hover(self, source):
        def start(name):
            return self.world.vmalert(name, self.rules, source.address, [am.address], FLAGS).start()

        def show(value):
            def is_seen():
                for host, used in ("db", value), ("web", 85):
                    labels = {"__name__": "disk_used_percent", "host": host}
                    remote_write(source, labels, [(time.time(), struct.pack("<d", used))])
                request("GET", source.address, "/internal/force_flush")
                return all([float(a["value"]) for a in alerts(r) if a["state"] == "firing"] == [value] * (value > 80)
                           for r in replicas)
            wait_for(f"all replicas to see {value}", is_seen, every=0.3, alive=self.world.running)

        sink = self.world.sink()
        am = self.world.alertmanager("am", am_config(sink.url("team"), "host", "0s", "200ms"), cluster=False).start()
        replicas = [start("a"), start("b")]
        for crossing in range(1, CROSSINGS + 1):
            show(95)
            show(85)
            for name in "cd" if crossing == CROSSINGS // 2 else "":
                replicas.pop(0).stop()
                replicas.append(start(name))
                show(85)
                compare = [self.world.program("vmalert-tool"), "compare", "-wait=0s", *(f"http://{r.address}" for r in replicas)]
                status, output = self.world.run("compare-" + name, compare)
                self.assertEqual(status, 0, output)
        show(40)
        sink.wait(2)
        count = replicas[0].metric("vmalert_execution_total") + 2
        wait_for("resends", lambda: replicas[0].metric("vmalert_execution_total") >= count)
        self.world.stop_all()
        sent = [a for m in sink.messages for a in m.body["alerts"]]
        self.assertEqual([(a["status"], a["annotations"].get("tocsin_recovery_value")) for a in sent],
                         [("firing", None), ("resolved", "40")])
        self.assertRegex(sent[0]["generatorURL"], r"/disk_used_percent\+%3E\+80$")

    def restore(self, source):
        """Both alerts are older than `for`, but that of web was still pending when its vmalert stopped."""
        rule, now = {"alertname": "DiskFull", "alertgroup": "disks"}, time.time()
        series = [({"__name__": "disk_used_percent", "host": host}, 85) for host in ("db", "web")]
        stored = [(rule | {"__name__": "ALERTS_FOR_STATE", "host": host}, now - 900) for host in ("db", "web")]
        stored.append((rule | {"__name__": "ALERTS", "alertstate": "firing", "host": "db"}, 1))
        for labels, value in series + stored:
            remote_write(source, labels, [(now - 60, struct.pack("<d", value))])
        wait_for("the series", lambda: request("GET", source.address, "/internal/force_flush") and
                 "firing" in request("GET", source.address, "/api/v1/query?query=ALERTS&nocache=1").text)
        flags = ["-notifier.blackhole", f"-remoteRead.url=http://{source.address}", "-datasource.queryStep=5m"]
        vmalert = self.world.vmalert("v", self.rules + "    for: 10m\n", source.address, [], flags).start()
        restored = wait_for("the restore", lambda: alerts(vmalert))
        self.assertEqual([(a["labels"]["host"], a["state"]) for a in restored], [("db", "firing")])

    def test_restore_from_victoriametrics(self):
        self.restore(self.world.victoria_metrics().start())

    def test_restore_from_prometheus(self):
        self.restore(start_prometheus(self.world, self.world.write("prometheus.yml", "{}")))

    def test_with_victoriametrics(self):
        self.hover(self.world.victoria_metrics().start())

    def test_with_prometheus(self):
        self.hover(start_prometheus(self.world, self.world.write("prometheus.yml", "{}")))

    def test_upstream_loads_the_same_file(self):
        need_program(VMALERT_PACKAGED)
        subprocess.run([VMALERT_PACKAGED, "-dryRun", "-rule=" + self.world.write("rules.yml", self.rules)], check=True)


if __name__ == "__main__":
    unittest.main(verbosity=2)
