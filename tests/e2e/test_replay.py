#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""vmalert -replay.timeFrom: a range of the past is asked in pieces, its results are written, then it ends."""

import json
import os
import subprocess
import tempfile
import unittest
import urllib.parse

import mock_http
from harness import check_exit

RULES = """\
groups:
- name: g
  interval: 1m
  rules:
  - record: r
    expr: sum(up)
  - alert: A
    expr: up == 0
"""


class Server(mock_http.Server):
    """A datasource and a storage in one: every query has the same result."""

    def __init__(self, write_status=204, query_status=200, series=1, samples=1):
        self.queries, self.writes = [], 0
        server = self
        values = [[1620717703 + 60 * i, "1"] for i in range(samples)]
        matrix = json.dumps({"status": "success", "data": {"resultType": "matrix", "result": [
            {"metric": {"job": "a" * 300, "instance": str(i)}, "values": values} for i in range(series)]}})

        class Handler(mock_http.Handler):
            def do_POST(self):
                body = self.read_body()
                url = urllib.parse.urlsplit(self.path)
                if url.path.endswith("/write"):
                    server.writes += 1
                    self.respond(write_status, b"")
                    return
                args = dict(urllib.parse.parse_qsl(url.query or body.decode()))
                server.queries.append(args)
                self.respond(query_status, matrix)

            do_GET = do_POST

        super().__init__(Handler)


class Replay(unittest.TestCase):
    def replay(self, server, *flags, to="2021-05-11T07:51:43Z"):
        program = os.path.abspath(os.path.join(os.environ.get("TOCSIN_BIN", "build/dev/bin"), "vmalert"))
        with tempfile.TemporaryDirectory() as folder:
            with open(os.path.join(folder, "rules.yml"), "w", encoding="utf-8") as f:
                f.write(RULES)
            run = subprocess.run([program, "-rule=rules.yml", "-datasource.url=" + server.url,
                                  "-replay.timeFrom=2021-05-11T07:21:43Z", "-replay.timeTo=" + to,
                                  "-replay.maxDatapointsPerQuery=20", "-replay.rulesDelay=10ms",
                                  "-remoteWrite.retryMaxTime=100ms", "-remoteWrite.retryMinInterval=10ms",
                                  "-external.label=dc=x", *flags],
                                 cwd=folder, capture_output=True, timeout=60, encoding="utf-8",
                                 stdin=subprocess.DEVNULL, check=False)
        check_exit("vmalert", run.returncode, run.stderr)
        return run

    def test_success(self):
        with Server() as server:
            run = self.replay(server, "-remoteWrite.url=" + server.url)
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertIn("replay evaluation finished, generated 6 samples", run.stderr)
        self.assertIn("replay succeed!", run.stderr)
        self.assertIn('Group "g"\ninterval: \t1m0s\nconcurrency: \t 1\nrequests to make per rule: \t2\n'
                      'max range per request: \t20m0s\n> Rule "r" (ID: ', run.stdout)
        self.assertGreater(server.writes, 0)
        asked = [(q["query"], q["start"], q["end"], q["step"], q["nocache"]) for q in server.queries]
        self.assertEqual(asked[:2], [("sum(up)", "2021-05-11T07:21:43Z", "2021-05-11T07:41:43Z", "60s", "1"),
                                     ("sum(up)", "2021-05-11T07:41:43Z", "2021-05-11T07:51:43Z", "60s", "1")])
        self.assertEqual(len(asked), 4)

    def test_a_wide_rule_needs_few_requests_and_no_room_in_the_queue(self):
        with Server(series=300, samples=1000) as server:
            run = self.replay(server, "-remoteWrite.url=" + server.url, "-remoteWrite.maxQueueSize=10")
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertIn("generated 1800000 samples", run.stderr)
        self.assertLess(server.writes, 30)

    def test_failures(self):
        with Server() as server:
            run = self.replay(server)
            self.assertEqual(run.returncode, 255)
            self.assertIn("remoteWrite.url can't be empty in replay mode", run.stderr)
            run = self.replay(server, "-remoteWrite.url=" + server.url, to="2020-01-01T00:00:00Z")
            self.assertEqual(run.returncode, 255)
            self.assertIn("replay failed: replay.timeTo=2020-01-01 00:00:00 +0000 UTC must be bigger than", run.stderr)
        with Server(query_status=422) as server:
            run = self.replay(server, "-remoteWrite.url=" + server.url)
            self.assertEqual(run.returncode, 255)
            self.assertIn('replay failed: rule "r": ', run.stderr)
        with Server(write_status=500) as server:
            run = self.replay(server, "-remoteWrite.url=" + server.url)
            self.assertEqual(run.returncode, 255)
            self.assertIn("failed to push all generated samples to remote write url, dropped 6 samples out of 6",
                          run.stderr)


if __name__ == "__main__":
    unittest.main()
