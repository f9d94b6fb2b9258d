# SPDX-License-Identifier: Apache-2.0
"""A process in a full cgroup survives its notifications, and a restart loads every alert that was accepted.

It runs on the optimised build, since AddressSanitizer needs more memory than the limit.
"""

import time
import unittest

import cgroup
from harness import World, alert, am_config, request
from night import silence

LIMIT_MIB = 48


def post(am, name, numbers):
    alerts = [{**alert(name, 3600, node=str(i), site="a"), "annotations": {"text": f"{name} {i} ".ljust(7000, "x")}}
              for i in numbers]
    return request("POST", am.address, "/api/v2/alerts", alerts).status == 200


class FullBudget(unittest.TestCase):
    def start(self):
        world = self.enterContext(World())
        self.sink = world.sink()
        am = world.alertmanager("am", am_config(self.sink.url("am"), only_url=True), cluster=False)
        try:
            self.enterContext(cgroup.limited(am, LIMIT_MIB))
        except cgroup.Unavailable as error:
            self.skipTest(f"no cgroup can be made: {error}")
        return am.start()

    def fill(self, am):
        self.assertFalse(all(post(am, "Storm", range(first, first + 8)) for first in range(0, 10000, 8)))
        self.assertFalse(all([post(am, f"Other{number}", range(8)) for number in range(400)]))

    def test_a_slow_receiver_gets_notifications_with_long_annotations(self):
        am = self.start()
        self.sink.answers["/hook/am"] = lambda _: time.sleep(0.3) or 200
        muting = silence(am, "All notifications start when the budget is full.", site="a")
        self.fill(am)
        request("DELETE", am.address, "/api/v2/silence/" + muting)
        self.sink.wait(100, alive=[am])

    def test_a_storm_and_then_many_small_names(self):
        am = self.start()
        self.fill(am)
        for end in (am.kill, am.stop):
            end()
            am.start()
            self.assertEqual(am.metric("tocsin_state_records_not_loaded"), 0)
            self.assertTrue(am.alerts("?filter=alertname%3DOther0"))


if __name__ == "__main__":
    unittest.main()
