# SPDX-License-Identifier: Apache-2.0
"""An alert that has been resolved for longer than an escalation's wait gets a whole new wait."""

import time
import unittest

from harness import STALL_SECONDS, holds, rfc3339, wait_for
from on_call import FLAGS, OnCall

WAIT_SECONDS = 8 + STALL_SECONDS
RECOVERY_SECONDS = WAIT_SECONDS + 2


class SecondOutage(OnCall):
    def expect_no_escalation(self, seconds):
        holds("nothing escalates", lambda: not self.sink.find(peer="boss"), seconds, seen=self.sink.find)

    def expect_a_whole_wait(self, lag_seconds):
        """The second peer learns of the first outage's resolution `lag_seconds` after the first peer."""
        config = self.config(repeat="4h", escalate_after=f"{WAIT_SECONDS}s")
        first, second = peers = self.cluster("ab", config, [*FLAGS, "--no-cluster.replicate-alerts"])
        self.fire(first, "h1")
        second.post_alerts([self.firing["h1"]])
        wait_for("both peers to know of the page", lambda: all(am.knows_a_notification() for am in peers), alive=peers)
        self.expect_no_escalation(1)

        resolution = [{**self.firing["h1"], "endsAt": rfc3339()}]
        first.post_alerts(resolution)
        self.expect_no_escalation(lag_seconds)
        second.post_alerts(resolution)
        self.expect_no_escalation(RECOVERY_SECONDS - lag_seconds)

        fired_at = time.time()
        self.fire(first, "h1")
        second.post_alerts([self.firing["h1"]])
        escalation, *_ = self.sink.wait(1, peer="boss", alive=peers)
        self.assertGreaterEqual(escalation.at - fired_at, WAIT_SECONDS)

    def test_it_has_a_whole_wait(self):
        self.expect_a_whole_wait(lag_seconds=0)

    @unittest.expectedFailure  # A known defect: each check that still sees the alert firing extends the former wait.
    def margin_test_it_has_a_whole_wait_if_a_peer_learns_late_of_the_resolution(self):
        self.expect_a_whole_wait(lag_seconds=5)


if __name__ == "__main__":
    unittest.main(verbosity=2)
