# SPDX-License-Identifier: Apache-2.0
"""The verdict on made-up records of the backlog scenes."""

import unittest

import backlogs
from backlogs import DESTINATION, FIRST_OUTAGE
from examples import A, message
from record import Outage, Record, Span


class Verdicts(unittest.TestCase):
    def setUp(self):
        self.record = Record(backlogs.TIMERS["short"])

    def expect(self, *kinds: str) -> None:
        self.assertEqual(backlogs.judge(backlogs.Recording(1, "", self.record, self.record.other_side())).kinds, set(kinds))

    def test_a_page_has_five_seconds_after_group_wait_unless_the_machine_stalls_then(self):
        self.record.episodes.append(Span(FIRST_OUTAGE, 100))
        self.record.notifications.append(message(105, DESTINATION, [FIRST_OUTAGE], is_accepted=False))
        self.expect("late-page", "lost-page")
        self.record.notifications.append(message(110, DESTINATION, [FIRST_OUTAGE]))
        self.expect()
        self.record.notifications[-1].at = 111
        self.record.stalls.append(Span("am-0", 90, 99))
        self.expect("late-page")
        self.record.stalls.append(Span("am-0", 104, 106))
        self.expect()

    def test_no_minute_has_more_than_sixty_requests(self):
        self.record.outages.append(Span(Outage((DESTINATION,), 502), 0, 200))
        self.record.notifications += [message(at, DESTINATION, [A], is_accepted=False) for at in range(110, 180)]
        self.expect()
        self.record.notifications.append(message(179.5, DESTINATION, [A], is_accepted=False))
        self.expect("too-many-requests")

    def test_a_group_is_owed_its_page_and_then_its_resolution(self):
        self.record.episodes.append(Span(A, 0, 10))
        self.record.notifications.append(message(20, DESTINATION, resolved=[A]))
        self.expect("lost-page")
        self.record.notifications.append(message(30, DESTINATION, [A]))
        self.expect("false-state")
        self.record.notifications.append(message(40, DESTINATION, resolved=[A]))
        self.expect()

    def test_a_crash_fails_the_scene(self):
        self.record.failures.append((1, "am-0 ended by itself"))
        self.expect("process")


if __name__ == "__main__":
    unittest.main()
