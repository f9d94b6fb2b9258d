# SPDX-License-Identifier: Apache-2.0
"""States larger than the 20 MiB that newer upstream peers take in one exchange.

An upstream newcomer gets from ours what matters most, all silences and the newest log entries. One of ours takes
whatever an older upstream peer sends.
"""

import os
import unittest

from harness import ALERTMANAGER_PACKAGED, World, am_config, wait_for
from state_files import write_states

ENTRIES, SILENCES = 100_000, 2_000
FILLING = "x" * 150  # of the group's key in an entry
STATE_BYTES_MAX = 20 << 20
SECONDS = 120
POLL_SECONDS = 0.5  # a poll reads megabytes and competes with the peers for the CPU
# With the default timeouts, peers on a busy machine abort the exchange or declare each other dead.
FLAGS = ["--cluster.tcp-timeout=5m", "--cluster.probe-timeout=30s", "--cluster.probe-interval=1m"]
CONFIG = am_config("http://127.0.0.1:1/")


def merged(peer, state):
    return peer.metric(f"alertmanager_{state}_gossip_messages_propagated_total")


def entries_on_disk(peer, numbers):
    """Which of the entries with these numbers are in the peer's snapshot."""
    with open(os.path.join(peer.data, "nflog"), "rb") as f:
        snapshot = f.read()
    return [i for i in numbers if f'group="told-{i}x'.encode() in snapshot]


class AboveLimit(unittest.TestCase):
    def join(self, world, first_is_packaged):
        """A peer with large states and a newcomer, one of them packaged. Returns the newcomer."""
        first = world.alertmanager("first", CONFIG, packaged=first_is_packaged, flags=FLAGS)
        self.assertGreater(write_states(first, ENTRIES, SILENCES, FILLING), STATE_BYTES_MAX)
        first.start()
        newcomer = world.alertmanager("newcomer", CONFIG, [first], packaged=not first_is_packaged, flags=FLAGS)
        newcomer.start()
        wait_for("both to see two members", lambda: len(first.members()) == len(newcomer.members()) == 2, SECONDS,
                 alive=[first, newcomer])
        return newcomer

    def test_an_upstream_newcomer_learns_what_matters_most(self):
        with World() as world:
            newcomer = self.join(world, first_is_packaged=False)
            wait_for("all silences", lambda: len(newcomer.get("/api/v2/silences").json()) == SILENCES, SECONDS,
                     POLL_SECONDS, alive=[newcomer])
            newest, oldest = range(0, 1000, 100), range(ENTRIES - 1000, ENTRIES, 100)
            self.assertNotIn("level=warn", newcomer.log())
            # It has merged the state before it was ready. Periodic snapshots would have locked out each part of that merge.
            newcomer.stop()
            self.assertEqual(entries_on_disk(newcomer, [*newest, *oldest]), [*newest])

    def test_ours_learns_everything_from_an_upstream_peer(self):
        with World() as world:
            newcomer = self.join(world, first_is_packaged=True)
            wait_for("all silences", lambda: merged(newcomer, "silences") == SILENCES, SECONDS, alive=[newcomer])
            wait_for("all entries", lambda: merged(newcomer, "nflog") == ENTRIES, SECONDS, alive=[newcomer])


if __name__ == "__main__":
    print("beside", ALERTMANAGER_PACKAGED)
    unittest.main(verbosity=2)
