# SPDX-License-Identifier: Apache-2.0
"""Alertmanagers with as many groups, routes, inhibition rules and silences as a load asks for.

The alerts are load.c's: instance is 10.x.y.z:9100, counted up from 0, team one of storage-0 … storage-19.
"""

import contextlib
import http.client
import json
from concurrent.futures import ThreadPoolExecutor

import harness
from measuring import Stub, run_tool

DESCRIPTION = ("Le pod {namespace}/{pod} a redémarré {restarts} fois en une heure, et son conteneur « checkout » reste bloqué "
               "dans l'état CrashLoopBackOff. Vérifiez d'abord le dernier déploiement, puis les événements du nœud {node}. "
               "Un dépassement de la limite de mémoire en est la cause la plus fréquente.\n"
               "Si d'autres pods du même déploiement échouent aussi, revenez à la version précédente sans attendre l'équipe. "
               "Les paiements en cours sont rejoués après le redémarrage, mais les paniers non validés sont perdus.")


def pod_labels(number: int) -> dict[str, str]:
    return {"cluster": "eu-west-1", "container": "checkout", "env": "prod", "instance": "10.0.%d.%d:8080" % divmod(number, 256),
            "job": "kube-state-metrics", "namespace": f"team{number % 50}-prod", "pod": f"checkout-5d8f7c9b64-{number:05x}",
            "node": f"ip-10-0-{number % 200}.eu-west-1.compute.internal", "uid": f"6f1c2a9e-77b0-4c1d-9a3e-{number:012x}"}


def pod_alert(number: int, **further: str) -> dict[str, object]:
    """For the loads that post from Python. It has 14 labels, and 700 bytes of annotations that are not all ASCII."""
    labels = pod_labels(number) | {"alertname": "KubePodCrashLooping", "prometheus": "monitoring/k8s", "severity": "page",
                                   "reason": "CrashLoopBackOff", "service": "kube-state-metrics"}
    return {"labels": labels | further,
            "annotations": {"summary": f"Le pod {labels['pod']} redémarre en boucle",
                            "description": DESCRIPTION.format(restarts=number % 30 + 3, **labels),
                            "runbook_url": "https://runbooks.example.org/kubernetes/kubepodcrashlooping"},
            "generatorURL": f"http://vmalert.example.org/vmalert/alert?group_id=7&alert_id={number}"}


def config(hook: Stub | None = None, group_by: str = "alertname", wait: int = 0, rules: int = 0,
           routes: int = 0) -> str:
    """Without a hook nobody is told. Every other route has an expression."""
    ways = [f'team="storage-{i}"' if i % 2 else f'team=~"(storage|disks)-{i}"' for i in reversed(range(routes))]
    return json.dumps({
        "route": {"receiver": "team", "group_by": [group_by], "group_wait": f"{wait}s",
                  "routes": [{"matchers": [way]} for way in ways]},
        "receivers": [{"name": "team", "webhook_configs": [{"url": f"http://{hook.address}/"}] if hook else []}],
        "inhibit_rules": [{"source_matchers": [f'alertname="Source{i}"'], "target_matchers": [f'team="storage-{i}"'],
                           "equal": ["cluster"]} for i in range(rules)]}, indent=1)


def post(am: harness.Alertmanager, alerts: int, **options: int) -> None:
    """The options are load.c's."""
    flags = [word for name, value in options.items() for word in ("--" + name.replace("_", "-"), value)]
    run_tool(am.world, "load", "post", am.address, "--alerts", alerts, *flags)


def get(am: harness.Alertmanager, query: str = "", rounds: int = 1) -> list[float]:
    """The seconds of each listing."""
    lines = run_tool(am.world, "load", "get", am.address, "--path", "/api/v2/alerts" + query, "--rounds", rounds)
    return [float(line.split()[2]) for line in lines.splitlines()]


def episodes(am: harness.Alertmanager) -> int:
    """How many the history has."""
    return sum(bucket["episodes"] for bucket in am.get("/api/v2/history/summary", timeout=60).json()["buckets"])


def post_sources(am: harness.Alertmanager, rules: int) -> None:
    """One for each rule, in another cluster than the alerts: all is looked up, and nothing is held back."""
    for first in range(0, rules, 250):
        am.post_alerts([harness.alert(f"Source{i}", 3600, cluster="other")
                        for i in range(first, min(first + 250, rules))])


def post_some_silences(am: harness.Alertmanager, numbers: range) -> None:
    with contextlib.closing(http.client.HTTPConnection(am.address, timeout=60)) as connection:
        for i in numbers:
            matcher = {"name": "instance", "value": f"10[.]{9 if i else 0}[.]{i}[.].*", "isRegex": True}
            connection.request("POST", "/api/v2/silences", json.dumps({
                "matchers": [matcher], "startsAt": harness.rfc3339(), "endsAt": harness.rfc3339(3600),
                "createdBy": "bench", "comment": "being replaced"}), {"Content-Type": "application/json"})
            reply = connection.getresponse()
            if b"silenceID" not in reply.read():
                raise harness.Failure(f"{am.name} answered {reply.status} to a silence")


def post_silences(am: harness.Alertmanager, count: int, senders: int = 16) -> None:
    """Each has an expression of its own that needs an automaton. One of them silences 256 alerts."""
    with ThreadPoolExecutor(senders) as pool:
        list(pool.map(lambda first: post_some_silences(am, range(first, count, senders)), range(senders)))
