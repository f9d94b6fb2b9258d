# SPDX-License-Identifier: Apache-2.0
"""Jira creates an issue, but its response is lost and its search lags. Nobody creates a second one."""

import threading
import unittest

from harness import World, alert, wait_for
from json_server import serve

CONFIG = """\
route: {receiver: tickets, group_wait: 100ms, group_interval: 1s}
receivers:
- name: tickets
  jira_configs: [{api_url: 'http://%s/rest/api/2/', api_type: cloud, project: OPS, issue_type: Bug}]
"""


class LostResponse(unittest.TestCase):
    def setUp(self):
        self.writes, self.stale_searches, self.ended = [], 1, threading.Event()
        self.config = CONFIG % serve(self, self.respond, ["GET", "POST", "PUT"], keeps_alive=True)
        self.addCleanup(self.ended.set)
        self.world = self.enterContext(World())

    def respond(self, url, _headers, _body):
        if "search" in url.path:
            self.stale_searches -= bool(self.writes)
            return 200, {"issues": [{"id": "1", "key": "OPS-1"}] if self.stale_searches < 0 else []}
        self.writes.append("create" if url.path.endswith("/issue") else "update")
        if self.writes == ["create"]:
            self.ended.wait()
            raise ConnectionError
        return 200, {}

    def expect_one_issue(self):
        wait_for("the retry", lambda: len(self.writes) > 1)
        self.assertEqual(self.writes, ["create", "update"])

    def test_on_a_connection_that_closes(self):
        self.ended.set()
        self.world.alertmanager("a", self.config, cluster=False).start().post_alerts([alert("A")])
        self.expect_one_issue()

    def test_after_a_crash(self):
        am = self.world.alertmanager("a", self.config, cluster=False).start()
        am.post_alerts([alert("A")])
        wait_for("the issue", lambda: self.writes)
        am.kill()
        am.start().post_alerts([alert("A")])
        self.expect_one_issue()

    def test_on_another_peer(self):
        flags = ["--cluster.peer-timeout=1s", "--cluster.gossip-interval=20ms",
                 "--no-cluster.replicate-alerts"]  # so that only a can create the issue
        a = self.world.alertmanager("a", self.config, flags=flags).start()
        b = self.world.alertmanager("b", self.config, flags=flags, peers=[a]).start()
        wait_for("a cluster", lambda: a.is_settled(2) and b.is_settled(2))
        a.post_alerts([alert("A")])
        wait_for("the issue", lambda: self.writes)
        b.post_alerts([alert("A")])
        wait_for("b to wait for a", lambda: b.metric("tocsin_claims_waited_for_total"))
        a.kill()
        self.expect_one_issue()


if __name__ == "__main__":
    unittest.main(verbosity=2)
