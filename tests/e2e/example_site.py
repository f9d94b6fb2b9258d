# SPDX-License-Identifier: Apache-2.0
"""The alerts of the example site in tests/site, with the labels that scraping adds on Kubernetes."""

import pathlib
import re
import uuid
from typing import Any

import yaml

from harness import rfc3339

FOLDER = pathlib.Path(__file__).parents[1] / "site"
CONFIG = (FOLDER / "alertmanager.yml").read_text()
RULES = [rule for group in yaml.safe_load((FOLDER / "rules.yml").read_text())["groups"]
         for rule in group["rules"] if "alert" in rule]

# By job. A series' own labels take precedence.
TARGETS = {
    "kube-state-metrics": {"instance": "10.42.0.9:8080", "endpoint": "http", "namespace": "monitoring",
                           "container": "kube-state-metrics",
                           "service": "stack-kube-state-metrics", "pod": "stack-kube-state-metrics-5c9d7b6f4-qx4vb"},
    "node-exporter": {"instance": "worker-1", "endpoint": "metrics", "namespace": "monitoring", "container": "node-exporter",
                      "service": "stack-node-exporter", "pod": "stack-node-exporter-z7w8f"},
    "kubelet": {"instance": "10.0.0.11:10250", "endpoint": "https-metrics", "namespace": "kube-system",
                "service": "stack-kubelet",
                "metrics_path": "/metrics", "node": "worker-1"},
    "broker": {"instance": "10.42.1.30:9419", "endpoint": "metrics", "container": "broker", "service": "broker",
               "pod": "broker-0"},
}


def find_rule(name: str, severity: str | None = None) -> dict[str, Any]:
    return next(rule for rule in RULES if rule["alert"] == name and severity in (None, rule["labels"]["severity"]))


def scrape_labels(rule: dict[str, Any]) -> dict[str, str]:
    """A rule that selects no job aggregates them away."""
    job = re.search(r'job="([^"]+)"', rule["expr"])
    return {"prometheus": "monitoring/stack", **({"job": job[1], **TARGETS[job[1]]} if job else {})}


def firing(name: str, value: str = "1", minutes: float = 10, **own: str) -> dict[str, Any]:
    """The alert as a sender posts it. `value` is already formatted."""
    rule = find_rule(name, own.get("severity"))
    labels = {"alertname": name, **scrape_labels(rule), **own, **rule["labels"]}
    if "pod" in own:
        labels["uid"] = str(uuid.uuid5(uuid.NAMESPACE_DNS, own["pod"]))
    annotations = {key: re.sub(r"\{\{ \$(?:labels\.(\w+)|value.*?) }}", lambda m: labels[m[1]] if m[1] else value, text)
                   for key, text in rule["annotations"].items()}
    return {"labels": labels, "annotations": annotations, "generatorURL": "https://rules.example.org/vmalert/alert?alert_id=1",
            "startsAt": rfc3339(-60 * minutes), "endsAt": rfc3339(7200)}


def failed_job() -> dict[str, Any]:
    return firing("JobFailed", minutes=95, namespace="reports", job_name="export-29014", condition="true")


def outage_of_the_shop() -> list[dict[str, Any]]:
    return [firing("VolumeFilling", "1.2%", 41, severity="critical", namespace="shop", persistentvolumeclaim="data-orders-0"),
            firing("RequestsFailing", "12.5%", 6, namespace="shop", service="checkout"),
            *(firing("PodRestarting", "6", 14, namespace="shop", pod=f"cart-7d9f8b6c5-{end}", container="cart")
              for end in ("x2k4p", "m8wzt", "b5nqh")),
            firing("ReplicasMissing", "3", 12, namespace="shop", deployment="cart")]


def bad_night() -> list[dict[str, Any]]:
    return [*outage_of_the_shop(), failed_job(),
            firing("NodeDown", minutes=18, node="worker-3", condition="Ready", status="true"),
            firing("DiskFilling", "9.4%", 130, instance="worker-2", mountpoint="/var/lib", device="/dev/sdb1", fstype="ext4"),
            *(firing("QueueBacklog", "840", 25, namespace="mail", queue="outbox", partition=n) for n in "03"),
            firing("QuotaNearlyUsed", "95%", 600, namespace="search", resource="pods", resourcequota="default"),
            firing("InfoInhibitor", minutes=615, namespace="search"), firing("Watchdog", minutes=7000)]
