# SPDX-License-Identifier: Apache-2.0
"""Rules in Kubernetes manifests fire the same alerts in vmalert as in Prometheus itself."""

import json
import os
import signal
import struct
import textwrap
import time
import unittest

from harness import World, request, wait_for
from test_alert_state import remote_write, start_prometheus

RECORDS = """\
groups:
- name: shop
  rules:
  - record: job:errors:ratio
    expr: sum by (job) (rate(requests_total{code="500"}[2m])) / sum by (job) (rate(requests_total[2m]))
"""
ALERTS = """\
groups:
- name: shop
  rules:
  - alert: ManyErrors
    expr: job:errors:ratio > 0.1
    for: 1s
    labels: {severity: page}
    annotations:
      summary: '{{ $labels.job }}: {{ $value | humanizePercentage }}'
      graph: '{{ printf "up{job=%q}" $labels.job | graphLink }}'
  - alert: NoBackup
    expr: absent(backup_age{job="db"})
  - alert: Idle
    expr: rate(requests_total{code="200"}[2m]) == 0
"""
MANIFESTS = f"""\
apiVersion: v1
kind: Service
metadata: {{name: shop}}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{name: alerts, namespace: shop}}
spec:
{textwrap.indent(ALERTS, "  ")}
---
apiVersion: v1
kind: ConfigMap
metadata: {{name: records}}
data:
  records.yml: |
{textwrap.indent(RECORDS, "    ")}
"""
RATES = {("cart", "200"): 3, ("cart", "500"): 1, ("search", "200"): 99, ("search", "500"): 1}


def firing(program):
    alerts = request("GET", program.address, "/api/v1/alerts").json()["data"]["alerts"] or []
    return sorted(json.dumps([a["labels"], a["annotations"]], sort_keys=True) for a in alerts if a["state"] == "firing")


class RuleFiles(unittest.TestCase):
    def prometheus(self, world):
        prometheus = start_prometheus(world, world.write("prometheus.yml", "{}"))
        now = int(time.time())
        for (job, code), rate in RATES.items():
            remote_write(prometheus, {"__name__": "requests_total", "job": job, "code": code},
                         [(now + t, struct.pack("<d", rate * (t + 1000))) for t in range(-300, 900, 15)])
        return prometheus

    def test_manifests_fire_as_in_prometheus(self):
        ours, theirs = self.enterContext(World()), self.enterContext(World())
        datasource, prometheus = self.prometheus(ours), self.prometheus(theirs)
        files = [theirs.write("records.yml", RECORDS), theirs.write("alerts.yml", ALERTS)]
        theirs.write("prometheus.yml", json.dumps({"global": {"evaluation_interval": "1s"}, "rule_files": files}))
        os.kill(prometheus.pid, signal.SIGHUP)
        vmalert = ours.vmalert("v", MANIFESTS, datasource.address, [], flags=[
            f"-remoteWrite.url=http://{datasource.address}", "-remoteWrite.flushInterval=200ms", "-notifier.blackhole",
            "-evaluationInterval=1s", "-rule.evalDelay=0s", "-disableAlertgroupLabel"]).start()

        for program in (prometheus, vmalert):
            wait_for(f"two alerts in {program.name}", lambda: len(firing(program)) == 2, alive=[program])
        self.assertEqual(firing(vmalert), firing(prometheus))
        self.assertIn("cart: 25%", "".join(firing(vmalert)))
        groups = vmalert.get("/api/v1/rules").json()["data"]["groups"]
        self.assertEqual(sorted(g["file"].partition("#")[2] for g in groups),
                         ["ConfigMap/records/records.yml", "PrometheusRule/shop/alerts"])
        vmalert.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
