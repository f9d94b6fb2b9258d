# SPDX-License-Identifier: Apache-2.0
"""A large configuration is reloaded within the memory limit, and while the server goes on working."""

import json
import pathlib
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import World, alert, request, wait_for


def teams(count):
    routes = [{"receiver": f"r{i}", "matchers": [f'namespace=~"team{i}-(prod|dev)(-.+)?"']} for i in range(count)]
    receivers = [{"name": f"r{i}", "webhook_configs": [{"url": f"http://127.0.0.1:1/{i}"}]} for i in range(count)]
    return json.dumps({"route": {"receiver": "r0", "routes": routes}, "receivers": receivers})


class LargeConfig(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.pool = self.enterContext(ThreadPoolExecutor(4))
        self.am = self.world.alertmanager("am", teams(1), cluster=False)

    def start_reload(self, count):
        self.world.write("am.yml", teams(count))
        reload = self.pool.submit(request, "POST", self.am.address, "/-/reload", timeout=120)
        wait_for("the reload", lambda: "Loading configuration file" in self.am.log(self.started_log), every=0.001)
        return reload

    def start(self):
        self.started_log = len(self.am.start().log())

    def test_requests_are_answered_during_a_reload(self):
        self.start()
        reload, answered = self.start_reload(10_000), 0
        while len(self.am.get("/api/v2/receivers", timeout=120).json()) == 1:
            answered += 1
        self.assertGreater(answered, 5)
        self.assertEqual(reload.result().status, 200)

    def test_several_clients_wait_for_one_printed_configuration(self):
        self.start()
        self.assertEqual(self.start_reload(2_000).result().status, 200)
        printed, = set(self.pool.map(lambda _: self.am.status()["config"]["original"], range(4)))
        self.assertIn("name: r1999\n", printed)

    def test_a_shutdown_during_a_reload(self):
        self.start()
        self.start_reload(5_000)
        self.am.stop()

    def test_a_file_that_does_not_fit_is_refused_within_the_limit(self):
        if b"__asan_init" in pathlib.Path(self.am.argv[0]).read_bytes():
            self.skipTest("AddressSanitizer needs more than the limit")
        self.am.argv[:0] = ["env", "GOMEMLIMIT=64MiB"]
        self.start()
        self.assertIn("leaves no room for alerts", self.start_reload(15_000).result().text)
        status = pathlib.Path(f"/proc/{self.am.pid}/status").read_text()
        kb = {name: int(value) for name, value in re.findall(r"(\w+):\s+(\d+) kB", status)}
        self.assertLessEqual(kb["VmHWM"] - kb["RssFile"], 64 << 10)
        self.am.post_alerts([alert("Down")])
        self.assertEqual(len(self.am.alerts()), 1)


if __name__ == "__main__":
    unittest.main()
