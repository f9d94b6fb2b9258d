# SPDX-License-Identifier: Apache-2.0
"""Receivers whose answers come late are told once; those whose answers are lost hear the end as well."""

import threading
import time
import unittest

from harness import World, alert, am_config, holds, request, under_load, wait_for

CONFIG = """\
route: {{receiver: team, group_by: [alertname], group_wait: 200ms, group_interval: 2s, repeat_interval: 4h}}
receivers:
- name: team
  webhook_configs:
  - {{url: {slow}}}
  - {{url: {quick}}}
"""
CONTAINER_SECONDS = 10  # after SIGTERM; then they are killed
FLUSH_SECONDS = 10  # the shortest time that a flush has for its attempts


class SlowAnswers(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.answer = threading.Event()
        self.addCleanup(self.answer.set)
        self.slow = self.world.sink(on_message=lambda _: self.answer.wait())
        self.quick = self.world.sink()
        self.am = self.world.alertmanager(
            "am", CONFIG.format(slow=self.slow.url("am"), quick=self.quick.url("am")), cluster=False).start()

    def post(self, *instances):
        self.am.post_alerts([alert("Slow", instance=i) for i in instances])

    def test_answers_after_the_end_of_the_flush(self):
        self.post("a")
        self.slow.wait(1, alive=[self.am])
        self.post("a", "b")
        self.quick.wait(2, alive=[self.am])  # hears the news meanwhile
        holds("it is told once", lambda: len(self.slow.attempts) == 1, FLUSH_SECONDS + 1)
        self.answer.set()
        self.slow.wait(2, alive=[self.am])  # now it is its turn
        holds("each has two messages", lambda: len(self.slow.attempts) == len(self.quick.attempts) == 2, 5)
        self.assertEqual(len(self.slow.messages[1].names), 2)
        self.assertNotIn("Notify for alerts failed", self.am.log())
        self.am.stop()

    def test_answers_after_a_reload(self):
        self.post("a")
        self.slow.wait(1, alive=[self.am])
        self.assertEqual(request("POST", self.am.address, "/-/reload").status, 200)
        holds("it is told once", lambda: len(self.slow.attempts) == 1, 3)
        self.answer.set()
        holds("and not again", lambda: len(self.slow.attempts) == 1, 5)
        self.post("a", "b")
        self.slow.wait(2, alive=[self.am])  # by the new configuration
        self.am.stop()

    def test_answers_after_sigterm(self):
        self.post("a")
        self.slow.wait(1, alive=[self.am])
        self.am.terminate()
        wait_for("the web server to be gone", self.refuses)
        self.answer.set()
        self.am.wait_stopped()
        self.am.start()
        self.post("a")
        holds("it was told once", lambda: len(self.slow.attempts) == len(self.quick.attempts) == 1, 5)
        self.am.stop()

    def refuses(self):
        try:
            self.am.get("/-/ready")
        except ConnectionRefusedError:
            return True
        return False

    def test_the_end_waits_for_answers_but_not_for_ever(self):
        self.post("a")
        self.slow.wait(1, alive=[self.am])
        self.assertTrue(7.5 < self.seconds_to_stop() < 7.5 + under_load(CONTAINER_SECONDS - 7.5))
        self.am.start()
        self.answer.set()
        self.post("a")
        self.slow.wait(2, alive=[self.am])  # nobody knows whether it was told
        self.assertLess(self.seconds_to_stop(), under_load(3))

    def seconds_to_stop(self):
        began = time.monotonic()
        self.am.stop()
        return time.monotonic() - began


class LostAnswers(unittest.TestCase):
    def test_what_may_have_been_told_has_an_end(self):
        """The receiver knows that it fires; its answer is lost, and the alert is over before the next try."""
        def lose_the_first(_):
            if len(sink.attempts) == 1:
                am.post_alerts([alert("Lost", ends_in=-0.1)])
                raise ConnectionAbortedError

        world = self.enterContext(World())
        sink = world.sink(on_message=lose_the_first)
        am = world.alertmanager("am", am_config(sink.url("am")), cluster=False).start()
        am.post_alerts([alert("Lost")])
        sink.wait(3, alive=[am])
        self.assertEqual([m.status for m in sink.messages], ["firing", "firing", "resolved"])
        holds("one retry and one resolution", lambda: len(sink.attempts) == 3, 4)
        am.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
