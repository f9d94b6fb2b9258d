# SPDX-License-Identifier: Apache-2.0
"""A rollout without disks or pauses adds a receiver, while the others are down. What is owed to them survives."""

import json
import unittest

from harness import World, alert, wait_for

TEAMS = [f"team{i}" for i in range(20)]


class FastRollout(unittest.TestCase):
    def test_owed_pages_survive(self):
        def start(name, teams):
            config = {"route": {"receiver": TEAMS[0], "group_wait": "0s", "group_interval": "3s",
                                "routes": [{"receiver": team, "matchers": [f"team={team}"]} for team in teams]},
                      "receivers": [{"name": team, "webhook_configs": [{"url": sink.url(team)}]} for team in teams]}
            peers.append(world.alertmanager(name, json.dumps(config), peers, flags=["--cluster.peer-timeout=1s"]).start())

        world, peers = self.enterContext(World()), []
        sink = world.sink()
        sink.answers.update({f"/hook/{team}": 503 for team in TEAMS})
        for name in "ab":
            start(name, TEAMS)
        wait_for("the cluster", lambda: all(peer.is_settled(2) for peer in peers), alive=peers)
        for peer in peers:
            peer.post_alerts([alert("Down", 3600, team=team) for team in TEAMS])
        wait_for("the failures",
                 lambda: sum(p.metric("alertmanager_notification_requests_failed_total") for p in peers) >= len(TEAMS))
        for name in "cd":
            peers.pop(0).stop()
            start(name, ["new", *TEAMS])
        sink.messages.clear()
        sink.answers.clear()
        wait_for("the pages", lambda: {m.peer for m in sink.find("firing", "Down")} == set(TEAMS), alive=peers)


if __name__ == "__main__":
    unittest.main()
