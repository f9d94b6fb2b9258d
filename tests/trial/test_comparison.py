# SPDX-License-Identifier: Apache-2.0
"""The comparison reports each kind of breach in made-up records, and only counts races and shared mistakes."""

import math
import unittest

import routes
from comparison import History, breaches
from examples import A, B, C, message
from record import Checkpoint, Record, Span

PANIC = A._replace(alertname=routes.BACK_DATED)


class Comparison(unittest.TestCase):
    def setUp(self):
        self.tocsin = Record(configs=[Span(frozenset(), 0)], checkpoints=[Checkpoint(at, 0, {}) for at in (20, 60)])
        self.upstream = self.tocsin.other_side()

    def fire(self, *alerts: routes.Alert, end: float = math.inf) -> None:
        self.tocsin.episodes.extend(Span(alert, 1, end) for alert in alerts)

    def by_tocsin(self, *arguments, **changes) -> None:
        self.tocsin.notifications.append(message(*arguments, **changes))

    def by_upstream(self, *arguments, **changes) -> None:
        self.upstream.notifications.append(message(*arguments, **changes))

    def by_both(self, *arguments, **changes) -> None:
        self.by_tocsin(*arguments, **changes)
        self.by_upstream(*arguments, **changes)

    def expect(self, *kinds: str) -> None:
        self.assertEqual({finding.kind for finding in breaches(History(self.tocsin), History(self.upstream))}, set(kinds))

    def expect_counts(self, column: str, tocsin: int, upstream: int) -> None:
        first, second = History(self.tocsin), History(self.upstream)
        self.assertEqual((first.figures(second)[column], second.figures(first)[column]), (tocsin, upstream))

    def test_a_lost_page_is_a_breach_once_upstream_delivers_it(self):
        self.fire(A)
        self.expect()
        self.by_upstream(2, "by-key", [A])
        self.expect("lost")

    def test_an_outage_is_counted_once_by_its_worst_loss(self):
        self.fire(A)
        self.by_upstream(2, "by-key", [A])
        self.expect_counts("lost everywhere", 1, 0)
        self.expect_counts("lost somewhere", 0, 1)
        self.expect_counts("lost at size limit", 0, 0)
        for destination in (*routes.DESK, "chat", "mail"):
            self.by_upstream(2, destination, [A])
        self.expect_counts("lost somewhere", 0, 0)
        self.expect_counts("lost at size limit", 0, 1)
        self.expect_counts("paged", 0, 1)

    def test_a_mistake_only_at_special_mocks_is_counted_apart(self):
        self.fire(A, end=25)
        self.by_both(2, "by-key-cut", [A])
        self.by_upstream(2, "by-key", [A])
        self.by_upstream(2, "by-alert", [A])
        self.expect_counts("left open", 0, 1)
        self.expect_counts("left open, special", 1, 0)

    def test_each_part_of_a_split_cluster_may_notify_once(self):
        self.fire(A)
        self.tocsin.partitions.append(Span(("gossip-cut", "am-0"), 0, 15))
        self.by_both(2, "by-key", [A])
        self.by_both(4, "by-key", [A], peer="am-1")
        self.by_upstream(6, "by-key", [A], peer="am-2")
        self.expect_counts("split", 1, 1)
        self.expect_counts("avoidable", 0, 1)

    def test_a_duplicate_after_a_split_or_with_packet_loss_is_avoidable(self):
        self.fire(A)
        self.by_both(2, "by-key", [A])
        self.by_tocsin(19, "by-key", [A], peer="am-1")
        for fault in (Span(("gossip-cut", "am-0"), 0, 15), Span(("packet-loss", "am-0"), 0, 30)):
            self.tocsin.partitions[:] = [fault]
            self.expect_counts("avoidable", 1, 0)

    def test_one_notification_after_a_silence_is_no_duplicate(self):
        self.fire(A)
        self.tocsin.silences.append(Span("node=n0", 5, 10))
        self.by_both(2, "by-key", [A])
        self.by_both(11, "by-key", [A])
        self.by_upstream(13, "by-key", [A])
        self.expect_counts("avoidable", 0, 1)

    def test_the_incident_of_a_minimal_notification_must_close_too(self):
        self.fire(A, B, end=21)
        self.by_tocsin(2, "by-summary", [A], truncated=1)
        self.by_both(4, "by-summary", [A, B])
        self.by_both(22, "by-summary", [], [A, B])
        self.expect("left-open")
        self.by_tocsin(22, "by-summary", [], [A], truncated=1)
        self.expect()

    def test_a_late_page_is_only_counted(self):
        self.fire(A)
        self.by_upstream(2, "by-key", [A])
        self.by_tocsin(19, "by-key", [A])
        self.expect()
        self.expect_counts("late", 1, 0)

    def test_a_brief_episode_is_a_race_unless_a_flush_saw_it(self):
        self.fire(A, end=3)
        self.by_upstream(2, "relay", [A])
        self.expect()
        self.expect_counts("lost races", 1, 0)
        self.by_tocsin(2, "relay", [A], is_accepted=False)
        self.expect("lost")

    def test_a_longer_episode_is_owed_unless_the_machine_stalled(self):
        self.fire(A, end=15)
        self.by_upstream(2, "relay", [A])
        self.expect("lost")
        self.tocsin.stalls.append(Span("am-0", 2, 9))
        self.expect()

    def test_a_back_dated_alert_is_owed_from_its_arrival_unless_muted(self):
        self.fire(PANIC, end=1.5)
        self.by_upstream(1.2, "relay", [PANIC])
        self.expect()
        self.tocsin.posts.append(Span(("am-0", PANIC), 1.1, 1.2))
        self.expect("lost")
        self.tocsin.silences.append(Span("node=n0", 1.8))
        self.expect()

    def test_a_replaced_receiver_is_another_recipient_of_a_relay(self):
        self.fire(A)
        self.tocsin.configs[:] = [Span(frozenset(), 0, 25), Span(frozenset({"replaced-receiver"}), 25)]
        self.by_both(2, "relay", [A])
        self.by_upstream(26, "relay", [A], receiver="night-desk")
        self.expect("lost")
        self.by_tocsin(27, "relay", [A], receiver="night-desk")
        self.expect()

    def test_a_count_is_a_page_only_with_max_alerts(self):
        self.fire(A, B, C)
        for destination, kinds in (("by-alert-cut", ()), ("by-alert", ("lost",))):
            self.by_upstream(2, destination, [A, B], truncated=1)
            self.by_tocsin(2, destination, [B, C], truncated=1)
            self.expect(*kinds)

    def test_an_incident_that_is_closed_while_it_fires(self):
        self.fire(A)
        self.fire(B, end=25)
        self.by_both(2, "by-labels", [A, B])
        self.by_tocsin(26, "by-labels", [], [B], status="firing", truncated=1)
        self.expect("false-resolved", "not-open")
        self.by_tocsin(28, "by-labels", [A])
        self.expect("false-resolved")
        self.by_upstream(27, "by-labels", [], [B])
        self.expect()
        self.expect_counts("false resolved", 1, 1)

    def test_an_incident_may_close_while_the_next_alert_begins(self):
        self.fire(A, end=25)
        self.tocsin.episodes.append(Span(B, 25.5))
        self.by_both(2, "by-key", [A])
        self.by_tocsin(26, "by-key", [], [A])
        self.by_both(28, "by-key", [B], starts_at=25.5)
        self.expect()

    def test_an_incident_that_is_left_open_unless_a_silence_was_near(self):
        self.fire(A, end=25)
        self.by_both(2, "by-key", [A])
        self.expect()
        self.by_upstream(26, "by-key", [], [A])
        self.expect("left-open")
        self.expect_counts("left open", 1, 0)
        self.tocsin.silences.append(Span("node=n0", 26.5))
        self.expect()
        self.expect_counts("open by timing", 1, 0)

    def test_a_muted_alert_keeps_no_incident_open(self):
        self.fire(A)
        self.fire(B, end=25)
        self.tocsin.silences.append(Span("node=n0", 5))
        self.by_both(2, "by-key", [A, B])
        self.by_upstream(26, "by-key", [], [B])
        self.expect("left-open")
        self.by_tocsin(50, "by-key", [], [B])
        self.expect()

    def test_a_late_resolution_and_a_duplicate_are_only_counted(self):
        self.fire(A, end=25)
        self.by_both(2, "by-key", [A])
        self.by_upstream(4, "by-key", [A])
        self.by_upstream(26, "by-key", [], [A])
        self.by_tocsin(50, "by-key", [], [A])
        self.expect()
        self.expect_counts("late", 1, 0)
        self.expect_counts("avoidable", 0, 1)

    def test_an_untrue_message_is_a_breach_whatever_upstream_sends(self):
        self.fire(A)
        self.fire(B, C, end=25)
        for kind, untrue in {
                "group-status": message(26, "relay", [], [B], truncated=2),
                "none-firing": message(26, "relay", [], [B, C], truncated=1, status="firing"),
                "common-labels": message(24, "relay", [B], truncated=2, common_labels=B.labels()),
                "group-count": message(24, "relay", [B], truncated=1)}.items():
            with self.subTest(kind):
                self.tocsin.notifications = self.upstream.notifications = [untrue]
                self.expect(kind)


if __name__ == "__main__":
    unittest.main()
