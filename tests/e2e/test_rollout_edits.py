# SPDX-License-Identifier: Apache-2.0
"""A rollout with empty disks edits the configuration while the pager is down. No sender posts the alert again."""

import base64
import json
import unittest

from harness import World, alert, holds, wait_for

KEY = base64.b64encode(bytes(range(32))).decode()
INHIBIT_RULES = [{"source_matchers": ["severity=critical"], "target_matchers": ["severity=warning"]}]


class RolloutEdits(unittest.TestCase):
    key_files = ()  # the lines of each peer's key file, in the order of the starts

    def setUp(self):
        self.world, self.peers = self.enterContext(World()), []
        self.sink = self.world.sink()
        self.sink.answers["/hook/pager"] = 503

    def start(self, matcher, hooks, other_routes=(), **rest):
        config = {
            "route": {"receiver": "nobody", "group_wait": "0s", "group_interval": "1s",
                      "routes": [{"receiver": "db", "matchers": [matcher]}, *other_routes]},
            "receivers": [{"name": "nobody"}, {"name": "db", "webhook_configs": [{"url": self.sink.url(h)} for h in hooks]}],
            **rest}
        flags = ["--cluster.peer-timeout=1s", "--cluster.settle-timeout=1s"]
        if self.key_files:
            keys = self.world.write(f"keys{len(self.peers)}", "\n".join(self.key_files[len(self.peers)]))
            flags.append(f"--cluster.encryption-key-file={keys}")
        self.peers.append(self.world.alertmanager(f"am{len(self.peers)}", json.dumps(config), self.peers, flags=flags).start())
        wait_for("the cluster", lambda: all(peer.is_settled(len(self.peers)) for peer in self.peers), alive=self.peers)
        return self.peers[-1]

    def owe_page(self, peer, resolves=False):
        peer.post_alerts([alert("Down", 3600, team="db", severity="critical")])
        wait_for("the failure", lambda: self.sink.tried("/hook/pager"))
        if resolves:
            peer.post_alerts([alert("Down", -0.001, -60, team="db", severity="critical")])

    def wait_until_refused(self, peer):
        wait_for("a refused replica", lambda: peer.metric("tocsin_alert_replicas_received_total", outcome="other_routes"))

    def expect_pages(self, old, new, statuses):
        old.stop()
        self.sink.answers.clear()
        wait_for("the pages", lambda: [m.body["status"] for m in self.sink.find(peer="pager")] == statuses, alive=[new])

    def expect_no_copy(self, peer):
        """An owed page is shared within 3 s."""
        holds("no copy", lambda: not peer.metric("tocsin_alert_replicas_received_total", outcome="taken"), 4)

    def test_a_firing_inhibitor_travels_with_its_page(self):
        old = self.start("team=db", ["pager"], inhibit_rules=INHIBIT_RULES)
        self.owe_page(old)
        new = self.start("team=db", ["pager"], [{"receiver": "db", "matchers": ["team=web"]}], inhibit_rules=INHIBIT_RULES)
        self.expect_pages(old, new, ["firing"])

    def test_other_matchers_and_an_added_integration(self):
        old = self.start("team=db", ["pager"])
        self.owe_page(old, resolves=True)
        new = self.start("team=~db|sql", ["chat", "pager"])
        self.expect_pages(old, new, ["firing", "resolved"])
        self.assertEqual(self.sink.find(peer="chat"), [])

    def test_a_firing_alert_and_two_added_integrations(self):
        old = self.start("team=db", ["pager", "mail"])
        self.owe_page(old)
        new = self.start("team=~db|sql", ["chat", "pager", "mail", "ticket"])
        self.expect_pages(old, new, ["firing"])

    def test_a_site_that_shares_only_the_pager_takes_nothing(self):
        east = self.start("team=db", ["pager", "east"])
        self.owe_page(east)
        west = self.start("team=db", ["pager", "west", "ticket"])
        self.wait_until_refused(west)
        east.stop()
        self.expect_no_copy(west)

    def test_a_site_with_one_more_integration_takes_nothing_from_a_peer_that_stays(self):
        east = self.start("team=db", ["pager"])
        west = self.start("team=db", ["pager", "west"])
        self.owe_page(east, resolves=True)
        self.wait_until_refused(west)
        self.expect_no_copy(west)


class WithQuickHashes(RolloutEdits):
    key_files = [KEY], [KEY]


class IntoTheLastStageOfAFirstKey(RolloutEdits):
    """The old peer takes only slow hashes, like one of Tocsin 0.5.0."""
    key_files = [KEY, "plain"], [KEY]


if __name__ == "__main__":
    unittest.main()
