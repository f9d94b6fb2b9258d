# SPDX-License-Identifier: Apache-2.0
"""The time from a bad sample to the page, with a real storage and production timers.

All sides run at once, because they mostly wait. Series go bad one after the other for a whole interval, and each kind
of rule is in many groups, so the medians cover all phases of both.
"""

import dataclasses
import http.server
import json
import math
import statistics
import subprocess
import threading
import time

import harness
from measuring import Trial, load

INTERVAL_SECONDS, WARM_SECONDS, COPIES, SERIES = 60, 130, 16, 20
SIDES = {"ours": ["prompt", "default"], "peer": ["upstream", "prometheus"], "baseline": ["baseline"]}
KINDS = {"raw": ("a rule on raw series", 70), "chain": ("through 3 recording rules", 90),
         "spread": ("through 3 recording rules in separate groups", None)}  # with the goal, in seconds


class Witness(http.server.ThreadingHTTPServer):
    """The scrape target, a second notifier of each side, and the pager."""
    request_queue_size = 1024

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{self.server_port}"
        self.bad_from = math.inf
        self.sampled: dict[tuple[str, str], float] = {}  # by scraper and series
        self.posted: dict[tuple[str, ...], tuple[float, float]] = {}  # activeAt and arrival, by side, kind, copy, series
        self.paged: dict[tuple[str, ...], float] = {}

    def medians(self, side: str, kind: str) -> list[float]:
        """Sample to post, sample to page, and the three parts of the latter."""
        rows = []
        for key, paged in self.paged.items():
            if key[:2] == (side, kind):
                sampled = self.sampled["/prometheus" if side == "prometheus" else "/storage", key[3]]
                started, posted = self.posted[key]
                rows.append((posted - sampled, paged - sampled, started - sampled, posted - started, paged - posted))
        return [max(statistics.median(column), 0) for column in zip(*rows)]


class Handler(http.server.BaseHTTPRequestHandler):
    server: Witness

    def do_GET(self) -> None:
        now, text = time.time(), ""
        for n in range(SERIES):
            is_bad = now >= self.server.bad_from + n * INTERVAL_SECONDS / SERIES
            if is_bad:
                self.server.sampled.setdefault((self.path, str(n)), now)
            text += f'bad{{n="{n}"}} {is_bad:d}\n'
        self.respond("[]" if "/api/" in self.path else text)

    def do_POST(self) -> None:
        now, body = time.time(), json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        for alert in body["alerts"] if self.path == "/page" else body:
            key = (*alert["labels"]["alertname"].split("_"), alert["labels"]["n"])
            if self.path == "/page":
                self.server.paged.setdefault(key, now)
            else:
                self.server.posted.setdefault(key, (float(alert["annotations"]["active_at"]), now))
        self.respond("")

    def respond(self, text: str) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_: object) -> None:
        pass


def rules(side: str) -> str:
    # The evaluated timestamp: a prompt alert's startsAt is backdated. Prometheus has no $activeAt, and no rows of parts.
    active_at = "0" if side == "prometheus" else "{{ $activeAt.Unix }}"
    groups = []
    for kind in KINDS:
        for copy in range(COPIES):
            name = f"{side}_{kind}_{copy}"
            metrics = ["bad"] + [f"{name}:step{i}" for i in range(0 if kind == "raw" else 3)]
            chain = [{"record": to, "expr": f"max by (n) ({source})"} for source, to in zip(metrics, metrics[1:])]
            chain.append({"alert": name, "expr": f"{metrics[-1]} > 0", "annotations": {"active_at": active_at}})
            groups += [[rule] for rule in chain] if kind == "spread" else [chain]
    # The number comes first: vmalert gives names that differ only at their end similar phases.
    return json.dumps({"groups": [{"name": f"{i} of the groups", "interval": f"{INTERVAL_SECONDS}s", "rules": group}
                                  for i, group in enumerate(groups)]})


def scraping(witness: Witness, path: str) -> dict:
    return {"scrape_configs": [{"job_name": "bad", "scrape_interval": "1s", "metrics_path": path,
                                "static_configs": [{"targets": [witness.address]}]}]}


def usage(program: str) -> str:
    return subprocess.run([program, "-help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout


def start_storage(world: harness.World, witness: Witness) -> harness.VictoriaMetrics:
    storage = world.victoria_metrics()
    storage.argv.append("-promscrape.config=" + world.write("scrape.yml", json.dumps(scraping(witness, "/storage"))))
    if "latency_offset" in usage(harness.VICTORIA_METRICS):
        storage.argv.remove("-search.latencyOffset=0s")
    return storage.start()


def start_side(t: Trial, side: str, witness: Witness, storage: str) -> None:
    world = t.world
    folder = t.programs["baseline" if side == "baseline" else "ours"]
    config = harness.am_config(f"http://{witness.address}/page", "alertname, 'n'", "30s", "5m")
    am = world.alertmanager(f"{side}-am", config, packaged=side in ("upstream", "prometheus"), cluster=False)
    am.argv[0] = am.argv[0] if am.packaged else f"{folder}/alertmanager"
    notifiers = [am.start().address, witness.address]
    if side != "prometheus":
        flags = [f"-remoteWrite.url=http://{storage}"] + ["-rule.promptDelay=30s"] * (side == "prompt")
        if side == "upstream" and "rule.evalDelay" not in usage(harness.VMALERT_PACKAGED):
            flags += ["-datasource.lookback=30s", "-datasource.queryStep=5m"]  # as later releases have by default
        program = harness.VMALERT_PACKAGED if side == "upstream" else f"{folder}/vmalert"
        v = world.vmalert(side, "", storage, notifiers, flags, program if side == "upstream" else None)
        # The file's path decides the groups' phases, so it is the same for all sides and runs.
        v.argv[:2] = ["env", f"SIDE={side}", program, "-rule=shared.yml"]
        v.start()
        return
    config = json.dumps({**scraping(witness, "/prometheus"), "rule_files": [world.write("rules.yml", rules(side))],
                         "alerting": {"alertmanagers": [{"static_configs": [{"targets": notifiers}]}]}})
    harness.Process(world, side, [f"{harness.PACKAGED}/prometheus", "--config.file=" + world.write("prometheus.yml", config),
                                  f"--storage.tsdb.path={world.folder}/tsdb",
                                  f"--web.listen-address=127.0.0.1:{harness.free_port()}"], ours=False).start()


def add_rows(t: Trial, witness: Witness, sides: list[str]) -> None:
    figures = ("sample to post", "sample to page", "part: sample to startsAt", "part: startsAt to post", "part: post to page")
    upstream, baseline = dataclasses.replace(t, side="peer"), dataclasses.replace(t, side="baseline")
    for kind, (title, most) in KINDS.items():
        for side in (side for side in sides if side not in ("upstream", "baseline")):
            goals = {figures[0]: {"most": most}, figures[1]: {"ratio_most": 1}} if side == "prompt" else {}
            shown = figures[:2] if side == "prometheus" or kind == "spread" else figures
            for column, measured in [(t, side), (upstream, "upstream")] + [(baseline, "baseline")] * (side == "default"):
                for figure, value in zip(shown, witness.medians(measured, kind)):
                    column.add(f"{title}, {'Prometheus instead' if side == 'prometheus' else side}: {figure}", "s", value,
                               **goals.get(figure, {}))


@load("vmalert/page", is_long=True, runs_all_sides=True, is_timer_bound=True)
def page(t: Trial) -> None:
    sides = [side for column in t.programs for side in SIDES[column]]
    t.world.write("shared.yml", rules("%{SIDE}"))
    with Witness() as witness:
        threading.Thread(target=witness.serve_forever, daemon=True).start()
        try:
            storage = start_storage(t.world, witness)
            for side in sides:
                start_side(t, side, witness, storage.address)
            witness.bad_from = time.time() + WARM_SECONDS
            count = len(sides) * len(KINDS) * COPIES * SERIES
            harness.wait_for("all pages", lambda: len(witness.paged) == len(witness.posted) == count,
                             seconds=WARM_SECONDS + 10 * INTERVAL_SECONDS, every=1, alive=t.world.running)
        finally:
            witness.shutdown()
        add_rows(t, witness, sides)
