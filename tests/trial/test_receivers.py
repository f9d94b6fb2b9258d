# SPDX-License-Identifier: Apache-2.0
"""Each model of a receiver opens and closes incidents, and responds, as its kind does."""

import unittest

import routes
from examples import A, B, C, message
from receivers import BURST, KINDS, Responder
from record import Outage, Span


class Kinds(unittest.TestCase):
    def setUp(self):
        self.receivers = {name: KINDS[name]() for name in ("by-key", "by-labels", "by-summary", "by-alert", "overwriting")}

    def send(self, *alerts, **changes) -> None:
        for name, receiver in self.receivers.items():
            receiver.accept(message(1, name, *alerts, **changes))

    def expect_open(self, **counts: int) -> None:
        self.assertEqual({name.replace("-", "_"): len(r.open) for name, r in self.receivers.items() if r.open}, counts)

    def test_whole_notifications(self):
        self.send([A, B])
        self.send([A, B])
        self.expect_open(by_key=1, by_labels=1, by_summary=1, by_alert=2, overwriting=2)
        self.send([], [A, B])
        self.expect_open()

    def test_parts(self):
        self.send([A])
        self.send([B])
        self.expect_open(by_key=1, by_labels=1, by_summary=2, by_alert=2, overwriting=1)
        self.send([], [A, B])
        self.expect_open(by_summary=2)

    def test_a_part_without_a_firing_alert(self):
        self.send([A, B], common_summary="full")
        self.send([], [A], status="firing", truncated=1, common_summary="full")
        self.expect_open(by_key=1, by_summary=1, by_alert=1, overwriting=1)

    def test_a_resolution_that_is_left_out(self):
        self.send([A, B], common_summary="full")
        self.send([], [A], truncated=1, common_summary="full")
        self.expect_open(by_alert=1)

    def test_a_resolution_under_a_former_key(self):
        self.send([A], group_key="former")
        self.send([B])
        self.send([], [A], group_key="former")
        self.expect_open(by_key=1, by_summary=1, by_alert=1)

    def test_each_tracking_destination_has_a_kind(self):
        self.assertLessEqual(set(routes.TRACKING), set(KINDS))


class Responses(unittest.TestCase):
    def setUp(self):
        self.responder = Responder([], 1)

    def send(self, at: float, destination: str, alerts=(A,)) -> int:
        self.last = message(at, destination, alerts)
        self.headers = self.responder.respond(self.last)
        return self.last.response

    def test_passing_errors_count_for_each_group_until_their_end(self):
        self.responder.outages.append(Span(Outage(("by-key",), 500, 2), 0, 10))
        self.assertEqual([self.send(1, "by-key") for _ in range(3)], [500, 500, 200])
        self.assertEqual([self.send(at, "by-key", [A._replace(service="db")]) for at in (1, 10)], [500, 200])
        self.assertEqual(self.send(1, "by-alert"), 200)

    def test_only_a_relay_delivers_despite_a_400(self):
        self.responder.outages.append(Span(Outage(routes.TRACKING, 400), 0))
        self.assertEqual((self.send(1, "relay"), self.last.is_accepted), (400, True))
        self.assertEqual((self.send(1, "by-key"), self.last.is_accepted), (400, False))

    def test_a_size_limit(self):
        self.assertEqual([self.send(1, "by-labels-small", alerts) for alerts in ([A, B], [A, B, C])], [200, 413])

    def test_rejected_requests_use_the_allowance(self):
        self.assertEqual({self.send(1, "limited", [A] * 9) for _ in range(BURST)}, {413})
        self.assertEqual((self.send(1, "limited"), self.headers), (429, {"Retry-After": "1"}))
        self.assertEqual(self.send(2, "limited"), 200)


if __name__ == "__main__":
    unittest.main()
