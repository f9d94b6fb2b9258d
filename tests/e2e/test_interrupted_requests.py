# SPDX-License-Identifier: Apache-2.0
"""A peer that is killed or paused during a request cannot know whether or when it arrived. The incident must still close."""

import os
import signal
import threading
import unittest

from harness import STALL_SECONDS, World, alert, am_config, holds, wait_for
from night import silence


class InterruptedRequests(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()
        self.has_request, self.may_accept = threading.Event(), threading.Event()
        self.addCleanup(self.may_accept.set)

    def start(self, name, peers=(), **options):
        config = am_config(self.sink.url("team"), group_by="", group_wait="0s", group_interval="1s",
                           more="    send_resolved_when_muted: true\n")
        flags = [f"--cluster.peer-timeout={3 + STALL_SECONDS}s", "--cluster.settle-timeout=1s"]
        return self.world.alertmanager(name, config, peers, flags=flags, **options).start()

    def post_and_delay_its_request(self, am, posted):
        def accept_later(_):
            self.sink.answers.clear()
            self.has_request.set()
            self.may_accept.wait()
            return 200
        self.sink.answers["/hook/team"] = accept_later
        am.post_alerts([posted])
        wait_for("the request", self.has_request.is_set, alive=[am])

    def statuses(self):
        return [a["status"] for message in self.sink.find() for a in message.body["alerts"] if a["labels"]["alertname"] == "A"]

    def expect_statuses(self, *statuses):
        wait_for(f"A to be listed as {statuses}", lambda: self.statuses() == list(statuses))
        holds("A is not listed again", lambda: self.statuses() == list(statuses), 2, seen=self.statuses)

    def test_a_killed_peer_resolves_a_page_that_it_never_saw_accepted(self):
        am = self.start("am", cluster=False)
        self.post_and_delay_its_request(am, alert("A"))
        silence(am, "keeps the page from being sent again", alertname="A")
        am.kill()
        self.may_accept.set()
        self.sink.wait(1)
        am.start().post_alerts([alert("A", ends_in=0)])
        self.expect_statuses("firing", "resolved")

    def test_a_paused_peer_repeats_a_resolution_that_overtook_its_request(self):
        first = self.start("am-0")
        second = self.start("am-1", [first])
        wait_for("the cluster to settle", lambda: first.is_settled(2) and second.is_settled(2))
        first.post_alerts([alert("A")])
        self.sink.wait(1)
        wait_for("the log entry at the second peer", second.knows_a_notification)
        self.post_and_delay_its_request(first, alert("B"))
        os.kill(first.pid, signal.SIGSTOP)
        try:
            second.post_alerts([alert("A", ends_in=0)])
            wait_for("the second peer's resolution", lambda: "resolved" in self.statuses(), alive=[second])
            before = self.statuses()
            self.may_accept.set()
            self.expect_statuses(*before, "firing")
        finally:
            os.kill(first.pid, signal.SIGCONT)
        self.expect_statuses(*before, "firing", "resolved")


if __name__ == "__main__":
    unittest.main()
