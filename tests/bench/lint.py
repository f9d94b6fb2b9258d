# SPDX-License-Identifier: Apache-2.0
"""Prints what `vmalert-tool lint` costs offline, for tests/bench/README.md. Ends with 1 above the target.

    TOCSIN_BIN=$PWD/build/release/bin python3 -B tests/bench/lint.py
"""

import json
import os
import statistics
import subprocess
import sys
import tempfile

TARGET_SECONDS = 2  # of CPU, for 10,000 rules
REPETITIONS = 5
RULES_PER_SERVICE = 10

# Four of a service's rules record the same name as those of every other service. One has a mistake.
RATIO = """\
  - record: slo:errors:ratio_rate
    expr: |
      sum(rate(http_requests_total{job="NAME", code=~"(5..|429)", handler!~"/NAME/(health|ready).*"}[WINDOW]))
      /
      sum(rate(http_requests_total{job="NAME"}[WINDOW]))
    labels: {service: NAME, window: WINDOW}
"""
OTHERS = """\
  - record: NAME:latency:p99
    expr: histogram_quantile(0.99, sum by (cluster, handler, le) (rate(http_duration_bucket{job="NAME"}[5m])))
  - record: pod:memory:bytes
    expr: |
      sum by (namespace, pod) (container_memory_working_set_bytes{namespace="NAME", image!=""})
      * on (namespace, pod) group_left (owner)
      label_replace(topk by (namespace, pod) (1, kube_pod_owner), "owner", "$1", "owner_name", "(.*)-[^-]+")
  - alert: ErrorBudgetBurn
    expr: |
      (slo:errors:ratio_rate{service="NAME", window="5m"} > 14.4 * 0.001
        and ignoring (window) slo:errors:ratio_rate{service="NAME", window="1h"} > 14.4 * 0.001)
      or ignoring (window)
      (slo:errors:ratio_rate{service="NAME", window="30m"} > 6 * 0.001
        and ignoring (window) slo:errors:ratio_rate{service="NAME", window="6h"} > 6 * 0.001)
    labels: {severity: '{{ if gt $value 0.1 }}page{{ else }}ticket{{ end }}'}
    annotations:
      summary: '{{ $labels.service }} fails {{ $value | humanizePercentage }} of the requests to NAME'
  - alert: SlowResponses
    expr: NAME:latency:p99 > 0.5
    for: 10m
    annotations:
      summary: '{{ $labels.handler }} of NAME in {{ $labels.cluster }} takes {{ $value | humanizeDuration }}'
      load: >-
        {{ with printf "sum(rate(http_requests_total{job='NAME',handler=%q}[5m]))" $labels.handler | query }}
        {{ . | first | value | humanize }} requests a second{{ end }}
  - alert: DiskFillsUp
    expr: |
      node_filesystem_avail_bytes{job="NAME", fstype=~"ext[234]|xfs"} / node_filesystem_size_bytes < 0.15
      and predict_linear(node_filesystem_avail_bytes{job="NAME"}[6h], 86400) < 0
    for: 1h
    annotations:
      summary: '{{ $labels.mountpoint }} on {{ $labels.instance }} of NAME has {{ printf "%.2f" $value }} left'
  - alert: Restarts
    expr: sum by (namespace) (increase(kube_pod_container_status_restarts_total{namespace="NAME"}[1h])) > 3
    annotations:
      summary: '{{ $labels.pod }} of NAME restarts'
"""


def group(name: str) -> str:
    ratios = "".join(RATIO.replace("WINDOW", window) for window in ("5m", "30m", "1h", "6h"))
    return f"- name: {name}\n  rules:\n" + (ratios + OTHERS).replace("NAME", name)


def measure(program: str, rules: int) -> float:
    """The median CPU-seconds of the whole command."""
    services = rules // RULES_PER_SERVICE
    with tempfile.TemporaryDirectory() as folder:
        for first in range(0, services, 10):
            with open(os.path.join(folder, f"{first}.yml"), "w", encoding="utf-8") as f:
                f.write("groups:\n" + "".join(group(f"service{i}") for i in range(first, first + 10)))
        report = json.loads(subprocess.run([program, "lint", "-format=json", folder], capture_output=True, check=True).stdout)
        assert (report["rules"], report["warnings"]) == (rules, services), report["findings"][:3]
        uses = [os.wait4(subprocess.Popen([program, "lint", folder], stdout=subprocess.DEVNULL).pid, 0)[2]
                for _ in range(REPETITIONS)]
    return statistics.median(use.ru_utime + use.ru_stime for use in uses)


def main() -> int:
    program = os.path.join(os.environ.get("TOCSIN_BIN", "build/release/bin"), "vmalert-tool")
    figures = {rules: measure(program, rules) for rules in (10_000, 50_000)}
    print("| rules | CPU, s |\n| ---: | ---: |")
    for rules, seconds in figures.items():
        print(f"| {rules:,} | {seconds:.2f} |")
    return int(figures[10_000] >= TARGET_SECONDS)


if __name__ == "__main__":
    sys.exit(main())
