# SPDX-License-Identifier: Apache-2.0
"""What turns the ground truth into posted alerts: a script, two vmalerts or two Prometheus servers."""

import contextlib
import http.client
import json
import math
import subprocess
import threading
import time
import urllib.parse
from collections.abc import Callable, Sequence
from datetime import datetime, timezone
from typing import Any

from harness import Alertmanager, Process, World, free_port, metric_sum, under_load, wait_for
from network import Host
from plan import EVALUATED
from record import Record, Span
from routes import BACK_DATED, Alert, summary
from server import Request, Response
from timers import Timers

SCRIPT_RESEND_INTERVALS = 3
POST_SECONDS = 20
CONNECT_SECONDS = 2  # Retransmissions would otherwise deliver an outdated post long after a network fault.


def timestamp(at: float) -> str:
    return datetime.fromtimestamp(at, timezone.utc).isoformat()


def parse_time(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


class Script:
    """Posts each change of its alerts to one peer. It resends what fires, and what has resolved in this round."""

    def __init__(self, record: Record, lock: threading.Lock, peer: Alertmanager, source_ip: str, is_own: Callable[[Alert], bool]):
        self.record, self.lock, self.peer, self.source_ip, self.is_own = record, lock, peer, source_ip, is_own

    def run(self, closing: threading.Event) -> None:
        record, posted, posted_at = self.record, [], 0.0
        while not closing.wait(0.2):
            with self.lock:
                now, since = time.time(), min(posted_at, record.checkpoints[-1].at) if record.checkpoints else 0
                episodes = [(e.subject, e.start, e.end if e.end <= now else math.inf) for e in record.episodes
                            if e.end > since and self.is_own(e.subject)]
            if episodes and (episodes != posted or now - posted_at > SCRIPT_RESEND_INTERVALS * record.timers.evaluation):
                with contextlib.suppress(OSError, http.client.HTTPException):
                    if self.post([self.postable(*episode) for episode in episodes]) == 200:
                        self.note_accepted([alert for alert, _, end in episodes if end == math.inf], now)
                    posted, posted_at = episodes, now

    def postable(self, alert: Alert, start: float, end: float) -> dict[str, Any]:
        timers = self.record.timers
        shift = timers.back_dating if alert.alertname == BACK_DATED else 0
        return {"labels": alert._asdict(), "annotations": {"summary": summary(alert.alertname, alert.node)},
                "startsAt": timestamp(start - shift),
                "endsAt": timestamp(time.time() + timers.lifetime if end == math.inf else end - shift)}

    def post(self, alerts: list[dict[str, Any]]) -> int:
        with contextlib.closing(http.client.HTTPConnection(
                self.peer.address, timeout=CONNECT_SECONDS, source_address=(self.source_ip, 0))) as connection:
            connection.connect()
            connection.sock.settimeout(under_load(POST_SECONDS))
            connection.request("POST", "/api/v2/alerts", json.dumps(alerts), {"Content-Type": "application/json"})
            return connection.getresponse().status

    def note_accepted(self, firing: list[Alert], began: float) -> None:
        with self.lock:
            self.record.posts += [Span((self.peer.name, a), began, time.time()) for a in firing if a.alertname == BACK_DATED]


class Datasource:
    """Each alert is a series that is 1 while it fires. vmalert queries these, and Prometheus scrapes them."""

    def __init__(self, record: Record, lock: threading.Lock, alerts: Sequence[Alert]):
        self.record, self.lock, self.alerts = record, lock, alerts

    def respond(self, request: Request) -> Response:
        url = urllib.parse.urlsplit(request.path)
        return self.scrape() if url.path == "/metrics" else self.query(dict(urllib.parse.parse_qsl(url.query)))

    def firing(self, at: float) -> list[Alert]:
        with self.lock:
            return [episode.subject for episode in self.record.episodes if episode.covers(at, at)]

    def scrape(self) -> Response:
        """Samples have timestamps, so that a scrape that times out does not make them stale and resolve their alerts."""
        now = time.time()
        firing = set(self.firing(now))
        body = "".join(f'{a.alertname}{{service="{a.service}",node="{a.node}",severity="{a.severity}"}} '
                       f'{int(a in firing)} {math.ceil(now * 1000)}\n' for a in self.alerts)
        return Response(200, {"Content-Type": "text/plain; version=0.0.4"}, body)

    def select(self, expression: str, at: float) -> list[Alert]:
        return [alert for alert in self.firing(at) if alert.alertname == expression.split()[0] and alert in self.alerts]

    def query(self, parameters: dict[str, str]) -> Response:
        when = parameters["time"]
        at = int(when) if when.isdigit() else parse_time(when)
        result = [{"metric": alert._asdict(), "value": [at, "1"]} for alert in self.select(parameters["query"], at)]
        return Response(200, {}, json.dumps({"status": "success", "data": {"resultType": "vector", "result": result}}))


def has_flag(program: str, flag: str) -> bool:
    usage = subprocess.run([program, "-help"], capture_output=True, text=True, check=False)
    return flag in usage.stdout + usage.stderr


def rule_groups(timers: Timers) -> list[dict[str, Any]]:
    """Those of a trial with faults: one rule for each alert name."""
    rules = [{"alert": rule, "expr": f"{rule} == 1", "annotations": {"summary": summary(rule, "{{ $labels.node }}")}}
             for rule in sorted({alert.alertname for alert in EVALUATED})]
    return [{"name": "trial", "interval": f"{timers.evaluation}s", "rules": rules}]


def timing_flags(kind: str, program: str, timers: Timers) -> list[str]:
    """Those of a trial with faults. It turns vmalert's delay off, so only the quiet day measures the time to a page."""
    resend = f"{timers.lifetime // 4}s"
    if kind == "prometheus":
        return [f"--rules.alert.resend-delay={resend}"]
    return [f"-rule.resendDelay={resend}", *(["-rule.evalDelay=0s"] if has_flag(program, "-rule.evalDelay") else [])]


class Evaluator(Process):
    """A vmalert or a Prometheus. With `is_replica`, the latter has an external label, which shifts the phase of its scrapes."""

    def __init__(self, world: World, host: Host, kind: str, program: str, ours: bool, rules_path: str, scrape_interval: int,
                 datasource: str, peers: list[str], more_flags: Sequence[str], is_replica: bool = False):
        name = host.name
        self.address = f"{host.ip}:{free_port()}"
        if kind == "vmalert":
            self.counter, self.discoveries = "vmalert_iteration_total", []
            flags = [f"-httpListenAddr={self.address}", f"-rule={rules_path}", "-disableAlertgroupLabel",
                     f"-datasource.url=http://{datasource}", *(f"-notifier.url=http://{peer}" for peer in peers)]
            flags += [f"-storageDataPath={name}.data"] if ours else []
        else:
            self.counter = "prometheus_rule_group_iterations_total"
            self.discoveries = ["prometheus_notifications_alertmanagers_discovered", "prometheus_tsdb_head_series"]
            config = world.write(f"{name}.yml", json.dumps({
                "global": {"external_labels": {"replica": name} if is_replica else {}},
                "rule_files": [rules_path],
                "scrape_configs": [{"job_name": "truth", "scrape_interval": f"{scrape_interval}s",
                                    "static_configs": [{"targets": [datasource]}]}],
                "alerting": {"alert_relabel_configs": [{"action": "labeldrop", "regex": "job|instance|replica"}],
                             "alertmanagers": [{"timeout": "2s", "static_configs": [{"targets": peers}]}]}}))
            flags = [f"--web.listen-address={self.address}", f"--storage.tsdb.path={name}.data", f"--config.file={config}"]
        super().__init__(world, name, [*host.prefix, program, *flags, *more_flags], ours)

    def evaluations(self) -> float:
        return metric_sum(self.address, self.counter)

    def is_sending(self) -> bool:
        """A Prometheus evaluates before it has found its target and its Alertmanagers."""
        return all(metric_sum(self.address, metric) for metric in (self.counter, *self.discoveries))


def wait_evaluated(evaluators: list[Evaluator], timers: Timers) -> None:
    """Returns when each has evaluated the present truth, which a Prometheus has to scrape first."""
    goals = [(evaluator, evaluator.evaluations() + 3) for evaluator in evaluators]
    wait_for("three evaluations", lambda: all(e.evaluations() >= goal for e, goal in goals), timers.settle,
             every=0.5, alive=evaluators)
