# SPDX-License-Identifier: Apache-2.0
"""Two peers differ by one receiver, so each alert needs the slow hash of its own receiver."""

import unittest

from harness import World, alert, teams_config, wait_for

TEAMS = [f"team{i}" for i in range(60)]


class DeferredReplicas(unittest.TestCase):
    def setUp(self):
        self.world, self.peers = self.enterContext(World()), []
        self.sink = self.world.sink()
        self.old = self.start("old", TEAMS)

    def start(self, name, teams):
        config = teams_config(self.sink, teams, group_wait="1h")
        self.peers.append(self.world.alertmanager(name, config, self.peers).start())
        return self.peers[-1]

    def expect_stored(self, peer, count):
        wait_for("the replicas", lambda: peer.metric("tocsin_alerts_stored") == count, alive=self.peers)

    def test_a_posted_alert_is_sent_once_and_with_its_hash(self):
        self.old.post_alerts([alert("First", 3600, team=TEAMS[0])])
        new = self.start("new", ["new", *TEAMS])
        self.expect_stored(new, 1)
        before = self.old.metric("tocsin_alert_replicas_sent_total", kind="change")
        self.old.post_alerts([alert("Down", 3600, team=team) for team in TEAMS])
        self.expect_stored(new, 1 + len(TEAMS))
        sent = self.old.metric("tocsin_alert_replicas_sent_total", kind="change") - before
        self.assertIn(sent, (len(TEAMS), len(TEAMS) + 1))  # First may have been sent again meanwhile

    def test_a_new_peer_gets_more_alerts_than_its_queue_takes(self):
        self.old.post_alerts([{**alert("Down", 3600, team=team), "annotations": {"text": "x" * 100_000}} for team in TEAMS])
        self.expect_stored(self.start("new", ["new", *TEAMS]), len(TEAMS))


if __name__ == "__main__":
    unittest.main()
