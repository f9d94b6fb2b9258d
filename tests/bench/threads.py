# SPDX-License-Identifier: Apache-2.0
"""Keeps all threads of both programs busy at once: for the build with ThreadSanitizer, which ends a program with 66.

Two members take alerts in short requests, on four HTTP loops, and in long ones, which workers read, while they list,
tell, gossip, write snapshots and reload; vmalert reads long answers, sends and writes.
"""

import os
import pathlib
import socket
import unittest
from concurrent.futures import ThreadPoolExecutor

import harness
import sites
from loads_vmalert import rules
from measuring import Stub

ALERTS, GROUPS = 2_000, 20


class Threads(unittest.TestCase):
    def setUp(self) -> None:
        os.environ["GOMAXPROCS"] = "4"

    def occupy_core_loop(self, program: harness.Alertmanager | harness.Vmalert) -> None:
        """All but one of the connections that the core thread serves itself."""
        host, _, port = program.address.partition(":")
        for _ in range(7):
            self.enterContext(socket.create_connection((host, int(port))))

    def test_alertmanager(self) -> None:
        world = self.enterContext(harness.World())
        hook = Stub(world)
        members: list[harness.Alertmanager] = []
        for name in "ab":
            members.append(world.alertmanager(name, sites.config(hook, "group", rules=10), members, flags=[
                "--data.maintenance-interval=1s", "--cluster.pushpull-interval=1s", "--cluster.settle-timeout=1s"]).start())
            self.occupy_core_loop(members[-1])
        with ThreadPoolExecutor(8) as pool:
            for _ in range(4):
                jobs = [job for am in members for job in (
                    pool.submit(sites.post, am, ALERTS, groups=GROUPS, connections=16, rounds=3),
                    pool.submit(sites.post, am, ALERTS, groups=GROUPS, per_request=500),
                    pool.submit(sites.get, am, rounds=2),
                    pool.submit(sites.post_silences, am, 16),
                    pool.submit(harness.request, "POST", am.address, "/-/reload", timeout=60))]
                for job in jobs:
                    job.result()
        harness.wait_for("the messages", lambda: hook.other_requests() >= GROUPS, seconds=120, alive=members)
        for am in members:
            self.assertEqual(len(am.alerts()), ALERTS)
            threads = [name.read_text() for name in pathlib.Path(f"/proc/{am.pid}/task").glob("*/comm")]
            self.assertEqual(threads.count("http\n"), 3)
            am.stop()

    def test_vmalert(self) -> None:
        world = self.enterContext(harness.World())
        stub = Stub(world, ALERTS)
        v = world.vmalert("v", rules(2, "2s", per_group=1), stub.address, [stub.address],
                          flags=[f"-remoteWrite.url=http://{stub.address}"]).start()
        self.occupy_core_loop(v)
        with ThreadPoolExecutor(4) as pool:
            def has_evaluated() -> bool:
                replies = pool.map(v.get, ["/metrics", "/api/v1/alerts"] * 2)
                return all(r.status == 200 for r in replies) and stub.queries() >= 6

            harness.wait_for("evaluations", has_evaluated, seconds=120, alive=[v])
        v.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
