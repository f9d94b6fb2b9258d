# SPDX-License-Identifier: Apache-2.0
"""An alert keeps firing through routine work, against a real VictoriaMetrics and a real Prometheus."""

import os
import struct
import time
import unittest
import urllib.parse

import mock_http
from harness import PACKAGED, Process, World, am_config, free_port, holds, request, under_load, wait_for


class Exporter(mock_http.Server):
    """disk_used of each host."""

    def __init__(self, **used):
        self.used = used
        exporter = self

        class Handler(mock_http.Handler):
            def do_GET(self):
                # With timestamps, a scrape that times out does not make the series stale and resolve their alerts.
                now_ms = int(time.time() * 1000)
                body = "".join(f'disk_used{{host="{k}"}} {v} {now_ms}\n' for k, v in exporter.used.items()).encode()
                self.respond(200, body)

        super().__init__(Handler)


def start_prometheus(world, config):
    address = f"127.0.0.1:{free_port()}"
    prometheus = Process(world, "prometheus", [
        PACKAGED + "/prometheus", f"--config.file={config}", f"--web.listen-address={address}",
        "--storage.tsdb.path=prometheus", "--web.enable-remote-write-receiver"], ours=False).start()
    prometheus.address = address
    wait_for("Prometheus", lambda: request("GET", address, "/-/ready").status == 200, alive=[prometheus])
    return prometheus


def query(database, expr):
    path = "/api/v1/query?" + urllib.parse.urlencode({"query": expr, "nocache": 1})
    return request("GET", database.address, path).json()["data"]["result"]


def alerts(vmalert):
    return vmalert.get("/api/v1/alerts").json()["data"]["alerts"]


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def remote_write(database, labels, samples):
    """samples: (seconds since 1970, the 8 bytes of a value). Snappy with one literal."""
    def field(number, content):
        return bytes([number << 3 | 2]) + varint(len(content)) + content

    body = field(1, b"".join(field(1, field(1, k.encode()) + field(2, v.encode())) for k, v in sorted(labels.items()))
                 + b"".join(field(2, b"\x09" + value + b"\x10" + varint(int(at * 1000))) for at, value in samples))
    packed = varint(len(body)) + b"\xf4" + struct.pack("<H", len(body) - 1) + body
    assert request("POST", database.address, "/api/v1/write", packed).status == 204


class AlertState(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.interval = min(round(under_load(1)), 3)

    def scrape(self, **used):
        self.exporter = Exporter(**used)
        self.addCleanup(self.exporter.close)
        return self.world.write("scrape.yml", "scrape_configs: [{job_name: disks, scrape_interval: 1s, "
                                              "static_configs: [{targets: ['%s']}]}]" % self.exporter.address)

    def write_rule(self, name, threshold):
        self.world.write("new.tmp", f"groups: [{{name: g, interval: {self.interval}s, rules: "
                                    f"[{{alert: DiskFull, expr: disk_used > {threshold}, for: {10 * self.interval}s}}]}}]")
        os.replace(os.path.join(self.world.folder, "new.tmp"), os.path.join(self.world.folder, name))

    def vmalert(self, name, database, notifiers, flags):
        return self.world.vmalert(name, "groups: []", database.address, notifiers,
                                  flags=["-rule=*.rule", "-rule.evalDelay=0s", *flags])

    def evaluate(self, vmalerts, times):
        counts = [v.metric("vmalert_execution_total") + times for v in vmalerts]
        for vmalert, count in zip(vmalerts, counts):
            wait_for("evaluations", lambda v=vmalert, n=count: v.metric("vmalert_execution_total") >= n,
                     every=0.25, alive=vmalerts)

    def test_one_firing_and_one_resolved_notification(self):
        scrape = self.scrape(a=99)
        victoria_metrics = self.world.victoria_metrics()
        victoria_metrics.argv.append(f"-promscrape.config={scrape}")
        databases = {"vm": victoria_metrics.start(), "prometheus": start_prometheus(self.world, scrape)}
        sink = self.world.sink()
        config = am_config(sink.url("am"), group_by="setup", group_wait="0s", group_interval="500ms")
        am = self.world.alertmanager("am", config, cluster=False).start()
        self.write_rule("a.rule", 90)
        vmalerts = []
        for name, database in databases.items():
            url = f"http://{database.address}"
            for way, flags in (("file", [f"-storageDataPath={name}.data"]),
                               ("read", [f"-remoteRead.url={url}", f"-remoteWrite.url={url}",
                                         "-remoteWrite.flushInterval=200ms"])):
                # endsAt is 7 intervals ahead: time for a slow start, and less than `for`.
                flags += [f"-external.label=setup={name}-{way}", f"-rule.resendDelay={1750 * self.interval}ms"]
                vmalerts.append(self.vmalert(f"{name}-{way}", database, [am.address], flags).start())

        def expect(*statuses):
            return all([m.status for m in sink.find() if m.body["groupLabels"]["setup"] == v.name] == list(statuses)
                       for v in vmalerts)

        def check_still_firing(step):
            self.evaluate(vmalerts, 3)
            for vmalert in vmalerts:
                self.assertEqual([(a["state"], a["activeAt"]) for a in alerts(vmalert)],
                                 [("firing", active_at[vmalert])], f"{vmalert.name} after {step}")
            self.assertTrue(expect("firing"), f"after {step}: {sink.find()}")

        def reload():
            for vmalert in vmalerts:
                self.assertEqual(vmalert.get("/-/reload").status, 200)

        wait_for("the firing notifications", lambda: expect("firing"), 60 * self.interval, alive=vmalerts)
        active_at = {v: alerts(v)[0]["activeAt"] for v in vmalerts}
        wait_for("the state in VictoriaMetrics", lambda: query(victoria_metrics, "ALERTS_FOR_STATE"))

        self.write_rule("a.rule", 92)
        reload()
        check_still_firing("an edit")
        os.rename(os.path.join(self.world.folder, "a.rule"), os.path.join(self.world.folder, "b.rule"))
        reload()
        check_still_firing("a file move")
        for step, end in (("a restart", Process.stop), ("a kill", Process.kill)):
            for vmalert in vmalerts:
                end(vmalert)
                vmalert.start()
            check_still_firing(step)
        holds("the alerts fire beyond every earlier endsAt", lambda: expect("firing"), 5 * self.interval, seen=sink.find)

        self.exporter.used = {"a": 50}
        wait_for("the resolved notifications", lambda: expect("firing", "resolved"), alive=vmalerts)
        self.evaluate(vmalerts, 2)
        self.assertTrue(expect("firing", "resolved"), sink.find())
        self.world.stop_all()

    def test_prometheus_restores_only_unresolved_alerts_within_the_lookback(self):
        history = {"recent": (60, False), "old": (1200, False), "too_old": (2400, False),
                   "resolved": (60, True), "resolved_long_ago": (1200, True)}  # age of the last sample; stale marker
        prometheus = start_prometheus(self.world, self.scrape(**dict.fromkeys(history, 99)))
        now = int(time.time())
        for host, (age, is_resolved) in history.items():
            samples = [(now - age - before, struct.pack("<d", now - 7200)) for before in range(100, -1, -1)]
            samples += [(now - age + 1, struct.pack("<Q", 0x7ff0000000000002))] * is_resolved
            remote_write(prometheus, {"__name__": "ALERTS_FOR_STATE", "alertgroup": "g", "alertname": "DiskFull",
                                      "host": host, "job": "disks", "instance": self.exporter.address}, samples)
        wait_for("a scrape", lambda: query(prometheus, f"disk_used offset {self.interval}s"), every=0.25)
        self.write_rule("a.rule", 90)
        vmalert = self.vmalert("vmalert", prometheus, [], [
            "-notifier.blackhole", f"-remoteRead.url=http://{prometheus.address}", "-remoteRead.lookback=30m"]).start()
        firing = wait_for("restored alerts", lambda: [a for a in alerts(vmalert) if a["state"] == "firing"], alive=[vmalert])
        self.assertEqual(sorted(a["labels"]["host"] for a in firing), ["old", "recent"])
        self.assertEqual(len(alerts(vmalert)), len(history))
        self.world.stop_all()


if __name__ == "__main__":
    unittest.main(verbosity=2)
