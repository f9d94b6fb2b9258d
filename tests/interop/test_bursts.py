# SPDX-License-Identifier: Apache-2.0
"""Thousands of updates that are too large for a packet reach every kind of peer as fast as they are made."""

import unittest

from harness import ALERTMANAGER_PACKAGED, World, alert, am_config, holds, request, rfc3339, under_load, wait_for

GROUPS = 1500
SILENCES = 2000
PEER_TIMEOUT = 5


class Bursts(unittest.TestCase):
    def cluster(self, world, config):
        """Two Tocsin peers, and a packaged one whose position is behind theirs."""
        self.peer_timeout = round(under_load(PEER_TIMEOUT))  # the first peer must notify every group within it
        flags = [f"--cluster.peer-timeout={self.peer_timeout}s", "--cluster.pushpull-interval=1000h"]
        peers = []
        for name in ("00-first", "00-second", "packaged"):
            peers.append(world.alertmanager(name, config(name), list(peers), packaged=name == "packaged",
                                            flags=flags).start())
        for peer in peers:
            wait_for(f"{peer.name} to settle", lambda p=peer: p.is_settled(3), seconds=90, alive=peers)
        return peers

    def test_log_entries_with_long_keys_prevent_duplicates(self):
        with World() as world:
            sink = world.sink()
            peers = self.cluster(world, lambda name: am_config(sink.url(name), group_interval="5m", only_url=True))
            alerts = [alert(f"Long{i}" + "x" * 800) for i in range(GROUPS)]
            for peer in peers:
                peer.post_alerts(alerts)
            sink.wait(GROUPS, seconds=60, alive=peers)
            holds("one notification per group", lambda: len(sink.messages) == GROUPS, 2 * self.peer_timeout + 2,
                  seen=lambda: str({p.name: len(sink.find(peer=p.name)) for p in peers}))

    def test_long_silences_arrive_and_the_lag_returns_to_zero(self):
        with World() as world:
            first, *others = peers = self.cluster(world, lambda name: am_config("http://127.0.0.1:1/"))
            for i in range(SILENCES):
                reply = request("POST", first.address, "/api/v2/silences", {
                    "matchers": [{"name": "host", "value": str(i), "isRegex": False}], "startsAt": rfc3339(),
                    "endsAt": rfc3339(3600), "createdBy": "ops", "comment": "x" * 2000})
                self.assertEqual(reply.status, 200)
            for peer in others:
                wait_for(f"all silences at {peer.name}",
                         lambda p=peer: p.metric("alertmanager_silences", state="active") == SILENCES,
                         seconds=2, alive=peers)
            wait_for("no lag", lambda: first.metric("tocsin_cluster_replication_lag_bytes") == 0, alive=peers)
            lags = first.get("/api/v2/pages/members").json()["lags"]
            self.assertEqual([lag["bytes"] for lag in lags if lag["key"] == "sil"], [0, 0])
            self.assertNotIn("level=warn", others[-1].log().lower())


if __name__ == "__main__":
    print("beside", ALERTMANAGER_PACKAGED)
    unittest.main(verbosity=2)
