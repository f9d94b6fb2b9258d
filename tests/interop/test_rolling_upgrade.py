# SPDX-License-Identifier: Apache-2.0
"""Upstream peers are replaced one at a time, each keeping its data folder: nothing is notified again.

Each alert first fires at one peer alone, and resolves at one alone. So no duplicate can come from gossip that takes
longer than the short peer timeout, however loaded the machine is.
"""

import math
import os
import time
import unittest

from cluster_life import has_logged
from harness import World, alert, am_config, holds, wait_for
from mixed_cluster import BEFORE

FLAGS = ["--cluster.peer-timeout=100ms", "--cluster.gossip-interval=20ms", "--cluster.pushpull-interval=1s",
         "--data.maintenance-interval=200ms"]
PEERS = 3
GROUPS = 20


class RollingUpgrade(unittest.TestCase):
    def test_from_upstream(self):
        with World() as world:
            sink = world.sink()
            config = am_config(sink.url("team"), group_wait="0s", group_interval="300ms")
            peers, firing = [], []
            upgrade_began = math.inf

            def notified(status):
                """Before the upgrade, upstream's peers may notify twice among themselves. That counts as once."""
                messages = sink.find(status=status)
                before = {m.names[0] for m in messages if m.at < upgrade_began}
                return sorted([*before, *(m.names[0] for m in messages if m.at >= upgrade_began)])

            def wait_settled():
                wait_for("a settled cluster", lambda: all(p.is_settled(PEERS) for p in peers), 90, alive=peers)

            def check_once(status):
                wait_for("every group", lambda: set(notified(status)) == set(firing), alive=peers)
                holds(f"each group is notified as {status} once", lambda: notified(status) == sorted(firing), 1, seen=sink.find)

            def fire(first, names):
                firing.extend(names)
                first.post_alerts([alert(name, ends_in=3600) for name in names])
                wait_for("the log entries at every peer",
                         lambda: all(has_logged(p, name) for p in peers for name in names), alive=peers)
                for peer in peers:
                    peer.post_alerts([alert(name, ends_in=3600) for name in firing])
                check_once("firing")

            for i in range(PEERS):
                peers.append(world.alertmanager(f"upstream-{i}", config, peers, packaged=True, flags=FLAGS).start())
            wait_settled()
            fire(peers[0], [f"Before{i}" for i in range(GROUPS)])

            upgrade_began = time.time()
            for i in range(PEERS):
                old = peers.pop(0)
                old.stop()
                new = world.alertmanager(f"{BEFORE}-ours-{i}", config, peers, flags=FLAGS)
                os.rename(old.data, new.data)
                peers.append(new.start())
                wait_settled()
                fire(new, [f"During{i}"])

            # A peer that still had the alerts as firing would contradict the resolutions.
            while len(peers) > 1:
                peers.pop(0).stop()
            check_once("firing")
            peers[0].post_alerts([alert(name, ends_in=-0.1) for name in firing])
            check_once("resolved")
            world.stop_all()


if __name__ == "__main__":
    unittest.main(verbosity=2)
