# SPDX-License-Identifier: Apache-2.0
"""A rollout without disks or pauses adds a receiver, while the others are down. What is owed to them survives."""

import unittest

from harness import World, alert, teams_config, wait_for

TEAMS = [f"team{i}" for i in range(20)]


class FastRollout(unittest.TestCase):
    def start(self, name, teams):
        config = teams_config(self.sink, teams, group_wait="0s", group_interval="3s")
        flags = ["--cluster.peer-timeout=1s", "--cluster.settle-timeout=3s"]
        self.peers.append(self.world.alertmanager(name, config, self.peers, flags=flags).start())

    def owe_pages(self, names):
        self.world, self.peers = self.enterContext(World()), []
        self.sink = self.world.sink()
        self.sink.answers.update({f"/hook/{team}": 503 for team in TEAMS})
        for name in names:
            self.start(name, TEAMS)
        wait_for("the cluster", lambda: all(peer.is_settled(len(names)) for peer in self.peers), alive=self.peers)
        for peer in self.peers:
            peer.post_alerts([alert("Down", 3600, team=team) for team in TEAMS])
        wait_for("the failures", lambda: all(self.sink.tried(f"/hook/{team}") for team in TEAMS))

    def expect_pages(self):
        self.sink.answers.clear()
        wait_for("the pages", lambda: {m.peer for m in self.sink.find("firing", "Down")} == set(TEAMS), alive=self.peers)

    def test_owed_pages_survive(self):
        self.owe_pages("ab")
        for name in "cd":
            self.peers.pop(0).stop()
            self.start(name, ["new", *TEAMS])
        self.expect_pages()

    def test_debts_that_waited_for_their_hashes_survive_a_crash(self):
        self.owe_pages("a")
        self.peers[0].post_alerts([alert("Down", -0.001, -60, team=team) for team in TEAMS])
        self.start("b", ["new", *TEAMS])
        old, new = self.peers
        wait_for("the replicas", lambda: new.metric("tocsin_alert_replicas_received_total", outcome="taken") >= len(TEAMS))
        wait_for("the debts", lambda: old.metric("tocsin_cluster_replication_lag_bytes") == 0
                 and old.metric("tocsin_cluster_replication_full_state_in_progress") == 0)
        self.peers.pop(0).kill()
        self.expect_pages()


if __name__ == "__main__":
    unittest.main()
