# SPDX-License-Identifier: Apache-2.0
"""What turns the ground truth into posted alerts: a script, two vmalerts or two Prometheus servers."""

import contextlib
import http.client
import http.server
import json
import math
import threading
import time
import urllib.parse
from datetime import datetime, timezone

from harness import PACKAGED, Alertmanager, Process, World, free_port, metric_sum, request, wait_for
from plan import ALERTS
from record import Record
from routes import Alert

PROMETHEUS = PACKAGED + "/prometheus"
LIFETIME_SECONDS = 40  # from a post to its endsAt
SCRIPT_RESEND_SECONDS = 3


def timestamp(at: float) -> str:
    return datetime.fromtimestamp(at, timezone.utc).isoformat()


def run_script(record: Record, peer: Alertmanager, closing: threading.Event) -> None:
    """Posts each change to the peer. It resends what fires, and what has resolved in this round."""
    posted, posted_at = [], 0.0
    while not closing.wait(0.2):
        now, since = time.time(), min(posted_at, record.checkpoints[-1].at) if record.checkpoints else 0
        episodes = [(episode.subject, episode.start, episode.end) for episode in record.episodes if episode.end > since]
        if episodes != posted or now - posted_at > SCRIPT_RESEND_SECONDS:
            with contextlib.suppress(OSError, http.client.HTTPException):
                request("POST", peer.address, "/api/v2/alerts", [
                    {"labels": alert._asdict(), "startsAt": timestamp(start),
                     "endsAt": timestamp(now + LIFETIME_SECONDS if end == math.inf else end)} for alert, start, end in episodes])
                posted, posted_at = episodes, now


class Datasource(http.server.ThreadingHTTPServer):
    """Each alert is a series that is 1 while it fires. vmalert queries these, and Prometheus scrapes them."""

    def __init__(self, record: Record):
        super().__init__(("127.0.0.1", 0), Query)
        self.record = record
        self.address = f"127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_: object) -> None:
        """A sender may be killed during a request."""

    def close(self) -> None:
        self.shutdown()
        self.socket.close()


class Query(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Datasource

    def firing(self, at: float) -> list[Alert]:
        return [episode.subject for episode in self.server.record.episodes if episode.covers(at, at)]

    def do_GET(self) -> None:
        """Samples have timestamps, so that a scrape that times out does not make them stale and resolve their alerts."""
        now = time.time()
        firing = self.firing(now)
        self.respond("".join(f'{a.alertname}{{service="{a.service}",node="{a.node}",severity="{a.severity}"}} '
                             f'{int(a in firing)} {math.ceil(now * 1000)}\n' for a in ALERTS))

    def do_POST(self) -> None:
        parameters = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        at = datetime.fromisoformat(parameters["time"]).timestamp()
        name = parameters["query"].split()[0]
        result = [{"metric": alert._asdict(), "value": [at, "1"]} for alert in self.firing(at) if alert.alertname == name]
        self.respond(json.dumps({"status": "success", "data": {"resultType": "vector", "result": result}}))

    def respond(self, body: str) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_: object) -> None:
        pass


class Evaluator(Process):
    """A vmalert or a Prometheus, with one rule for each alert name."""

    def __init__(self, world: World, name: str, kind: str, datasource: Datasource, peers: list[str]):
        self.address = f"127.0.0.1:{free_port()}"
        rules = [{"alert": alertname, "expr": f"{alertname} == 1"} for alertname in sorted({alert.alertname for alert in ALERTS})]
        rules_path = world.write(f"{name}.rules", json.dumps({"groups": [{"name": "trial", "interval": "1s", "rules": rules}]}))
        resend = f"{LIFETIME_SECONDS // 4}s"
        if kind == "vmalert":
            self.counter = "vmalert_iteration_total"
            argv = [world.program("vmalert"), f"-httpListenAddr={self.address}", f"-storageDataPath={name}.data",
                    f"-rule={rules_path}", f"-rule.resendDelay={resend}", "-rule.evalDelay=0s", "-disableAlertgroupLabel",
                    f"-datasource.url=http://{datasource.address}", *(f"-notifier.url=http://{peer}" for peer in peers)]
        else:
            self.counter = "prometheus_rule_group_iterations_total"
            config = world.write(f"{name}.yml", json.dumps({
                "rule_files": [rules_path],
                "scrape_configs": [{"job_name": "truth", "scrape_interval": "1s",
                                    "static_configs": [{"targets": [datasource.address]}]}],
                "alerting": {"alert_relabel_configs": [{"action": "labeldrop", "regex": "job|instance"}],
                             "alertmanagers": [{"timeout": "2s", "static_configs": [{"targets": peers}]}]}}))
            argv = [PROMETHEUS, f"--web.listen-address={self.address}", f"--storage.tsdb.path={name}.data",
                    f"--config.file={config}", f"--rules.alert.resend-delay={resend}"]
        super().__init__(world, name, argv, ours=kind == "vmalert")

    def evaluations(self) -> float:
        return metric_sum(self.address, self.counter)


def wait_evaluated(evaluators: list[Evaluator]) -> None:
    """Returns when each has evaluated the present truth, which a Prometheus has to scrape first."""
    goals = [(evaluator, evaluator.evaluations() + 3) for evaluator in evaluators]
    wait_for("three evaluations", lambda: all(e.evaluations() >= goal for e, goal in goals), every=0.5, alive=evaluators)
